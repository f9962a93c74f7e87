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
    let half = checked_semiblock_size::<C>(iv)?;
    if !plaintext.len().is_multiple_of(half) || plaintext.len() < MIN_PLAINTEXT_SEMIBLOCKS * half {
        return Err(Error::PlaintextLength);
    }

    let mut blob = [iv, plaintext].concat();
    let (check_value, data) = blob.split_at_mut(half);
    let mut block = Zeroizing::new(Block::<C>::default());

    // Each step encrypts the running check value, which starts as the IV, with one semiblock.
    let mut step = 0;
    for _ in 0..ROUNDS {
        for semiblock in data.chunks_mut(half) {
            step += 1;
            block[..half].copy_from_slice(check_value);
            block[half..].copy_from_slice(semiblock);
            cipher.encrypt_block(&mut block);
            check_value.copy_from_slice(&block[..half]);
            semiblock.copy_from_slice(&block[half..]);
            xor_step(check_value, step);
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
    let half = checked_semiblock_size::<C>(iv)?;
    if !blob.len().is_multiple_of(half) || blob.len() < (MIN_PLAINTEXT_SEMIBLOCKS + 1) * half {
        return Err(Error::Unwrap);
    }

    let (check_value, ciphertext) = blob.split_at(half);
    let mut check_value = Zeroizing::new(check_value.to_vec());
    let mut plaintext = Zeroizing::new(ciphertext.to_vec());
    let mut block = Zeroizing::new(Block::<C>::default());

    // Undo the steps of `wrap`, from the last to the first.
    let semiblock_count = (ciphertext.len() / half) as u64;
    let mut step = ROUNDS * semiblock_count;
    for _ in 0..ROUNDS {
        for semiblock in plaintext.chunks_mut(half).rev() {
            xor_step(&mut check_value, step);
            step -= 1;
            block[..half].copy_from_slice(&check_value);
            block[half..].copy_from_slice(semiblock);
            cipher.decrypt_block(&mut block);
            check_value.copy_from_slice(&block[..half]);
            semiblock.copy_from_slice(&block[half..]);
        }
    }

    let is_authentic = bool::from(check_value.as_slice().ct_eq(iv));
    if is_authentic { Ok(plaintext) } else { Err(Error::Unwrap) }
}

/// Wraps a single semiblock: it is encrypted together with the IV as one block (RFC 3394, section
/// 2).
pub(super) fn wrap_one<C: BlockCipherEncrypt>(
    cipher: &C,
    iv: &[u8],
    plaintext: &[u8],
) -> Result<Vec<u8>, Error> {
    checked_semiblock_size::<C>(iv)?;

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
    let half = checked_semiblock_size::<C>(iv)?;
    let mut block = Zeroizing::new(blob.to_vec());
    cipher.decrypt_block(block.as_mut_slice().try_into().map_err(|_| Error::Unwrap)?);

    let (check_value, plaintext) = block.split_at(half);
    let is_authentic = bool::from(check_value.ct_eq(iv));
    if is_authentic { Ok(Zeroizing::new(plaintext.to_vec())) } else { Err(Error::Unwrap) }
}

/// Returns the semiblock size, or an error if `iv` isn't exactly that long.
fn checked_semiblock_size<C: BlockSizeUser>(iv: &[u8]) -> Result<usize, Error> {
    let half = C::block_size() / 2;
    if iv.len() == half { Ok(half) } else { Err(Error::WrapParameters) }
}

/// XORs the big-endian step counter into `semiblock`.
fn xor_step(semiblock: &mut [u8], step: u64) {
    for (byte, step_byte) in semiblock.iter_mut().rev().zip(step.to_le_bytes()) {
        *byte ^= step_byte;
    }
}
