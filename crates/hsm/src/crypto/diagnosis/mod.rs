//! Finds out why a key was rejected, where [`Error`] is too general to tell a sound key from a
//! corrupt one. Nothing here decides what is accepted. This module isn't part of the stable
//! interface.

mod ber;
mod outline;

use ::rsa::PublicKey;
use spki::ObjectIdentifier;

use super::asymmetric::DSA;
use super::{Error, dsa, fake_pem, numbers, pem, rsa};
use ber::Value;
use outline::Outline;
pub use outline::Structure;

/// id-RSASSA-PSS, RFC 4055 section 3.1.
const RSA_PSS: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.10");

/// Common password-based encryption schemes that need OpenSSL 3's legacy provider.
const LEGACY_ENCRYPTION: [(&str, ObjectIdentifier); 5] = [
    ("PBE-MD5-DES", ObjectIdentifier::new_unwrap("1.2.840.113549.1.5.3")),
    ("PBE-SHA1-DES", ObjectIdentifier::new_unwrap("1.2.840.113549.1.5.10")),
    ("PBE-SHA1-RC4-128", ObjectIdentifier::new_unwrap("1.2.840.113549.1.12.1.1")),
    ("PBE-SHA1-RC2-40", ObjectIdentifier::new_unwrap("1.2.840.113549.1.12.1.6")),
    ("DES-CBC", ObjectIdentifier::new_unwrap("1.3.14.3.2.7")),
];

const MAX_EXPONENT_BITS: u32 = PublicKey::MAX_PUB_EXPONENT.ilog2() + 1;

/// Why a well-formed key can't be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Cause {
    #[error(
        "its PEM label doesn't match its contents: the BEGIN and END lines of {} must say {}",
        .0.description(), .0.pem_label()
    )]
    WrongLabel(Structure),
    #[error(
        "the RSA key has {0} bits, but only sizes from {min} to {max} bits are supported",
        min = PublicKey::MIN_SIZE, max = rsa::MAX_MODULUS_BITS
    )]
    RsaSize(usize),
    #[error(
        "the key's public exponent has {0} bits, but at most {MAX_EXPONENT_BITS} are supported"
    )]
    ExponentSize(u32),
    #[error("the size of the DSA key isn't supported: p has {p_bits} bits, and q has {q_bits}")]
    DsaSize { p_bits: u32, q_bits: u32 },
    #[error("the key is an RSA-PSS key, but only plain RSA keys (rsaEncryption) are supported")]
    RsaPss,
    #[error("it is a fake PEM file, which holds the key handle {0} instead of a private key")]
    FakeKey(u64),
    #[error("the key's encoding isn't strict DER")]
    NotDer,
}

/// Explains why [`pem::read_private_key`] rejected `text`.
#[must_use]
pub fn of_private_pem(text: &[u8]) -> Option<Cause> {
    diagnose_pem(text, &pem::PRIVATE_LABELS)
}

/// Explains why [`pem::read_public_key`] rejected `text`.
#[must_use]
pub fn of_public_pem(text: &[u8]) -> Option<Cause> {
    diagnose_pem(text, &pem::PUBLIC_LABELS)
}

/// Whether `text` is an OpenSSH private key of a type that `ssh-keygen` can write as PKCS#8.
#[must_use]
pub fn is_convertible_ssh_key(text: &[u8]) -> bool {
    // Each name follows its length. It is in plaintext even if the key has a passphrase.
    const TYPES: [&[u8]; 3] = [b"\x07ssh-rsa", b"\x07ssh-dss", b"\x13ecdsa-sha2-"];

    let Ok((_, der)) = pem::block(text, &["OPENSSH PRIVATE KEY"]) else { return false };
    TYPES.iter().any(|name| contains(&der, name))
}

/// Names the obsolete scheme with which a PEM or DER file is encrypted, if OpenSSL 3 doesn't read
/// that scheme by default.
#[must_use]
pub fn legacy_encryption(content: &[u8]) -> Option<&'static str> {
    if contains(content, b"DEK-Info: DES-CBC,") {
        return Some("DES-CBC");
    }

    let block = pem::block(content, &[Structure::EncryptedPkcs8.pem_label()]);
    let der = match &block {
        Ok((_, der)) => der,
        Err(_) => content,
    };
    let (name, _) = LEGACY_ENCRYPTION.iter().find(|(_, oid)| contains(der, oid.as_bytes()))?;
    Some(name)
}

