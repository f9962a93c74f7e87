//! Converts a mechanism and its parameter to the HSM's cipher scheme or wrap mechanism. Encryption
//! and key wrapping share this module because many mechanisms can do both.

use cryptoki_sys::*;
use kmu_hsm::WrapMechanism;
use kmu_hsm::crypto::cipher::{CipherScheme, Direction};
use kmu_hsm::crypto::wrap::{DEFAULT_IV, Hash, Mechanism as Wrapping};

use super::error::{Error, Result};
use super::mechanisms::{CipherMode, Mechanism, WrapMethod};
use super::parameter::{self, OaepParameters, Parameter, RequestedMechanism, invalid};
use super::rules::Rules;
use super::token::Token;

/// The length of an AES-GCM IV, in bytes.
const GCM_IV_LENGTH: usize = 12;

/// Converts a mechanism and its parameter to a cipher scheme. `row` is the mechanism's entry in the
/// table of supported mechanisms.
pub fn cipher_scheme(
    token: &Token,
    mechanism: &RequestedMechanism<'_>,
    row: &Mechanism,
    direction: Direction,
) -> Result<CipherScheme> {
    let mode = row.encrypts.ok_or(Error::CKR_MECHANISM_INVALID)?;
    if matches!(mode, CipherMode::Ecb | CipherMode::RsaPkcs1 | CipherMode::RsaBlock) {
        mechanism.check_no_parameter()?;
    }

    Ok(match mode {
        CipherMode::Ecb => CipherScheme::Ecb,
        CipherMode::Cbc => CipherScheme::Cbc(mechanism.bytes()?.to_vec()),
        CipherMode::CbcPadded => CipherScheme::CbcPadded(mechanism.bytes()?.to_vec()),
        CipherMode::Counter => counter_scheme(mechanism.bytes()?)?,
        CipherMode::Gcm => {
            let GcmParameters { iv, additional_data, tag_length } =
                gcm_with_iv(token, mechanism, direction)?;
            CipherScheme::Gcm { vector: iv, additional_data, tag_length }
        }
        CipherMode::GcmWithVector => {
            let (additional_data, tag_length) = cloudhsm_gcm(mechanism)?;
            CipherScheme::GcmWithVector { additional_data, tag_length }
        }
        CipherMode::RsaOaep => oaep_scheme(token.rules, &mechanism.parameter)?,
        CipherMode::RsaPkcs1 => CipherScheme::RsaPkcs1,
        CipherMode::RsaBlock => CipherScheme::RsaBlock,
        CipherMode::KeyWrap => {
            CipherScheme::KeyWrap(wrap_mechanism(token, mechanism, row, direction)?.mechanism)
        }
    })
}

fn oaep_scheme(rules: &Rules, parameter: &Parameter<'_>) -> Result<CipherScheme> {
    let Parameter::Oaep(oaep) = parameter else {
        return Err(invalid("the parameter must be a CK_RSA_PKCS_OAEP_PARAMS"));
    };
    let label = oaep.label.unwrap_or_default().to_vec();
    Ok(CipherScheme::RsaOaep { hash: oaep_hash(rules, oaep)?, label })
}

/// Parses a `CK_AES_CTR_PARAMS`: the counter's width in bits, then the initial counter block.
fn counter_scheme(parameter: &[u8]) -> Result<CipherScheme> {
    let (bits, block) = parameter::split_number(parameter)
        .ok_or_else(|| invalid("the parameter must be a CK_AES_CTR_PARAMS"))?;
    // An oversized width becomes 0, which the HSM rejects too.
    Ok(CipherScheme::Counter { block: block.to_vec(), bits: u32::try_from(bits).unwrap_or(0) })
}

/// Converts a mechanism and its parameter to the HSM's wrap mechanism.
pub fn wrap_mechanism(
    token: &Token,
    requested: &RequestedMechanism<'_>,
    row: &Mechanism,
    direction: Direction,
) -> Result<WrapMechanism> {
    let algorithm = wrap_algorithm(token, row)?;
    let mut wrap = without_parameters(algorithm);
    match algorithm {
        Wrapping::AesGcm => {
            let gcm = gcm_with_iv(token, requested, direction)?;
            // If the IV is left unset, the HSM generates one while wrapping.
            if !token.rules.generates_iv(direction) {
                wrap.initialization_vector = Some(gcm.iv);
            }
            wrap.additional_data = gcm.additional_data;
            wrap.tag_length = tag_length_as_u8(gcm.tag_length)?;
        }
        Wrapping::CloudHsmAesGcm => {
            let (additional_data, tag_length) = cloudhsm_gcm(requested)?;
            wrap.additional_data = additional_data;
            wrap.tag_length = tag_length_as_u8(tag_length)?;
        }
        Wrapping::RsaOaep | Wrapping::RsaAes => {
            wrap.hash = wrapping_hash(token.rules, &requested.parameter)?;
        }
        // Some libraries accept a custom IV for `CKM_AES_KEY_WRAP`, whichever algorithm it maps to.
        _ if row.number == CKM_AES_KEY_WRAP && token.rules.accepts_key_wrap_ivs => {
            wrap.initialization_vector = key_wrap_iv(requested.bytes()?)?;
        }
        Wrapping::NistAesWrapNoPad | Wrapping::AesKeyWrapPadPkcs5 => {
            check_default_iv(requested.bytes()?)?;
        }
        _ => requested.check_no_parameter()?,
    }
    Ok(wrap)
}

