//! Truncates and mutates key files, exhaustively if `KMU_TEST_EFFORT` is raised. No parser may
//! panic, and any input that a parser accepts must be a valid key.

use crate::forged::{EC, inner, inner_public, parameters, sequence, spki};
use kmu_hsm::crypto::asymmetric::{Algorithm, PrivateKey, PublicKey};
use kmu_hsm::crypto::curve::CURVES;
use kmu_hsm::crypto::signature::{MECHANISMS, Verdict, sign, verify};
use kmu_hsm::crypto::{fake_pem, numbers, pem, random};
use kmu_test_support::rng::stride;
use pkcs8::der::Encode;

/// Generates mutations of `file`: truncated at each length, with each byte changed, and with a byte
/// appended. Only every `stride()`th truncation or change is used. Each byte is changed in four
/// ways if `thorough` is set, and otherwise in one, because parsing an EC key is slow (it needs a
/// scalar multiplication).
fn mutations(file: &[u8], thorough: bool) -> impl Iterator<Item = Vec<u8>> {
    let cuts = (0..file.len()).map(|length| file[..length].to_vec());
    let changes = (0..file.len()).flat_map(move |at| {
        let changes = if thorough { vec![0x01, 0x10, 0x80, 0xff] } else { vec![0x80 >> (at % 8)] };
        changes.into_iter().map(move |change| {
            let mut changed = file.to_vec();
            changed[at] ^= change;
            changed
        })
    });
    let longer = [0, 1, 0x30].map(|byte| [file, &[byte]].concat());
    cuts.chain(changes).step_by(stride()).chain(longer)
}

/// Counts how many corrupted copies of a key were tried, and how many of them the parser accepted.
struct Tally {
    thorough: bool,
    tried: usize,
    accepted: usize,
}

impl Tally {
    fn new(thorough: bool) -> Self {
        Self { thorough, tried: 0, accepted: 0 }
    }
}

/// Checks that an accepted public key round-trips through DER.
fn check_public(key: &PublicKey) {
    assert_eq!(PublicKey::from_der(&key.der).as_ref(), Ok(key));
}

/// Checks that an accepted private key round-trips through DER, and that its public key verifies
/// its signatures.
fn check_private(key: &PrivateKey) {
    check_public(&key.public);
    let again = PrivateKey::from_der(&key.der).unwrap();
    assert_eq!(again.der, key.der);
    assert_eq!(again.public, key.public);
    let mechanism = MECHANISMS.iter().find(|row| row.fits(key.public.algorithm));
    if let Some(mechanism) = mechanism {
        let signature = sign(&key.der, mechanism, b"x", &mut random::from_seed(60, 0)).unwrap();
        assert_eq!(verify(&key.public.der, mechanism, b"x", &signature), Ok(Verdict::Valid));
    }
}

fn run_private(file: &[u8], tally: &mut Tally, read: impl Fn(&[u8]) -> Option<PrivateKey>) {
    check_private(&read(file).unwrap());
    for mutation in mutations(file, tally.thorough) {
        tally.tried += 1;
        if let Some(key) = read(&mutation) {
            tally.accepted += 1;
            check_private(&key);
        }
    }
}

fn run_public(file: &[u8], tally: &mut Tally, read: impl Fn(&[u8]) -> Option<PublicKey>) {
    check_public(&read(file).unwrap());
    for mutation in mutations(file, tally.thorough) {
        tally.tried += 1;
        if let Some(key) = read(&mutation) {
            tally.accepted += 1;
            check_public(&key);
        }
    }
}

/// Parses mutated encodings of `key` and its public key, and counts how many are tried and
/// accepted. Covers PKCS#8 and SubjectPublicKeyInfo, plus PKCS#1 for RSA and SEC 1 for EC.
fn run(key: &PrivateKey) -> Tally {
    let mut tally = Tally::new(key.public.algorithm != Algorithm::Ec);
    run_private(&key.der, &mut tally, |der| PrivateKey::from_der(der).ok());
    run_public(&key.public.der, &mut tally, |der| PublicKey::from_der(der).ok());
    match key.public.algorithm {
        Algorithm::Rsa => {
            let read = |der: &[u8]| PrivateKey::from_pkcs1(der).ok();
            run_private(&inner(&key.der), &mut tally, read);
            let read = |der: &[u8]| PublicKey::from_pkcs1(der).ok();
            run_public(&inner_public(&key.public.der), &mut tally, read);
        }
        Algorithm::Ec => {
            let curve = key.public.curve().unwrap();
            let read = |der: &[u8]| PrivateKey::from_sec1(der, Some(curve)).ok();
            run_private(&inner(&key.der), &mut tally, read);
        }
        Algorithm::Dsa => {}
    }
    tally
}

