//! A replay says why a command has started to fail.

use serde_json::{Value, json};

use super::{record, replayed};
use crate::support::{Finished, LOGIN, Scratch};

const CAUSE: &str = "-k @old: you have no key with this label (for another user's key, use \
                     OWNER/@LABEL); $ keys lists your keys";

/// Creates s.txt, whose last command names a key that has been renamed.
fn with_renamed_key() -> Scratch {
    let scratch = Scratch::new();
    let recording =
        record(&scratch, &[], "genSymKey -t 31 -s 32 -l old\nexSymKey -k @old -w 4 -out f");
    scratch.write("s.txt", recording.replace("-l old", "-l new"));
    scratch
}

/// Replays `command` without any expected output, and returns its explanations.
fn explanations(settings: &str, command: &str) -> Value {
    let scratch = Scratch::new();
    scratch.write("s.txt", format!("{settings}\n{command}\n"));
    let printed = scratch.run(&["replay", "--output", "json", "s.txt"], "").stdout();
    let object: Value = serde_json::from_str(&printed).unwrap();
    assert_eq!(object["status"], "different", "{printed}");
    object["differences"][0]["explanations"].clone()
}

#[test]
fn explanation_appears_in_every_report() {
    let scratch = with_renamed_key();
    let mut command = scratch.command(&["replay", "--junit", "report.xml", "s.txt"]);
    let printed = Finished(command.env("GITHUB_ACTIONS", "true").output().unwrap()).stdout();
    assert!(printed.contains(&format!("\nhint  {CAUSE}\nFAIL")), "{printed}");
    assert!(printed.contains(&format!("%0Ahint  {CAUSE}\n")), "{printed}");
    assert!(scratch.read("report.xml").contains(CAUSE));

    let printed = scratch.run(&["replay", "--output", "json", "s.txt"], "").stdout();
    let object: Value = serde_json::from_str(&printed).unwrap();
    assert_eq!(object["differences"][0]["explanations"], json!([CAUSE]));
}

#[test]
fn usage_is_folded_only_in_the_ordinary_diff() {
    let scratch = with_renamed_key();
    for (option, is_folded) in
        [("--quiet", true), ("--output=json", false), ("--verbose", false), ("--bless", false)]
    {
        let printed = scratch.run(&["replay", option, "s.txt"], "").stdout();
        assert_eq!(printed.contains("lines of usage text]"), is_folded, "{printed}");
        assert_eq!(printed.contains("Syntax: exSymKey"), !is_folded, "{printed}");
        assert!(printed.contains(CAUSE), "{printed}");
    }
}

#[test]
fn lists_of_commands_and_curves_are_folded_but_requested_help_is_not() {
    for (command, is_folded) in
        [("findkye", true), ("genECCKeyPair -i 99 -l a", true), ("genECCKeyPair -h", false)]
    {
        let (_, printed, _) = replayed(&Scratch::new(), format!("Command:  {command}\n"));
        assert_eq!(printed.lines().count() < 15, is_folded, "{printed}");
    }
}

#[test]
fn advice_that_cannot_apply_in_a_replay_is_left_out() {
    let login = format!("# before: {LOGIN}");
    for (settings, command, expected) in [
        ("", "Command:  findKey", "no user is logged in"),
        ("", "Command:  bogus", "unknown command"),
        ("", "Command:  # note", "the real tool doesn't accept comments here"),
        ("Command:", "$ keys", "no user is logged in"),
        (&login, "Command:  genSymKey -t 18 -s 16 -l a", "FIPS mode forbids RC4"),
        (
            &format!("{login}\n# before: genSymKey -t 31 -s 32 -l a -id taken"),
            "Command:  genSymKey -t 31 -s 32 -l b -id taken -min_srv 2",
            "another key has this ID",
        ),
    ] {
        assert_eq!(explanations(settings, command), json!([expected]), "{command}");
    }
}

#[test]
fn explanation_never_shows_a_password() {
    for command in [
        "Command:  loginHSM -u hunter2_pwd -s alice -p other_pwd",
        "Command:  loginHSM -u CU -s alice hunter2_pwd",
        "Command:  loginHSM -u CU -s alice -phunter2_pwd",
        "Command:  loginHSM -u CU -s alice\t-p\thunter2_pwd",
        "Command:  genPBEKey -l a -p hunter2_pwd -s salt -c hunter2_pwd",
        "Command:  findKey -phunter2_pwd",
        "Command:  hunter2_pwd",
        "aws-cloudhsm>loginHSM hunter2_pwd alice CU",
        "aws-cloudhsm>changePswd CU hunter2_pwd",
    ] {
        let shown = explanations("", command).to_string();
        assert!(!shown.contains("hunter2"), "{command}: {shown}");
    }
}

#[test]
fn failed_setup_command_is_explained() {
    let text =
        format!("# before: {LOGIN}\n# before: exSymKey -k @old -w 4 -out f\nCommand: exit\n");
    let (status, _, errors) = replayed(&Scratch::new(), text);
    assert_eq!(status, 2);
    assert!(errors.ends_with(&format!("\n{CAUSE}\n")), "{errors}");
}
