//! Under `--strict`, a `key_mgmt_util` command doesn't run if a value is one of its own flags or
//! `-h`, alone or set off by a tab or an invisible character. A flag that takes a value doesn't
//! count if it is only the end of a longer word.

use std::fs::File;

use kmu::shell::input::words::{join, split};
use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu::tools::key_mgmt_util::language::{AnyFlag, Command, ValueHint};
use kmu_hsm::settings::Vendor;
use serde_json::Value;

use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, LOGIN, Scratch, kmu};

const STRICT: [&str; 3] = ["--ephemeral", "--login", "--strict"];

const EMPTY_ID: &str = "genECCKeyPair -i 2 -l sensor -id  -nex";
const NO_VALUE: &str = "-id is missing its value, so -nex would be used as the value";

/// The message about a `-nex` that is part of the value of `flag`.
fn hidden_in(flag: &str) -> String {
    format!(
        "a tab or an invisible character makes -nex part of the value of {flag}; separate \
         arguments with spaces only"
    )
}

/// Whether `flag` accepts any text. An input file doesn't count, because it must exist.
fn takes_text(flag: &dyn AnyFlag) -> bool {
    let declaration = flag.declaration();
    let is_input = declaration.hint == ValueHint::File && !declaration.is_output;
    !declaration.is_switch() && !is_input && flag.read("-h").is_ok()
}

/// The last line of the command's example, with `flag` moved to its end, where it lacks its value.
fn example_ending_with(command: &Command, flag: &str) -> String {
    let mut words = split(command.example.lines.last().unwrap()).unwrap();
    if let Some(at) = words.iter().position(|word| word.as_str() == flag) {
        words.drain(at..at + 2);
    }
    format!("{} {flag}", join(&words).as_str())
}

#[test]
fn no_command_runs_if_a_switch_has_become_a_value() {
    let mut tested = Vec::new();
    for command in COMMANDS {
        let mut switches = Vec::new();
        let mut text_flags = Vec::new();
        for flag in command.flags_of(Vendor::Aws) {
            if flag.declaration().is_switch() {
                switches.push(flag.declaration().name);
            } else if takes_text(flag) {
                text_flags.push(flag.declaration().name);
            }
        }
        if switches.is_empty() || text_flags.is_empty() || command.name() == "loginHSM" {
            continue;
        }

        // The example creates the input files. Its last line is the one to vary.
        let scratch = Scratch::new();
        let (example, setup) = command.example.lines.split_last().unwrap();
        scratch.run(&["--ephemeral", "--strict"], setup.join("\n")).succeeded();
        let strict = |line: &str| scratch.run(&["--ephemeral", "--strict"], line);
        let unknown_flag = strict(&format!("{example} -unknown")).stdout();

        let mut lines = Vec::new();
        for flag in &text_flags {
            for switch in &switches {
                for before in ["", "a\t", "a\u{a0}"] {
                    let line = format!("{} {before}{switch}", example_ending_with(command, flag));
                    let refused = strict(&line);
                    assert_eq!((refused.status(), &refused.stdout()), (1, &unknown_flag), "{line}");

                    let errors = refused.stderr();
                    let [message, _stopping] = errors.lines().collect::<Vec<_>>()[..] else {
                        panic!("{line}: {errors}");
                    };
                    assert!(message.contains(flag) && message.contains(switch), "{message}");
                    lines.push(line);
                }
            }
        }

        // The lost flag is the only reason to reject these lines.
        let lenient = scratch.run(&["--ephemeral"], lines.join("\n")).succeeded();
        assert!(unknown_flag.contains("Syntax:") && !lenient.contains("Syntax:"), "{lenient}");
        tested.push(command.name());
    }

    for name in ["genECCKeyPair", "genPBEKey", "importPrivateKey", "unWrapKey", "wrapKey"] {
        assert!(tested.contains(&name), "{tested:?}");
    }
}

