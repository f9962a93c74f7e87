//! Tests of `kmu run` and `kmu sweep`, which run the user's own script.
#![allow(clippy::unwrap_used, clippy::panic)]

mod changes;
mod clients;
mod cloudhsm_cli;
mod copy;
mod environment;
mod explanations;
mod faults;
mod originals;
mod pkcs11;
mod processes;
mod report;
mod sweep;
mod trials;
mod varying;

use kmu_test_support::{Finished, LOGIN, Scratch};
use serde_json::Value;

/// The keys that the scripts start with: a pair with the handles 6 and 7, and an AES key, 8.
const SETUP: &str = "genECCKeyPair -i 2 -l v1\ngenSymKey -t 31 -s 32 -l backup\n";

/// Lets a script run `cloudhsm-cli` commands as a crypto user.
const CREDENTIALS: &str = "export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=example_user:example_pwd";

#[test]
fn child_processes_report_output_and_failures() {
    kmu_test_support::child::self_test(&[pkcs11::PROGRAMS]);
}

/// A scratch directory with `keys.txt`, an empty `tmp`, and a `script` that runs `body`. The script
/// can call `hsm COMMAND…` to run a command, `must COMMAND…` to exit if it fails, and `once` to exit
/// if an earlier run in the same directory has changed the keys.
fn scratch_with(body: &str) -> Scratch {
    let scratch = Scratch::new();
    std::fs::create_dir(scratch.path("tmp")).unwrap();
    scratch.write("keys.txt", SETUP);
    write_script(&scratch, body);
    scratch
}

fn write_script(scratch: &Scratch, body: &str) {
    let must = r#"must() { out=$(hsm "$@") || exit 1; case $out in *"returned: 0x"[1-9a-f]*) exit 1; esac; }"#;
    let hsm = format!(r#"hsm() {{ key_mgmt_util singlecmd {LOGIN} "$@"; }}"#);
    let once = r#"once() { now=$(kmu cluster keys); mkdir -p "once/$(echo "$now" | cksum)"; [ $(ls once | wc -l) = 1 ] || exit 1; }"#;
    scratch.write_script("script", &format!("#!/bin/sh\n{hsm}\n{must}\n{once}\n{body}\n"));
}

fn command(scratch: &Scratch, arguments: &[&str]) -> std::process::Command {
    let mut kmu = scratch.command(arguments);
    kmu.env("TMPDIR", scratch.path("tmp")).env("PATH", "/usr/bin:/bin");
    kmu
}

/// Runs kmu, and checks that it leaves no temporary file behind.
fn kmu(scratch: &Scratch, arguments: &[&str]) -> Finished {
    let finished = Finished(command(scratch, arguments).output().unwrap());
    assert_eq!(temporary_files(scratch), 0, "{}", finished.stderr());
    finished
}

fn temporary_files(scratch: &Scratch) -> usize {
    std::fs::read_dir(scratch.path("tmp")).unwrap().count()
}

/// Runs `script` with a subcommand, after the setup script.
fn on_script(scratch: &Scratch, subcommand: &str, options: &[&str]) -> Finished {
    kmu(scratch, &[&[subcommand, "--setup", "keys.txt"], options, &["--", "./script"]].concat())
}

/// The JSON report of `kmu run` for `script`.
fn report(scratch: &Scratch, options: &[&str]) -> Value {
    let options = [options, &["--output", "json", "--report", "report.json"]].concat();
    let finished = on_script(scratch, "run", &options);
    assert!(finished.status() < 125, "{}", finished.stderr());
    serde_json::from_str(&scratch.read("report.json")).unwrap()
}

/// The command and result of each call in a report, except for successful logins.
fn results(report: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    for call in report["requests"].as_array().unwrap() {
        let (command, result) =
            (call["command"].as_str().unwrap(), call["result"].as_str().unwrap());
        if !(command.starts_with("loginHSM") && result == "ok") {
            lines.push(format!("{command}: {result}"));
        }
    }
    lines
}

/// Waits until `file` has a whole line, and returns it.
fn wait_for(scratch: &Scratch, file: &str) -> String {
    for _ in 0..6000 {
        match std::fs::read_to_string(scratch.path(file)) {
            Ok(text) if text.ends_with('\n') => return text.trim().to_owned(),
            _ => std::thread::sleep(std::time::Duration::from_millis(10)),
        }
    }
    panic!("{file} never appeared");
}
