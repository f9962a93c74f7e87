//! Key attributes that CloudHSM doesn't store but standard mode (`KMU_PKCS11=standard`) does, such
//! as `CKA_START_DATE`. They are kept in the key's record, and the command-line tools ignore them.

use cryptoki_sys::*;
use kmu_hsm::KeyTemplate;
use kmu_hsm::key::Key;

use super::attribute_names;
use super::error::{Error, Result};
use super::template_attribute::TemplateAttribute;

/// The extra attributes that a template can set in standard mode. They are stored in `Key::others`,
/// because `Key` has no field for them.
pub const ALL: [CK_ATTRIBUTE_TYPE; 9] = [
    CKA_ALLOWED_MECHANISMS, CKA_ALWAYS_AUTHENTICATE, CKA_COPYABLE, CKA_SIGN_RECOVER,
    CKA_VERIFY_RECOVER, CKA_START_DATE, CKA_END_DATE, CKA_SUBJECT, CKA_PUBLIC_KEY_INFO,
];

/// The maximum length of an extra attribute's value in bytes. Certificates have the same limit for
/// `CKA_SUBJECT`.
const MAX_LENGTH: usize = 32 << 10;

/// Returns the stored value of an attribute, if any.
pub fn get(key: &Key, attribute: CK_ATTRIBUTE_TYPE) -> Option<&[u8]> {
    let is_match = |(number, _): &&(u32, _)| CK_ATTRIBUTE_TYPE::from(*number) == attribute;
    key.others.iter().find(is_match).map(|(_, value)| value.as_slice())
}

/// Sets an attribute on a new or modified key, replacing any earlier value.
pub fn set(key: &mut KeyTemplate, attribute: CK_ATTRIBUTE_TYPE, value: &[u8]) {
    let attribute = u32::try_from(attribute).unwrap_or(u32::MAX);
    key.others.retain(|(number, _)| *number != attribute);
    key.others.push((attribute, value.to_vec()));
}

/// Validates a template attribute and sets it on `key`.
pub fn apply(key: &mut KeyTemplate, entry: &TemplateAttribute<'_>) -> Result<()> {
    let TemplateAttribute { attribute, value, .. } = *entry;
    // A default value needn't be stored. The key can't have another value stored, because
    // `check_change` forbids going back to the default.
    if has_default_value(entry)? {
        return Ok(());
    }

    match attribute {
        CKA_ALWAYS_AUTHENTICATE | CKA_COPYABLE | CKA_SIGN_RECOVER | CKA_VERIFY_RECOVER => {
            set(key, attribute, &[entry.boolean()?.into()]);
        }
        CKA_START_DATE | CKA_END_DATE if !is_date(value) => {
            return Err(entry.invalid("empty, or a CK_DATE such as 20301231"));
        }
        _ if value.len() > MAX_LENGTH => return Err(entry.invalid("no longer than 32 KiB")),
        _ => set(key, attribute, value),
    }
    Ok(())
}

fn has_default_value(entry: &TemplateAttribute<'_>) -> Result<bool> {
    Ok(match entry.attribute {
        CKA_COPYABLE => entry.boolean()?,
        CKA_ALWAYS_AUTHENTICATE => !entry.boolean()?,
        // An empty list allows every mechanism.
        CKA_ALLOWED_MECHANISMS => entry.value.is_empty(),
        _ => false,
    })
}

/// Checks that changing an extra attribute doesn't lift a restriction on `key`, e.g. by turning off
/// `CKA_ALWAYS_AUTHENTICATE`. This applies both to modifying a key and to copying it.
pub fn check_change(key: &Key, entry: &TemplateAttribute<'_>) -> Result<()> {
    let lifts_restriction = match entry.attribute {
        CKA_COPYABLE => !is_copyable(key) && entry.boolean()?,
        CKA_ALWAYS_AUTHENTICATE => needs_pin(key) && !entry.boolean()?,
        // An empty list allows every mechanism, so it lifts any list that the key has.
        CKA_ALLOWED_MECHANISMS if entry.value.is_empty() => get(key, entry.attribute).is_some(),
        CKA_ALLOWED_MECHANISMS => mechanisms(entry.value).any(|mechanism| !allows(key, mechanism)),
        _ => false,
    };

    if lifts_restriction {
        let name = attribute_names::name(entry.attribute);
        let reason = format!("{name} can only be made more restrictive");
        return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason));
    }
    Ok(())
}

/// Whether `CKA_COPYABLE` is true.
pub fn is_copyable(key: &Key) -> bool {
    get(key, CKA_COPYABLE) != Some(&[CK_FALSE])
}

/// Whether `CKA_ALWAYS_AUTHENTICATE` is true.
pub fn needs_pin(key: &Key) -> bool {
    get(key, CKA_ALWAYS_AUTHENTICATE) == Some(&[CK_TRUE])
}

/// Whether `CKA_ALLOWED_MECHANISMS` permits a mechanism.
pub fn allows(key: &Key, mechanism: CK_MECHANISM_TYPE) -> bool {
    let allowed = get(key, CKA_ALLOWED_MECHANISMS);
    allowed.is_none_or(|allowed| mechanisms(allowed).any(|number| number == mechanism))
}

fn mechanisms(list: &[u8]) -> impl Iterator<Item = CK_MECHANISM_TYPE> {
    list.as_chunks().0.iter().copied().map(CK_MECHANISM_TYPE::from_ne_bytes)
}

/// Accepts eight digits, or all zeros, which some programs use for "no date".
fn is_date(value: &[u8]) -> bool {
    let is_unset = value.iter().all(|byte| *byte == 0);
    let is_digits = value.len() == size_of::<CK_DATE>() && value.iter().all(u8::is_ascii_digit);
    is_unset || is_digits
}
