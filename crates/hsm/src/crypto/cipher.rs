//! Encryption schemes, and single-part encryption with AES-GCM, AES key wrap and RSA.

use rand_core::CryptoRng;
use zeroize::Zeroizing;

use super::wrap::rsa_transport::{self, OaepParameters};
use super::wrap::{self, GENERATED_IV_LENGTH, Hash, Mechanism, Parameters, WrappingKey, gcm};
use super::{Error, bare_rsa};

/// An encryption scheme with its parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CipherScheme {
    /// Electronic codebook (ECB) mode.
    Ecb,
    /// Cipher block chaining (CBC) mode with the given IV, without padding.
    Cbc(Vec<u8>),
    /// Like [`CipherScheme::Cbc`], but with PKCS#7 padding.
    CbcPadded(Vec<u8>),
    /// Counter (CTR) mode. Only the low `bits` bits of the block are incremented.
    Counter {
        /// The first counter block.
        block: Vec<u8>,
        /// The width of the counter in bits.
        bits: u32,
    },
    /// AES-GCM. The tag is appended to the ciphertext.
    Gcm {
        /// The initialization vector, 12 or 16 bytes.
        vector: Vec<u8>,
        /// Additional authenticated data (AAD), which isn't encrypted.
        additional_data: Vec<u8>,
        /// The length of the tag in bytes.
        tag_length: usize,
    },
    /// Like [`CipherScheme::Gcm`], but the HSM generates the IV and prepends it to the ciphertext.
    GcmWithVector {
        /// Additional authenticated data (AAD), which isn't encrypted.
        additional_data: Vec<u8>,
        /// The length of the tag in bytes.
        tag_length: usize,
    },
    /// RSA with PKCS#1 v1.5 padding.
    RsaPkcs1,
    /// RSA-OAEP with a single hash function.
    RsaOaep {
        /// The hash function for both the label and MGF1.
        hash: Hash,
        /// The OAEP label, which must be the same for encryption and decryption.
        label: Vec<u8>,
    },
    /// RSA-OAEP with a separate hash function for MGF1.
    RsaOaepWithMask {
        /// The function that hashes the label.
        hash: Hash,
        /// The hash function for MGF1.
        mask: Hash,
        /// The OAEP label, which must be the same for encryption and decryption.
        label: Vec<u8>,
    },
    /// RSA without padding: the caller has padded the block.
    RsaBlock,
    /// One of the AES key wrap mechanisms, with its default IV.
    KeyWrap(Mechanism),
}

impl CipherScheme {
    /// Validates the IV and tag lengths for AES-GCM. Other schemes always pass.
    pub(crate) fn check(&self) -> Result<(), Error> {
        let (iv_length, tag_length) = match self {
            Self::Gcm { vector, tag_length, .. } => (vector.len(), *tag_length),
            Self::GcmWithVector { tag_length, .. } => (GENERATED_IV_LENGTH, *tag_length),
            _ => return Ok(()),
        };

        let is_valid = matches!(iv_length, 12 | 16) && gcm::allows_tag_length(tag_length);
        if is_valid { Ok(()) } else { Err(Error::WrapParameters) }
    }

    /// Returns the OAEP parameters, or `None` if the scheme isn't OAEP.
    fn oaep(&self) -> Option<OaepParameters<'_>> {
        match self {
            Self::RsaOaep { hash, label } => {
                Some(OaepParameters { hash: *hash, mask: *hash, label })
            }
            Self::RsaOaepWithMask { hash, mask, label } => {
                Some(OaepParameters { hash: *hash, mask: *mask, label })
            }
            _ => None,
        }
    }

    /// Returns the IV, AAD and tag length for AES-GCM, or the defaults for other schemes.
    fn parameters(&self) -> Parameters<'_> {
        match self {
            Self::Gcm { vector, additional_data, tag_length } => Parameters {
                initialization_vector: Some(vector),
                additional_data,
                tag_length: *tag_length,
                ..Parameters::default()
            },
            Self::GcmWithVector { additional_data, tag_length } => {
                Parameters { additional_data, tag_length: *tag_length, ..Parameters::default() }
            }
            _ => Parameters::default(),
        }
    }

    /// Returns true for ECB, CBC and CTR, whose input `BlockStream` can process in parts. Returns
    /// false for AES-GCM, which uses `GcmStream` for that.
    #[must_use]
    pub fn takes_parts(&self) -> bool {
        matches!(self, Self::Ecb | Self::Cbc(_) | Self::CbcPadded(_) | Self::Counter { .. })
    }
}

/// Whether an operation encrypts or decrypts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// Turns plaintext into ciphertext.
    Encrypt,
    /// Turns ciphertext into plaintext.
    Decrypt,
}

/// Encrypts or decrypts data in one step, for single-part schemes.
pub(crate) fn convert(
    scheme: &CipherScheme,
    key: WrappingKey<'_>,
    direction: Direction,
    data: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    match direction {
        Direction::Encrypt => encrypt(scheme, key, data, random).map(Zeroizing::new),
        Direction::Decrypt => decrypt(scheme, key, data, random),
    }
}

fn encrypt(
    scheme: &CipherScheme,
    key: WrappingKey<'_>,
    data: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    if let Some(oaep) = scheme.oaep()
        && let WrappingKey::RsaPublic(key) = key
    {
        return rsa_transport::wrap_oaep(key, oaep, data, random);
    }

    let parameters = scheme.parameters();
    match (scheme, key) {
        (CipherScheme::Gcm { .. }, WrappingKey::Aes(key)) => gcm::wrap(key, &parameters, data),
        (CipherScheme::GcmWithVector { .. }, WrappingKey::Aes(key)) => {
            gcm::wrap_with_generated_iv(key, &parameters, data, random)
        }
        (CipherScheme::KeyWrap(mechanism), WrappingKey::Aes(_)) => {
            wrap::wrap(*mechanism, &parameters, key, data, random)
        }
        (CipherScheme::RsaPkcs1, WrappingKey::RsaPublic(key)) => {
            rsa_transport::wrap_pkcs1(key, data, random)
        }
        (CipherScheme::RsaBlock, WrappingKey::RsaPublic(key)) => bare_rsa::encrypt(key, data),
        _ => Err(Error::WrappingKey),
    }
}

fn decrypt(
    scheme: &CipherScheme,
    key: WrappingKey<'_>,
    data: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    if let Some(oaep) = scheme.oaep()
        && let WrappingKey::RsaPrivate(key) = key
    {
        return rsa_transport::unwrap_oaep(key, oaep, data, random);
    }

    let parameters = scheme.parameters();
    match (scheme, key) {
        (CipherScheme::Gcm { .. }, WrappingKey::Aes(key)) => gcm::unwrap(key, &parameters, data),
        (CipherScheme::GcmWithVector { .. }, WrappingKey::Aes(key)) => {
            gcm::unwrap_with_generated_iv(key, &parameters, data)
        }
        (CipherScheme::KeyWrap(mechanism), WrappingKey::Aes(_)) => {
            wrap::unwrap(*mechanism, &parameters, key, data, random)
        }
        (CipherScheme::RsaPkcs1, WrappingKey::RsaPrivate(key)) => {
            rsa_transport::unwrap_pkcs1(key, data, random)
        }
        (CipherScheme::RsaBlock, WrappingKey::RsaPrivate(key)) => {
            bare_rsa::decrypt(key, data, random)
        }
        _ => Err(Error::WrappingKey),
    }
}
