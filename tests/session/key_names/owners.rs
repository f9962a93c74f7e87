//! A name that starts with `OWNER/` means that user's key, whoever is logged in.

use crate::support::{Finished, LOGIN, Scratch, user_entry};

const BOB: &str = "loginHSM -u CU -s bob -p example_pwd";

/// `example_user` has the pair `release` (6 and 7), and alice has a secret key of that name (8).
fn with_two_owners() -> Scratch {
    let scratch = Scratch::new();
    scratch.write("message", "hello");
    scratch.as_user(&["--strict"], "genECCKeyPair -i 2 -l release");
    let alice = "loginHSM -u CU -s alice -p example_pwd\ngenSymKey -t 31 -s 32 -l release\n";
    scratch.run(&["--strict"], alice).succeeded();
    scratch
}

fn run(scratch: &Scratch, login: &str, lines: &str) -> Finished {
    scratch.run(&["--strict"], format!("{login}\n{lines}\n"))
}

#[test]
fn hsm_refuses_a_named_key_until_it_is_shared() {
    let scratch = with_two_owners();
    let sign = "sign -f message -k Example_User/@release -m 17 -out signature";
    let refused = run(&scratch, BOB, sign);
    assert!(refused.stdout().contains("0xa8"), "{}", refused.stdout());
    assert!(refused.stderr().contains("no such key, or it isn't shared with you"));

    scratch.run(&["--login", "--strict", "cloudhsm_mgmt_util"], "shareKey 7 5 1\ny\n").succeeded();
    let verify = "verify -f message -k example_user/@release -m 17 -s signature";
    run(&scratch, BOB, &format!("{sign}\n{verify}")).succeeded();
}

#[test]
fn unresolved_name_prints_no_return_code_and_suggests_no_owner() {
    let scratch = with_two_owners();
    for (name, reason) in [
        ("@release", "you have no key with this label (for another user's key, use OWNER/@LABEL)"),
        ("nobody/@release", "there is no such user"),
        ("admin/@release", "this user owns no key with this label"),
        ("alice/@Release", "this user owns no key with this label"),
        (
            "alice/private@release",
            "this user owns no private key with this label, only secret key 8",
        ),
        ("/@release", "must be a key handle"),
    ] {
        let finished = run(&scratch, BOB, &format!("wrapKey -k 4 -w {name} -out wrapped"));
        let hints = finished.stderr().replace(name, "");
        assert!(hints.contains(reason), "{hints}");
        assert!(!hints.contains("alice") && !hints.contains("example_user"), "{hints}");
        assert!(finished.status() == 1 && !finished.stdout().contains("0xa8"), "{name}");
    }

    let ambiguous = run(&scratch, BOB, "getKeyInfo -k example_user/@release").stderr();
    assert!(ambiguous.contains("use example_user/public@release, example_user/private@release"));
}

#[test]
fn owner_distinguishes_the_users_key_from_a_shared_one() {
    let scratch = with_two_owners();
    run(&scratch, BOB, "genSymKey -t 31 -s 32 -l kek -u 3").succeeded();

    let only_shared = run(&scratch, LOGIN, "findSingleKey -k example_user/@kek");
    assert!(only_shared.stderr().contains("this user owns no key"), "{}", only_shared.stderr());

    let lines = "genSymKey -t 31 -s 32 -l kek -sess\ndeleteKey -k example_user/@kek\n$ keys kek";
    let output = run(&scratch, LOGIN, lines).succeeded();
    let rows: Vec<_> = output.lines().filter(|line| line.contains(" kek ")).collect();
    assert!(rows.len() == 1 && rows[0].contains(" bob "), "{output}");
}

#[test]
fn name_that_matches_keys_of_several_owners_gets_advice_to_add_the_owner() {
    let scratch = with_two_owners();
    run(&scratch, BOB, "genECCKeyPair -i 2 -l release -u 3").succeeded();

    let errors = run(&scratch, LOGIN, "sign -f message -k @release -m 17 -out signature").stderr();
    let hint = "2 keys match: private key 7, private key 10; use OWNER/@LABEL\n";
    assert!(errors.contains(hint), "{errors}");
}

