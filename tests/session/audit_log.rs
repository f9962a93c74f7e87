//! The audit log's events and filters, and `kmu cluster log`. These tests also run on PostgreSQL.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use serde_json::Value;

use crate::support::repl::Repl;
use crate::support::{Finished, Scratch};

const ALICE: &str = "loginHSM -u CU -s alice -p example_pwd";
const SUCCESS: &str = "0:HSM Return: SUCCESS";

/// Creates a scratch directory whose cluster file has two HSMs and enables the audit log.
fn scratch_with_audit_log() -> Scratch {
    let scratch = crate::new_scratch();
    scratch.write("cluster.toml", "audit_log = true\n[[node]]\nid = 0\n[[node]]\nid = 1\n");
    scratch
}

fn run(scratch: &Scratch, arguments: &[&str], lines: &[&str]) -> Finished {
    let arguments = [&["--cluster", "cluster.toml"], arguments].concat();
    scratch.run(&arguments, lines.join("\n") + "\n")
}

fn manage_users(scratch: &Scratch, lines: &[&str]) {
    run(scratch, &["cloudhsm_mgmt_util"], lines).succeeded();
}

fn log(scratch: &Scratch, arguments: &[&str]) -> String {
    scratch.run(&[&["cluster", "log"], arguments].concat(), "").succeeded()
}

/// Returns the value from the `name : value` line of a log message.
fn field<'a>(message: &'a str, name: &str) -> Option<&'a str> {
    message.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(" : "))
}

/// Returns the events that `hsm` has logged, skipping the first `seen`, and advances `seen`. Each
/// event is summarized as its opcode, its key or user, and its response if it failed.
fn events(scratch: &Scratch, hsm: u8, seen: &mut usize) -> Vec<String> {
    let text = log(scratch, &["--hsm", &hsm.to_string()]);
    let messages: Vec<_> = text.split("\n\n").filter(|message| !message.is_empty()).collect();
    for (number, message) in messages.iter().enumerate() {
        assert_eq!(field(message, "Sequence No"), Some(format!("{number:#x}").as_str()), "{text}");
    }
    let event = |message: &&str| {
        let subject = ["Priv/Secret Key Handle", "User Name"];
        let subject = subject.into_iter().find_map(|name| field(message, name));
        let response = field(message, "Response").filter(|response| *response != SUCCESS);
        let parts = [field(message, "Opcode"), subject, response];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
    };
    let new = messages[*seen..].iter().map(event).collect();
    *seen = messages.len();
    new
}

#[test]
fn user_guide_examples_log_the_documented_events() {
    let scratch = scratch_with_audit_log();
    let mut seen = [0; 2];
    let mut expect = |here: &[&str], other: &[&str]| {
        assert_eq!(events(&scratch, 0, &mut seen[0]), here);
        assert_eq!(events(&scratch, 1, &mut seen[1]), other);
    };
    // Create and delete users.
    let lines = [
        "loginHSM CO admin admin_pwd",
        "createUser CU carol carol_pwd",
        "y",
        "createUser CO dave dave_pwd",
        "y",
        "deleteUser CO dave",
        "y",
        "logoutHSM",
    ];
    manage_users(&scratch, &lines);
    let both = [
        "CN_LOGIN (0xd) admin",
        "CN_CREATE_USER (0x3) carol",
        "CN_CREATE_CO (0x4) dave",
        "CN_DELETE_USER (0xa1) dave",
        "CN_LOGOUT (0xe) admin",
    ];
    expect(&both, &both);
    // Generate a token key (handle 6), which is copied to the other HSMs, and a session key, which
    // logs no event.
    run(&scratch, &[], &[ALICE, "genSymKey -t 31 -s 32 -l a", "genSymKey -t 31 -s 32 -l b -sess"]);
    let here = [
        "CN_LOGIN (0xd) alice",
        "CN_GENERATE_KEY (0x17) 6",
        "CN_EXTRACT_MASKED_OBJECT_USER (0xf0) 6",
        "CN_APP_FINALIZE alice",
    ];
    expect(&here, &["CN_LOGIN (0xd) alice", "CN_INSERT_MASKED_OBJECT_USER (0xf1) 6"]);
    // Export and import a key.
    let lines = [ALICE, "exSymKey -k 6 -w 4 -out key", "imSymKey -f key -w 4 -t 31 -l c"];
    run(&scratch, &[], &[&lines[..], &["logoutHSM"]].concat());
    let here = [
        "CN_LOGIN (0xd) alice",
        "CN_WRAP_KEY (0x1a) 6",
        "CN_NIST_AES_WRAP (0x1e) 4",
        "CN_NIST_AES_WRAP (0x1e) 4",
        "CN_UNWRAP_KEY (0x1b) 8",
        "CN_EXTRACT_MASKED_OBJECT_USER (0xf0) 8",
        "CN_LOGOUT (0xe) alice",
    ];
    expect(&here, &["CN_LOGIN (0xd) alice", "CN_INSERT_MASKED_OBJECT_USER (0xf1) 8"]);
    // Share a key, and stop sharing it.
    let lines = ["loginHSM CU alice example_pwd", "shareKey 8 3 1", "y", "shareKey 8 3 0", "y"];
    manage_users(&scratch, &lines);
    let share = "CN_SHARE_OBJECT (0x12)";
    let both = ["CN_LOGIN (0xd) alice", share, share, "CN_APP_FINALIZE alice"];
    expect(&both, &both);
    // Generate a key pair and delete both halves. They are token keys, so each deletion is logged
    // as `CN_TOMBSTONE_OBJECT`.
    let lines = [ALICE, "genECCKeyPair -i 2 -l d", "deleteKey -k 9", "deleteKey -k 10"];
    run(&scratch, &[], &[&lines[..], &["logoutHSM"]].concat());
    let here = [
        "CN_LOGIN (0xd) alice",
        "CN_GENERATE_KEY_PAIR (0x19) 10",
        "CN_EXTRACT_MASKED_OBJECT_USER (0xf0) 9",
        "CN_EXTRACT_MASKED_OBJECT_USER (0xf0) 10",
        "CN_TOMBSTONE_OBJECT 9",
        "CN_TOMBSTONE_OBJECT 10",
        "CN_LOGOUT (0xe) alice",
    ];
    let other = [
        "CN_LOGIN (0xd) alice",
        "CN_INSERT_MASKED_OBJECT_USER (0xf1) 9",
        "CN_INSERT_MASKED_OBJECT_USER (0xf1) 10",
        "CN_TOMBSTONE_OBJECT 9",
        "CN_TOMBSTONE_OBJECT 10",
    ];
    expect(&here, &other);
}

