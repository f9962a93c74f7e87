//! Compares signing rates in Java for three setups: the CloudHSM provider on kmu, SunPKCS11 on kmu,
//! and SunPKCS11 on SoftHSM2.
//!
//! Run `cargo build --profile dist --workspace`, then
//! `cargo bench --profile dist -p kmu-benches --bench java`. It needs `java`. Nothing is asserted,
//! because machines differ. `KMU_COMPARE_RUNS` sets the number of runs, which defaults to 5.
#![allow(missing_docs, clippy::unwrap_used, clippy::expect_used)]

use std::path::Path;
use std::process::Command;

use kmu_benches::{SOFTHSM, built, median, softhsm_token};

/// Row labels for the results table.
const FIGURES: [&str; 2] = ["P-256 signatures", "RSA-2048 signatures"];

fn main() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let scratch = tempfile::tempdir().unwrap();
    let library = built("libkmu_pkcs11.so");
    let path = |name: &str| scratch.path().join(name);
    let configure = |name: &str, library: &str| {
        let usable = "attributes(*, CKO_PRIVATE_KEY, *) = { CKA_SIGN = true }";
        let text = format!("name = {name}\nlibrary = {library}\nslotListIndex = 0\n{usable}\n");
        std::fs::write(path(name), text).unwrap();
    };
    configure("kmu", &library);
    configure("softhsm", SOFTHSM);
    let token = softhsm_token(scratch.path());
    // The providers to compare: a label for the results table, then the SunPKCS11 configuration
    // name and PIN. The CloudHSM provider needs neither.
    let mut peers = vec![("kmu", ["", ""]), ("PKCS#11 on kmu", ["kmu", "alice:example_pwd"])];
    if token.is_some() {
        peers.push(("PKCS#11 on SoftHSM2", ["softhsm", "1234"]));
    }
    let sign = |words: [&str; 2]| {
        let mut java = Command::new("java");
        java.arg("-cp").arg(folder.join("../../src/installation/cloudhsm-jce.jar"));
        java.arg(folder.join("Signatures.java")).args(words).current_dir(scratch.path());
        java.env("KMU_LIBRARY", &library).env("KMU_STATE", path("state"));
        java.env("HSM_USER", "alice").env("HSM_PASSWORD", "example_pwd");
        java.envs(token.as_ref().map(|file| ("SOFTHSM2_CONF", file)));
        let output = java.output().expect("there is no java");
        let text = String::from_utf8(output.stdout).unwrap();
        let rates: Vec<f64> = text.lines().map(|line| line.parse().unwrap()).collect();
        assert_eq!(rates.len(), 2, "{}", String::from_utf8_lossy(&output.stderr));
        rates
    };
    let runs = std::env::var("KMU_COMPARE_RUNS").map_or(5, |runs| runs.parse().unwrap());
    let mut figures = vec![vec![Vec::new(); 2]; peers.len()];
    for _ in 0..runs {
        for ((_, words), figures) in peers.iter().zip(&mut figures) {
            for (column, rate) in figures.iter_mut().zip(sign(*words)) {
                column.push(rate);
            }
        }
    }
    println!("median of {runs} runs, per second\n");
    for (at, what) in FIGURES.into_iter().enumerate() {
        print!("{what:<22}");
        for ((name, _), columns) in peers.iter().zip(&figures) {
            print!("{name}: {:<10.0}", median(columns[at].clone()).unwrap());
        }
        println!();
    }
}
