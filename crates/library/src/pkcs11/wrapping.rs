//! The functions that wrap and unwrap keys.

use std::hash::{DefaultHasher, Hash as _, Hasher};

use cryptoki_sys::*;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::cipher::{CipherScheme, Direction};
use kmu_hsm::crypto::wrap::{Hash, Mechanism as Wrapping};
use kmu_hsm::fault::Operation;
use kmu_hsm::key::Key;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{BareKey, Reason, WrapKey, WrapMechanism};

use super::attribute_tables::Use;
use super::call::Call;
use super::encryption::{Output, cipher_scheme, drawn_gcm, gcm_vector, oaep_hash};
use super::mechanisms::{Mechanism, Wraps};
use super::new_keys::kind_of;
use super::parameter::{Parameter, RequestedMechanism, invalid};
use super::refusal::{Outcome, Refusal};
use super::template::{self, TemplateAttribute};
use super::token::Token;
use super::{implied_attributes, key_check};

/// The default IV of AES key wrap (RFC 3394), which is the only one that CloudHSM accepts.
const DEFAULT_IV: [u8; 8] = [0xa6; 8];

/// The length of the IV for AES-CBC, in bytes.
const CBC_IV_LENGTH: usize = 16;

/// A wrapped key that waits for a buffer.
pub struct Wrapped {
    /// What the program has asked for.
    asked: u64,
    key: Vec<u8>,
    /// The initialization vector, if the HSM has drawn it.
    vector: Option<Vec<u8>>,
    /// The wrapping key and the other one, as they were.
    keys: [Key; 2],
}

/// The wrapped key, and the initialization vector if the HSM has drawn it. Without `room`, only
/// returns the size that the buffer must have. The next call gets the same key, because each
/// wrapping takes approvals of its own.
pub fn wrap_key(
    call: Call<'_>,
    place: &mut Option<Wrapped>,
    mechanism: &RequestedMechanism<'_>,
    keys: (CK_OBJECT_HANDLE, CK_OBJECT_HANDLE),
    room: Option<usize>,
) -> Outcome<(Output, Option<Vec<u8>>)> {
    let mut hasher = DefaultHasher::new();
    (mechanism.number, &mechanism.parameter, keys).hash(&mut hasher);
    let asked = hasher.finish();
    let waiting = place.take().filter(|wrapped| wrapped.asked == asked);
    let wrapped = match waiting.filter(|wrapped| has_still(call.token, &wrapped.keys)) {
        Some(wrapped) => wrapped,
        None => wrap_in_cluster(call, asked, mechanism, keys)?,
    };
    let needed = wrapped.key.len();
    if room.is_none_or(|room| room < needed) {
        *place = Some(wrapped);
        return Ok((Output::Room(needed), None));
    }
    Ok((Output::Data(wrapped.key), wrapped.vector))
}

/// Whether the user can still use these keys, and nobody has changed them.
fn has_still(token: &Token, keys: &[Key]) -> bool {
    let is_same = |session: &mut kmu_hsm::Session, key: &Key| {
        session.begin_without_fault().describe_key(key.handle).value.as_ref() == Some(key)
    };
    let all = token.with(|session| Ok(keys.iter().all(|key| is_same(session, key))));
    all.unwrap_or(false)
}

fn wrap_in_cluster(
    call: Call<'_>,
    asked: u64,
    mechanism: &RequestedMechanism<'_>,
    (wrapping_key, key): (CK_OBJECT_HANDLE, CK_OBJECT_HANDLE),
) -> Outcome<Wrapped> {
    key_check::check_login(call.token)?;
    let (row, how, cipher) = method(call.token, mechanism, Direction::Encrypt)?;
    let wrapping_key = call.object(wrapping_key).map_err(for_wrapping_key)?;
    let key = call.object(key)?;
    let request = WrapKey { key, wrapping_key, how, header: false };
    call.send(Operation::Use, |admitted| {
        let ability = (row, Attribute::Wrap);
        let wrapping = key_check::check_key(call.token, admitted, wrapping_key, ability)
            .map_err(for_wrapping_key)?;
        let own = admitted.describe_key(key).into_result()?;
        let wrapped = match &cipher {
            Some(cipher) => {
                let wrapped = admitted.wrap_padded_key(key, wrapping_key, cipher).into_result();
                wrapped.map(|key| (key, None))
            }
            None => admitted.wrap_key(&request).into_result().map(|it| (it.file, it.drawn_vector)),
        };
        let (key, vector) = wrapped.map_err(|status| {
            let code = match (status.reason(), status.code) {
                (Some(Reason::NotTrusted(_)), _) => Some(CKR_KEY_NOT_WRAPPABLE),
                (Some(Reason::OtherAttributes(_)), _) => Some(CKR_KEY_HANDLE_INVALID),
                (_, ReturnCode::NOT_EXTRACTABLE) => Some(CKR_KEY_UNEXTRACTABLE),
                (Some(Reason::PublicKey(_)), _) => Some(CKR_KEY_NOT_WRAPPABLE),
                _ => None,
            };
            let refusal = Refusal::from(status).for_invalid_value(match request.how.mechanism {
                // It wraps keys of any size, so its vector or its tag is wrong.
                Wrapping::AesGcm | Wrapping::CloudHsmAesGcm => CKR_MECHANISM_PARAM_INVALID,
                _ => CKR_KEY_SIZE_RANGE,
            });
            Refusal { code: code.unwrap_or(refusal.code), ..refusal }
        })?;
        Ok(Wrapped { asked, key, vector, keys: [wrapping, own] })
    })
}

