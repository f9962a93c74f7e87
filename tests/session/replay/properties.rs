//! Property tests on random sessions: every recording passes its own replay, and fails once an
//! output line is deleted or one of its deterministic numbers is changed. `REPLAY_SEED`,
//! `REPLAY_SESSIONS` and `REPLAY_CHANGES` set the seed and the case counts.

use std::collections::HashSet;
use std::process::Command;

use serde_json::Value;

use crate::support::rng::{Rng, env_or, repetitions};
use crate::support::{Finished, LOGIN, Scratch};

const CLUSTER: &str = "# hunter2_pwd is the password\nfips_mode = false\nsession_node = 1\n\
    first_handles = [7, 6]\n[[node]]\nid = 0\n[[node]]\nid = 1\n[[node]]\nid = 5\n\
    synchronization_delay = 1500\n\
    [[user]]\nname = 'admin'\ntype = 'PCO'\npassword = 'hunter2_admin'\n\
    [[user]]\nname = 'app_user'\ntype = 'AU'\npassword = 'hunter2_app'\n\
    [[user]]\nname = 'example_user'\ntype = 'CU'\npassword = 'hunter2_pwd'\n\
    [[user]]\nname = 'Alice'\ntype = 'CU'\npassword = 'hunter2_pwd'\n\
    quorum_public_key = 'alice.pub'\n";

const FAULTS: [&str; 7] = [
    "node 1 read_only",
    "findKey: code 0xbc",
    "create: node 1 code 0xbc",
    "max_keys 5",
    "login: stop after user alice",
    "getKeyInfo:  session lost",
    "# a comment",
];

/// Lines for `key_mgmt_util`. `KEY` stands for a handle, and `PASSWORD` for the crypto users'
/// password.
const KEY_LINES: [&str; 52] = [
    "genECCKeyPair -i 2 -l ec",
    "genECCKeyPair -i 1 -l '# fault: x' -sess",
    "genECCKeyPair -i 2 -l quorum -u 4 -m_value 2",
    "genDSAKeyPair -m 2048 -l dsa",
    "genSymKey -t 31 -s 32 -l 'Command: exit' -min_srv 3 -timeout 2",
    "genSymKey -t 31 -s 16 -l tab\t",
    "genSymKey -t 31 -s 7 -l short",
    "genPBEKey -l pbe -p PASSWORD -s salt -c 10",
    "importPrivateKey -f rsa.pem -l rsa -w 4",
    "getAttribute -o KEY -a 512 -out attributes",
    "getAttribute -o KEY -a 512 -out 'out/a b'",
    "getAttribute -o KEY -a 3 -out label",
    "getAttribute -o KEY -a 3 -out out",
    "exSymKey -k KEY -w 4 -out secret",
    "exportPubKey -k KEY -out out/public",
    "sign -f message -k KEY -m 17 -out signature",
    "sign -f missing -k KEY -m 17 -out signature",
    "aesWrapUnwrap -f message -w 6 -m 1 -out wrapped\naesWrapUnwrap -f wrapped -w 6 -m 0",
    "getToken -s 5 -k KEY -u example_user -f token",
    "listTokens",
    "getKeyInfo -k private@pair",
    "$ keys",
    "$ ls",
    "$ cat out/public",
    "$ hex label",
    "$ cmp message signature",
    "findKey",
    "findKey -l tab",
    "getKeyInfo -k KEY",
    "deleteKey -k KEY",
    "setAttribute -o KEY -a 1\n1",
    "setAttribute -o KEY -a 1\n\nno",
    "listUsers",
    "loginStatus",
    "getHSMInfo",
    "getPartitionInfo",
    "logoutHSM\nloginHSM -u CU -s ALICE -p PASSWORD",
    "logoutHSM\nloginHSM -u CO -s alice -p PASSWORD",
    "logoutHSM\nloginHSM -u CU -s alice -p hunter2_wrong",
    "loginHSM -u CU -s alice -p tiny",
    "loginHSM -u CU -s example_user -p PASSWORD",
    "loginHSM -u CU -s alice PASSWORD",
    "help",
    "help findKey",
    "findKey -h",
    "genECCKeyPair -i 2",
    "findKey -label x",
    "findkye",
    "findKey -l 'open",
    "# fault: node 1 down",
    "  #loginHSM -u CU -s alice -p PASSWORD",
    "",
];

