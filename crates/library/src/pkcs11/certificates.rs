//! Validates and reads the attributes of certificates and data objects. Also holds the certificates
//! and data objects that last only as long as their session.

use cryptoki_sys::*;
use kmu_hsm::StoredCertificate;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::names::Handle;

use super::attribute_names;
use super::attribute_tables::symbol::{ACCEPTED, ONLY_FALSE, ONLY_TRUE, READ_ONLY, REQUIRED};
use super::error::{Error, Result};
use super::objects::AttributeData;
use super::rules::Rules;
use super::template::{self, TemplateAttribute};

/// The rule for one attribute of a certificate or data object.
pub struct ObjectAttributeRow {
    pub attribute: CK_ATTRIBUTE_TYPE,
    /// One of the symbols of `attribute_tables`, such as `REQUIRED`.
    pub symbol: u8,
    /// The maximum length in bytes.
    max_length: usize,
}

const fn row(attribute: CK_ATTRIBUTE_TYPE, symbol: u8, max_length: usize) -> ObjectAttributeRow {
    ObjectAttributeRow { attribute, symbol, max_length }
}

/// The attributes that a certificate can have.
///
/// `ONLY_TRUE` and `ONLY_FALSE` (false or zero) apply to AWS's libraries. In standard mode
/// (`KMU_PKCS11=standard`) and in Azure's library, the `defaults` module or a template can override
/// these values. However, Azure's library still requires `CKA_PRIVATE` to be false.
const CERTIFICATE: [ObjectAttributeRow; 19] = [
    row(CKA_CLASS, REQUIRED, 8),
    row(CKA_CERTIFICATE_TYPE, REQUIRED, 8),
    row(CKA_VALUE, REQUIRED, 32 << 10),
    row(CKA_SUBJECT, REQUIRED, 32 << 10),
    row(CKA_TOKEN, ONLY_TRUE, 1),
    row(CKA_MODIFIABLE, ONLY_TRUE, 1),
    row(CKA_DESTROYABLE, ONLY_TRUE, 1),
    row(CKA_PRIVATE, ONLY_FALSE, 1),
    row(CKA_COPYABLE, ONLY_FALSE, 1),
    row(CKA_TRUSTED, ONLY_FALSE, 1),
    row(CKA_CERTIFICATE_CATEGORY, ONLY_FALSE, 8),
    row(CKA_LABEL, ACCEPTED, 127),
    row(CKA_ID, ACCEPTED, 128),
    row(CKA_ISSUER, ACCEPTED, 32 << 10),
    row(CKA_SERIAL_NUMBER, ACCEPTED, 32 << 10),
    row(CKA_START_DATE, ACCEPTED, 8),
    row(CKA_END_DATE, ACCEPTED, 8),
    row(CKA_PUBLIC_KEY_INFO, ACCEPTED, 16 << 10),
    row(CKA_CHECK_VALUE, READ_ONLY, 0),
];

/// The attributes of a data object.
const DATA: [ObjectAttributeRow; 10] = [
    row(CKA_CLASS, REQUIRED, 8),
    row(CKA_TOKEN, ONLY_FALSE, 1),
    row(CKA_PRIVATE, ONLY_FALSE, 1),
    row(CKA_MODIFIABLE, ONLY_TRUE, 1),
    row(CKA_DESTROYABLE, ONLY_TRUE, 1),
    row(CKA_COPYABLE, ONLY_TRUE, 1),
    row(CKA_LABEL, ACCEPTED, 1 << 10),
    row(CKA_APPLICATION, ACCEPTED, 1 << 10),
    row(CKA_OBJECT_ID, ACCEPTED, 1 << 10),
    row(CKA_VALUE, ACCEPTED, 1 << 20),
];

/// The highest `CKA_CERTIFICATE_CATEGORY`, "other entity".
const MAX_CATEGORY: CK_ULONG = 3;

/// The number of bytes of a certificate's SHA-1 hash that form its `CKA_CHECK_VALUE`.
const CHECK_VALUE_LENGTH: usize = 3;

