//! Single-part and multi-part encryption and decryption.

use cryptoki_sys::*;
use kmu_hsm::Status;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::cipher::{CipherScheme, Direction};
use kmu_hsm::crypto::signature;
use kmu_hsm::fault::Operation;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use zeroize::Zeroizing;

use super::call::{Call, check_not_multi_part, running};
use super::cipher_schemes::cipher_scheme;
use super::context_login::ContextLogin;
use super::error::{Error, Result};
use super::key_check::{self, KeyUsage};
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

    /// Whether this call ends the operation.
    fn is_last(self) -> bool {
        !matches!(self, Self::Part(_))
    }

    fn hash(self) -> Vec<u8> {
        signature::Hash::Sha256.of(self.bytes())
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

/// Output that didn't fit the caller's buffer. The plaintext's exact length is known only after
/// decryption, so it is kept until the program retries with a larger buffer.
struct PendingOutput {
    output: Zeroizing<Vec<u8>>,
    /// Identifies a retry of the same call.
    input_hash: Vec<u8>,
}

/// An active encryption or decryption.
pub struct CipherOperation {
    direction: Direction,
    /// The cipher's running state, or `None` once the last input has been processed.
    cipher: Option<kmu_hsm::Encryption>,
    key: Handle,
    usage: KeyUsage,
    pending: Option<PendingOutput>,
    /// Whether the operation has become multi-part.
    has_parts: bool,
    /// The maximum input per call, in bytes.
    limit: usize,
    /// The length of an RSA key's modulus, in bytes.
    modulus_length: usize,
    pub context_login: ContextLogin,
}

impl CipherOperation {
    /// Starts encrypting or decrypting. Also returns the IV if the HSM generated it.
    pub fn begin(
        call: Call<'_>,
        mechanism: &RequestedMechanism<'_>,
        object: CK_OBJECT_HANDLE,
        direction: Direction,
    ) -> Result<(Self, Option<Vec<u8>>)> {
        let ability = match direction {
            Direction::Encrypt => Attribute::Encrypt,
            Direction::Decrypt => Attribute::Decrypt,
        };
        key_check::check_login(call.token)?;
        let handle = call.object(object)?;

        let row = call.token.rules.mechanism(mechanism, ability)?;
        let scheme = cipher_scheme(call.token, mechanism, row, direction)?;

        let operation = call.send(Operation::Read, |request| {
            let usage = KeyUsage { mechanism: row, ability };
            let key = key_check::check_key(call.token, request, handle, usage)?;
            let answer = request.begin_encryption(handle, scheme.clone(), direction);
            let mut cipher = answer.into_result().map_err(|status| {
                Error::from(status).for_invalid_value(CKR_MECHANISM_PARAM_INVALID)
            })?;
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
                modulus_length: key.modulus.len(),
                context_login: ContextLogin::new(call.token.rules, &key, ability),
            })
        })?;

        let generated_iv = match scheme {
            CipherScheme::Gcm { vector: iv, .. } if call.token.rules.generates_iv(direction) => {
                Some(iv)
            }
            _ => None,
        };
        Ok((operation, generated_iv))
    }

    /// Returns an output buffer size that is large enough for `data`, in bytes.
    fn max_output(&self, data: Chunk<'_>) -> usize {
        if let Some(pending) = &self.pending {
            return pending.output.len();
        }
        let Some(cipher) = &self.cipher else { return self.modulus_length };
        cipher.most(data.bytes().len(), data.is_last()).unwrap_or(self.modulus_length)
    }

    /// Whether a buffer smaller than [`Self::max_output`] can be rejected up front.
    fn needs_full_buffer(&self, data: Chunk<'_>) -> bool {
        // At the end of a decryption, that size is only an upper bound, so a smaller buffer may do.
        let is_length_known = self.direction == Direction::Encrypt || !data.is_last();
        is_length_known && self.pending.is_none()
    }

    /// Checks that a call repeats the one whose output is pending.
    fn check_retry(&self, call: Call<'_>, pending: &PendingOutput, data: Chunk<'_>) -> Result<()> {
        // Only a call that ends the operation can leave output pending.
        if !data.is_last() || pending.input_hash != data.hash() {
            let reason = "repeat the call that needed a larger buffer, with the same data";
            return Err(Error::new(CKR_OPERATION_ACTIVE, reason));
        }

        // The user may have lost access to the key since the first call.
        call.token.with(|session| {
            let request = session.begin_without_fault();
            key_check::check_key(call.token, &request, self.key, self.usage)
        })?;
        Ok(())
    }

    fn check_length(&self, data: Chunk<'_>) -> Result<()> {
        let limit = self.limit;
        if data.bytes().len() <= limit {
            return Ok(());
        }

        let advice = match &self.cipher {
            Some(cipher) if !cipher.takes_parts() => {
                "encrypt longer data in pieces, each with its own IV"
            }
            _ => "use C_EncryptUpdate or C_DecryptUpdate for longer data",
        };
        let reason = format!("this mechanism accepts at most {limit} bytes per call: {advice}");
        Err(Error::new(self.wrong_length_code(), reason))
    }

    /// Converts the HSM's rejection of the input to a PKCS#11 error.
    fn error_from(&self, status: Status) -> Error {
        // The HSM reports data that the cipher can't process as `UNWRAP_FAILED`, even if no key is
        // being unwrapped.
        if status.code != ReturnCode::UNWRAP_FAILED {
            return Error::from(status).for_invalid_value(self.wrong_length_code());
        }

        let code = match self.direction {
            Direction::Encrypt => CKR_DATA_INVALID,
            Direction::Decrypt => CKR_ENCRYPTED_DATA_INVALID,
        };
        match kmu_client::fips_mode_hint(&status) {
            Some(reason) => Error::new(code, reason),
            None => Error::new(code, decryption_hint(self.usage.mechanism)),
        }
    }

    fn wrong_length_code(&self) -> CK_RV {
        match self.direction {
            Direction::Encrypt => CKR_DATA_LEN_RANGE,
            Direction::Decrypt => CKR_ENCRYPTED_DATA_LEN_RANGE,
        }
    }
}

