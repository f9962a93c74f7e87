//! Key wrapping with AES-GCM (SP 800-38D), used by `wrapKey` mechanisms 10 and 11.

use super::Parameters;
use super::aes_key_wrap::with_aes;
use crate::crypto::Error;
use aes_gcm::{AeadInOut, AesGcm, Nonce, Tag};
use aws_lc_rs::aead::{
    AES_128_GCM, AES_192_GCM, AES_256_GCM, Aad, LessSafeKey, Nonce as Nonce12, UnboundKey,
};
use cipher::BlockCipherEncrypt;
use cipher::array::ArraySize;
use cipher::consts::{U12, U16};
use ctutils::CtEq;
use rand_core::CryptoRng;
use zeroize::Zeroizing;

/// The length of an untruncated tag in bytes.
pub(super) const FULL_TAG_LENGTH: usize = 16;

/// The length in bytes of the random IV that `CLOUDHSM_AES_GCM` generates.
pub(crate) const GENERATED_IV_LENGTH: usize = 12;

/// Encrypts with the caller's IV. Returns `ciphertext || tag`, without the IV.
pub(in crate::crypto) fn wrap(
    key: &[u8],
    parameters: &Parameters<'_>,
    plaintext: &[u8],
) -> Result<Vec<u8>, Error> {
    let tag_length = tag_length(parameters)?;
    let iv = parameters.initialization_vector.ok_or(Error::WrapParameters)?;
    // Both implementations below encrypt `blob` in place.
    let mut blob = Vec::with_capacity(plaintext.len() + FULL_TAG_LENGTH);
    blob.extend_from_slice(plaintext);

    if let Some((aws_lc_key, nonce)) = aws_lc_key_and_nonce(key, iv, tag_length) {
        let aad = Aad::from(parameters.additional_data);
        aws_lc_key
            .seal_in_place_append_tag(nonce, aad, &mut blob)
            .map_err(|_| Error::PlaintextLength)?;
        return Ok(blob);
    }

    // Fall back to the portable implementation, which supports other IV and tag lengths.
    let tag = encrypt(key, iv, parameters.additional_data, &mut blob)?;
    blob.extend_from_slice(&tag[..tag_length]);
    Ok(blob)
}

/// Decrypts a blob from [`wrap`].
pub(in crate::crypto) fn unwrap(
    key: &[u8],
    parameters: &Parameters<'_>,
    blob: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let tag_length = tag_length(parameters)?;
    let iv = parameters.initialization_vector.ok_or(Error::WrapParameters)?;
    let ciphertext_length = blob.len().checked_sub(tag_length).ok_or(Error::Unwrap)?;

    if let Some((aws_lc_key, nonce)) = aws_lc_key_and_nonce(key, iv, tag_length) {
        let mut plaintext = Zeroizing::new(blob.to_vec());
        let aad = Aad::from(parameters.additional_data);
        aws_lc_key.open_in_place(nonce, aad, &mut plaintext).map_err(|_| Error::Unwrap)?;
        plaintext.truncate(ciphertext_length);
        return Ok(plaintext);
    }

    // Fall back to the portable implementation, which supports other IV and tag lengths.
    let (ciphertext, tag) = blob.split_at(ciphertext_length);
    decrypt(key, iv, parameters.additional_data, ciphertext, tag)
}

/// Encrypts with a random IV. Returns `IV || ciphertext || tag`.
pub(in crate::crypto) fn wrap_with_generated_iv(
    key: &[u8],
    parameters: &Parameters<'_>,
    plaintext: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    let mut iv = [0u8; GENERATED_IV_LENGTH];
    random.fill_bytes(&mut iv);

    let parameters = Parameters { initialization_vector: Some(&iv), ..*parameters };
    let ciphertext_and_tag = wrap(key, &parameters, plaintext)?;
    Ok([&iv[..], &ciphertext_and_tag].concat())
}

/// Decrypts a blob from [`wrap_with_generated_iv`].
pub(in crate::crypto) fn unwrap_with_generated_iv(
    key: &[u8],
    parameters: &Parameters<'_>,
    blob: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let (iv, rest) = blob.split_first_chunk::<GENERATED_IV_LENGTH>().ok_or(Error::Unwrap)?;
    let parameters = Parameters { initialization_vector: Some(iv), ..*parameters };
    unwrap(key, &parameters, rest)
}

/// Whether SP 800-38D (section 5.2.1.2) allows a tag of `length` bytes.
pub(in crate::crypto) fn allows_tag_length(length: usize) -> bool {
    matches!(length, 4 | 8 | 12..=FULL_TAG_LENGTH)
}

/// The requested tag length, if it is allowed.
fn tag_length(parameters: &Parameters<'_>) -> Result<usize, Error> {
    let length = parameters.tag_length;
    if allows_tag_length(length) { Ok(length) } else { Err(Error::WrapParameters) }
}

/// The key and nonce for AWS-LC, or `None` unless the IV is 12 bytes and the tag is full-length.
fn aws_lc_key_and_nonce(
    key: &[u8],
    iv: &[u8],
    tag_length: usize,
) -> Option<(LessSafeKey, Nonce12)> {
    if tag_length != FULL_TAG_LENGTH {
        return None;
    }

    let algorithm = match key.len() {
        16 => &AES_128_GCM,
        24 => &AES_192_GCM,
        32 => &AES_256_GCM,
        _ => return None,
    };
    let key = LessSafeKey::new(UnboundKey::new(algorithm, key).ok()?);
    let nonce = Nonce12::try_assume_unique_for_key(iv).ok()?;
    Some((key, nonce))
}

/// Decrypts `ciphertext` and verifies `tag`, which may be truncated to any allowed length.
fn decrypt(
    key: &[u8],
    iv: &[u8],
    additional_data: &[u8],
    ciphertext: &[u8],
    tag: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    // Counter mode is its own inverse, so encrypting recovers the plaintext. The resulting tag
    // covers the wrong data, and is discarded.
    let mut plaintext = Zeroizing::new(ciphertext.to_vec());
    encrypt(key, iv, additional_data, &mut plaintext)?;

    // Encrypting a copy of the plaintext gives the correct tag.
    let mut copy = Zeroizing::new(plaintext.to_vec());
    let full_tag = encrypt(key, iv, additional_data, &mut copy)?;

    let is_authentic = bool::from(full_tag[..tag.len()].ct_eq(tag));
    if is_authentic { Ok(plaintext) } else { Err(Error::Unwrap) }
}

/// Encrypts `buffer` in place and returns the full tag.
fn encrypt(key: &[u8], iv: &[u8], additional_data: &[u8], buffer: &mut [u8]) -> Result<Tag, Error> {
    with_aes!(key, cipher => match iv.len() {
        12 => encrypt_with::<_, U12>(cipher, iv, additional_data, buffer),
        16 => encrypt_with::<_, U16>(cipher, iv, additional_data, buffer),
        _ => Err(Error::WrapParameters),
    })
}

/// Encrypts `buffer` in place with an IV of `N` bytes, and returns the full-length tag.
fn encrypt_with<C, N>(
    cipher: C,
    iv: &[u8],
    additional_data: &[u8],
    buffer: &mut [u8],
) -> Result<Tag, Error>
where
    C: BlockCipherEncrypt<BlockSize = U16>,
    N: ArraySize,
{
    let iv = Nonce::<N>::try_from(iv).map_err(|_| Error::WrapParameters)?;
    AesGcm::<C, N>::from(cipher)
        .encrypt_inout_detached(&iv, additional_data, buffer.into())
        .map_err(|_| Error::PlaintextLength)
}
