//! Single-part and multi-part encryption and decryption.

use cryptoki_sys::*;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::cipher::{CipherScheme, Direction};
use kmu_hsm::crypto::signature;
use kmu_hsm::fault::Operation;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use zeroize::Zeroizing;

use super::call::{Call, check_order, running};
use super::cipher_schemes::cipher_scheme;
use super::context_login::ContextLogin;
use super::error::{Error, Result};
use super::key_check;
use super::mechanisms::{CipherMode, MAX_DATA, Mechanism};
use super::parameter::RequestedMechanism;

/// The data passed to one encrypt or decrypt call.
#[derive(Clone, Copy)]
pub enum Chunk<'a> {
    /// The whole input of a single-part call.
    All(&'a [u8]),
    /// The input of an `Update` call.
    Part(&'a [u8]),
    /// A `Final` call, which has no input.
    End,
}

impl<'a> Chunk<'a> {
    fn bytes(self) -> &'a [u8] {
        match self {
            Self::All(bytes) | Self::Part(bytes) => bytes,
            Self::End => &[],
        }
    }
}

/// The result of a call that writes to the program's output buffer.
pub enum BufferOutput {
    /// The bytes to copy into the caller's output buffer, which is large enough for them.
    Data(Vec<u8>),
    /// Like `Data`, but for plaintext, which is wiped on drop.
    Secret(Zeroizing<Vec<u8>>),
    /// The buffer size in bytes that the caller must provide.
    RequiredLength(usize),
}

/// An active encryption or decryption.
pub struct CipherOperation {
    direction: Direction,
    /// The cipher's running state, or `None` once the last input has been processed.
    cipher: Option<kmu_hsm::Encryption>,
    key: Handle,
    /// The mechanism, and the key attribute that must permit the operation.
    usage: (&'static Mechanism, Attribute),
    /// Output that didn't fit the caller's buffer, and a hash of the input that produced it. The
    /// hash identifies a retry of the same call.
    pending: Option<(Zeroizing<Vec<u8>>, Vec<u8>)>,
    /// Whether the operation has become multi-part.
    has_parts: bool,
    /// The maximum input per call, in bytes.
    limit: usize,
    /// The length of an RSA key's modulus, in bytes.
    modulus: usize,
    pub context_login: ContextLogin,
}

impl CipherOperation {
    /// Starts encrypting or decrypting. Also returns the IV if the HSM generated it.
    pub fn begin(
        call: Call<'_>,
        mechanism: &RequestedMechanism<'_>,
        key: CK_OBJECT_HANDLE,
        direction: Direction,
    ) -> Result<(Self, Option<Vec<u8>>)> {
        let ability = match direction {
            Direction::Encrypt => Attribute::Encrypt,
            Direction::Decrypt => Attribute::Decrypt,
        };
        key_check::check_login(call.token)?;
        let handle = call.object(key)?;
        let row = call.token.rules.mechanism(mechanism, ability)?;
        let scheme = cipher_scheme(call.token, mechanism, row, direction)?;
        let generated_iv = match (&scheme, direction) {
            (CipherScheme::Gcm { vector: iv, .. }, Direction::Encrypt) => {
                (!call.token.rules.accepts_ivs).then(|| iv.clone())
            }
            _ => None,
        };
        let begun = call.send(Operation::Read, |request| {
            let usage = (row, ability);
            let key = key_check::check_key(call.token, request, handle, usage)?;
            let begun = request.begin_encryption(handle, scheme.clone(), direction);
            let invalid =
                |status| Error::from(status).for_invalid_value(CKR_MECHANISM_PARAM_INVALID);
            let mut cipher = begun.into_result().map_err(invalid)?;
            if call.token.rules.is_standard {
                cipher.allow_gcm_in_parts();
            }
            Ok(Self {
                direction,
                cipher: Some(cipher),
                key: handle,
                usage,
                pending: None,
                has_parts: false,
                limit: if call.token.rules.limits_data { row.limit } else { MAX_DATA },
                modulus: key.modulus.len(),
                context_login: ContextLogin::new(call.token.rules, &key, ability),
            })
        })?;
        Ok((begun, generated_iv))
    }

