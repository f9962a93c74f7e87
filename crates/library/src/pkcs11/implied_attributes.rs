//! Attributes that are derived from the key material: `CKA_VALUE_LEN` and `CKA_PUBLIC_KEY_INFO`.
//! With `KMU_PKCS11=standard`, a template can include these attributes, but their values must match
//! the key.

use cryptoki_sys::*;
use kmu_hsm::KeyMaterial;
use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::key::Key;

use super::attribute_names;
use super::error::{Error, Result};
use super::template_attribute::{TemplateAttribute, find};

/// Returns the template's `CKA_VALUE_LEN`, if present, saturating at `u32::MAX`.
pub fn value_length(template: &[TemplateAttribute<'_>]) -> Result<Option<u32>> {
    let Some(entry) = find(template, CKA_VALUE_LEN) else { return Ok(None) };
    Ok(Some(u32::try_from(entry.number()?).unwrap_or(u32::MAX)))
}

/// Decodes the template's `CKA_PUBLIC_KEY_INFO`. Returns `None` if it is missing or empty.
pub fn public_key(template: &[TemplateAttribute<'_>]) -> Result<Option<PublicKey>> {
    let Some(entry) = find(template, CKA_PUBLIC_KEY_INFO) else { return Ok(None) };
    if entry.value.is_empty() {
        return Ok(None);
    }

    match PublicKey::from_der(entry.value) {
        Ok(key) => Ok(Some(key)),
        Err(_) => Err(entry.invalid("empty, or the SubjectPublicKeyInfo of an RSA or EC key")),
    }
}

/// Checks that an import template agrees with the key material.
pub fn check_import(template: &[TemplateAttribute<'_>], material: &KeyMaterial) -> Result<()> {
    if let Some(length) = value_length(template)?
        && let KeyMaterial::Secret(_, value) = material
    {
        check(CKA_VALUE_LEN, value.len() == length as usize)?;
    }

    // If the template has `CKA_PUBLIC_KEY_INFO`, it must be the material's public key.
    check_public_key(template, |declared_key| match material {
        KeyMaterial::Public(key) => key.der == declared_key.der,
        KeyMaterial::Private(der) => {
            PrivateKey::from_der(der).is_ok_and(|key| key.public.der == declared_key.der)
        }
        _ => false,
    })
}

/// Rejects a non-empty `CKA_PUBLIC_KEY_INFO`, which can't match a key that has yet to be generated.
pub fn check_generation(template: &[TemplateAttribute<'_>]) -> Result<()> {
    check_public_key(template, |_| false)
}

/// Checks that any `CKA_PUBLIC_KEY_INFO` in a modify or copy template matches the key.
pub fn check_change(template: &[TemplateAttribute<'_>], key: &Key) -> Result<()> {
    // For an EC key, `modulus` is the point, and `modulus_bits` identifies the curve.
    check_public_key(template, |public| {
        public.modulus == key.modulus
            && public.modulus_bits == key.modulus_bits
            && public.public_exponent == key.public_exponent
    })
}

/// Fails with `CKR_TEMPLATE_INCONSISTENT` if `matches` is false, meaning that the template's value
/// for `attribute` disagrees with the key.
pub fn check(attribute: CK_ATTRIBUTE_TYPE, matches: bool) -> Result<()> {
    if matches {
        return Ok(());
    }
    let name = attribute_names::name(attribute);
    let reason = format!("{name} doesn't match the key: correct it or remove it from the template");
    Err(Error::new(CKR_TEMPLATE_INCONSISTENT, reason))
}

fn check_public_key(
    template: &[TemplateAttribute<'_>],
    matches: impl FnOnce(&PublicKey) -> bool,
) -> Result<()> {
    let Some(public) = public_key(template)? else { return Ok(()) };
    check(CKA_PUBLIC_KEY_INFO, matches(&public))
}
