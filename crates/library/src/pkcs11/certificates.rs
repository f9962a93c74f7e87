//! Validates and reads the attributes of certificates and data objects. Also holds the certificates
//! and data objects that last only as long as their session.

use cryptoki_sys::*;
use kmu_hsm::StoredCertificate;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::names::Handle;

use super::attribute_names;
use super::error::{Error, Result};
use super::objects::AttributeData;
use super::rules::Rules;
use super::template::{self, TemplateAttribute};

/// The rule for one attribute: its type, a one-character code such as `!` for required (see
/// `attribute_tables`), and its maximum length in bytes.
pub type ObjectAttributeRow = (CK_ATTRIBUTE_TYPE, u8, usize);

/// The attributes that a certificate can have.
///
/// In AWS's libraries, an attribute marked `1` must be true, and one marked `0` must be false or
/// zero. In standard mode (`KMU_PKCS11=standard`) and in Azure's library, the `defaults` module or
/// a template can override these values. However, Azure's library still requires `CKA_PRIVATE` to
/// be false.
const CERTIFICATE: [ObjectAttributeRow; 19] = [
    (CKA_CLASS, b'!', 8),
    (CKA_CERTIFICATE_TYPE, b'!', 8),
    (CKA_VALUE, b'!', 32 << 10),
    (CKA_SUBJECT, b'!', 32 << 10),
    (CKA_TOKEN, b'1', 1),
    (CKA_MODIFIABLE, b'1', 1),
    (CKA_DESTROYABLE, b'1', 1),
    (CKA_PRIVATE, b'0', 1),
    (CKA_COPYABLE, b'0', 1),
    (CKA_TRUSTED, b'0', 1),
    (CKA_CERTIFICATE_CATEGORY, b'0', 8),
    (CKA_LABEL, b'+', 127),
    (CKA_ID, b'+', 128),
    (CKA_ISSUER, b'+', 32 << 10),
    (CKA_SERIAL_NUMBER, b'+', 32 << 10),
    (CKA_START_DATE, b'+', 8),
    (CKA_END_DATE, b'+', 8),
    (CKA_PUBLIC_KEY_INFO, b'+', 16 << 10),
    (CKA_CHECK_VALUE, b'r', 0),
];

/// The attributes of a data object.
const DATA: [ObjectAttributeRow; 10] = [
    (CKA_CLASS, b'!', 8),
    (CKA_TOKEN, b'0', 1),
    (CKA_PRIVATE, b'0', 1),
    (CKA_MODIFIABLE, b'1', 1),
    (CKA_DESTROYABLE, b'1', 1),
    (CKA_COPYABLE, b'1', 1),
    (CKA_LABEL, b'+', 1 << 10),
    (CKA_APPLICATION, b'+', 1 << 10),
    (CKA_OBJECT_ID, b'+', 1 << 10),
    (CKA_VALUE, b'+', 1 << 20),
];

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

/// Whether `handle` refers to a session object.
pub fn is_session_object(handle: Handle) -> bool {
    handle.0 & SESSION_FLAG == SESSION_FLAG
}

/// Returns whether a template's `CKA_CLASS` is one that this module handles: `CKO_CERTIFICATE`, or
/// also `CKO_DATA` in standard mode (`KMU_PKCS11=standard`).
pub fn is_class(rules: &Rules, class: &TemplateAttribute<'_>) -> bool {
    match class.number() {
        Ok(CKO_DATA) => rules.is_standard,
        class => class.ok() == Some(CKO_CERTIFICATE),
    }
}

pub fn rows(class: CK_OBJECT_CLASS) -> &'static [ObjectAttributeRow] {
    if class == CKO_DATA { &DATA } else { &CERTIFICATE }
}

/// Returns an attribute's stored value, without falling back to a default.
pub fn stored(certificate: &StoredCertificate, attribute: CK_ATTRIBUTE_TYPE) -> Option<&[u8]> {
    let is_match = |(number, _): &&(u32, _)| CK_ATTRIBUTE_TYPE::from(*number) == attribute;
    certificate.attributes.iter().find(is_match).map(|(_, value)| value.as_slice())
}

