//! Key strength rules for FIPS mode. SP 800-131A requires 112 bits of security to protect new data.
//! Weaker keys can verify signatures, and can be read, exported and deleted.

use zeroize::Zeroizing;

use crate::crypto::curve::{self, Curve};
use crate::crypto::symmetric;
use crate::types::{Key, KeyType, Reason};

/// The minimum group order size in bits that provides 112 bits of security.
const MINIMUM_ORDER_BITS: u16 = 224;

/// The minimum RSA or DSA modulus size in bits that provides 112 bits of security.
const MINIMUM_MODULUS_BITS: u32 = 2048;

/// The end of the error message for PKCS#1 v1.5 padding in FIPS mode. It names what is forbidden
/// and what to use instead.
pub const PKCS1: &str = "the padding of PKCS #1 v1.5: use OAEP";

/// Whether a curve provides at least 112 bits of security.
#[must_use]
pub fn curve_is_strong(curve: &Curve) -> bool {
    curve.key_bits >= MINIMUM_ORDER_BITS
}

/// The error for an RSA or DSA key that is too short.
pub fn short_modulus() -> Reason {
    Reason::fips_mode("RSA and DSA keys below 2048 bits")
}

/// The error for an EC key that is too short.
pub fn short_curve() -> Reason {
    Reason::fips_mode("EC keys below 224 bits")
}

/// Why the key is too weak for FIPS mode, or `None` if it is strong enough.
pub fn weakness(key: &Key, material: &[u8]) -> Option<Reason> {
    match key.key_type {
        // ML-DSA shares the DSA key type, and is always strong enough.
        KeyType::Dsa if key.parameter_set().is_some() => None,
        KeyType::Rsa | KeyType::Dsa => {
            if key.modulus_bits >= MINIMUM_MODULUS_BITS {
                None
            } else {
                Some(short_modulus())
            }
        }
        KeyType::Ec => {
            let is_strong = curve::by_nid(key.curve_nid()).is_some_and(curve_is_strong);
            if is_strong { None } else { Some(short_curve()) }
        }
        KeyType::Rc4 => Some(Reason::fips_mode("RC4: use AES")),
        KeyType::Des3 => {
            let mut bytes = Zeroizing::new(material.to_vec());
            symmetric::set_odd_parity(&mut bytes);
            if symmetric::has_strong_parts(&bytes) {
                None
            } else {
                Some(Reason::fips_mode("Triple DES with fewer than three keys"))
            }
        }
        KeyType::GenericSecret | KeyType::Aes => None,
    }
}
