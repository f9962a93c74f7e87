//! Tests the hints that lead from an unknown command or value to the right one.

use crate::support::Scratch;

const MGMT_UTIL: &str = "cloudhsm_mgmt_util";
const CLI: &str = "cloudhsm-cli interactive";

/// Pipes `lines` to kmu, and returns its standard error without the prefix for line 1.
fn hint(scratch: &Scratch, arguments: &str, lines: &str) -> String {
    let arguments: Vec<_> = arguments.split_whitespace().collect();
    let errors = scratch.run(&arguments, format!("{lines}\n")).stderr();
    errors.trim_start_matches("kmu: line 1: ").trim_end().to_owned()
}

#[test]
fn word_or_synonym_lists_the_commands_that_it_starts() {
    let scratch = Scratch::new();
    let generators =
        "createPublicKey, genDSAKeyPair, genECCKeyPair, genPBEKey, genRSAKeyPair or genSymKey";
    for (tool, word, commands) in [
        ("", "export", "exportPrivateKey, exportPubKey or exSymKey"),
        ("", "import", "importPrivateKey, importPubKey or imSymKey"),
        ("", "Find", "findKey or findSingleKey"),
        ("", "gen", generators),
        ("", "generate", generators),
        ("", "create", generators),
        ("", "remove", "deleteKey or delToken"),
        (MGMT_UTIL, "remove", "deleteUser"),
        ("", "users", "listUsers"),
        (MGMT_UTIL, "users", "listUsers"),
        (CLI, "users", "user list"),
        (CLI, "ls", "key list or user list"),
        (CLI, "get", "cluster mtls get-enforcement"),
        (CLI, "share", "key share"),
        (CLI, "remove", "key delete or user delete"),
    ] {
        let expected = format!("unknown command {word:?}; did you mean {commands}?");
        assert_eq!(hint(&scratch, tool, word), expected);
        assert_eq!(hint(&scratch, tool, &format!("help {word}")), expected);
    }
}

#[test]
fn backup_and_restore_suggest_masked_objects_and_cluster_copy() {
    let scratch = Scratch::new();
    for word in ["backup", "restore", "Backup"] {
        let expected = format!(
            "unknown command {word:?}; for one key, use extractMaskedObject and insertMaskedObject; \
             for the whole cluster, run kmu cluster copy in the system shell"
        );
        assert_eq!(hint(&scratch, "", word), expected);
        assert_eq!(hint(&scratch, "", &format!("{word} -k 6")), expected);
        assert_eq!(hint(&scratch, word, ""), format!("kmu: {expected}; see kmu --help"));
    }
}

#[test]
fn mistyped_help_exit_or_quit_is_corrected_in_the_current_tool() {
    let scratch = Scratch::new();
    for tool in ["", MGMT_UTIL, CLI] {
        let arguments: Vec<_> = tool.split_whitespace().collect();
        for (meant, lines) in [
            ("help", ["Help", "HELP", "Hel"]),
            ("exit", ["Exit", "EXIT", "Exi"]),
            ("quit", ["Quit", "QUIT", "Qui"]),
        ] {
            for line in lines {
                let finished = scratch.run(&arguments, line);
                let shown = finished.stdout() + &finished.stderr();
                assert!(shown.contains(&format!("did you mean {meant}?")), "{tool}: {shown}");
                assert!(!shown.contains("open that tool"), "{tool}: {shown}");
            }
        }
    }
}

#[test]
fn hint_for_whoami_says_who_is_logged_in() {
    let scratch = Scratch::new();
    for tool in ["", MGMT_UTIL, CLI] {
        for (option, answer) in
            [("", "you aren't logged in"), ("--login", "you are logged in as example_user")]
        {
            let hint = hint(&scratch, &format!("{option} {tool}"), "whoami");
            assert_eq!(hint, format!("unknown command \"whoami\"; {answer}"));
        }
    }
}

#[test]
fn command_of_another_tool_says_how_to_open_that_tool() {
    let scratch = Scratch::new();
    let share_key = "shareKey is a cloudhsm_mgmt_util command";
    let key_list = "key list is a cloudhsm-cli command";
    let generate = "genECCKeyPair is a key_mgmt_util command";
    let with_equivalent = format!("{generate} (here, see key generate-asymmetric-pair ec)");
    for (tool, line, text, command) in [
        ("", "shareKey 7 4 1", share_key, "kmu --login cloudhsm_mgmt_util"),
        ("", "share", share_key, "kmu --login cloudhsm_mgmt_util"),
        ("", "key list", key_list, "kmu --login cloudhsm-cli interactive"),
        (
            "",
            "createUser CU carol carol_pwd",
            "createUser is a cloudhsm_mgmt_util command",
            "kmu cloudhsm_mgmt_util",
        ),
        (MGMT_UTIL, "key list", key_list, "kmu --login cloudhsm-cli interactive"),
        (MGMT_UTIL, "genECCKeyPair -i 2", generate, "kmu --login"),
        (CLI, "genECCKeyPair -i 2", &with_equivalent, "kmu --login"),
    ] {
        assert_eq!(hint(&scratch, tool, line), format!("{text}; open that tool with: {command}"));
        assert_eq!(hint(&scratch, &format!("--ephemeral {tool}"), line), text);
    }
}

