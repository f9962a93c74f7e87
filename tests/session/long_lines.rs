//! A line over the length limit is rejected without waiting for its end. No part of it runs or
//! answers a question, and the next line keeps its number.

use std::fs::File;
use std::io::{ErrorKind, Write};
use std::process::Stdio;

use crate::support::repl::Repl;
use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, Scratch, keys};

const LIMIT: usize = 65_536;
const TOO_LONG: &str = "the line is longer than 65536 bytes.";

#[test]
fn strict_mode_stops_without_reading_the_rest_of_the_line() {
    let scratch = Scratch::new();
    for mode in [
        &[][..],
        &["cloudhsm_mgmt_util"],
        &["cloudhsm-cli", "interactive"],
        &["scriptfile", "/dev/stdin"],
    ] {
        let mut child =
            scratch.spawn(&[&["--ephemeral", "--strict"], mode].concat(), Stdio::piped());
        // This is far more than a pipe holds, so the write fails only if kmu exits early.
        let written = child.stdin.take().unwrap().write_all(&vec![0; 100 * LIMIT]);
        assert_eq!(written.map_err(|error| error.kind()), Err(ErrorKind::BrokenPipe), "{mode:?}");

        let finished = Finished(child.wait_with_output().unwrap());
        let expected = format!("kmu: stopping because line 1 failed (--strict): {TOO_LONG}\n");
        assert_eq!((finished.status(), finished.stderr()), (1, expected), "{mode:?}");
    }
}

#[test]
fn error_is_printed_before_the_line_ends() {
    let scratch = Scratch::new();
    let mut repl = Repl::start(&scratch, &["--ephemeral"]);

    let response = repl.send_unterminated(&"x".repeat(LIMIT + 1));
    assert_eq!(response, format!("\n        Error: {TOO_LONG}\n"));
    assert_eq!(repl.send("exit\nloginStatus"), "\n        No user has logged-in\n");
    assert_eq!(repl.finish(), "");
}

/// Pads `text` with spaces to a length near the limit or well over it. The text comes first or last,
/// so that a test notices if either end of a rejected line takes effect.
fn padded(text: &str, rng: &mut Rng) -> String {
    let excess = if rng.one_in(3) { rng.below(100_000) } else { rng.below(5) };
    let width = LIMIT - 2 + excess as usize;
    let spaces = " ".repeat(width - text.len());
    if rng.one_in(2) { spaces + text } else { format!("{text}{spaces}") }
}

/// Runs kmu, and writes `input` to it in pieces of a randomly chosen size.
fn run_in_pieces(scratch: &Scratch, arguments: &[&str], input: &str, rng: &mut Rng) -> Finished {
    let mut child = scratch.spawn(arguments, Stdio::piped());
    let mut pipe = child.stdin.take().unwrap();
    let piece_length = *rng.pick(&[7, 1000, 8191, 8192, LIMIT, usize::MAX]);

    std::thread::scope(|scope| {
        scope.spawn(move || {
            for piece in input.as_bytes().chunks(piece_length) {
                pipe.write_all(piece).unwrap();
            }
        });
        Finished(child.wait_with_output().unwrap())
    })
}

#[test]
fn rejected_line_has_no_effect_and_the_next_line_keeps_its_number() {
    let mut rng = Rng::new(0);
    let (mut accepted, mut rejected) = (0, 0);
    for _ in 0..repetitions(20) {
        // A script file has only the commands. Its answers come from standard input.
        let is_script_file = rng.one_in(2);
        let mut script = Vec::new();
        let mut answers = Vec::new();
        let mut expected_labels = Vec::new();
        let mut expected_errors = String::new();

        for step in 0..6 {
            let label = format!("key-{step}");
            let generate = format!("genSymKey -t 31 -s 16 -l {label}");
            let is_answer = rng.one_in(2);
            let line = padded(if is_answer { "1" } else { &generate }, &mut rng);
            if line.len() <= LIMIT {
                expected_labels.push(label.clone());
                accepted += 1;
            } else {
                rejected += 1;
            }

            if is_answer {
                // The answer 1 makes the session key persistent.
                script.push(format!("{generate} -sess"));
                script.push(format!("setAttribute -o @{label} -a 1"));
            }
            if is_answer && is_script_file {
                answers.push(line);
            } else {
                script.push(line);
            }

            script.push(String::from("findKey -q"));
            expected_errors += &format!("kmu: line {}: findKey has no flag \"-q\"\n", script.len());
        }

        let scratch = Scratch::new();
        let line_end = *rng.pick(&["\n", "\r\n"]);
        let finished = if is_script_file {
            scratch.write("script", script.join(line_end));
            let arguments = ["--login", "scriptfile", "script"];
            run_in_pieces(&scratch, &arguments, &answers.join(line_end), &mut rng)
        } else {
            run_in_pieces(&scratch, &["--login"], &script.join(line_end), &mut rng)
        };
        assert_eq!((finished.status(), finished.stderr()), (0, expected_errors));

        let keys = scratch.run(&["cluster", "keys"], "").succeeded();
        let labels: Vec<_> = keys.split(' ').filter(|word| word.starts_with("key-")).collect();
        assert_eq!(labels, expected_labels);
    }
    assert!(accepted > 0 && rejected > 0);
}