#[test]
fn audit_log_shows_that_a_key_made_persistent_is_copied_to_another_hsm() {
    let scratch = scratch_with_audit_log();
    let make = "genSymKey -t 31 -s 32 -l a -sess";
    run(&scratch, &[], &[ALICE, make, "setAttribute -o 6 -a 1", "1", "logoutHSM"]);
    let here = ["CN_MODIFY_OBJECT 6", "CN_EXTRACT_MASKED_OBJECT_USER (0xf0) 6"];
    assert_eq!(events(&scratch, 0, &mut 1)[..2], here);
    assert_eq!(events(&scratch, 1, &mut 1), ["CN_INSERT_MASKED_OBJECT_USER (0xf1) 6"]);
}

#[test]
fn cloudwatch_filter_patterns_match_the_json_events() {
    let scratch = scratch_with_audit_log();
    let wrong = "loginHSM -u CU -s alice -p wrong_pwd";
    run(&scratch, &[], &[wrong, ALICE, "genSymKey -t 31 -s 32 -l a", "deleteKey -k 6"]);
    let text = log(&scratch, &["--output", "json"]);
    let answer: Value = serde_json::from_str(&text).unwrap();
    let events = answer["events"].as_array().unwrap();
    assert!(events.iter().all(|event| event["timestamp"].is_u64()));
    // A filter pattern matches the events that contain all of its terms.
    let found = |pattern: &str| {
        let has_all = |event: &&Value| {
            let message = event["message"].as_str().unwrap();
            pattern.split(' ').all(|word| message.contains(word))
        };
        let names = events.iter().filter(has_all).map(|event| event["logStreamName"].as_str());
        names.map(Option::unwrap).collect::<Vec<_>>()
    };
    let both = ["hsm-00000000000", "hsm-00000000001"];
    assert_eq!(found("Opcode CN_LOGIN User Type CN_CRYPTO_USER Response SUCCESS"), both);
    assert_eq!(found("Opcode CN_LOGIN User Type CN_CRYPTO_USER RET_USER_LOGIN_FAILURE"), both);
    assert_eq!(found("Opcode CN_TOMBSTONE_OBJECT Response SUCCESS"), both);
    // Passwords must not appear in the log.
    assert!(!text.contains("wrong_pwd") && !text.contains("example_pwd"));
}