/// The handle bits that identify a session object.
const SESSION_FLAG: u64 = 0b11 << 48;

/// Certificates and data objects that are destroyed when their session closes.
#[derive(Default)]
pub struct SessionObjects {
    last: u64,
    all: Vec<(CK_SESSION_HANDLE, StoredCertificate)>,
}

impl SessionObjects {
    /// Destroys the objects that have `CKA_PRIVATE` set. Called on logout.
    pub fn destroy_private(&mut self) {
        self.all.retain(|(_, object)| !is_set(object, CKA_PRIVATE));
    }

    /// Destroys the objects that `session` created.
    pub fn end(&mut self, session: CK_SESSION_HANDLE) {
        self.all.retain(|(owner, _)| *owner != session);
    }

    /// Iterates over the objects of all sessions.
    pub fn all(&self) -> impl Iterator<Item = &StoredCertificate> {
        self.all.iter().map(|(_, object)| object)
    }

    /// Creates an object that belongs to `session`.
    pub fn add(&mut self, session: CK_SESSION_HANDLE, attributes: &[(u32, &[u8])]) -> Handle {
        self.last += 1;
        let handle = Handle(SESSION_FLAG | self.last);
        let mut object = StoredCertificate { handle, attributes: Vec::new() };
        object.edit(attributes);
        self.all.push((session, object));
        handle
    }

    /// Looks up an object by handle.
    pub fn find(&self, handle: Handle) -> Result<&StoredCertificate> {
        Ok(&self.all[self.index(handle)?].1)
    }

    /// Sets the given attributes on an object. Its other attributes are unchanged.
    pub fn edit(&mut self, handle: Handle, attributes: &[(u32, &[u8])]) -> Result<()> {
        let index = self.index(handle)?;
        self.all[index].1.edit(attributes);
        Ok(())
    }

    /// Deletes an object, or fails with `CKR_KEY_HANDLE_INVALID` if there is none.
    pub fn delete(&mut self, handle: Handle) -> Result<()> {
        self.all.remove(self.index(handle)?);
        Ok(())
    }

    /// Finds an object's index by binary search, since objects are sorted by handle.
    fn index(&self, handle: Handle) -> Result<usize> {
        let index = self.all.binary_search_by_key(&handle.0, |(_, object)| object.handle.0);
        index.map_err(|_| Error::CKR_KEY_HANDLE_INVALID)
    }
}

/// Whether `handle` refers to a certificate or data object, as opposed to a key.
pub fn is_stored_object(handle: Handle) -> bool {
    StoredCertificate::has(handle)
}

/// Whether `handle` refers to a session object.
pub fn is_session_object(handle: Handle) -> bool {
    handle.0 & SESSION_FLAG == SESSION_FLAG
}

/// Returns whether a template's `CKA_CLASS` is one that this module handles: `CKO_CERTIFICATE`, or
/// also `CKO_DATA` in standard mode (`KMU_PKCS11=standard`).
pub fn handles_class(rules: &Rules, class: &TemplateAttribute<'_>) -> bool {
    match class.number() {
        Ok(CKO_DATA) => rules.is_standard,
        Ok(CKO_CERTIFICATE) => true,
        _ => false,
    }
}

pub fn rows(class: CK_OBJECT_CLASS) -> &'static [ObjectAttributeRow] {
    if class == CKO_DATA { &DATA } else { &CERTIFICATE }
}

fn find_row(
    class: CK_OBJECT_CLASS,
    attribute: CK_ATTRIBUTE_TYPE,
) -> Option<&'static ObjectAttributeRow> {
    rows(class).iter().find(|row| row.attribute == attribute)
}

/// Returns an attribute's stored value, without falling back to a default.
pub fn stored_value(
    certificate: &StoredCertificate,
    attribute: CK_ATTRIBUTE_TYPE,
) -> Option<&[u8]> {
    let is_match = |(number, _): &&(u32, _)| CK_ATTRIBUTE_TYPE::from(*number) == attribute;
    certificate.attributes.iter().find(is_match).map(|(_, value)| value.as_slice())
}

