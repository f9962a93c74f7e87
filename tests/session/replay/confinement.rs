//! Tests that a replay can't read or write files outside its own directory.
//!
//! Some of the tests generate random recordings. Set `REPLAY_SEED` to choose their seed.

use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, LOGIN, Scratch};

const OUTSIDE: &str = "is outside the replay's directory";

/// The different ways to write one tool's commands in a recording.
struct ToolSyntax {
    /// The prefixes that mark a line of a recording as a command: a prompt, or `# before:` for a
    /// setup command that runs before the recorded session.
    command_prefixes: &'static [&'static str],
    /// Prompts that may be pasted along with a command, and that kmu strips before running it.
    pasted: &'static [&'static str],
    /// Commands that write a file. `FILE` is a placeholder for its path.
    commands: &'static [&'static str],
    /// The tool's exit command, as the last line of a recording.
    end: &'static str,
}

const TOOLS: [ToolSyntax; 2] = [
    ToolSyntax {
        command_prefixes: &["# before: ", "Command:  ", "\tCommand: "],
        pasted: &["", "Command: ", " Command:\t", "Command:   ", "\tCommand: "],
        commands: &["getAttribute -o 6 -a 3 -out FILE", "getCert -f FILE -s 4"],
        end: "Command:  exit",
    },
    ToolSyntax {
        command_prefixes: &["# before: cloudhsm_mgmt_util ", "aws-cloudhsm>", "server0>"],
        pasted: &["", "aws-cloudhsm>", " aws-cloudhsm > ", "cloudmgmt>", "server 1>"],
        commands: &["getAttribute 6 3 FILE", "getAttr 6 3 FILE", "getKeyInfo 6 FILE"],
        end: "aws-cloudhsm>quit",
    },
];

/// Replays `lines` after generating a key and logging in to both tools.
///
/// The replay runs in a new directory under `TMPDIR`, which is set to a subdirectory of `scratch`.
/// If a bug lets a path such as `../x` through, the file still lands in `scratch`.
fn replay(scratch: &Scratch, lines: &str) -> Finished {
    let setup = format!(
        "# before: {LOGIN}\n# before: genSymKey -t 31 -s 32 -l key\n\
         # before: cloudhsm_mgmt_util loginHSM CU example_user example_pwd\n"
    );
    scratch.write("s.txt", setup + lines + "\n");
    std::fs::create_dir_all(scratch.path("tmp")).unwrap();
    let mut command = scratch.command(&["replay", "s.txt"]);
    Finished(command.env("TMPDIR", scratch.path("tmp")).output().unwrap())
}

#[test]
fn replay_cannot_write_outside_its_directory_with_any_command_syntax() {
    let scratch = Scratch::new();
    let mut rng = Rng::from_environment("REPLAY_SEED", 1);
    let absolute = scratch.path("outside").display().to_string();
    let mut cases = 0;
    for _ in 0..repetitions(1) {
        for tool in &TOOLS {
            for prefix in tool.command_prefixes {
                for pasted in tool.pasted {
                    let path = *rng.pick(&[&absolute, "../../outside", "./../../outside"]);
                    let quote = rng.pick(&["", "'", "\""]);
                    let file = format!("{quote}{path}{quote}");
                    let command = rng.pick(tool.commands).replace("FILE", &file);
                    let lines = format!("{prefix}{pasted}{command}\n{}", tool.end);
                    let finished = replay(&scratch, &lines);
                    assert!(!scratch.path("outside").exists(), "{lines}");
                    let errors = finished.stderr();
                    assert!(
                        finished.status() == 2 && errors.contains(OUTSIDE),
                        "{lines}: {errors}"
                    );
                    cases += 1;
                }
            }
        }
    }
    assert!(cases >= 30, "{cases}");
}

#[test]
fn replay_rejects_approval_or_2fa_files_outside_its_working_directory() {
    let scratch = Scratch::new();
    for lines in [
        "# file: t Token File Path = ../../outside;\naws-cloudhsm>approveToken t",
        "aws-cloudhsm>loginHSM CO admin admin_pwd -2fa f\nEnter filename:../../outside",
        "aws-cloudhsm>loginHSM CO admin -hpswd -2fa ../../outside",
    ] {
        let errors = replay(&scratch, &format!("{lines}\naws-cloudhsm>quit")).stderr();
        assert!(errors.contains(OUTSIDE), "{lines}: {errors}");
    }
}

/// A replay checks only the declared file arguments, so the tool must not use any other word.
#[test]
fn misplaced_2fa_flag_names_no_file() {
    let scratch = Scratch::new();
    for line in ["loginHSM CO -2fa data", "loginHSM CO admin -2fa data"] {
        let printed = scratch.run(&["--ephemeral", "cloudhsm_mgmt_util"], format!("{line}\n"));
        assert!(printed.stdout().contains("loginHSM failed"), "{line}");
        assert!(!scratch.path("data").exists(), "{line}");
    }
}

#[test]
fn password_with_a_line_break_is_rejected() {
    let lines = "# cluster: [[user]]\n# cluster: name = 'example_user'\n# cluster: type = 'CU'\n\
                 # cluster: password = \"example\\rpwd\"\n\
                 Command:  loginHSM -u CU -s example_user -p ********\nCommand:  exit\n";
    let (status, _, errors) = super::replayed(&Scratch::new(), lines);
    assert!(status == 2 && errors.contains("line break"), "{errors}");
}

#[test]
fn labels_and_passwords_are_not_mistaken_for_paths() {
    let lines = "# before: cloudhsm_mgmt_util setAttribute 6 3 /label\n\
                 # before: cloudhsm_mgmt_util changePswd CU example_user /password\n\
                 Command:  exit";
    replay(&Scratch::new(), lines).succeeded();
}

#[test]
fn input_file_may_link_to_a_file_next_to_the_recordings_target() {
    let scratch = Scratch::new();
    scratch.shell("mkdir source links other; echo a > source/f; echo a > other/f");
    scratch.write("source/s.txt", "# copy: f\nCommand:  exit\n$ cat f\na\n");
    for (directory, status) in [("source", 0), ("other", 2)] {
        scratch.shell(&format!("ln -sf ../source/s.txt ../{directory}/f links"));
        assert_eq!(scratch.run(&["replay", "links"], "").status(), status);
    }
}
