//! Key names in `cloudhsm_mgmt_util`.

use crate::support::{Finished, LOGIN, Scratch};
use kmu::tools::cloudhsm_mgmt_util::commands::COMMANDS;
use kmu::tools::cloudhsm_mgmt_util::parameter::ValueKind;

const OWNER: &str = "loginHSM CU example_user example_pwd";
const OFFICER: &str = "loginHSM CO admin admin_pwd";
const UNRESOLVED: &str = "The name doesn't match exactly one key";

/// One use of each command that takes a key, with `KEY` in place of the handle.
const USES: [&str; 5] = [
    "getAttribute KEY 3",
    "getKeyInfo -k KEY",
    "setAttribute KEY 3 new\ny",
    "shareKey KEY 4 1\ny",
    "server 0\nsyncKey KEY 1",
];

/// A cluster with the pair `release` (6 and 7) and the secret key `env:prod` (8).
fn with_keys() -> Scratch {
    let scratch = Scratch::new();
    scratch
        .as_user(&["--strict"], "genECCKeyPair -i 2 -l release\ngenSymKey -t 31 -s 32 -l env:prod");
    scratch
}

fn run(scratch: &Scratch, lines: &str) -> Finished {
    scratch.run(&["--strict", "cloudhsm_mgmt_util"], format!("{lines}\n"))
}

#[test]
fn every_command_that_takes_a_handle_takes_a_name() {
    for command in COMMANDS {
        let takes_key = command.parameters.iter().any(|it| it.kind == ValueKind::Handle);
        let has_use = USES.iter().any(|lines| lines.contains(&format!("{} ", command.name)));
        assert!(has_use || !takes_key, "{}", command.name);
    }

    for lines in USES {
        let [named, numbered] = ["@env:prod", "8"].map(|key| {
            let scratch = with_keys();
            let output = run(&scratch, &format!("{OWNER}\n{}", lines.replace("KEY", key)));
            (output.succeeded(), scratch.run(&["cluster", "keys"], "").succeeded())
        });
        assert_eq!(named, numbered);
    }
}

#[test]
fn unresolved_name_fails_with_its_own_error_before_the_confirmation() {
    let scratch = with_keys();
    let before = scratch.run(&["cluster", "keys"], "").succeeded();
    for (login, name, reason) in [
        (OWNER, "@relase", "you have no key with this label"),
        (OWNER, "alice/@release", "this user owns no key with this label"),
        (OFFICER, "@env:prod", "name the key's owner, as in OWNER/@LABEL"),
    ] {
        for lines in USES {
            let finished = run(&scratch, &format!("{login}\n{}", lines.replace("KEY", name)));
            let (output, hints) = (finished.stdout(), finished.stderr());
            assert!(finished.status() == 1 && output.contains(UNRESOLVED), "{output}");
            for unwanted in ["failed", "HSM Error", "Syntax", "(y/n)"] {
                assert!(!output.contains(unwanted), "{output}");
            }
            assert!(hints.contains(reason) && !hints.contains("must be"), "{hints}");
        }
    }
    assert_eq!(scratch.run(&["cluster", "keys"], "").succeeded(), before);
}

#[test]
fn malformed_name_does_not_print_the_hsms_error() {
    let scratch = with_keys();
    let share = |name: &str| run(&scratch, &format!("{OWNER}\nshareKey {name} 4 1\ny")).stdout();
    assert!(share("public@release").contains("Invalid input"));
    for name in ["pubic@release", "example_user@release", "example_user/release", "/@release", "@"]
    {
        let output = share(name);
        assert!(output.contains(UNRESOLVED) && !output.contains("Invalid input"), "{output}");
    }
}

#[test]
fn only_share_key_picks_the_private_key_of_a_pair() {
    let scratch = with_keys();
    let lines = format!("{OWNER}\nshareKey @release 4 1\ny\ngetKeyInfo 7");
    assert!(run(&scratch, &lines).succeeded().contains("shared to following 1 user"));

    let hints = run(&scratch, &format!("{OWNER}\ngetKeyInfo @release")).stderr();
    assert!(hints.contains("2 keys match: public key 6, private key 7"), "{hints}");
}

