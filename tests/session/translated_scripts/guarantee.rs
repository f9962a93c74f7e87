//! If `translate` exits with 0, the result leaves the same keys and users as the original, and the
//! script's own tests take the same branches.

use super::{check_all, run, translate_text};
use crate::support::LOGIN;
use crate::support::rng::{Rng, repetitions};

/// Tests of a search, in which `FIND` stands for the call.
const SEARCHES: [&str; 6] = [
    "FIND | grep -q 'Total number of keys present: [1-9]'",
    "FIND | grep -q 'Handles of matching keys'",
    "FIND | grep -q 'keys present: 0'",
    "FIND | grep -q 'Cfm3FindKey returned: 0x00'",
    "FIND | grep -q 'HSM Error'",
    "[ \"$(FIND | awk '/Total number/ {print $NF}')\" -gt 1 ]",
];

const SESSION: &str = "```sh\nkey_mgmt_util\nloginHSM -u CU -s bob -p example_pwd\nexit\n```\n";

#[test]
#[ignore = "needs Linux and jq"]
fn translated_search_takes_the_same_branch_with_no_one_or_many_keys() {
    let call = format!("key_mgmt_util singlecmd {LOGIN}");
    let generate = format!("{call} genSymKey -t 31 -s 16 -l prod\n");
    let mut pairs = Vec::new();
    for search in SEARCHES {
        let test = search.replace("FIND", &format!("{call} findKey -l prod"));
        let test = format!("if {test}; then echo yes; else echo no; fi\n");
        let script = format!("#!/bin/sh\n{test}{generate}{test}{generate}{generate}{test}");
        let translation = translate_text(script.as_bytes());
        pairs.extend((translation.status() == 0).then(|| (script, translation.stdout())));
    }
    assert!(pairs.len() >= 2);
    check_all(pairs, |(old, new)| {
        let effects = [old, new].map(|script| run(script.as_bytes()));
        if effects[0] == effects[1] { Ok(()) } else { Err(format!("{old}\n{new}\n{effects:#?}")) }
    });
}

#[test]
fn command_file_changes_a_password_only_if_that_was_confirmed() {
    let mut rng = Rng::new(1);
    for _ in 0..repetitions(30) {
        let name = rng.pick(&["changePswd", "changeP", " changePswd"]);
        let between = rng.pick(&["", "\n", "# Really?\n"]);
        let answer = *rng.pick(&["y", "n", " n", "listUsers"]);
        let file = format!(
            "loginHSM CO admin admin_pwd\n{name} CU alice newpassword\n{between}{answer}\nquit\n"
        );
        let translation = translate_text(file.as_bytes());
        assert_eq!(translation.status(), i32::from(answer == "listUsers"), "{file}");
        let changes = translation.stdout().contains("change-password");
        assert!(translation.status() == 1 || changes == (answer == "y"), "{file}");
    }
}

#[test]
fn step_outside_a_shell_code_block_gets_a_todo() {
    for step in [
        "Then run `key_mgmt_util singlecmd findKey -l backup`.",
        "Step 4: genSymKey -t 31 -s 32 -l backup",
        "Then run `tar -czf backup.tgz web.pem`.",
        "| 5 | **deleteUser CU bob** |",
        "```text\ndeleteKey -k 7\n```",
    ] {
        let translation = translate_text(format!("{SESSION}\n{step}\n").as_bytes());
        assert!(translation.status() == 1 && translation.stdout().contains("# TODO"), "{step}");
    }
}

#[test]
fn html_comments_and_blocks_in_other_languages_become_comments() {
    let hidden = "```nginx\nssl_certificate_key /web.key;\n```\n<!-- Old:\n```sh\n\
        cloudhsm_mgmt_util\nloginHSM CO admin admin_pwd\ndeleteUser CU bob\nquit\n```\n-->\n";
    let code = |runbook: String| {
        let script = translate_text(runbook.as_bytes()).succeeded();
        let lines = script.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
        lines.collect::<String>()
    };
    assert_eq!(code(format!("{SESSION}{hidden}")), code(SESSION.to_owned()));
}

#[test]
fn runbook_in_utf16_is_translated_like_utf8() {
    let wide = format!("\u{feff}{SESSION}");
    let wide: Vec<_> = wide.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(translate_text(&wide).succeeded(), translate_text(SESSION.as_bytes()).succeeded());
}

#[test]
fn value_that_only_one_tool_accepts_gets_a_todo() {
    for (command, status) in [
        ("genSymKey -t 16 -s 800 -l a", 0),
        ("genSymKey -t 16 -s 801 -l a", 1),
        ("genSymKey -t 16 -s 14 -l a", 0),
        ("genSymKey -t 16 -s 13 -l a", 1),
        ("genSymKey -t 31 -s 16 -l a -timeout 5", 1),
        ("genSymKey -t 31 -s 16 -l a -id taken", 1),
        ("genRSAKeyPair -m 1024 -e 65537 -l a", 1),
        ("wrapKey -k $1 -w $2 -m 8 -noheader -out w", 0),
        ("wrapKey -k $1 -w $2 -m 12 -noheader -out w", 1),
        ("unWrapKey -f w -w $1 -m 5 -noheader -kc 3 -kt 31 -l a", 1),
        ("setAttribute -o $1 -a 266", 1),
    ] {
        let script = format!("#!/bin/sh\nkey_mgmt_util singlecmd {LOGIN} {command}\n");
        assert_eq!(translate_text(script.as_bytes()).status(), status, "{command}");
    }
}
