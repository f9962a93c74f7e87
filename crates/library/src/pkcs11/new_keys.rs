//! The functions that generate, import, copy and destroy keys.

use cryptoki_sys::*;
use kmu_client::{curve_oid, lock};
use kmu_hsm::crypto::curve::ED25519;
use kmu_hsm::crypto::ml_dsa::PARAMETER_SETS;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::names::Handle;
use kmu_hsm::{KeyMaterial, PairKind};

use super::attribute_names;
use super::attribute_tables::Access;
use super::call::Call;
use super::error::{Error, Result};
use super::key_kind::KeyKind;
use super::mechanisms::MechanismKeys;
use super::parameter::RequestedMechanism;
use super::rules::Rules;
use super::template::{self, Edit, TemplateAttribute};
use super::token::Token;
use super::vendor;
use super::{certificates, edwards, implied_attributes, stored_objects};

/// The default public exponent for a new RSA key, 65537.
const DEFAULT_EXPONENT: &[u8] = &[1, 0, 1];

/// The object handles of a new key pair.
pub struct PairHandles {
    pub public: CK_OBJECT_HANDLE,
    pub private: CK_OBJECT_HANDLE,
}

/// Checks the key type and then the mechanism. The order matches CloudHSM, because some programs
/// fall back to another key type only if they get CloudHSM's exact return code.
fn check_generator(
    rules: &Rules,
    mechanism: &RequestedMechanism<'_>,
    template: &[TemplateAttribute<'_>],
) -> Result<()> {
    if !rules.is_standard
        && let Some(key_type) = template::find(template, CKA_KEY_TYPE)
        && !KeyKind::has_type(key_type.number()?)
    {
        return Err(Error::new(CKR_ATTRIBUTE_VALUE_INVALID, UNSUPPORTED_KEY));
    }

    match mechanism.row {
        Some(row) if rules.has(row) => Ok(()),
        _ => Err(cannot_generate("keys")),
    }
}

/// Implements `C_GenerateKey`.
pub fn generate(
    call: Call<'_>,
    session_keys: &mut Vec<Handle>,
    mechanism: &RequestedMechanism<'_>,
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    check_generator(call.token.rules, mechanism, template)?;
    let supported_keys = match call.token.rules.row(mechanism.row) {
        Some(row) if row.info.flags & CKF_GENERATE != 0 => row.keys,
        _ => return Err(cannot_generate("secret keys")),
    };
    // For a symmetric mechanism, `private` is the kind of its secret key.
    let kind = supported_keys.private;
    let (_, key_type) = kind.class_and_type();

    let new_key = template::read(call.token.rules, Access::Generate, kind, template)?;
    call.check_new(&new_key)?;

    if kind == KeyKind::Generic {
        check_generic_length(supported_keys, template)?;
    }
    let requested_length = secret_length(call.token, template, key_type)?;
    let length = call.token.client.generated_length(key_type, requested_length)?;

    let handle = call.update(Operation::Create, |request| {
        Ok(request.generate_key(key_type, length, &new_key).into_result()?)
    })?;
    Ok(call.register_new_key(session_keys, handle, new_key.token))
}

fn check_generic_length(keys: MechanismKeys, template: &[TemplateAttribute<'_>]) -> Result<()> {
    let MechanismKeys { smallest, largest, .. } = keys;
    if let Some(length) = template::find(template, CKA_VALUE_LEN)
        && !(smallest..=largest).contains(&length.number()?)
    {
        return Err(length.invalid(&format!("{smallest} to {largest} for a generic secret")));
    }
    Ok(())
}

/// Implements `C_GenerateKeyPair`.
pub fn generate_pair(
    call: Call<'_>,
    session_keys: &mut Vec<Handle>,
    mechanism: &RequestedMechanism<'_>,
    public_template: &[TemplateAttribute<'_>],
    private_template: &[TemplateAttribute<'_>],
) -> Result<PairHandles> {
    check_generator(call.token.rules, mechanism, public_template)?;
    check_generator(call.token.rules, mechanism, private_template)?;
    let kinds = match mechanism.row {
        Some(row) if row.info.flags & CKF_GENERATE_KEY_PAIR != 0 => row.keys,
        _ => return Err(cannot_generate("key pairs")),
    };

    let public_attributes =
        template::read(call.token.rules, Access::Generate, kinds.public, public_template)?;
    let mut private_attributes =
        template::read(call.token.rules, Access::Generate, kinds.private, private_template)?;
    implied_attributes::check_generation(public_template)?;
    implied_attributes::check_generation(private_template)?;
    call.check_new(&public_attributes)?;
    call.check_new(&private_attributes)?;

    let algorithm = if kinds.private.is_edwards() {
        call.token.client.check_curve(&ED25519)?;
        // The curve is specified in the public key's template.
        edwards::set_standard_form(&mut private_attributes, public_template)?;
        PairKind::Ec(&ED25519)
    } else {
        pair_kind(call.token, public_template)?
    };

    let pair = call.update(Operation::Create, |request| {
        let answer = request.generate_key_pair(algorithm, &public_attributes, &private_attributes);
        Ok(answer.into_result()?)
    })?;
    Ok(PairHandles {
        public: call.register_new_key(session_keys, pair.public, public_attributes.token),
        private: call.register_new_key(session_keys, pair.private, private_attributes.token),
    })
}

/// Implements `C_CreateObject`: imports a key, or stores a certificate or data object.
pub fn create(
    call: Call<'_>,
    session_keys: &mut Vec<Handle>,
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    if let Some(class) = template::find(template, CKA_CLASS)
        && certificates::handles_class(call.token.rules, class)
    {
        return stored_objects::create(call, template);
    }

    let kind = kind_of(call.token.rules, template)?;
    let key = template::read(call.token.rules, Access::Create, kind, template)?;
    call.check_new(&key)?;
    let material = key_material(call.token, kind, template)?;
    implied_attributes::check_import(template, &material)?;

    let handle = call.update(Operation::Create, |request| {
        Ok(request.create_object(material, &key).into_result()?)
    })?;
    Ok(call.register_new_key(session_keys, handle, key.token))
}

/// Builds a key from the components in a `C_CreateObject` template.
fn key_material(
    token: &Token,
    kind: KeyKind,
    template: &[TemplateAttribute<'_>],
) -> Result<KeyMaterial> {
    if !token.rules.is_standard
        && let Some(curve) = template::find(template, CKA_EC_PARAMS)
        && curve.value == curve_oid(&ED25519)
    {
        let reason = "CloudHSM can't import Ed25519 keys";
        return Err(Error::new(CKR_ATTRIBUTE_VALUE_INVALID, reason));
    }
    if kind.is_edwards() {
        return edwards::key_from(&token.client, kind, template);
    }

    let component = |number: u32| template::find(template, number.into()).map(|entry| entry.value);
    Ok(token.client.key_from(kind.class_and_type(), component)?)
}

/// Implements `C_DestroyObject` for keys, certificates and data objects.
pub fn destroy(
    call: Call<'_>,
    session_keys: &mut Vec<Handle>,
    object: CK_OBJECT_HANDLE,
) -> Result<()> {
    let handle = call.object(object)?;
    if certificates::is_stored_object(handle) {
        return stored_objects::destroy(call, handle);
    }

    call.update(Operation::Delete, |request| {
        let key = request.describe_key(handle).into_result()?;
        call.check_writable(key.token)?;
        Ok(request.delete_key(handle).into_result()?)
    })?;

    session_keys.retain(|key| *key != handle);
    lock(&call.token.objects).forget(handle);
    Ok(())
}

/// Implements `C_CopyObject` for keys, certificates and data objects.
pub fn copy(
    call: Call<'_>,
    session_keys: &mut Vec<Handle>,
    object: CK_OBJECT_HANDLE,
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    // Don't report an invalid handle yet: `CKR_FUNCTION_NOT_SUPPORTED` from `check_edits` takes
    // precedence.
    if let Ok(handle) = call.object(object)
        && certificates::is_stored_object(handle)
    {
        return stored_objects::copy(call, handle, template);
    }

    check_edits(call, Edit::Copy)?;
    let original = call.object(object)?;
    let (copy, is_token) = call.update(Operation::Create, |request| {
        let key = request.describe_key(original).into_result()?;
        let attributes = template::change(call.token.rules, &key, template, Edit::Copy)?;
        call.check_new(&attributes)?;
        let copy = request.copy_key(original, &attributes).into_result()?;
        Ok((copy, attributes.token))
    })?;
    Ok(call.register_new_key(session_keys, copy, is_token))
}

/// Reads a new key pair's algorithm and size from its public key template.
fn pair_kind(token: &Token, public: &[TemplateAttribute<'_>]) -> Result<PairKind> {
    if let Some(set) = template::find(public, vendor::PARAMETER_SET) {
        return ml_dsa_pair(set.number()?);
    }
    if let Some(curve) = template::find(public, CKA_EC_PARAMS) {
        return Ok(PairKind::Ec(token.client.curve(curve.value)?));
    }

    // Without a parameter set or a curve, it is an RSA pair.
    let bits = template::find(public, CKA_MODULUS_BITS).ok_or(Error::CKR_TEMPLATE_INCOMPLETE)?;
    let modulus_bits = u32::try_from(bits.number()?).unwrap_or(u32::MAX);
    let exponent = template::find(public, CKA_PUBLIC_EXPONENT);
    let exponent = exponent.map_or(DEFAULT_EXPONENT, |entry| entry.value);
    Ok(token.client.rsa_pair(modulus_bits, exponent)?)
}

/// Looks up an ML-DSA parameter set.
fn ml_dsa_pair(requested: CK_ULONG) -> Result<PairKind> {
    for set in PARAMETER_SETS {
        if requested == CK_ULONG::from(vendor::parameter_set_number(set)) {
            return Ok(PairKind::MlDsa(set));
        }
    }
    Err(Error::new(CKR_ATTRIBUTE_VALUE_INVALID, "CKA_CLOUDHSM_PARAMETER_SET must be 1, 2 or 3"))
}

/// Checks that the emulated library supports the current function, `C_CopyObject` or
/// `C_SetAttributeValue`, for keys.
pub fn check_edits(call: Call<'_>, edit: Edit) -> Result<()> {
    let rules = call.token.rules;
    let is_available = match edit {
        Edit::Copy => rules.copies_keys,
        Edit::Modify => rules.modifies_keys(),
    };
    if is_available {
        return Ok(());
    }

    let function = call.function;
    let how = rules.hints.change_keys;
    let reason = format!(
        "CloudHSM doesn't support {function} for keys: set all attributes in the template when \
         you create the key, or change them with {how}"
    );

    // If certificate storage is enabled, `C_SetAttributeValue` is supported for certificates.
    // `CKR_FUNCTION_NOT_SUPPORTED` would then be wrong, so report the key as read-only.
    let is_function_supported = call.token.stores_certificates && edit == Edit::Modify;
    let code =
        if is_function_supported { CKR_ATTRIBUTE_READ_ONLY } else { CKR_FUNCTION_NOT_SUPPORTED };
    Err(Error::new(code, reason))
}

const UNSUPPORTED_KEY: &str = "this library doesn't support keys of this class and type: use RSA, \
     EC, AES, Triple DES or a generic secret";

fn cannot_generate(what: &str) -> Error {
    let reason =
        format!("this mechanism can't generate {what}: choose one from C_GetMechanismList");
    Error::new(CKR_MECHANISM_INVALID, reason)
}

/// Determines the key kind from a template's `CKA_CLASS` and `CKA_KEY_TYPE`.
pub fn kind_of(rules: &Rules, template: &[TemplateAttribute<'_>]) -> Result<KeyKind> {
    let key_type = rules.key_type(required_number(rules, template, CKA_KEY_TYPE)?);
    let class = required_number(rules, template, CKA_CLASS)?;

    let kind = if rules.is_standard && key_type == CKK_EC_EDWARDS {
        // Look up the EC kind for this class, and convert it to its Edwards counterpart.
        kind_from_numbers(class, CKK_EC).map(KeyKind::edwards)
    } else {
        kind_from_numbers(class, key_type)
    };
    kind.ok_or_else(|| Error::new(CKR_ATTRIBUTE_VALUE_INVALID, UNSUPPORTED_KEY))
}

fn kind_from_numbers(class: CK_OBJECT_CLASS, key_type: CK_KEY_TYPE) -> Option<KeyKind> {
    let class = Class::from_number(u8::try_from(class).ok()?)?;
    let key_type = KeyType::from_number(u8::try_from(key_type).ok()?)?;
    KeyKind::from_class_and_type(class, key_type)
}

/// Reads `CKA_CLASS` or `CKA_KEY_TYPE`, which the template must have.
fn required_number(
    rules: &Rules,
    template: &[TemplateAttribute<'_>],
    attribute: CK_ATTRIBUTE_TYPE,
) -> Result<CK_ULONG> {
    let Some(entry) = template::find(template, attribute) else {
        let hint = if rules.is_standard { "" } else { ": CloudHSM supports only key objects" };
        let reason = format!("{} is missing{hint}", attribute_names::name(attribute));
        return Err(Error::new(CKR_TEMPLATE_INCOMPLETE, reason));
    };
    entry.number()
}

/// The length of a new secret key, in bytes.
pub fn secret_length(
    token: &Token,
    template: &[TemplateAttribute<'_>],
    key_type: KeyType,
) -> Result<u32> {
    let requested = implied_attributes::value_length(template)?;
    let length = token.client.secret_length(key_type, requested.unwrap_or(0))?;
    // A Triple DES key gets a fixed length whatever the template requested, so check that
    // `CKA_VALUE_LEN` matches the actual length.
    if let Some(requested) = requested {
        implied_attributes::check(CKA_VALUE_LEN, requested == length)?;
    }
    Ok(length)
}
