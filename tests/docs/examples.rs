//! Runs the examples in `help COMMAND`, and checks the documented limits on values such as key
//! sizes.

use crate::support::repl::Repl;
use crate::support::{LOGIN, Scratch, openssl};
use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu::tools::key_mgmt_util::language::Command;

/// Whether `line` starts with the name or an alias of `command`.
fn is_invoked_by(command: &Command, line: &str) -> bool {
    command.names.contains(&line.split(' ').next().unwrap_or_default())
}

#[test]
fn every_help_example_runs_as_written() {
    let mut skipped = Vec::new();
    for command in COMMANDS {
        let (name, example) = (command.name(), &command.example);
        // The example must end with the command, optionally followed by a reply to its prompt.
        let from_end = example.lines.iter().rev().position(|line| is_invoked_by(command, line));
        assert!(from_end.is_some_and(|answers| answers < 2), "{name} is not in its own example");
        if !example.needs.is_empty() {
            skipped.push(name);
            continue;
        }
        let scratch = Scratch::new();
        let mut arguments = vec!["--ephemeral", "--strict"];
        if !example.cluster.is_empty() {
            scratch.write("cluster.toml", example.cluster);
            arguments.extend(["--cluster", "cluster.toml"]);
        }
        let finished = scratch.run(&arguments, example.lines.join("\n"));
        let shown = finished.stdout() + &finished.stderr();
        assert_eq!(finished.status(), 0, "{name}: {shown}");
        assert!(!shown.contains("Syntax:"), "{name}: {shown}");
        // A `Command:` prompt appears before each command and once more at the end of input. A line
        // that replies to a command's own prompt doesn't get one.
        let prompts = example.lines.len() + 1 - from_end.unwrap_or_default();
        assert_eq!(shown.matches("\nCommand:  ").count(), prompts, "{name}: {shown}");
    }
    // The loop skips any example that needs extra files. Only `approveToken` does, and the next
    // test covers it.
    assert_eq!(skipped, ["approveToken"]);
}

#[test]
#[ignore = "needs openssl"]
fn token_can_be_approved_by_following_the_documented_example() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    assert_eq!(scratch.run(&["cluster", "init"], "").status(), 0);
    for user in ["alice", "bob"] {
        let (key, public) = (format!("{user}.key"), format!("{user}.pem"));
        openssl(&directory, &["genrsa", "-out", &key, "2048"]);
        openssl(&directory, &["rsa", "-in", &key, "-pubout", "-out", &public]);
        scratch.run(&["cluster", "register-key", user, &public], "example_pwd\n").succeeded();
    }
    let command = kmu::tools::key_mgmt_util::commands::find("approveToken").unwrap();
    let (last, before) = command.example.lines.split_last().unwrap();
    let mut session = Repl::start(&scratch, &[]);
    for line in before {
        let shown = session.send(line);
        assert!(shown.contains("returned: 0x00"), "{line}: {shown}");
    }
    for user in ["alice", "bob"] {
        let (key, signature) = (format!("{user}.key"), format!("{user}.sig"));
        openssl(&directory, &["dgst", "-sha256", "-sign", &key, "-out", &signature, "token"]);
    }
    // Copy the `approveToken` template file from the quorum guide, so that the guide is tested too.
    let page = include_str!("../../docs/guides/quorum-tokens.md");
    let start = page.find("Token File Path").unwrap();
    let template = &page[start..start + page[start..].find("```").unwrap()];
    scratch.write("template", template);
    let shown = session.send(last);
    assert!(shown.contains("Cfm3ApproveToken returned: 0x00"), "{shown}");
}

/// Test cases for the ranges in the help: a command with a `{}` placeholder, values that it must
/// accept, and values that it must reject.
const RANGES: [(&str, &[&str], &[&str]); 6] = [
    ("genRSAKeyPair -m {} -e 65537 -l x", &["2048", "2304", "4096"], &["1792", "2049", "4352"]),
    ("genRSAKeyPair -m 2048 -e {} -l x", &["65537", "2147483647"], &["65535", "65538"]),
    ("genSymKey -l x -t 16 -s {}", &["1", "3584"], &["0", "3585"]),
    ("genDSAKeyPair -m {} -l x", &["2048"], &["1024", "4096"]),
    ("sign -f message -k 7 -m {} -out signature", &["15", "19"], &["14", "20"]),
    ("sign -f message -k 9 -m {} -out signature", &["0", "9"], &["10", "15"]),
];

#[test]
fn key_sizes_exponents_and_mechanisms_outside_the_documented_range_are_rejected() {
    let scratch = Scratch::new();
    scratch.write("message", "to be signed");
    let mut session = Repl::start(&scratch, &["--ephemeral"]);
    for line in [LOGIN, "genECCKeyPair -i 2 -l x", "genRSAKeyPair -m 2048 -e 65537 -l x"] {
        session.send(line);
    }
    for (line, inside, outside) in RANGES {
        for value in inside.iter().chain(outside) {
            let shown = session.send(&line.replace("{}", value));
            let done = shown.contains("returned: 0x00");
            assert_eq!(done, inside.contains(value), "{line} with {value}: {shown}");
        }
    }
}

#[test]
fn password_based_key_generation_accepts_1_to_10000_iterations() {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", "fips_mode = false");
    let mut session = Repl::start(&scratch, &["--ephemeral", "--cluster", "cluster.toml"]);
    session.send(LOGIN);
    for (iterations, allowed) in [("0", false), ("1", true), ("10000", true), ("10001", false)] {
        let shown = session.send(&format!("genPBEKey -l x -p x -s x -c {iterations}"));
        assert_eq!(shown.contains("returned: 0x00"), allowed, "{iterations}: {shown}");
    }
}
