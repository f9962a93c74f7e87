//! `C_DeriveKey`, with ECDH or the SP 800-108 counter KDF.

use cryptoki_sys::*;
use kmu_client::{curve_of, raw_point};
use kmu_hsm::SignatureScheme;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::derivation::{CounterInput, Derivation};
use kmu_hsm::crypto::mac::MacScheme;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, Key, KeyType};
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;

use super::attribute_tables::Access;
use super::call::Call;
use super::error::{Error, Result};
use super::key_check;
use super::key_kind::KeyKind;
use super::mechanisms::{self, SignMethod};
use super::new_keys::{self, kind_of};
use super::parameter::{self, Parameter, RequestedMechanism, invalid};
use super::template::{self, TemplateAttribute};
use super::token::Token;
use super::vendor;

/// Implements `C_DeriveKey`. Only secret keys can be derived.
pub fn derive_key(
    call: Call<'_>,
    keys: &mut Vec<Handle>,
    mechanism: &RequestedMechanism<'_>,
    base: CK_OBJECT_HANDLE,
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    key_check::check_login(call.token)?;
    let row = call.token.rules.mechanism(mechanism, Attribute::Derive)?;
    let base = call.object(base)?;
    let kind = kind_of(call.token.rules, template)?;
    let (class, key_type) = kind.class_and_type();
    if class != Class::Secret {
        let reason = "only secret keys can be derived";
        return Err(Error::new(CKR_ATTRIBUTE_VALUE_INVALID, reason));
    }
    let key = template::read(call.token.rules, Access::Derive, kind, template)?;
    call.check_new(&key)?;
    let is_whole = template::find(template, CKA_VALUE_LEN).is_none() && kind != KeyKind::Des3;
    let length = if is_whole {
        None
    } else {
        Some(new_keys::length(call.token, template, key_type)? as usize)
    };
    let mut derivation = derivation(call.token, mechanism)?;
    if is_whole && kind == KeyKind::Aes && !matches!(derivation, Derivation::Ecdh { .. }) {
        return Err(Error::new(CKR_TEMPLATE_INCOMPLETE, "CKA_VALUE_LEN is missing"));
    }
    let handle = call.update(Operation::Create, |request| {
        let fits = |key: &Key| match (&derivation, key.key_type) {
            (Derivation::Ecdh { .. }, KeyType::Ec) => key.class == Class::Private,
            (Derivation::Counter { function: MacScheme::Cmac, .. }, KeyType::Aes) => true,
            (Derivation::Counter { function: MacScheme::Hmac(_), .. }, key_type) => {
                matches!(key_type, KeyType::GenericSecret | KeyType::Aes)
            }
            _ => false,
        };
        let ability = (row, Attribute::Derive);
        let base_key = key_check::check_key_with(call.token, request, base, ability, fits)?;
        if let Derivation::Ecdh { point, .. } = &mut derivation
            && let Some(curve) = curve_of(&base_key)
        {
            check_ecdh_curve(call.token, curve.key_bits)?;
            *point = raw_point(curve, point).to_vec();
        }
        // Without `CKA_VALUE_LEN`, ECDH yields the whole secret (one coordinate of a point), or the
        // longest AES key that fits in it.
        let whole = base_key.modulus.len() / 2;
        let length =
            length.unwrap_or(if kind == KeyKind::Aes { whole.min(32) / 8 * 8 } else { whole });
        let derived = request.derive_key(base, &derivation, key_type, length, &key);
        derived.into_result().map_err(|status| match status.code {
            ReturnCode::DUPLICATE_KEY_ID => status.into(),
            _ => Error::from(status).for_invalid_value(CKR_MECHANISM_PARAM_INVALID),
        })
    })?;
    Ok(call.register_new_key(keys, handle, key.token))
}

fn check_ecdh_curve(token: &Token, bits: u16) -> Result<()> {
    let mode = if token.rules.curves_without_ecdh.contains(&bits) {
        ""
    } else if token.client.fips_mode && token.rules.curves_without_fips_ecdh.contains(&bits) {
        "in FIPS mode, "
    } else {
        return Ok(());
    };
    let reason = format!("{mode}this library doesn't support ECDH with P-{bits}: use P-384");
    Err(Error::new(CKR_KEY_SIZE_RANGE, reason))
}

