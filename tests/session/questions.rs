//! The questions that commands declare, and lines that are read as invalid answers to them.

use kmu::tools::cloudhsm_mgmt_util::commands::{Lookup, find};
use kmu::tools::common::question::Question;

use crate::support::rng::{Rng, repetitions};
use crate::support::{LOGIN, Scratch};

const OFFICER: &str = "loginHSM CO admin admin_pwd";
const WARNING: &str = "a line is read as an invalid answer and doesn't run";

fn run(options: &[&str], lines: &str) -> (i32, String, String) {
    let arguments = [options, &["--ephemeral", "cloudhsm_mgmt_util"]].concat();
    let finished = Scratch::new().run(&arguments, format!("{OFFICER}\n{lines}\n"));
    (finished.status(), finished.stdout(), finished.stderr())
}

#[test]
fn commands_ask_for_confirmation_only_if_they_declare_it() {
    for line in [
        "createUser CU carol password1",
        "changePswd CU alice password1",
        "deleteUser CU bob",
        "unlockUser alice",
        "setAttribute 6 3 x",
        "setMValue 3 2",
        "shareKey 6 4 1",
        "listUsers",
    ] {
        let words: Vec<_> = line.split(' ').collect();
        let Lookup::Command(command) = find(words[0]) else { panic!("{line}") };
        let printed = run(&[], line).1;
        let asked = printed.lines().filter_map(Question::find_in).map(|(question, _)| question);
        assert_eq!(Vec::from_iter(asked), command.questions_for(&words[1..]), "{line}");
    }
}

#[test]
fn command_that_is_read_as_an_answer_causes_a_warning_and_stops_strict() {
    for line in ["createUser CU dave password2", "listU", "lsitUsers", "aws-cloudhsm>quit"] {
        for (asking, answer) in [("createUser CU carol password1", "y"), ("deleteUser CU x", "I")] {
            let lines = format!("{asking}\n{line}\n{answer}");
            let (status, _, errors) = run(&[], &lines);
            assert!(status == 0 && errors.contains(WARNING), "{lines}: {errors}");
            assert!(!errors.contains("password2"), "{errors}");
            let (status, printed, errors) = run(&["--strict"], &lines);
            assert!(status == 1 && errors.contains(WARNING), "{lines}: {errors}");
            assert!(!printed.contains("Creating User"), "{printed}");
        }
    }
    assert_eq!(run(&["--strict"], "setMValue 3 2\nlistUsers\nn").0, 1);
}

#[test]
fn blank_line_comment_or_mistyped_answer_does_not_stop_strict() {
    let (status, printed, errors) =
        run(&["--strict"], "createUser CU carol password1\n\n# Confirm it\nyes\nY\ny");
    assert_eq!((status, errors.as_str()), (0, ""));
    assert!(printed.contains("createUser success"), "{printed}");
}

#[test]
fn command_that_is_read_as_an_attribute_value_causes_a_warning() {
    let lines = format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l x\nsetAttribute -o 6 -a 1\nfindKey\n");
    let finished = Scratch::new().run(&["--ephemeral", "--strict"], lines);
    assert!(finished.status() == 1 && finished.stderr().contains(WARNING), "{}", finished.stderr());
}

#[test]
fn command_in_place_of_the_signed_file_fails_a_check_but_a_file_name_does_not() {
    for (answer, is_command) in [
        ("listUsers", true),
        ("deleteUser CU bob", true),
        ("lsitUsers", true),
        ("aws-cloudhsm>quit", true),
        ("info", false),
        ("missing.json", false),
        ("signed", false),
        ("", false),
    ] {
        let scratch = Scratch::new();
        let script = format!("{OFFICER}\ncreateUser CO carol password1 -2fa info\ny\n{answer}\n");
        let record = |option| {
            scratch.run(&["--ephemeral", "record", option, "g.txt", "cloudhsm_mgmt_util"], &script)
        };

        let recorded = record("--force");
        assert_eq!(
            (recorded.status(), recorded.stderr().contains(WARNING)),
            (0, is_command),
            "{answer}"
        );
        assert_eq!(record("--check").status(), i32::from(is_command), "{answer}");
    }
}

#[test]
fn comments_before_a_boolean_answer_have_no_effect_under_strict() {
    let command = "genSymKey -t 31 -s 32 -l k -sess\nsetAttribute -o 6 -a 1\n";
    let record = |filler: &str| {
        let scratch = Scratch::new();
        let arguments = ["--ephemeral", "--login", "--strict", "record", "r.txt"];
        let printed = scratch.run(&arguments, format!("{command}{filler}1\n$ keys\n")).succeeded();
        scratch.run(&["replay", "r.txt"], "").succeeded();
        printed
    };

    let expected = record("");
    let mut rng = Rng::new(0);
    for _ in 0..repetitions(4) {
        let lines = ["\n", "#\n", "#0\n", "\t# Keep it.\r\n"];
        let filler: String = (0..4).map(|_| *rng.pick(&lines)).collect();
        assert_eq!(record(&filler), expected, "{filler:?}");
    }

    // The real tool takes the comment for the answer.
    let printed = Scratch::new().session(&format!("{command}# Keep it.\n1"));
    assert!(printed.contains("Cfm3SetAttribute returned: 0x32"), "{printed}");
}
