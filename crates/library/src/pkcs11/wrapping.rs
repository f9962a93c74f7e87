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
use kmu_hsm::{BareKey, KeyTemplate, Reason, Status, WrapKey, WrapMechanism};

use super::attribute_tables::Access;
use super::call::Call;
use super::cipher_schemes::{cannot_wrap, cipher_scheme, without_parameters, wrap_mechanism};
use super::encryption::BufferOutput;
use super::error::{Error, Result};
use super::implied_attributes;
use super::key_check::{self, KeyUsage};
use super::key_kind::KeyKind;
use super::mechanisms::{Mechanism, WrapMethod};
use super::new_keys::kind_of;
use super::parameter::{RequestedMechanism, invalid};
use super::template::{self, TemplateAttribute};
use super::token::Token;

/// The AES-CBC IV length in bytes.
const CBC_IV_LENGTH: usize = 16;

/// The object handles that a program passes to `C_WrapKey`.
#[derive(Clone, Copy, Hash)]
pub struct WrapHandles {
    pub wrapping_key: CK_OBJECT_HANDLE,
    pub key: CK_OBJECT_HANDLE,
}

/// A wrapped key that is kept until the caller passes a large enough buffer.
pub struct PendingWrap {
    /// A hash of the call's mechanism and keys, used to recognize a repetition of the call.
    request_hash: u64,
    bytes: Vec<u8>,
    /// The IV, if the HSM generated it.
    iv: Option<Vec<u8>>,
    /// Snapshots of the wrapping key and the wrapped key, used to detect later changes.
    snapshots: [Key; 2],
}

/// Wraps a key, and returns the result along with the IV if the HSM generated one.
///
/// If `capacity` is `None` or too small, this returns only the required length. The result is then
/// saved in `pending` for the next call, because wrapping again would use up more quorum approvals.
pub fn wrap_key(
    call: Call<'_>,
    pending: &mut Option<PendingWrap>,
    mechanism: &RequestedMechanism<'_>,
    handles: WrapHandles,
    capacity: Option<usize>,
) -> Result<(BufferOutput, Option<Vec<u8>>)> {
    let request_hash = hash_request(mechanism, handles);

    let wrapped = match pending.take() {
        Some(saved) if saved.can_answer(call.token, request_hash) => saved,
        _ => wrap_in_cluster(call, request_hash, mechanism, handles)?,
    };

    let needed = wrapped.bytes.len();
    if capacity.is_none_or(|capacity| capacity < needed) {
        *pending = Some(wrapped);
        return Ok((BufferOutput::RequiredLength(needed), None));
    }
    Ok((BufferOutput::Data(wrapped.bytes), wrapped.iv))
}

/// A hash that identifies a repetition of the same call.
fn hash_request(mechanism: &RequestedMechanism<'_>, handles: WrapHandles) -> u64 {
    let mut hasher = DefaultHasher::new();
    (mechanism.number, &mechanism.parameter, handles).hash(&mut hasher);
    hasher.finish()
}

impl PendingWrap {
    /// Whether this result is for the same request, and both keys are unchanged in the HSM. A key
    /// that the current login can't access counts as changed.
    fn can_answer(&self, token: &Token, request_hash: u64) -> bool {
        if self.request_hash != request_hash {
            return false;
        }

        let are_unchanged = token.with(|session| {
            for snapshot in &self.snapshots {
                let current = session.begin_without_fault().describe_key(snapshot.handle).value;
                if current.as_ref() != Some(snapshot) {
                    return Ok(false);
                }
            }
            Ok(true)
        });
        // If no HSM session is available, treat the keys as changed. `wrap_key` then wraps again,
        // and reports the error if it persists.
        are_unchanged.unwrap_or(false)
    }
}

