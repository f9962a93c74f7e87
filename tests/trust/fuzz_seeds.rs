//! Runs the fuzz targets on deterministic mutations of their seeds.
//!
//! `KMU_FUZZ_SEED` sets the random seed, and `KMU_FUZZ_FACTOR` multiplies the number of inputs.
//! `KMU_WRITE_CORPUS` writes the seeds to .fuzz/corpus for cargo-fuzz.

#[path = "../../.fuzz/src/lib.rs"]
mod entry_points;
use std::path::Path;

use crate::support::rng::{Rng, env_or, repetitions, stride};

/// A fuzz target: its name, its entry point, a function that returns its seed inputs, and a base
/// number of mutated inputs to try. `run` scales that number up or down.
type Target = (&'static str, fn(&[u8]), fn() -> Vec<Vec<u8>>, u64);

const TARGETS: [Target; 15] = [
    ("line", entry_points::line, || files(".fuzz/seeds/line"), 8_000),
    ("pem", entry_points::pem, || files(".fuzz/seeds/pem"), 4_800),
    ("wrapped_key", entry_points::wrapped_key, entry_points::wrapped_key_seeds, 2_400),
    ("masked_object", entry_points::masked_object, entry_points::masked_object_seeds, 2_400),
    ("token_file", entry_points::token_file, entry_points::token_file_seeds, 1_200),
    (
        "approval_template",
        entry_points::approval_template,
        || files(".fuzz/seeds/approval_template"),
        1_200,
    ),
    ("fault", entry_points::fault, || files(".fuzz/seeds/fault"), 3_200),
    ("cluster_file", entry_points::cluster_file, || files(".fuzz/seeds/cluster_file"), 3_200),
    ("state_file", entry_points::state_file, entry_points::state_file_seeds, 200),
    ("translate", entry_points::translate, || files("tests/session/translated/same"), 200),
    ("recording", entry_points::recording, || files("tests/promises/recordings"), 800),
    ("client_file", entry_points::client_file, || files(".fuzz/seeds/client_file"), 800),
    ("mgmt_file", entry_points::mgmt_file, || files(".fuzz/seeds/mgmt_file"), 800),
    ("location", entry_points::location, || files(".fuzz/seeds/location"), 3_200),
    ("certificates", entry_points::certificates, || files(".fuzz/seeds/certificates"), 1_200),
];

/// Reads the seed files in `directory`.
fn files(directory: &str) -> Vec<Vec<u8>> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory);
    let mut paths: Vec<_> =
        std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect();
    // Directory order varies between file systems.
    paths.sort();
    paths.iter().map(|path| std::fs::read(path).unwrap()).collect()
}

/// Byte strings that often trip up parsers.
const TOKENS: [&[u8]; 16] = [
    b"\0", b"\xff", b"\x80", b"\xff\xff\xff\xff", b"\x30\x82\xff\xff", b"\x30\x80",
    b"\x02\x01\x00", b"-1", b"99999999999999999999", b"'", b"\"", b" -h ", b"\n", b"-----BEGIN ",
    b"=", b"[[",
];

/// Picks a random seed and returns a copy with a few random mutations, such as flipping a bit or
/// splicing in part of another seed.
fn mutate(seeds: &[Vec<u8>], rng: &mut Rng) -> Vec<u8> {
    let mut input = rng.pick(seeds).clone();
    for _ in 0..=rng.below(4) {
        let at = rng.below(input.len() as u64 + 1) as usize;
        let length = (rng.below(32) as usize).min(input.len() - at);
        match rng.below(8) {
            0..3 if at < input.len() => input[at] ^= 1 << rng.below(8),
            3 if at < input.len() => input[at] = rng.next() as u8,
            4 => drop(input.drain(at..at + length)),
            5 => {
                let part = input[at..at + length].to_vec();
                let to = rng.below(input.len() as u64 + 1) as usize;
                input.splice(to..to, part);
            }
            6 if rng.one_in(2) => input.truncate(at),
            6 => {
                let other = rng.pick(seeds);
                let from = rng.below(other.len() as u64 + 1) as usize;
                input.splice(at.., other[from..].iter().copied());
            }
            _ => drop(input.splice(at..at, rng.pick(&TOKENS).iter().copied())),
        }
    }
    input
}

/// A guard that prints the fuzz target's name and current input if the target panics.
struct Reporter<'a> {
    target: &'a str,
    input: &'a [u8],
}

impl Drop for Reporter<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}: {}", self.target, self.input.escape_ascii());
        }
    }
}

fn run(target: &Target, seed: u64, factor: u64) -> u64 {
    let (name, entry_point, seeds, count) = target;
    let seeds = seeds();
    assert!(!seeds.is_empty(), "{name}");
    let mut rng = Rng::new(seed);
    let check = |input: &[u8]| {
        let _reporter = Reporter { target: name, input };
        entry_point(input);
    };
    check(&[]);
    seeds.iter().for_each(|seed| check(seed));
    let count = count * factor / stride() as u64;
    for _ in 0..count {
        check(&mutate(&seeds, &mut rng));
    }
    1 + seeds.len() as u64 + count
}

fn write_corpus() {
    for (name, _, seeds, _) in &TARGETS {
        let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join(".fuzz/corpus").join(name);
        std::fs::create_dir_all(&directory).unwrap();
        for (number, seed) in seeds().iter().enumerate() {
            std::fs::write(directory.join(format!("seed-{number}")), seed).unwrap();
        }
    }
}

#[test]
fn fuzz_targets_do_not_panic_on_mutated_seeds() {
    if std::env::var_os("KMU_WRITE_CORPUS").is_some() {
        write_corpus();
    }
    let seed = env_or("KMU_FUZZ_SEED", 1);
    let factor = env_or("KMU_FUZZ_FACTOR", repetitions(1));
    let counts: Vec<u64> = std::thread::scope(|scope| {
        let threads: Vec<_> = TARGETS
            .iter()
            .map(|target| {
                scope.spawn(move || {
                    let start = std::time::Instant::now();
                    let count = run(target, seed, factor);
                    println!(
                        "{}: {count} inputs in {:.1} s",
                        target.0,
                        start.elapsed().as_secs_f32()
                    );
                    count
                })
            })
            .collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    });
    let total: u64 = counts.iter().sum();
    println!("{total} inputs, seed {seed}: 0 panics");
    assert!(total >= 20_000 * factor / stride() as u64);
}
