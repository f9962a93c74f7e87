//! Multi-part AES and Triple DES encryption in ECB, CBC and CTR mode (SP 800-38A).

use cbc::{Decryptor, Encryptor};
use cipher::array::Array;
use cipher::block_padding::{Padding, Pkcs7};
use cipher::{
    Block, BlockCipherDecrypt, BlockCipherEncrypt, BlockModeDecrypt, BlockModeEncrypt, InnerIvInit,
    KeyInit, StreamCipher, StreamCipherCoreWrapper,
};
use ctr::CtrCore;
use ctr::flavors::Ctr128BE;
use des::TdesEde3;
use rand_core::CryptoRng;
use zeroize::Zeroizing;

use super::Error;
use super::cipher::{CipherScheme, Direction, convert};
use super::wrap::WrappingKey;
use super::wrap::aes_key_wrap::with_aes;

const AES_BLOCK_SIZE: usize = 16;
const DES_BLOCK_SIZE: usize = 8;

/// A function that processes whole blocks in place.
type BlockFunction = Box<dyn FnMut(&mut [u8]) + Send>;

/// A multi-part encryption or decryption operation with a symmetric key.
pub(crate) struct BlockStream {
    process: BlockFunction,
    direction: Direction,
    is_padded: bool,
    /// The block size in bytes, or 1 in CTR mode, which accepts input of any length.
    block_size: usize,
    /// Buffered input that doesn't fill a block yet. When decrypting with padding, the last full
    /// block is held back here too.
    buffer: Zeroizing<Vec<u8>>,
    /// How many more bytes can be processed before the CTR counter wraps around.
    bytes_left: u128,
}

impl BlockStream {
    /// Starts a multi-part operation with `key`.
    pub fn new(
        scheme: &CipherScheme,
        key: WrappingKey<'_>,
        direction: Direction,
    ) -> Result<Self, Error> {
        let process = block_function(scheme, key, direction)?;
        let block_size = match (scheme, key) {
            // CTR mode accepts input of any length.
            (CipherScheme::Counter { .. }, _) => 1,
            (_, WrappingKey::Des3(_)) => DES_BLOCK_SIZE,
            _ => AES_BLOCK_SIZE,
        };
        let bytes_left = match scheme {
            CipherScheme::Counter { block, bits } => counter_capacity(block, *bits)?,
            _ => u128::MAX,
        };

        let is_padded = matches!(scheme, CipherScheme::CbcPadded(_));
        Ok(Self {
            process,
            direction,
            is_padded,
            block_size,
            buffer: Zeroizing::default(),
            bytes_left,
        })
    }

    /// Returns the output length for the next part of the input, in bytes. The result is exact,
    /// except for the last part of a padded decryption, where it is an upper bound.
    pub fn max_output(&self, part_length: usize, is_last: bool) -> usize {
        if !is_last || !self.is_padded {
            return self.ready_length(part_length);
        }

        let input_length = self.buffer.len() + part_length;
        let aligned_length = input_length - input_length % self.block_size;
        match self.direction {
            // Padding completes the leftover bytes, or else fills a block of its own.
            Direction::Encrypt => aligned_length + self.block_size,
            Direction::Decrypt => aligned_length,
        }
    }

    /// The number of bytes that [`Self::update`] returns for a part of this length.
    fn ready_length(&self, part_length: usize) -> usize {
        let input_length = self.buffer.len() + part_length;
        let leftover = input_length % self.block_size;
        if self.is_padded && self.direction == Direction::Decrypt && leftover == 0 {
            // Hold back the last block, because it contains the padding if no more data follows.
            return input_length.saturating_sub(self.block_size);
        }
        input_length - leftover
    }

