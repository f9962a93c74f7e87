//! The header that kmu prepends to a wrapped key. It records the wrapping mechanism and the key's
//! class, type and attributes. Its SHA-256 digest is wrapped along with the key, so that tampering
//! is detected.
//!
//! Layout, with big-endian numbers: `KMUW`, version 1; mechanism, hash, tag length, class and key
//! type, one byte each; boolean attributes, 4 bytes; IV, label and ID, each with a one-byte length
//! prefix.

use crate::crypto::wrap::{Hash, Mechanism};
use crate::types::{Booleans, Class, KeyId, KeyType, Label};

const MAGIC: &[u8] = b"KMUW\x01";

/// Describes a wrapped key, so that it can be unwrapped without restating its parameters, except
/// for the AAD.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrapHeader {
    /// The wrapping mechanism.
    pub mechanism: Mechanism,
    /// The hash function, for RSA mechanisms.
    pub hash: Hash,
    /// The tag length in bytes, for GCM mechanisms.
    pub tag_length: u8,
    /// The wrapped key's class: `Class::Private` or `Class::Secret`.
    pub class: Class,
    /// The wrapped key's algorithm.
    pub key_type: KeyType,
    /// The key's boolean attributes. Only the usage flags are restored on unwrap.
    pub booleans: Booleans,
    /// The initialization vector, which may be empty.
    pub initialization_vector: Vec<u8>,
    /// The default label for the unwrapped key.
    pub label: Label,
    /// The ID that the unwrapped key gets if the unwrap request doesn't give one.
    pub id: KeyId,
}

impl WrapHeader {
    /// Serializes the header in the layout described in the module documentation.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = MAGIC.to_vec();
        // The conversions are safe: mechanisms are numbered 4 to 12, and hash functions 2 to 6.
        let numbers = [self.mechanism.number() as u8, self.hash.number() as u8, self.tag_length];
        bytes.extend(numbers);
        bytes.extend([self.class.number(), self.key_type.number()]);
        bytes.extend(self.booleans.to_bits().to_be_bytes());

        let label = self.label.as_str().as_bytes();
        let id = self.id.as_bytes();
        for part in [&self.initialization_vector[..], label, id] {
            // IVs are at most 16 bytes, and labels and IDs at most 127, so the length fits.
            bytes.push(part.len() as u8);
            bytes.extend_from_slice(part);
        }
        bytes
    }

    /// Reads the header at the start of a file. Also returns its length in bytes.
    pub fn decode(bytes: &[u8]) -> Option<(Self, usize)> {
        let (fixed_fields, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk::<9>()?;
        let [mechanism, hash, tag_length, class, key_type, booleans @ ..] = *fixed_fields;
        let (iv, rest) = split_length_prefixed(rest)?;
        let (label, rest) = split_length_prefixed(rest)?;
        let (id, rest) = split_length_prefixed(rest)?;

        let header = Self {
            mechanism: Mechanism::from_number(mechanism.into())?,
            hash: Hash::from_number(hash.into())?,
            tag_length,
            class: Class::from_number(class)?,
            key_type: KeyType::from_number(key_type)?,
            booleans: Booleans::from_bits(u32::from_be_bytes(booleans)),
            initialization_vector: iv.to_vec(),
            label: Label::new(str::from_utf8(label).ok()?).ok()?,
            id: KeyId::new(id).ok()?,
        };
        Some((header, bytes.len() - rest.len()))
    }
}

/// Splits off a field that has a one-byte length prefix. Returns the field and the remaining bytes.
fn split_length_prefixed(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first()?;
    rest.split_at_checked(usize::from(*length))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn header() -> WrapHeader {
        WrapHeader {
            mechanism: Mechanism::RsaAes,
            hash: Hash::Sha256,
            tag_length: 16,
            class: Class::Secret,
            key_type: KeyType::Aes,
            booleans: Booleans::from_bits(7),
            initialization_vector: vec![1; 12],
            label: Label::new("a label").unwrap(),
            id: KeyId::new("").unwrap(),
        }
    }

    #[test]
    fn header_round_trips_and_truncated_header_is_rejected() {
        let bytes = header().encode();
        let followed = [&bytes[..], b"wrapped"].concat();
        assert_eq!(WrapHeader::decode(&followed), Some((header(), bytes.len())));
        for end in 0..bytes.len() {
            assert_eq!(WrapHeader::decode(&bytes[..end]), None);
        }
    }

    proptest! {
        #[test]
        fn decoding_arbitrary_bytes_as_a_header_never_panics(bytes: Vec<u8>) {
            let _ = WrapHeader::decode(&bytes);
            let _ = WrapHeader::decode(&[MAGIC, &bytes].concat());
        }
    }
}
