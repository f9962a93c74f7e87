//! Handlers for signatures and MACs.

use kmu_client::{MAX_SINGLE_PART, curve_of};
use kmu_hsm::crypto::mac::MacScheme;
use kmu_hsm::crypto::numbers;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::crypto::signed_hash::HashScheme;
use kmu_hsm::fault::Operation;
use kmu_hsm::names::Handle;
use kmu_hsm::{MessageScheme, SignatureScheme};

use super::clusters::{client, request};
use super::error::{Error, Result};
use super::wire::{Decoder, Encoder, malformed};
use crate::pkcs11::mechanisms::{MECHANISMS, Mechanism, SignMethod};

/// The hash functions, in the same order as the Java class `Hash`.
const HASHES: [Hash; 5] = [Hash::Sha1, Hash::Sha224, Hash::Sha256, Hash::Sha384, Hash::Sha512];

/// Reads a hash function by its number, where 0 means none.
pub fn hash(input: &mut Decoder<'_>) -> Result<Option<Hash>> {
    let Some(index) = input.byte()?.checked_sub(1) else { return Ok(None) };
    HASHES.get(usize::from(index)).copied().map(Some).ok_or_else(malformed)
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

/// Reads the key, scheme and data. Schemes are numbered as in the Java class `SignatureScheme`.
fn read(input: &mut Decoder<'_>) -> Result<SignatureCall> {
    let key = input.handle()?;
    let (scheme, hash, salt) = (input.byte()?, hash(input)?, input.length()?);
    let mut data = input.bytes()?.to_vec();
    let scheme = match (scheme, hash) {
        (0, hash) => {
            // If the data is a digest, wrap it in a DigestInfo. Otherwise, it is signed as is.
            if let Some(hash) = hash {
                data = HashScheme::Pkcs1.signed(hash, &data);
            }
            SignatureScheme::Hash(HashScheme::Pkcs1)
        }
        (1, Some(hash)) => SignatureScheme::Hash(HashScheme::Pss(hash, salt)),
        (2, _) => ECDSA,
        (3, _) => SignatureScheme::Message(MessageScheme::Ed25519),
        (4, _) => SignatureScheme::Hash(HashScheme::Ed25519ph),
        (5, _) => SignatureScheme::Message(MessageScheme::MlDsa),
        (6, _) => SignatureScheme::Message(MessageScheme::MlDsaMu),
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
    let client = client(input)?;
    let SignatureCall { key, scheme, hash, data } = read(input)?;
    let signature = client.send(request("Signature", Operation::Use), |admitted| {
        if let (ECDSA, Some(hash)) = (scheme, hash) {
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
    let client = client(input)?;
    let SignatureCall { key, scheme, data, .. } = read(input)?;
    let mut signature = input.bytes()?.to_vec();
    let is_valid = client.send(request("Signature", Operation::Use), |admitted| {
        if scheme == ECDSA {
            let key = admitted.describe_key(key).into_result()?;
            let bits = curve_of(&key).map_or(0, |curve| curve.key_bits);
            match raw_signature(&signature, usize::from(bits).div_ceil(8)) {
                Some(raw) => signature = raw,
                None => return Ok(false),
            }
        }
        let verified = admitted.verify_with(key, scheme, &data, &signature);
        Ok::<_, Error>(verified.into_result()?)
    })?;
    output.byte(is_valid.into());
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
    let client = client(input)?;
    let handle = input.handle()?;
    let scheme = SignatureScheme::Mac(hash(input)?.map_or(MacScheme::Cmac, MacScheme::Hmac));
    let message = input.bytes()?;
    let is_same =
        |row: &&Mechanism| matches!(row.signs, Some(SignMethod::Data(known)) if known == scheme);
    let limit = MECHANISMS.iter().find(is_same).map_or(0, |row| row.limit);
    if message.len() > limit {
        return Err(Error::other(format!("this MAC algorithm accepts at most {limit} bytes")));
    }
    let code = client.send(request("Mac", Operation::Use), |admitted| {
        client.check_hmac_key(&admitted.describe_key(handle).into_result()?)?;
        Ok::<_, Error>(admitted.sign_with(handle, scheme, message).into_result()?)
    })?;
    output.bytes(&code);
    Ok(())
}
