//! The binary encoding of a key, used for stored records and masked objects.
//!
//! A record is a list of attributes in any order. Each attribute consists of a unique number, a
//! length (both 4 bytes, big-endian) and a value. Numbers below 2^31 come from PKCS#11 or CloudHSM,
//! and the rest are specific to kmu. Unknown attributes are preserved, so that later versions can
//! add attributes or store other objects, such as certificates.

use std::collections::BTreeMap;

use zeroize::Zeroizing;

use crate::crypto::check_value::CheckValue;
use crate::types::attribute::{Attribute, AttributeNumber, Booleans};
use crate::types::format_1;
use crate::types::key::{Class, Key, KeyType, OpenKey};
use crate::types::names::{Handle, KeyId, Label, decode_user_ids};

const CLASS: AttributeNumber = Attribute::Class as AttributeNumber;
const TOKEN: AttributeNumber = Attribute::Token as AttributeNumber;
const LABEL: AttributeNumber = Attribute::Label as AttributeNumber;
const MATERIAL: AttributeNumber = 17;
const KEY_TYPE: AttributeNumber = Attribute::KeyType as AttributeNumber;
const ID: AttributeNumber = Attribute::Id as AttributeNumber;
const MODULUS: AttributeNumber = Attribute::Modulus as AttributeNumber;
const MODULUS_BITS: AttributeNumber = Attribute::ModulusBits as AttributeNumber;
const PUBLIC_EXPONENT: AttributeNumber = Attribute::PublicExponent as AttributeNumber;
const VALUE_LENGTH: AttributeNumber = Attribute::ValueLength as AttributeNumber;
const CHECK_VALUE: AttributeNumber = Attribute::CheckValue as AttributeNumber;

const HANDLE: AttributeNumber = KMU_BASE;
const CREATED: AttributeNumber = KMU_BASE + 1;
const OWNER: AttributeNumber = KMU_BASE + 2;
const SHARED_WITH: AttributeNumber = KMU_BASE + 3;
const M_VALUE: AttributeNumber = KMU_BASE + 4;
/// The attribute number under which a key's boolean attributes, except TOKEN, are stored as one bit
/// set.
const BOOLEANS: AttributeNumber = KMU_BASE + 5;

/// The first kmu-specific attribute number.
const KMU_BASE: AttributeNumber = 1 << 31;

/// The bytes before an attribute's value: its number and its length.
const HEADER_LENGTH: usize = 8;

/// Encodes a key with its material.
#[must_use]
pub fn encode(key: &Key, material: &[u8]) -> Zeroizing<Vec<u8>> {
    let numbers = [
        (HANDLE, key.handle.0),
        (CLASS, key.class.number().into()),
        (KEY_TYPE, key.key_type.number().into()),
        (TOKEN, key.token.into()),
        (BOOLEANS, key.booleans.to_bits().into()),
        (VALUE_LENGTH, key.value_length.into()),
        (MODULUS_BITS, key.modulus_bits.into()),
        (OWNER, key.owner.into()),
        (M_VALUE, key.m_value.into()),
        (CREATED, key.created),
    ];
    let encoded_numbers = numbers.map(|(attribute, value)| (attribute, value.to_be_bytes()));

    let shared_with: Vec<u8> = key.shared_with.iter().flat_map(|id| id.to_be_bytes()).collect();
    let byte_strings = [
        (LABEL, key.label.as_str().as_bytes()),
        (ID, key.id.as_bytes()),
        (SHARED_WITH, &shared_with),
        (CHECK_VALUE, &key.check_value),
        (MODULUS, &key.modulus),
        (PUBLIC_EXPONENT, &key.public_exponent),
        (MATERIAL, material),
    ];

    let count = encoded_numbers.len() + byte_strings.len() + key.others.len();
    let mut attributes = Vec::with_capacity(count);
    for (attribute, value) in &encoded_numbers {
        attributes.push((*attribute, value.as_slice()));
    }
    attributes.extend(byte_strings);
    for (attribute, value) in &key.others {
        attributes.push((*attribute, value.as_slice()));
    }
    write(&attributes)
}

/// Encodes a list of attributes.
pub(crate) fn write(attributes: &[(AttributeNumber, &[u8])]) -> Zeroizing<Vec<u8>> {
    // Allocate the exact size up front, because reallocating would leave key material in freed
    // memory.
    let length = attributes.iter().map(|(_, value)| HEADER_LENGTH + value.len()).sum();
    let mut record = Zeroizing::new(Vec::with_capacity(length));

    for (attribute, value) in attributes {
        record.extend_from_slice(&attribute.to_be_bytes());
        // The cast can't truncate, because attribute values are far shorter than 4 GiB.
        record.extend_from_slice(&(value.len() as u32).to_be_bytes());
        record.extend_from_slice(value);
    }
    record
}

