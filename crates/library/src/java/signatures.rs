//! Handlers for signatures and MACs.

use kmu_client::{MAX_SINGLE_PART, curve_of};
use kmu_hsm::crypto::mac::MacScheme;
use kmu_hsm::crypto::numbers;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::crypto::signed_hash::HashScheme;
use kmu_hsm::fault::Operation;
use kmu_hsm::names::Handle;
use kmu_hsm::{MessageScheme, SignatureScheme};

use super::clusters::{read_client, request};
use super::error::{Error, Result};
use super::wire::{Decoder, Encoder, malformed};
use crate::pkcs11::mechanisms::{MECHANISMS, SignMethod};

/// The hash functions, in the same order as the Java class `Hash`.
const HASHES: [Hash; 5] = [Hash::Sha1, Hash::Sha224, Hash::Sha256, Hash::Sha384, Hash::Sha512];

/// Reads a hash function by its number, where 0 means none.
pub fn read_hash(input: &mut Decoder<'_>) -> Result<Option<Hash>> {
    let Some(index) = input.byte()?.checked_sub(1) else { return Ok(None) };
    let hash = HASHES.get(usize::from(index)).ok_or_else(malformed)?;
    Ok(Some(*hash))
}

/// The ordinals of the Java enum `SignatureScheme`.
mod java_scheme {
    pub const RSA: u8 = 0;
    pub const PSS: u8 = 1;
    pub const ECDSA: u8 = 2;
    pub const ED25519: u8 = 3;
    pub const ED25519PH: u8 = 4;
    pub const MLDSA: u8 = 5;
    pub const MLDSA_MU: u8 = 6;
}

/// The arguments of a sign or verify request.
struct SignatureCall {
    key: Handle,
    scheme: SignatureScheme,
    /// The hash function that produced the digest, if any.
    hash: Option<Hash>,
    data: Vec<u8>,
}

const ECDSA: SignatureScheme = SignatureScheme::Hash(HashScheme::Ecdsa);

/// Reads the key, scheme and data.
fn read_call(input: &mut Decoder<'_>) -> Result<SignatureCall> {
    let key = input.handle()?;
    let ordinal = input.byte()?;
    let hash = read_hash(input)?;
    let salt_length = input.length()?;
    let mut data = input.bytes()?.to_vec();

    let scheme = match ordinal {
        java_scheme::RSA => {
            // If the data is a digest, wrap it in a DigestInfo. Otherwise, it is signed as is.
            if let Some(hash) = hash {
                data = HashScheme::Pkcs1.signed(hash, &data);
            }
            SignatureScheme::Hash(HashScheme::Pkcs1)
        }
        java_scheme::PSS => {
            SignatureScheme::Hash(HashScheme::Pss(hash.ok_or_else(malformed)?, salt_length))
        }
        java_scheme::ECDSA => ECDSA,
        java_scheme::ED25519 => SignatureScheme::Message(MessageScheme::Ed25519),
        java_scheme::ED25519PH => SignatureScheme::Hash(HashScheme::Ed25519ph),
        java_scheme::MLDSA => SignatureScheme::Message(MessageScheme::MlDsa),
        java_scheme::MLDSA_MU => SignatureScheme::Message(MessageScheme::MlDsaMu),
        _ => return Err(malformed()),
    };

    if matches!(scheme, SignatureScheme::Message(_)) && data.len() > MAX_SINGLE_PART {
        let reason = format!("this signature algorithm accepts at most {MAX_SINGLE_PART} bytes");
        return Err(Error::other(reason));
    }
    Ok(SignatureCall { key, scheme, hash, data })
}

/// Signs a digest or a message.
pub fn sign(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let SignatureCall { key, scheme, hash, data } = read_call(input)?;

    let signature = client.send(request("Signature", Operation::Use), |admitted| {
        // FIPS mode rejects weak hash functions for ECDSA.
        if scheme == ECDSA
            && let Some(hash) = hash
        {
            client.check_hash(&admitted.describe_key(key).into_result()?, hash.length())?;
        }
        Ok::<_, Error>(admitted.sign_with(key, scheme, &data).into_result()?)
    })?;

    if scheme == ECDSA {
        // Java expects r and s to be DER-encoded.
        let (r, s) = signature.split_at(signature.len() / 2);
        output.bytes(&numbers::write(&[r, s])?);
    } else {
        output.bytes(&signature);
    }
    Ok(())
}

/// Verifies a signature and responds with a boolean. A malformed ECDSA signature counts as invalid.
pub fn verify(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let SignatureCall { key, scheme, data, .. } = read_call(input)?;
    let signature = input.bytes()?;

    let is_valid = client.send(request("Signature", Operation::Use), |admitted| {
        if scheme != ECDSA {
            return Ok(admitted.verify_with(key, scheme, &data, signature).into_result()?);
        }

        // Java encodes r and s as DER, but the HSM expects them padded to the curve's size.
        let public_key = admitted.describe_key(key).into_result()?;
        let curve_bits = curve_of(&public_key).map_or(0, |curve| curve.key_bits);
        let scalar_length = usize::from(curve_bits).div_ceil(8);
        let Some(raw) = raw_signature(signature, scalar_length) else { return Ok(false) };
        Ok::<_, Error>(admitted.verify_with(key, scheme, &data, &raw).into_result()?)
    })?;
    output.flag(is_valid);
    Ok(())
}

/// Converts a DER ECDSA signature to r followed by s, each padded to `length` bytes.
fn raw_signature(signature: &[u8], length: usize) -> Option<Vec<u8>> {
    let mut raw = Vec::with_capacity(2 * length);
    for number in numbers::read::<2>(signature).ok()? {
        raw.resize(raw.len() + length.checked_sub(number.len())?, 0);
        raw.extend_from_slice(&number);
    }
    Some(raw)
}

/// Computes an HMAC, or a CMAC if no hash function is specified.
pub fn authenticate(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let handle = input.handle()?;
    let scheme = match read_hash(input)? {
        Some(hash) => SignatureScheme::Mac(MacScheme::Hmac(hash)),
        None => SignatureScheme::Mac(MacScheme::Cmac),
    };
    let message = input.bytes()?;

    let limit = max_message_length(scheme);
    if message.len() > limit {
        return Err(Error::other(format!("this MAC algorithm accepts at most {limit} bytes")));
    }

    let mac = client.send(request("Mac", Operation::Use), |admitted| {
        client.check_hmac_key(&admitted.describe_key(handle).into_result()?)?;
        Ok::<_, Error>(admitted.sign_with(handle, scheme, message).into_result()?)
    })?;
    output.bytes(&mac);
    Ok(())
}

/// The input limit of the PKCS#11 mechanism for a MAC, which also applies to Java.
fn max_message_length(scheme: SignatureScheme) -> usize {
    for row in MECHANISMS {
        if let Some(SignMethod::Data(row_scheme)) = row.signs
            && row_scheme == scheme
        {
            return row.limit;
        }
    }
    0
}
