//! Support for reading keys in storage format 1. Decodes masked objects, and builds the associated
//! data that is needed to decrypt the key material in a database row.

use zeroize::Zeroizing;

use crate::types::attribute::Booleans;
use crate::types::key::{Class, Key, KeyType, OpenKey};
use crate::types::names::{Handle, KeyId, Label, UserId, decode_user_ids};

/// The first four bytes of a decrypted masked object in the old storage format 1: the length of its
/// first field. Masked objects in the current format begin differently.
pub const BEGINNING: &[u8] = &[0, 0, 0, 4];

/// Decodes a masked object, which is a sequence of fields, each prefixed with its length (4 bytes,
/// big-endian).
pub fn decode(content: &[u8]) -> Option<OpenKey> {
    let mut fields = FieldReader { rest: content };

    // The fields are read in the order in which they are stored. This format has no handle,
    // creation time or other attributes, so those are left zero or empty.
    let [class, key_type, m_value, token] = fields.array()?;
    let key = Key {
        handle: Handle(0),
        class: Class::from_number(class)?,
        key_type: KeyType::from_number(key_type)?,
        m_value,
        token: token == 1,
        owner: UserId::from_be_bytes(fields.array()?),
        booleans: Booleans::from_bits(fields.number()?),
        value_length: fields.number()?,
        check_value: fields.array()?,
        modulus_bits: fields.number()?,
        label: Label::new(fields.text()?).ok()?,
        id: KeyId::new(fields.bytes()?).ok()?,
        shared_with: decode_user_ids(fields.bytes()?)?,
        modulus: fields.bytes()?.to_vec(),
        public_exponent: fields.bytes()?.to_vec(),
        created: 0,
        others: Vec::new(),
    };
    let material = Zeroizing::new(fields.bytes()?.to_vec());

    if !fields.rest.is_empty() {
        return None;
    }
    Some(OpenKey { key, material })
}

/// Builds the associated data for a key's encrypted material from the other columns in its row.
pub fn seal_context(key: &Key) -> Vec<u8> {
    let shared_with: Vec<u8> = key.shared_with.iter().flat_map(|user| user.to_be_bytes()).collect();
    let fixed_size_fields = encode_fixed_size_fields(key);
    let parts = [
        fixed_size_fields.as_slice(),
        key.label.as_str().as_bytes(),
        key.id.as_bytes(),
        &shared_with,
        &key.modulus,
        &key.public_exponent,
    ];

    let mut context = b"kmu key 1".to_vec();
    for part in parts {
        context.extend_from_slice(&(part.len() as u64).to_be_bytes());
        context.extend_from_slice(part);
    }
    context
}

fn encode_fixed_size_fields(key: &Key) -> Vec<u8> {
    let fields = [
        &key.handle.0.to_be_bytes()[..],
        &[key.class.number(), key.key_type.number(), key.m_value, u8::from(key.token)],
        &key.owner.to_be_bytes(),
        &key.booleans.to_bits().to_be_bytes(),
        &key.value_length.to_be_bytes(),
        &key.check_value,
        &key.modulus_bits.to_be_bytes(),
        &key.created.to_be_bytes(),
    ];
    fields.concat()
}

/// Reads length-prefixed fields. Each method consumes one, and returns `None` if it is malformed.
struct FieldReader<'a> {
    rest: &'a [u8],
}

impl<'a> FieldReader<'a> {
    fn bytes(&mut self) -> Option<&'a [u8]> {
        let (length, rest) = self.rest.split_first_chunk()?;
        let (field, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        self.rest = rest;
        Some(field)
    }

    fn array<const LENGTH: usize>(&mut self) -> Option<[u8; LENGTH]> {
        self.bytes()?.try_into().ok()
    }

    fn number(&mut self) -> Option<u32> {
        self.array().map(u32::from_be_bytes)
    }

    fn text(&mut self) -> Option<&'a str> {
        std::str::from_utf8(self.bytes()?).ok()
    }
}