#[test]
fn audit_log_is_off_unless_the_cluster_file_enables_it() {
    let scratch = crate::new_scratch();
    scratch.run(&[], ALICE);
    let finished = scratch.run(&["cluster", "log"], "");
    assert_eq!((finished.status(), finished.stdout().as_str()), (1, ""));
    assert!(finished.stderr().contains("audit_log = true"), "{}", finished.stderr());
    scratch.write("cluster.toml", "audit_log = true");
    assert_eq!(log(&scratch, &["--cluster", "cluster.toml"]), "");
    let json = log(&scratch, &["--cluster", "cluster.toml", "--output", "json"]);
    assert_eq!(json, "{\"events\":[],\"searchedLogStreams\":[]}\n");
    let arguments = ["cluster", "log", "--cluster", "cluster.toml", "--hsm", "3"];
    let unknown = scratch.run(&arguments, "");
    assert_eq!(unknown.status(), 1);
    assert!(unknown.stderr().contains("there is no HSM 3"), "{}", unknown.stderr());
}

#[test]
fn following_the_log_prints_new_events_until_stdout_closes() {
    let scratch = scratch_with_audit_log();
    run(&scratch, &[], &[ALICE]);
    let mut child = scratch.spawn(&["cluster", "log", "--follow", "--hsm", "1"], Stdio::inherit());
    let mut output = BufReader::new(child.stdout.take().unwrap());
    let mut next_user = || {
        let mut line = String::new();
        while !line.starts_with("User Name") {
            line.clear();
            assert_ne!(output.read_line(&mut line).unwrap(), 0);
        }
        line
    };
    assert_eq!(next_user(), "User Name : alice\n");
    run(&scratch, &[], &["loginHSM -u CU -s bob -p example_pwd"]);
    assert_eq!(next_user(), "User Name : bob\n");
    drop(output);
    assert!(child.wait().unwrap().success());
}

#[test]
fn events_are_kept_when_the_process_is_killed() {
    let scratch = scratch_with_audit_log();
    let mut session = Repl::start(&scratch, &["--cluster", "cluster.toml"]);
    session.send(ALICE);
    session.send("genSymKey -t 31 -s 32 -l a");
    session.kill();
    let expected = ["CN_LOGIN (0xd) alice", "CN_INSERT_MASKED_OBJECT_USER (0xf1) 6"];
    assert_eq!(events(&scratch, 1, &mut 0), expected);
}

#[test]
fn control_characters_in_a_user_name_cannot_forge_log_lines() {
    let scratch = scratch_with_audit_log();
    let name = "x\tUser\u{2028}\u{202e}Type";
    run(&scratch, &[], &[&format!("loginHSM -u CU -s \"{name}\" -p example_pwd")]);
    let text = log(&scratch, &["--hsm", "0"]);
    assert!(text.contains("User Name : x?User?\\u{202e}Type\n"), "{text}");
}

/// Runs commands that change token keys and users, and checks their audit events. With the audit
/// log on, debug builds also panic if a transaction stores or deletes a token key, or calls
/// `put_user`, without logging an event.
#[test]
fn key_and_user_changes_log_an_audit_event() {
    let scratch = scratch_with_audit_log();
    let lines = [
        ALICE,
        "genRSAKeyPair -m 2048 -e 65537 -l a",
        "genSymKey -t 31 -s 32 -l b",
        "wrapKey -k 8 -w 4 -out wrapped -m 5",
        "unWrapKey -f wrapped -w 4 -m 5",
        "extractMaskedObject -o 8 -out masked",
        "insertMaskedObject -f masked",
        "exportPubKey -k 6 -out public.pem",
        "importPubKey -f public.pem -l c",
        "genSymKey -t 31 -s 32 -l s -sess",
        "setAttribute -o 12 -a 1",
        "1",
    ];
    run(&scratch, &[], &lines);
    manage_users(&scratch, &["loginHSM CU alice example_pwd", "setAttribute 8 3 new", "y"]);
    let found = events(&scratch, 0, &mut 0);
    for operation in [
        "CN_GENERATE_KEY_PAIR (0x19) 7",
        "CN_WRAP_KEY (0x1a) 8",
        "CN_UNWRAP_KEY (0x1b) 9",
        "CN_EXTRACT_MASKED_OBJECT_USER (0xf0) 8",
        "CN_INSERT_MASKED_OBJECT_USER (0xf1) 10",
        "CN_CREATE_OBJECT 11",
        "CN_MODIFY_OBJECT 8",
        "CN_MODIFY_OBJECT 12",
    ] {
        assert!(found.iter().any(|event| event == operation), "{operation}: {found:?}");
    }
    let lines = ["loginHSM CO admin admin_pwd", "changePswd CU alice other_pwd", "y"];
    manage_users(&scratch, &[&lines[..], &["deleteUser CU bob", "y"]].concat());
    let found = events(&scratch, 1, &mut 0);
    assert!(found.contains(&String::from("CN_CHANGE_PSWD (0x9) alice")), "{found:?}");
    assert!(found.contains(&String::from("CN_DELETE_USER (0xa1) bob")), "{found:?}");
}
