//! Tests for secret-dependent timing, in the style of dudect (Reparaz, Balasch, Verbauwhede, "Dude,
//! is my code constant time?", 2017):
//! `cargo bench --profile dist -p kmu-benches --bench constant_time`.
//!
//! It times scalar multiplications in random order, with either a small fixed scalar or a random
//! one, and compares the two classes with Welch's t-test. A t-statistic above 4.5 suggests a leak,
//! and above 10 confirms one. The slowest 10% of the samples are discarded as scheduling noise.
#![allow(missing_docs, clippy::unwrap_used)]

use std::time::Instant;

use kmu_hsm::crypto::curve::CURVES;
use kmu_hsm::crypto::random;
use rand_core::Rng;

const MEASUREMENTS: usize = 20_000;

fn main() {
    let mut random = random::from_system().unwrap();
    println!(
        "Welch's t of {MEASUREMENTS} multiples: a fixed scalar of few bits against random ones"
    );
    for curve in &CURVES {
        let mut fixed = curve.generate_secret(&mut random);
        fixed.fill(0);
        *fixed.last_mut().unwrap() = 3;
        let mut scalar = fixed.clone();
        let mut times = [Vec::new(), Vec::new()];
        for _ in 0..MEASUREMENTS {
            let class = (random.next_u32() & 1) as usize;
            // Generate a random scalar even when timing the fixed one, and use the same buffer for
            // both, so that cache state and addresses don't bias the timings.
            let drawn = curve.generate_secret(&mut random);
            scalar.copy_from_slice([&fixed, &drawn][class]);
            drop(drawn);
            let start = Instant::now();
            std::hint::black_box(curve.public_point(&scalar).unwrap());
            times[class].push(start.elapsed().as_nanos() as f64);
        }
        println!("{:<12}{:6.1}", curve.openssl_name, welch_t_statistic(times));
    }
}

fn welch_t_statistic(times: [Vec<f64>; 2]) -> f64 {
    let mut all = times.concat();
    all.sort_by(f64::total_cmp);
    let longest = all[all.len() * 9 / 10];
    let [left, right] = times.map(|times| {
        let times: Vec<f64> = times.into_iter().filter(|time| *time <= longest).collect();
        let count = times.len() as f64;
        let mean = times.iter().sum::<f64>() / count;
        let variance = times.iter().map(|time| (time - mean).powi(2)).sum::<f64>() / (count - 1.0);
        (mean, variance / count)
    });
    (left.0 - right.0) / (left.1 + right.1).sqrt()
}