    /// Processes the next part of the data, and returns the finished blocks.
    pub fn update(&mut self, part: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
        self.bytes_left =
            self.bytes_left.checked_sub(part.len() as u128).ok_or(Error::PlaintextLength)?;
        let ready_length = self.ready_length(part.len());

        // Take the blocks that are ready out of the buffer, and leave the rest for the next call.
        self.buffer.extend_from_slice(part);
        let rest = Zeroizing::new(self.buffer[ready_length..].to_vec());
        let mut ready = std::mem::replace(&mut self.buffer, rest);
        ready.truncate(ready_length);

        (self.process)(&mut ready);
        Ok(ready)
    }

    /// Finishes the operation, and returns the remaining output.
    pub fn finish(mut self) -> Result<Zeroizing<Vec<u8>>, Error> {
        let mut last_block = std::mem::take(&mut self.buffer);
        if !self.is_padded {
            // `update` has processed every whole block, so anything left is a partial one.
            return if last_block.is_empty() {
                Ok(last_block)
            } else {
                Err(Error::PlaintextLength)
            };
        }

        match self.direction {
            Direction::Encrypt => self.pad_and_encrypt(&mut last_block),
            Direction::Decrypt => self.decrypt_and_unpad(&mut last_block)?,
        }
        Ok(last_block)
    }

    fn decrypt_and_unpad(&mut self, last_block: &mut Vec<u8>) -> Result<(), Error> {
        // `update` held back the block that contains the padding.
        if last_block.len() != self.block_size {
            return Err(Error::PlaintextLength);
        }
        (self.process)(last_block.as_mut_slice());
        let data_length = Pkcs7::raw_unpad(last_block).map_err(|_| Error::Unwrap)?.len();
        last_block.truncate(data_length);
        Ok(())
    }

    fn pad_and_encrypt(&mut self, last_block: &mut Vec<u8>) {
        let data_length = last_block.len();
        last_block.resize(self.block_size, 0);
        Pkcs7::raw_pad(last_block, data_length);
        (self.process)(last_block.as_mut_slice());
    }
}

/// Returns how many bytes can be processed before the low `bits` bits of `block` wrap around.
fn counter_capacity(block: &[u8], bits: u32) -> Result<u128, Error> {
    let block = block.try_into().map_err(|_| Error::WrapParameters)?;
    match bits {
        1..128 => {
            let counter_limit = 1_u128 << bits;
            let counter = u128::from_be_bytes(block) % counter_limit;
            let blocks_left = counter_limit - counter;
            Ok(blocks_left.saturating_mul(AES_BLOCK_SIZE as u128))
        }
        // A counter that fills the whole block is treated as unlimited.
        128 => Ok(u128::MAX),
        _ => Err(Error::WrapParameters),
    }
}

/// Selects the cipher by the key's type and length, and the mode by `scheme`.
fn block_function(
    scheme: &CipherScheme,
    key: WrappingKey<'_>,
    direction: Direction,
) -> Result<BlockFunction, Error> {
    match (key, scheme) {
        (WrappingKey::Aes(key), CipherScheme::Counter { block, .. }) => aes_ctr(key, block),
        (WrappingKey::Aes(key), _) => match key.len() {
            16 => ecb_or_cbc::<aes::Aes128>(scheme, key, direction),
            24 => ecb_or_cbc::<aes::Aes192>(scheme, key, direction),
            _ => ecb_or_cbc::<aes::Aes256>(scheme, key, direction),
        },
        (WrappingKey::Des3(key), _) => ecb_or_cbc::<TdesEde3>(scheme, key, direction),
        _ => Err(Error::WrappingKey),
    }
}

