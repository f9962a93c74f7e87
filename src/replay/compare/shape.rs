//! The shape of a random value: what stays the same in every run, such as a key's curve.

use base64ct::{Base64, Encoding};

use crate::hexadecimal;
use kmu_hsm::crypto::asymmetric::{PublicKey, der_length};

/// Encoded RSA and DSA keys have at least this many bytes, and encoded EC keys have fewer.
pub const MIN_RANDOM_LENGTH: usize = 300;

/// How many bytes the encodings of two RSA or DSA keys of one size can differ by. Each of their
/// numbers may gain or lose a leading zero.
const LENGTH_TOLERANCE: usize = 16;

/// The DER tags of an object identifier, a `UTF8String` and a `PrintableString`.
const NAME_TAGS: [u8; 3] = [0x06, 0x0c, 0x13];

/// The bit of a DER tag that marks an element as containing other elements.
const CONSTRUCTED: u8 = 0x20;

/// A DER length byte of `LONG_FORM + n` is followed by `n` more length bytes.
const LONG_FORM: u8 = 0x80;

/// The properties of a random value that are compared. By default, there are none.
#[derive(Default)]
pub struct Shape {
    /// What must match exactly.
    pub description: String,
    /// A length to compare with [`are_alike`], or 0.
    pub key_length: usize,
}

/// Whether only chance can account for the difference between two lengths of encoded keys.
pub fn are_alike(one: usize, other: usize) -> bool {
    if one < MIN_RANDOM_LENGTH { one == other } else { one.abs_diff(other) <= LENGTH_TOLERANCE }
}

/// Returns the shape and the length in bytes of a PEM body without line breaks. The shape of a
/// public key is its algorithm, curve or size, and exponent. For anything else, it is the
/// algorithms, curves and subjects that it names.
pub fn of_pem(body: &str) -> Shape {
    let der = Base64::decode_vec(body).unwrap_or_default();
    let description = match PublicKey::from_der(&der) {
        Ok(key) => format!("{:?}", (key.algorithm, key.modulus_bits, key.public_exponent)),
        Err(_) => names_in(&der).into_iter().map(hexadecimal::encode).collect(),
    };
    // Even a short body may contain a signature, whose length is random.
    Shape { description, key_length: der.len() + MIN_RANDOM_LENGTH }
}

/// Returns the elements with one of the [`NAME_TAGS`] at any depth, up to the first invalid one.
fn names_in(mut der: &[u8]) -> Vec<&[u8]> {
    let mut names = Vec::new();
    while let Some((element, rest)) = split_element(der) {
        if NAME_TAGS.contains(&element[0]) {
            names.push(element);
        }
        der = rest;
    }
    names
}

/// Splits off a primitive element, or just the header of a constructed one.
fn split_element(der: &[u8]) -> Option<(&[u8], &[u8])> {
    let [tag, length, ..] = *der else { return None };
    if tag & CONSTRUCTED == 0 {
        return der.split_at_checked(der_length(der)?);
    }
    let header_length = 2 + usize::from(length.saturating_sub(LONG_FORM));
    der.split_at_checked(header_length)
}
