//! Tests that an interrupted `kmu record` never leaves a partial recording that `kmu replay`
//! accepts.

use std::io::Write;
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};

use super::{SESSION, record, replayed};
use crate::support::repl::Repl;
use crate::support::rng::{Rng, repetitions};
use crate::support::{LOGIN, Scratch};

const RECORD: [&str; 6] = ["--ephemeral", "--login", "--strict", "record", "--force", "s.txt"];

const LINES: [&str; 6] = [
    "genSymKey -t 31 -s 32 -l k",
    "genECCKeyPair -i 2 -l pair",
    "findKey",
    "help",
    "# a comment",
    "",
];

/// A way to interrupt `kmu record` before it finishes its script.
#[derive(Clone, Copy, Debug)]
enum Interruption {
    SignalWhileWaiting(Signal),
    SignalWhileRunning(Signal),
    StrictStop,
    FullDisk,
    ClosedOutput,
}

impl Interruption {
    /// Runs `kmu record` on `lines`, and interrupts it in the way that `self` describes.
    ///
    /// `count` is the number of lines to send before the interruption. For `Self::FullDisk`, it is
    /// the file size limit in blocks instead. `Self::ClosedOutput` always interrupts at the start.
    fn record(self, scratch: &Scratch, lines: &[&str], count: usize) {
        let script = |lines: &[&str]| lines.iter().flat_map(|it| [it, "\n"]).collect::<String>();
        let (start, rest) = (script(&lines[..count]), script(&lines[count..]));
        match self {
            Self::SignalWhileWaiting(signal) => {
                let mut session = Repl::start(scratch, &RECORD);
                lines[..count].iter().for_each(|line| drop(session.send(line)));
                kill_process(Pid::from_raw(session.id() as i32).unwrap(), signal).unwrap();
            }
            Self::SignalWhileRunning(signal) => {
                let mut child = scratch.spawn(&RECORD, Stdio::null());
                let mut input = child.stdin.take().unwrap();
                std::io::Read::read_exact(child.stdout.as_mut().unwrap(), &mut [0]).unwrap();
                input.write_all(start.as_bytes()).unwrap();
                kill_process(Pid::from_child(&child), signal).unwrap();
                child.wait_with_output().unwrap();
            }
            Self::StrictStop => {
                assert_eq!(scratch.run(&RECORD, start + "deleteKey -k 99\n" + &rest).status(), 1);
            }
            Self::FullDisk => {
                scratch.write("script", start + &rest);
                scratch.link("kmu");
                scratch.shell(&format!("ulimit -f {count}; ./kmu {} < script", RECORD.join(" ")));
            }
            Self::ClosedOutput => {
                let mut child = scratch.spawn(&RECORD, Stdio::null());
                drop(child.stdout.take());
                // kmu may already have exited.
                let _ = child.stdin.take().unwrap().write_all((start + &rest).as_bytes());
                child.wait().unwrap();
            }
        }
    }
}

#[test]
fn replay_never_accepts_a_partial_recording_from_an_interrupted_session() {
    use Interruption::*;
    let mut rng = Rng::from_environment("REPLAY_SEED", 3);
    for round in 0..repetitions(20) {
        let mut lines: Vec<_> = (0..1 + rng.below(6)).map(|_| *rng.pick(&LINES)).collect();
        lines.push("listUsers");
        let count = rng.below(lines.len() as u64) as usize;
        let signal = *rng.pick(&[Signal::KILL, Signal::TERM]);
        let interruptions = [
            SignalWhileWaiting(signal),
            SignalWhileRunning(signal),
            StrictStop,
            FullDisk,
            ClosedOutput,
        ];
        let interruption = interruptions[round as usize % interruptions.len()];
        let previous = [None, Some(SESSION), Some(""), None][round as usize / 5 % 4];

        let scratch = Scratch::new();
        scratch.run(&RECORD, lines.join("\n")).succeeded();
        let whole = scratch.read("s.txt");
        std::fs::remove_file(scratch.path("s.txt")).unwrap();
        previous.into_iter().for_each(|text| drop(scratch.write("s.txt", text)));

        interruption.record(&scratch, &lines, count);
        let left = std::fs::read_to_string(scratch.path("s.txt")).unwrap_or_default();
        let case = format!("{interruption:?} after {count} of {lines:?}:\n{left}");
        if previous == Some(SESSION) {
            assert!(left == whole || left == SESSION, "{case}");
        } else if left != whole {
            for arguments in [&["replay", "s.txt"][..], &["replay", "--bless", "s.txt"]] {
                assert_eq!(scratch.run(arguments, "").status(), 2, "{case}");
            }
        }
    }
}