#[test]
fn suggested_command_opens_the_same_cluster_as_the_same_user() {
    let scratch = Scratch::new();
    scratch.write("c.toml", "fips_mode = false\n");
    let lines = "loginHSM -u CU -s alice -p example_pwd\ngenSymKey -t 31 -s 16 -l k\nshareKey\n";
    let errors = scratch.run(&["--state", "my state", "--cluster", "c.toml"], lines).stderr();
    let (_, command) = errors.trim_end().split_once("with: ").unwrap();
    assert_eq!(
        command,
        "KMU_USER=alice kmu --state 'my state' --cluster c.toml --login cloudhsm_mgmt_util"
    );

    scratch.link("kmu");
    let pasted =
        scratch.shell(&format!("PATH=.:$PATH; printf 'shareKey 6 5 1\\ny\\n' | {command}"));
    assert!(String::from_utf8_lossy(&pasted.stdout).contains("shareKey success"), "{pasted:?}");
}

#[test]
fn login_option_is_suggested_if_the_access_matrix_admits_a_crypto_user() {
    let (_, tables) =
        include_str!("../trust/access.md").split_once("## cloudhsm_mgmt_util").unwrap();
    let rows: Vec<_> =
        tables.lines().filter_map(|row| row.strip_prefix("| `")?.split_once("` | ")).collect();
    let script: Vec<_> =
        rows.iter().map(|(line, _)| *line).filter(|line| !line.starts_with("setA")).collect();

    let mut checked = 0;
    for hint in Scratch::new().run(&[], script.join("\n")).stderr().lines() {
        let Some((start, advice)) = hint.split_once(" is a cloudhsm") else { continue };
        let (_, command) = start.rsplit_once(": ").unwrap();
        let mut results = rows.iter().filter(|(line, _)| line.starts_with(command));
        let is_allowed = results.any(|(_, owner)| {
            ["0x00", "yes", "The key's owner"].iter().any(|allowed| owner.starts_with(allowed))
        });
        // The matrix only has a row for changing another user's password.
        let is_allowed = is_allowed || command == "user change-password";
        assert_eq!(advice.contains("--login"), is_allowed, "{hint}");
        checked += 1;
    }
    assert!(checked > 40, "{checked}");
}

#[test]
fn hints_change_neither_standard_output_nor_the_real_tools() {
    let scratch = Scratch::new();
    let unknown = scratch.run(&[], "bogus\nbogus\nhelp bogus\n").succeeded();
    assert_eq!(scratch.run(&[], "export\nkey list\nhelp gen\n").succeeded(), unknown);

    scratch.link("key_mgmt_util");
    let errors =
        String::from_utf8(scratch.shell("echo key list | ./key_mgmt_util").stderr).unwrap();
    assert_eq!(errors, "kmu: line 1: unknown command; type help to list the commands\n");
}

#[test]
fn another_name_for_a_curve_suggests_that_curve_or_none() {
    let scratch = Scratch::new();
    let command = "key generate-asymmetric-pair ec --public-label a --private-label b --curve";
    for (typed, expected) in [
        ("p256", Some("'prime256v1'")),
        ("P-384", Some("'secp384r1'")),
        ("k256", Some("'secp256k1'")),
        ("secp192r1", None),
    ] {
        let error = hint(&scratch, CLI, &format!("{command} {typed}"));
        let tip =
            error.lines().find_map(|line| line.strip_prefix("  tip: a similar value exists: "));
        assert_eq!(tip, expected, "{error}");
    }
}

#[test]
fn filter_that_matches_several_keys_lists_them() {
    let scratch = Scratch::new();
    let delete = || hint(&scratch, &format!("--login {CLI}"), "key delete --filter attr.label=a");
    assert_eq!(delete(), "");

    scratch.run(&["--login"], "genECCKeyPair -i 2 -l a\n").succeeded();
    let expected = "\
to select one of the matching keys, use its filter:
key-reference=0x0000000000000006  public key \"a\"
key-reference=0x0000000000000007  private key \"a\"";
    assert_eq!(delete(), expected);

    scratch.run(&["--login"], "genECCKeyPair -i 2 -l a\n".repeat(5)).succeeded();
    assert!(delete().ends_with("\nand 2 more"));
}