#[test]
fn command_runs_unless_an_unquoted_value_has_a_separate_flag() {
    const FLAGS: [&str; 4] = ["-nex", "-sess", "-u", "-h"];
    const TEXTS: [&str; 7] = ["", "e\u{301}-nex", "-1", "a-nex", "-nex.pem", "-NEX", "--help"];
    const SEPARATORS: [&str; 8] =
        ["\t", "\t\t", "\u{a0}", "\u{ad}", "\u{200b}", "\u{200e}", "\u{3000}", "\u{feff}"];

    let scratch = Scratch::new();
    let mut rng = Rng::new(0);
    let mut statuses = Vec::new();
    for _ in 0..repetitions(100) {
        let mut parts = Vec::new();
        for _ in 0..=rng.below(3) {
            parts.push(if rng.one_in(3) { *rng.pick(&FLAGS) } else { *rng.pick(&TEXTS) });
        }
        let separator = *rng.pick(&SEPARATORS);
        let value = parts.join(separator);
        if value.is_empty() {
            continue;
        }
        let quote = *rng.pick(&["", "", "'", "\""]);
        let line = format!("genSymKey -t 31 -s 32 -l a -id {quote}{value}{quote}");

        // Of these flags, only `-u` takes a value.
        if parts.len() > 1 && parts.ends_with(&["-u"]) {
            parts.pop();
        }
        let is_lost = quote.is_empty() && parts.iter().any(|part| FLAGS.contains(part));
        let finished = scratch.run(&STRICT, &line);
        assert_eq!(finished.status(), i32::from(is_lost), "{line:?}");
        assert_eq!(finished.stdout().contains("Symmetric Key Created"), !is_lost, "{line:?}");
        statuses.push(finished.status());
    }
    assert!(statuses.contains(&0) && statuses.contains(&1));
}

#[test]
fn message_names_both_flags_and_replaces_the_warning() {
    let scratch = Scratch::new();
    let label = hidden_in("-l");
    let password = hidden_in("-p");
    for (command, arguments, message) in [
        ("genECCKeyPair", "-i 2 -l a -id -nex", NO_VALUE),
        ("genECCKeyPair", "-i 2 -l a -id ''-nex", NO_VALUE),
        ("genECCKeyPair", "-i 2 -l 'a b'\t-nex", &label),
        ("genPBEKey", "-l a -s salt -c 1 -p Hunter2\u{a0}-nex", &password),
    ] {
        let expected = format!(
            "kmu: line 1: {message}\n\
             kmu: stopping because line 1 failed (--strict): {command}: invalid arguments\n"
        );
        assert_eq!(scratch.run(&STRICT, format!("{command} {arguments}")).stderr(), expected);
    }
}

#[test]
fn every_way_to_run_a_command_strictly_creates_no_key() {
    let scratch = Scratch::new();
    scratch.write("script", format!("{EMPTY_ID}\n"));
    let programs = [kmu(), scratch.link("key_mgmt_util")];
    for arguments in [
        String::from("--login"),
        String::from("--login --output json"),
        String::from("--login scriptfile script"),
        format!("--login singlecmd {EMPTY_ID}"),
        format!("singlecmd {LOGIN} {EMPTY_ID}"),
    ] {
        for program in &programs {
            let mut command = scratch.program(program);
            command.arg("--strict").args(arguments.split_whitespace());
            command.stdin(File::open(scratch.path("script")).unwrap());

            let finished = Finished(command.output().unwrap());
            assert_eq!(finished.status(), 1, "{arguments}");
            assert_eq!(finished.stderr().matches(NO_VALUE).count(), 1, "{arguments}");
        }
    }
    assert!(!scratch.run(&["cluster", "keys"], "").succeeded().contains("sensor"));

    let setup = scratch.run(&["run", "--setup", "script", "--", "/bin/true"], "");
    assert!(setup.status() != 0 && setup.stderr().contains(NO_VALUE), "{}", setup.stderr());
}

#[test]
fn flag_joined_to_a_value_by_a_carriage_return_is_rejected() {
    let scratch = Scratch::new();
    for (rest, is_lost) in [
        ("-id é\r-nex", true),
        ("-id a\r\r-b\r-nex\r", true),
        ("-id 'a b'\r-nex", true),
        ("-id a\r -nex", false),
        ("-id a-nex \r-sess", false),
        ("-id a\r-b-nex", false),
        ("-id 'a\r-nex'", false),
        ("-id a\r-id -nex", false),
        ("-id a\r-nex\r-id", true),
    ] {
        for before in ["", "# The second line.\n", "Command:  "] {
            let script = format!("{before}genSymKey -t 31 -s 32 -l a {rest}\n");
            scratch.write("script", &script);
            for mode in [&[][..], &["scriptfile", "script"]] {
                let finished = scratch.run(&[&STRICT[..], mode].concat(), &script);
                assert_eq!(finished.status(), i32::from(is_lost), "{script:?}");
                assert_eq!(finished.stdout().contains("Key Created"), !is_lost, "{script:?}");
                assert_eq!(finished.stderr().contains(&hidden_in("-id")), is_lost, "{script:?}");
            }
        }
    }
}