/// Returns `CKO_DATA` or `CKO_CERTIFICATE`. Both are stored as a `StoredCertificate`, and a data
/// object is recognized by having a stored `CKA_CLASS`.
pub fn class(certificate: &StoredCertificate) -> CK_OBJECT_CLASS {
    if stored(certificate, CKA_CLASS).is_some() { CKO_DATA } else { CKO_CERTIFICATE }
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
    let number = |number: CK_ULONG| number.to_ne_bytes().to_vec();
    let class = class(certificate);
    let row = rows(class).iter().find(|(known, ..)| *known == attribute);
    let (_, symbol, length) = row.ok_or(CKR_ATTRIBUTE_TYPE_INVALID)?;
    let value = stored(certificate, attribute);
    Ok(match (attribute, symbol, value) {
        (CKA_CLASS, ..) => AttributeData::Known(number(class)),
        (CKA_CERTIFICATE_TYPE, ..) => AttributeData::Known(number(CKC_X_509)),
        (CKA_CHECK_VALUE, ..) => {
            let value = stored(certificate, CKA_VALUE).unwrap_or_default();
            AttributeData::Known(Hash::Sha1.of(value)[..3].to_vec())
        }
        (.., Some(value)) => AttributeData::Known(value.to_vec()),
        (_, b'1', _) => AttributeData::from_bool(true),
        (_, b'0', _) => AttributeData::Known(vec![0; *length]),
        _ => AttributeData::Known(Vec::new()),
    })
}

/// Validates a template, and returns the attributes to store.
pub fn attributes_to_store<'a>(
    class: CK_OBJECT_CLASS,
    template: &[TemplateAttribute<'a>],
    rules: &Rules,
) -> Result<Vec<(u32, &'a [u8])>> {
    let mut attributes = Vec::new();
    for (at, entry) in template.iter().enumerate() {
        if rules.is_standard {
            template::check_repetition(rules, &template[..at], entry)?;
            if template::find(&template[..at], entry.attribute).is_some() {
                continue;
            }
        }
        let refused = |code, reason: &str| {
            Error::new(code, format!("{} {reason}", attribute_names::name(entry.attribute)))
        };
        let row = rows(class).iter().find(|(known, ..)| *known == entry.attribute);
        let Some((attribute, symbol, max_length)) = row else {
            let reason = "isn't valid for this class of object";
            return Err(refused(CKR_ATTRIBUTE_TYPE_INVALID, reason));
        };
        let takes_any = rules.is_standard || rules.is_azure && *attribute != CKA_PRIVATE;
        let is_free =
            takes_any && matches!(symbol, b'0' | b'1') && entry.value.len() == *max_length;
        // Azure keeps certificates outside the HSM, so the HSM's limits on ID and label length
        // don't apply. Its sample code uses a 256-byte ID, for example.
        let is_long = rules.is_azure && matches!(*attribute, CKA_ID | CKA_LABEL);
        let max_length = if is_long { &(32 << 10) } else { max_length };
        let is_boolean = *max_length == 1;
        let fits = match symbol {
            b'0' if is_free && !is_boolean => entry.number()? <= 3,
            b'1' | b'0' if takes_any && is_boolean => entry.boolean().is_ok(),
            b'1' => entry.boolean()?,
            b'0' => entry.value.iter().all(|byte| *byte == 0),
            b'r' => {
                return Err(refused(
                    CKR_ATTRIBUTE_READ_ONLY,
                    "is computed by the token: remove it from the template",
                ));
            }
            _ => true,
        };
        let fits = fits
            && entry.value.len() <= *max_length
            && match *attribute {
                CKA_CLASS => entry.number()? == class,
                CKA_CERTIFICATE_TYPE => entry.number()? == CKC_X_509,
                _ => true,
            };
        if !fits {
            let reason = "has a value that this library doesn't allow for this class of object";
            return Err(refused(CKR_ATTRIBUTE_VALUE_INVALID, reason));
        }
        let is_implied = match *attribute {
            CKA_CLASS => class == CKO_CERTIFICATE,
            attribute => attribute == CKA_CERTIFICATE_TYPE,
        };
        if (is_free || matches!(symbol, b'+' | b'!')) && !is_implied {
            let value = if is_boolean { template::boolean(entry.boolean()?) } else { entry.value };
            attributes.push((u32::try_from(*attribute).unwrap_or(u32::MAX), value));
        }
    }
    Ok(attributes)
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