/// Encrypts or decrypts data. If `capacity` is `None`, only returns the required buffer size.
/// Clears `operation` once its last output has been returned.
pub fn run(
    call: Call<'_>,
    operation: &mut Option<CipherOperation>,
    data: Chunk<'_>,
    capacity: Option<usize>,
) -> Result<BufferOutput> {
    let active = running(operation)?;

    if matches!(data, Chunk::All(_)) {
        check_not_multi_part(active.has_parts)?;
    }

    let max_output = active.max_output(data);
    let Some(capacity) = capacity else {
        return Ok(BufferOutput::RequiredLength(max_output.max(min_buffer(call, data))));
    };
    if capacity < max_output && active.needs_full_buffer(data) {
        return Ok(BufferOutput::RequiredLength(max_output));
    }

    let mut output = next_output(call, active, data)?;
    if output.len() > capacity {
        // Keep the output until the program retries with a larger buffer.
        let needed = output.len();
        active.pending = Some(PendingOutput { output, input_hash: data.hash() });
        return Ok(BufferOutput::RequiredLength(needed));
    }

    let result = match active.direction {
        // Ciphertext needn't be wiped, so move it out of its `Zeroizing` wrapper.
        Direction::Encrypt => BufferOutput::Data(std::mem::take(&mut output)),
        Direction::Decrypt => BufferOutput::Secret(output),
    };
    match data {
        Chunk::Part(_) => active.has_parts = true,
        Chunk::All(_) | Chunk::End => *operation = None,
    }
    Ok(result)
}

/// Returns the output that didn't fit the previous call's buffer, or else processes `data`.
fn next_output(
    call: Call<'_>,
    operation: &mut CipherOperation,
    data: Chunk<'_>,
) -> Result<Zeroizing<Vec<u8>>> {
    let Some(pending) = operation.pending.take() else {
        return process_chunk(call, operation, data);
    };
    operation.check_retry(call, &pending, data)?;
    Ok(pending.output)
}

/// The smallest buffer size to ask for.
///
/// In standard mode (`KMU_PKCS11=standard`), an `Update` call with input needs at least 1 byte. If
/// the required length is 0, some programs pass a NULL buffer in the real call. That would look
/// like another length query, and the input would be lost.
fn min_buffer(call: Call<'_>, data: Chunk<'_>) -> usize {
    match data {
        Chunk::Part(part) if call.token.rules.is_standard && !part.is_empty() => 1,
        _ => 0,
    }
}

/// Encrypts or decrypts one chunk of data in the HSM. First checks that the mechanism accepts the
/// chunk, e.g. that it isn't too long.
fn process_chunk(
    call: Call<'_>,
    operation: &mut CipherOperation,
    data: Chunk<'_>,
) -> Result<Zeroizing<Vec<u8>>> {
    operation.context_login.check()?;
    operation.check_length(data)?;

    // Take the cipher, because the last chunk consumes it. It is put back after any other chunk.
    let mut cipher = operation.cipher.take().ok_or(Error::CKR_OPERATION_NOT_INITIALIZED)?;
    if matches!(data, Chunk::Part(_)) && !cipher.takes_parts() {
        let reason = format!(
            "this mechanism is single-part only: call {} for each piece of data",
            call.function.trim_end_matches("Update")
        );
        return Err(Error::new(CKR_MECHANISM_INVALID, reason));
    }

    call.send(Operation::Use, |request| {
        let answer = match data {
            Chunk::Part(part) => {
                let answer = request.encrypt_part(&mut cipher, part);
                operation.cipher = Some(cipher);
                answer
            }
            Chunk::All(_) | Chunk::End => request.end_encryption(cipher, data.bytes()),
        };
        answer.into_result().map_err(|status| operation.error_from(status))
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
