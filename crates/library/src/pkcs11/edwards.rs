//! Ed25519 keys in the standard form that PKCS#11 3.0 defines: type `CKK_EC_EDWARDS`, with the
//! point in a DER OCTET STRING.
//!
//! CloudHSM exposes the same keys as `CKK_EC`, with a SubjectPublicKeyInfo as the point. A key must
//! read back in the form that it was created in, so kmu stores `CKA_EC_PARAMS` with a key to record
//! that it was created as `CKK_EC_EDWARDS`. Outside standard mode (`KMU_PKCS11=standard`), such a
//! key still appears as `CKK_EC`.

use cryptoki_sys::*;
use kmu_client::{Client, curve_oid};
use kmu_hsm::crypto::curve::ED25519;
use kmu_hsm::key::Key;
use kmu_hsm::{KeyMaterial, KeyTemplate};

use super::error::{Error, Result};
use super::extra_attributes;
use super::key_kind::KeyKind;
use super::template_attribute::{TemplateAttribute, find};

/// The curve's name as a DER PrintableString, which programs may pass instead of its OID.
const NAME: &[u8] = b"\x13\x0cedwards25519";

/// The length of an Ed25519 private or public key, in bytes.
const LENGTH: usize = 32;

/// Returns whether the key was created with the standard PKCS#11 type for Ed25519,
/// `CKK_EC_EDWARDS`, rather than CloudHSM's `CKK_EC`.
pub fn has_standard_form(key: &Key) -> bool {
    key.is_edwards() && extra_attributes::get(key, CKA_EC_PARAMS).is_some()
}

/// Marks a new key as an Ed25519 key of type `CKK_EC_EDWARDS`, by storing `CKA_EC_PARAMS` with it.
/// Fails if `template` names another curve.
pub fn set_standard_form(key: &mut KeyTemplate, template: &[TemplateAttribute<'_>]) -> Result<()> {
    let oid = curve_oid(&ED25519);
    let curve = match find(template, CKA_EC_PARAMS) {
        Some(entry) if entry.value == NAME || entry.value == oid => entry.value,
        Some(entry) => return Err(entry.invalid("Ed25519, the only supported Edwards curve")),
        None => &oid,
    };

    extra_attributes::set(key, CKA_EC_PARAMS, curve);
    key.curve = Some(&ED25519);
    Ok(())
}

/// Reads the key material from a `C_CreateObject` template. A point can be raw or wrapped in a DER
/// OCTET STRING.
pub fn key_from(
    client: &Client,
    kind: KeyKind,
    template: &[TemplateAttribute<'_>],
) -> Result<KeyMaterial> {
    let attribute = if kind == KeyKind::EdPublic { CKA_EC_POINT } else { CKA_VALUE };
    let entry = find(template, attribute).ok_or(Error::CKR_TEMPLATE_INCOMPLETE)?;
    let value = match entry.value {
        value if value.len() == LENGTH => value,
        // The header of a 32-byte OCTET STRING.
        [0x04, 0x20, point @ ..] if point.len() == LENGTH && kind == KeyKind::EdPublic => point,
        _ => return Err(entry.invalid("32 bytes long")),
    };

    // The client asks for only two components: the curve, and the point or the private value.
    let oid = curve_oid(&ED25519);
    let material = client.key_from(kind.class_and_type(), |number| match number.into() {
        CKA_EC_PARAMS => Some(oid.as_slice()),
        _ => Some(value),
    })?;
    Ok(material)
}
