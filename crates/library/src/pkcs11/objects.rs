//! Maps PKCS#11 object handles to HSM handles, and reads a key's attributes.

use std::collections::{HashMap, HashSet};

use cryptoki_sys::*;
use kmu_client::{curve_of, curve_oid, ec_point, octet_string};
use kmu_hsm::StoredCertificate;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::key::Key;
use kmu_hsm::names::Handle;

use super::attribute_tables::{Access, symbol};
use super::extra_attributes;
use super::key_kind::KeyKind;
use super::mechanisms;
use super::rules::Rules;
use super::template::{boolean_attribute, boolean_type};
use super::vendor;

/// Maps the object handles that PKCS#11 programs see to the HSM's own handles for keys and
/// certificates.
///
/// Logging out invalidates key handles, although non-private keys keep theirs in standard mode
/// (`KMU_PKCS11=standard`). If `uses_hsm_handles` is set, there is no mapping and so nothing to
/// invalidate.
pub struct ObjectHandles {
    handles: HashMap<CK_OBJECT_HANDLE, Handle>,
    numbers: HashMap<Handle, CK_OBJECT_HANDLE>,
    last: CK_OBJECT_HANDLE,
    /// If true, programs see the HSM's own handles, and `handles` and `numbers` stay empty.
    uses_hsm_handles: bool,
}

impl ObjectHandles {
    /// Creates an empty table, whose first object handle will be `last + 1`. If `uses_hsm_handles`
    /// is true, the HSM's handles are passed through instead.
    pub fn new(last: CK_OBJECT_HANDLE, uses_hsm_handles: bool) -> Self {
        Self { handles: HashMap::new(), numbers: HashMap::new(), last, uses_hsm_handles }
    }

    /// Converts the HSM's own handle to the PKCS#11 object handle that the program sees. Assigns a
    /// new object handle if the object doesn't have one yet.
    pub fn object_handle(&mut self, handle: Handle) -> CK_OBJECT_HANDLE {
        if self.uses_hsm_handles {
            return handle.0 as CK_OBJECT_HANDLE;
        }
        *self.numbers.entry(handle).or_insert_with(|| {
            self.last += 1;
            self.handles.insert(self.last, handle);
            self.last
        })
    }

    /// Returns the HSM handle for an object handle.
    pub fn find(&self, number: CK_OBJECT_HANDLE) -> Option<Handle> {
        // With `uses_hsm_handles`, pass any handle through, and let the HSM reject an unknown one.
        if self.uses_hsm_handles {
            return Some(Handle(number));
        }
        self.handles.get(&number).copied()
    }

    /// Invalidates the handle of a deleted object.
    pub fn forget(&mut self, handle: Handle) {
        if let Some(number) = self.numbers.remove(&handle) {
            self.handles.remove(&number);
        }
    }

    /// Returns the HSM's handle for each object in the table.
    pub fn handles(&self) -> Vec<Handle> {
        self.numbers.keys().copied().collect()
    }

    /// Invalidates the handles of all keys, but not of certificates or data objects. Handles are
    /// never reused. Has no effect with `uses_hsm_handles`.
    pub fn clear(&mut self) {
        self.retain_keys(&[]);
    }

    /// Invalidates the object handles of all keys except `keys`. Certificates and data objects keep
    /// their handles.
    pub fn retain_keys(&mut self, keys: &[Handle]) {
        let keys: HashSet<_> = keys.iter().collect();
        let is_kept = |handle: &Handle| StoredCertificate::has(*handle) || keys.contains(handle);
        self.handles.retain(|_, handle| is_kept(handle));
        self.numbers.retain(|handle, _| is_kept(handle));
    }
}

/// The result of reading an attribute.
pub enum AttributeData {
    /// The attribute's value, as the bytes that `C_GetAttributeValue` returns.
    Known(Vec<u8>),
    /// A wrap or unwrap template, as boolean attributes and their values.
    Template(Vec<(CK_ATTRIBUTE_TYPE, bool)>),
    /// The attribute is key material, whose value must be fetched from the cluster separately.
    Secret,
}

impl AttributeData {
    /// Encodes a boolean as a `CK_BBOOL` value.
    pub fn from_bool(value: bool) -> Self {
        Self::Known(vec![CK_BBOOL::from(value)])
    }
}

