//! RSA key transport (RFC 8017, section 7), either directly or through a temporary AES key. These
//! are `wrapKey` mechanisms 7, 8 and 12.

use super::{Hash, aes_key_wrap};
use crate::crypto::Error;
use pkcs8::DecodePrivateKey;
use rand_core::CryptoRng;
use rsa::traits::PublicKeyParts;
use rsa::{BoxedUint, Oaep, PrivateKey, PublicKey};
use sha1::Sha1;
use sha2::{Sha224, Sha256, Sha384, Sha512};
use spki::DecodePublicKey;
use zeroize::Zeroizing;

/// The length in bytes of the temporary AES key that `RSA_AES` generates.
const TRANSPORT_KEY_LENGTH: usize = 32;

/// The minimum number of nonzero bytes in PKCS#1 v1.5 padding (RFC 8017, section 7.2.1).
const SHORTEST_PADDING: usize = 8;

/// The parameters of OAEP (RFC 8017, section 7.1).
#[derive(Clone, Copy)]
pub(in crate::crypto) struct OaepParameters<'a> {
    /// The function that hashes the label.
    pub hash: Hash,
    /// The hash function for MGF1.
    pub mask: Hash,
    pub label: &'a [u8],
}

impl From<Hash> for OaepParameters<'_> {
    /// Returns the OAEP parameters for key wrapping. The label is empty, and `hash` serves as both
    /// the OAEP hash and the MGF1 hash.
    fn from(hash: Hash) -> Self {
        Self { hash, mask: hash, label: &[] }
    }
}

/// Evaluates `$use` with a type alias for the digest that `$hash` selects. For example, in
/// `with_hash!(Hash::Sha256, D => ...)`, `D` is `Sha256`.
macro_rules! with_hash {
    ($hash:expr, $function:ident => $use:expr) => {
        match $hash {
            Hash::Sha1 => with_hash!(@Sha1, $function => $use),
            Hash::Sha224 => with_hash!(@Sha224, $function => $use),
            Hash::Sha256 => with_hash!(@Sha256, $function => $use),
            Hash::Sha384 => with_hash!(@Sha384, $function => $use),
            Hash::Sha512 => with_hash!(@Sha512, $function => $use),
        }
    };
    (@$known:ident, $function:ident => $use:expr) => {{
        type $function = $known;
        $use
    }};
}

/// Evaluates `$use` with `$padding` bound to the OAEP padding that `$oaep` describes.
macro_rules! with_oaep {
    ($oaep:expr, $padding:ident => $use:expr) => {
        with_hash!($oaep.hash, Digest => with_hash!($oaep.mask, Mask => {
            let $padding = Oaep::<Digest, Mask>::new_with_mgf_hash_and_label($oaep.label);
            $use
        }))
    };
}

/// Wraps `plaintext` with PKCS#11's `CKM_RSA_AES_KEY_WRAP`.
///
/// The result has two parts. The first is a temporary AES key encrypted with RSA-OAEP, and has the
/// same length as the modulus. The second is `plaintext` wrapped under that AES key (RFC 5649).
pub(super) fn wrap_rsa_aes(
    key: &[u8],
    hash: Hash,
    plaintext: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    let mut transport_key = Zeroizing::new([0u8; TRANSPORT_KEY_LENGTH]);
    random.fill_bytes(transport_key.as_mut());

    let encrypted_key = match wrap_oaep(key, hash.into(), transport_key.as_slice(), random) {
        Ok(encrypted_key) => encrypted_key,
        // The modulus is too short for the hash function, so no plaintext can be wrapped.
        Err(Error::PlaintextLength) => return Err(Error::WrappingKey),
        Err(error) => return Err(error),
    };
    let wrapped_data = aes_key_wrap::wrap_with_length(transport_key.as_slice(), plaintext)?;
    Ok([encrypted_key, wrapped_data].concat())
}

/// Unwraps a blob from [`wrap_rsa_aes`]. Also accepts a 16- or 24-byte temporary AES key.
pub(super) fn unwrap_rsa_aes(
    key: &[u8],
    hash: Hash,
    blob: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let key = private_key(key)?;
    let (encrypted_key, wrapped_data) = blob.split_at_checked(key.size()).ok_or(Error::Unwrap)?;

    let transport_key = decrypt_oaep(&key, hash.into(), encrypted_key, random)?;
    aes_key_wrap::unwrap_with_length(&transport_key, wrapped_data).map_err(|_| Error::Unwrap)
}

