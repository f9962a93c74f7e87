//! Tests for the wording and order of the hints, warnings and errors that kmu adds to the emulated
//! tools' output.

use std::fs::File;

use crate::support::pty::Pty;
use crate::support::{LOGIN, Scratch};

/// Runs `lines` with stdout and stderr redirected to the same file, and returns its contents.
fn run_into_one_file(arguments: &[&str], lines: &str) -> String {
    let scratch = Scratch::new();
    scratch.write("lines", lines);
    let output = File::create(scratch.path("output")).unwrap();
    let mut command = scratch.command(arguments);
    command.stdin(File::open(scratch.path("lines")).unwrap());
    command.stdout(output.try_clone().unwrap()).stderr(output).status().unwrap();
    scratch.read("output")
}

#[test]
fn diagnostic_is_printed_right_after_the_output_of_its_command() {
    let lines = "loginStatus\ngenEccKeypair\nfindKey -q\nloginStatus\n";
    for format in ["text", "json"] {
        let text = run_into_one_file(&["--ephemeral", "--output", format], lines);
        let marks = ["kmu: line 2: unknown command", "kmu: line 3: findKey has no flag"];
        let [unknown, flag] = marks.map(|mark| text.find(mark).unwrap());
        let answers: Vec<_> = match format {
            "text" => ["logged-in", "listECCCurveIds", "Finds the keys", "logged-in"].to_vec(),
            _ => [r#""loginStatus""#, r#""details":["unknown"#, r#""findKey""#, r#""loginStatus""#]
                .to_vec(),
        };
        let first = |answer: &str| text.find(answer).unwrap();
        assert!(first(answers[0]) < first(answers[1]) && first(answers[1]) < unknown, "{text}");
        assert!(unknown < first(answers[2]) && first(answers[2]) < flag, "{text}");
        assert!(flag < text.rfind(answers[3]).unwrap(), "{text}");
    }
}

#[test]
fn strict_mode_reports_which_line_of_a_script_failed() {
    // `deleteKey` is on line 6, because line numbers count the blank line and the `1` that answers
    // the `setAttribute` prompt.
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x -sess\nsetAttribute -o 7 -a 1\n1\n\n");
    let advice = "kmu: line 6: there is no such key, or it isn't shared with you; findKey lists \
                  the handles\n";
    let message = "kmu: stopping because line 6 failed (--strict): deleteKey: 0xa8 (HSM Error: Invalid \
                   object handle is passed to this operation)\n";
    let finished =
        Scratch::new().run(&["--ephemeral", "--strict"], lines + "deleteKey -k 99\nloginStatus\n");
    assert_eq!((finished.status(), finished.stderr()), (1, advice.to_owned() + message));

    let scratch = Scratch::new();
    scratch.write("script", "# a comment\n\ndeleteKey -k 99\nloginStatus\n");
    let finished = scratch.run(&["--ephemeral", "--strict", "scriptfile", "script"], "");
    let expected = "kmu: stopping because line 3 failed (--strict): deleteKey: 0x";
    assert!(finished.stderr().starts_with("kmu: line 3: "), "{}", finished.stderr());
    assert!(finished.stderr().contains(expected), "{}", finished.stderr());
}

/// An unknown command isn't named, because it may be a password.
#[test]
fn strict_mode_reports_which_command_failed() {
    let cli = &["cloudhsm-cli", "interactive"][..];
    let mgmt_util = &["cloudhsm_mgmt_util"][..];
    for (tool, lines, failure) in [
        (&[][..], "\nhunter2_pwd", "unknown command"),
        (&[], "\n$ cat missing", "$ cat: "),
        (&[], "\nfindKey -q", "findKey: invalid arguments"),
        // The error must point to the command on line 2. Line 3 is just the answer to its prompt.
        (&["--login"], "\nsetAttribute -o 99 -a 1\n1", "setAttribute: 0xa8 ("),
        (mgmt_util, "\nhunter2_pwd", "Unknown command"),
        (mgmt_util, "\ndeleteUser CU", "deleteUser: Syntax: deleteUser"),
        (cli, "\nlogout", "logout: "),
        (cli, "key \\\nlist", "key list: Login is required"),
    ] {
        let arguments = [&["--ephemeral", "--strict"], tool].concat();
        let finished = Scratch::new().run(&arguments, format!("{lines}\n"));
        let (status, errors) = (finished.status(), finished.stderr());
        let expected = format!("kmu: stopping because line 2 failed (--strict): {failure}");
        assert!(status == 1 && errors.contains(&expected), "{lines}: {errors}");
        assert!(!errors.contains("hunter2"), "{errors}");
    }
}

#[test]
fn hints_in_json_output_have_no_line_numbers_or_line_breaks() {
    let scratch = Scratch::new();
    scratch.write("script", "genECCKeyPair -i 1 -l x\n");
    let mut kmu = scratch.command(&["--ephemeral", "--login", "--output", "json"]);
    let mut pty = Pty::spawn(&mut kmu, File::open(scratch.path("script")).ok());
    pty.wait();
    let output = pty.output();
    let (json, hint) = output.split_once("\r\n").unwrap();
    let json: serde_json::Value = serde_json::from_str(json).unwrap();
    let detail = json["details"][0].as_str().unwrap();
    assert!(detail.starts_with("FIPS mode forbids") && !detail.contains('\n'), "{detail}");
    let words = hint.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(words, format!("kmu: line 1: {detail}"));
    assert_eq!(hint.lines().count(), 3, "{hint}");
}

#[test]
fn kmu_warns_that_stdin_is_ignored_if_the_command_line_only_logs_in() {
    let scratch = Scratch::new();
    scratch.write("script", "deleteKey -k 99\n");
    scratch.write("empty", "");
    let errors = |command: &str, input: &str| {
        let words: Vec<_> =
            ["--ephemeral", "--strict"].into_iter().chain(command.split(' ')).collect();
        let input = File::open(scratch.path(input)).unwrap();
        let output = scratch.command(&words).stdin(input).output().unwrap();
        assert!(output.status.success());
        String::from_utf8(output.stderr).unwrap()
    };
    assert!(errors(LOGIN, "script").starts_with("kmu: standard input is ignored"));
    assert_eq!(errors(LOGIN, "empty"), "");
    assert_eq!(errors(LOGIN, "/dev/null"), "");
    // There is no warning if another command follows the login. kmu may be running inside a
    // `while read` loop, where it inherits the loop's input file by accident.
    assert_eq!(errors(&format!("{LOGIN} findKey"), "script"), "");
    let piped = scratch.run(&LOGIN.split(' ').collect::<Vec<_>>(), "deleteKey -k 99\n");
    assert!(piped.stderr().starts_with("kmu: standard input is ignored"));
}

#[test]
fn subcommand_help_lists_only_relevant_options() {
    let scratch = Scratch::new();
    for (command, used, unused) in [
        (&["replay"][..], "--output", "--state"),
        (&["record"], "--state", "--output"),
        (&["translate"], "--cluster", "--profile"),
        (&["install"], "--root", "--cluster"),
        (&["cluster", "show"], "--state", "--dialect"),
        (&["man"], "--help", "--state"),
    ] {
        let help = scratch.run(&[command, &["--help"]].concat(), "").succeeded();
        assert!(help.matches(used).count() == 1 && !help.contains(unused), "{help}");
    }
    // A subcommand still accepts options that its help omits, so that scripts can pass the same
    // options to each one.
    scratch.run(&["man", "--state", "unused"], "").succeeded();
}

#[test]
fn common_errors_get_a_hint() {
    let scratch = Scratch::new();
    scratch.write("message", "hello");
    scratch.as_user(&[], "genECCKeyPair -i 2 -l ec\ngenSymKey -t 31 -s 32 -l aes");
    scratch.as_user(&[], "genRSAKeyPair -m 2048 -e 65537 -l rsa");
    scratch.as_user(&[], "genECCKeyPair -i 2 -l guarded -id taken -u 4 -m_value 2");
    let officer = "loginHSM -u CO -s admin -p admin_pwd";
    for (login, line, hint) in [
        ("", "loginHSM -u CU -s admin -p admin_pwd", "no user of this type has this name"),
        ("", "loginHSM -u CU -s nobody -p example_pwd", "no user of this type has this name"),
        (LOGIN, LOGIN, "run logoutHSM first"),
        (officer, "genECCKeyPair -i 2 -l x", "only crypto users"),
        (LOGIN, "genSymKey -t 31 -s 32 -l x -u 1", "only crypto users"),
        (LOGIN, "sign -f message -k 7 -m 1 -out s", "an EC key requires an ECDSA mechanism"),
        (LOGIN, "sign -f message -k 10 -m 17 -out s", "an RSA key requires an RSA mechanism"),
        (LOGIN, "sign -f message -k 8 -m 17 -out s", "requires an RSA or EC key"),
        (LOGIN, "sign -f message -k 6 -m 17 -out s", "requires the pair's private key"),
        (LOGIN, "verify -f message -s message -k 7 -m 17", "requires the pair's public key"),
        (LOGIN, "wrapKey -k 8 -w 7 -m 4 -out wrapped", "such as WRAP or SIGN"),
        (LOGIN, "aesWrapUnwrap -w 4 -f message -m 1", "built-in wrapping key"),
        (LOGIN, "unWrapKey -f message -w 8 -m 4", "use -noheader"),
        (LOGIN, "sign -f message -k 12 -m 17 -out s", "run getToken, have the approvers sign"),
        (LOGIN, "genSymKey -t 31 -s 16 -l x -id taken", "findKey -id ID"),
        (LOGIN, "genECCKeyPair -i 1 -l x", "kmu --cluster no-fips.toml"),
        (LOGIN, "genRSAKeyPair -m 1024 -e 65537 -l x", "kmu --cluster no-fips.toml"),
        (LOGIN, "genSymKey -t 18 -s 16 -l x", "kmu --cluster no-fips.toml"),
        (LOGIN, "deleteKey -k ec", "$ keys lists your keys"),
    ] {
        for dialect in ["classic", "v3"] {
            let hints = scratch.run(&["--dialect", dialect], format!("{login}\n{line}\n")).stderr();
            assert!(hints.contains(hint) && hints.lines().count() == 1, "{line}: {hints}");
        }
    }
}

#[test]
fn a_tilde_in_a_file_name_gets_a_warning() {
    let lines =
        format!("{LOGIN}\ngenECCKeyPair -i 2 -l ~/label\nexportPubKey -k 6 -out ~/key.pem\n");
    let hints = Scratch::new().run(&["--ephemeral"], lines).stderr();
    assert!(hints.starts_with("kmu: line 3: -out ~/key.pem: ~ isn't expanded"), "{hints}");
}

#[test]
fn every_tool_accepts_the_aliases_for_help_and_exit() {
    let scratch = Scratch::new();
    let tools = [&[][..], &["cloudhsm_mgmt_util"], &["cloudhsm-cli", "interactive"]];
    for tool in tools {
        let text = |lines: &str| {
            let finished = scratch.run(tool, lines);
            assert_eq!(finished.status(), 0, "{tool:?} {lines}: {}", finished.stderr());
            finished.stdout()
        };
        let help = text("help\nquit\n");
        assert_eq!(text("?\nquit\n"), help);
        assert!(help.len() > text("quit\n").len() + 100, "{help}");
        for leave in ["exit", "quit"] {
            assert_eq!(text(&format!("{leave}\nhelp\n")), text("quit\n"), "{tool:?} {leave}");
        }
    }
    // In server mode, `exit` only returns to global mode.
    let lines = "server 1\nexit\nlistUsers\nexit\nlistUsers\n";
    let shown = scratch.run(&["cloudhsm_mgmt_util"], lines).stdout();
    assert_eq!(shown.matches("Number of users").count(), 3, "{shown}");
}

/// Checks that a command with two invalid values reports both at once, so that the user doesn't
/// have to rerun it to find the second one.
#[test]
fn all_invalid_values_are_reported_with_the_valid_choices() {
    let scratch = Scratch::new();
    let cli = "login --role crypto-user --username example_user --password example_pwd\n";
    for (tool, line, expected) in [
        (
            "key_mgmt_util",
            "genSymKey -t 99 -s 9999 -l x",
            ["-t 99: must be 16", "-s 9999: must be 1 to"],
        ),
        ("key_mgmt_util", "genSymKey -t 31 -s 256 -l x", ["16, 24 or 32", "AES"]),
        (
            "key_mgmt_util",
            "loginHSM -u cu -s x -p short",
            ["-u cu: must be CU", "-p: must be text of 7"],
        ),
        (
            "key_mgmt_util",
            "loginHSM CU alice hunter2",
            ["\"CU\" is not a flag", "usage: loginHSM -u"],
        ),
        (
            "cloudhsm_mgmt_util",
            "createUser cu carol short",
            ["user-type cu: must be CU", "7 to 32 bytes"],
        ),
        (
            "cloudhsm-cli",
            "key list --filter attr.foo=1 attr.class=key",
            ["\"foo\" is not", "public-key,"],
        ),
        (
            "cloudhsm-cli",
            "key generate-symmetric aes --label x --key-length-bytes 256 --attributes sign=7",
            ["16, 24 or 32", "sign is true or false"],
        ),
        (
            "key_mgmt_util",
            "wrapKey -k 98 -w 99 -out f",
            ["-k 98: there is no", "-w 99: there is no"],
        ),
        (
            "key_mgmt_util",
            "exSymKey -k 98 -w 99 -out f",
            ["-k 98: there is no", "-w 99: there is no"],
        ),
        (
            "key_mgmt_util",
            "genSymKey -t 31 -s 32 -l x -u 4,98,99",
            ["-u 98: there", "-u 99: there"],
        ),
        (
            "key_mgmt_util",
            "genECCKeyPair -i 2 -l x -u 99 -m_value 5",
            ["-u 99: there", "at most 2"],
        ),
        (
            "cloudhsm_mgmt_util",
            "loginHSM CU alice example_pwd\nshareKey 98 99 1\ny\nA",
            ["98: there is no such key", "99: there is no such user"],
        ),
        (
            "cloudhsm-cli",
            "key wrap aes-no-pad --payload-filter attr.label=a --wrapping-filter attr.label=b",
            ["\"Key selection criteria matched 0", "--wrapping-filter is also invalid"],
        ),
        (
            "cloudhsm-cli",
            "key share --filter attr.label=a --username nobody --role crypto-user",
            ["matched 0 keys", "no crypto user \"nobody\""],
        ),
        (
            "cloudhsm-cli",
            "key generate-symmetric aes --label x --key-length-bytes 16 --share-crypto-users ann bob eve",
            ["\"ann\"", "\"eve\""],
        ),
        (
            "cloudhsm-cli",
            "user create --username a-b --role admin --password short",
            ["A username has", "8 to 32 characters"],
        ),
        (
            "cloudhsm-cli",
            "user change-password --username nobody --role admin --password short",
            ["--username is also invalid", "8 to 32 characters"],
        ),
        ("cloudhsm-cli", "login --username x --role co --passwort y", ["'admin'", "'--password'"]),
    ] {
        let (words, login) = match tool {
            "key_mgmt_util" if !line.starts_with("login") => (&[][..], format!("{LOGIN}\n")),
            "key_mgmt_util" => (&[][..], String::new()),
            "cloudhsm-cli" => (&[tool, "interactive"][..], cli.to_owned()),
            _ => (&[tool][..], String::new()),
        };
        let finished = scratch.run(words, login + line + "\nquit\n");
        let told = finished.stderr() + &finished.stdout();
        assert!(
            expected.iter().all(|part| told.replace('\\', "").contains(part)),
            "{line}: {told}"
        );
        assert!(!told.contains("hunter2"), "{told}");
    }
}

#[test]
fn rejected_user_name_gets_the_rule() {
    let hint = "kmu: line 2: invalid user name; use up to 31 letters, digits and underscores\n";
    for (name, expected) in
        [("a-b", hint), ("é", hint), (&"a".repeat(32), hint), (&"_".repeat(31), "")]
    {
        let script = format!("loginHSM CO admin admin_pwd\ncreateUser CU {name} password1\ny\n");
        let finished = Scratch::new().run(&["--ephemeral", "cloudhsm_mgmt_util"], script);
        assert_eq!((finished.status(), finished.stderr().as_str()), (0, expected));
        assert_eq!(finished.stdout().contains("createUser failed"), expected == hint);
    }
}

#[test]
#[ignore = "needs xxd"]
fn hexadecimal_key_file_gets_a_command_that_converts_it() {
    let digits = "aB".repeat(16);
    for text in [
        digits.clone().into_bytes(),
        format!("\u{feff}{digits}\r\n").into(),
        format!("0x{digits}\n").into(),
        ["ab"; 16].join(":").into(),
        format!("\u{feff}{digits}\n").encode_utf16().flat_map(u16::to_le_bytes).collect(),
    ] {
        let scratch = Scratch::new();
        scratch.write("my key", text);
        scratch.write("key.bin", "kept");
        let import = |file| {
            scratch
                .run(&["--ephemeral", "--login"], format!("imSymKey -t 31 -l a -w 4 -f '{file}'"))
                .stderr()
        };

        let hints = import("my key");
        let (cause, command) = hints.lines().next().unwrap().split_once(", run: ").unwrap();
        assert!(cause.contains("my key looks like hexadecimal text"), "{hints}");
        assert!(scratch.shell(command).status.success());
        assert_eq!(std::fs::read(scratch.path("key-2.bin")).unwrap(), [0xab; 16]);
        assert_eq!(import("key-2.bin"), "");
    }
}