/// Wraps a key in the HSM. The result includes snapshots of both keys, so that a repeated call can
/// tell whether it is still valid.
fn wrap_in_cluster(
    call: Call<'_>,
    request_hash: u64,
    mechanism: &RequestedMechanism<'_>,
    handles: WrapHandles,
) -> Result<PendingWrap> {
    key_check::check_login(call.token)?;
    let ResolvedMechanism { row, how, cipher } =
        resolve_mechanism(call.token, mechanism, Direction::Encrypt)?;
    let wrapping_key = call.object(handles.wrapping_key).map_err(for_wrapping_key)?;
    let key = call.object(handles.key)?;
    let request = WrapKey { key, wrapping_key, how, header: false };

    call.send(Operation::Use, |admitted| {
        let usage = KeyUsage { mechanism: row, ability: Attribute::Wrap };
        let wrapping_snapshot = key_check::check_key(call.token, admitted, wrapping_key, usage)
            .map_err(for_wrapping_key)?;
        let key_snapshot = admitted.describe_key(key).into_result()?;
        let snapshots = [wrapping_snapshot, key_snapshot];

        let to_error = |status| wrap_error(status, request.how.mechanism);
        // Some mechanisms, such as AES-CBC, pad the key and encrypt it like data.
        if let Some(cipher) = &cipher {
            let answer = admitted.wrap_padded_key(key, wrapping_key, cipher);
            let bytes = answer.into_result().map_err(to_error)?;
            return Ok(PendingWrap { request_hash, bytes, iv: None, snapshots });
        }
        let wrapped = admitted.wrap_key(&request).into_result().map_err(to_error)?;
        Ok(PendingWrap { request_hash, bytes: wrapped.file, iv: wrapped.drawn_vector, snapshots })
    })
}

/// Converts the HSM's refusal to wrap a key to the return code of `C_WrapKey`.
fn wrap_error(status: Status, mechanism: Wrapping) -> Error {
    let code = match status.reason() {
        Some(Reason::NotTrusted(_)) => CKR_KEY_NOT_WRAPPABLE,
        // The key doesn't match the wrapping key's `CKA_WRAP_TEMPLATE`.
        Some(Reason::OtherAttributes(_)) => CKR_KEY_HANDLE_INVALID,
        _ if status.code == ReturnCode::NOT_EXTRACTABLE => CKR_KEY_UNEXTRACTABLE,
        Some(Reason::PublicKey(_)) => CKR_KEY_NOT_WRAPPABLE,
        Some(reason @ Reason::UnalignedKey) => {
            let advice = "for zero padding on AWS, use CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD";
            let reason = format!("{reason}; {advice}").into();
            return Error { code: CKR_KEY_SIZE_RANGE, reason, ..Error::from(status) };
        }
        _ => return Error::from(status).for_invalid_value(invalid_value_code(mechanism)),
    };
    Error { code, ..Error::from(status) }
}

/// The return code for an "invalid value" error from wrapping with `mechanism`.
fn invalid_value_code(mechanism: Wrapping) -> CK_RV {
    match mechanism {
        // AES-GCM can wrap a key of any size, so an "invalid value" error from the HSM must be
        // about the IV or the tag.
        Wrapping::AesGcm | Wrapping::CloudHsmAesGcm => CKR_MECHANISM_PARAM_INVALID,
        _ => CKR_KEY_SIZE_RANGE,
    }
}

/// Implements `C_UnwrapKey`, enforcing the unwrapping key's `CKA_UNWRAP_TEMPLATE`.
pub fn unwrap_key(
    call: Call<'_>,
    session_keys: &mut Vec<Handle>,
    mechanism: &RequestedMechanism<'_>,
    unwrapping_object: CK_OBJECT_HANDLE,
    wrapped: &[u8],
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    key_check::check_login(call.token)?;
    let ResolvedMechanism { row, how, cipher } =
        resolve_mechanism(call.token, mechanism, Direction::Decrypt)?;
    let unwrapping_handle = call.object(unwrapping_object).map_err(for_unwrapping_key)?;

    let kind = kind_of(call.token.rules, template)?;
    let new_key = read_unwrapped_attributes(call, kind, template)?;

    let (class, key_type) = kind.class_and_type();
    let request = BareKey {
        wrapped: wrapped.to_vec(),
        unwrapping_key: unwrapping_handle,
        how,
        class,
        key_type,
    };
    let handle = call.update(Operation::Create, |admitted| {
        let usage = KeyUsage { mechanism: row, ability: Attribute::Unwrap };
        let unwrapping_key = key_check::check_key(call.token, admitted, unwrapping_handle, usage)
            .map_err(for_unwrapping_key)?;
        let unwrap_template = unwrapping_key.template(Attribute::UnwrapTemplate);
        template::check_against(call.token.rules, kind, template, unwrap_template)?;

        let unwrapped = match &cipher {
            Some(cipher) => admitted.unwrap_key_with_cipher(&request, cipher, &new_key),
            None => admitted.unwrap_bare_key(&request, &new_key),
        };
        unwrapped.into_result().map_err(unwrap_error)
    })?;
    Ok(call.register_new_key(session_keys, handle, new_key.token))
}

