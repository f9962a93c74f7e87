//! Runs the published test vectors listed in tests/vectors/README.md. Each test asserts its number
//! of cases, so that none is skipped.

use crate::forged::{DSA, EC, NULL, RSA, integer, pkcs8, sequence, spki};
use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::curve::{self, Curve};
use kmu_hsm::crypto::engine::Engine;
use kmu_hsm::crypto::signature;
use kmu_hsm::crypto::wrap::{self, Hash, Mechanism, Parameters, WrappingKey};
use kmu_hsm::crypto::{Error, random};
use pkcs8::der::Encode;

/// The expected result of a case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum VectorResult {
    Valid,
    Invalid,
    /// Either result passes: the implementation may accept or reject the input.
    Acceptable,
}

struct Case<'a> {
    group: Vec<&'a str>,
    name: &'a str,
    verdict: VectorResult,
    fields: Vec<Vec<u8>>,
}

impl Case<'_> {
    fn number(&self, at: usize) -> u32 {
        self.group[at].parse().unwrap()
    }

    fn curve(&self) -> &'static Curve {
        curve::by_id(self.number(0)).unwrap()
    }

    fn check(&self, accepted: bool) {
        let right = match self.verdict {
            VectorResult::Valid => accepted,
            VectorResult::Invalid => !accepted,
            VectorResult::Acceptable => true,
        };
        let group = &self.group[..self.group.len().min(2)];
        assert!(right, "{group:?} {} is {:?}, but not here", self.name, self.verdict);
    }
}

fn hexadecimal(field: &str) -> Vec<u8> {
    let digits = if field == "." { "" } else { field };
    assert!(digits.len().is_multiple_of(2), "{field}");
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    (0..digits.len()).step_by(2).map(byte).collect()
}

