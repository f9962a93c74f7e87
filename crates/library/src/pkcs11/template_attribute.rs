//! One entry of a template, with accessors that parse its value as a boolean, number or string.

use cryptoki_sys::*;

use super::attribute_names;
use super::error::{Error, Result};

/// One `CK_ATTRIBUTE` from the caller's template.
#[derive(Clone)]
pub struct TemplateAttribute<'a> {
    /// The `CKA_*` constant from the `type` field.
    pub attribute: CK_ATTRIBUTE_TYPE,
    /// The raw value. Empty for a nested template.
    pub value: &'a [u8],
    /// The attributes of a nested template.
    pub inner: Vec<TemplateAttribute<'a>>,
}

impl TemplateAttribute<'_> {
    /// Creates an entry for a boolean attribute.
    pub fn from_bool(attribute: CK_ATTRIBUTE_TYPE, value: bool) -> Self {
        Self { attribute, value: boolean(value), inner: Vec::new() }
    }

    /// Returns `CKR_ATTRIBUTE_VALUE_INVALID`, with a reason saying that the value must be
    /// `expected`.
    pub fn invalid(&self, expected: &str) -> Error {
        let name = attribute_names::name(self.attribute);
        Error::new(CKR_ATTRIBUTE_VALUE_INVALID, format!("{name} must be {expected}"))
    }

    /// Parses the value as a `CK_BBOOL`. Any nonzero byte is true.
    pub fn boolean(&self) -> Result<bool> {
        match self.value {
            [value] => Ok(*value != CK_FALSE),
            _ => Err(self.invalid("a CK_BBOOL")),
        }
    }

    /// The value as a UTF-8 string. NUL is rejected because PostgreSQL can't store it.
    pub fn text(&self) -> Result<&str> {
        let text = std::str::from_utf8(self.value).ok().filter(|text| !text.contains('\0'));
        text.ok_or_else(|| self.invalid("UTF-8 without NUL: in C, use strlen instead of sizeof"))
    }

    /// Returns true if `other` has the same value, including the entries of any nested template.
    pub fn agrees_with(&self, other: &Self) -> bool {
        let mut inner = self.inner.iter().zip(&other.inner);
        self.value == other.value
            && self.inner.len() == other.inner.len()
            && inner.all(|(one, other)| one.attribute == other.attribute && one.agrees_with(other))
    }

    /// Parses the value as a `CK_ULONG`.
    pub fn number(&self) -> Result<CK_ULONG> {
        let bytes = self.value.try_into().map_err(|_| self.invalid("a CK_ULONG"))?;
        Ok(CK_ULONG::from_ne_bytes(bytes))
    }
}

/// Returns the first entry of this type in a template.
pub fn find<'g, 'a>(
    template: &'g [TemplateAttribute<'a>],
    attribute: CK_ATTRIBUTE_TYPE,
) -> Option<&'g TemplateAttribute<'a>> {
    template.iter().find(|entry| entry.attribute == attribute)
}

/// Encodes a boolean as a `CK_BBOOL` attribute value.
pub fn boolean(value: bool) -> &'static [u8] {
    if value { &[CK_TRUE] } else { &[CK_FALSE] }
}
