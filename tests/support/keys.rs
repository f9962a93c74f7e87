//! The fixture keys in tests/support/keys, which let tests run without OpenSSL.

use std::path::Path;

use kmu_hsm::crypto::signature::{self, Mechanism};
use kmu_hsm::crypto::{pem, random};

/// Reads a file in tests/support/keys.
pub fn file(name: &str) -> Vec<u8> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("keys").join(name);
    std::fs::read(&path).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// The private key of `NAME.pem` as PKCS#8, and its public key as SubjectPublicKeyInfo.
pub fn der(name: &str) -> (Vec<u8>, Vec<u8>) {
    let key = pem::read_private_key(&file(&format!("{name}.pem"))).unwrap();
    (key.der.to_vec(), key.public.der)
}

/// The RSA signature that `openssl dgst -sha256 -sign NAME.pem` writes.
pub fn sign(name: &str, message: &[u8]) -> Vec<u8> {
    let sha256_rsa_pkcs = Mechanism::from_number(1).unwrap();
    let mut random = random::from_seed(1, 0);
    signature::sign(&der(name).0, sha256_rsa_pkcs, message, &mut random).unwrap()
}