/// Returns `CKO_DATA` or `CKO_CERTIFICATE`. Both are stored as a `StoredCertificate`, and a data
/// object is recognized by having a stored `CKA_CLASS`.
pub fn class_of(certificate: &StoredCertificate) -> CK_OBJECT_CLASS {
    if stored_value(certificate, CKA_CLASS).is_some() { CKO_DATA } else { CKO_CERTIFICATE }
}

/// Whether a boolean attribute is `CK_TRUE`.
pub fn is_set(certificate: &StoredCertificate, attribute: CK_ATTRIBUTE_TYPE) -> bool {
    matches!(read(certificate, attribute), Ok(AttributeData::Known(value)) if value == [CK_TRUE])
}

/// Returns an attribute as the program sees it, including default and computed values.
pub fn read(
    certificate: &StoredCertificate,
    attribute: CK_ATTRIBUTE_TYPE,
) -> Result<AttributeData, CK_RV> {
    let class = class_of(certificate);
    let row = find_row(class, attribute).ok_or(CKR_ATTRIBUTE_TYPE_INVALID)?;

    let value = match attribute {
        CKA_CLASS => class.to_ne_bytes().to_vec(),
        CKA_CERTIFICATE_TYPE => CKC_X_509.to_ne_bytes().to_vec(),
        CKA_CHECK_VALUE => {
            let der = stored_value(certificate, CKA_VALUE).unwrap_or_default();
            Hash::Sha1.of(der)[..CHECK_VALUE_LENGTH].to_vec()
        }
        _ => match stored_value(certificate, attribute) {
            Some(value) => value.to_vec(),
            None => row.default_value(),
        },
    };
    Ok(AttributeData::Known(value))
}

/// Validates a template, and returns the attributes to store.
pub fn attributes_to_store<'a>(
    class: CK_OBJECT_CLASS,
    template: &[TemplateAttribute<'a>],
    rules: &Rules,
) -> Result<Vec<(u32, &'a [u8])>> {
    let mut attributes = Vec::new();
    for (index, entry) in template.iter().enumerate() {
        // In standard mode, an attribute may repeat only with the same value, and is stored once.
        if rules.is_standard {
            let earlier = &template[..index];
            template::check_repetition(rules, earlier, entry)?;
            if template::find(earlier, entry.attribute).is_some() {
                continue;
            }
        }

        let Some(row) = find_row(class, entry.attribute) else {
            let reason = "isn't valid for this class of object";
            return Err(rejection(entry, CKR_ATTRIBUTE_TYPE_INVALID, reason));
        };
        row.check(rules, class, entry)?;

        if row.is_stored(rules, class, entry) {
            attributes.push(stored_form(row, entry)?);
        }
    }
    Ok(attributes)
}

/// The attribute number and value to store for `entry`.
fn stored_form<'a>(
    row: &ObjectAttributeRow,
    entry: &TemplateAttribute<'a>,
) -> Result<(u32, &'a [u8])> {
    // Normalize a boolean to `CK_TRUE` or `CK_FALSE`.
    let value = if row.is_boolean() { template::boolean(entry.boolean()?) } else { entry.value };
    // Every attribute that has a row fits in 32 bits.
    let attribute = u32::try_from(entry.attribute).unwrap_or(u32::MAX);
    Ok((attribute, value))
}

impl ObjectAttributeRow {
    /// Checks a template's entry for this attribute.
    fn check(
        &self,
        rules: &Rules,
        class: CK_OBJECT_CLASS,
        entry: &TemplateAttribute<'_>,
    ) -> Result<()> {
        if self.symbol == READ_ONLY {
            let reason = "is computed by the token: remove it from the template";
            return Err(rejection(entry, CKR_ATTRIBUTE_READ_ONLY, reason));
        }

        let is_valid = self.allows_value(rules, entry)?
            && entry.value.len() <= self.length_limit(rules)
            && matches_class(entry, class)?;
        if !is_valid {
            let reason = "has a value that this library doesn't allow for this class of object";
            return Err(rejection(entry, CKR_ATTRIBUTE_VALUE_INVALID, reason));
        }
        Ok(())
    }