/// Decodes a key. Returns `None` if the record is malformed or lacks a required attribute.
#[must_use]
pub fn decode(record: &[u8]) -> Option<OpenKey> {
    if record.starts_with(format_1::BEGINNING) {
        return format_1::decode(record);
    }

    let mut unread = attributes(record)?;
    let mut take = |attribute: AttributeNumber| unread.remove(&attribute);
    let mut key = Key {
        handle: Handle(decode_number(take(HANDLE)?)?),
        class: Class::from_number(decode_number(take(CLASS)?)?)?,
        key_type: KeyType::from_number(decode_number(take(KEY_TYPE)?)?)?,
        label: Label::new(std::str::from_utf8(take(LABEL)?).ok()?).ok()?,
        id: KeyId::new(take(ID)?).ok()?,
        owner: decode_number(take(OWNER)?)?,
        shared_with: decode_user_ids(take(SHARED_WITH)?)?,
        m_value: decode_number(take(M_VALUE)?)?,
        token: decode_number::<u8>(take(TOKEN)?)? == 1,
        booleans: Booleans::from_bits(decode_number(take(BOOLEANS)?)?),
        value_length: decode_number(take(VALUE_LENGTH)?)?,
        check_value: CheckValue::try_from(take(CHECK_VALUE)?).ok()?,
        modulus: take(MODULUS)?.to_vec(),
        modulus_bits: decode_number(take(MODULUS_BITS)?)?,
        public_exponent: take(PUBLIC_EXPONENT)?.to_vec(),
        created: decode_number(take(CREATED)?)?,
        others: Vec::new(),
    };
    let material = Zeroizing::new(take(MATERIAL)?.to_vec());

    // Preserve the attributes that have no field of their own.
    key.others = unread.into_iter().map(|(attribute, value)| (attribute, value.to_vec())).collect();
    Some(OpenKey { key, material })
}

/// Decodes a list of attributes. Returns `None` if it is truncated or repeats an attribute.
pub(crate) fn attributes(mut record: &[u8]) -> Option<BTreeMap<AttributeNumber, &[u8]>> {
    let mut attributes = BTreeMap::new();
    while !record.is_empty() {
        let (attribute, rest) = record.split_first_chunk()?;
        let (length, rest) = rest.split_first_chunk()?;
        let (value, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        record = rest;

        let attribute = AttributeNumber::from_be_bytes(*attribute);
        let is_repeated = attributes.insert(attribute, value).is_some();
        if is_repeated {
            return None;
        }
    }
    Some(attributes)
}

fn decode_number<T: TryFrom<u64>>(value: &[u8]) -> Option<T> {
    u64::from_be_bytes(value.try_into().ok()?).try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn certified() -> Key {
        Key {
            handle: Handle(262_177),
            class: Class::Private,
            key_type: KeyType::Ec,
            label: Label::new("label").unwrap(),
            id: KeyId::new([0xff, 0]).unwrap(),
            owner: 3,
            shared_with: vec![4, 500],
            m_value: 2,
            token: true,
            booleans: Booleans::of(&[Attribute::Sign, Attribute::Private]),
            value_length: 138,
            check_value: [1, 2, 3],
            modulus: vec![4; 65],
            modulus_bits: 415,
            public_exponent: Vec::new(),
            created: 1_519_862_400_000,
            // `CKA_SUBJECT`, an attribute that `Key` has no field for.
            others: vec![(257, b"CN=x".to_vec())],
        }
    }

    #[test]
    fn encoding_and_decoding_a_key_preserves_its_unknown_attributes() {
        let record = encode(&certified(), b"secret");
        assert_eq!(record.capacity(), record.len());
        let OpenKey { key, material } = decode(&record).unwrap();
        assert_eq!((key, material.as_slice()), (certified(), &b"secret"[..]));
    }

    #[test]
    fn truncated_record_or_duplicate_attribute_is_rejected() {
        let record = encode(&Key { others: Vec::new(), ..certified() }, b"secret");
        for length in 0..record.len() {
            assert!(decode(&record[..length]).is_none(), "{length}");
        }
        assert!(decode(&[record.as_slice(), &record[..16]].concat()).is_none());
    }
}
