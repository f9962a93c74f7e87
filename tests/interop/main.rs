//! Exchanges keys, wrapped keys and signatures with OpenSSL, in both directions and for a wide
//! range of formats, curves, mechanisms, hashes and sizes.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod azure;
mod certificates;
mod client_rules;
mod java;
mod keys;
mod sdk_3;
mod signatures;
mod tools;
mod web_servers;
mod wrapping;

use kmu_test_support::{self as support, ghash};
use support::Scratch;

/// A part of the test: its name, a function that returns how many combinations it checked, and the
/// expected count.
type Part = (&'static str, fn() -> usize, usize);

const PARTS: [Part; 6] = [
    ("keys of openssl, through import and export", keys::imported, 208),
    ("keys of kmu", keys::generated, 46),
    ("secret keys as raw bytes", keys::secret, 16),
    ("wrapped keys", wrapping::both_ways, 736),
    ("ECDSA signatures", signatures::ecdsa, 160),
    ("RSA signatures", signatures::rsa, 78),
];

#[test]
#[ignore = "needs openssl"]
fn every_key_format_and_mechanism_interoperates_with_openssl() {
    let counts = std::thread::scope(|scope| {
        let parts = PARTS.map(|(_, part, _)| scope.spawn(part));
        parts.map(|part| part.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    });
    for ((name, ..), count) in PARTS.iter().zip(counts) {
        println!("{count:5} {name}");
    }
    println!("{:5} combinations in all", counts.iter().sum::<usize>());
    assert_eq!(counts, PARTS.map(|(.., expected)| expected));
}

/// Runs `lines` on a new cluster with FIPS mode off, so that every mechanism works. Key handles
/// start at 6.
fn session(scratch: &Scratch, lines: &str) -> String {
    scratch.write("cluster.toml", "fips_mode = false\n");
    scratch.as_user(&["--ephemeral", "--cluster", "cluster.toml"], lines)
}

fn bytes(scratch: &Scratch, name: &str) -> Vec<u8> {
    std::fs::read(scratch.path(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}