#[test]
fn recording_written_to_a_pipe_is_rejected_if_truncated() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    let through_pipe = |script: &str| {
        scratch.write("script", script);
        let command = "./kmu --ephemeral --login --strict record /dev/fd/3 < script 3>&1 >&2 | cat";
        String::from_utf8(scratch.shell(command).stdout).unwrap()
    };
    let whole = through_pipe("findKey\nlistUsers\n");
    assert_eq!(replayed(&scratch, &whole), (0, "ok    s.txt\n".into(), String::new()));
    let fragment = &whole[..whole.find("\nCommand:  listUsers").unwrap()];
    for text in [fragment, &through_pipe("deleteKey -k 99\nlistUsers\n")] {
        let (status, _, errors) = replayed(&scratch, text);
        assert!(status == 2 && errors.contains("kmu record was interrupted"), "{errors}");
    }
}

#[test]
fn replay_rejects_a_recording_that_ends_in_nul_bytes_as_incomplete() {
    let (status, _, errors) = replayed(&Scratch::new(), format!("{SESSION}\0\0\0"));
    assert!(status == 2 && errors.contains("line 6: kmu record was interrupted"), "{errors}");
}

#[test]
fn recording_can_be_replayed_even_if_the_session_was_killed() {
    let scratch = Scratch::new();
    let mut terminal = scratch.on_plain_terminal("dumb", &RECORD);
    terminal.enter("genSymKey -t 31 -s 32 -l k").enter("findKye").prompt();
    terminal.kill(Signal::KILL).wait();
    assert!(scratch.read("s.txt").contains("Key Handle: 6"));
    let replay = scratch.run(&["replay", "s.txt"], "");
    assert_eq!(replay.succeeded(), "ok    s.txt\n");
    assert!(replay.stderr().contains("left out a line"), "{}", replay.stderr());
}

#[test]
fn empty_session_does_not_overwrite_an_existing_recording() {
    let scratch = Scratch::new();
    scratch.write("s.txt", SESSION);
    let mgmt_util = ["--ephemeral", "record", "--force", "s.txt", "cloudhsm_mgmt_util"];
    for (arguments, script) in [
        (&RECORD[..], ""),
        (&RECORD, "\n  \n"),
        (&RECORD, "# a comment\nexit\nfindKey\n"),
        (&RECORD, " quit\n"),
        (&mgmt_util, "exit\nmistyped\nquit\n"),
    ] {
        let finished = scratch.run(arguments, script);
        finished.succeeded();
        assert!(finished.stderr().contains("was not replaced"), "{}", finished.stderr());
        assert_eq!(scratch.read("s.txt"), SESSION, "{script:?}");
    }
}

/// Both `record` and `replay` must warn.
#[test]
fn each_line_left_out_of_a_recording_causes_a_warning() {
    let scratch = Scratch::new();
    let script =
        [LOGIN.as_bytes(), b"\nfindKye\nfindKey\nf\0i\0\n\xff\nlogoutHSM password\n"].concat();
    let errors = scratch.run(&["--ephemeral", "record", "s.txt"], script).stderr();
    assert_eq!(errors.matches("left out of the recording").count(), 4, "{errors}");
    let (status, _, errors) = replayed(&scratch, scratch.read("s.txt"));
    assert_eq!((status, errors.matches("left out a line").count()), (0, 4), "{errors}");
}

#[test]
fn key_labels_in_recorded_output_are_not_mistaken_for_commands() {
    let scratch = Scratch::new();
    let labels = [
        "server0>listUsers", "aws-cloudhsm>", "cloudmgmt>quit", "Command: exit", " # fault: x",
        "$ ls", "\\", "<<<<<<< ours", "=======", ">>>>>>> theirs",
    ];
    let lines = labels.iter().zip(6..).map(|(label, handle)| {
        format!("genSymKey -t 31 -s 32 -l '{label}'\ngetAttribute -o {handle} -a 3 -out f\n")
    });
    let recording = record(&scratch, &[], &lines.collect::<String>());
    assert_eq!(replayed(&scratch, &recording), (0, "ok    s.txt\n".into(), String::new()));
    // Change the commands to read another attribute, so that the labels in the recorded output no
    // longer match. `--bless` must update those lines, even though they look like commands or merge
    // conflict markers.
    scratch.write("s.txt", recording.replace("-a 3", "-a 0"));
    scratch.run(&["replay", "--bless", "s.txt"], "").succeeded();
}

#[test]
fn replaying_millions_of_empty_lines_needs_little_memory() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    let empty = "\n".repeat(2_100_000);
    for (text, status) in [(format!("{SESSION}{empty}"), 0), (format!("{empty}{SESSION}"), 2)] {
        scratch.write("s.txt", text);
        // macOS can't limit the address space, so the replay runs even if `ulimit` fails.
        let output = scratch.shell("ulimit -v 600000; ./kmu replay s.txt");
        assert_eq!(output.status.code(), Some(status), "{output:?}");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(errors.contains("more than 2000000 lines"), status == 2, "{errors}");
    }
}
