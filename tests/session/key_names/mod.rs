//! Tests for key names, which refer to a key by its label (`@LABEL`) instead of its handle. When
//! a crypto user is logged in, a command doesn't run unless the name identifies a single key.

mod mgmt_util;
mod owners;
mod properties;

use crate::support::rng::{Rng, repetitions};
use crate::support::{LOGIN, Scratch};
use kmu::shell::input::words::quoted;
use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu::tools::key_mgmt_util::language::ValueHint;
use serde_json::Value;

const CEREMONY: &str = "\
genECCKeyPair -i 14 -l root -nex
sign -f manifest -k @root -m 18 -out manifest.sig
exportPubKey -k @root -out root.pem
verify -f manifest -k @root -m 18 -s manifest.sig
$ keys root
deleteKey -k private@root
deleteKey -k public@root
";

/// Generates the test keys, which get handles 6 to 12.
const KEYS: &str = "\
genECCKeyPair -i 2 -l ec
genSymKey -t 31 -s 32 -l aes
genSymKey -t 31 -s 32 -l kek -sess
genRSAKeyPair -m 2048 -e 65537 -l rsa
genSymKey -t 31 -s 32 -l guarded -u 4 -m_value 2
";

const HANDLES: [(&str, &str); 8] = [
    ("public@ec", "6"),
    ("private@ec", "7"),
    ("@aes", "8"),
    ("@kek", "9"),
    ("@guarded", "12"),
    // `with_names` removes `{public}` and `{private}`, leaving a name that matches both keys of a
    // pair. kmu picks the key that the command needs, such as the private key for `sign -k`.
    ("{public}@ec", "6"),
    ("{private}@ec", "7"),
    ("{private}@rsa", "11"),
];

/// A script that passes a key name, such as `@aes`, to every flag that takes a key handle.
/// `{public}` and `{private}` show which key of a pair kmu should pick, and are removed before the
/// script runs.
const USES: &str = "\
sign -f message -k {private}@ec -m 17 -out signature
verify -f message -k {public}@ec -m 17 -s signature
exportPubKey -k {public}@ec -out public.pem
exportPrivateKey -k {private}@ec -w @kek -out private.pem
importPrivateKey -f private.pem -l imported -w @kek
exSymKey -k @aes -w @kek -out aes.key
imSymKey -f aes.key -t 31 -l imported -w @kek
wrapKey -k {private}@ec -w @kek -out wrapped
unWrapKey -f wrapped -w @kek
wrapKey -k @aes -w @kek -out bare -m 5 -noheader
unWrapKeyWithSize -w @kek -f bare -t 31 -l sized -s 32 -mech 5
aesWrapUnwrap -f aes.key -w @kek -m 1 -out host
aesUnwrapPkcs8Buffer -f host -w @kek -out unwrapped
extractMaskedObject -o @aes -out masked
getCaviumPrivKey -k {private}@rsa -out fake.pem
getToken -n 5 -k @guarded -u example_user -f token
getAttribute -o public@ec -a 512 -out attributes
getKeyInfo -k @guarded
findSingleKey -k public@ec
setAttribute -o @kek -a 1
1
deleteKey -k @aes
";

fn with_names(lines: &str) -> String {
    lines.replace("{private}", "").replace("{public}", "")
}

fn with_handles(lines: &str) -> String {
    HANDLES.iter().fold(lines.to_owned(), |lines, (name, handle)| lines.replace(name, handle))
}

