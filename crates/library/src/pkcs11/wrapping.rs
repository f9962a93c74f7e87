//! `C_WrapKey` and `C_UnwrapKey`.

use std::hash::{DefaultHasher, Hash, Hasher};

use cryptoki_sys::*;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::cipher::{CipherScheme, Direction};
use kmu_hsm::crypto::wrap::Mechanism as Wrapping;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::Key;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{BareKey, Reason, WrapKey, WrapMechanism};

use super::attribute_tables::Access;
use super::call::Call;
use super::cipher_schemes::{cannot_wrap, cipher_scheme, without_parameters, wrap_mechanism};
use super::encryption::BufferOutput;
use super::error::{Error, Result};
use super::mechanisms::{Mechanism, WrapMethod};
use super::new_keys::kind_of;
use super::parameter::{RequestedMechanism, invalid};
use super::template::{self, TemplateAttribute};
use super::token::Token;
use super::{implied_attributes, key_check};

/// The AES-CBC IV length in bytes.
const CBC_IV_LENGTH: usize = 16;

/// A wrapped key that is kept until the caller passes a large enough buffer.
pub struct PendingWrap {
    /// A hash of the call's mechanism and keys, used to recognize a repetition of the call.
    request_hash: u64,
    key: Vec<u8>,
    /// The IV, if the HSM generated it.
    iv: Option<Vec<u8>>,
    /// Snapshots of the wrapping key and the wrapped key, used to detect later changes.
    keys: [Key; 2],
}

/// Wraps a key, and returns the result along with the IV if the HSM generated one.
///
/// If `capacity` is `None` or too small, this returns only the required length. The result is then
/// saved in `pending` for the next call, because wrapping again would use up more quorum approvals.
pub fn wrap_key(
    call: Call<'_>,
    pending: &mut Option<PendingWrap>,
    mechanism: &RequestedMechanism<'_>,
    keys: (CK_OBJECT_HANDLE, CK_OBJECT_HANDLE),
    capacity: Option<usize>,
) -> Result<(BufferOutput, Option<Vec<u8>>)> {
    let mut hasher = DefaultHasher::new();
    (mechanism.number, &mechanism.parameter, keys).hash(&mut hasher);
    let request_hash = hasher.finish();
    let waiting = pending.take().filter(|wrapped| wrapped.request_hash == request_hash);
    let wrapped = match waiting.filter(|wrapped| are_unchanged(call.token, &wrapped.keys)) {
        Some(wrapped) => wrapped,
        None => wrap_in_cluster(call, request_hash, mechanism, keys)?,
    };
    let needed = wrapped.key.len();
    if capacity.is_none_or(|capacity| capacity < needed) {
        *pending = Some(wrapped);
        return Ok((BufferOutput::RequiredLength(needed), None));
    }
    Ok((BufferOutput::Data(wrapped.key), wrapped.iv))
}

/// Returns whether each snapshot in `keys` still matches the key in the HSM. A key that the current
/// login can't access counts as changed.
fn are_unchanged(token: &Token, keys: &[Key]) -> bool {
    let is_same = |session: &mut kmu_hsm::Session, key: &Key| {
        session.begin_without_fault().describe_key(key.handle).value.as_ref() == Some(key)
    };
    let all = token.with(|session| Ok(keys.iter().all(|key| is_same(session, key))));
    // If no HSM session is available, treat the keys as changed. `wrap_key` then wraps again, and
    // reports the error if it persists.
    all.unwrap_or(false)
}

fn wrap_in_cluster(
    call: Call<'_>,
    request_hash: u64,
    mechanism: &RequestedMechanism<'_>,
    (wrapping_key, key): (CK_OBJECT_HANDLE, CK_OBJECT_HANDLE),
) -> Result<PendingWrap> {
    key_check::check_login(call.token)?;
    let (row, how, cipher) = resolve_mechanism(call.token, mechanism, Direction::Encrypt)?;
    let wrapping_key = call.object(wrapping_key).map_err(for_wrapping_key)?;
    let key = call.object(key)?;
    let request = WrapKey { key, wrapping_key, how, header: false };
    call.send(Operation::Use, |admitted| {
        let ability = (row, Attribute::Wrap);
        let wrapping = key_check::check_key(call.token, admitted, wrapping_key, ability)
            .map_err(for_wrapping_key)?;
        let target = admitted.describe_key(key).into_result()?;
        let wrapped = match &cipher {
            Some(cipher) => {
                let wrapped = admitted.wrap_padded_key(key, wrapping_key, cipher).into_result();
                wrapped.map(|key| (key, None))
            }
            None => admitted.wrap_key(&request).into_result().map(|it| (it.file, it.drawn_vector)),
        };
        let (key, iv) = wrapped.map_err(|status| {
            let code = match (status.reason(), status.code) {
                (Some(Reason::NotTrusted(_)), _) => Some(CKR_KEY_NOT_WRAPPABLE),
                (Some(Reason::OtherAttributes(_)), _) => Some(CKR_KEY_HANDLE_INVALID),
                (_, ReturnCode::NOT_EXTRACTABLE) => Some(CKR_KEY_UNEXTRACTABLE),
                (Some(Reason::PublicKey(_)), _) => Some(CKR_KEY_NOT_WRAPPABLE),
                _ => None,
            };
            let error = Error::from(status).for_invalid_value(match request.how.mechanism {
                // AES-GCM can wrap a key of any size, so an "invalid value" error from the HSM must
                // be about the IV or the tag.
                Wrapping::AesGcm | Wrapping::CloudHsmAesGcm => CKR_MECHANISM_PARAM_INVALID,
                _ => CKR_KEY_SIZE_RANGE,
            });
            Error { code: code.unwrap_or(error.code), ..error }
        })?;
        Ok(PendingWrap { request_hash, key, iv, keys: [wrapping, target] })
    })
}