/// Reads a key's attribute as `C_GetAttributeValue` reports it. Fails if the attribute is sensitive
/// or this kind of key doesn't have it.
pub fn read(
    rules: &Rules,
    key: &Key,
    attribute: CK_ATTRIBUTE_TYPE,
) -> Result<AttributeData, CK_RV> {
    let kind = rules.kind_of(key).ok_or(CKR_ATTRIBUTE_TYPE_INVALID)?;
    let is_sensitive = key.booleans.has(Attribute::Sensitive);
    match rules.symbol(Access::Read, kind, attribute) {
        symbol::READABLE => Ok(readable_value(rules, key, kind, attribute)),
        // `Secret` tells the caller to export the value from the HSM.
        symbol::READABLE_UNLESS_SENSITIVE if !is_sensitive => Ok(AttributeData::Secret),
        symbol::READABLE_UNLESS_SENSITIVE | symbol::SENSITIVE => Err(CKR_ATTRIBUTE_SENSITIVE),
        _ => Err(CKR_ATTRIBUTE_TYPE_INVALID),
    }
}

/// The value of an attribute that is never sensitive.
fn readable_value(
    rules: &Rules,
    key: &Key,
    kind: KeyKind,
    attribute: CK_ATTRIBUTE_TYPE,
) -> AttributeData {
    match attribute {
        // If the emulated library makes all keys private, report true regardless of the stored
        // value. That value can be false for a public key from a tool that doesn't support the
        // attribute.
        CKA_PRIVATE if rules.forces_private => AttributeData::from_bool(true),
        CKA_WRAP_TEMPLATE => nested_template(key, Attribute::WrapTemplate),
        CKA_UNWRAP_TEMPLATE => nested_template(key, Attribute::UnwrapTemplate),
        // Attributes that are stored separately are visible only in standard mode.
        _ => match extra_attributes::get(key, attribute) {
            Some(stored) if rules.is_standard => AttributeData::Known(stored.to_vec()),
            _ => AttributeData::Known(encode_attribute(key, kind, attribute)),
        },
    }
}

fn nested_template(key: &Key, which: Attribute) -> AttributeData {
    let number = |(attribute, value)| Some((boolean_type(attribute)?, value));
    AttributeData::Template(key.template(which).attributes().filter_map(number).collect())
}

/// Encodes an attribute's value from the fields of `Key`, such as `label` for `CKA_LABEL`. For an
/// attribute that is stored separately, such as `CKA_COPYABLE` (see `extra_attributes`), returns
/// its default value.
fn encode_attribute(key: &Key, kind: KeyKind, attribute: CK_ATTRIBUTE_TYPE) -> Vec<u8> {
    let number = |value: u32| CK_ULONG::from(value).to_ne_bytes().to_vec();
    let boolean = |value: bool| vec![CK_BBOOL::from(value)];

    match attribute {
        CKA_CLASS => number(key.class.number().into()),
        CKA_KEY_TYPE => kind.type_number().to_ne_bytes().to_vec(),
        CKA_LABEL => key.label.as_str().as_bytes().to_vec(),
        CKA_ID => key.id.as_bytes().to_vec(),
        CKA_TOKEN => boolean(key.token),
        CKA_MODIFIABLE => boolean(key.is_modifiable()),
        CKA_COPYABLE => boolean(true),
        CKA_ALWAYS_AUTHENTICATE => boolean(false),
        CKA_KEY_GEN_MECHANISM => generator(key, kind).to_ne_bytes().to_vec(),
        CKA_SIGN_RECOVER => boolean(key.booleans.has(Attribute::Sign)),
        CKA_VERIFY_RECOVER => boolean(key.booleans.has(Attribute::Verify)),
        // `modulus` also holds an ML-DSA public key's value, and an EC key's point.
        CKA_MODULUS | CKA_VALUE => key.modulus.clone(),
        CKA_MODULUS_BITS => number(key.modulus_bits),
        CKA_PUBLIC_EXPONENT => key.public_exponent.clone(),
        CKA_EC_PARAMS => curve_of(key).map(curve_oid).unwrap_or_default(),
        // An Ed25519 point is an OCTET STRING for `CKK_EC_EDWARDS`, but a SubjectPublicKeyInfo for
        // `CKK_EC`, as in CloudHSM.
        CKA_EC_POINT if kind.is_edwards() => octet_string(&key.modulus),
        CKA_EC_POINT => ec_point(key),
        vendor::PARAMETER_SET => {
            number(key.parameter_set().map_or(0, vendor::parameter_set_number))
        }
        CKA_VALUE_LEN => number(key.value_length),
        CKA_CHECK_VALUE => key.check_value.to_vec(),
        _ => match boolean_attribute(attribute) {
            Some(flag) => boolean(key.booleans.has(flag)),
            None => Vec::new(),
        },
    }
}

/// The value of `CKA_KEY_GEN_MECHANISM`, which is available only if the HSM generated the key.
fn generator(key: &Key, kind: KeyKind) -> CK_MECHANISM_TYPE {
    if !key.booleans.has(Attribute::Local) {
        return CK_UNAVAILABLE_INFORMATION;
    }
    mechanisms::generator(kind).unwrap_or(CK_UNAVAILABLE_INFORMATION)
}
