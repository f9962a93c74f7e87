//! Tests how kmu reads text that isn't plain ASCII with LF line endings: byte order marks, UTF-16,
//! carriage returns and typographic characters such as non-breaking spaces.

use std::os::unix::fs::PermissionsExt;

use crate::support::{Finished, LOGIN, Scratch, keys};

fn utf8_with_bom(text: &str) -> Vec<u8> {
    ["\u{feff}", text].concat().into_bytes()
}

/// Encodes `text` as UTF-16LE with a BOM, like PowerShell's `>`.
fn utf16(text: &str) -> Vec<u8> {
    ["\u{feff}", text].concat().encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// Replaces CRLF with the bare CR line endings of classic Mac OS.
fn with_cr_endings(text: &str) -> Vec<u8> {
    text.replace("\r\n", "\r").into_bytes()
}

/// Calls `test` with each encoder, starting with plain UTF-8.
pub fn for_each_encoding(mut test: impl FnMut(fn(&str) -> Vec<u8>)) {
    let plain = |text: &str| text.as_bytes().to_vec();
    for save in [plain, utf8_with_bom as fn(&str) -> _, utf16, with_cr_endings] {
        test(save);
    }
}

#[test]
fn script_runs_in_every_text_encoding() {
    let officer = "loginHSM CO admin admin_pwd\r\nlistUsers\r\nquit\r\n";
    let user = "login --role crypto-user --username alice --password example_pwd\r\nkey list\r\n";
    let lines = format!("{LOGIN}\r\ngenSymKey -t 31 -s 32 -l schl\u{fc}ssel\r\nfindKey\r\n");
    for (tool, script, expected) in [
        (&[][..], lines.as_str(), "number of keys matched from start index 0::0"),
        (&["scriptfile", "script"], &lines, "number of keys matched from start index 0::0"),
        (&["cloudhsm_mgmt_util"], officer, "example_user"),
        (&["cloudhsm-cli", "interactive"], user, "total_key_count"),
    ] {
        let mut printed = Vec::new();
        for_each_encoding(|save| {
            let scratch = Scratch::new();
            scratch.write("script", save(script));
            let arguments = [&["--ephemeral", "--strict"], tool].concat();
            let finished = scratch.run(&arguments, save(script));
            assert_eq!((finished.status(), finished.stderr()), (0, String::new()), "{tool:?}");
            printed.push(finished.stdout());
        });
        assert!(printed[0].contains(expected), "{}", printed[0]);
        assert!(printed.iter().all(|it| *it == printed[0]), "{printed:#?}");
    }
}

#[test]
fn config_files_are_read_in_every_text_encoding() {
    for_each_encoding(|save| {
        let scratch = Scratch::new();
        let run = |options: &[&str], lines: &str| {
            let options = [&["--ephemeral"], options].concat();
            scratch.run(&options, format!("{LOGIN}\n{lines}\n"))
        };
        scratch.write("faults", save("# node 1 is away\r\nfind: code 0xbc\r\n"));
        let failed = run(&["--faults", "faults"], "findKey").stdout();
        assert!(failed.contains("Cfm3FindKey returned: 0xbc"), "{failed}");
        scratch.write("cluster", save("fips_mode = false\r\n"));
        let made = run(&["--cluster", "cluster"], "genECCKeyPair -i 13 -l x").stdout();
        assert!(made.contains("Cfm3GenerateKeyPair returned: 0x00"), "{made}");
        scratch.write("template", save("Token File Path = absent;\r\n"));
        let approved = run(&[], "approveToken -af template").stdout();
        assert!(approved.contains("failed to open absent"), "{approved}");
        scratch.write("config", save("{\"servers\": [{\"hostname\": \"10.1.2.3\"}]}"));
        let greeting = scratch.run(&["--ephemeral", "cloudhsm_mgmt_util", "config"], "").stdout();
        assert!(greeting.contains("10.1.2.3"), "{greeting}");
    });
}

#[test]
fn password_is_read_in_every_text_encoding() {
    for_each_encoding(|save| {
        let scratch = Scratch::new();
        let file = scratch.write("password", save("example_pwd\r\n"));
        std::fs::set_permissions(file, PermissionsExt::from_mode(0o600)).unwrap();
        let mut command = scratch.command(&["singlecmd", "findKey"]);
        command.envs([("KMU_USER", "alice"), ("KMU_PASSWORD_FILE", "password")]);
        let finished = Finished(command.output().unwrap());
        assert_eq!((finished.status(), finished.stderr()), (0, String::new()));
        scratch.write("key.pem", keys::file("alice.pub"));
        let register = ["cluster", "register-key", "alice", "key.pem"];
        scratch.run(&register, save("example_pwd\r\n")).succeeded();
    });
}

#[test]
fn invalid_utf8_is_reported_with_its_line_number() {
    let scratch = Scratch::new();
    let text = b"# node 1\n# schl\xfcssel\n";
    scratch.write("faults", text);
    let finished = scratch.run(&["--ephemeral", "--faults", "faults"], "");
    let reason = "line 2 is not UTF-8 (save the file as UTF-8)";
    assert!(finished.stderr().contains(reason), "{}", finished.stderr());
    let finished = scratch.run(&["--ephemeral"], "approveToken -af faults\n");
    assert!(finished.stdout().contains(reason), "{}", finished.stdout());
}

#[test]
fn typographic_characters_are_taken_literally_with_a_warning() {
    let scratch = Scratch::new();
    let cli = "login --role crypto-user --username alice --password";
    for (tool, lines, expected, remark) in [
        (
            None,
            format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l “backup”\nfindKey -l “backup”"),
            "Total number of keys present 1",
            "the value of -l starts with a curly quote (“) instead of \"",
        ),
        (
            None,
            String::from("loginHSM –u CU –s example_user –p example_pwd"),
            "loginHSM",
            "word 2 starts with a typographic dash (–) instead of -",
        ),
        (
            None,
            String::from("genECCKeyPair \u{2212}i 2 \u{2212}l x"),
            "genECCKeyPair",
            "word 2 starts with a typographic dash (\u{2212}) instead of -",
        ),
        (
            Some("cloudhsm_mgmt_util"),
            String::from("loginHSM CO admin admin_pwd\ncreateUser CU carol carol_pwd\u{a0}\ny"),
            "createUser success",
            "word 4 contains an invisible character (U+00A0)",
        ),
        (
            Some("cloudhsm-cli"),
            format!("{cli} “example_pwd”"),
            "error_code\": 1",
            "the value of --password starts with a curly quote (“) instead of \"",
        ),
    ] {
        let arguments: Vec<_> = ["--ephemeral"].into_iter().chain(tool).collect();
        let interactive = (tool == Some("cloudhsm-cli")).then_some("interactive");
        let arguments = [arguments, interactive.into_iter().collect()].concat();
        let finished = scratch.run(&arguments, lines + "\n");
        assert!(finished.stdout().contains(expected), "{}", finished.stdout());
        let said = finished.stderr();
        assert!(said.contains(&format!(": {remark}\n")), "{said}");
        assert!(!finished.stdout().contains(remark), "{}", finished.stdout());
    }
    let finished = scratch.run(&["--ephemeral", "cloudhsm-cli", "key", "list", "––verbose"], "");
    assert!(finished.stderr().contains("word 3 starts with a typographic dash (–)"));
}

#[test]
fn backslash_escapes_a_quote_inside_double_quotes() {
    let scratch = Scratch::new();
    let named = r#""the \"new\" key""#;
    let login = "login --role crypto-user --username example_user --password example_pwd";
    let make = "key generate-symmetric aes --key-length-bytes 32 --label";
    let state = |tool: &[&str], lines: String| {
        let finished = scratch.run(&[&["--state", "s"], tool].concat(), lines);
        finished.stdout()
    };
    state(&[], format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l {named}\n"));
    state(&["cloudhsm-cli", "interactive"], format!("{login}\n{make} {named}\n"));
    let found = state(&[], format!("{LOGIN}\nfindKey -l 'the \"new\" key'\n"));
    assert!(found.contains("Total number of keys present 2"), "{found}");
    let officer = "loginHSM CO admin admin_pwd";
    let created = format!("{officer}\ncreateUser CU carol \"pass\\\"word\"\ny\nquit\n");
    state(&["cloudhsm_mgmt_util"], created);
    let output = state(&[], String::from("loginHSM -u CU -s carol -p pass\"word\n"));
    assert!(output.contains("Cfm3LoginHSM returned: 0x00"), "{output}");
}

#[test]
fn curly_quotes_and_nonbreaking_spaces_in_input_files_are_reported() {
    let space = "has a non-breaking space (U+00A0)";
    let quote = "has a curly quote (U+201C)";
    let pem = |name| String::from_utf8(keys::file(name)).unwrap().replace(' ', "\u{a0}");
    let officer = |line| format!("loginHSM CO admin admin_pwd\n{line}\n");
    let user = |line| format!("{LOGIN}\n{line}\n");
    let login = "login --role crypto-user --username alice --password example_pwd";
    let cli = |line| format!("{login}\n{line}\n");
    let (mgmt, interactive) = (&["cloudhsm_mgmt_util"][..], &["cloudhsm-cli", "interactive"][..]);
    for (arguments, lines, content, expected) in [
        (&["--cluster", "f"][..], String::new(), "profile = “azure”", quote),
        (&["--cluster", "f"], String::new(), "# “a”\nmax_keys\u{a0}= 3", space),
        (&["--faults", "f"], String::new(), "“sign: down”", quote),
        (&["cloudhsm_mgmt_util", "f"], String::new(), "{“servers”: []}", quote),
        (&[], user("approveToken -af f"), "Token\u{a0}File Path = t", space),
        (&[], user("approveToken -af f"), "Token File Path = “t”", quote),
        (&[], user("importPubKey -l k -f f"), &pem("rsa.pub"), space),
        (&[], user("importPrivateKey -l k -w 4 -f f"), &pem("rsa.pem"), space),
        (&[], user("findKey -m f"), "c0\u{a0}ff", space),
        (mgmt, officer("approveToken f"), "Token File Path = “t”", quote),
        (
            interactive,
            cli("key share --filter attr.label=k --username bob --role crypto-user --approval f"),
            "{“a”: 1}",
            quote,
        ),
    ] {
        let scratch = Scratch::new();
        scratch.write("f", content);
        scratch.as_user(&[], "genECCKeyPair -i 2 -l e\ngenSymKey -t 31 -s 32 -l k -u 4");
        let finished = scratch.run(arguments, lines);
        let printed = finished.stdout() + &finished.stderr();
        assert!(printed.contains(expected), "{content}: {printed}");
    }
}

/// It must never drop a command and still exit with 0.
#[test]
fn translate_command_reports_nonbreaking_spaces() {
    let generate = "genSymKey -t 31 -s 32 -l wanted";
    let session = format!("Command:  {LOGIN}\n\nCommand:  {generate}\n\nCommand:  exit\n");
    let call = format!("key_mgmt_util singlecmd {LOGIN} {generate}\n");
    let sources = [session, format!("{LOGIN}\n{generate}\n"), format!("#!/bin/sh\n{call}"), call];
    for source in sources {
        let spaces = source.match_indices(' ').map(|(at, _)| at);
        let one_each = spaces.map(|at| format!("{}\u{a0}{}", &source[..at], &source[at + 1..]));
        for pasted in one_each.chain([source.replace(' ', "\u{a0}")]) {
            let scratch = Scratch::new();
            scratch.write("old", &pasted);
            let finished = scratch.run(&["translate", "old"], "");
            let printed = finished.stdout() + &finished.stderr();
            let is_translated = printed.contains("--label wanted --key-length-bytes 32");
            let is_named = printed.contains("non-breaking space");
            assert!(is_named && (is_translated || finished.status() != 0), "{pasted:?}\n{printed}");
        }
    }
}

#[test]
fn non_breaking_space_in_a_password_file_is_reported() {
    let scratch = Scratch::new();
    let file = scratch.write("password", "example_pwd\u{a0}\n");
    std::fs::set_permissions(file, PermissionsExt::from_mode(0o600)).unwrap();
    let mut command = scratch.command(&["singlecmd", "findKey"]);
    command.envs([("KMU_USER", "alice"), ("KMU_PASSWORD_FILE", "password")]);
    let errors = Finished(command.output().unwrap()).stderr();
    assert!(errors.contains("KMU_PASSWORD_FILE has a non-breaking space"), "{errors}");
}

#[test]
fn carriage_return_before_a_flag_is_dropped_from_the_first_line_as_from_any_other() {
    let script = "genSymKey -t 31 -s 32 -l a -id sn-1\r -nex\n\
                  genSymKey -t 31 -s 32 -l b -id sn-2\r -nex\n$ keys\n";
    for mode in [&[][..], &["scriptfile", "script"]] {
        let run = |bytes: Vec<u8>| {
            let scratch = Scratch::new();
            scratch.write("script", &bytes);
            scratch.run(&[&["--ephemeral", "--login", "--strict"], mode].concat(), bytes)
        };
        let expected = run(script.replace('\r', "").into()).succeeded();

        for bytes in [script.into(), utf8_with_bom(script), utf16(script)] {
            let finished = run(bytes);
            assert_eq!(finished.succeeded(), expected);
            assert_eq!(finished.stderr().matches("carriage return (CR)").count(), 2);
        }
    }
}

#[test]
fn files_with_cr_line_endings_work_with_and_without_a_final_line_feed() {
    let script = "# kmu: --login\rgenSymKey -t 31 -s 32 -l a\rfindKey -l a";
    let pem = String::from_utf8(keys::file("rsa.pub")).unwrap();
    let pem = pem.trim_end().replace('\n', "\r");

    for ending in ["", "\r", "\n", "\r\n"] {
        let scratch = Scratch::new();
        let save = |name, text: &str| scratch.write(name, format!("{text}{ending}"));
        let run = |options: &[&str], input: &str| {
            let arguments = [&["--ephemeral", "--login", "--strict"], options].concat();
            scratch.run(&arguments, format!("{input}{ending}"))
        };

        save("a.kmu", script);
        scratch.run(&["test", "--bless", "a.kmu"], "").succeeded();
        for output in [
            run(&[], script).succeeded(),
            run(&["scriptfile", "a.kmu"], "").succeeded(),
            scratch.read("a.golden"),
        ] {
            assert!(output.contains("Total number of keys present 1"), "{ending:?}: {output}");
        }

        save("cluster", "# RC4 needs this.\rfips_mode = false");
        run(&["--cluster", "cluster"], "genSymKey -t 18 -s 16 -l a").succeeded();

        save("faults", "# The search fails.\rfind: code 0xbc");
        let failed = run(&["--faults", "faults"], "findKey").stdout();
        assert!(failed.contains("Cfm3FindKey returned: 0xbc"), "{ending:?}: {failed}");

        for heading in ["", "The release key\r"] {
            save("key.pem", &format!("{heading}{pem}"));
            run(&[], "importPubKey -f key.pem -l a").succeeded();
        }
    }
}