/// Creates the block function for cipher `C` in ECB or CBC mode. The caller handles any padding.
fn ecb_or_cbc<C>(
    scheme: &CipherScheme,
    key: &[u8],
    direction: Direction,
) -> Result<BlockFunction, Error>
where
    C: BlockCipherEncrypt + BlockCipherDecrypt + KeyInit + Send + 'static,
{
    use CipherScheme::{Cbc, CbcPadded, Ecb};
    use Direction::{Decrypt, Encrypt};

    let cipher = C::new_from_slice(key).map_err(|_| Error::WrappingKey)?;
    let invalid_iv = |_| Error::WrapParameters;

    Ok(match (scheme, direction) {
        (Ecb, Encrypt) => Box::new(move |data| cipher.encrypt_blocks(as_blocks::<C>(data))),
        (Ecb, Decrypt) => Box::new(move |data| cipher.decrypt_blocks(as_blocks::<C>(data))),
        (Cbc(iv) | CbcPadded(iv), Encrypt) => {
            let mut mode = Encryptor::inner_iv_slice_init(cipher, iv).map_err(invalid_iv)?;
            Box::new(move |data| mode.encrypt_blocks(as_blocks::<C>(data)))
        }
        (Cbc(iv) | CbcPadded(iv), Decrypt) => {
            let mut mode = Decryptor::inner_iv_slice_init(cipher, iv).map_err(invalid_iv)?;
            Box::new(move |data| mode.decrypt_blocks(as_blocks::<C>(data)))
        }
        _ => return Err(Error::WrappingKey),
    })
}

/// Creates the block function for AES-CTR.
fn aes_ctr(key: &[u8], counter_block: &[u8]) -> Result<BlockFunction, Error> {
    with_aes!(key, cipher => {
        let core = CtrCore::<_, Ctr128BE>::inner_iv_slice_init(cipher, counter_block)
            .map_err(|_| Error::WrapParameters)?;
        let mut mode = StreamCipherCoreWrapper::from_core(core);
        Ok(Box::new(move |data: &mut [u8]| mode.apply_keystream(data)) as BlockFunction)
    })
}

fn as_blocks<C: BlockCipherEncrypt>(data: &mut [u8]) -> &mut [Block<C>] {
    Array::slice_as_chunks_mut(data).0
}

