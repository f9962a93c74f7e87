//! Well-formed DER with inconsistent, out-of-range or insecure key components must be rejected.

mod dsa;
mod ec;
mod rsa;
use crate::forged::{DSA, EC, NULL, RSA, inner, inner_public, pkcs8, spki};
use crypto_bigint::BoxedUint;
use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::curve::CURVES;
use kmu_hsm::crypto::pem::{read_private_key, read_public_key};
use kmu_hsm::crypto::{Error, numbers, random};
use kmu_test_support::{Scratch, openssl};

/// The big-endian INTEGERs of a SEQUENCE.
pub type Numbers<const COUNT: usize> = [Vec<u8>; COUNT];

/// Decodes a DER SEQUENCE of INTEGERs.
pub fn read<const COUNT: usize>(der: &[u8]) -> Numbers<COUNT> {
    numbers::read(der).unwrap().map(|number| number.to_vec())
}

/// Converts big-endian bytes to a big integer.
pub fn large(number: &[u8]) -> BoxedUint {
    BoxedUint::from_be_slice_vartime(number)
}

/// Converts a number to bytes without leading zeros.
pub fn bytes(number: &BoxedUint) -> Vec<u8> {
    number.to_be_bytes_trimmed_vartime().to_vec()
}

/// Adds a small number, which may be negative.
pub fn plus(number: &[u8], addend: i64) -> Vec<u8> {
    let number = large(&[&[0; 8], number].concat());
    let small = BoxedUint::from(addend.unsigned_abs());
    bytes(&if addend < 0 { &number - &small } else { &number + &small })
}

#[test]
fn mismatched_algorithm_parameters_are_rejected() {
    let mut random = random::from_seed(43, 0);
    let key = PrivateKey::generate_rsa(1024, 65_537, &mut random).unwrap();
    let (private, public) = (inner(&key.der), inner_public(&key.public.der));
    // RSA's algorithm parameters should be an ASN.1 NULL, but some software omits them. Like
    // OpenSSL, kmu must accept both forms.
    for parameters in [None, Some(NULL)] {
        let read = PrivateKey::from_der(&pkcs8(RSA, parameters, &private, None)).unwrap();
        assert_eq!(read.der, key.der);
        let read = PublicKey::from_der(&spki(RSA, parameters, &public)).unwrap();
        assert_eq!(read, key.public);
    }
    let curve: &[u8] = &[6, 5, 0x2b, 0x81, 4, 0, 0x22];
    for (algorithm, parameters, error) in [
        (RSA, Some(curve), Error::InvalidKey),
        (DSA, None, Error::InvalidKey),
        (DSA, Some(NULL), Error::InvalidKey),
        (DSA, Some(curve), Error::InvalidKey),
        (EC, None, Error::InvalidKey),
        (EC, Some(NULL), Error::InvalidKey),
    ] {
        let refused = PrivateKey::from_der(&pkcs8(algorithm, parameters, &private, None)).err();
        assert_eq!(refused, Some(error), "{algorithm} {parameters:?}");
        let refused = PublicKey::from_der(&spki(algorithm, parameters, &public)).err();
        assert_eq!(refused, Some(error), "{algorithm} {parameters:?}");
    }
}

#[test]
fn pkcs8_v2_with_a_mismatched_public_key_is_rejected() {
    let mut random = random::from_seed(44, 0);
    let mut make = |kind: usize| match kind {
        0 => PrivateKey::generate_rsa(1024, 65_537, &mut random).unwrap(),
        1 => PrivateKey::generate_dsa(1024, &mut random).unwrap(),
        kind => PrivateKey::generate_ec(&CURVES[kind - 2], &mut random).unwrap(),
    };
    for kind in 0..18 {
        let (key, other) = (make(kind), make(kind));
        let info = pkcs8::PrivateKeyInfoRef::try_from(&key.der[..]).unwrap();
        let with = |public: &[u8]| {
            let mut info = info.clone();
            info.public_key = Some(pkcs8::der::asn1::BitStringRef::from_bytes(public).unwrap());
            PrivateKey::from_der(&pkcs8::der::Encode::to_der(&info).unwrap())
        };
        let own = inner_public(&key.public.der);
        assert_eq!(with(&own).unwrap().der, key.der, "{kind}");
        let refused = with(&inner_public(&other.public.der)).err();
        assert_eq!(refused, Some(Error::Mismatch), "{kind}");
        assert!(with(&own[..own.len() - 1]).is_err(), "{kind}");
        assert!(with(&[]).is_err(), "{kind}");
    }
}

#[test]
#[ignore = "needs openssl"]
fn unknown_algorithms_are_rejected() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    for algorithm in ["ED448", "X25519", "RSA-PSS"] {
        openssl(&directory, &["genpkey", "-algorithm", algorithm, "-out", "key.pem"]);
        openssl(&directory, &["pkey", "-in", "key.pem", "-pubout", "-out", "public.pem"]);
        let refused = read_private_key(scratch.read("key.pem").as_bytes()).err();
        assert_eq!(refused, Some(Error::UnknownAlgorithm), "{algorithm}");
        let refused = read_public_key(scratch.read("public.pem").as_bytes()).err();
        assert_eq!(refused, Some(Error::UnknownAlgorithm), "{algorithm}");
    }
}
