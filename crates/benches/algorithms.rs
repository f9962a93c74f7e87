//! Criterion microbenchmarks for the cryptographic algorithms:
//! `cargo bench --profile dist -p kmu-benches --bench algorithms`.
#![allow(missing_docs, clippy::unwrap_used)]

use std::hint::black_box;

use criterion::{Criterion, criterion_group, criterion_main};
use kmu_hsm::crypto::curve::CURVES;
use kmu_hsm::crypto::engine::Engine;
use kmu_hsm::crypto::random;
use kmu_hsm::crypto::signed_hash::HashScheme;

fn curves(criterion: &mut Criterion) {
    let mut random = random::from_system().unwrap();
    let hash = [7; 32];
    for curve in &CURVES {
        let mut group = criterion.benchmark_group(curve.openssl_name);
        for engine in [Engine::AwsLc, Engine::Portable] {
            let key = engine.generate_ec(curve, &mut random).unwrap();
            let opened = engine.open(&key.der).unwrap();
            let scheme = HashScheme::Ecdsa;
            let signature = opened.sign_hash(scheme, &hash, &mut random).unwrap();
            group.bench_function(format!("{engine:?}, key pair"), |bencher| {
                bencher.iter(|| engine.generate_ec(curve, &mut random).unwrap());
            });
            group.bench_function(format!("{engine:?}, sign"), |bencher| {
                bencher.iter(|| opened.sign_hash(scheme, black_box(&hash), &mut random).unwrap());
            });
            group.bench_function(format!("{engine:?}, verify"), |bencher| {
                bencher.iter(|| engine.verify_hash(&key.public.der, scheme, &hash, &signature));
            });
        }
        group.finish();
    }
}

fn rsa(criterion: &mut Criterion) {
    let mut random = random::from_system().unwrap();
    let mut group = criterion.benchmark_group("RSA");
    group.sample_size(10);
    for bits in [2048, 3072, 4096] {
        for engine in [Engine::AwsLc, Engine::Portable] {
            group.bench_function(format!("{engine:?}, {bits} bits, key pair"), |bencher| {
                bencher.iter(|| engine.generate_rsa(bits, 65_537, &mut random).unwrap());
            });
        }
    }
    group.finish();
}

criterion_group!(algorithms, curves, rsa);
criterion_main!(algorithms);
