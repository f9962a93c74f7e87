//! RSA keys and helpers for the key wrapping tests.

use super::{Mechanism, Parameters, WrappingKey, unwrap, wrap};
use crate::crypto::{Error, random};
pub use crate::test_support::hex;
use rsa::PrivateKey;
use rsa::pkcs8::{EncodePrivateKey, EncodePublicKey};
use std::sync::OnceLock;
use zeroize::Zeroizing;

/// A plaintext that every mechanism can wrap.
pub const SECRET: &[u8; 32] = b"thirty-two bytes of a secret key";

/// An RSA key pair, as PKCS#8 and SubjectPublicKeyInfo DER.
pub struct Pair {
    pub private: Vec<u8>,
    pub public: Vec<u8>,
}

fn pair(bits: usize, seed: u64) -> Pair {
    let key = PrivateKey::new(&mut random::from_seed(seed, 0), bits).unwrap();
    Pair {
        private: key.to_pkcs8_der().unwrap().as_bytes().to_vec(),
        public: key.to_public_key().to_public_key_der().unwrap().into_vec(),
    }
}

/// A 1024-bit RSA key pair, generated once.
pub fn small_pair() -> &'static Pair {
    static PAIR: OnceLock<Pair> = OnceLock::new();
    PAIR.get_or_init(|| pair(1024, 1))
}

/// A 1024-bit RSA key pair that differs from `small_pair`.
pub fn other_pair() -> &'static Pair {
    static PAIR: OnceLock<Pair> = OnceLock::new();
    PAIR.get_or_init(|| pair(1024, 2))
}

/// A 2048-bit RSA key pair, long enough for OAEP with every hash function.
pub fn large_pair() -> &'static Pair {
    static PAIR: OnceLock<Pair> = OnceLock::new();
    PAIR.get_or_init(|| pair(2048, 3))
}

/// The wrapping key for a mechanism.
pub fn wrapping_key(mechanism: Mechanism) -> WrappingKey<'static> {
    match mechanism {
        Mechanism::RsaAes | Mechanism::RsaOaep | Mechanism::RsaPkcs => {
            WrappingKey::RsaPublic(&small_pair().public)
        }
        Mechanism::NistTdeaWrap => WrappingKey::Des3(b"first 8 second 8third 8."),
        _ => WrappingKey::Aes(b"0123456789abcdef0123456789ABCDEF"),
    }
}

/// The unwrapping key that matches [`wrapping_key`].
pub fn unwrapping_key(mechanism: Mechanism) -> WrappingKey<'static> {
    match wrapping_key(mechanism) {
        WrappingKey::RsaPublic(_) => WrappingKey::RsaPrivate(&small_pair().private),
        key => key,
    }
}

/// The default parameters and, for AES_GCM, an initialization vector.
pub fn parameters(mechanism: Mechanism) -> Parameters<'static> {
    let initialization_vector = (mechanism == Mechanism::AesGcm).then_some(&b"twelve bytes"[..]);
    Parameters { initialization_vector, ..Parameters::default() }
}

/// Wraps with the mechanism's default test key and parameters.
pub fn simple_wrap(mechanism: Mechanism, plaintext: &[u8]) -> Result<Vec<u8>, Error> {
    let mut random = random::from_seed(9, 0);
    wrap(mechanism, &parameters(mechanism), wrapping_key(mechanism), plaintext, &mut random)
}

/// Unwraps with the mechanism's default test key and parameters.
pub fn simple_unwrap(mechanism: Mechanism, blob: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
    let mut random = random::from_seed(10, 0);
    unwrap(mechanism, &parameters(mechanism), unwrapping_key(mechanism), blob, &mut random)
}