/// Encrypts or decrypts `data` in one step, with any scheme. ECB, CBC and CTR go through a
/// `BlockStream`, and the others through [`convert`].
pub(crate) fn encrypt_or_decrypt(
    scheme: &CipherScheme,
    key: WrappingKey<'_>,
    direction: Direction,
    data: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    if !scheme.takes_parts() {
        return convert(scheme, key, direction, data, random);
    }

    let mut stream = BlockStream::new(scheme, key, direction)?;
    let mut bytes = stream.update(data)?;
    bytes.extend_from_slice(&stream.finish()?);
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::openssl_oracle::{digits, openssl};

    const BLOCK: [u8; 16] = [0xfe; 16];

    /// Encrypts `data` in chunks of `part` bytes, checks that it decrypts, and returns the
    /// ciphertext.
    fn round_trip(
        scheme: &CipherScheme,
        key: WrappingKey<'_>,
        data: &[u8],
        part: usize,
    ) -> Vec<u8> {
        let run = |direction, data: &[u8]| {
            let mut stream = BlockStream::new(scheme, key, direction).unwrap();
            let mut result = Vec::new();
            for part in data.chunks(part) {
                let max_output = stream.max_output(part.len(), false);
                let ready = stream.update(part).unwrap();
                assert!(ready.len() <= max_output);
                result.extend_from_slice(&ready);
            }
            result.extend_from_slice(&stream.finish().unwrap());
            result
        };
        let encrypted = run(Direction::Encrypt, data);
        assert_eq!(run(Direction::Decrypt, &encrypted), data);
        encrypted
    }

    #[test]
    #[ignore = "needs openssl"]
    fn multi_part_encryption_matches_openssl() {
        let data: Vec<u8> = (0..=255).cycle().take(480).collect();
        let (aes, des) = ([7; 32], *b"0123456789abcdefghijklmn");
        for (scheme, key, name, iv) in [
            (CipherScheme::Ecb, WrappingKey::Aes(&aes[..16]), "aes-128-ecb", &[][..]),
            (CipherScheme::Cbc(BLOCK.into()), WrappingKey::Aes(&aes[..24]), "aes-192-cbc", &BLOCK),
            (CipherScheme::Cbc(BLOCK.into()), WrappingKey::Aes(&aes), "aes-256-cbc", &BLOCK),
            (
                CipherScheme::Counter { block: BLOCK.into(), bits: 128 },
                WrappingKey::Aes(&aes),
                "aes-256-ctr",
                &BLOCK,
            ),
            (CipherScheme::Ecb, WrappingKey::Des3(&des), "des-ede3", &[]),
            (CipherScheme::Cbc(vec![9; 8]), WrappingKey::Des3(&des), "des-ede3-cbc", &[9; 8]),
        ] {
            let (WrappingKey::Aes(bytes) | WrappingKey::Des3(bytes)) = key else { unreachable!() };
            let (name, bytes, iv) = (format!("-{name}"), digits(bytes), digits(iv));
            let mut arguments = vec!["enc", &name, "-nopad", "-K", &bytes];
            if !iv.is_empty() {
                arguments.extend(["-iv", &iv]);
            }
            let expected = openssl(&arguments, &data).unwrap();
            for part in [1, 7, 16, 100, 480] {
                assert_eq!(round_trip(&scheme, key, &data, part), expected, "{name} {part}");
            }
        }
        let key = digits(&aes);
        for length in [0, 1, 15, 16, 17, 32] {
            let (scheme, data) = (CipherScheme::CbcPadded(BLOCK.into()), &data[..length]);
            let iv = digits(&BLOCK);
            let expected = openssl(&["enc", "-aes-256-cbc", "-K", &key, "-iv", &iv], data);
            for part in [1, 16, 17] {
                let encrypted = round_trip(&scheme, WrappingKey::Aes(&aes), data, part);
                assert_eq!(encrypted, expected.clone().unwrap(), "{length} {part}");
            }
        }
    }

    /// Covers a partial block, bad padding, an IV of the wrong length, and counter overflow.
    #[test]
    fn block_cipher_rejects_invalid_input() {
        let key = WrappingKey::Aes(&[7; 16]);
        let stream = |scheme: &CipherScheme, direction| BlockStream::new(scheme, key, direction);
        for scheme in [CipherScheme::Ecb, CipherScheme::Cbc(BLOCK.into())] {
            for direction in [Direction::Encrypt, Direction::Decrypt] {
                let mut stream = stream(&scheme, direction).unwrap();
                assert_eq!(stream.update(&[1; 17]).unwrap().len(), 16);
                assert_eq!(stream.finish().unwrap_err(), Error::PlaintextLength);
            }
        }
        let padded = CipherScheme::CbcPadded(BLOCK.into());
        let mut changed = stream(&padded, Direction::Decrypt).unwrap();
        assert_eq!(changed.update(&[1; 32]).unwrap().len(), 16);
        assert_eq!(changed.finish().unwrap_err(), Error::Unwrap);
        let nothing = stream(&padded, Direction::Decrypt).unwrap();
        assert_eq!(nothing.finish().unwrap_err(), Error::PlaintextLength);
        assert!(stream(&CipherScheme::Cbc(vec![1; 12]), Direction::Encrypt).is_err());
        assert!(stream(&CipherScheme::RsaPkcs1, Direction::Encrypt).is_err());

        // Start an 8-bit counter at 0xff. One block can be encrypted, but any more data would make
        // the counter wrap around, and must be rejected.
        let mut end = BLOCK;
        end[15] = 0xff;
        let counter = CipherScheme::Counter { block: end.into(), bits: 8 };
        let mut stream = stream(&counter, Direction::Encrypt).unwrap();
        assert_eq!(stream.update(&[1; 16]).unwrap().len(), 16);
        assert_eq!(stream.update(&[1]).unwrap_err(), Error::PlaintextLength);
    }
}
