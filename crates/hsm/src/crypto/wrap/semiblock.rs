//! The SP 800-38F wrapping functions W (section 6.1) and TW (section 7) and their inverses, generic
//! over the block cipher. A semiblock is half a block: 8 bytes for AES (RFC 3394) and 4 for Triple
//! DES. The `aes-kw` crate supports neither custom IVs nor Triple DES.

use crate::crypto::Error;
use cipher::{Block, BlockCipherDecrypt, BlockCipherEncrypt, BlockSizeUser};
use ctutils::CtEq;
use zeroize::Zeroizing;

const ROUNDS: u64 = 6;

const MIN_PLAINTEXT_SEMIBLOCKS: usize = 2;

/// Wraps `plaintext`. The blob is one semiblock longer.
pub(super) fn wrap<C: BlockCipherEncrypt>(
    cipher: &C,
    iv: &[u8],
    plaintext: &[u8],
) -> Result<Vec<u8>, Error> {
    let half = half_block::<C>(iv)?;
    if !plaintext.len().is_multiple_of(half) || plaintext.len() < MIN_PLAINTEXT_SEMIBLOCKS * half {
        return Err(Error::PlaintextLength);
    }
    let mut blob = [iv, plaintext].concat();
    let (check, rest) = blob.split_at_mut(half);
    let mut block = Zeroizing::new(Block::<C>::default());
    let mut step = 0;
    for _ in 0..ROUNDS {
        for semiblock in rest.chunks_mut(half) {
            step += 1;
            block[..half].copy_from_slice(check);
            block[half..].copy_from_slice(semiblock);
            cipher.encrypt_block(&mut block);
            check.copy_from_slice(&block[..half]);
            semiblock.copy_from_slice(&block[half..]);
            add_step(check, step);
        }
    }
    Ok(blob)
}

/// Unwraps a blob from [`wrap`].
pub(super) fn unwrap<C: BlockCipherDecrypt>(
    cipher: &C,
    iv: &[u8],
    blob: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let half = half_block::<C>(iv)?;
    if !blob.len().is_multiple_of(half) || blob.len() < (MIN_PLAINTEXT_SEMIBLOCKS + 1) * half {
        return Err(Error::Unwrap);
    }
    let (check, rest) = blob.split_at(half);
    let mut check = Zeroizing::new(check.to_vec());
    let mut plaintext = Zeroizing::new(rest.to_vec());
    let mut block = Zeroizing::new(Block::<C>::default());
    let mut step = ROUNDS * (rest.len() / half) as u64;
    for _ in 0..ROUNDS {
        for semiblock in plaintext.chunks_mut(half).rev() {
            add_step(&mut check, step);
            step -= 1;
            block[..half].copy_from_slice(&check);
            block[half..].copy_from_slice(semiblock);
            cipher.decrypt_block(&mut block);
            check.copy_from_slice(&block[..half]);
            semiblock.copy_from_slice(&block[half..]);
        }
    }
    if check.as_slice().ct_eq(iv).into() { Ok(plaintext) } else { Err(Error::Unwrap) }
}

/// Wraps a single semiblock: it is encrypted together with the IV as one block (RFC 3394, section
/// 2).
pub(super) fn wrap_one<C: BlockCipherEncrypt>(
    cipher: &C,
    iv: &[u8],
    plaintext: &[u8],
) -> Result<Vec<u8>, Error> {
    half_block::<C>(iv)?;
    let mut blob = [iv, plaintext].concat();
    cipher.encrypt_block(blob.as_mut_slice().try_into().map_err(|_| Error::PlaintextLength)?);
    Ok(blob)
}

/// Unwraps a blob from [`wrap_one`].
pub(super) fn unwrap_one<C: BlockCipherDecrypt>(
    cipher: &C,
    iv: &[u8],
    blob: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let half = half_block::<C>(iv)?;
    let mut block = Zeroizing::new(blob.to_vec());
    cipher.decrypt_block(block.as_mut_slice().try_into().map_err(|_| Error::Unwrap)?);
    let (check, plaintext) = block.split_at(half);
    if check.ct_eq(iv).into() { Ok(plaintext.to_vec().into()) } else { Err(Error::Unwrap) }
}

/// Returns the semiblock size, or an error if `iv` isn't exactly that long.
fn half_block<C: BlockSizeUser>(iv: &[u8]) -> Result<usize, Error> {
    let half = C::block_size() / 2;
    if iv.len() == half { Ok(half) } else { Err(Error::WrapParameters) }
}

/// XORs the big-endian step counter into `semiblock`.
fn add_step(semiblock: &mut [u8], step: u64) {
    for (byte, addend) in semiblock.iter_mut().rev().zip(step.to_le_bytes()) {
        *byte ^= addend;
    }
}