/// Input lines for `cloudhsm_mgmt_util`: commands, and the answers to their prompts. Some answers
/// are invalid, which makes the prompt repeat.
const USER_LINES: [&str; 19] = [
    "listUsers",
    "createUser CU carol hunter2_carol\ny",
    "createUser CU dave tiny\ny",
    "changePswd CU alice hunter2_new\nmaybe\ny",
    "changePswd CU Alice PASSWORD\ny",
    "deleteUser CU carol\nA",
    "logoutHSM\nloginHSM CU Alice PASSWORD\nA",
    "logoutHSM\nloginHSM CU carol hunter2_carol\nI\nR\nA",
    "getUserInfo alice out/user",
    "getAttribute KEY 512 attributes\nA",
    "findAllKeys 3 1\nA",
    "getHSMInfo",
    "server 1\ninfo server 1\nexit",
    "getMValue 3\nA",
    "help",
    "createUser -h",
    "bogus",
    "# kmu: --seed 1",
    "",
];

/// The options, faults and input of a randomly generated session.
#[derive(Debug)]
struct Session {
    options: Vec<&'static str>,
    faults: String,
    lines: String,
}

impl Session {
    fn new(rng: &mut Rng, number: u64) -> Self {
        let mut options = vec!["--profile", ["aws-classic", "aws-3", "azure"][number as usize % 3]];
        options.extend(if rng.one_in(5) { &["--state", "state"][..] } else { &["--ephemeral"] });
        let (has_cluster, is_for_users) = (rng.one_in(2), number % 4 == 3);
        let uses_login = !is_for_users && rng.one_in(2);
        for (is_chosen, more) in [
            (has_cluster, &["--cluster", "cluster.toml"][..]),
            (has_cluster && options.contains(&"--state"), &["--clock", "virtual"]),
            (rng.one_in(2), &["--seed", "7"]),
            (rng.one_in(2), &["--faults", "faults"]),
            (rng.one_in(4), &["--fault", "delete: code 0xbc"]),
            (uses_login, &["--login"]),
            (true, &["record", "session.txt"]),
            (is_for_users, &["cloudhsm_mgmt_util"]),
            (is_for_users && rng.one_in(2), &["servers.cfg"]),
        ] {
            options.extend(more.iter().filter(|_| is_chosen));
        }
        let mut lines = match (is_for_users, has_cluster) {
            (true, true) => String::from("loginHSM CO admin hunter2_admin\n"),
            (true, false) => String::from("loginHSM CO admin admin_pwd\n"),
            (false, _) if uses_login => String::new(),
            (false, _) => LOGIN.replace("example_pwd", "PASSWORD\n"),
        };
        if !is_for_users {
            lines += "genSymKey -t 31 -s 32 -l aes\ngenECCKeyPair -i 2 -l pair -u 4 -m_value 2\n";
        }
        for _ in 0..10 {
            let line = rng.pick(if is_for_users { &USER_LINES[..] } else { &KEY_LINES });
            lines += &(line.replace("KEY", &(6 + rng.below(5)).to_string()) + "\n");
        }
        // End the input with or without `exit`, or while a command is waiting for an answer.
        lines += *rng.pick(&["", "exit\n", "setAttribute -o 6 -a 1\n", "deleteUser CU nobody\n"]);
        let lines =
            lines.replace("PASSWORD", if has_cluster { "hunter2_pwd" } else { "example_pwd" });
        let faults = format!("{}\n{}\n", rng.pick(&FAULTS), rng.pick(&FAULTS));
        Self { options, faults, lines }
    }

    fn is_seeded(&self) -> bool {
        self.options.contains(&"--seed")
    }

    /// Returns a directory with the session's files, and the command that records it there.
    fn prepare(&self) -> (Scratch, Command) {
        let scratch = with_inputs();
        std::fs::create_dir(scratch.path("out")).unwrap();
        scratch.write("cluster.toml", CLUSTER);
        scratch.write("alice.pub", include_str!("../../support/keys/alice.pub"));
        scratch.write("faults", &self.faults);
        scratch.write(
            "servers.cfg",
            r#"{"servers": [{"name": "a b", "hostname": "hsm", "port": 1}]}"#,
        );
        let mut command = scratch.command(&self.options);
        if self.options.contains(&"--cluster") {
            command.env("KMU_PASSWORD", "hunter2_pwd");
        }
        (scratch, command)
    }

