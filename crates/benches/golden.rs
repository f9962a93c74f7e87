//! The cost of `kmu test`: `cargo bench --profile dist -p kmu-benches --bench golden`.
//!
//! It compares 200 small tests with replays of the same sessions, and with 2,000 tests.
#![allow(missing_docs, clippy::unwrap_used)]

use std::fs::{self, File};
use std::process::{Command, Stdio};
use std::time::Instant;

const ROUNDS: usize = 5;

const COMMANDS: &str = "genECCKeyPair -i 2 -l pair\ngenSymKey -t 31 -s 32 -l key\n\
                        exportPubKey -k @pair -out pair.pem\n$ keys\n";

fn main() {
    let kmu = kmu_benches::program();
    let scratch = tempfile::tempdir().unwrap();
    let path = |name: &str| scratch.path().join(name);
    fs::write(path("commands"), COMMANDS).unwrap();
    let seconds = |arguments: &str| {
        let mut command = Command::new(&kmu);
        command.args(arguments.split(' ')).current_dir(&scratch);
        command.stdin(File::open(path("commands")).unwrap()).stdout(Stdio::null());

        let start = Instant::now();
        assert!(command.status().unwrap().success());
        start.elapsed().as_secs_f64()
    };

    fs::write(path("one.kmu"), format!("# kmu: --login\n{COMMANDS}")).unwrap();
    seconds("test --bless one.kmu");
    seconds("--ephemeral --seed 1 --login record one.txt");
    for count in [200, 2000] {
        fs::create_dir(path(&count.to_string())).unwrap();
        for number in 0..count {
            for extension in ["kmu", "golden", "txt"] {
                let copy = path(&format!("{count}/{number}.{extension}"));
                fs::copy(path(&format!("one.{extension}")), copy).unwrap();
            }
        }
    }

    let (mut times, mut to_replay, mut growth) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        let [replay, small, large] = ["replay 200", "test 200", "test 2000"].map(seconds);
        times.push(small);
        to_replay.push(small / replay);
        growth.push(large / small);
    }
    let [time, to_replay, growth] =
        [times, to_replay, growth].map(|figures| kmu_benches::median(figures).unwrap());
    println!("200 tests take {time:.2} s, {to_replay:.2} times as long as 200 replays");
    println!("2,000 tests take {growth:.1} times as long as 200");
    println!("no run used more than {:.0} MB", peak_bytes_of_children() / 1e6);
}

fn peak_bytes_of_children() -> f64 {
    // SAFETY: `rusage` consists of integers, for which zero is valid.
    let mut usage: libc::rusage = unsafe { std::mem::zeroed() };
    // SAFETY: `usage` is valid for writes.
    assert_eq!(unsafe { libc::getrusage(libc::RUSAGE_CHILDREN, &raw mut usage) }, 0);
    let unit = if cfg!(target_os = "macos") { 1.0 } else { 1024.0 };
    usage.ru_maxrss as f64 * unit
}
