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

/// Whether only chance can account for the difference between two lengths of encoded keys.
pub fn are_alike(one: usize, other: usize) -> bool {
    one.abs_diff(other) <= if one < MIN_RANDOM_LENGTH { 0 } else { LENGTH_TOLERANCE }
}

/// Returns the shape and the length in bytes of a PEM body without line breaks. The shape of a
/// public key is its algorithm, curve or size, and exponent. For anything else, it is the
/// algorithms, curves and subjects that it names.
pub fn of_pem(body: &str) -> (String, usize) {
    let der = Base64::decode_vec(body).unwrap_or_default();
    let shape = match PublicKey::from_der(&der) {
        Ok(key) => format!("{:?}", (key.algorithm, key.modulus_bits, key.public_exponent)),
        Err(_) => names_in(&der).map(hexadecimal::encode).collect(),
    };
    // Even a short body may contain a signature, whose length is random.
    (shape, der.len() + MIN_RANDOM_LENGTH)
}

fn names_in(mut der: &[u8]) -> impl Iterator<Item = &[u8]> {
    let next = move || {
        let [tag, length, ..] = *der else { return None };
        let header = 2 + usize::from(length.saturating_sub(0x80));
        let is_constructed = tag & 0x20 != 0;
        let element;
        (element, der) =
            der.split_at_checked(if is_constructed { header } else { der_length(der)? })?;
        Some(element)
    };
    std::iter::from_fn(next).filter(|element| NAME_TAGS.contains(&element[0]))
}
