//! AES key wrap (RFC 3394) with and without PKCS#5 padding, and AES key wrap with padding
//! (RFC 5649). These are `wrapKey` mechanisms 4 to 6.

use super::semiblock;
use crate::crypto::Error;
use aes_kw::{AesKwp, InnerInit};
use cipher::block_padding::{Padding, Pkcs7};
use zeroize::Zeroizing;

/// The default initial value (RFC 3394, section 2.2.3.1).
pub const DEFAULT_IV: [u8; 8] = [0xa6; 8];

/// The block size for PKCS#5 padding in bytes: half an AES block.
const PADDED_BLOCK: usize = 8;

/// Evaluates `$use` with `$cipher` bound to AES-128, AES-192 or AES-256, depending on the length of
/// `$key`.
macro_rules! with_aes {
    ($key:expr, $cipher:ident => $use:expr) => {
        match $key.len() {
            16 => with_aes!(::aes::Aes128, $key, $cipher => $use),
            24 => with_aes!(::aes::Aes192, $key, $cipher => $use),
            32 => with_aes!(::aes::Aes256, $key, $cipher => $use),
            _ => Err(Error::WrappingKey),
        }
    };
    ($aes:ty, $key:expr, $cipher:ident => $use:expr) => {{
        let $cipher = <$aes as ::cipher::KeyInit>::new_from_slice($key)
            .map_err(|_| Error::WrappingKey)?;
        $use
    }};
}
pub(in crate::crypto) use with_aes;

/// Wraps with unpadded RFC 3394. The plaintext must be a multiple of 8 bytes and at least 16. The
/// result is 8 bytes longer.
pub(super) fn wrap(key: &[u8], iv: Option<&[u8]>, plaintext: &[u8]) -> Result<Vec<u8>, Error> {
    let iv = iv.unwrap_or(&DEFAULT_IV);
    with_aes!(key, cipher => semiblock::wrap(&cipher, iv, plaintext))
}

/// Unwraps a blob from [`wrap`].
pub(super) fn unwrap(
    key: &[u8],
    iv: Option<&[u8]>,
    blob: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let iv = iv.unwrap_or(&DEFAULT_IV);
    with_aes!(key, cipher => semiblock::unwrap(&cipher, iv, blob))
}

/// Adds PKCS#5 padding, then wraps with RFC 3394. The result is 9 to 16 bytes longer.
pub(super) fn wrap_pkcs5(
    key: &[u8],
    iv: Option<&[u8]>,
    plaintext: &[u8],
) -> Result<Vec<u8>, Error> {
    let padded = add_pkcs5_padding(plaintext);
    if padded.len() > PADDED_BLOCK {
        return wrap(key, iv, &padded);
    }

    // The usual algorithm needs at least two blocks, so a single one is a special case.
    let iv = iv.unwrap_or(&DEFAULT_IV);
    with_aes!(key, cipher => semiblock::wrap_one(&cipher, iv, &padded))
}

fn add_pkcs5_padding(plaintext: &[u8]) -> Zeroizing<Vec<u8>> {
    let tail_length = plaintext.len() % PADDED_BLOCK;
    let last_block_start = plaintext.len() - tail_length;
    let mut padded = Zeroizing::new(vec![0u8; last_block_start + PADDED_BLOCK]);
    padded[..plaintext.len()].copy_from_slice(plaintext);
    // `raw_pad` requires the offset to be less than the block size, which always holds here.
    Pkcs7::raw_pad(&mut padded[last_block_start..], tail_length);
    padded
}

/// Unwraps a blob from [`wrap_pkcs5`]. Bad padding and a failed integrity check give the same
/// error.
pub(super) fn unwrap_pkcs5(
    key: &[u8],
    iv: Option<&[u8]>,
    blob: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let padded = if blob.len() > 2 * PADDED_BLOCK {
        unwrap(key, iv, blob)?
    } else {
        // The blob holds only the IV and a single block, which is a special case.
        let iv = iv.unwrap_or(&DEFAULT_IV);
        with_aes!(key, cipher => semiblock::unwrap_one(&cipher, iv, blob))?
    };

    remove_pkcs5_padding(padded)
}

fn remove_pkcs5_padding(mut padded: Zeroizing<Vec<u8>>) -> Result<Zeroizing<Vec<u8>>, Error> {
    // The unwrapped data is at least one block long, so this can't underflow.
    let last_block_start = padded.len() - PADDED_BLOCK;
    let tail_length =
        Pkcs7::raw_unpad(&padded[last_block_start..]).map_err(|_| Error::Unwrap)?.len();
    padded.truncate(last_block_start + tail_length);
    Ok(padded)
}

/// Wraps with RFC 5649, which pads the plaintext and records its length.
pub(super) fn wrap_with_length(key: &[u8], plaintext: &[u8]) -> Result<Vec<u8>, Error> {
    let padded_length = plaintext.len().next_multiple_of(PADDED_BLOCK);
    let mut blob = vec![0u8; DEFAULT_IV.len() + padded_length];
    with_aes!(key, cipher => {
        let wrapped = AesKwp::inner_init(cipher).wrap_key(plaintext, &mut blob);
        wrapped.map(drop).map_err(|_| Error::PlaintextLength)
    })?;
    Ok(blob)
}

/// Unwraps a blob from [`wrap_with_length`].
pub(super) fn unwrap_with_length(key: &[u8], blob: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
    let mut plaintext = Zeroizing::new(vec![0u8; blob.len()]);
    let length = with_aes!(key, cipher => {
        let unwrapped = AesKwp::inner_init(cipher).unwrap_key(blob, &mut plaintext);
        unwrapped.map(<[u8]>::len).map_err(|_| Error::Unwrap)
    })?;
    plaintext.truncate(length);
    Ok(plaintext)
}
