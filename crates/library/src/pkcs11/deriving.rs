//! `C_DeriveKey`, with ECDH or the SP 800-108 counter KDF.

use cryptoki_sys::*;
use kmu_client::{curve_of, raw_point};
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::derivation::{CounterInput, Derivation};
use kmu_hsm::crypto::mac::MacScheme;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, Key, KeyType};
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{SignatureScheme, Status};

use super::attribute_tables::Access;
use super::call::Call;
use super::error::{Error, Result};
use super::key_check::{self, KeyUsage};
use super::key_kind::KeyKind;
use super::mechanisms::{self, SignMethod};
use super::new_keys::{self, kind_of};
use super::parameter::{self, DataParameter, Parameter, RequestedMechanism, invalid};
use super::template::{self, TemplateAttribute};
use super::token::Token;
use super::vendor;

/// Implements `C_DeriveKey`. Only secret keys can be derived.
pub fn derive_key(
    call: Call<'_>,
    session_keys: &mut Vec<Handle>,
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
    let new_key = template::read(call.token.rules, Access::Derive, kind, template)?;
    call.check_new(&new_key)?;

    let requested_length = length_from_template(call.token, template, key_type)?;
    let derivation = parse_derivation(call.token, mechanism)?;
    // An AES key has a default length only with ECDH.
    let needs_length = kind == KeyKind::Aes && !matches!(derivation, Derivation::Ecdh { .. });
    if needs_length && requested_length.is_none() {
        return Err(Error::new(CKR_TEMPLATE_INCOMPLETE, "CKA_VALUE_LEN is missing"));
    }

    let handle = call.update(Operation::Create, |request| {
        let usage = KeyUsage { mechanism: row, ability: Attribute::Derive };
        let accepts = |base_key: &Key| can_derive_from(base_key, &derivation);
        let base_key = key_check::check_key_with(call.token, request, base, usage, accepts)?;
        let derivation = adapt_to_curve(call.token, derivation, &base_key)?;

        let length = requested_length.unwrap_or_else(|| default_length(&base_key, kind));
        let derived = request.derive_key(base, &derivation, key_type, length, &new_key);
        derived.into_result().map_err(derive_error)
    })?;
    Ok(call.register_new_key(session_keys, handle, new_key.token))
}

/// For ECDH, checks that the base key's curve is allowed, and converts the peer's point to raw
/// form. Any other derivation is returned unchanged.
fn adapt_to_curve(token: &Token, mut derivation: Derivation, base_key: &Key) -> Result<Derivation> {
    if let Derivation::Ecdh { point, .. } = &mut derivation
        && let Some(curve) = curve_of(base_key)
    {
        check_ecdh_curve(token, curve.key_bits)?;
        *point = raw_point(curve, point).to_vec();
    }
    Ok(derivation)
}

/// Converts the HSM's refusal to derive a key. An invalid value is blamed on the mechanism's
/// parameter, except for a duplicate ID, which comes from the template.
fn derive_error(status: Status) -> Error {
    match status.code {
        ReturnCode::DUPLICATE_KEY_ID => status.into(),
        _ => Error::from(status).for_invalid_value(CKR_MECHANISM_PARAM_INVALID),
    }
}

