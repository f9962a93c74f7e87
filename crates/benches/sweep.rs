//! What `kmu sweep` adds to each run: `cargo bench --profile dist -p kmu-benches --bench sweep`.
//!
//! It sweeps a script, runs that script as often without a sweep, and compares the difference with
//! the time of one `singlecmd`.
#![allow(missing_docs, clippy::unwrap_used)]

use std::process::{Command, Stdio};
use std::time::Instant;

const ROUNDS: usize = 9;

/// The commands after the login. The script ignores their failures, so no run is repeated.
const COMMANDS: usize = 10;

/// Two runs without a fault, three for the login, and two for each command.
const RUNS: usize = 2 + 3 + 2 * COMMANDS;

const LOGIN: &str = "loginHSM -u CU -s example_user -p example_pwd";

fn main() {
    let kmu = kmu_benches::program();
    let scratch = tempfile::tempdir().unwrap();
    let commands = scratch.path().join("commands");
    std::fs::write(&commands, format!("{LOGIN}\n{}exit\n", "listUsers\n".repeat(COMMANDS)))
        .unwrap();
    let script = ["scriptfile", commands.to_str().unwrap()];
    let single: Vec<_> =
        ["singlecmd"].into_iter().chain(LOGIN.split(' ')).chain(["findKey"]).collect();
    // Runs kmu `times` times, and returns the milliseconds for each run of a sweep.
    let time = |arguments: &[&str], times: usize| {
        let start = Instant::now();
        for _ in 0..times {
            let mut command = Command::new(&kmu);
            command.args(arguments).env("KMU_STATE", scratch.path().join("state"));
            assert!(command.stdin(Stdio::null()).stdout(Stdio::null()).status().unwrap().success());
        }
        start.elapsed().as_secs_f64() * 1000.0 / RUNS as f64
    };
    let sweep = [&["sweep", "--", &kmu], &script[..]].concat();
    time(&script, 1);
    let rounds: Vec<_> =
        (0..ROUNDS).map(|_| (time(&sweep, 1) - time(&script, RUNS), time(&single, RUNS))).collect();
    let (added, single) = rounds.into_iter().unzip();
    let [added, single] = [added, single].map(|times| kmu_benches::median(times).unwrap());
    println!("a sweep adds {added:.2} ms to each run, and one singlecmd takes {single:.2} ms");
    println!("ratio: {:.2}", added / single);
}
