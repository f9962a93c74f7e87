//! Object search. The cluster filters on the attributes that it stores in columns, and the
//! remaining attributes are compared one key at a time.

use cryptoki_sys::*;
use kmu_client::lock;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Key, KeyType};
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Admitted, FindKey};

use super::call::Call;
use super::error::{Error, Result};
use super::key_kind::KeyKind;
use super::log::FRONTEND;
use super::objects::{self, AttributeData};
use super::rules::Rules;
use super::secret_values::SecretValues;
use super::template::{self, TemplateAttribute};
use super::{certificates, key_check, stored_objects, vendor};

/// Key types that the SDK 3 tools can create but that are hidden from PKCS#11 programs.
const HIDDEN_KEY_TYPES: [KeyType; 2] = [KeyType::Dsa, KeyType::Rc4];

/// A class or key type number that no key has.
const NO_MATCH: u32 = u32::MAX;

/// Finds keys, certificates and data objects. The results are in reverse order, so that `next` can
/// take them from the end.
pub fn find(call: Call<'_>, template: &[TemplateAttribute<'_>]) -> Result<Vec<CK_OBJECT_HANDLE>> {
    let token = call.token;
    let template: Vec<_> = template.iter().map(normalize).collect();

    // A search without a login isn't an error, and still finds non-private certificates. It skips
    // keys, except in standard mode (`KMU_PKCS11=standard`).
    let mut handles = Vec::new();
    if key_check::check_login(token).is_ok() {
        handles =
            call.send(Operation::Find, |request| find_keys(token.rules, request, &template))?;
    }

    let wants_certificates = match template::find(&template, CKA_CLASS) {
        Some(class) => certificates::handles_class(token.rules, class),
        None => true,
    };
    if token.stores_certificates && wants_certificates {
        let certificates = call.on_cluster(Operation::Find, |request| {
            stored_objects::find(token, request, &template)
        })?;
        handles.extend(certificates);
    }

    let mut objects = lock(&token.objects);
    Ok(handles.into_iter().rev().map(|handle| objects.object_handle(handle)).collect())
}

/// Removes and returns up to `max_count` results.
pub fn next(results: &mut Vec<CK_OBJECT_HANDLE>, max_count: usize) -> Vec<CK_OBJECT_HANDLE> {
    let rest = results.len().saturating_sub(max_count);
    results.split_off(rest).into_iter().rev().collect()
}

/// Converts a `CKA_TOKEN` of any integer size to a `CK_BBOOL`, because some programs pass an `int`
/// or a `CK_ULONG`.
fn normalize<'a>(entry: &TemplateAttribute<'a>) -> TemplateAttribute<'a> {
    if entry.attribute != CKA_TOKEN || entry.value.is_empty() {
        return entry.clone();
    }
    TemplateAttribute::from_bool(CKA_TOKEN, entry.value.iter().any(|byte| *byte != 0))
}

/// Returns the keys that match every attribute in `template`.
fn find_keys(
    rules: &Rules,
    request: &mut Admitted<'_>,
    template: &[TemplateAttribute<'_>],
) -> Result<Vec<Handle>> {
    let Some((filter, entries_to_compare)) = split_template(rules, template)? else {
        return Ok(Vec::new());
    };

    // Exclude unsupported key types, because programs stop iterating when they reach an object
    // whose attributes they can't read.
    let candidates = request.find_other_keys(&filter, &HIDDEN_KEY_TYPES).into_result()?;
    if entries_to_compare.is_empty() {
        return Ok(candidates);
    }

    let mut matches = Vec::new();
    for handle in candidates {
        let Some(key) = describe_candidate(request, handle)? else { continue };
        match has_all(rules, request, &key, &entries_to_compare) {
            Ok(true) => matches.push(handle),
            Ok(false) => {}
            // The key was deleted before its value could be compared.
            Err(error) if error.code == CKR_KEY_HANDLE_INVALID => {}
            Err(error) => return Err(error),
        }
    }
    Ok(matches)
}

/// Fetches a key that the search found, or returns `None` if the search must skip it.
fn describe_candidate(request: &Admitted<'_>, handle: Handle) -> Result<Option<Key>> {
    match request.describe_key(handle).into_result() {
        Ok(key) => Ok(Some(key)),
        // The key was deleted or unshared during the search.
        Err(status) if status.code == ReturnCode::INVALID_HANDLE => Ok(None),
        // One damaged key must not hide the others.
        Err(status) if status.code == ReturnCode::RECORD_DAMAGED => {
            FRONTEND.log.warn(&format!("the search skipped key {handle}, which is damaged"));
            Ok(None)
        }
        Err(status) => Err(status.into()),
    }
}

/// Splits `template` into a filter for the cluster and the entries to compare with each key that it
/// finds. Returns `None` if no key can match.
fn split_template<'a, 'v>(
    rules: &Rules,
    template: &'a [TemplateAttribute<'v>],
) -> Result<Option<(FindKey, Vec<&'a TemplateAttribute<'v>>)>> {
    let mut filter = FindKey::default();
    let mut entries_to_compare = Vec::new();
    for (index, entry) in template.iter().enumerate() {
        if contradicts(entry, &template[..index]) {
            return Ok(None);
        }

        match entry.attribute {
            CKA_CLASS => filter.class = Some(filter_number(entry)),
            // The cluster stores `CKK_EC` and `CKK_EC_EDWARDS` keys as the same type, so `filter`
            // finds both. Compare each result too.
            CKA_KEY_TYPE if rules.is_standard && is_ec_or_edwards(entry) => {
                filter.key_type = Some(KeyType::Ec.number().into());
                entries_to_compare.push(entry);
            }
            CKA_KEY_TYPE => filter.key_type = Some(stored_key_type(entry)),
            // An empty value is neither true nor false, so it matches no key.
            CKA_TOKEN if entry.value.is_empty() => return Ok(None),
            CKA_TOKEN => filter.session = Some(!entry.boolean()?),
            CKA_ID => filter.id = Some(entry.value.to_vec()),
            CKA_LABEL if entry.value.is_empty() && !rules.finds_empty_labels => {
                let reason =
                    "Client SDK 3 can't search for an empty CKA_LABEL: remove it from the template";
                return Err(Error::new(CKR_TEMPLATE_INCONSISTENT, reason));
            }
            CKA_LABEL => match std::str::from_utf8(entry.value) {
                Ok(label) => filter.label = Some(label.to_owned()),
                // No key can match, because stored labels are valid UTF-8.
                Err(_) => return Ok(None),
            },
            // For the next three attributes, `filter` narrows the search. It can also find keys
            // that don't have the attribute in PKCS#11, so compare each result too.
            CKA_MODULUS => {
                filter.modulus = Some(entry.value.to_vec());
                entries_to_compare.push(entry);
            }
            CKA_CHECK_VALUE => {
                filter.check_value = Some(entry.value.to_vec());
                entries_to_compare.push(entry);
            }
            CKA_EC_POINT => {
                // The cluster stores the point as the modulus, without the OCTET STRING header.
                if let Some(point) = strip_octet_string_header(entry.value) {
                    filter.modulus = Some(point.to_vec());
                }
                entries_to_compare.push(entry);
            }
            _ => entries_to_compare.push(entry),
        }
    }
    Ok(Some((filter, entries_to_compare)))
}