/// Unwraps a key.
pub fn unwrap_key(
    call: Call<'_>,
    keys: &mut Vec<Handle>,
    mechanism: &RequestedMechanism<'_>,
    unwrapping_key: CK_OBJECT_HANDLE,
    wrapped: &[u8],
    given: &[TemplateAttribute<'_>],
) -> Outcome<CK_OBJECT_HANDLE> {
    key_check::check_login(call.token)?;
    let (row, how, cipher) = method(call.token, mechanism, Direction::Decrypt)?;
    let unwrapping_key = call.object(unwrapping_key).map_err(for_unwrapping_key)?;
    let kind = kind_of(call.token.rules, given)?;
    let mut key = template::read(call.token.rules, Use::Unwrap, kind, given)?;
    key.value_length = implied_attributes::value_length(given)?;
    key.public_key_info = implied_attributes::public_key(given)?.map(|public| public.der);
    call.check_new(&key)?;
    if let Some(curve) = key.curve {
        call.token.client.check_curve(curve)?;
    }
    let (class, key_type) = kind.class_and_type();
    let request = BareKey { wrapped: wrapped.to_vec(), unwrapping_key, how, class, key_type };
    let handle = call.update(Operation::Create, |admitted| {
        let ability = (row, Attribute::Unwrap);
        let own = key_check::check_key(call.token, admitted, unwrapping_key, ability)
            .map_err(for_unwrapping_key)?;
        let own = own.template(Attribute::UnwrapTemplate);
        template::check_against(call.token.rules, kind, given, own)?;
        let unwrapped = match &cipher {
            Some(cipher) => admitted.unwrap_key_with_cipher(&request, cipher, &key),
            None => admitted.unwrap_bare_key(&request, &key),
        };
        unwrapped.into_result().map_err(|status| {
            let code = status.code;
            let refusal = Refusal::from(status);
            match code {
                ReturnCode::DUPLICATE_KEY_ID => refusal,
                ReturnCode::UNWRAP_FAILED => Refusal { code: CKR_WRAPPED_KEY_INVALID, ..refusal },
                _ => refusal.for_invalid_value(CKR_WRAPPED_KEY_INVALID),
            }
        })
    })?;
    Ok(call.created(keys, handle, key.token))
}

/// The row of a mechanism, its parameters, and its cipher if it wraps keys the way it encrypts data.
fn method(
    token: &Token,
    mechanism: &RequestedMechanism<'_>,
    direction: Direction,
) -> Outcome<(&'static Mechanism, WrapMechanism, Option<CipherScheme>)> {
    let row = token.rules.mechanism(mechanism, Attribute::Wrap).map_err(|_| unknown(token))?;
    if !matches!(row.wraps, Some(Wraps::Cipher)) {
        let how = wrap_mechanism(token, mechanism, row, direction)?;
        // The standard pads a key with zeros for this mechanism. CloudHSM's rejects such a key.
        let pads = row.number == CKM_AES_KEY_WRAP && token.rules.is_standard;
        let cipher = (pads && direction == Direction::Encrypt).then_some(how.mechanism);
        return Ok((row, how, cipher.map(CipherScheme::KeyWrap)));
    }
    if direction == Direction::Encrypt && token.client.fips_mode {
        let reason = "in FIPS mode, AES-CBC only unwraps keys: wrap with CKM_AES_KEY_WRAP_PAD";
        return Err(Refusal::new(CKR_MECHANISM_INVALID, reason));
    }
    if mechanism.bytes()?.len() != CBC_IV_LENGTH {
        return Err(invalid("the parameter must be an IV of 16 bytes"));
    }
    // The cipher takes the place of this mechanism.
    let unused = without_parameters(Wrapping::NistAesWrapPad);
    Ok((row, unused, Some(cipher_scheme(token, mechanism, row, direction)?)))
}

/// The refusal of a mechanism that doesn't wrap keys in this library.
fn unknown(token: &Token) -> Refusal {
    let reason = match token.key_wraps {
        Some(_) => {
            "this mechanism doesn't wrap keys: use CKM_AES_KEY_WRAP_PAD, or another one with CKF_WRAP"
        }
        None => {
            "wrap keys with CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD, _PKCS5_PAD or _ZERO_PAD, or run \
             configure-pkcs11 --aes-key-wrap-mapping for CKM_AES_KEY_WRAP"
        }
    };
    Refusal::new(CKR_MECHANISM_INVALID, reason)
}

fn without_parameters(mechanism: Wrapping) -> WrapMechanism {
    WrapMechanism {
        mechanism,
        hash: Hash::default(),
        initialization_vector: None,
        additional_data: Vec::new(),
        tag_length: 16,
    }
}

/// The HSM's wrapping mechanism for a row, with the program's parameters.
pub fn wrap_mechanism(
    token: &Token,
    mechanism: &RequestedMechanism<'_>,
    row: &Mechanism,
    direction: Direction,
) -> Outcome<WrapMechanism> {
    let mut how = without_parameters(match row.wraps {
        Some(Wraps::With(wrapping)) => wrapping,
        Some(Wraps::Mapped(place)) => token.key_wraps.ok_or_else(|| unknown(token))?[place],
        Some(Wraps::Cipher) | None => return Err(unknown(token)),
    });
    match (how.mechanism, &mechanism.parameter) {
        (Wrapping::AesGcm, _) => {
            let (vector, additional_data, tag) = gcm_vector(token, mechanism, direction)?;
            let is_drawn = direction == Direction::Encrypt && !token.rules.takes_vectors;
            how.initialization_vector = (!is_drawn).then_some(vector);
            (how.additional_data, how.tag_length) = (additional_data, short(tag)?);
        }
        (Wrapping::CloudHsmAesGcm, _) => {
            let (additional_data, tag) = drawn_gcm(mechanism)?;
            (how.additional_data, how.tag_length) = (additional_data, short(tag)?);
        }
        (Wrapping::RsaOaep, Parameter::Oaep(oaep))
        | (Wrapping::RsaAes, Parameter::RsaAes(256, oaep))
            if oaep.label.unwrap_or_default().is_empty() =>
        {
            how.hash = oaep_hash(token.rules, oaep)?;
        }
        (Wrapping::RsaOaep | Wrapping::RsaAes, _) => {
            return Err(invalid("keys are wrapped with an AES key of 256 bits, and no label"));
        }
        (Wrapping::NistAesWrapNoPad | Wrapping::AesKeyWrapPadPkcs5, _) => {
            if ![&[][..], &DEFAULT_IV].contains(&mechanism.bytes()?) {
                return Err(invalid("the IV must be NULL, or the default: eight bytes 0xA6"));
            }
        }
        _ => mechanism.check_nothing()?,
    }
    Ok(how)
}

fn short(tag_length: usize) -> Outcome<u8> {
    u8::try_from(tag_length).map_err(|_| invalid("ulTagBits must be 128"))
}

fn for_wrapping_key(refusal: Refusal) -> Refusal {
    let code = match refusal.code {
        CKR_KEY_HANDLE_INVALID => CKR_WRAPPING_KEY_HANDLE_INVALID,
        CKR_KEY_TYPE_INCONSISTENT => CKR_WRAPPING_KEY_TYPE_INCONSISTENT,
        code => code,
    };
    Refusal { code, ..refusal }
}

fn for_unwrapping_key(refusal: Refusal) -> Refusal {
    let code = match refusal.code {
        CKR_KEY_HANDLE_INVALID => CKR_UNWRAPPING_KEY_HANDLE_INVALID,
        CKR_KEY_TYPE_INCONSISTENT => CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT,
        code => code,
    };
    Refusal { code, ..refusal }
}
