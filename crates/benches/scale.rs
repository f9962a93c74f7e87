//! Measures how each command's time grows with the number of keys. It compares a default cluster of
//! 1,500 keys with a cluster of 15,000. In the larger one, another 20,000 keys have been created
//! and deleted.
//!
//! Run it with `cargo bench --profile dist -p kmu-benches --bench scale [-- postgres]`.
//!
//! It measures CPU time for SQLite, and elapsed time for PostgreSQL so that the server's work is
//! included. Client startup and login time is subtracted.
#![allow(clippy::unwrap_used)]

use std::path::PathBuf;
use std::time::Instant;

use kmu_test_support::library_name;
use kmu_test_support::postgres::Server;
use kmu_test_support::scale::{CASES, Case, FullCluster};

/// How many times each measurement is repeated. Keep this small: the runs generate keys, which must
/// not push the 15,000-key cluster over its key limit.
const RUNS: usize = 3;
const COMMANDS_PER_RUN: usize = 100;

fn main() {
    let server = std::env::args().any(|word| word == "postgres").then(|| Server::start(""));
    let program = PathBuf::from(kmu_benches::program());
    let library = program.with_file_name(library_name());
    let clusters = [(1_500, 0), (15_000, 20_000)].map(|(keys, deleted)| {
        let url = server.as_ref().map(|server| server.url(&format!("keys{keys}"), ""));
        FullCluster::new(&program, &library, url, keys, deleted)
    });
    let start = Instant::now();
    let clock = || match server {
        Some(_) => start.elapsed().as_secs_f64(),
        None => processor_time(),
    };
    println!("| Command | 1,500 keys | 15,000 keys | Ratio |\n|---|---|---|---|");
    for case in CASES {
        let [small, large] = clusters.each_ref().map(|it| milliseconds(it, *case, &clock));
        println!("| {} | {small:.3} ms | {large:.3} ms | {:.1} |", case.name(), large / small);
    }
}

/// Milliseconds per command: the fastest run with commands minus the fastest run without any,
/// divided by the number of commands.
fn milliseconds(cluster: &FullCluster, case: Case, clock: &dyn Fn() -> f64) -> f64 {
    let fastest = |commands| {
        let seconds = |_| {
            let start = clock();
            // SAFETY: no other thread uses the environment.
            unsafe { cluster.run(case, commands) };
            clock() - start
        };
        (0..RUNS).map(seconds).fold(f64::INFINITY, f64::min)
    };
    (fastest(COMMANDS_PER_RUN) - fastest(0)) * 1000.0 / COMMANDS_PER_RUN as f64
}

/// The CPU time, in seconds, used by this process and its exited children.
fn processor_time() -> f64 {
    let times = [libc::RUSAGE_SELF, libc::RUSAGE_CHILDREN].into_iter().flat_map(|who| {
        // SAFETY: all zeros are a valid `rusage`, and `getrusage` writes only to that value.
        let usage = unsafe {
            let mut usage = std::mem::zeroed();
            assert_eq!(libc::getrusage(who, &raw mut usage), 0);
            usage
        };
        [usage.ru_utime, usage.ru_stime]
    });
    times.map(|time| time.tv_sec as f64 + time.tv_usec as f64 / 1e6).sum()
}
