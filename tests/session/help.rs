//! The help table, each command's help, and suggestions for mistyped commands and flags.

use crate::support::Scratch;
use crate::support::pty::Pty;
use kmu::tools::key_mgmt_util::commands::COMMANDS;

/// Commands that `key_mgmt_util`'s `help` lists in addition to those in `COMMANDS`.
const BUILT_IN_COMMANDS: [&str; 2] = ["exit", "help"];

/// A heading that appears only in the command table.
const TABLE: &str = "Help Commands Available:";

/// Runs `lines` without a login, and returns the output of each.
fn outputs_of(lines: &[String]) -> Vec<String> {
    let output = Scratch::new().run(&["--ephemeral"], lines.join("\n") + "\nexit\n").succeeded();
    let replies: Vec<_> = output.split("\nCommand:  ").map(str::to_owned).collect();
    // The two extra parts are the output before the first prompt and the output of `exit`.
    assert_eq!(replies.len(), lines.len() + 2, "{output}");
    replies[1..=lines.len()].to_vec()
}

fn output_of(line: &str) -> String {
    outputs_of(&[line.to_owned()]).remove(0)
}

/// Returns the command names in the help table, which are indented by three spaces.
fn listed() -> Vec<String> {
    let table = output_of("help");
    let (_, rows) = table.split_once("=======               ===========\n").unwrap();
    let name = |line: &str| {
        let row = line.strip_prefix("   ").filter(|row| !row.starts_with(' '))?;
        row.split(' ').next().map(str::to_owned)
    };
    rows.lines().filter_map(name).collect()
}

#[test]
fn help_lists_exactly_the_supported_commands() {
    let names: Vec<_> = COMMANDS.iter().map(|command| command.name()).collect();
    assert_eq!(listed(), [&BUILT_IN_COMMANDS[..], &names].concat());
}

#[test]
fn every_command_and_alias_has_a_help_page() {
    let names = COMMANDS
        .iter()
        .flat_map(|command| command.names.iter().map(|name| (*name, command.name())));
    let names: Vec<_> = names.collect();
    let lines: Vec<_> = names.iter().map(|(name, _)| format!("{name} -h")).collect();
    for ((name, command), page) in names.iter().zip(outputs_of(&lines)) {
        assert!(page.contains("Description"), "{name}: {page}");
        assert!(!page.contains(TABLE), "{name}: {page}");
        // Some pages have no syntax section: `listAttributes` and `listECCCurveIds` ignore `-h`,
        // and the short help pages omit it.
        if let Some((_, syntax)) = page.split_once("Syntax:") {
            assert_eq!(syntax.split_ascii_whitespace().next(), Some(*command));
        }
    }
}

#[test]
fn unknown_command_prints_the_help_table() {
    let table = output_of("help");
    assert!(table.contains(TABLE), "{table}");
    for word in ["shareKey", "registerMofnPubKey", "HELP", "findkey", "findKe"] {
        assert_eq!(output_of(word), table, "{word}");
    }
}

#[test]
fn help_for_a_command_includes_its_flags_and_an_example() {
    let lines = |begin: &str, end: &str| -> Vec<String> {
        COMMANDS.iter().map(|command| format!("{begin}{}{end}", command.name())).collect()
    };
    let (explanations, pages) = (outputs_of(&lines("help ", "")), outputs_of(&lines("", " -h")));
    for ((command, explained), page) in COMMANDS.iter().zip(explanations).zip(pages) {
        let name = command.name();
        let last = command.example.lines.last().unwrap();
        assert!(explained.contains(&format!("       {last}\n")), "{name}: {explained}");
        assert!(!explained.contains(TABLE), "{name}");
        // Flags are listed under "Where:" in the `-h` output. Not every command has that section,
        // and `listAttributes` and `listECCCurveIds` have no `-h` page at all.
        if let Some((_, flags)) = page.split_once("Where:") {
            assert!(explained.contains(flags.trim_end()), "{name}: {explained}");
        }
    }
    let dsa = output_of("help dsaGenKeyPair");
    assert_eq!(dsa, output_of("help genDSAKeyPair"));
    assert!(dsa.contains("\nAlso: dsaGenKeyPair\n"), "{dsa}");
    assert!(
        dsa.contains("\n       -m         2048 or 3072; outside FIPS mode 1024, too\n"),
        "{dsa}"
    );
    assert!(dsa.contains("\n       -min_srv   0 to 32 [default: 0]\n"), "{dsa}");
}

#[test]
fn help_without_a_known_command_prints_the_list_of_commands() {
    for line in ["help", "help help", "help exit", "help quit", "-h", "help findkey", "help -h"] {
        assert_eq!(output_of(line), output_of("help"), "{line}");
    }
    let finished = Scratch::new().run(&["--ephemeral", "--strict"], "help findkey\n");
    assert_eq!(finished.status(), 0);
    assert!(finished.stderr().contains("unknown command \"findkey\""));
}

/// Runs `lines` and returns their hints. Each line must produce exactly one.
fn hints(lines: &[&str]) -> Vec<String> {
    let hints = Scratch::new().run(&["--ephemeral"], lines.join("\n")).stderr();
    assert_eq!(hints.lines().count(), lines.len(), "{hints}");
    hints.lines().map(str::to_owned).collect()
}