/// Explains why unwrapped data couldn't be read as a private key. `error` is the parser's.
pub(crate) fn explain_unwrapped(data: &[u8], error: Error) -> String {
    if is_private_pem(data) {
        return needs_pkcs8("a PEM file");
    }
    let Some(key) = Outline::read(data) else {
        return String::from("the unwrapped data isn't a private key in PKCS#8 DER format");
    };

    match key.structure {
        Structure::Pkcs8 => {}
        Structure::PublicKeyInfo | Structure::RsaPublicKey => {
            return String::from("the unwrapped data is a public key, not a PKCS#8 private key");
        }
        other => return needs_pkcs8(other.description()),
    }

    let padding = key.sequence.rest;
    if !padding.is_empty() {
        return explain_padding(padding, data.len() - padding.len());
    }
    match diagnose_key(&key) {
        Some(cause) => cause.to_string(),
        None => error.to_string(),
    }
}

pub(crate) fn is_private_pem(data: &[u8]) -> bool {
    contains(data, b"PRIVATE KEY-----")
}

/// Whether `part`, which must not be empty, occurs in `bytes`.
#[must_use]
pub fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

fn needs_pkcs8(description: &str) -> String {
    format!(
        "the unwrapped data is {description}, but it must be unencrypted PKCS#8 DER, the format \
         that openssl pkcs8 -topk8 -nocrypt -outform DER writes"
    )
}

fn explain_padding(padding: &[u8], key_length: usize) -> String {
    if padding.iter().all(|byte| *byte == 0) {
        format!(
            "the unwrapped key ends in zero padding; wrap it without padding, or pass its size, \
             {key_length} bytes, to key_mgmt_util's unWrapKeyWithSize"
        )
    } else {
        String::from("the unwrapped key ends in padding; use the mechanism that wrapped it")
    }
}

/// Returns why the key in a PEM block with one of `labels` is unusable, if the cause is known.
fn diagnose_pem(text: &[u8], labels: &[&str]) -> Option<Cause> {
    let (label, der) = pem::block(text, labels).ok()?;
    let key = Outline::read(&der)?;
    if label != key.structure.pem_label() {
        return Some(Cause::WrongLabel(key.structure));
    }
    if key.structure == Structure::EncryptedPkcs8 {
        // An encrypted key can't be examined any further.
        return None;
    }
    diagnose_key(&key)
}

/// Returns why a key is unusable: its algorithm, numbers or encoding. `None` if all look fine.
fn diagnose_key(key: &Outline<'_>) -> Option<Cause> {
    if key.has_algorithm(RSA_PSS) {
        return Some(Cause::RsaPss);
    }

    // PKCS#8 and SubjectPublicKeyInfo are envelopes around the structure that has the numbers.
    let inner_key = key.inner_key();
    let bare_key = inner_key.as_ref().unwrap_or(key);
    if let Some(cause) = diagnose_numbers(bare_key) {
        return Some(cause);
    }

    let is_der = key.is_canonical() && bare_key.is_canonical() && key.sequence.rest.is_empty();
    if is_der { None } else { Some(Cause::NotDer) }
}

/// Looks for a number of an unsupported size, or a key handle in place of the secret.
fn diagnose_numbers(key: &Outline<'_>) -> Option<Cause> {
    // In PKCS#8 and SubjectPublicKeyInfo, DSA's p and q are parameters of the algorithm.
    if key.has_algorithm(DSA) {
        let [_oid, parameters] = key.algorithm()?[..] else { return None };
        let [p, q, _g] = parameters.fields()?[..] else { return None };
        return diagnose_dsa_size(&p, &q);
    }

    match (key.structure, &key.fields[..]) {
        (Structure::RsaPublicKey, [modulus, exponent]) => diagnose_rsa_size(modulus, exponent),
        (Structure::RsaPrivateKey, [_version, modulus, exponent, ..]) => {
            diagnose_rsa_size(modulus, exponent)
        }
        (Structure::DsaPrivateKey, [_version, p, q, ..]) => diagnose_dsa_size(p, q),
        (Structure::EcPrivateKey, [_version, scalar, ..]) => {
            fake_pem::ec_handle(scalar.content).map(Cause::FakeKey)
        }
        _ => None,
    }
}

fn diagnose_rsa_size(modulus: &Value<'_>, exponent: &Value<'_>) -> Option<Cause> {
    let modulus_bits = bits(modulus) as usize;
    if !(PublicKey::MIN_SIZE..=rsa::MAX_MODULUS_BITS).contains(&modulus_bits) {
        return Some(Cause::RsaSize(modulus_bits));
    }
    if bits(exponent) > MAX_EXPONENT_BITS {
        return Some(Cause::ExponentSize(bits(exponent)));
    }
    None
}

fn diagnose_dsa_size(p: &Value<'_>, q: &Value<'_>) -> Option<Cause> {
    let p_bits = bits(p);
    let q_bits = bits(q);
    if dsa::SIZES.contains(&(p_bits, q_bits)) {
        return None;
    }
    Some(Cause::DsaSize { p_bits, q_bits })
}

fn bits(integer: &Value<'_>) -> u32 {
    numbers::bits(rsa::strip_leading_zeros(integer.content))
}