/// Implements `C_UnwrapKey`, enforcing the unwrapping key's `CKA_UNWRAP_TEMPLATE`.
pub fn unwrap_key(
    call: Call<'_>,
    keys: &mut Vec<Handle>,
    mechanism: &RequestedMechanism<'_>,
    unwrapping_key: CK_OBJECT_HANDLE,
    wrapped: &[u8],
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    key_check::check_login(call.token)?;
    let (row, how, cipher) = resolve_mechanism(call.token, mechanism, Direction::Decrypt)?;
    let unwrapping_key = call.object(unwrapping_key).map_err(for_unwrapping_key)?;
    let kind = kind_of(call.token.rules, template)?;
    let mut key = template::read(call.token.rules, Access::Unwrap, kind, template)?;
    key.value_length = implied_attributes::value_length(template)?;
    key.public_key_info = implied_attributes::public_key(template)?.map(|public| public.der);
    call.check_new(&key)?;
    if let Some(curve) = key.curve {
        call.token.client.check_curve(curve)?;
    }
    let (class, key_type) = kind.class_and_type();
    let request = BareKey { wrapped: wrapped.to_vec(), unwrapping_key, how, class, key_type };
    let handle = call.update(Operation::Create, |admitted| {
        let ability = (row, Attribute::Unwrap);
        let unwrapper = key_check::check_key(call.token, admitted, unwrapping_key, ability)
            .map_err(for_unwrapping_key)?;
        let required = unwrapper.template(Attribute::UnwrapTemplate);
        template::check_against(call.token.rules, kind, template, required)?;
        let unwrapped = match &cipher {
            Some(cipher) => admitted.unwrap_key_with_cipher(&request, cipher, &key),
            None => admitted.unwrap_bare_key(&request, &key),
        };
        unwrapped.into_result().map_err(|status| {
            let code = status.code;
            let error = Error::from(status);
            match code {
                ReturnCode::DUPLICATE_KEY_ID => error,
                ReturnCode::UNWRAP_FAILED => Error { code: CKR_WRAPPED_KEY_INVALID, ..error },
                _ => error.for_invalid_value(CKR_WRAPPED_KEY_INVALID),
            }
        })
    })?;
    Ok(call.register_new_key(keys, handle, key.token))
}

/// Returns the definition of the requested mechanism and its wrap parameters. If a cipher is
/// returned too, wrapping uses the cipher instead of those parameters.
fn resolve_mechanism(
    token: &Token,
    mechanism: &RequestedMechanism<'_>,
    direction: Direction,
) -> Result<(&'static Mechanism, WrapMechanism, Option<CipherScheme>)> {
    let row = token.rules.mechanism(mechanism, Attribute::Wrap).map_err(|_| cannot_wrap(token))?;
    if !matches!(row.wraps, Some(WrapMethod::Cipher)) {
        let how = wrap_mechanism(token, mechanism, row, direction)?;
        // With `CKM_AES_KEY_WRAP`, PKCS#11 zero-pads a key whose length isn't a multiple of 8
        // bytes, whereas CloudHSM rejects it.
        let pads = row.number == CKM_AES_KEY_WRAP && token.rules.is_standard;
        let cipher = (pads && direction == Direction::Encrypt).then_some(how.mechanism);
        return Ok((row, how, cipher.map(CipherScheme::KeyWrap)));
    }
    if direction == Direction::Encrypt && token.client.fips_mode {
        let reason = "in FIPS mode, AES-CBC can only unwrap keys: wrap with CKM_AES_KEY_WRAP_PAD";
        return Err(Error::new(CKR_MECHANISM_INVALID, reason));
    }
    if mechanism.bytes()?.len() != CBC_IV_LENGTH {
        return Err(invalid("the parameter must be a 16-byte IV"));
    }
    // For AES-CBC, callers wrap and unwrap with the returned cipher, so the wrap parameters are
    // just a placeholder.
    let unused = without_parameters(Wrapping::NistAesWrapPad);
    Ok((row, unused, Some(cipher_scheme(token, mechanism, row, direction)?)))
}

fn for_wrapping_key(error: Error) -> Error {
    error
        .map_code(CKR_KEY_HANDLE_INVALID, CKR_WRAPPING_KEY_HANDLE_INVALID)
        .map_code(CKR_KEY_TYPE_INCONSISTENT, CKR_WRAPPING_KEY_TYPE_INCONSISTENT)
}

fn for_unwrapping_key(error: Error) -> Error {
    error
        .map_code(CKR_KEY_HANDLE_INVALID, CKR_UNWRAPPING_KEY_HANDLE_INVALID)
        .map_code(CKR_KEY_TYPE_INCONSISTENT, CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT)
}