#[test]
fn shell_line_does_not_receive_the_rest_of_a_rejected_answer() {
    let scratch = Scratch::new();
    scratch
        .write("script", "genSymKey -t 31 -s 16 -l a -sess\nsetAttribute -o 6 -a 1\nshell cat\n");
    let answer = format!("{}rest of the line\n", " ".repeat(2 * LIMIT));

    let arguments = ["--ephemeral", "--login", "--allow-shell", "scriptfile", "script"];
    let mut command = scratch.command(&arguments);
    command
        .env("PATH", "/usr/bin:/bin")
        .stdin(File::open(scratch.write("answer", answer)).unwrap());
    let finished = Finished(command.output().unwrap());

    assert_eq!(finished.stderr(), "");
    assert!(finished.succeeded().ends_with("\ncat\n"));
}

/// A replay feeds its shell one command at a time, and discards whatever the shell hasn't read.
#[test]
fn replay_runs_the_command_after_a_rejected_line() {
    let scratch = Scratch::new();
    for length in [LIMIT, 2 * LIMIT] {
        let spaces = " ".repeat(length);
        let recording =
            format!("Command:  findKey{spaces}-h\n\nCommand:  loginStatus\n\nCommand:  exit\n");
        scratch.write("recording", recording);

        let diff = scratch.run(&["replay", "recording"], "").stdout();
        assert!(diff.contains(TOO_LONG) && diff.contains("No user has logged-in"), "{diff}");
    }
}

const REGISTER_KEY: [&str; 4] = ["cluster", "register-key", "alice", "key.pem"];
const PASSWORD_TOO_LONG: &str = "kmu: the password is longer than 65536 bytes\n";

fn cluster_with_public_key_file() -> Scratch {
    let scratch = Scratch::new();
    scratch.run(&["cluster", "init"], "").succeeded();
    scratch.write("key.pem", keys::file("rsa.pub"));
    scratch
}

#[test]
fn endless_password_is_rejected_before_any_login() {
    let scratch = cluster_with_public_key_file();
    let before = scratch.run(&["cluster", "show"], "").succeeded();

    let mut child = scratch.spawn(&REGISTER_KEY, Stdio::piped());
    let written = child.stdin.take().unwrap().write_all(&vec![0; 100 * LIMIT]);
    assert_eq!(written.map_err(|error| error.kind()), Err(ErrorKind::BrokenPipe));

    let finished = Finished(child.wait_with_output().unwrap());
    assert_eq!((finished.status(), finished.stderr().as_str()), (1, PASSWORD_TOO_LONG));
    assert_eq!(scratch.run(&["cluster", "show"], "").succeeded(), before);
}

/// The limit counts bytes of UTF-8, without the line ending or a byte-order mark.
#[test]
fn piped_password_has_the_same_limit_as_a_line() {
    let scratch = cluster_with_public_key_file();
    let mut rng = Rng::new(0);
    for length in LIMIT - 1..LIMIT + 5 {
        for _ in 0..repetitions(6) {
            let last = *rng.pick(&["x", "\u{e9}", "\u{1f511}"]);
            let line_end = *rng.pick(&["", "\n", "\r\n", "\r", "\nexample_pwd\n"]);
            let text = ["x".repeat(length - last.len()).as_str(), last, line_end].concat();
            let marked = format!("\u{feff}{text}");
            let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let encodings = [text.into_bytes(), marked.into_bytes(), utf16];

            let input = File::open(scratch.write("password", rng.pick(&encodings))).unwrap();
            let finished = Finished(scratch.command(&REGISTER_KEY).stdin(input).output().unwrap());
            let errors = finished.stderr();
            assert_eq!(finished.status(), 1, "{errors}");
            if length > LIMIT {
                assert_eq!(errors, PASSWORD_TOO_LONG, "{length} {last} {line_end:?}");
            } else {
                assert!(errors.contains("HSM Error"), "{length} {last} {line_end:?}: {errors}");
            }
        }
    }
}
