//! What `kmu sweep` adds to each run: `cargo bench --profile dist -p kmu-benches --bench sweep`.
//!
//! It sweeps a script, runs that script as often without a sweep, and compares the difference with
//! the time of one `singlecmd`. It also compares one job with two.
#![allow(missing_docs, clippy::unwrap_used)]

use std::process::{Command, Stdio};
use std::time::Instant;

const ROUNDS: usize = 9;

/// The commands after the login. The script ignores their failures, so no run is repeated.
const COMMANDS: usize = 10;

/// Three normal runs, four for the login, three for each command, and one with an HSM down.
const RUNS: usize = 3 + 4 + 3 * COMMANDS + 1;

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
    let parallel = [&["sweep", "--jobs", "2"], &sweep[1..]].concat();
    let speedups = (0..ROUNDS).map(|_| time(&sweep, 1) / time(&parallel, 1)).collect();
    println!("two jobs are {:.2} times as fast as one", kmu_benches::median(speedups).unwrap());
}