#[test]
fn suggestions_cover_synonyms_and_typos() {
    let (lines, meant): (Vec<_>, Vec<_>) = [
        ("exportPrivKey", "exportPrivateKey"),
        ("exportPrivKy", "exportPrivateKey"),
        ("exportPublicKey", "exportPubKey"),
        ("exportSymKey", "exSymKey"),
        ("importPrivKey", "importPrivateKey"),
        ("importSymKey", "imSymKey"),
        ("genRSAKey", "genRSAKeyPair"),
        ("genAESKey", "genSymKey"),
        ("generateEcKeyPair", "genECCKeyPair"),
        ("genRSAKeyPiar", "genRSAKeyPair"),
        ("removeKey", "deleteKey"),
        ("login", "loginHSM or loginStatus"),
        ("logout", "logoutHSM"),
        ("genECCKeyPair -i 2 -l x -sesion", "-sess"),
        ("genECCKeyPair -i 2 -l x --non-extractable", "-nex"),
        ("genECCKeyPair -i 2 -l x -min-srv 2", "-min_srv"),
        ("genECCKeyPair -i 2 -label x", "-l"),
        ("genECCKeyPair -curve 2 -l x", "-i"),
        ("genSymKey -t 31 -size 32 -l x", "-s"),
        ("loginHSM -u CU -s bob -password x", "-p"),
        ("genECCKeyPair -i nistp256 -l x", "2"),
        ("genSymKey -t AES -s 32 -l x", "31"),
        ("getAttribute -o 6 -a label -out x", "3"),
    ]
    .into_iter()
    .unzip();
    for (hint, meant) in hints(&lines).iter().zip(meant) {
        assert!(hint.ends_with(&format!("did you mean {meant}?")), "{meant}: {hint}");
    }
}

#[test]
fn ambiguous_or_unrelated_commands_get_no_suggestion() {
    let lines = ["deleteUser", "exportKey", "exportRSAKey", "genKeyPair", "genSAKeyPair"];
    for hint in hints(&lines) {
        assert!(!hint.contains("did you mean"), "{hint}");
    }
}

#[test]
fn typing_only_a_curve_name_gets_a_hint_with_the_correct_syntax() {
    let hints = Scratch::new().run(&["--ephemeral"], "genECCKeyPair p256 -l x").stderr();
    assert!(hints.contains("; did you mean -i 2?\n"), "{hints}");
}

/// Runs `script` on a terminal of 80 columns, and returns only its standard error.
fn errors_on_terminal(rows: usize, script: &str) -> String {
    let scratch = Scratch::new();
    for name in ["kmu", "key_mgmt_util", "cloudhsm-cli"] {
        scratch.link(name);
    }
    let script = format!("stty rows {rows} cols 80; exec 2> errors; {script}");
    let mut pty = Pty::spawn(scratch.program("sh").args(["-c", &script]), None);
    assert!(pty.wait().success(), "{script}");
    scratch.read("errors")
}

#[test]
fn help_that_is_taller_than_the_terminal_is_followed_by_a_synopsis() {
    let key_pair = "\
Usage: genECCKeyPair -i <EC curve id> -l <label> [-sess] [-id <key ID>] [-nex]
  [-u <user-ids>] [-m_value <0..8>] [-attest]
  [-min_srv <minimum number of servers>] [-timeout <number of seconds>]
";
    let key_list = "\
Usage: key list [--filter <FILTER>] [--max-items <MAX_ITEMS>]
  [--starting-token <STARTING_TOKEN>] [--verbose]
";
    for (script, synopsis) in [
        ("echo genECCKeyPair -h | ./kmu", key_pair),
        ("echo help genECCKeyPair | ./kmu", key_pair),
        ("./kmu genECCKeyPair -h", key_pair),
        ("./kmu help genECCKeyPair", key_pair),
        ("echo key list -h | ./kmu cloudhsm-cli interactive", key_list),
        ("echo help key list | ./kmu cloudhsm-cli interactive", key_list),
        ("./kmu cloudhsm-cli key list --help", key_list),
    ] {
        assert_eq!(errors_on_terminal(20, script), synopsis, "{script}");
        assert_eq!(errors_on_terminal(200, script), "", "{script}");
    }
}

#[test]
fn synopsis_shows_a_required_choice_of_options() {
    for (command, choice) in [
        ("key unwrap aes-gcm", " (--data-path|--data) "),
        ("crypto sign ecdsa", " (--data-path|--data) "),
        ("crypto verify ecdsa", " (--signature-path|--signature) "),
    ] {
        let synopsis = errors_on_terminal(10, &format!("./kmu cloudhsm-cli {command} --help"));
        assert!(synopsis.contains(choice), "{synopsis}");
        assert_eq!(synopsis.matches("--data-path").count(), 1, "{synopsis}");
    }
}

#[test]
fn no_synopsis_is_printed_in_a_pipe_with_json_or_under_a_real_name() {
    for script in [
        "./kmu genECCKeyPair -h | cat",
        "./kmu --output json genECCKeyPair -h",
        "./key_mgmt_util singlecmd genECCKeyPair -h",
        "./cloudhsm-cli key list --help",
    ] {
        assert_eq!(errors_on_terminal(10, script), "", "{script}");
    }
}
