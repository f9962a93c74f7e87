//! No password reaches a recording, the history or a report, however its line is pasted.

use kmu::shell::input::secrets::HistoryEntry;
use kmu::shell::input::words;
use kmu::tools::{cloudhsm_cli, cloudhsm_mgmt_util, key_mgmt_util};

use super::{record, replayed};
use crate::support::Scratch;
use crate::support::rng::{Rng, repetitions};

const MARK: &str = "Hunter2xyz";

const COMMANDS: [&str; 9] = [
    "loginHSM -u CU -s carol -p Hunter2xyz",
    "loginHSM -p Hunter2xyz -u CU -s carol",
    "LoginHSM -u CU -s carol -hpswd -p Hunter2xyz",
    "genPBEKey -l x -s salt -c 1 -p Hunter2xyz",
    "loginHSM CO admin Hunter2xyz",
    "createUser CU carol Hunter2xyz",
    "creatUser CU carol Hunter2xyz",
    "changeP CU alice Hunter2xyz",
    "login --username carol --password Hunter2xyz",
];

const PREFIXES: [&str; 12] = [
    "", "", "#", "# aws-cloudhsm>", "\u{a0}# echo \"", "Command:", "aws-cloudhsm>", "> ", "'",
    "findKey -l x ", "listUsers; ", "deleteUser CU bob ",
];

/// Generates commands with the marked password, odd whitespace, and other text in front.
fn lines(seed: u64) -> Vec<String> {
    let mut rng = Rng::new(seed);
    let line = |_| {
        let mut line = (*rng.pick(&PREFIXES)).to_owned();
        for word in rng.pick(&COMMANDS).split(' ') {
            line += word;
            line += *rng.pick(&[" ", " ", " ", " ", "  ", "\t", "\u{a0}", "\u{200b}"]);
        }
        line.trim_end().to_owned()
    };
    (0..repetitions(300)).map(line).collect()
}

/// Generates `cloudhsm-cli` commands with their options in any order, and a space or the role missing.
fn cli_lines() -> Vec<String> {
    let mut rng = Rng::new(3);
    let mut lines = Vec::new();
    for _ in 0..repetitions(300) {
        let mut options =
            vec![("username", "carol"), ("password", MARK), ("role", "admin"), ("cluster-id", "a")];
        options.truncate(2 + rng.below(3) as usize);
        options.sort_by_cached_key(|_| rng.next());

        let mut line = (*rng.pick(&["login", "user create", "--cluster-id a login"])).to_owned();
        for (name, value) in options {
            let space = rng.pick(&[" ", " ", " ", "", "\t"]);
            line += &format!("{space}--{name}{}{value}", rng.pick(&[" ", "="]));
        }
        lines.push(line);
    }
    lines
}

#[track_caller]
fn assert_unmarked(text: &str) {
    assert_eq!(Vec::from_iter(text.lines().filter(|line| line.contains(MARK))), [""; 0]);
}

#[test]
fn no_password_reaches_a_recording() {
    let scratch = Scratch::new();
    assert_unmarked(&record(&scratch, &[], &lines(1).join("\n")));
    // These lines answer any questions, and are otherwise unknown commands.
    let script = lines(2).join("\npassword1\npassword1\ny\nA\n");
    scratch.run(&["--ephemeral", "record", "users.txt", "cloudhsm_mgmt_util"], script).succeeded();
    let recording = scratch.read("users.txt");
    assert!(recording.contains("\n## aws-cloudhsm>createUser ********\n"), "{recording}");
    assert_unmarked(&recording);
}

#[test]
fn no_password_reaches_the_history_file() {
    let mut saved = Vec::new();
    for line in (10..20).flat_map(lines).chain(cli_lines()) {
        let Ok(typed) = words::split(&line) else { continue };
        for entry in [
            key_mgmt_util::secrets::history_entry(&typed),
            cloudhsm_mgmt_util::secrets::history_entry(&typed),
            cloudhsm_cli::secrecy::history_entry(&typed),
        ] {
            match entry {
                HistoryEntry::Saved => saved.push(line.clone()),
                HistoryEntry::WithoutPassword(rest) => saved.push(words::join(&rest).to_string()),
                HistoryEntry::MemoryOnly => {}
            }
        }
    }
    assert!(saved.len() > 10, "{saved:?}");
    assert!(saved.iter().any(|line| line.starts_with("user create ")), "{saved:?}");
    assert_unmarked(&saved.join("\n"));
}

