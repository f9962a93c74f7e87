//! How `kmu run` and `kmu sweep` start, signal and end a program.

use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::Stdio;

use kmu_test_support::{Finished, Scratch, with_default_signals};

use crate::{command, kmu, scratch_with, temporary_files, wait_for};

/// Runs kmu outside any terminal's foreground, and signals it once the program has written `started`.
pub fn interrupted(scratch: &Scratch, arguments: &[&str], signal: &str) -> Finished {
    let mut kmu = command(scratch, arguments);
    with_default_signals(&mut kmu).process_group(0).stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = kmu.spawn().unwrap();
    wait_for(scratch, "started");
    scratch.shell(&format!("kill -{signal} {}", child.id()));
    let finished = Finished(child.wait_with_output().unwrap());
    assert_eq!(temporary_files(scratch), 0);
    finished
}

#[test]
fn signals_reach_the_program_and_leave_a_saved_report_unchanged() {
    for (signal, code) in [
        ("TERM", Some(143)),
        ("HUP", Some(129)),
        ("ALRM", Some(142)),
        ("QUIT", Some(131)),
        ("INT", None),
    ] {
        let scratch = scratch_with("ulimit -c 0; echo > started; exec sleep 600");
        scratch.write("report", "saved");
        let finished = interrupted(&scratch, &["run", "--report", "report", "./script"], signal);
        assert_eq!(finished.0.status.code(), code);
        let end = format!(
            "The program was killed by SIG{signal}.\nkmu: the program was interrupted, so report is unchanged\n"
        );
        assert!(finished.stderr().ends_with(&end), "{}", finished.stderr());
        assert_eq!(scratch.read("report"), "saved");
    }
}

#[test]
fn program_that_handles_a_signal_decides_the_status() {
    for (status, is_kept) in [(0, false), (130, true)] {
        let scratch = scratch_with(&format!(
            "trap 'exit {status}' INT; echo > started; while :; do sleep 0.1; done"
        ));
        scratch.write("report", "saved");
        let finished = interrupted(&scratch, &["run", "--report", "report", "./script"], "INT");
        assert_eq!((finished.status(), scratch.read("report") == "saved"), (status, is_kept));
    }
}

#[test]
fn interrupted_sweep_lets_traps_run_and_kills_what_remains() {
    let scratch = scratch_with(
        "cd; trap 'echo > cleaned' TERM; (trap '' TERM; echo > started; exec sleep 6000) > pipe & wait",
    );
    scratch.shell("mkfifo pipe");
    let pipe = scratch.path("pipe");
    let reader = std::thread::spawn(|| std::fs::read(pipe));
    let finished = interrupted(&scratch, &["sweep", "./script"], "INT");
    assert_eq!(finished.0.status.signal(), Some(libc::SIGINT));
    // The pipe ends only when the background process is gone.
    assert_eq!(reader.join().unwrap().unwrap(), b"");
    assert_eq!(scratch.read("cleaned"), "\n");
}

#[test]
fn sweep_ends_background_processes_before_a_rerun() {
    let scratch = scratch_with(
        "if [ -e ready ]; then [ -e ended ] || hsm deleteKey -k 8; exit; fi
        cloudhsm-cli user list && exit
        (trap ': > ended' TERM; sleep 600 & : > ready; wait) &
        until [ -e ready ]; do sleep 0.05; done; exit 1",
    );
    kmu(&scratch, &["sweep", "--setup", "keys.txt", "./script"]).succeeded();
}

#[test]
#[cfg(target_os = "linux")]
fn sweep_ends_a_command_that_starts_its_own_process_group() {
    let scratch = scratch_with(
        r#"cd "$(dirname "$0")"
        timeout 600 sh -c 'trap ": > ended" TERM; sleep 600 & echo > started; wait'; exit"#,
    );
    interrupted(&scratch, &["sweep", "./script"], "TERM");
    assert!(scratch.path("ended").exists());
}

#[test]
#[cfg(target_os = "linux")]
fn program_of_a_sweep_leads_its_own_session() {
    let scratch = scratch_with("cloudhsm-cli user list; [ $(cut -d' ' -f6 /proc/$$/stat) = $$ ]");
    kmu(&scratch, &["sweep", "./script"]).succeeded();
}

#[test]
fn script_without_an_interpreter_line_runs_even_with_an_empty_tmpdir() {
    let scratch = scratch_with("");
    scratch.write_script("script", "cloudhsm-cli user list && [ \"$1\" = 'a b' ]\n");
    for subcommand in ["run", "sweep"] {
        let mut kmu = command(&scratch, &[subcommand, "./script", "a b"]);
        Finished(kmu.env("TMPDIR", "").output().unwrap()).succeeded();
    }
}

#[test]
#[ignore = "needs strace"]
fn early_return_from_waitid_makes_kmu_sleep_between_polls() {
    let scratch = scratch_with("until grep -q nanosleep calls; do :; done");
    let mut strace = scratch.program("timeout");
    strace.args(["60", "strace", "-f", "-o", "calls", "-e", "trace=waitid,/nanosleep"]);
    strace.args(["-e", "inject=waitid:retval=0:when=1"]).arg(kmu_test_support::kmu());
    Finished(strace.args(["run", "./script"]).output().unwrap()).succeeded();
}