fn derivation(token: &Token, mechanism: &RequestedMechanism<'_>) -> Result<Derivation> {
    match &mechanism.parameter {
        Parameter::Ecdh { function, shared_info, point } => {
            // CloudHSM's X9.63 KDF constants are the standard ones plus the vendor bit.
            let hash = match function & !vendor::KDF {
                CKD_NULL if token.reveals_shared_secrets => None,
                CKD_NULL => {
                    let reason =
                        format!("CKD_NULL is disabled: {}", token.rules.hints.allow_null_kdf);
                    return Err(Error::new(CKR_MECHANISM_PARAM_INVALID, reason));
                }
                CKD_SHA1_KDF => Some(Hash::Sha1),
                CKD_SHA224_KDF => Some(Hash::Sha224),
                CKD_SHA256_KDF => Some(Hash::Sha256),
                CKD_SHA384_KDF => Some(Hash::Sha384),
                CKD_SHA512_KDF => Some(Hash::Sha512),
                _ => return Err(invalid("kdf isn't a supported key derivation function")),
            };
            Ok(Derivation::Ecdh { point: point.to_vec(), hash, shared_info: shared_info.to_vec() })
        }
        Parameter::Counter(function, input) => {
            let row = mechanisms::find(*function).filter(|row| token.rules.has(row));
            let Some(SignMethod::Data(SignatureScheme::Mac(function))) =
                row.ok_or(Error::CKR_MECHANISM_INVALID)?.signs
            else {
                return Err(invalid("prftype must be an HMAC or CKM_AES_CMAC"));
            };
            Ok(Derivation::Counter { function, input: counter_input(input)? })
        }
        _ => Err(Error::CKR_MECHANISM_PARAM_INVALID),
    }
}

/// Parses the counter KDF's data parameters. Older CloudHSM headers use different type constants
/// and imply a fixed order.
fn counter_input(parts: &[(CK_ULONG, &[u8])]) -> Result<Vec<CounterInput>> {
    let counter = |value: &[u8]| Ok::<_, Error>(CounterInput::Counter(width(value)?));
    let length = |value: &[u8]| match parameter::split_number(value) {
        Some((CK_SP800_108_DKM_LENGTH_SUM_OF_KEYS, format)) => {
            Ok(CounterInput::Length(width(format)?))
        }
        _ => Err(invalid("dkmLengthMethod must be 1 (sum of keys)")),
    };
    if parts.iter().any(|(number, _)| *number == CK_SP800_108_ITERATION_VARIABLE) {
        let part = |(number, value): &(CK_ULONG, &[u8])| match *number {
            CK_SP800_108_ITERATION_VARIABLE => counter(value),
            CK_SP800_108_DKM_LENGTH => length(value),
            CK_SP800_108_BYTE_ARRAY => Ok(CounterInput::Bytes(value.to_vec())),
            _ => Err(invalid("pDataParams has an entry of unknown type")),
        };
        return parts.iter().map(part).collect();
    }
    let find = |wanted| parts.iter().find(|(number, _)| *number == wanted).map(|(_, value)| *value);
    let known = vendor::COUNTER_FORMAT..=vendor::BYTE_ARRAY;
    if parts.iter().any(|(number, _)| !known.contains(number)) {
        return Err(invalid("pDataParams has an entry of unknown type"));
    }
    let missing = || invalid("pDataParams must include a counter");
    let mut input = vec![counter(find(vendor::COUNTER_FORMAT).ok_or_else(missing)?)?];
    let (label, context) = (find(vendor::LABEL), find(vendor::CONTEXT));
    let fixed = match (find(vendor::BYTE_ARRAY), label.or(context)) {
        (Some(bytes), None) => bytes.to_vec(),
        (None, _) => [label.unwrap_or_default(), &[0], context.unwrap_or_default()].concat(),
        _ => {
            return Err(invalid("pDataParams can't combine a byte array with a label or context"));
        }
    };
    input.push(CounterInput::Bytes(fixed));
    input.extend(find(vendor::LENGTH_FORMAT).map(length).transpose()?);
    Ok(input)
}

/// Parses the format of the KDF's counter or length field, and returns the field's width in bytes.
///
/// The format is either just a width in bits, or a PKCS#11 structure such as
/// `CK_SP800_108_COUNTER_FORMAT`. There the width follows `bLittleEndian`, a one-byte flag that is
/// padded to a `CK_ULONG` and must be false.
fn width(format: &[u8]) -> Result<usize> {
    let bits = match (parameter::numbers(format), parameter::numbers(format)) {
        (Some([bits]), _) => bits,
        (_, Some([flag, bits])) if flag.to_ne_bytes()[0] == CK_FALSE => bits,
        (_, Some([_, _])) => return Err(invalid("bLittleEndian must be CK_FALSE")),
        _ => return Err(invalid("a format in pDataParams has the wrong length")),
    };
    match bits {
        8 | 16 | 32 | 64 => Ok(bits as usize / 8),
        _ => Err(invalid("ulWidthInBits must be 8, 16, 32 or 64")),
    }
}
