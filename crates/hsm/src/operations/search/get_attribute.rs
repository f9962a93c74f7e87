//! Reads one or all attributes of a key.

use crate::session::Admitted;
use crate::types::{
    ALL_ATTRIBUTES, ATTRIBUTES, Answer, Attribute, AttributeNumber, AttributeValue, Handle,
    ReturnCode,
};

/// The result of reading attributes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AttributeDump {
    /// A single attribute and its value.
    One(Attribute, AttributeValue),
    /// All attributes of the key, sorted by attribute number.
    All(Vec<(Attribute, AttributeValue)>),
}

impl AttributeDump {
    /// Serializes the attributes into the bytes that the node signs for attestation.
    pub(crate) fn attested_bytes(&self) -> Vec<u8> {
        match self {
            Self::One(attribute, value) => encode(*attribute, value),
            Self::All(all) => all.iter().flat_map(|(name, value)| encode(*name, value)).collect(),
        }
    }
}

impl Admitted<'_> {
    /// Reads an attribute, or all of them for [`ALL_ATTRIBUTES`].
    ///
    /// Fails with 0xa8 (invalid handle) if the user can't see the key, or 0xa9 (attribute not
    /// found) if the key doesn't have the attribute.
    #[must_use]
    pub fn get_attribute(&self, handle: Handle, number: AttributeNumber) -> Answer<AttributeDump> {
        Answer::of(|| {
            let key = self.open_key(handle)?.key;
            if number == ALL_ATTRIBUTES {
                let mut values = Vec::new();
                for &(attribute, _) in ATTRIBUTES.iter() {
                    if let Some(value) = key.attribute(attribute) {
                        values.push((attribute, value));
                    }
                }
                return Ok(AttributeDump::All(values));
            }

            let attribute =
                Attribute::from_number(number).ok_or(ReturnCode::ATTRIBUTE_NOT_FOUND)?;
            let value = key.attribute(attribute).ok_or(ReturnCode::ATTRIBUTE_NOT_FOUND)?;
            Ok(AttributeDump::One(attribute, value))
        })
    }
}

/// Serializes an attribute as its number, length and value.
fn encode(attribute: Attribute, value: &AttributeValue) -> Vec<u8> {
    let bytes = match value {
        AttributeValue::Byte(byte) => vec![*byte],
        AttributeValue::Number(number) => number.to_be_bytes().to_vec(),
        AttributeValue::Text(text) => text.as_bytes().to_vec(),
        AttributeValue::Integer(bytes) | AttributeValue::Bytes(bytes) => bytes.clone(),
    };

    let length = (bytes.len() as u64).to_be_bytes();
    [&attribute.number().to_be_bytes()[..], &length, &bytes].concat()
}