#[test]
fn no_password_of_a_transcript_reaches_a_report() {
    let scratch = Scratch::new();
    for (seed, prompt) in [(4, "Command:  "), (5, "aws-cloudhsm>")] {
        let step = |line: &String| {
            format!("{prompt}{line}\nDo you want to continue(y/n)?y\n> {line}\n## {line}\n")
        };
        scratch.write("s.txt", lines(seed).iter().map(step).collect::<String>());
        for options in [&["--verbose", "--junit", "r.xml"][..], &["--output", "json"]] {
            let finished = scratch.run(&[&["replay"], options, &["s.txt"]].concat(), "");
            assert_eq!(finished.status(), 1, "{}", finished.stderr());
            assert_unmarked(&(finished.stdout() + &finished.stderr() + &scratch.read("r.xml")));
        }
    }
}

#[test]
fn hint_about_a_missing_user_does_not_repeat_the_password() {
    let output = "\n\n        Cfm3LoginHSM returned: 0x00 : HSM Return: SUCCESS\n";
    let text = format!("Command:  loginHSM -u CU -s carol -p {MARK}{output}");
    let (_, printed, _) = replayed(&Scratch::new(), text);
    assert!(printed.contains("createUser CU carol ********\n"), "{printed}");
    assert_unmarked(&printed);
}

#[test]
fn login_with_tabs_is_masked_and_rejected_again_in_the_replay() {
    let scratch = Scratch::new();
    let recording = record(&scratch, &[], &format!("loginHSM -u CU -s carol\t-p\t{MARK}"));
    assert!(recording.contains("loginHSM -u CU -s ********\n"), "{recording}");
    assert!(recording.contains("Password (-p) is missing."), "{recording}");
    assert_eq!(replayed(&scratch, recording), (0, "ok    s.txt\n".into(), "".into()));
}

/// Scripts that stop at each visible question, with the arguments of their tool.
const QUESTIONS: [(&[&str], &str); 6] = [
    (&["--login"], "genSymKey -t 31 -s 32 -l a -sess\nsetAttribute -o 6 -a 1"),
    (&["cloudhsm_mgmt_util"], "loginHSM CO admin admin_pwd\nsetMValue 3 2"),
    (&["cloudhsm_mgmt_util"], "loginHSM CO admin admin_pwd\ndeleteUser CU nobody"),
    (&["cloudhsm_mgmt_util"], "loginHSM CO admin admin_pwd -2fa auth.json"),
    (&["cloudhsm_mgmt_util"], "loginHSM CO admin admin_pwd\ncreateUser CO a password1 -2fa f\ny"),
    (
        &["cloudhsm_mgmt_util"],
        "loginHSM CO admin admin_pwd\nchangePswd CO admin password1 -2fa f\ny",
    ),
];

#[test]
fn password_that_is_read_as_an_answer_appears_only_on_standard_output() {
    for (tool, script) in QUESTIONS {
        for answer in ["createUser CU dave 31415926", "31415926"] {
            let scratch = Scratch::new();
            let script = format!("{script}\n{answer}\n");
            let run = |options: &[&str]| {
                scratch.run(&[&["--ephemeral"], options, tool].concat(), &script)
            };

            let mut shown = run(&["--strict"]).stderr() + &run(&["record", "s.txt"]).stderr();
            shown += &scratch.read("s.txt");
            for format in ["text", "json"] {
                let checked = run(&["--strict", "--output", format, "record", "--check", "s.txt"]);
                shown += &(checked.stdout() + &checked.stderr());
            }
            assert!(!shown.contains("31415926"), "{script}: {shown}");
        }
    }
}

#[test]
fn masked_file_name_is_printed_in_full_and_replays() {
    for answer in ["no", "x", "12345678", " createUser CU dave Hunter2xyz"] {
        let scratch = Scratch::new();
        let script = format!("loginHSM CO admin admin_pwd -2fa f\n{answer}\ngetHSMInfo\n");
        let arguments = ["--ephemeral", "record", "s.txt", "cloudhsm_mgmt_util"];
        let printed = scratch.run(&arguments, script).succeeded();
        assert!(printed.contains(&format!("{answer}: {answer}: No such file")), "{printed}");
        assert!(scratch.read("s.txt").contains("on 3 nodes"));
        scratch.run(&["replay", "s.txt"], "").succeeded();
    }
}

#[test]
fn command_that_cloudhsm_cli_reads_as_a_path_stays_out_of_messages_and_reports() {
    let scratch = Scratch::new();
    let login = "login --username admin --role admin --password admin_pwd";
    let script = format!("{login} mfa-token-sign --token t\nuser create --password {MARK}\n");

    let finished =
        scratch.run(&["--ephemeral", "--strict", "cloudhsm-cli", "interactive"], &script);
    assert!(finished.stdout().contains(&format!("{MARK} can't be read")));
    assert!(finished.stderr().contains("******** can't be read"), "{}", finished.stderr());
    assert_unmarked(&finished.stderr());

    scratch.write("script", script);
    let program = "cloudhsm-cli interactive < script > /dev/null; exit 1";
    let report = scratch.run(&["run", "--", "sh", "-c", program], "").stderr();
    assert!(report.contains("last failed call"), "{report}");
    assert_unmarked(&report);
}
