//! Key wrapping in standard, interoperable formats. This module dispatches to one submodule per
//! family of mechanisms.

pub(super) mod aes_key_wrap;
pub(super) mod gcm;
mod mechanism;
pub(super) mod rsa_transport;
mod semiblock;
mod triple_des;

#[cfg(test)]
mod openssl_tests;
#[cfg(test)]
mod parameter_tests;
#[cfg(test)]
mod test_support;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod vector_tests;

#[doc(hidden)]
pub use aes_key_wrap::DEFAULT_IV;
pub(crate) use gcm::GENERATED_IV_LENGTH;
pub use mechanism::{Hash, Mechanism};

use super::Error;
use rand_core::CryptoRng;
use zeroize::Zeroizing;

/// The maximum length of a key to wrap, in bytes. No real key is that long. The limit keeps the
/// counters of all mechanisms far from overflowing.
pub const MAXIMUM_LENGTH: usize = 1 << 20;

/// The key to wrap or unwrap with, as raw bytes or DER.
#[derive(Clone, Copy)]
pub enum WrappingKey<'a> {
    /// An AES key of 16, 24 or 32 bytes.
    Aes(&'a [u8]),
    /// A triple DES key of 24 bytes. Its parity bits are ignored.
    Des3(&'a [u8]),
    /// An RSA public key for wrapping, as a DER SubjectPublicKeyInfo (RFC 5280).
    RsaPublic(&'a [u8]),
    /// An RSA private key for unwrapping, as DER PKCS#8 (RFC 5208).
    RsaPrivate(&'a [u8]),
}

/// Parameters for wrapping and unwrapping. Each mechanism ignores the fields that it doesn't use.
#[derive(Clone, Copy, Debug)]
pub struct Parameters<'a> {
    /// For `AesKeyWrapPadPkcs5` and `NistAesWrapNoPad`, the IV is 8 bytes and defaults to all 0xA6
    /// (RFC 3394, section 2.2.3.1). `AesGcm` requires a 12- or 16-byte IV, which must never be
    /// reused with the same key.
    pub initialization_vector: Option<&'a [u8]>,
    /// The hash function for OAEP and MGF1, used by `RsaAes` and `RsaOaep`.
    pub hash: Hash,
    /// Additional authenticated data (AAD) for the AES-GCM mechanisms. It isn't stored in the blob.
    pub additional_data: &'a [u8],
    /// The AES-GCM tag length in bytes: 4, 8, or 12 to 16 (SP 800-38D, section 5.2.1.2). Defaults
    /// to 16.
    pub tag_length: usize,
}

impl Default for Parameters<'_> {
    fn default() -> Self {
        Self {
            initialization_vector: None,
            hash: Hash::Sha1,
            additional_data: &[],
            tag_length: gcm::FULL_TAG_LENGTH,
        }
    }
}

/// Encrypts `plaintext`, a key in its canonical form, under `key`.
///
/// # Errors
/// - [`Error::WrappingKey`]: `key` has the wrong type or length for the mechanism;
/// - [`Error::WrapParameters`]: a parameter is missing or has the wrong length for the mechanism;
/// - [`Error::PlaintextLength`]: the mechanism can't wrap a key of this length.
pub fn wrap(
    mechanism: Mechanism,
    parameters: &Parameters<'_>,
    key: WrappingKey<'_>,
    plaintext: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    if plaintext.is_empty() || plaintext.len() > MAXIMUM_LENGTH {
        return Err(Error::PlaintextLength);
    }

    match (mechanism, key) {
        (Mechanism::AesKeyWrapPadPkcs5, WrappingKey::Aes(key)) => {
            aes_key_wrap::wrap_pkcs5(key, parameters.initialization_vector, plaintext)
        }
        (Mechanism::NistAesWrapNoPad, WrappingKey::Aes(key)) => {
            aes_key_wrap::wrap(key, parameters.initialization_vector, plaintext)
        }
        (Mechanism::NistAesWrapPad, WrappingKey::Aes(key)) => {
            aes_key_wrap::wrap_with_length(key, plaintext)
        }
        (Mechanism::RsaAes, WrappingKey::RsaPublic(key)) => {
            rsa_transport::wrap_rsa_aes(key, parameters.hash, plaintext, random)
        }
        (Mechanism::RsaOaep, WrappingKey::RsaPublic(key)) => {
            rsa_transport::wrap_oaep(key, parameters.hash.into(), plaintext, random)
        }
        (Mechanism::NistTdeaWrap, WrappingKey::Des3(key)) => triple_des::wrap(key, plaintext),
        (Mechanism::AesGcm, WrappingKey::Aes(key)) => gcm::wrap(key, parameters, plaintext),
        (Mechanism::CloudHsmAesGcm, WrappingKey::Aes(key)) => {
            gcm::wrap_with_generated_iv(key, parameters, plaintext, random)
        }
        (Mechanism::RsaPkcs, WrappingKey::RsaPublic(key)) => {
            rsa_transport::wrap_pkcs1(key, plaintext, random)
        }
        _ => Err(Error::WrappingKey),
    }
}

/// Decrypts a blob from [`wrap`] with the same mechanism, parameters and key (for RSA: the private
/// key of the pair). `random` is only used for RSA blinding.
///
/// [`Mechanism::RsaPkcs`] has no integrity check: about one in 100 000 modified blobs decrypts to
/// garbage.
///
/// # Errors
/// - [`Error::WrappingKey`], [`Error::WrapParameters`]: as in [`wrap`];
/// - [`Error::Unwrap`]: the blob is invalid in any way, or has the wrong length.
pub fn unwrap(
    mechanism: Mechanism,
    parameters: &Parameters<'_>,
    key: WrappingKey<'_>,
    blob: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let plaintext = match (mechanism, key) {
        (Mechanism::AesKeyWrapPadPkcs5, WrappingKey::Aes(key)) => {
            aes_key_wrap::unwrap_pkcs5(key, parameters.initialization_vector, blob)
        }
        (Mechanism::NistAesWrapNoPad, WrappingKey::Aes(key)) => {
            aes_key_wrap::unwrap(key, parameters.initialization_vector, blob)
        }
        (Mechanism::NistAesWrapPad, WrappingKey::Aes(key)) => {
            aes_key_wrap::unwrap_with_length(key, blob)
        }
        (Mechanism::RsaAes, WrappingKey::RsaPrivate(key)) => {
            rsa_transport::unwrap_rsa_aes(key, parameters.hash, blob, random)
        }
        (Mechanism::RsaOaep, WrappingKey::RsaPrivate(key)) => {
            rsa_transport::unwrap_oaep(key, parameters.hash.into(), blob, random)
        }
        (Mechanism::NistTdeaWrap, WrappingKey::Des3(key)) => triple_des::unwrap(key, blob),
        (Mechanism::AesGcm, WrappingKey::Aes(key)) => gcm::unwrap(key, parameters, blob),
        (Mechanism::CloudHsmAesGcm, WrappingKey::Aes(key)) => {
            gcm::unwrap_with_generated_iv(key, parameters, blob)
        }
        (Mechanism::RsaPkcs, WrappingKey::RsaPrivate(key)) => {
            rsa_transport::unwrap_pkcs1(key, blob, random)
        }
        _ => Err(Error::WrappingKey),
    }?;

    // `wrap` rejects these lengths, so it can't have produced this blob.
    if plaintext.is_empty() || plaintext.len() > MAXIMUM_LENGTH {
        return Err(Error::Unwrap);
    }
    Ok(plaintext)
}