/// Validates the template of `C_UnwrapKey`, and returns the new key's attributes.
fn read_unwrapped_attributes(
    call: Call<'_>,
    kind: KeyKind,
    template: &[TemplateAttribute<'_>],
) -> Result<KeyTemplate> {
    let mut key = template::read(call.token.rules, Access::Unwrap, kind, template)?;
    key.value_length = implied_attributes::value_length(template)?;
    key.public_key_info = implied_attributes::public_key(template)?.map(|public| public.der);
    call.check_new(&key)?;
    if let Some(curve) = key.curve {
        call.token.client.check_curve(curve)?;
    }
    Ok(key)
}

fn unwrap_error(status: Status) -> Error {
    match status.code {
        ReturnCode::DUPLICATE_KEY_ID => status.into(),
        ReturnCode::UNWRAP_FAILED => Error { code: CKR_WRAPPED_KEY_INVALID, ..status.into() },
        _ => Error::from(status).for_invalid_value(CKR_WRAPPED_KEY_INVALID),
    }
}

/// A wrap mechanism with its parsed parameter.
struct ResolvedMechanism {
    row: &'static Mechanism,
    how: WrapMechanism,
    /// The cipher, for a mechanism that encrypts the key like data. It takes precedence over `how`.
    cipher: Option<CipherScheme>,
}

/// Looks up the requested wrap mechanism and parses its parameter.
fn resolve_mechanism(
    token: &Token,
    mechanism: &RequestedMechanism<'_>,
    direction: Direction,
) -> Result<ResolvedMechanism> {
    let row = token.rules.mechanism(mechanism, Attribute::Wrap).map_err(|_| cannot_wrap(token))?;
    if matches!(row.wraps, Some(WrapMethod::Cipher)) {
        check_cbc(token, mechanism, direction)?;
        let cipher = cipher_scheme(token, mechanism, row, direction)?;
        // The cipher does the wrapping, so `how` is unused.
        let placeholder = without_parameters(Wrapping::NistAesWrapPad);
        return Ok(ResolvedMechanism { row, how: placeholder, cipher: Some(cipher) });
    }

    let how = wrap_mechanism(token, mechanism, row, direction)?;
    // With `CKM_AES_KEY_WRAP`, PKCS#11 zero-pads a key whose length isn't a multiple of 8 bytes,
    // whereas CloudHSM rejects it. Wrapping with a cipher adds that padding.
    let pads = row.number == CKM_AES_KEY_WRAP && token.rules.is_standard;
    let cipher = if pads && direction == Direction::Encrypt {
        Some(CipherScheme::KeyWrap(how.mechanism))
    } else {
        None
    };
    Ok(ResolvedMechanism { row, how, cipher })
}

/// Checks a request to wrap or unwrap with AES-CBC.
fn check_cbc(
    token: &Token,
    mechanism: &RequestedMechanism<'_>,
    direction: Direction,
) -> Result<()> {
    if direction == Direction::Encrypt && token.client.fips_mode {
        let reason = "in FIPS mode, AES-CBC can only unwrap keys: wrap with CKM_AES_KEY_WRAP_PAD";
        return Err(Error::new(CKR_MECHANISM_INVALID, reason));
    }
    if mechanism.bytes()?.len() != CBC_IV_LENGTH {
        return Err(invalid("the parameter must be a 16-byte IV"));
    }
    Ok(())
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