    /// Runs this session under `kmu record`, and returns the recording. The input is typed on a
    /// pseudo-terminal if `is_typed` is true, and read from a file otherwise.
    fn record(&self, is_typed: bool) -> String {
        let (scratch, mut command) = self.prepare();
        if is_typed {
            let mut terminal = crate::support::pty::Pty::spawn(command.env("TERM", "dumb"), None);
            // The first Ctrl-D ends any pending prompt, and the second ends the session.
            terminal.send(format!("{}\x04\x04", self.lines)).wait();
        } else {
            let input = std::fs::File::open(scratch.write("input", &self.lines)).unwrap();
            let output = command.stdin(input).output().unwrap();
            assert!(
                output.status.success(),
                "{self:?}: {}",
                String::from_utf8_lossy(&output.stderr)
            );
        }
        scratch.read("session.txt")
    }
}

/// Creates a scratch directory with the input files that the generated sessions read.
fn with_inputs() -> Scratch {
    let scratch = Scratch::new();
    scratch.write("message", "sixteen bytes ..");
    scratch.write("rsa.pem", include_str!("../../support/keys/rsa.pem"));
    scratch
}

fn sessions(seed: u64, count: u64) -> impl Iterator<Item = (u64, Session)> {
    let mut rng = Rng::from_environment("REPLAY_SEED", seed);
    let numbers = 0..env_or("REPLAY_SESSIONS", count);
    numbers.map(move |number| (number, Session::new(&mut rng, number)))
}

#[test]
fn recordings_of_random_sessions_replay_successfully() {
    for (number, session) in sessions(1, repetitions(8)) {
        let recording = session.record(number % 5 < 2);
        // The recording must not contain secrets: the passwords, or the plaintext that
        // `aesWrapUnwrap` prints when it unwraps a file ("sixteen" in hex).
        for secret in ["hunter2", "73 69 78 74 65 65 6E"] {
            assert!(!recording.contains(secret), "{session:?}\n{recording}");
        }
        let scratch = with_inputs();
        scratch.write("session.txt", &recording);
        let replayed = scratch.run(&["replay", "session.txt"], "");
        // Random sessions can cause two kinds of harmless warning: that a mistyped line was left
        // out of the recording, and that an injected fault was never triggered. Anything else on
        // stderr fails the test.
        let stderr = replayed.stderr();
        let omissions = recording.matches("\n# A line is left out").count();
        assert_eq!(stderr.matches("left out a line").count(), omissions, "{stderr}");
        let is_expected = |it: &str| it.contains("never triggered") || it.contains("left out a");
        let warnings = stderr.split_inclusive('\n').filter(|it| !is_expected(it));
        let shown = replayed.stdout() + &warnings.collect::<String>();
        assert_eq!(shown, "ok    session.txt\n", "{session:?}\n{recording}");
    }
}

#[test]
fn random_script_passes_its_own_check_unless_record_omits_a_line() {
    let mut passed = 0;
    for (_, mut session) in sessions(3, repetitions(16)) {
        if !session.options.contains(&"--ephemeral") {
            continue;
        }
        for unrecordable in ["findkye\n", "findKey -l 'open\n", "bogus\n", "deleteUser CU nobody\n"]
        {
            session.lines = session.lines.replace(unrecordable, "");
        }

        let (scratch, mut command) = session.prepare();
        let input = || std::fs::File::open(scratch.write("input", &session.lines)).unwrap();
        let warnings = Finished(command.stdin(input()).output().unwrap()).stderr();
        let checked = Finished(command.arg("--check").stdin(input()).output().unwrap());

        let shown = checked.stdout() + &checked.stderr();
        let omits_line = warnings.contains("is left out") || warnings.contains("doesn't run");
        let expected = if omits_line { 1 } else { 0 };
        assert_eq!(checked.status(), expected, "{session:?}\n{shown}");
        assert!(!shown.contains("hunter2"), "{shown}");
        if expected == 0 {
            passed += 1;
        }
    }
    assert!(passed > 0);
}

