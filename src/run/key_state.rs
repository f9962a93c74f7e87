//! What a run compares about a key.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::tools::common::key_table::Row;
use kmu_hsm::attribute::{ATTRIBUTES, Attribute, AttributeValue};
use kmu_hsm::key::{Class, Key};
use kmu_hsm::store::KeyRow;

// The names in `Attributes` of a label and an ID.
pub const LABEL: &str = "label";
pub const ID: &str = "id";

/// The attributes that depend on the key material. A private key's encoding varies in length.
const RANDOM: [Attribute; 3] = [Attribute::Modulus, Attribute::CheckValue, Attribute::ValueLength];

/// The attributes that a row has under another name.
const RENAMED: [Attribute; 3] = [Attribute::KeyType, Attribute::ModulusBits, Attribute::Token];

#[derive(Clone, Default, PartialEq, Eq)]
pub struct KeyState {
    pub name: KeyName,
    /// The attributes that don't depend on the key material.
    pub attributes: Attributes,
    /// Tells the key from another one that took over its handle. If the key couldn't be decrypted,
    /// this is its encrypted record, which changes along with any attribute.
    pub fingerprint: Vec<u8>,
}

/// What scripts find a key by. Several keys may have the same name.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct KeyName {
    /// The number of a [`Class`].
    pub class: u8,
    pub label: String,
}

/// Values by name. The values are only compared, and never shown.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Attributes(BTreeMap<String, Vec<u8>>);

impl KeyState {
    /// `decrypted` is `None` if the key couldn't be decrypted.
    pub fn new(table_row: &Row, record: &KeyRow, decrypted: Option<&Key>) -> Self {
        let index = &record.index;
        let mut attributes = decrypted.map(Attributes::of_key).unwrap_or_default();
        for (title, value) in table_row.attributes() {
            attributes.set(title, value.to_string());
        }
        // The table has these as display text, but they are compared byte for byte.
        attributes.set(LABEL, index.label.clone());
        attributes.set(ID, index.id.clone());

        let fingerprint = match decrypted {
            Some(key) => [&key.check_value[..], &key.modulus].concat(),
            None => record.sealed.clone(),
        };
        let name = KeyName { class: index.class, label: index.label.clone() };
        Self { name, attributes, fingerprint }
    }
}

impl KeyName {
    pub fn class_name(&self) -> String {
        match Class::from_number(self.class) {
            Some(class) => class.to_string(),
            None => String::from("?"),
        }
    }
}

impl fmt::Display for KeyName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "the {} key {:?}", self.class_name(), self.label)
    }
}

impl Attributes {
    fn of_key(key: &Key) -> Self {
        let mut attributes = Self::default();
        for &(attribute, _) in ATTRIBUTES.iter() {
            if RANDOM.contains(&attribute) || RENAMED.contains(&attribute) {
                continue;
            }
            let value = key.attribute(attribute).map(bytes);
            attributes.set(name(attribute), value.unwrap_or_default());
        }

        for (number, value) in &key.others {
            match Attribute::from_number(*number) {
                Some(attribute) => attributes.set(name(attribute), value.clone()),
                None => attributes.set(format!("attribute {number}"), value.clone()),
            }
        }
        attributes
    }

    pub fn set(&mut self, name: impl Into<String>, value: impl Into<Vec<u8>>) {
        self.0.insert(name.into(), value.into());
    }

    pub fn get(&self, name: &str) -> Option<&Vec<u8>> {
        self.0.get(name)
    }

    pub fn remove(&mut self, name: &str) {
        self.0.remove(name);
    }

    /// The names of the attributes that have another value in `other`, separated by commas.
    pub fn differing_from(&self, other: &Self) -> String {
        let names: BTreeSet<_> = self.0.keys().chain(other.0.keys()).map(String::as_str).collect();
        let differing = names.into_iter().filter(|name| self.0.get(*name) != other.0.get(*name));
        differing.collect::<Vec<_>>().join(", ")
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