    /// Whether the entry has the attribute's fixed value, if there is one, or a valid replacement.
    fn allows_value(&self, rules: &Rules, entry: &TemplateAttribute<'_>) -> Result<bool> {
        if self.can_override_fixed_value(rules) {
            if self.is_boolean() {
                return Ok(entry.boolean().is_ok());
            }
            // The only other attribute with a fixed value is `CKA_CERTIFICATE_CATEGORY`. Only a
            // full `CK_ULONG` overrides it. A value of another length must pass the check below.
            if entry.value.len() == self.max_length {
                return Ok(entry.number()? <= MAX_CATEGORY);
            }
        }

        match self.symbol {
            ONLY_TRUE => entry.boolean(),
            // This accepts `CK_FALSE`, the number 0 and an empty value.
            ONLY_FALSE => Ok(entry.value.iter().all(|byte| *byte == 0)),
            _ => Ok(true),
        }
    }

    /// Whether a valid entry must be stored, because [`read`] couldn't infer its value.
    fn is_stored(
        &self,
        rules: &Rules,
        class: CK_OBJECT_CLASS,
        entry: &TemplateAttribute<'_>,
    ) -> bool {
        if self.has_fixed_value() {
            // Store only an override, which is a complete boolean or number.
            return self.can_override_fixed_value(rules) && entry.value.len() == self.max_length;
        }

        match self.attribute {
            // An object without a stored class is a certificate.
            CKA_CLASS => class != CKO_CERTIFICATE,
            // The type is always X.509.
            CKA_CERTIFICATE_TYPE => false,
            _ => true,
        }
    }

    fn has_fixed_value(&self) -> bool {
        matches!(self.symbol, ONLY_TRUE | ONLY_FALSE)
    }

    fn can_override_fixed_value(&self, rules: &Rules) -> bool {
        let is_lenient = rules.is_standard || (rules.is_azure && self.attribute != CKA_PRIVATE);
        self.has_fixed_value() && is_lenient
    }

    fn is_boolean(&self) -> bool {
        self.max_length == size_of::<CK_BBOOL>()
    }

    fn length_limit(&self, rules: &Rules) -> usize {
        // Azure keeps certificates outside the HSM, so the HSM's limits on ID and label length
        // don't apply. Its sample code uses a 256-byte ID, for example.
        if rules.is_azure && matches!(self.attribute, CKA_ID | CKA_LABEL) {
            32 << 10
        } else {
            self.max_length
        }
    }

    fn default_value(&self) -> Vec<u8> {
        match self.symbol {
            ONLY_TRUE => vec![CK_TRUE],
            ONLY_FALSE => vec![0; self.max_length],
            _ => Vec::new(),
        }
    }
}

/// Returns false if the entry names another class, or a certificate type other than X.509.
fn matches_class(entry: &TemplateAttribute<'_>, class: CK_OBJECT_CLASS) -> Result<bool> {
    match entry.attribute {
        CKA_CLASS => Ok(entry.number()? == class),
        CKA_CERTIFICATE_TYPE => Ok(entry.number()? == CKC_X_509),
        _ => Ok(true),
    }
}

fn rejection(entry: &TemplateAttribute<'_>, code: CK_RV, reason: &str) -> Error {
    Error::new(code, format!("{} {reason}", attribute_names::name(entry.attribute)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn second_delete_of_a_session_object_fails_and_leaves_other_objects_intact() {
        let mut objects = SessionObjects::default();
        let [first, second] = [1, 2].map(|session| objects.add(session, &[]));
        assert!(objects.delete(first).is_ok());
        assert!(objects.delete(first).is_err());
        assert_eq!(objects.all().map(|object| object.handle).collect::<Vec<_>>(), [second]);
    }
}
