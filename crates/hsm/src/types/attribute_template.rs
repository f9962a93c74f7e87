//! Wrap and unwrap templates: the attributes that a key must have to be wrapped, and those that it
//! receives when it is unwrapped.

use crate::types::attribute::{Attribute, BOOLEANS, Booleans};

/// A wrap or unwrap template, which specifies values for some boolean attributes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AttributeTemplate {
    named: Booleans,
    values: Booleans,
}

impl Default for AttributeTemplate {
    /// Creates an empty template, which matches every key.
    fn default() -> Self {
        let nothing = Booleans::of(&[]);
        Self { named: nothing, values: nothing }
    }
}

impl AttributeTemplate {
    /// Adds an attribute to the template. TOKEN and attributes that aren't boolean are ignored.
    #[must_use]
    pub fn with(self, attribute: Attribute, value: bool) -> Self {
        let values = self.values.with(attribute, value);
        Self { named: self.named.with(attribute, true), values }
    }

    /// The template's value for an attribute, if it has one.
    #[must_use]
    pub fn value(self, attribute: Attribute) -> Option<bool> {
        if self.named.has(attribute) { Some(self.values.has(attribute)) } else { None }
    }

    /// Iterates over the attributes that the template specifies, with their values.
    pub fn attributes(self) -> impl Iterator<Item = (Attribute, bool)> {
        BOOLEANS.into_iter().filter_map(move |attribute| Some((attribute, self.value(attribute)?)))
    }

    /// Returns whether a key with the boolean attributes `key` has every value that this template
    /// specifies.
    #[must_use]
    pub fn matches(self, key: Booleans) -> bool {
        self.attributes().all(|(attribute, value)| key.has(attribute) == value)
    }

    /// Applies the template to a key's attributes.
    #[must_use]
    pub fn apply(self, key: Booleans) -> Booleans {
        self.attributes().fold(key, |key, (attribute, value)| key.with(attribute, value))
    }

    pub(crate) fn to_bytes(self) -> Vec<u8> {
        [self.named, self.values].iter().flat_map(|set| set.to_bits().to_be_bytes()).collect()
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (named, values) = bytes.split_first_chunk()?;
        let values = values.try_into().ok()?;
        Some(Self {
            named: Booleans::from_bits(u32::from_be_bytes(*named)),
            values: Booleans::from_bits(u32::from_be_bytes(values)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matching_or_applying_a_template_ignores_attributes_it_does_not_specify() {
        let template = AttributeTemplate::default()
            .with(Attribute::Encrypt, true)
            .with(Attribute::Extractable, false);
        let key = Booleans::of(&[Attribute::Encrypt, Attribute::Sign]);
        assert!(template.matches(key));
        assert!(!template.matches(key.with(Attribute::Extractable, true)));
        assert!(!template.matches(key.with(Attribute::Encrypt, false)));
        assert_eq!(template.apply(Booleans::of(&[Attribute::Extractable, Attribute::Sign])), key);
        assert_eq!(template.value(Attribute::Sign), None);
        assert_eq!(AttributeTemplate::from_bytes(&template.to_bytes()), Some(template));
        assert_eq!(AttributeTemplate::from_bytes(&[0; 7]), None);
    }
}
