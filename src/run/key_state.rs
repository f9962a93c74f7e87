//! What a run compares about a key: all of its attributes that don't depend on its key material.

use std::collections::{BTreeMap, BTreeSet};

use crate::tools::key_table::Row;
use kmu_hsm::attribute::{ATTRIBUTES, Attribute};
use kmu_hsm::key::Key;

/// The attributes that depend on the key material. A private key's encoding varies in length.
const RANDOM: [Attribute; 3] = [Attribute::Modulus, Attribute::CheckValue, Attribute::ValueLength];

/// The attributes that a row has under another name.
const RENAMED: [Attribute; 3] = [Attribute::KeyType, Attribute::ModulusBits, Attribute::Token];

#[derive(PartialEq, Eq)]
pub struct KeyState {
    pub row: Row,
    pub attributes: Attributes,
}

/// Values by name. The values are only compared, and never shown.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Attributes(BTreeMap<String, String>);

impl KeyState {
    /// `key` is `None` if the key couldn't be decrypted.
    pub fn new(row: Row, key: Option<&Key>) -> Self {
        let mut values = BTreeMap::new();
        if let Some(key) = key {
            let attributes = ATTRIBUTES.iter().map(|(attribute, _)| *attribute);
            for attribute in attributes.filter(|it| !RANDOM.contains(it) && !RENAMED.contains(it)) {
                values.insert(name(attribute), format!("{:?}", key.attribute(attribute)));
            }
            for (number, value) in &key.others {
                let name = Attribute::from_number(*number).map(name);
                values.insert(
                    name.unwrap_or_else(|| format!("attribute {number}")),
                    format!("{value:?}"),
                );
            }
        }
        values.extend(row.attributes().map(|(title, value)| (title.to_owned(), value.to_string())));
        Self { row, attributes: Attributes(values) }
    }
}

impl Attributes {
    /// The names of the attributes that have another value in `other`, separated by commas.
    pub fn differing_from(&self, other: &Self) -> String {
        let names: BTreeSet<_> = self.0.keys().chain(other.0.keys()).map(String::as_str).collect();
        let differing = names.into_iter().filter(|name| self.0.get(*name) != other.0.get(*name));
        differing.collect::<Vec<_>>().join(", ")
    }
}

fn name(attribute: Attribute) -> String {
    attribute.name().trim_start_matches("OBJ_ATTR_").to_lowercase()
}
