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

use super::call::{Call, check_order, running};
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
        let generated_iv = match &scheme {
            CipherScheme::Gcm { vector: iv, .. } if call.token.rules.generates_iv(direction) => {
                Some(iv.clone())
            }
            _ => None,
        };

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
                modulus: key.modulus.len(),
                context_login: ContextLogin::new(call.token.rules, &key, ability),
            })
        })?;
        Ok((operation, generated_iv))
    }

    /// Returns an output buffer size that is large enough for `data`, in bytes.
    fn max_output(&self, data: Chunk<'_>) -> usize {
        if let Some(pending) = &self.pending {
            return pending.output.len();
        }
        let Some(cipher) = &self.cipher else { return self.modulus };
        cipher.most(data.bytes().len(), data.is_last()).unwrap_or(self.modulus)
    }

    /// Checks that a call repeats the one whose output is pending.
    fn check_retry(&self, call: Call<'_>, pending: &PendingOutput, data: Chunk<'_>) -> Result<()> {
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
        return Ok(BufferOutput::RequiredLength(max_output.max(min_buffer(call, data))));
    };
    // At the end of a decryption, `max_output` is only an upper bound, so a smaller buffer may do.
    let is_length_known = direction == Direction::Encrypt || !data.is_last();
    if is_length_known && capacity < max_output && running.pending.is_none() {
        return Ok(BufferOutput::RequiredLength(max_output));
    }

    let mut output = match running.pending.take() {
        Some(pending) => {
            running.check_retry(call, &pending, data)?;
            pending.output
        }
        None => process_chunk(call, running, data)?,
    };
    if output.len() > capacity {
        let needed = output.len();
        running.pending = Some(PendingOutput { output, input_hash: data.hash() });
        return Ok(BufferOutput::RequiredLength(needed));
    }

    match data {
        Chunk::Part(_) => running.has_parts = true,
        Chunk::All(_) | Chunk::End => *operation = None,
    }
    Ok(match direction {
        Direction::Encrypt => BufferOutput::Data(std::mem::take(&mut output)),
        Direction::Decrypt => BufferOutput::Secret(output),
    })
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
    running: &mut CipherOperation,
    data: Chunk<'_>,
) -> Result<Zeroizing<Vec<u8>>> {
    running.context_login.check()?;
    running.check_length(data)?;

    let mut cipher = running.cipher.take().ok_or(Error::CKR_OPERATION_NOT_INITIALIZED)?;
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
                running.cipher = Some(cipher);
                answer
            }
            Chunk::All(_) | Chunk::End => request.end_encryption(cipher, data.bytes()),
        };
        answer.into_result().map_err(|status| running.error_from(status))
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
