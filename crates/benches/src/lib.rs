//! Helpers that the benchmarks share.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// Where Debian installs SoftHSM2's PKCS#11 library.
pub const SOFTHSM: &str = "/usr/lib/softhsm/libsofthsm2.so";

/// The binary to benchmark: `KMU_PROGRAM` if set, or else `kmu` from `cargo build --profile dist`.
#[must_use]
pub fn program() -> String {
    match std::env::var_os("KMU_PROGRAM") {
        Some(program) => program.display().to_string(),
        None => built("kmu"),
    }
}

/// The path of a file that `cargo build --profile dist` built.
#[must_use]
pub fn built(name: &str) -> String {
    // The benchmark executable is in target/dist/deps, so look in target/dist.
    let benchmark = std::env::current_exe().unwrap_or_default();
    let file = benchmark.ancestors().nth(2).map_or_else(PathBuf::new, |it| it.join(name));
    assert!(file.is_file(), "there is no {name} to measure: cargo build --profile dist");
    file.display().to_string()
}

/// Initializes a SoftHSM2 token with the PIN 1234. Returns the file for `SOFTHSM2_CONF`, or `None`
/// if SoftHSM2 is missing or can't be set up, in which case it is left out of the comparison.
#[must_use]
pub fn softhsm_token(directory: &Path) -> Option<String> {
    if !Path::new(SOFTHSM).exists() {
        return None;
    }
    let (file, tokens) = (directory.join("softhsm2.conf"), directory.join("tokens"));
    std::fs::create_dir(&tokens).ok()?;
    std::fs::write(&file, format!("directories.tokendir = {}\n", tokens.display())).ok()?;
    let words = "--init-token --free --label t --so-pin 1234 --pin 1234";
    let mut tool = Command::new("softhsm2-util");
    let done = tool.args(words.split(' ')).env("SOFTHSM2_CONF", &file).output().ok()?;
    done.status.success().then(|| file.display().to_string())
}

/// Repeats `operation` for `time`, and returns the number of calls per second.
pub fn rate(time: Duration, mut operation: impl FnMut()) -> f64 {
    let start = Instant::now();
    let mut count = 0;
    while start.elapsed() < time {
        operation();
        count += 1;
    }
    f64::from(count) / start.elapsed().as_secs_f64()
}

/// Returns the median (the upper one for an even count), or `None` if `figures` is empty.
#[must_use]
pub fn median(mut figures: Vec<f64>) -> Option<f64> {
    figures.sort_by(f64::total_cmp);
    figures.get(figures.len() / 2).copied()
}