/// The algorithm that implements a wrap mechanism in this library.
fn wrap_algorithm(token: &Token, row: &Mechanism) -> Result<Wrapping> {
    let algorithm = match row.wraps {
        Some(WrapMethod::With(wrapping)) => Some(wrapping),
        Some(WrapMethod::AesKeyWrap) => token.key_wraps.map(|wraps| wraps.key_wrap),
        Some(WrapMethod::AesKeyWrapPad) => token.key_wraps.map(|wraps| wraps.key_wrap_pad),
        Some(WrapMethod::Cipher) | None => None,
    };
    algorithm.ok_or_else(|| cannot_wrap(token))
}

/// Validates the parameter for wrapping with RSA-OAEP or RSA-AES, and returns its hash function.
fn wrapping_hash(rules: &Rules, parameter: &Parameter<'_>) -> Result<Hash> {
    if let Parameter::Oaep(oaep) | Parameter::RsaAes(256, oaep) = parameter
        && oaep.label.unwrap_or_default().is_empty()
    {
        return oaep_hash(rules, oaep);
    }
    Err(invalid("the OAEP label must be empty, and any ulAESKeyBits must be 256"))
}

fn key_wrap_iv(parameter: &[u8]) -> Result<Option<Vec<u8>>> {
    match parameter {
        [] => Ok(None),
        iv if iv.len() == DEFAULT_IV.len() => Ok(Some(iv.to_vec())),
        _ => Err(invalid("the IV must be NULL or 8 bytes long")),
    }
}

fn check_default_iv(iv: &[u8]) -> Result<()> {
    if iv.is_empty() || iv == DEFAULT_IV {
        return Ok(());
    }
    Err(invalid("the IV must be NULL or the default value, eight bytes of 0xA6"))
}

/// The error for a mechanism that can't wrap keys in this library.
pub fn cannot_wrap(token: &Token) -> Error {
    let reason = match token.key_wraps {
        Some(_) => {
            "this mechanism can't wrap keys: use CKM_AES_KEY_WRAP_PAD or another mechanism with \
             CKF_WRAP"
        }
        None => {
            "wrap keys with CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD, _PKCS5_PAD or _ZERO_PAD, or enable \
             CKM_AES_KEY_WRAP with configure-pkcs11 --aes-key-wrap-mapping"
        }
    };
    Error::new(CKR_MECHANISM_INVALID, reason)
}

pub fn without_parameters(mechanism: Wrapping) -> WrapMechanism {
    WrapMechanism {
        mechanism,
        hash: Hash::default(),
        initialization_vector: None,
        additional_data: Vec::new(),
        tag_length: 16,
    }
}

struct GcmParameters {
    iv: Vec<u8>,
    additional_data: Vec<u8>,
    /// The tag length in bytes.
    tag_length: usize,
}

/// Returns the IV, additional data and tag length for AES-GCM. When encrypting, the HSM generates
/// the IV, unless `Rules::accepts_ivs` lets the program choose it.
fn gcm_with_iv(
    token: &Token,
    mechanism: &RequestedMechanism<'_>,
    direction: Direction,
) -> Result<GcmParameters> {
    let Parameter::Gcm { iv, additional_data, tag_bits } = &mechanism.parameter else {
        return Err(invalid("the parameter must be a CK_GCM_PARAMS"));
    };

    let mut iv = iv.clone().unwrap_or_default();
    if token.rules.generates_iv(direction) {
        if iv != [0; GCM_IV_LENGTH] {
            return Err(invalid(
                "pIv must be 12 zero bytes: CloudHSM generates the IV and writes it to that buffer",
            ));
        }
        token.with(|session| {
            session.fill_random(&mut iv);
            Ok(())
        })?;
    }

    let tag_length = tag_bits_to_bytes(*tag_bits)?;
    Ok(GcmParameters { iv, additional_data: additional_data.clone(), tag_length })
}

/// Returns the additional data and tag length for CloudHSM's vendor-defined AES-GCM mechanism.
fn cloudhsm_gcm(mechanism: &RequestedMechanism<'_>) -> Result<(Vec<u8>, usize)> {
    let Parameter::Gcm { iv, additional_data, tag_bits } = &mechanism.parameter else {
        return Err(invalid("the parameter must be a CK_GCM_PARAMS"));
    };
    if iv.is_some() {
        return Err(invalid("pIv must be NULL: the IV is prepended to the ciphertext"));
    }
    Ok((additional_data.clone(), tag_bits_to_bytes(*tag_bits)?))
}

fn tag_bits_to_bytes(bits: CK_ULONG) -> Result<usize> {
    match usize::try_from(bits) {
        Ok(bits) if bits.is_multiple_of(8) => Ok(bits / 8),
        _ => Err(invalid("ulTagBits must be a multiple of 8")),
    }
}

/// Returns the hash function that the OAEP parameters select. Fails if they include a label, unless
/// the library is in standard mode (`KMU_PKCS11=standard`). Also fails if the hash function is
/// unsupported or differs from the MGF's.
fn oaep_hash(rules: &Rules, oaep: &OaepParameters<'_>) -> Result<Hash> {
    if oaep.label.is_some() && !rules.is_standard {
        let reason =
            "pSourceData must be NULL and ulSourceDataLen 0: CloudHSM doesn't support OAEP labels";
        return Err(invalid(reason));
    }
    Ok(parameter::common_hash(oaep.hash, oaep.mask)?.into())
}

fn tag_length_as_u8(tag_length: usize) -> Result<u8> {
    u8::try_from(tag_length).map_err(|_| invalid("ulTagBits must be 128"))
}