#[test]
fn name_is_resolved_on_the_first_server_with_a_login() {
    let scratch = with_keys();
    let [named, numbered] = ["@env:prod", "8"].map(|key| {
        let script = format!(
            "server 1\n{OWNER}\ngetKeyInfo {key}\nexit\nserver 0\ngetKeyInfo {key}\nexit\n\
             getKeyInfo {key}\nI\nI\n"
        );
        let finished = scratch.run(&["cloudhsm_mgmt_util"], script);
        (finished.stdout(), finished.stderr())
    });
    assert_eq!(named.0.matches("Owned by user 3").count(), 2, "{}", named.0);
    assert_eq!(named, numbered);
}

#[test]
fn names_are_rejected_under_the_real_name() {
    let scratch = with_keys();
    let program = scratch.link("cloudhsm_mgmt_util");
    for lines in USES {
        let [named, invalid] = ["example_user/secret@x", "x"].map(|key| {
            scratch.write("script", format!("{OWNER}\n{}\n", lines.replace("KEY", key)));
            let finished = Finished(scratch.shell(&format!("{} < script", program.display())));
            (finished.stdout(), finished.stderr().replace(key, "x"))
        });
        assert!(named.0.contains("loginHSM success") && named.1.contains("must be a key handle"));
        assert_eq!(named, invalid);
    }
}

#[test]
fn recording_keeps_names_as_typed() {
    let scratch = with_keys();
    let lines = "shareKey @env:prod 4 1\ny\ngetKeyInfo example_user/secret@env:prod\nquit\n";
    scratch.run(&["--login", "record", "session.txt", "cloudhsm_mgmt_util"], lines).succeeded();

    let recording = scratch.read("session.txt");
    assert!(recording.contains(">shareKey @env:prod 4 1\n"), "{recording}");
    assert!(recording.contains(">getKeyInfo example_user/secret@env:prod\n"), "{recording}");

    let setup = format!("# before: {LOGIN}\n# before: genSymKey -t 31 -s 32 -l env:prod\n");
    scratch.write("session.txt", format!("{setup}{recording}"));
    scratch.run(&["replay", "session.txt"], "").succeeded();
}

#[test]
fn recording_under_a_real_name_replays_without_names() {
    let scratch = Scratch::new();
    scratch.write("script", format!("{OWNER}\ngetKeyInfo @x\nquit\n"));
    let record = |option: &str| {
        let arguments = format!("--ephemeral record {option} session.txt cloudhsm_mgmt_util");
        Finished(scratch.shell(&format!("./key_mgmt_util {arguments} < script"))).succeeded()
    };
    scratch.link("key_mgmt_util");
    assert!(record("").contains("Syntax: getKeyInfo"));
    scratch.run(&["replay", "session.txt"], "").succeeded();

    // Earlier versions didn't write this setting.
    let recording = scratch.read("session.txt");
    let (before, after) = recording.split_once("# kmu: --program cloudhsm_mgmt_util\n").unwrap();
    scratch.write("session.txt", format!("{before}{after}"));
    record("--check");
}

#[test]
fn tab_completes_a_name_and_the_history_keeps_it() {
    let scratch = with_keys();
    let open = || {
        let arguments = ["--login", "cloudhsm_mgmt_util"];
        scratch.on_plain_terminal("xterm", &arguments).with_prompt("aws-cloudhsm>")
    };

    let mut first = open();
    first.prompt().send("getKeyInfo @en\t").expect_line("aws-cloudhsm>getKeyInfo @env:prod ");
    first.send("\r").exit();

    let mut second = open();
    second.prompt().send("\x1b[A\x1b[A\r");
    assert!(second.exit().contains("Owned by user 3"));
}

#[test]
fn hint_does_not_quote_a_name_that_may_be_a_password() {
    let scratch = with_keys();
    for lines in USES {
        for word in ["admin:Hunter2/@secret", "@loginHSM\tCO\tadmin\tHunter2"] {
            let errors =
                run(&scratch, &format!("{OWNER}\n{}", lines.replace("KEY", word))).stderr();
            assert!(errors.contains(UNRESOLVED) && !errors.contains("Hunter2"), "{errors}");
        }
    }
}