    /// Returns an output buffer size that is large enough for `data`, in bytes.
    fn max_output(&self, data: Chunk<'_>) -> usize {
        let is_last = !matches!(data, Chunk::Part(_));
        let max_output =
            self.cipher.as_ref().and_then(|cipher| cipher.most(data.bytes().len(), is_last));
        self.pending
            .as_ref()
            .map_or(max_output.unwrap_or(self.modulus), |(pending, _)| pending.len())
    }
}

/// Encrypts or decrypts data. If `capacity` is `None`, only returns the required buffer size.
pub fn run(
    call: Call<'_>,
    operation: &mut Option<CipherOperation>,
    data: Chunk<'_>,
    capacity: Option<usize>,
) -> Result<BufferOutput> {
    let running = running(operation)?;
    let direction = running.direction;
    check_order(running.has_parts && matches!(data, Chunk::All(_)))?;
    let max_output = running.max_output(data);
    let Some(capacity) = capacity else {
        // In standard mode (`KMU_PKCS11=standard`), ask for a buffer of at least 1 byte if an
        // `Update` call has input. If the required length is 0, some programs pass a NULL buffer in
        // the real call. That would look like another length query, and the input would be lost.
        let needs_buffer = call.token.rules.is_standard && matches!(data, Chunk::Part([_, ..]));
        return Ok(BufferOutput::RequiredLength(max_output.max(needs_buffer.into())));
    };
    let is_known = direction == Direction::Encrypt || matches!(data, Chunk::Part(_));
    if running.pending.is_none() && is_known && capacity < max_output {
        return Ok(BufferOutput::RequiredLength(max_output));
    }
    // The plaintext's exact length is known only after decryption. If the buffer turns out to be
    // too small, the plaintext is kept in `pending` until the program retries with a larger one. A
    // hash of the input confirms that the retry is for the same data.
    let digest = || signature::Hash::Sha256.of(data.bytes());
    let mut pending = match running.pending.take() {
        Some((pending, of)) if !matches!(data, Chunk::Part(_)) && of == digest() => {
            // Check the key again before returning the saved output, because the user may have lost
            // access to it since the first call.
            call.token.with(|session| {
                let request = session.begin_without_fault();
                key_check::check_key(call.token, &request, running.key, running.usage)
            })?;
            pending
        }
        Some(_) => {
            let reason = "repeat the call that needed a larger buffer, with the same data";
            return Err(Error::new(CKR_OPERATION_ACTIVE, reason));
        }
        None => process_chunk(call, running, data)?,
    };
    if pending.len() > capacity {
        let needed = pending.len();
        running.pending = Some((pending, digest()));
        return Ok(BufferOutput::RequiredLength(needed));
    }
    match data {
        Chunk::Part(_) => running.has_parts = true,
        Chunk::All(_) | Chunk::End => *operation = None,
    }
    Ok(match direction {
        Direction::Encrypt => BufferOutput::Data(std::mem::take(&mut pending)),
        Direction::Decrypt => BufferOutput::Secret(pending),
    })
}

/// Encrypts or decrypts one chunk of data in the HSM. First checks that the mechanism accepts the
/// chunk, e.g. that it isn't too long.
fn process_chunk(
    call: Call<'_>,
    running: &mut CipherOperation,
    data: Chunk<'_>,
) -> Result<Zeroizing<Vec<u8>>> {
    running.context_login.check()?;
    let is_encrypting = running.direction == Direction::Encrypt;
    let (invalid, too_long) = match is_encrypting {
        true => (CKR_DATA_INVALID, CKR_DATA_LEN_RANGE),
        false => (CKR_ENCRYPTED_DATA_INVALID, CKR_ENCRYPTED_DATA_LEN_RANGE),
    };
    if data.bytes().len() > running.limit {
        let pieces = match running.cipher.as_ref().is_none_or(kmu_hsm::Encryption::takes_parts) {
            true => "use C_EncryptUpdate or C_DecryptUpdate for longer data",
            false => "encrypt longer data in pieces, each with its own IV",
        };
        let reason =
            format!("this mechanism accepts at most {} bytes per call: {pieces}", running.limit);
        return Err(Error::new(too_long, reason));
    }
    let mut cipher = running.cipher.take().ok_or(Error::CKR_OPERATION_NOT_INITIALIZED)?;
    if matches!(data, Chunk::Part(_)) && !cipher.takes_parts() {
        let reason = format!(
            "this mechanism is single-part only: call {} for each piece of data",
            call.function.trim_end_matches("Update")
        );
        return Err(Error::new(CKR_MECHANISM_INVALID, reason));
    }
    call.send(Operation::Use, |request| {
        let converted = match data {
            Chunk::Part(part) => {
                let converted = request.encrypt_part(&mut cipher, part);
                running.cipher = Some(cipher);
                converted
            }
            Chunk::All(_) | Chunk::End => request.end_encryption(cipher, data.bytes()),
        };
        converted.into_result().map_err(|status| {
            let is_damaged = status.code == ReturnCode::UNWRAP_FAILED;
            let forbidden = kmu_client::fips_mode_hint(&status);
            let error = Error::from(status).for_invalid_value(too_long);
            match forbidden {
                _ if !is_damaged => error,
                Some(reason) => Error::new(invalid, reason),
                None => Error::new(invalid, decryption_hint(running.usage.0)),
            }
        })
    })
}

/// The likely causes of a failed decryption with this mechanism.
fn decryption_hint(mechanism: &Mechanism) -> &'static str {
    match mechanism.encrypts {
        Some(CipherMode::Gcm) => {
            "the key, the IV, the tag or the additional data is wrong: AES-GCM needs the IV that \
             was in pIv after C_EncryptInit"
        }
        Some(CipherMode::RsaOaep) => {
            "the key is wrong, or the data was encrypted with a different hash, MGF or label"
        }
        _ => "the data can't be decrypted with this key and these parameters",
    }
}
