//! Generates key pairs and nothing else, so that `crates/benches/instructions` can count CPU
//! instructions. Takes the arguments `CURVE COUNT`, or lists the curves if there are none.
#![allow(missing_docs, clippy::unwrap_used)]

use kmu_hsm::crypto::curve::CURVES;
use kmu_hsm::crypto::random;

fn main() {
    // `cargo bench` passes this option to every benchmark.
    let mut arguments = std::env::args().skip(1).filter(|word| word != "--bench");
    let Some(name) = arguments.next() else {
        CURVES.iter().for_each(|curve| println!("{}", curve.openssl_name));
        return;
    };
    let count: usize = arguments.next().unwrap().parse().unwrap();
    let curve = CURVES.iter().find(|curve| curve.openssl_name == name).unwrap();
    let mut random = random::from_seed(1, 0);
    // Warm up the precomputed tables.
    for _ in 0..8 {
        curve.public_point(&curve.generate_secret(&mut random)).unwrap();
    }
    for _ in 0..count {
        std::hint::black_box(curve.public_point(&curve.generate_secret(&mut random)).unwrap());
    }
}
