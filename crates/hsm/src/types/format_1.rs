//! Support for reading keys in storage format 1. Decodes masked objects, and builds the associated
//! data that is needed to decrypt the key material in a database row.

use zeroize::Zeroizing;

use crate::crypto::check_value::CheckValue;
use crate::types::attribute::Booleans;
use crate::types::key::{Class, Key, KeyType, OpenKey};
use crate::types::names::{Handle, KeyId, Label, UserId};

/// The first four bytes of a decrypted masked object in the old storage format 1: the length of its
/// first field. Masked objects in the current format begin differently.
pub const BEGINNING: &[u8] = &[0, 0, 0, 4];

/// Decodes a masked object, which is a sequence of fields, each prefixed with its length (4 bytes,
/// big-endian).
pub fn decode(mut content: &[u8]) -> Option<OpenKey> {
    let mut next = || -> Option<&[u8]> {
        let (length, rest) = content.split_first_chunk()?;
        let (part, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        content = rest;
        Some(part)
    };
    let number = |part: &[u8]| Some(u32::from_be_bytes(part.try_into().ok()?));
    let user = |part: &[u8]| Some(UserId::from_be_bytes(part.try_into().ok()?));
    let [class, key_type, m_value, token] = next()?.try_into().ok()?;
    let key = Key {
        handle: Handle(0),
        class: Class::from_number(class)?,
        key_type: KeyType::from_number(key_type)?,
        m_value,
        token: token == 1,
        owner: user(next()?)?,
        booleans: Booleans::from_bits(number(next()?)?),
        value_length: number(next()?)?,
        check_value: CheckValue::try_from(next()?).ok()?,
        modulus_bits: number(next()?)?,
        label: Label::new(std::str::from_utf8(next()?).ok()?).ok()?,
        id: KeyId::new(next()?).ok()?,
        shared_with: next()?.chunks(2).map(user).collect::<Option<_>>()?,
        modulus: next()?.to_vec(),
        public_exponent: next()?.to_vec(),
        created: 0,
        others: Vec::new(),
    };
    let material = Zeroizing::new(next()?.to_vec());
    content.is_empty().then_some(OpenKey { key, material })
}

/// Builds the associated data for a key's encrypted material from the other columns in its row.
pub fn seal_context(key: &Key) -> Vec<u8> {
    let shared_with: Vec<u8> = key.shared_with.iter().flat_map(|user| user.to_be_bytes()).collect();
    let numbers = [
        &key.handle.0.to_be_bytes()[..],
        &[key.class.number(), key.key_type.number(), key.m_value, u8::from(key.token)],
        &key.owner.to_be_bytes(),
        &key.booleans.to_bits().to_be_bytes(),
        &key.value_length.to_be_bytes(),
        &key.check_value,
        &key.modulus_bits.to_be_bytes(),
        &key.created.to_be_bytes(),
    ];
    let parts = [
        &numbers.concat(),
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
