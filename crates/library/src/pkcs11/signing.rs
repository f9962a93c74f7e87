//! Single-part and multi-part signatures and MACs.

use std::ops::RangeInclusive;

use cryptoki_sys::*;
use kmu_client::curve_of;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::signature::{Hash, Hasher};
use kmu_hsm::crypto::signed_hash::HashScheme;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Key, KeyType};
use kmu_hsm::names::Handle;
use kmu_hsm::{MessageScheme, SignatureScheme};

use super::azure;
use super::call::{Call, check_not_multi_part};
use super::context_login::ContextLogin;
use super::error::{Error, Result};
use super::key_check::{self, KeyUsage};
use super::mechanisms::{MAX_DATA, SignMethod};
use super::parameter::{self, RequestedMechanism, invalid};

/// An active sign or verify operation.
pub struct SignOperation {
    key: Handle,
    scheme: SignatureScheme,
    /// The hash function and its running state, if the mechanism hashes.
    hasher: Option<(Hash, Hasher)>,
    /// The input buffered so far, if the mechanism doesn't hash it first.
    data: Vec<u8>,
    /// The allowed input lengths, in bytes.
    input_lengths: RangeInclusive<usize>,
    /// Whether the operation has become multi-part.
    has_parts: bool,
    /// The length of the signature, in bytes.
    signature_length: usize,
    pub context_login: ContextLogin,
}

/// Returns the mechanism's signature scheme, and the hash function to apply first, if any.
fn parse_scheme(
    mechanism: &RequestedMechanism<'_>,
    method: SignMethod,
) -> Result<(SignatureScheme, Option<Hash>)> {
    match method {
        SignMethod::Pss(fixed_hash) => Ok((pss_scheme(mechanism, fixed_hash)?, fixed_hash)),
        SignMethod::Edwards => eddsa_scheme(mechanism),
        SignMethod::Message(scheme, hash) => {
            mechanism.check_no_parameter()?;
            Ok((SignatureScheme::Hash(scheme), Some(hash)))
        }
        SignMethod::Data(scheme) => {
            mechanism.check_no_parameter()?;
            Ok((scheme, None))
        }
    }
}

/// Selects Ed25519, or Ed25519ph if `phFlag` is set in `CK_EDDSA_PARAMS`. Contexts aren't
/// supported.
fn eddsa_scheme(mechanism: &RequestedMechanism<'_>) -> Result<(SignatureScheme, Option<Hash>)> {
    let pure = SignatureScheme::Message(MessageScheme::Ed25519);
    let Some([prehash, context_length, _context]) = parameter::numbers(mechanism.bytes()?) else {
        // The parameter is optional.
        mechanism.check_no_parameter()?;
        return Ok((pure, None));
    };
    if context_length != 0 {
        return Err(invalid("Ed25519 with a context isn't supported, as on CloudHSM"));
    }

    if parameter::padded_flag(prehash) {
        Ok((SignatureScheme::Hash(HashScheme::Ed25519ph), Some(Hash::Sha512)))
    } else {
        Ok((pure, None))
    }
}

/// Parses `CK_RSA_PKCS_PSS_PARAMS`. If the mechanism hashes, `hashAlg` must match `fixed_hash`.
fn pss_scheme(
    mechanism: &RequestedMechanism<'_>,
    fixed_hash: Option<Hash>,
) -> Result<SignatureScheme> {
    let [hash_algorithm, mgf, salt_length] = mechanism.numbers()?;
    let hash = parameter::common_hash(hash_algorithm, mgf)?;
    if fixed_hash.is_some_and(|fixed_hash| fixed_hash != hash) {
        return Err(invalid("hashAlg must match the mechanism's hash function"));
    }

    let salt_length = usize::try_from(salt_length).map_err(|_| invalid("sLen is too large"))?;
    Ok(SignatureScheme::Hash(HashScheme::Pss(hash, salt_length)))
}

/// Checks that the salt fits in a signature made with `key`, if the scheme is PSS.
fn check_pss_salt(scheme: SignatureScheme, key: &Key) -> Result<()> {
    if let SignatureScheme::Hash(HashScheme::Pss(hash, salt)) = scheme
        && salt > hash.longest_salt(&key.modulus)
    {
        let reason = "sLen is too large for this key size";
        return Err(Error::new(CKR_MECHANISM_PARAM_INVALID, reason));
    }
    Ok(())
}

impl SignOperation {
    /// Starts signing or verifying, depending on `ability`.
    pub fn begin(
        call: Call<'_>,
        mechanism: &RequestedMechanism<'_>,
        object: CK_OBJECT_HANDLE,
        ability: Attribute,
    ) -> Result<Self> {
        key_check::check_login(call.token)?;
        let handle = call.object(object)?;

        call.send(Operation::Read, |request| {
            let token = call.token;
            let row = token.rules.mechanism(mechanism, ability)?;
            let method = row.signs.ok_or(Error::CKR_MECHANISM_INVALID)?;
            let (scheme, hash) = parse_scheme(mechanism, method)?;

            let usage = KeyUsage { mechanism: row, ability };
            let key = key_check::check_key(token, request, handle, usage)?;
            azure::check_signing_curve(token.rules, &key)?;

            // FIPS mode rejects weak hash functions for ECDSA, but only when signing.
            let is_ecdsa = scheme == SignatureScheme::Hash(HashScheme::Ecdsa);
            if is_ecdsa
                && ability == Attribute::Sign
                && let Some(hash) = hash
            {
                token.client.check_hash(&key, hash.length())?;
            }
            check_pss_salt(scheme, &key)?;

            let signature_length = signature_length_for(scheme, &key);
            let limit = if token.rules.limits_data { row.limit } else { MAX_DATA };
            Ok(Self {
                key: handle,
                scheme,
                hasher: hash.map(|hash| (hash, hash.begin())),
                data: Vec::new(),
                input_lengths: allowed_input_lengths(scheme, signature_length, limit),
                has_parts: false,
                signature_length,
                context_login: ContextLogin::new(token.rules, &key, ability),
            })
        })
    }