#[test]
fn owner_is_resolved_on_the_sessions_node() {
    let scratch = Scratch::new();
    let recreate = "loginHSM CO admin admin_pwd\nserver 1\ndeleteUser CU trent\n\
                    createUser CU trent example_pwd\ny\n";
    scratch.run(&["--strict", "cloudhsm_mgmt_util"], recreate).succeeded();

    let script = "loginHSM -u CU -s trent -p example_pwd\ngenSymKey -t 31 -s 32 -l kek\n\
                  getKeyInfo -k trent/@kek\n";
    for (node, user) in [(1, 7), (0, 6)] {
        scratch.write("node.toml", format!("session_node = {node}"));
        let output = scratch.run(&["--strict", "--cluster", "node.toml"], script).succeeded();
        assert!(output.contains(&format!("Owned by user {user}")), "{output}");
    }
}

#[test]
fn any_user_of_a_cluster_file_can_be_named() {
    let scratch = Scratch::new();
    let owners = ["ci@example.com", "team/a", "private", "Mixed Case", "4"];
    let users: String = owners.iter().map(|name| user_entry(name, "CU")).collect();
    scratch.write("cluster.toml", user_entry("admin", "PCO") + &users);

    let mut script = String::new();
    for owner in owners {
        script += &format!(
            "loginHSM -u CU -s '{owner}' -p example_pwd\ngenSymKey -t 31 -s 16 -l a/@b\n\
             findSingleKey -k '@a/@b'\ndeleteKey -k '{owner}/@a/@b'\nlogoutHSM\n"
        );
    }
    scratch.run(&["--cluster", "cluster.toml", "--strict"], script).succeeded();
}

#[test]
fn search_by_label_warns_if_a_key_name_finds_nothing() {
    let scratch = with_two_owners();
    scratch.as_user(&["--strict"], "genSymKey -t 31 -s 16 -l @odd");
    for search in ["$ keys", "findKey -l"] {
        for (label, is_mistake) in [
            ("@release", true),
            ("private@release", true),
            ("example_user/@release", true),
            ("@odd", false),
            ("release", false),
            ("me@example.com", false),
        ] {
            for format in ["text", "json"] {
                let options = ["--login", "--strict", "--output", format];
                let finished = scratch.run(&options, format!("{search} {label}\n"));
                let hint = format!("line 1: {search} takes a plain label");
                assert_eq!(finished.stderr().contains(&hint), is_mistake, "{search} {label}");
                assert!(!finished.succeeded().contains("plain label"));
            }
        }
    }
}

#[test]
fn translation_never_takes_a_name_for_a_key_reference() {
    let scratch = Scratch::new();
    let translate = |key: &str| {
        [
            format!("key_mgmt_util singlecmd {LOGIN} deleteKey -k {key}"),
            format!(
                "key_mgmt_util <<END\n{LOGIN}\ndeleteKey -k {}\nexit\nEND",
                key.trim_matches('"')
            ),
            format!(
                "cloudhsm_mgmt_util x.cfg <<END\nloginHSM CU alice example_pwd\n\
                 getKeyInfo {}\nquit\nEND",
                key.trim_matches('"')
            ),
        ]
        .map(|call| {
            scratch.write("old.sh", format!("#!/bin/sh\n{call}\n"));
            scratch.run(&["translate", "old.sh"], "").stdout()
        })
    };

    for name in [
        "@release",
        "alice/private@release",
        "\"$OWNER/private@release\"",
        "\"@${LABEL}\"",
        "\"${KEY:-@release}\"",
        "\"${KEY-$OWNER/@release}\"",
    ] {
        for script in translate(name) {
            assert!(script.contains("TODO") && script.contains("attr.label=LABEL"), "{script}");
            assert!(!script.contains("key-reference="), "{script}");
        }
    }
    for handle in ["\"$KEY\"", "\"${KEY:-7}\"", "\"$(lookup me@example.com)\""] {
        for script in translate(handle) {
            assert!(script.contains("key-reference=") && !script.contains("TODO"), "{script}");
        }
    }
    for handle in [
        "`lookup me@example.com`",
        "\"${KEYS[me@example.com]}\"",
        "\"${KEY@P}\"",
        "\"${entry%@*}\"",
    ] {
        let [single_command, ..] = translate(handle);
        assert!(single_command.contains(&format!("key-reference={handle}")), "{single_command}");
    }
}
