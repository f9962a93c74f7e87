//! Under `--strict`, a script fails if its input ends at a question, or while `cloudhsm-cli` waits
//! for a continuation line.

use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, LOGIN, Scratch, keys};

const OFFICER: &str = "loginHSM CO admin admin_pwd";
const UNANSWERED: &str = "its question wasn't answered";
const UNFINISHED: &str = "kmu: the script ends in the middle of a command, so that command didn't \
                          run; finish it, or remove its last backslash\n";

/// Lines that neither answer a question nor finish a command.
const FILLERS: [&str; 3] = ["", "# A comment", "#  --session"];

/// Runs the tool that `arguments` select on a new cluster.
fn run(scratch: &Scratch, arguments: &str, script: impl AsRef<[u8]>) -> Finished {
    let arguments = format!("--ephemeral {arguments}");
    scratch.run(&arguments.split(' ').collect::<Vec<_>>(), script)
}

/// Builds a valid script from `login` and `commands`, with random `fillers` inside each command,
/// and runs it up to every line. It must fail with `error` exactly if it ends inside a command.
fn assert_only_whole_commands_pass(
    tool: &str,
    login: &str,
    commands: &[&str],
    fillers: &[&str],
    error: &str,
) {
    let scratch = Scratch::new();
    let mut rng = Rng::new(0);
    let mut failures = 0;
    for _ in 0..repetitions(2) {
        let line_end = *rng.pick(&["\n", "\r\n"]);
        let mut script = String::from(login);

        for command in commands {
            let mut lines = Vec::new();
            for line in command.lines() {
                while !lines.is_empty() && rng.one_in(3) {
                    lines.push(*rng.pick(fillers));
                }
                lines.push(line);
            }

            for (number, line) in (1..).zip(&lines) {
                script = format!("{script}{line_end}{line}");
                let input = format!("{script}{}", rng.pick(&[line_end, ""]));
                let finished = run(&scratch, &format!("--strict {tool}"), &input);
                let errors = finished.stderr();

                if number == lines.len() {
                    assert_eq!((finished.status(), errors.as_str()), (0, ""), "{input:?}");
                } else {
                    assert_eq!(finished.status(), 1, "{input:?}");
                    assert!(errors.contains(error), "{input:?}: {errors}");
                    failures += 1;
                }
            }
        }
    }
    assert!(failures > 0);
}

#[test]
fn key_mgmt_util_script_fails_if_it_is_cut_inside_a_command() {
    let commands = ["genSymKey -t 31 -s 32 -l a -sess", "setAttribute -o @a -a 1\n1", "findKey"];
    assert_only_whole_commands_pass(
        "key_mgmt_util", LOGIN, &commands, &FILLERS, "setAttribute: 0x32",
    );
}

#[test]
fn mgmt_util_script_fails_if_it_is_cut_inside_a_command() {
    let commands = [
        "createUser CU carol password1\ny",
        "setMValue 3 2\nn",
        "changePswd CU carol password2\ny",
        "deleteUser CU carol",
        "setAttribute 6 134 1\nn",
        "shareKey 6 4 0\nn",
    ];
    let fillers = [&FILLERS[..], &["yes", "Y"]].concat();
    assert_only_whole_commands_pass("cloudhsm_mgmt_util", OFFICER, &commands, &fillers, UNANSWERED);
}

#[test]
fn cloudhsm_cli_script_fails_if_it_is_cut_inside_a_command() {
    let commands = [
        "key generate-symmetric aes \\\n--label a \\\n--key-length-bytes 16 \\\n--session",
        "user list",
        "key \\\nlist \\\n\\\n--verbose",
    ];
    let login = "login --username alice --role crypto-user --password example_pwd";
    let tool = "cloudhsm-cli interactive";
    assert_only_whole_commands_pass(tool, login, &commands, &FILLERS, UNFINISHED);
}