/// Encrypts `plaintext` directly with RSA-OAEP.
pub(in crate::crypto) fn wrap_oaep(
    key: &[u8],
    oaep: OaepParameters<'_>,
    plaintext: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    let key = public_key(key)?;
    with_oaep!(oaep, padding => key.encrypt(random, padding, plaintext))
        .map_err(|_| Error::PlaintextLength)
}

/// Decrypts a blob from [`wrap_oaep`].
pub(in crate::crypto) fn unwrap_oaep(
    key: &[u8],
    oaep: OaepParameters<'_>,
    blob: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    decrypt_oaep(&private_key(key)?, oaep, blob, random)
}

/// Encrypts `plaintext` with RSA and PKCS#1 v1.5 padding.
pub(in crate::crypto) fn wrap_pkcs1(
    key: &[u8],
    plaintext: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    public_key(key)?
        .pkcs1v15_encrypt_with_rng(random, plaintext)
        .map_err(|_| Error::PlaintextLength)
}

/// Decrypts a blob from [`wrap_pkcs1`]. For a bad blob, the rsa crate's own decryption returns
/// made-up bytes (implicit rejection), which would become a key in the HSM. So the padding is
/// checked here (RFC 8017, section 7.2.2, step 3).
pub(in crate::crypto) fn unwrap_pkcs1(
    key: &[u8],
    blob: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let message = decrypt_raw(&private_key(key)?, blob, random)?;

    // The message is `00 02 || nonzero padding || 00 || plaintext`.
    let rest = message.strip_prefix(&[0x00, 0x02]).ok_or(Error::Unwrap)?;
    let padding_length = rest.iter().position(|&byte| byte == 0).ok_or(Error::Unwrap)?;
    if padding_length < SHORTEST_PADDING {
        return Err(Error::Unwrap);
    }
    Ok(Zeroizing::new(rest[padding_length + 1..].to_vec()))
}

/// Decrypts a blob to its encoded message, which is as long as the modulus and includes the
/// padding.
fn decrypt_raw(
    key: &PrivateKey,
    blob: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    if blob.len() != key.size() {
        return Err(Error::Unwrap);
    }

    let ciphertext =
        BoxedUint::from_be_slice(blob, key.n_bits_precision()).map_err(|_| Error::Unwrap)?;
    let message = rsa::hazmat::rsa_decrypt_and_check(key, Some(random), &ciphertext)
        .map(|message| Zeroizing::new(message.to_be_bytes()))
        .map_err(|_| Error::Unwrap)?;

    // The integer is padded to whole limbs, so strip it to the length of the modulus.
    let start = message.len().checked_sub(key.size()).ok_or(Error::Unwrap)?;
    Ok(Zeroizing::new(message[start..].to_vec()))
}

/// Decrypts a blob and removes its OAEP padding.
fn decrypt_oaep(
    key: &PrivateKey,
    oaep: OaepParameters<'_>,
    blob: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    // The rsa crate doesn't check the first octet, which must be zero (RFC 8017, section 7.1.2,
    // step 3.g). Checking it takes a separate decryption that keeps the padding.
    if decrypt_raw(key, blob, random)?.first() != Some(&0) {
        return Err(Error::Unwrap);
    }

    with_oaep!(oaep, padding => key.decrypt_blinded(random, padding, blob))
        .map(Zeroizing::new)
        .map_err(|_| Error::Unwrap)
}

fn public_key(der: &[u8]) -> Result<PublicKey, Error> {
    PublicKey::from_public_key_der(der).map_err(|_| Error::WrappingKey)
}

fn private_key(der: &[u8]) -> Result<PrivateKey, Error> {
    let key = PrivateKey::from_pkcs8_der(der).map_err(|_| Error::WrappingKey)?;
    // The `rsa` crate enforces its 1024- to 8192-bit modulus limits only on public keys.
    PublicKey::new(key.n().as_ref().clone(), key.e().clone()).map_err(|_| Error::WrappingKey)?;
    Ok(key)
}