#[test]
fn flag_that_takes_a_value_may_be_the_end_of_a_longer_word() {
    let scratch = Scratch::new();
    for separator in ["\r", "\t", "\u{a0}", "\u{fe0f}"] {
        // `_` stands for the separator.
        for (rest, is_created) in [
            ("-l pump_-key -id pump_-id -nex", true),
            ("-l pump_-u", true),
            // The flag's value is left over.
            ("-l pump_-id 5", false),
            ("-l pump_-id 5 -nex", false),
            ("-l pump_-id_-5", false),
            ("-l pump_-nex", false),
            ("-l pump_-h", false),
            ("-l pump -id -u", false),
        ] {
            let line = format!("genECCKeyPair -i 2 {}", rest.replace('_', separator));
            let finished = scratch.run(&STRICT, format!("# Not the first line.\n{line}\n"));
            assert_eq!(finished.status(), i32::from(!is_created), "{line:?}");
            assert_eq!(finished.stdout().contains("key handle: 7"), is_created, "{line:?}");
        }
    }
}

#[test]
fn single_command_from_a_crlf_script_is_refused_too() {
    let arguments = [&STRICT[..], &["genECCKeyPair", "-i", "2", "-l", "-nex\r"]].concat();
    let finished = Scratch::new().run(&arguments, "");
    assert_eq!((finished.status(), finished.stderr()), (1, format!("kmu: {}\n", hidden_in("-l"))));
}

#[test]
fn json_reports_a_lost_flag_like_an_unknown_one() {
    let scratch = Scratch::new();
    let json = |line| scratch.run(&[&STRICT[..], &["--output", "json"]].concat(), line).stdout();
    let unknown = json("genECCKeyPair -i 2 -l sensor -unknown")
        .replace(r#"genECCKeyPair has no flag \"-unknown\""#, NO_VALUE);

    let parse = |text: &str| serde_json::from_str::<Value>(text).unwrap();
    assert_eq!(parse(&json(EMPTY_ID)), parse(&unknown));
}

#[test]
fn line_that_is_invalid_anyway_keeps_the_real_tools_error() {
    let scratch = Scratch::new();
    let line = "genECCKeyPair -l sensor -id -nex";
    let lenient = scratch.run(&["--ephemeral", "--login"], format!("{line}\nexit")).stdout();
    let strict = scratch.run(&STRICT, line);

    assert!(strict.stdout().contains("is missing") && lenient.starts_with(&strict.stdout()));
    assert!(strict.stderr().contains(NO_VALUE), "{}", strict.stderr());
}

#[test]
fn login_accepts_a_password_that_contains_a_flag() {
    let scratch = Scratch::new();
    let change = "loginHSM CO admin admin_pwd\nchangePswd CU bob secret\t-hpswd\ny\n";
    scratch.run(&["--strict", "cloudhsm_mgmt_util"], change).succeeded();
    scratch.run(&["--strict"], "loginHSM -u CU -s bob -p secret\t-hpswd").succeeded();
}

#[test]
fn golden_tests_and_recordings_still_run_the_command() {
    let scratch = Scratch::new();
    scratch.write("a.kmu", format!("# kmu: --login\n{EMPTY_ID}\n"));
    scratch.run(&["test", "--bless", "a.kmu"], "").succeeded();
    scratch.run(&["test", "a.kmu"], "").succeeded();

    let script = format!("{EMPTY_ID}\nexit\n");
    scratch.run(&[&STRICT[..], &["record", "a.txt"]].concat(), &script).succeeded();
    scratch.run(&[&STRICT[..], &["record", "--check", "a.txt"]].concat(), &script).succeeded();
    scratch.run(&["--strict", "replay", "a.txt"], "").succeeded();

    for file in ["a.golden", "a.txt"] {
        assert!(scratch.read(file).contains("private key handle: 7"), "{file}");
    }
}