#[test]
fn deleted_output_line_or_changed_number_fails_the_replay() {
    let (scratch, mut rng) = (with_inputs(), Rng::new(2));
    let (mut changes, mut seen) = (Vec::new(), HashSet::new());
    for (number, session) in sessions(2, 4) {
        let recording = session.record(false);
        scratch.write("unchanged", &recording);
        scratch.run(&["replay", "unchanged"], "").succeeded();
        let lines: Vec<_> = recording.lines().collect();
        let mut all = mutations(&lines, session.is_seeded());
        assert!(all.len() > 10, "{recording}");
        // Each mutation needs its own replay, so drop duplicates to save time. The loop below takes
        // a random sample of the rest.
        all.retain(|(at, new)| seen.insert((lines[*at].to_owned(), new.clone())));
        for _ in 0..env_or("REPLAY_CHANGES", repetitions(7)).min(all.len() as u64) {
            let (at, new) = all.swap_remove(rng.below(all.len() as u64) as usize);
            let changed = lines[..at]
                .iter()
                .copied()
                .chain(new.as_deref())
                .chain(lines[at + 1..].iter().copied());
            let name = format!("{:05}.txt", changes.len());
            scratch.write(&name, changed.flat_map(|line| [line, "\n"]).collect::<String>());
            changes.push(format!(
                "session {number}, line {}: {:?} became {new:?}",
                at + 1,
                lines[at]
            ));
        }
    }
    let objects = scratch.run(&["replay", "--output", "json", "."], "").stdout();
    assert_eq!(objects.lines().count(), changes.len());
    let passes = |object: &str| serde_json::from_str::<Value>(object).unwrap()["ok"] == true;
    let unnoticed: Vec<_> =
        objects.lines().zip(&changes).filter(|it| passes(it.0)).map(|it| it.1).collect();
    assert!(unnoticed.is_empty(), "{unnoticed:#?}");
}

/// Returns the mutations to try on a recording, each as a line index and the replacement line
/// (`None` deletes the line). Each output line is deleted, and up to four of its numbers are
/// changed, except for numbers that are random, describe the hardware or answer a prompt.
fn mutations(lines: &[&str], is_seeded: bool) -> Vec<(usize, Option<String>)> {
    let is_input = |line: &str| {
        // Comments and input lines aren't mutated. A line of `********` is input too: it is a
        // masked answer to a prompt.
        ["#", "$ ", "Command:", "aws-cloudhsm>", "cloudmgmt>", "server1>", "********"]
            .iter()
            .any(|it| line.starts_with(it))
    };
    let mut changes = Vec::new();
    for (at, line) in lines.iter().enumerate().filter(|(_, line)| !is_input(line)) {
        // Skip blank lines before a command, a comment or the end of the file. They are separators
        // rather than output.
        let next = lines[at..].iter().find(|line| !line.trim().is_empty());
        if next.is_none_or(|next| is_input(next)) {
            continue;
        }
        changes.push((at, None));
        if describes_hardware(line)
            || line.contains("(0 or 1):")
            || !is_seeded && is_random(lines[at - 1], line)
        {
            continue;
        }
        let ends = line.char_indices().filter(|(at, digit)| {
            digit.is_ascii_digit()
                && !line[at + 1..].starts_with(|next: char| next.is_ascii_hexdigit())
        });
        for (end, digit) in ends.take(4) {
            let other = if digit == '1' { '2' } else { '1' };
            changes.push((at, Some(format!("{}{other}{}", &line[..end], &line[end + 1..]))));
        }
    }
    changes
}

fn describes_hardware(line: &str) -> bool {
    ["Serial Number", "Memory", "Firmware", "Build Number", "Model"]
        .iter()
        .any(|it| line.contains(it))
}

fn is_random(before: &str, line: &str) -> bool {
    let is_long = before == "OBJ_ATTR_VALUE_LEN" && !line.starts_with("0x000000");
    is_long
        || ["OBJ_ATTR_KCV", "OBJ_ATTR_MODULUS", "Key Hash:"].contains(&before)
        || ["Token  ", "Time left", "BER encoded"].iter().any(|it| line.contains(it))
}
