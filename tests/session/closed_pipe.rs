//! Output to a closed pipe, as in `kmu | head`.

use std::fs::File;

use crate::support::{Finished, LOGIN, Scratch};

/// Runs kmu with the arguments in `line`. Its stdout is a pipe whose read end is already closed.
fn run_with_closed_stdout(scratch: &Scratch, line: &str, input: &str) -> Finished {
    let (reader, writer) = std::io::pipe().unwrap();
    // Close the read end, then write until a write fails. A child process of another test may
    // briefly hold an inherited copy, which keeps the pipe open.
    drop(reader);
    let mut probe = writer.try_clone().unwrap();
    while std::io::Write::write_all(&mut probe, b"x").is_ok() {}
    let input = File::open(scratch.write("input", input)).unwrap();
    let arguments: Vec<_> = line.split_whitespace().collect();
    Finished(scratch.command(&arguments).stdin(input).stdout(writer).output().unwrap())
}

#[test]
fn script_runs_to_completion_with_stdout_closed() {
    let script = format!("{LOGIN}\nlistUsers\ngenSymKey -t 31 -s 32 -l wanted\n");
    for line in ["", "--output json", "scriptfile input", "record session.txt"] {
        let scratch = Scratch::new();
        let finished = run_with_closed_stdout(&scratch, line, &script);
        assert_eq!((finished.status(), finished.stderr()), (0, String::new()), "{line}");
        assert!(scratch.run(&["cluster", "keys"], "").stdout().contains("wanted"), "{line}");
    }
}

#[test]
fn closed_stdout_does_not_change_the_exit_status() {
    let scratch = Scratch::new();
    scratch.run(&["--ephemeral", "record", "good.txt"], LOGIN).succeeded();
    scratch.write("bad.txt", scratch.read("good.txt").replace("0x00 :", "0xa3 :"));
    scratch.write("todo.txt", format!("{LOGIN}\ngenDSAKeyPair -m 2048 -l x\n"));
    for (line, status) in [
        ("replay good.txt", 0),
        ("replay good.txt bad.txt", 1),
        ("singlecmd loginHSM -u CU -s alice -p wrong_pwd findKey", 255),
        ("singlecmd findKey -x", 2),
        ("cloudhsm-cli user list", 0),
        ("cloudhsm-cli key list", 1),
        ("translate todo.txt", 1),
        ("cluster show", 0),
        ("man", 0),
    ] {
        assert_eq!(scratch.run(&line.split(' ').collect::<Vec<_>>(), "").status(), status);
        assert_eq!(run_with_closed_stdout(&scratch, line, "").status(), status, "{line}");
    }
}

#[test]
fn script_is_aborted_100000_lines_after_stdout_closes() {
    let scratch = Scratch::new();
    for line in ["--ephemeral", "--ephemeral scriptfile input"] {
        let lines = |count| format!("listUsers{}", "\n".repeat(count));
        assert_eq!(run_with_closed_stdout(&scratch, line, &lines(100_000)).status(), 0, "{line}");
        let finished = run_with_closed_stdout(&scratch, line, &lines(100_010));
        assert_eq!(finished.status(), 1, "{line}");
        assert!(finished.stderr().contains("100000 lines after standard output was closed"));
    }
}

#[test]
fn strict_mode_stops_at_a_broken_pipe() {
    let scratch = Scratch::new();
    let script = format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l unwanted\n");
    let finished = run_with_closed_stdout(&scratch, "--strict", &script);
    assert_eq!(finished.status(), 1);
    assert!(finished.stderr().contains("Broken pipe"), "{}", finished.stderr());
    assert!(!scratch.run(&["cluster", "keys"], "").stdout().contains("unwanted"));
}
