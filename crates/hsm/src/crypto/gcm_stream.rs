//! Multi-part AES-GCM, built on the single-part functions.

use rand_core::CryptoRng;
use zeroize::Zeroizing;

use super::Error;
use super::cipher::{CipherScheme, Direction, convert};
use super::wrap::WrappingKey;

/// The maximum length of a multi-part message, which is buffered in memory as a whole.
const MAX_LENGTH: usize = 1 << 30;

/// A multi-part AES-GCM operation. Encryption returns each part's ciphertext immediately.
/// Decryption returns no plaintext until the tag has been verified.
pub struct GcmStream {
    scheme: CipherScheme,
    direction: Direction,
    tag_length: usize,
    /// All input received so far.
    data: Zeroizing<Vec<u8>>,
    /// The keystream, obtained by encrypting zeros.
    keystream: Zeroizing<Vec<u8>>,
}

impl GcmStream {
    /// Starts a multi-part encryption or decryption. Returns `None` unless `scheme` is AES-GCM with
    /// a caller-supplied IV.
    pub fn new(scheme: &CipherScheme, direction: Direction) -> Option<Self> {
        let CipherScheme::Gcm { tag_length, .. } = *scheme else { return None };
        Some(Self {
            scheme: scheme.clone(),
            direction,
            tag_length,
            data: Zeroizing::default(),
            keystream: Zeroizing::default(),
        })
    }

    /// Returns the maximum output length of the next call to `update`, or to `finish` if `is_last`
    /// is true. `more` is the length of that call's input.
    pub fn max_output(&self, more: usize, is_last: bool) -> usize {
        match self.direction {
            Direction::Encrypt if is_last => more + self.tag_length,
            Direction::Encrypt => more,
            Direction::Decrypt if is_last => {
                (self.data.len() + more).saturating_sub(self.tag_length)
            }
            Direction::Decrypt => 0,
        }
    }

    /// Processes the next part, and returns any output that is ready.
    pub fn update(
        &mut self,
        key: WrappingKey<'_>,
        part: &[u8],
        random: &mut dyn CryptoRng,
    ) -> Result<Zeroizing<Vec<u8>>, Error> {
        let start = self.data.len();
        self.append(part)?;
        let end = self.data.len();
        if self.direction == Direction::Decrypt {
            // No plaintext is released until `finish` has verified the tag.
            return Ok(Zeroizing::default());
        }

        if self.keystream.len() < end {
            self.grow_keystream(key, end, random)?;
        }

        let encrypted = part.iter().zip(&self.keystream[start..]).map(|(byte, mask)| byte ^ mask);
        Ok(Zeroizing::new(encrypted.collect()))
    }

    /// Computes at least `length` bytes of the keystream. GCM encrypts by XORing with it, so
    /// encrypting zeros reveals it.
    fn grow_keystream(
        &mut self,
        key: WrappingKey<'_>,
        length: usize,
        random: &mut dyn CryptoRng,
    ) -> Result<(), Error> {
        // The keystream is regenerated from the start, so grow it in powers of two to keep the
        // total work linear in the message length.
        let zeros = vec![0; length.next_power_of_two()];
        self.keystream = convert(&self.scheme, key, Direction::Encrypt, &zeros, random)?;
        // The output ends with a GCM tag, which isn't part of the keystream. Cut it off,
        // because revealing two tags for the same IV would allow forgeries.
        self.keystream.truncate(zeros.len());
        Ok(())
    }

    /// Processes the last part, and returns the remaining output.
    pub fn finish(
        mut self,
        key: WrappingKey<'_>,
        part: &[u8],
        random: &mut dyn CryptoRng,
    ) -> Result<Zeroizing<Vec<u8>>, Error> {
        let buffered_length = self.data.len();
        // If nothing is buffered, `part` is the whole message. Process it directly, without the
        // buffer's `MAX_LENGTH` limit.
        if buffered_length == 0 {
            return convert(&self.scheme, key, self.direction, part, random);
        }

        self.append(part)?;
        let mut output = convert(&self.scheme, key, self.direction, &self.data, random)?;
        if self.direction == Direction::Encrypt {
            // `update` has already returned the ciphertext of the earlier parts.
            output.drain(..buffered_length);
        }
        Ok(output)
    }

    fn append(&mut self, part: &[u8]) -> Result<(), Error> {
        if self.data.len() + part.len() > MAX_LENGTH {
            return Err(Error::PlaintextLength);
        }
        self.data.extend_from_slice(part);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::random;

    #[test]
    fn gcm_rejects_input_longer_than_the_limit() {
        let scheme =
            CipherScheme::Gcm { vector: vec![0; 12], additional_data: Vec::new(), tag_length: 16 };
        let (key, random) = (|| WrappingKey::Aes(&[7; 16]), &mut random::from_seed(1, 0));
        // This huge buffer is never read or written, so it uses no physical memory.
        let long = vec![0; MAX_LENGTH];
        for direction in [Direction::Encrypt, Direction::Decrypt] {
            let mut stream = GcmStream::new(&scheme, direction).unwrap();
            stream.update(key(), &[0], random).unwrap();
            assert_eq!(stream.update(key(), &long, random).err(), Some(Error::PlaintextLength));
            assert_eq!(stream.finish(key(), &long, random).err(), Some(Error::PlaintextLength));
        }
    }
}