fn json_lines(output: &str) -> Vec<Value> {
    output.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
fn key_names_work_in_every_kind_of_session() {
    let scratch = Scratch::new();
    scratch.write("manifest", "release 1.0\n");
    scratch.write("ceremony", CEREMONY);
    scratch.as_user(&[], &"genECCKeyPair -i 2 -l other\n".repeat(3));
    let alice = "loginHSM -u CU -s alice -p example_pwd\ngenECCKeyPair -i 14 -l root\n";
    scratch.run(&["--strict"], alice).succeeded();
    let before = scratch.run(&["cluster", "keys"], "").succeeded();

    scratch.run(&["--ephemeral", "--login", "--strict"], CEREMONY).succeeded();
    scratch.run(&["--login", "--strict"], CEREMONY).succeeded();
    scratch.run(&["--login", "--strict", "scriptfile", "ceremony"], "").succeeded();
    for state in [&["--ephemeral"][..], &[]] {
        let record = ["--login", "--strict", "record", "--force", "golden.txt"];
        scratch.run(&[state, &record].concat(), CEREMONY).succeeded();
        assert!(scratch.read("golden.txt").contains("deleteKey -k private@root"));
        scratch.run(&["replay", "--deny-warnings", "golden.txt"], "").succeeded();
    }
    let mut prompt = scratch.on_terminal(&["--login"]);
    for line in CEREMONY.lines() {
        prompt.enter(line);
    }
    let typed = prompt.exit();
    assert_eq!(typed.matches("secp384r1").count(), 2, "{typed}");
    assert_eq!(typed.matches("Cfm3DeleteKey returned: 0x00").count(), 2, "{typed}");

    assert_eq!(scratch.run(&["cluster", "keys"], "").succeeded(), before);
}

#[test]
fn every_flag_that_takes_a_handle_is_tested_with_a_key_name() {
    for command in COMMANDS {
        let flags = command.flags.iter().map(|flag| flag.declaration());
        for flag in flags.filter(|flag| flag.hint == ValueHint::Handle) {
            let is_use = |line: &str| {
                let words: Vec<_> = line.split(' ').collect();
                words[0] == command.name()
                    && words.windows(2).any(|it| it[0] == flag.name && it[1].contains('@'))
            };
            assert!(USES.lines().any(is_use), "{} {}", command.name(), flag.name);
        }
    }
}

/// Runs `script` with a fixed `--seed`, so that two runs can be compared exactly. Returns its
/// output, some of the files that it wrote, and the audit log.
fn seeded_run(options: &[&str], script: &str) -> (String, Vec<Option<Vec<u8>>>, String) {
    let scratch = Scratch::new();
    scratch.write("message", "hello");
    scratch.write("cluster.toml", "audit_log = true\n");
    let cluster = ["--cluster", "cluster.toml"];
    let output = scratch.run(&[&cluster, &["--seed", "1"], options].concat(), script).succeeded();
    let files = ["signature", "wrapped", "masked", "token"];
    let files = files.iter().map(|name| std::fs::read(scratch.path(name)).ok()).collect();
    let log = scratch.run(&[&cluster[..], &["cluster", "log"]].concat(), "").succeeded();
    // Drop the session handle from the log, because it is random even with a seed.
    let log = log.split_inclusive('\n').filter(|line| !line.starts_with("Session Handle"));
    (output, files, log.collect())
}

/// Compares the output, the files written and the audit log.
#[test]
fn naming_a_key_has_the_same_effect_as_giving_its_handle() {
    let script = format!("{LOGIN}\n{KEYS}{USES}");
    for options in [&["--fault", "find: code 0xbb"][..], &["--fault", "node 1 down"]] {
        let named = seeded_run(options, &with_names(&script));
        assert!(named.1.iter().all(Option::is_some) && named.2.contains("CN_WRAP_KEY"));
        assert_eq!(named, seeded_run(options, &with_handles(&script)), "{options:?}");
    }
}

#[test]
fn key_names_and_handles_give_the_same_errors_if_no_crypto_user_is_logged_in() {
    let officer = "loginHSM -u CO -s admin -p admin_pwd";
    // Run `USES` three times: before any login, as `example_user` (who is logged out by the
    // injected `session lost` fault), and as an officer.
    let script = format!("{USES}{LOGIN}\n{KEYS}{USES}{officer}\n{USES}");
    for format in [["--output", "json"], ["--dialect", "classic"], ["--dialect", "v3"]] {
        let options = [&format[..], &["--fault", "sign: session lost user example_user"]].concat();
        let [named, numbered] =
            [with_names, with_handles].map(|keys| seeded_run(&options, &keys(&script)).0);
        named.lines().zip(numbered.lines()).for_each(|(one, other)| assert_eq!(one, other));
        assert_eq!(named.len(), numbered.len());
    }
}

#[test]
fn every_flag_that_takes_a_key_handle_also_accepts_a_key_name() {
    let scratch = Scratch::new();
    scratch.write("message", "hello");
    scratch.as_user(&["--ephemeral", "--strict"], &with_names(&format!("{KEYS}{USES}")));
}

#[test]
fn key_is_deleted_by_name_only_if_it_is_the_only_match() {
    const LABELS: [&str; 8] = ["a", "A", "ab", "a b", "@a", "public@a", "7", "鍵"];
    let (mut deleted, mut refused) = (0, 0);
    for seed in 0..repetitions(4) {
        let (scratch, mut rng) = (Scratch::new(), Rng::new(seed));
        // The handle, class and label of each key that is visible to `example_user`.
        let mut keys: Vec<(u64, &str, &str)> = Vec::new();
        let (mut script, mut next, mut first_own) = (String::new(), 6, 0);
        for user in ["alice", "example_user"] {
            script += &format!("logoutHSM\nloginHSM -u CU -s {user} -p example_pwd\n");
            first_own = next;
            for _ in 0..6 {
                let (label, is_own) = (*rng.pick(&LABELS), user == "example_user");
                let (command, classes) = *rng.pick(&[
                    ("genECCKeyPair -i 2", &["public", "private"][..]),
                    ("genSymKey -t 31 -s 16", &["secret"]),
                ]);
                let flag = *rng.pick(&["", if is_own { "-sess" } else { "-u 3" }]);
                script += &format!("{command} -l {} {flag}\n", quoted(label));
                for class in classes {
                    if is_own || (flag == "-u 3" && *class != "public") {
                        keys.push((next, class, label));
                    }
                    next += 1;
                }
            }
        }
        let setup_lines = script.lines().count();
        let mut expected = Vec::new();
        for _ in 0..40 {
            let (class, label) =
                (*rng.pick(&["", "public", "private", "secret"]), rng.pick(&LABELS));
            script += &format!("deleteKey -k {}\n", quoted(&format!("{class}@{label}")));
            let is_match =
                |key: &(u64, &str, &str)| key.2 == *label && ["", key.1].contains(&class);
            let matches: Vec<_> =
                keys.iter().filter(|key| is_match(key)).map(|key| key.0).collect();
            // Expect the key to be deleted if it is the only match and `example_user` owns it. A
            // key that alice shared can match too, but only its owner can delete it.
            if let [only] = matches[..]
                && only >= first_own
            {
                keys.retain(|key| key.0 != only);
            }
            expected.push(matches.len() == 1);
        }
        let output = scratch.run(&["--ephemeral", "--output", "json"], script + "$ keys\n");
        let objects = json_lines(&output.succeeded());
        let (table, deletions) = objects[setup_lines..].split_last().unwrap();
        let ran: Vec<_> = deletions.iter().map(|object| object.get("code").is_some()).collect();
        assert_eq!(ran, expected, "seed {seed}");
        let rows = table["result"]["keys"].as_array().unwrap().iter();
        let left: Vec<_> = rows.map(|row| row["handle"].as_u64().unwrap()).collect();
        assert_eq!(left, keys.iter().map(|key| key.0).collect::<Vec<_>>(), "seed {seed}");
        deleted += deletions.iter().filter(|object| object["ok"] == true).count();
        refused += ran.iter().filter(|ran| !**ran).count();
    }
    assert!(deleted > 5 && refused > 5, "{deleted} {refused}");
}

#[test]
fn unresolved_key_name_fails_like_an_invalid_handle_and_lists_the_candidates() {
    let scratch = Scratch::new();
    scratch.write("message", "hello");
    let keys = "genECCKeyPair -i 2 -l 'my pair'\ngenSymKey -t 31 -s 16 -l twin\n\
                genSymKey -t 31 -s 16 -l twin\ngenSymKey -t 31 -s 16 -l ''";
    scratch.as_user(&["--strict"], keys);
    for (command, name, reason) in [
        (
            "deleteKey",
            "@my pair",
            "-k '@my pair': 2 keys match: public key 6, private key 7; use 'public@my pair', \
             'private@my pair' or a handle",
        ),
        ("deleteKey", "@twin", "2 keys match: secret key 8, secret key 9; use a handle"),
        ("getCaviumPrivKey -out f", "@twin", "no private key with this label, only secret key 8"),
        ("exportPubKey -out f", "@Twin", "for another user's key, use OWNER/@LABEL"),
        ("deleteKey", "@", "must be a key handle (a decimal number), @LABEL"),
    ] {
        let run = |value| {
            let words: Vec<_> = command.split(' ').collect();
            scratch.run(&[&["--login"], &words[..], &["-k", value]].concat(), "")
        };
        let (named, invalid) = (run(name), run("zz"));
        assert!(named.stderr().contains(reason), "{}", named.stderr());
        let without_echo = |output: String| output.replacen(name, "zz", 1);
        assert_eq!((named.status(), without_echo(named.stdout())), (2, invalid.stdout()));
    }
}

#[test]
fn tab_completes_only_the_names_of_usable_keys() {
    let scratch = Scratch::new();
    let alice = "loginHSM -u CU -s alice -p example_pwd\ngenECCKeyPair -i 2 -l rose\n";
    scratch.run(&["--strict"], alice).succeeded();
    scratch.as_user(&[], "genECCKeyPair -i 2 -l root\ngenSymKey -t 31 -s 16 -l rock");
    let mut prompt = scratch.on_plain_terminal("xterm", &["--login"]);
    prompt.prompt().send("exportPubKey -k @ro\t").expect_line("Command:  exportPubKey -k @root ");
    prompt.send("-out root.pem\r").exit();
    assert!(scratch.read("root.pem").contains("PUBLIC KEY"));
}

/// So are the commands that start with `$`.
#[test]
fn key_names_are_rejected_when_kmu_runs_as_key_mgmt_util() {
    let scratch = Scratch::new();
    let program = scratch.link("key_mgmt_util");
    let run = |lines: &str| {
        scratch.write("script", format!("{LOGIN}\ngenSymKey -t 31 -s 16 -l a\n{lines}"));
        let output = scratch.shell(&format!("{} --ephemeral < script", program.display()));
        assert!(!String::from_utf8_lossy(&output.stderr).contains("$ keys"));
        String::from_utf8(output.stdout).unwrap()
    };
    assert_eq!(run("deleteKey -k @a\n$ keys\nls\n"), run("deleteKey -k a\nbogus\nbogus\n"));

    scratch.write("script", format!("{LOGIN}\ngenSymKey -t 31 -s 16 -l a\ndeleteKey -k @a\n"));
    scratch.shell(&format!("{} --ephemeral record golden.txt < script", program.display()));
    assert!(scratch.read("golden.txt").contains("Key handle (-k) is missing."));
    scratch.run(&["replay", "golden.txt"], "").succeeded();
}