#[test]
fn mutated_rsa_key_is_rejected_unless_it_is_still_valid() {
    let key = PrivateKey::generate_rsa(1024, 65_537, &mut random::from_seed(61, 0)).unwrap();
    let tally = run(&key);
    println!("RSA: {} mutations, {} accepted", tally.tried, tally.accepted);
    assert!(tally.tried > 7_000 / stride(), "{}", tally.tried);
    // Some mutations of a public key's modulus or exponent yield another valid key.
    assert!((1..1_500).contains(&tally.accepted), "{}", tally.accepted);
}

#[test]
fn mutated_dsa_key_is_rejected_unless_it_is_still_valid() {
    let key = PrivateKey::generate_dsa(1024, &mut random::from_seed(62, 0)).unwrap();
    let mut tally = run(&key);

    // OpenSSL's traditional format: version, p, q, g, y, x.
    let [p, q, g] = numbers::read(&parameters(&key.der)).unwrap();
    let y = inner_public(&key.public.der);
    let x = inner(&key.der);
    let [y, x] = [&y, &x].map(|number| numbers::read_one(number).unwrap());
    let file = sequence(&[&[][..], &p, &q, &g, &y, &x]);
    run_private(&file, &mut tally, |der| {
        pem::read_private_key(pem::write("DSA PRIVATE KEY", der).unwrap().as_bytes()).ok()
    });
    println!("DSA: {} mutations, {} accepted", tally.tried, tally.accepted);
    assert!(tally.tried > 5_000 / stride(), "{}", tally.tried);
    // Few mutations are accepted, because only changing the private value x can yield another valid
    // key.
    assert!((1..150).contains(&tally.accepted), "{}", tally.accepted);
}

#[test]
fn mutated_ec_key_is_rejected_unless_it_is_still_valid() {
    let mut random = random::from_seed(64, 0);
    for curve in &CURVES {
        let key = PrivateKey::generate_ec(curve, &mut random).unwrap();
        let tally = run(&key);
        println!("{}: {} mutations, {} accepted", curve.name, tally.tried, tally.accepted);
        assert!(tally.tried > 400 / stride(), "{}", tally.tried);
        // The private and the public key must match, so few mutations are accepted.
        assert!(tally.accepted < 40, "{} {}", curve.name, tally.accepted);
        let compressed = compressed(&key.public);
        let mut tally = Tally::new(false);
        run_public(&compressed, &mut tally, |der| PublicKey::from_der(der).ok());
    }
}

/// Encodes a public key with a compressed point. The prefix is always 2, so the result may be the
/// negated point.
fn compressed(key: &PublicKey) -> Vec<u8> {
    let curve = key.curve().unwrap().object_identifier.to_der().unwrap();
    let x = &key.modulus[1..=key.modulus.len() / 2];
    spki(EC, Some(&curve), &[&[2], x].concat())
}

#[test]
fn parsing_mutated_pem_file_gives_error_or_valid_key() {
    let mut tally = Tally::new(true);
    let read = |text: &[u8]| pem::read_private_key(text).ok();
    run_private(include_bytes!("../../../../tests/support/keys/ec.pem"), &mut tally, read);
    let read = |text: &[u8]| pem::read_public_key(text).ok();
    run_public(include_bytes!("../../../../tests/support/keys/ec.pub"), &mut tally, read);
    println!("PEM: {} mutations, {} accepted", tally.tried, tally.accepted);
    assert!(tally.tried > 2_000 / stride(), "{}", tally.tried);
    // Fake PEM files, which hold a key handle, have a separate parser. It must not panic either.
    let fake = fake_pem::rsa(&[0xc5; 128], &[1, 0, 1], 77).unwrap();
    assert_eq!(fake_pem::examine(fake.as_bytes()), Ok(fake_pem::Examined::Handle(77)));
    for mutation in mutations(fake.as_bytes(), true) {
        let _ = fake_pem::examine(&mutation).is_ok();
    }
}

/// A length field that claims several gigabytes must not cause an allocation.
#[test]
fn der_lengths_beyond_the_input_are_rejected() {
    for length in [&[0x84, 0x7f, 0xff, 0xff, 0xff][..], &[0x88, 0xff, 0xff, 0xff, 0xff], &[0x80]] {
        for tag in [0x30, 0x02, 0x03, 0x04, 0x06] {
            let bytes = [&[tag], length, &[0; 40]].concat();
            assert!(PrivateKey::from_der(&bytes).is_err());
            assert!(PrivateKey::from_pkcs1(&bytes).is_err());
            assert!(PrivateKey::from_sec1(&bytes, Some(&CURVES[1])).is_err());
            assert!(PublicKey::from_der(&bytes).is_err());
            assert!(PublicKey::from_pkcs1(&bytes).is_err());
        }
    }
    let long = vec![0xff; 48_000];
    assert!(PrivateKey::from_pkcs1(&sequence(&[&long[..]; 9])).is_err());
    assert!(PublicKey::from_pkcs1(&sequence(&[&long[..]; 2])).is_err());
}