#[test]
fn missing_confirmation_changes_nothing_but_the_status_and_error_of_strict() {
    let scratch = Scratch::new();
    scratch.write("token", "text");
    scratch.write("token.sig", keys::sign("rsa", b"text"));
    scratch.write("key.pub", keys::file("rsa.pub"));

    for line in [
        "createUser CU carol password1",
        "changePswd CU alice password1",
        "registerQuorumPubKey CO admin token token.sig key.pub",
        "setAttribute 6 134 1",
        "setMValue 3 2",
        "shareKey 6 4 0",
    ] {
        let script = format!("{OFFICER}\n{line}\n");
        let lenient = run(&scratch, "cloudhsm_mgmt_util", &script);
        assert_eq!((lenient.status(), lenient.stderr().as_str()), (0, ""), "{line}");

        let strict = run(&scratch, "--strict cloudhsm_mgmt_util", &script);
        let (name, _) = line.split_once(' ').unwrap();
        let stop =
            format!("kmu: stopping because line 2 failed (--strict): {name}: {UNANSWERED}\n");
        assert_eq!(strict.status(), 1, "{line}");
        assert!(strict.stderr().ends_with(&stop), "{}", strict.stderr());
        assert!(lenient.stdout().starts_with(&strict.stdout()), "{}", strict.stdout());
    }
}

#[test]
fn unreadable_line_does_not_answer_a_question() {
    let script = [OFFICER.as_bytes(), b"\nsetMValue 3 2\n\xff\nlistUsers\n"].concat();
    let finished = run(&Scratch::new(), "--strict cloudhsm_mgmt_util", script);
    assert_eq!(finished.status(), 1);
    assert!(finished.stderr().contains(UNANSWERED), "{}", finished.stderr());
}

#[test]
fn script_that_ends_at_a_recovery_question_fails_with_its_return_code() {
    let script = format!("{OFFICER}\ndeleteUser CU nobody\n");
    let finished = run(&Scratch::new(), "--strict cloudhsm_mgmt_util", script);
    assert_eq!(finished.status(), 1);
    assert!(finished.stderr().contains("(--strict): deleteUser: 0x"), "{}", finished.stderr());
}

#[test]
fn recording_that_ends_at_a_question_needs_no_answer_unless_strict() {
    let scratch = Scratch::new();
    let script = format!("{OFFICER}\nsetMValue 3 2\n");
    let record = |options| run(&scratch, &format!("{options} r.txt cloudhsm_mgmt_util"), &script);

    record("record").succeeded();
    record("record --check").succeeded();
    scratch.run(&["--strict", "replay", "r.txt"], "").succeeded();

    let checked = record("--strict record --check");
    assert_eq!(checked.status(), 1);
    assert!(checked.stdout().contains(UNANSWERED), "{}", checked.stdout());

    let recording = scratch.read("r.txt");
    let recorded = record("--strict record --force");
    assert_eq!(recorded.status(), 1);
    assert!(recorded.stderr().contains("was not replaced"), "{}", recorded.stderr());
    assert_eq!(scratch.read("r.txt"), recording);
}

#[test]
fn unfinished_command_causes_a_warning_and_does_not_run() {
    let script = "key generate-symmetric aes --label unfinished --key-length-bytes 16 \\\n";
    for (options, status) in [(&["--login"][..], 0), (&["--login", "--strict"], 1)] {
        let scratch = Scratch::new();
        let finished = scratch.run(&[options, &["cloudhsm-cli", "interactive"]].concat(), script);
        assert_eq!((finished.status(), finished.stdout().as_str()), (status, ""));
        assert_eq!(finished.stderr(), UNFINISHED);
        assert!(!scratch.run(&["cluster", "keys"], "").succeeded().contains("unfinished"));
    }
}

#[test]
fn ctrl_d_inside_a_command_does_not_fail_a_terminal_session() {
    let scratch = Scratch::new();

    let pty = scratch.on_terminal(&["--ephemeral", "--strict", "cloudhsm_mgmt_util"]);
    let mut pty = pty.with_prompt("aws-cloudhsm>");
    pty.enter(OFFICER).enter("setMValue 3 2").expect("(y/n)?").idle().send("\x04");
    assert!(pty.enter("quit").wait().success(), "{}", pty.screen());

    let pty = scratch.on_terminal(&["--ephemeral", "--strict", "cloudhsm-cli", "interactive"]);
    let mut pty = pty.with_prompt("> ");
    pty.enter("user list \\").expect("\n").prompt().idle().send("\x04");
    assert!(pty.wait().success(), "{}", pty.screen());
    assert!(!pty.output().contains("the script ends"), "{}", pty.screen());
}