/// Returns the contents of a DER OCTET STRING of up to 255 bytes, without checking its length.
fn strip_octet_string_header(der: &[u8]) -> Option<&[u8]> {
    const TAG: u8 = 0x04;
    const LENGTH_IN_NEXT_BYTE: u8 = 0x81;
    match der {
        [TAG, LENGTH_IN_NEXT_BYTE, _, contents @ ..] | [TAG, _, contents @ ..] => Some(contents),
        _ => None,
    }
}

/// Whether an earlier entry gives the same attribute a different value.
fn contradicts(entry: &TemplateAttribute<'_>, earlier: &[TemplateAttribute<'_>]) -> bool {
    earlier.iter().any(|other| other.attribute == entry.attribute && other.value != entry.value)
}

fn is_ec_or_edwards(key_type: &TemplateAttribute<'_>) -> bool {
    matches!(key_type.number(), Ok(CKK_EC | CKK_EC_EDWARDS))
}

/// Converts a `CKA_KEY_TYPE` to the number that the cluster stores.
fn stored_key_type(entry: &TemplateAttribute<'_>) -> u32 {
    match entry.number() {
        Ok(vendor::ML_DSA_KEY) => kmu_hsm::key::ML_DSA.into(),
        Ok(number) if KeyKind::has_type(number) => filter_number(entry),
        _ => NO_MATCH,
    }
}

/// The entry's value as a number for the filter. An invalid value matches no key.
fn filter_number(entry: &TemplateAttribute<'_>) -> u32 {
    let Ok(number) = entry.number() else { return NO_MATCH };
    u32::try_from(number).unwrap_or(NO_MATCH)
}

/// Returns whether `key` matches all of `entries`. Values are compared as `C_GetAttributeValue`
/// would report them.
fn has_all(
    rules: &Rules,
    request: &mut Admitted<'_>,
    key: &Key,
    entries: &[&TemplateAttribute<'_>],
) -> Result<bool> {
    let mut secret_entries = Vec::new();
    for entry in entries {
        match objects::read(rules, key, entry.attribute) {
            Ok(AttributeData::Known(value)) if value == entry.value => {}
            Ok(AttributeData::Template(stored)) if is_same_template(&stored, &entry.inner) => {}
            Ok(AttributeData::Secret) => secret_entries.push(entry),
            // The value differs or is sensitive, or the key lacks the attribute.
            _ => return Ok(false),
        }
    }

    // Compare secret values last, because reading them means exporting the key from the HSM.
    let mut secrets = SecretValues::new(key);
    for entry in secret_entries {
        if !secrets.matches(request, entry.attribute, entry.value)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Whether two wrap or unwrap templates have the same entries, in any order.
fn is_same_template(stored: &[(CK_ATTRIBUTE_TYPE, bool)], given: &[TemplateAttribute<'_>]) -> bool {
    if stored.len() != given.len() {
        return false;
    }
    stored.iter().all(|&(attribute, value)| {
        let entry = template::find(given, attribute);
        entry.is_some_and(|entry| entry.value == template::boolean(value))
    })
}
