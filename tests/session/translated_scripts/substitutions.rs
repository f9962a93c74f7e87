//! A substitution that doesn't call an SDK 3 tool passes through `translate` byte for byte.

use super::translate_text;
use crate::support::LOGIN;
use crate::support::rng::{Rng, repetitions};

/// Scripts in which `VALUE` stands for a substitution.
const SCRIPTS: &[&str] = &[
    r#"key_mgmt_util singlecmd LOGIN genSymKey -t 31 -s 32 -l "key-VALUE""#,
    "key_mgmt_util singlecmd LOGIN genECCKeyPair -i 2 -l VALUE",
    "key_mgmt_util singlecmd LOGIN exportPubKey -k VALUE -out VALUE",
    "key_mgmt_util singlecmd loginHSM -u CU -s VALUE -p VALUE findKey",
    "sudo -E -u VALUE key_mgmt_util singlecmd LOGIN findKey",
    "login=\"loginHSM -u CU -s bob -p VALUE\"\nkey_mgmt_util singlecmd $login findKey",
    "login=(loginHSM -u CU -s bob -p VALUE)\nkey_mgmt_util singlecmd \"${login[@]}\" findKey",
    "hsm() { key_mgmt_util singlecmd loginHSM -u CU -s bob -p VALUE \"$@\"; }\nhsm findKey",
    HEREDOC,
    MGMT_UTIL_HEREDOC,
    INDENTED_HEREDOC,
    PRINTF_FORMAT,
    PRINTF_ARGUMENTS,
    ECHO_ESCAPES,
];

const HEREDOC: &str =
    "key_mgmt_util <<END\nloginHSM -u CU -s bob -p VALUE\nfindKey -l VALUE\nexit\nEND";
const MGMT_UTIL_HEREDOC: &str =
    "cloudhsm_mgmt_util <<END\nloginHSM CO admin VALUE\ncreateUser CU dave VALUE\ny\nquit\nEND";
const INDENTED_HEREDOC: &str = "  NAME=VALUE key_mgmt_util <<END\nLOGIN\nfindKey\nexit\nEND";
const PRINTF_FORMAT: &str = r#"printf "LOGIN\nfindKey -l VALUE\nexit\n" | key_mgmt_util"#;
const PRINTF_ARGUMENTS: &str = r#"printf '%s\n' "LOGIN" "findKey -l VALUE" exit | key_mgmt_util"#;
const ECHO_ESCAPES: &str = r#"echo -e "LOGIN\nfindKey -l VALUE\nexit" | key_mgmt_util"#;

/// Like `SCRIPTS`, but these get a TODO, because their output file's format changes.
const REDIRECTING_SCRIPTS: &[&str] = &[
    "key_mgmt_util singlecmd LOGIN getAttribute -o $1 -a 3 -out VALUE",
    "key_mgmt_util singlecmd LOGIN sign -k $1 -m 17 -f VALUE -out VALUE",
];

/// Arguments that resemble what the translator rewrites elsewhere.
const ARGUMENTS: &[&str] = &[
    r#"-- "$1""#,
    r#"--name   "$1""#,
    "--with-decryption --query Parameter.Value --output text --region eu-central-1",
    "$(git rev-parse --short $2)",
    "<(sort --key $2)",
    "| tr --delete -",
    PERCENT,
    BACKSLASH,
    "-E -E é",
    LINE_BREAK,
];

const PERCENT: &str = "+%s";
const BACKSLASH: &str = r"a\\tb";
const LINE_BREAK: &str = "'two\nlines'";

/// The pairs of `SCRIPTS` and `ARGUMENTS` that get a TODO. The translator reads a
/// tool's input by lines, and interprets the escapes of `printf` and `echo -e`.
const UNTRANSLATED: [(&str, &str); 9] = [
    (HEREDOC, LINE_BREAK),
    (MGMT_UTIL_HEREDOC, LINE_BREAK),
    (INDENTED_HEREDOC, LINE_BREAK),
    (PRINTF_FORMAT, PERCENT),
    (PRINTF_FORMAT, BACKSLASH),
    (PRINTF_FORMAT, LINE_BREAK),
    (PRINTF_ARGUMENTS, LINE_BREAK),
    (ECHO_ESCAPES, BACKSLASH),
    (ECHO_ESCAPES, LINE_BREAK),
];

/// Checks each copy of the substitution in the translation, and returns whether that has no TODO.
fn check(script: &str, arguments: &str) -> bool {
    let substitution = format!("$(lookup {arguments})");
    let script = script.replace("LOGIN", LOGIN).replace("VALUE", &substitution);
    let translation = translate_text(format!("#!/bin/bash\n{script}\n").as_bytes());

    let output = translation.stdout();
    let code: String = output.split_inclusive('\n').filter(|line| !line.starts_with('#')).collect();
    let copies = code.matches(&substitution).count();
    assert!(copies >= script.matches(&substitution).count(), "{script}\n{output}");
    assert_eq!(copies, code.matches("lookup").count(), "{script}\n{output}");
    translation.status() == 0
}

#[test]
fn substitution_with_options_needs_no_todo() {
    for script in SCRIPTS {
        assert!(check(script, "--name $1"), "{script}");
    }
}

#[test]
fn substitution_passes_through_unchanged() {
    let mut rng = Rng::new(1);
    for script in SCRIPTS.iter().chain(REDIRECTING_SCRIPTS) {
        for argument in ARGUMENTS {
            let needs_todo =
                REDIRECTING_SCRIPTS.contains(script) || UNTRANSLATED.contains(&(script, argument));
            assert_eq!(check(script, argument), !needs_todo, "{script} with {argument}");
        }
        for _ in 0..repetitions(5) {
            let arguments: Vec<_> = (0..3).map(|_| *rng.pick(ARGUMENTS)).collect();
            check(script, &arguments.join(" "));
        }
    }
}