/// The new key's length in bytes, if the template or the key type determines it.
fn length_from_template(
    token: &Token,
    template: &[TemplateAttribute<'_>],
    key_type: KeyType,
) -> Result<Option<usize>> {
    // Triple DES keys have a fixed length, so they need no `CKA_VALUE_LEN`.
    if template::find(template, CKA_VALUE_LEN).is_none() && key_type != KeyType::Des3 {
        return Ok(None);
    }
    let length = new_keys::secret_length(token, template, key_type)?;
    Ok(Some(length as usize))
}

/// Without `CKA_VALUE_LEN`, ECDH yields the whole secret (one coordinate of a point), or the
/// longest AES key that fits in it.
fn default_length(base_key: &Key, kind: KeyKind) -> usize {
    let secret_length = base_key.modulus.len() / 2;
    if kind == KeyKind::Aes { secret_length.min(32) / 8 * 8 } else { secret_length }
}

fn can_derive_from(key: &Key, derivation: &Derivation) -> bool {
    match derivation {
        Derivation::Ecdh { .. } => key.key_type == KeyType::Ec && key.class == Class::Private,
        Derivation::Counter { function: MacScheme::Cmac, .. } => key.key_type == KeyType::Aes,
        Derivation::Counter { function: MacScheme::Hmac(_), .. } => {
            matches!(key.key_type, KeyType::GenericSecret | KeyType::Aes)
        }
        _ => false,
    }
}

fn check_ecdh_curve(token: &Token, bits: u16) -> Result<()> {
    let reason = || format!("this library doesn't support ECDH with P-{bits}: use P-384");
    if token.rules.curves_without_ecdh.contains(&bits) {
        return Err(Error::new(CKR_KEY_SIZE_RANGE, reason()));
    }
    if token.client.fips_mode && token.rules.curves_without_fips_ecdh.contains(&bits) {
        return Err(Error::new(CKR_KEY_SIZE_RANGE, format!("in FIPS mode, {}", reason())));
    }
    Ok(())
}

fn parse_derivation(token: &Token, mechanism: &RequestedMechanism<'_>) -> Result<Derivation> {
    match &mechanism.parameter {
        Parameter::Ecdh { function, shared_info, point } => Ok(Derivation::Ecdh {
            point: point.to_vec(),
            hash: kdf_hash(token, *function)?,
            shared_info: shared_info.to_vec(),
        }),
        Parameter::Counter(prf, parts) => Ok(Derivation::Counter {
            function: prf_scheme(token, *prf)?,
            input: counter_input(parts)?,
        }),
        _ => Err(Error::CKR_MECHANISM_PARAM_INVALID),
    }
}

/// The hash function of ECDH's key derivation function, or `None` for `CKD_NULL`.
fn kdf_hash(token: &Token, function: CK_EC_KDF_TYPE) -> Result<Option<Hash>> {
    // CloudHSM's X9.63 KDF constants are the standard ones plus the vendor bit.
    match function & !vendor::KDF {
        CKD_NULL if token.reveals_shared_secrets => Ok(None),
        CKD_NULL => {
            let reason = format!("CKD_NULL is disabled: {}", token.rules.hints.allow_null_kdf);
            Err(Error::new(CKR_MECHANISM_PARAM_INVALID, reason))
        }
        CKD_SHA1_KDF => Ok(Some(Hash::Sha1)),
        CKD_SHA224_KDF => Ok(Some(Hash::Sha224)),
        CKD_SHA256_KDF => Ok(Some(Hash::Sha256)),
        CKD_SHA384_KDF => Ok(Some(Hash::Sha384)),
        CKD_SHA512_KDF => Ok(Some(Hash::Sha512)),
        _ => Err(invalid("kdf isn't a supported key derivation function")),
    }
}

/// The MAC that the counter KDF uses as its pseudorandom function.
fn prf_scheme(token: &Token, prf: CK_MECHANISM_TYPE) -> Result<MacScheme> {
    let row = mechanisms::find(prf).filter(|row| token.rules.has(row));
    match row.ok_or(Error::CKR_MECHANISM_INVALID)?.signs {
        Some(SignMethod::Data(SignatureScheme::Mac(scheme))) => Ok(scheme),
        _ => Err(invalid("prftype must be an HMAC or CKM_AES_CMAC")),
    }
}

/// Parses the counter KDF's data parameters.
fn counter_input(parts: &[DataParameter<'_>]) -> Result<Vec<CounterInput>> {
    let is_standard = find_part(parts, CK_SP800_108_ITERATION_VARIABLE).is_some();
    if is_standard { parts.iter().map(standard_part).collect() } else { legacy_input(parts) }
}

fn standard_part(part: &DataParameter<'_>) -> Result<CounterInput> {
    match part.kind {
        CK_SP800_108_ITERATION_VARIABLE => Ok(CounterInput::Counter(parse_width(part.value)?)),
        CK_SP800_108_DKM_LENGTH => length_field(part.value),
        CK_SP800_108_BYTE_ARRAY => Ok(CounterInput::Bytes(part.value.to_vec())),
        _ => Err(invalid("pDataParams has an entry of unknown type")),
    }
}

/// Parses the data parameters of older CloudHSM headers, which have their own type constants and
/// imply a fixed order.
fn legacy_input(parts: &[DataParameter<'_>]) -> Result<Vec<CounterInput>> {
    let known_kinds = vendor::COUNTER_FORMAT..=vendor::BYTE_ARRAY;
    if parts.iter().any(|part| !known_kinds.contains(&part.kind)) {
        return Err(invalid("pDataParams has an entry of unknown type"));
    }
    let Some(counter_format) = find_part(parts, vendor::COUNTER_FORMAT) else {
        return Err(invalid("pDataParams must include a counter"));
    };

    let counter = CounterInput::Counter(parse_width(counter_format)?);
    let mut input = vec![counter, CounterInput::Bytes(fixed_input(parts)?)];
    if let Some(length_format) = find_part(parts, vendor::LENGTH_FORMAT) {
        input.push(length_field(length_format)?);
    }
    Ok(input)
}

/// The bytes after the counter: either a byte array, or the label, a zero byte and the context.
fn fixed_input(parts: &[DataParameter<'_>]) -> Result<Vec<u8>> {
    let label = find_part(parts, vendor::LABEL);
    let context = find_part(parts, vendor::CONTEXT);
    let Some(bytes) = find_part(parts, vendor::BYTE_ARRAY) else {
        return Ok([label.unwrap_or_default(), &[0], context.unwrap_or_default()].concat());
    };

    if label.is_some() || context.is_some() {
        return Err(invalid("pDataParams can't combine a byte array with a label or context"));
    }
    Ok(bytes.to_vec())
}

fn find_part<'a>(parts: &[DataParameter<'a>], kind: CK_ULONG) -> Option<&'a [u8]> {
    parts.iter().find(|part| part.kind == kind).map(|part| part.value)
}

/// Parses the format of the field that holds the derived key's length.
fn length_field(value: &[u8]) -> Result<CounterInput> {
    match parameter::split_number(value) {
        Some((CK_SP800_108_DKM_LENGTH_SUM_OF_KEYS, format)) => {
            Ok(CounterInput::Length(parse_width(format)?))
        }
        _ => Err(invalid("dkmLengthMethod must be 1 (sum of keys)")),
    }
}

/// Parses the format of the KDF's counter or length field, and returns the field's width in bytes.
///
/// The format is either just a width in bits, or a PKCS#11 structure such as
/// `CK_SP800_108_COUNTER_FORMAT`. There the width follows `bLittleEndian`, a one-byte flag that is
/// padded to a `CK_ULONG` and must be false.
fn parse_width(format: &[u8]) -> Result<usize> {
    let bits = if let Some([bits]) = parameter::numbers(format) {
        bits
    } else if let Some([little_endian, bits]) = parameter::numbers(format) {
        if parameter::padded_flag(little_endian) {
            return Err(invalid("bLittleEndian must be CK_FALSE"));
        }
        bits
    } else {
        return Err(invalid("a format in pDataParams has the wrong length"));
    };

    match bits {
        8 | 16 | 32 | 64 => Ok(bits as usize / 8),
        _ => Err(invalid("ulWidthInBits must be 8, 16, 32 or 64")),
    }
}
