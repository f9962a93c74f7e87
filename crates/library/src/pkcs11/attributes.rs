//! `C_GetAttributeValue` and `C_SetAttributeValue`.

use cryptoki_sys::*;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::fault::Operation;
use kmu_hsm::names::Handle;

use super::call::Call;
use super::certificates::is_stored_object;
use super::error::{Error, Result};
use super::key_kind::KeyKind;
use super::objects::{self, AttributeData};
use super::secret_values::SecretValues;
use super::template::{self, Edit, TemplateAttribute};
use super::{certificates, new_keys, stored_objects};

/// Returns the value or error code of each attribute, in order. `attributes` pairs each type with
/// the capacity of the caller's buffer.
pub fn read(
    call: Call<'_>,
    object: CK_OBJECT_HANDLE,
    attributes: &[(CK_ATTRIBUTE_TYPE, CK_ULONG)],
) -> Result<Vec<Result<AttributeData, CK_RV>>> {
    let handle = call.object(object)?;
    if is_stored_object(handle) {
        let certificate = stored_objects::read(call, handle)?;
        let values =
            attributes.iter().map(|(attribute, _)| certificates::read(&certificate, *attribute));
        return Ok(values.collect());
    }

    call.send(Operation::Read, |request| {
        let key = request.describe_key(handle).into_result()?;
        // Keys of unsupported types, such as DSA and RC4, are hidden from programs.
        if KeyKind::from_key(&key).is_none() {
            return Err(Error::CKR_KEY_HANDLE_INVALID);
        }

        let mut secrets = SecretValues::new(&key);
        let mut values = Vec::new();
        for &(attribute, capacity) in attributes {
            let value = match objects::read(call.token.rules, &key, attribute) {
                // `Secret` is a placeholder for key material, which the HSM may refuse to export.
                Ok(AttributeData::Secret) => match secrets.read(request, attribute, capacity)? {
                    Some(bytes) => Ok(AttributeData::Known(bytes)),
                    None => Err(CKR_ATTRIBUTE_SENSITIVE),
                },
                other => other,
            };
            values.push(value);
        }
        Ok(values)
    })
}

/// Changes the attributes of a key, certificate or data object.
pub fn set(
    call: Call<'_>,
    object: CK_OBJECT_HANDLE,
    template: &[TemplateAttribute<'_>],
) -> Result<()> {
    // Don't report an invalid handle yet, because the error from `check_edits` takes precedence.
    if let Ok(handle) = call.object(object)
        && is_stored_object(handle)
    {
        return stored_objects::change(call, handle, template);
    }

    new_keys::check_edits(call, Edit::Modify)?;
    let handle = call.object(object)?;

    // An officer changes a key's trust with a template that has only `CKA_TRUSTED`.
    if let [entry] = template
        && entry.attribute == CKA_TRUSTED
        && call.token.is_officer()
    {
        return set_trust(call, handle, entry.boolean()?);
    }

    call.update(Operation::Set, |request| {
        request.edit_key_with(handle, |key| {
            call.check_writable(key.token)?;
            template::change(call.token.rules, key, template, Edit::Modify)
        })
    })
}

/// Sets `CKA_TRUSTED` on a token key as the logged-in crypto officer.
fn set_trust(call: Call<'_>, key: Handle, is_trusted: bool) -> Result<()> {
    let value = if is_trusted { "1" } else { "0" };
    call.on_cluster(Operation::Set, |request| {
        Ok(request.change_attribute(key, Attribute::Trusted.number(), value).into_result()?)
    })
}