/// Runs all cases in a file. `expected` is the total number of cases and the number of valid ones.
fn run(file: &str, name: &str, expected: (usize, usize), mut check: impl FnMut(&Case<'_>)) {
    let mut group = Vec::new();
    let (mut count, mut valid) = (0, 0);
    for line in file.lines().filter(|line| !line.starts_with('#')) {
        let mut words = line.split(' ');
        let first = words.next().unwrap();
        if first == "@" {
            group = words.collect();
            continue;
        }
        let verdict = match words.next().unwrap() {
            "+" => VectorResult::Valid,
            "-" => VectorResult::Invalid,
            "?" => VectorResult::Acceptable,
            other => panic!("no verdict: {other}"),
        };
        let fields = words.map(hexadecimal).collect();
        check(&Case { group: group.clone(), name: first, verdict, fields });
        count += 1;
        valid += usize::from(verdict == VectorResult::Valid);
    }
    println!("{name}: {count} cases, of which {valid} are valid");
    assert_eq!((count, valid), expected, "{name}");
}

fn ec_public_key(curve: &Curve, point: &[u8]) -> Vec<u8> {
    spki(EC, Some(&curve.object_identifier.to_der().unwrap()), point)
}

fn verify(key: &[u8], mechanism: u32, message: &[u8], signature: &[u8]) -> bool {
    let mechanism = signature::Mechanism::from_number(mechanism).unwrap();
    let [verdict, portable] = [Engine::AwsLc, Engine::Portable]
        .map(|engine| engine.verify(key, mechanism, message, signature).unwrap());
    assert_eq!(verdict, portable);
    verdict == signature::Verdict::Valid
}

#[test]
fn ecdsa_passes_wycheproof_vectors() {
    let file = include_str!("../vectors/ecdsa-wycheproof.txt");
    run(file, "ECDSA, Wycheproof", (1240, 586), |case| {
        let [message, signature] = &case.fields[..] else { panic!("{}", case.name) };
        let key = ec_public_key(case.curve(), &hexadecimal(case.group[2]));
        case.check(verify(&key, case.number(1), message, signature));
    });
}

#[test]
fn ecdsa_passes_cavp_vectors() {
    let file = include_str!("../vectors/ecdsa-cavp.txt");
    run(file, "ECDSA, CAVP", (350, 125), |case| {
        let [message, x, y, r, s] = &case.fields[..] else { panic!("{}", case.name) };
        let key = ec_public_key(case.curve(), &[&[4], &x[..], y].concat());
        let accepted = PublicKey::from_der(&key).is_ok()
            && verify(&key, case.number(1), message, &sequence(&[r, s]));
        case.check(accepted);
    });
}

#[test]
fn ec_keys_pass_cavp_vectors() {
    let file = include_str!("../vectors/ec-keys-cavp.txt");
    run(file, "EC keys, CAVP", (330, 210), |case| {
        let [scalar, x, y] = &case.fields[..] else { panic!("{}", case.name) };
        let curve = case.curve();
        let point = [&[4], &x[..], y].concat();
        case.check(PublicKey::from_der(&ec_public_key(curve, &point)).is_ok());
        if !scalar.is_empty() {
            assert_eq!(curve.public_point(&curve.secret(scalar).unwrap()), Ok(point.clone()));
            // Check that the compressed point decompresses to the original.
            let bit = if curve.is_binary() { None } else { Some(y[y.len() - 1] & 1) };
            let forms = bit.map_or(vec![2, 3], |bit| vec![2 + bit]);
            let found = forms.iter().any(|form| {
                curve.uncompressed(&[&[*form], &x[..]].concat()).as_ref() == Ok(&point)
            });
            assert!(found, "{}", case.name);
        }
    });
}

#[test]
fn dsa_keys_pass_cavp_vectors() {
    let file = include_str!("../vectors/dsa-keys-cavp.txt");
    let mut last = None;
    run(file, "DSA keys, CAVP", (20, 20), |case| {
        let [x, y] = &case.fields[..] else { panic!("{}", case.name) };
        let parameters: Vec<_> = case.group.iter().map(|number| hexadecimal(number)).collect();
        let parameters = sequence(&parameters);
        let y = integer(y);
        let private = |public: Option<&[u8]>| {
            PrivateKey::from_der(&pkcs8(DSA, Some(&parameters), &integer(x), public))
        };
        let public = PublicKey::from_der(&spki(DSA, Some(&parameters), &y));
        assert_eq!(private(None).unwrap().public, *public.as_ref().unwrap(), "{}", case.name);
        case.check(private(Some(&y)).is_ok());
        // Embed the public key of the previous test vector in this private key. The mismatch must
        // be detected, whether or not the two vectors have the same domain parameters.
        if let Some(other) = last.replace(y) {
            assert_eq!(private(Some(&other)).err(), Some(Error::Mismatch), "{}", case.name);
        }
    });
}

#[test]
fn rsa_signatures_pass_published_vectors() {
    let file = include_str!("../vectors/rsa-signatures.txt");
    let mut by_mechanism = [0; 10];
    run(file, "RSA signatures", (456, 95), |case| {
        let [message, signature] = &case.fields[..] else { panic!("{}", case.name) };
        let numbers = [1, 2].map(|at| hexadecimal(case.group[at]));
        let key = spki(RSA, Some(NULL), &sequence(&numbers));
        by_mechanism[case.number(0) as usize] += 1;
        case.check(verify(&key, case.number(0), message, signature));
    });
    println!("by mechanism: {by_mechanism:?}");
    assert!(by_mechanism.iter().all(|count| *count > 0), "{by_mechanism:?}");
}

/// Returns whether `blob` unwraps to `plaintext`, and panics if it unwraps to other bytes. Empty
/// keys must be rejected, so if `plaintext` is empty, an unwrap error counts as success.
fn unwraps_to(
    mechanism: u32,
    parameters: &Parameters<'_>,
    key: WrappingKey<'_>,
    blob: &[u8],
    plaintext: &[u8],
) -> bool {
    let mechanism = Mechanism::from_number(mechanism).unwrap();
    let mut random = random::from_seed(70, 0);
    match wrap::unwrap(mechanism, parameters, key, blob, &mut random) {
        Ok(opened) => {
            assert_eq!(*opened, plaintext);
            assert!(!opened.is_empty());
            true
        }
        Err(error) => {
            assert_eq!(error, Error::Unwrap);
            plaintext.is_empty()
        }
    }
}

/// Checks that unwrapping `blob` gives the test case's expected result. If `plaintext` is empty,
/// unwrapping must fail even for a case that is marked valid, because kmu rejects empty keys.
fn check_unwrap(
    case: &Case<'_>,
    mechanism: u32,
    parameters: &Parameters<'_>,
    key: WrappingKey<'_>,
    (blob, plaintext): (&[u8], &[u8]),
) {
    if case.verdict == VectorResult::Invalid {
        let mechanism = Mechanism::from_number(mechanism).unwrap();
        let mut random = random::from_seed(71, 0);
        let opened = wrap::unwrap(mechanism, parameters, key, blob, &mut random);
        assert_eq!(opened, Err(Error::Unwrap), "{}", case.name);
    } else {
        case.check(unwraps_to(mechanism, parameters, key, blob, plaintext));
    }
}

#[test]
fn rsa_decryption_passes_published_vectors() {
    let file = include_str!("../vectors/rsa-decryption.txt");
    run(file, "RSA decryption", (355, 97), |case| {
        let [plaintext, blob] = &case.fields[..] else { panic!("{}", case.name) };
        let hash = Hash::from_number(case.number(1)).unwrap();
        let parameters = Parameters { hash, ..Parameters::default() };
        let key = hexadecimal(case.group[2]);
        let key = WrappingKey::RsaPrivate(&key);
        check_unwrap(case, case.number(0), &parameters, key, (blob, plaintext));
    });
}

#[test]
fn key_wrap_passes_published_vectors() {
    let file = include_str!("../vectors/key-wrap.txt");
    run(file, "key wrap", (519, 203), |case| {
        let [key, plaintext, blob] = &case.fields[..] else { panic!("{}", case.name) };
        let mechanism = case.number(0);
        let parameters = Parameters::default();
        let key = if mechanism == 9 { WrappingKey::Des3(key) } else { WrappingKey::Aes(key) };
        check_unwrap(case, mechanism, &parameters, key, (blob, plaintext));
        if case.verdict == VectorResult::Valid {
            let mut random = random::from_seed(72, 0);
            let mechanism = Mechanism::from_number(mechanism).unwrap();
            let wrapped = wrap::wrap(mechanism, &parameters, key, plaintext, &mut random);
            assert_eq!(wrapped.as_ref(), Ok(blob), "{}", case.name);
        }
    });
}

#[test]
fn aes_gcm_passes_published_vectors() {
    let file = include_str!("../vectors/aes-gcm.txt");
    run(file, "AES-GCM", (255, 174), |case| {
        let [key, vector, additional_data, plaintext, blob] = &case.fields[..] else {
            panic!("{}", case.name)
        };
        let parameters = Parameters {
            initialization_vector: Some(vector),
            additional_data,
            ..Parameters::default()
        };
        let key = WrappingKey::Aes(key);
        check_unwrap(case, 10, &parameters, key, (blob, plaintext));
        // If the IV has 12 bytes, also test mechanism 11 (`CLOUDHSM_AES_GCM`), which expects an IV
        // of that length in front of the ciphertext.
        if vector.len() == 12 {
            let whole = [&vector[..], blob].concat();
            check_unwrap(case, 11, &parameters, key, (&whole, plaintext));
        }
        if case.verdict == VectorResult::Valid && !plaintext.is_empty() {
            let mut random = random::from_seed(73, 0);
            let wrapped = wrap::wrap(Mechanism::AesGcm, &parameters, key, plaintext, &mut random);
            assert_eq!(wrapped.as_ref(), Ok(blob), "{}", case.name);
        }
    });
}