    /// The signature length in bytes.
    pub fn length(&self) -> usize {
        self.signature_length
    }

    /// Like `length`, for `C_Sign`. Fails if data has already been added with `update`.
    pub fn single_part_length(&self) -> Result<usize> {
        check_not_multi_part(self.has_parts)?;
        Ok(self.signature_length)
    }

    /// Appends one part of a multi-part message.
    pub fn update(&mut self, part: &[u8]) -> Result<()> {
        let takes_parts = self.hasher.is_some() || matches!(self.scheme, SignatureScheme::Mac(_));
        if !takes_parts {
            let reason = "this mechanism is single-part only: use C_Sign or C_Verify";
            return Err(Error::new(CKR_FUNCTION_NOT_SUPPORTED, reason));
        }
        self.append(part)
    }

    /// Hashes the input, or buffers it if the mechanism doesn't hash.
    fn append(&mut self, part: &[u8]) -> Result<()> {
        self.has_parts = true;
        if let Some((_, hasher)) = &mut self.hasher {
            hasher.update(part);
            return Ok(());
        }

        let total_length = self.data.len().saturating_add(part.len());
        if !self.input_lengths.contains(&total_length) {
            let min = self.input_lengths.start();
            let max = self.input_lengths.end();
            let reason = format!("this mechanism signs {min} to {max} bytes");
            return Err(Error::new(CKR_DATA_LEN_RANGE, reason));
        }
        self.data.extend_from_slice(part);
        Ok(())
    }

    /// Accepts the entire message for a single-part call.
    fn set_message(&mut self, call: Call<'_>, message: &[u8]) -> Result<()> {
        if let Some((hash, _)) = self.hasher {
            call.token.rules.check_single_part(hash, message)?;
        }
        self.append(message)
    }

    /// Finishes hashing, and returns the bytes for the HSM to sign or verify.
    fn finish(&mut self) -> Vec<u8> {
        match (self.scheme, self.hasher.take()) {
            (SignatureScheme::Hash(scheme), Some((hash, hasher))) => {
                scheme.signed(hash, &hasher.finish())
            }
            _ => std::mem::take(&mut self.data),
        }
    }

    /// Computes the signature. A single-part call passes its input as `message`; otherwise the
    /// signature covers the parts added so far.
    pub fn sign(mut self, call: Call<'_>, message: Option<&[u8]>) -> Result<Vec<u8>> {
        self.context_login.check()?;
        if let Some(message) = message {
            self.set_message(call, message)?;
        }
        let data = self.finish();

        call.send(Operation::Use, |request| {
            let result = request.sign_with(self.key, self.scheme, &data).into_result();
            result.map_err(|status| Error::from(status).for_invalid_value(CKR_DATA_INVALID))
        })
    }

    /// Verifies a signature. A single-part call passes its input as `message`; otherwise the
    /// signature must cover the parts added so far.
    pub fn verify(
        mut self,
        call: Call<'_>,
        message: Option<&[u8]>,
        signature: &[u8],
    ) -> Result<()> {
        if let Some(message) = message {
            check_not_multi_part(self.has_parts)?;
            self.set_message(call, message)?;
        }
        let data = self.finish();

        call.send(Operation::Use, |request| {
            if signature.len() != self.signature_length {
                return Err(Error::CKR_SIGNATURE_LEN_RANGE);
            }
            let answer = request.verify_with(self.key, self.scheme, &data, signature);
            match answer.into_result() {
                Ok(true) => Ok(()),
                Ok(false) => Err(Error::CKR_SIGNATURE_INVALID),
                Err(status) => Err(Error::from(status).for_invalid_value(CKR_SIGNATURE_INVALID)),
            }
        })
    }
}

/// The allowed input lengths for a scheme, in bytes.
fn allowed_input_lengths(
    scheme: SignatureScheme,
    signature_length: usize,
    max_message_length: usize,
) -> RangeInclusive<usize> {
    match scheme {
        // PKCS #1 v1.5 pads with at least 11 bytes.
        SignatureScheme::Hash(HashScheme::Pkcs1) => 0..=signature_length - 11,
        SignatureScheme::Hash(HashScheme::Pss(hash, _)) => hash.length()..=hash.length(),
        // The longest hash, SHA-512, has 64 bytes.
        SignatureScheme::Hash(HashScheme::Ecdsa | HashScheme::Ed25519ph) => 1..=64,
        SignatureScheme::Block => 1..=signature_length,
        // ML-DSA's message representative μ always has 64 bytes.
        SignatureScheme::Message(MessageScheme::MlDsaMu) => 64..=64,
        SignatureScheme::Message(_) | SignatureScheme::Mac(_) => 0..=max_message_length,
    }
}

/// The length of a key's signatures, in bytes.
fn signature_length_for(scheme: SignatureScheme, key: &Key) -> usize {
    if let Some(ml_dsa_parameters) = key.parameter_set() {
        return ml_dsa_parameters.signature_length();
    }
    match scheme {
        SignatureScheme::Mac(mac) => mac.length(),
        _ if key.key_type == KeyType::Rsa => key.modulus.len(),
        _ => {
            let bits = curve_of(key).map_or(0, |curve| curve.key_bits);
            // An EC signature is r followed by s.
            2 * usize::from(bits).div_ceil(8)
        }
    }
}
