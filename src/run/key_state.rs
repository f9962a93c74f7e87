//! What a run compares about a key.

use std::collections::{BTreeMap, BTreeSet};

use crate::hexadecimal;
use crate::tools::key_table::Row;
use kmu_client::needs_escaping;
use kmu_hsm::attribute::{ATTRIBUTES, Attribute, AttributeValue};
use kmu_hsm::key::Key;
use kmu_hsm::store::KeyRow;

/// The attributes that depend on the key material. A private key's encoding varies in length.
const RANDOM: [Attribute; 3] = [Attribute::Modulus, Attribute::CheckValue, Attribute::ValueLength];

/// The attributes that a row has under another name.
const RENAMED: [Attribute; 3] = [Attribute::KeyType, Attribute::ModulusBits, Attribute::Token];

#[derive(PartialEq, Eq)]
pub struct KeyState {
    pub row: Row,
    /// The attributes that don't depend on the key material.
    pub attributes: Attributes,
    /// Tells the key from another one that took over its handle. If the key couldn't be decrypted,
    /// this is its encrypted record, which changes along with any attribute.
    fingerprint: Vec<u8>,
}

/// Values by name. The values are only compared, and never shown.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Attributes(BTreeMap<String, Vec<u8>>);

impl KeyState {
    /// `key` is `None` if the key couldn't be decrypted.
    pub fn new(row: Row, stored: &KeyRow, key: Option<&Key>) -> Self {
        let mut attributes = Attributes::default();
        if let Some(key) = key {
            let all = ATTRIBUTES.iter().map(|(attribute, _)| *attribute);
            for attribute in all.filter(|it| !RANDOM.contains(it) && !RENAMED.contains(it)) {
                attributes
                    .set(name(attribute), key.attribute(attribute).map(bytes).unwrap_or_default());
            }
            for (number, value) in &key.others {
                let name = Attribute::from_number(*number).map(name);
                attributes
                    .set(name.unwrap_or_else(|| format!("attribute {number}")), value.clone());
            }
        }
        row.attributes().for_each(|(title, value)| attributes.set(title, value.to_string()));
        attributes.set("id", stored.index.id.clone());
        let fingerprint = match key {
            Some(key) => [&key.check_value[..], &key.modulus].concat(),
            None => stored.sealed.clone(),
        };
        Self { row: row.with_id(id_text(&stored.index.id)), attributes, fingerprint }
    }
}

impl Attributes {
    pub fn set(&mut self, name: impl Into<String>, value: impl Into<Vec<u8>>) {
        self.0.insert(name.into(), value.into());
    }

    /// The names of the attributes that have another value in `other`, separated by commas.
    pub fn differing_from(&self, other: &Self) -> String {
        let names: BTreeSet<_> = self.0.keys().chain(other.0.keys()).map(String::as_str).collect();
        let differing = names.into_iter().filter(|name| self.0.get(*name) != other.0.get(*name));
        differing.collect::<Vec<_>>().join(", ")
    }
}

/// An ID as it is if it is printable text, and otherwise in hexadecimal.
pub fn id_text(id: &[u8]) -> String {
    match str::from_utf8(id) {
        Ok(text) if !text.contains(needs_escaping) => text.to_owned(),
        _ => format!("0x{}", hexadecimal::encode(id)),
    }
}

fn bytes(value: AttributeValue) -> Vec<u8> {
    match value {
        AttributeValue::Byte(byte) => vec![byte],
        AttributeValue::Number(number) => number.to_be_bytes().into(),
        AttributeValue::Text(text) => text.into(),
        AttributeValue::Integer(bytes) | AttributeValue::Bytes(bytes) => bytes,
    }
}

fn name(attribute: Attribute) -> String {
    attribute.name().trim_start_matches("OBJ_ATTR_").to_lowercase()
}
