//! The functions that generate, import, copy and destroy keys.

use cryptoki_sys::*;
use kmu_client::{curve_oid, lock};
use kmu_hsm::crypto::curve::ED25519;
use kmu_hsm::crypto::ml_dsa::PARAMETER_SETS;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::names::Handle;
use kmu_hsm::{PairKind, StoredCertificate};

use super::attribute_names;
use super::attribute_tables::Access;
use super::call::Call;
use super::error::{Error, Result};
use super::key_kind::KeyKind;
use super::mechanisms::MechanismKeys;
use super::parameter::RequestedMechanism;
use super::rules::Rules;
use super::template::{self, TemplateAttribute};
use super::token::Token;
use super::vendor;
use super::{certificates, edwards, implied_attributes, stored_objects};

/// Checks the key type and then the mechanism. The order matches CloudHSM, because some programs
/// fall back to another key type only if they get CloudHSM's exact return code.
fn check_generator(
    rules: &Rules,
    mechanism: &RequestedMechanism<'_>,
    template: &[TemplateAttribute<'_>],
) -> Result<()> {
    let key_type = template::find(template, CKA_KEY_TYPE).filter(|_| !rules.is_standard);
    if let Some(key_type) = key_type.map(TemplateAttribute::number).transpose()?
        && !KeyKind::has_type(key_type)
    {
        return Err(Error::new(CKR_ATTRIBUTE_VALUE_INVALID, UNSUPPORTED_KEY));
    }
    if mechanism.row.is_none_or(|row| !rules.has(row)) {
        return Err(cannot_generate("keys"));
    }
    Ok(())
}

/// Implements `C_GenerateKey`.
pub fn generate(
    call: Call<'_>,
    keys: &mut Vec<Handle>,
    mechanism: &RequestedMechanism<'_>,
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    check_generator(call.token.rules, mechanism, template)?;
    let row = call.token.rules.row(mechanism.row);
    let generator = row.filter(|row| row.info.flags & CKF_GENERATE != 0);
    let MechanismKeys { private: kind, sizes: (min, max), .. } =
        generator.ok_or_else(|| cannot_generate("secret keys"))?.keys;
    let (_, key_type) = kind.class_and_type();
    let key = template::read(call.token.rules, Access::Generate, kind, template)?;
    call.check_new(&key)?;
    if let Some(length) = template::find(template, CKA_VALUE_LEN)
        && kind == KeyKind::Generic
        && !(min..=max).contains(&length.number()?)
    {
        return Err(length.invalid(&format!("{min} to {max} for a generic secret")));
    }
    let length =
        call.token.client.generated_length(key_type, length(call.token, template, key_type)?)?;
    let handle = call.update(Operation::Create, |request| {
        Ok(request.generate_key(key_type, length, &key).into_result()?)
    })?;
    Ok(call.register_new_key(keys, handle, key.token))
}

/// Implements `C_GenerateKeyPair`. Returns the public key's handle, then the private key's.
pub fn generate_pair(
    call: Call<'_>,
    keys: &mut Vec<Handle>,
    mechanism: &RequestedMechanism<'_>,
    public: &[TemplateAttribute<'_>],
    private: &[TemplateAttribute<'_>],
) -> Result<(CK_OBJECT_HANDLE, CK_OBJECT_HANDLE)> {
    check_generator(call.token.rules, mechanism, public)?;
    check_generator(call.token.rules, mechanism, private)?;
    let generator = mechanism.row.filter(|row| row.info.flags & CKF_GENERATE_KEY_PAIR != 0);
    let kinds = generator.ok_or_else(|| cannot_generate("key pairs"))?.keys;
    let public_key = template::read(call.token.rules, Access::Generate, kinds.public, public)?;
    let mut private_key =
        template::read(call.token.rules, Access::Generate, kinds.private, private)?;
    implied_attributes::check_generation(public)?;
    implied_attributes::check_generation(private)?;
    call.check_new(&public_key)?;
    call.check_new(&private_key)?;
    let kind = if kinds.private.is_edwards() {
        call.token.client.check_curve(&ED25519)?;
        edwards::set_standard_form(&mut private_key, public)?;
        PairKind::Ec(&ED25519)
    } else {
        pair_kind(call.token, public)?
    };
    let pair = call.update(Operation::Create, |request| {
        Ok(request.generate_key_pair(kind, &public_key, &private_key).into_result()?)
    })?;
    let public = call.register_new_key(keys, pair.public, public_key.token);
    Ok((public, call.register_new_key(keys, pair.private, private_key.token)))
}

/// Implements `C_CreateObject`: imports a key, or stores a certificate or data object.
pub fn create(
    call: Call<'_>,
    keys: &mut Vec<Handle>,
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    let is_class = |class| certificates::is_class(call.token.rules, class);
    if template::find(template, CKA_CLASS).is_some_and(is_class) {
        return stored_objects::create(call, template);
    }
    let kind = kind_of(call.token.rules, template)?;
    let key = template::read(call.token.rules, Access::Create, kind, template)?;
    call.check_new(&key)?;
    let value =
        |attribute: u32| template::find(template, attribute.into()).map(|entry| entry.value);
    let is_ed25519 = |name: &[u8]| name == curve_oid(&ED25519);
    if !call.token.rules.is_standard && value(CKA_EC_PARAMS as u32).is_some_and(is_ed25519) {
        let reason = "CloudHSM can't import Ed25519 keys";
        return Err(Error::new(CKR_ATTRIBUTE_VALUE_INVALID, reason));
    }
    let material = match kind.is_edwards() {
        true => edwards::key_from(&call.token.client, kind, template)?,
        false => call.token.client.key_from(kind.class_and_type(), value)?,
    };
    implied_attributes::check_import(template, &material)?;
    let handle = call.update(Operation::Create, |request| {
        Ok(request.create_object(material, &key).into_result()?)
    })?;
    Ok(call.register_new_key(keys, handle, key.token))
}

/// Implements `C_DestroyObject` for keys, certificates and data objects.
pub fn destroy(call: Call<'_>, keys: &mut Vec<Handle>, object: CK_OBJECT_HANDLE) -> Result<()> {
    let handle = call.object(object)?;
    if StoredCertificate::has(handle) {
        return stored_objects::destroy(call, handle);
    }
    call.update(Operation::Delete, |request| {
        let key = request.describe_key(handle).into_result()?;
        call.check_writable(key.token)?;
        Ok(request.delete_key(handle).into_result()?)
    })?;
    keys.retain(|key| *key != handle);
    lock(&call.token.objects).forget(handle);
    Ok(())
}

/// Implements `C_CopyObject` for keys, certificates and data objects.
pub fn copy(
    call: Call<'_>,
    keys: &mut Vec<Handle>,
    object: CK_OBJECT_HANDLE,
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    // Don't report an invalid handle yet: `CKR_FUNCTION_NOT_SUPPORTED` from `check_edits` takes
    // precedence.
    if let Some(handle) = call.object(object).ok().filter(|it| StoredCertificate::has(*it)) {
        return stored_objects::copy(call, handle, template);
    }
    check_edits(call)?;
    let handle = call.object(object)?;
    let (copy, token) = call.update(Operation::Create, |request| {
        let key = request.describe_key(handle).into_result()?;
        let copy = template::change(call.token.rules, &key, template, true)?;
        call.check_new(&copy)?;
        Ok((request.copy_key(handle, &copy).into_result()?, copy.token))
    })?;
    Ok(call.register_new_key(keys, copy, token))
}

/// Reads a new key pair's algorithm and size from its public key template.
fn pair_kind(token: &Token, public: &[TemplateAttribute<'_>]) -> Result<PairKind> {
    if let Some(set) = template::find(public, vendor::PARAMETER_SET) {
        let index = usize::try_from(set.number()?).ok().and_then(|number| number.checked_sub(1));
        let set = index.and_then(|index| PARAMETER_SETS.get(index));
        let wrong = "CKA_CLOUDHSM_PARAMETER_SET must be 1, 2 or 3";
        let set = set.ok_or_else(|| Error::new(CKR_ATTRIBUTE_VALUE_INVALID, wrong))?;
        return Ok(PairKind::MlDsa(*set));
    }
    if let Some(curve) = template::find(public, CKA_EC_PARAMS) {
        return Ok(PairKind::Ec(token.client.curve(curve.value)?));
    }
    let bits = template::find(public, CKA_MODULUS_BITS).ok_or(Error::CKR_TEMPLATE_INCOMPLETE)?;
    let modulus_bits = u32::try_from(bits.number()?).unwrap_or(u32::MAX);
    let exponent = template::find(public, CKA_PUBLIC_EXPONENT);
    let exponent = exponent.map_or(&[1, 0, 1][..], |entry| entry.value);
    Ok(token.client.rsa_pair(modulus_bits, exponent)?)
}

/// Checks that the emulated library supports the current function, `C_CopyObject` or
/// `C_SetAttributeValue`, for keys.
pub fn check_edits(call: Call<'_>) -> Result<()> {
    let (function, rules) = (call.function, call.token.rules);
    let is_copy = function == "C_CopyObject";
    let is_available = if is_copy { rules.copies_keys } else { !rules.immutable.is_empty() };
    if is_available {
        return Ok(());
    }
    let how = rules.hints.change_keys;
    let reason = format!(
        "CloudHSM doesn't support {function} for keys: set all attributes in the template when \
         you create the key, or change them with {how}"
    );
    // If certificate storage is enabled, `C_SetAttributeValue` is supported for certificates.
    // `CKR_FUNCTION_NOT_SUPPORTED` would then be wrong, so report the key as read-only.
    let is_function_supported = call.token.stores_certificates && !is_copy;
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
    let code = |attribute| {
        let hint = if rules.is_standard { "" } else { ": CloudHSM supports only key objects" };
        let reason = format!("{} is missing{hint}", attribute_names::name(attribute));
        let entry = template::find(template, attribute);
        let entry = entry.ok_or_else(|| Error::new(CKR_TEMPLATE_INCOMPLETE, reason))?;
        let number = entry.number()?;
        let number = if attribute == CKA_KEY_TYPE { rules.key_type(number) } else { number };
        Ok::<_, Error>(u8::try_from(number).ok())
    };
    let number = code(CKA_KEY_TYPE)?;
    let is_edwards = rules.is_standard && number.map(CK_KEY_TYPE::from) == Some(CKK_EC_EDWARDS);
    let key_type =
        if is_edwards { Some(KeyType::Ec) } else { number.and_then(KeyType::from_number) };
    let class = code(CKA_CLASS)?.and_then(Class::from_number);
    let kind = class
        .zip(key_type)
        .and_then(|(class, key_type)| KeyKind::from_class_and_type(class, key_type));
    let kind = kind.map(|kind| if is_edwards { kind.edwards() } else { kind });
    kind.ok_or_else(|| Error::new(CKR_ATTRIBUTE_VALUE_INVALID, UNSUPPORTED_KEY))
}

/// The length of a new secret key, in bytes.
pub fn length(token: &Token, template: &[TemplateAttribute<'_>], key_type: KeyType) -> Result<u32> {
    let requested = implied_attributes::value_length(template)?;
    let length = token.client.secret_length(key_type, requested.unwrap_or(0))?;
    // A Triple DES key gets a fixed length whatever the template requested, so check that
    // `CKA_VALUE_LEN` matches the actual length.
    implied_attributes::check(CKA_VALUE_LEN, requested.is_none_or(|it| it == length))?;
    Ok(length)
}
