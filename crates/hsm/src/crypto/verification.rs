//! Signature verification.
//!
//! The AWS-LC engine tries AWS-LC first. An RSA signature that AWS-LC doesn't accept is checked
//! again by the portable implementation, which gives the final result and the reason for a failure.

use rsa::traits::PublicKeyParts;
use rsa::{BoxedUint, Pkcs1v15Sign, Pss};
use sha2::digest::{Digest, FixedOutputReset};

use super::asymmetric::PublicKey;
use super::curve::Curve;
use super::engine::Engine;
use super::numbers::{self, Number};
use super::signature::{Mechanism, Scheme, Verdict, padded_length, with_hash};
use super::signed_hash::HashScheme;
use super::{Error, ed25519, fast_rsa};

impl Engine {
    /// Verifies a signature over `message` against a DER SubjectPublicKeyInfo. An ECDSA signature
    /// may be zero-padded up to the curve's maximum signature length ([`padded_length`]).
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if the key is the wrong type for the mechanism.
    pub fn verify(
        self,
        public_key: &[u8],
        mechanism: &Mechanism,
        message: &[u8],
        signature: &[u8],
    ) -> Result<Verdict, Error> {
        let scheme = HashScheme::of(mechanism);
        let hash = scheme.hash(mechanism.hash, message);
        if mechanism.scheme != Scheme::Ecdsa {
            return self.verify_rsa(public_key, scheme, &hash, signature);
        }
        let key = PublicKey::from_der(public_key)?;
        let curve = key.curve().ok_or(Error::InvalidKey)?;
        if curve.is_edwards() {
            let valid = ed25519::verify(&key.modulus, message, signature);
            return Ok(if valid { Verdict::Valid } else { Verdict::Mismatch });
        }
        Ok(match from_der(curve, signature) {
            None => Verdict::Malformed,
            Some([r, s]) if curve.verify(self, &key.modulus, &hash, &r, &s) => Verdict::Valid,
            Some(_) => Verdict::Mismatch,
        })
    }

    /// Verifies a signature over `hash` against a DER SubjectPublicKeyInfo.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if the key is the wrong type for the scheme.
    pub fn verify_hash(
        self,
        public_key: &[u8],
        scheme: HashScheme,
        hash: &[u8],
        signature: &[u8],
    ) -> Result<bool, Error> {
        if matches!(scheme, HashScheme::Pkcs1 | HashScheme::Pss(..)) {
            let verdict = self.verify_rsa(public_key, scheme, hash, signature)?;
            return Ok(verdict == Verdict::Valid);
        }
        let key = PublicKey::from_der(public_key)?;
        let curve = key.curve().ok_or(Error::InvalidKey)?;
        if curve.is_edwards() != (scheme == HashScheme::Ed25519ph) {
            return Err(Error::InvalidKey);
        }
        if curve.is_edwards() {
            return Ok(ed25519::verify_hash(&key.modulus, hash, signature));
        }
        let (r, s) = signature.split_at(signature.len() / 2);
        let length = usize::from(curve.key_bits).div_ceil(8);
        Ok(signature.len() == 2 * length && curve.verify(self, &key.modulus, hash, r, s))
    }

    fn verify_rsa(
        self,
        public_key: &[u8],
        scheme: HashScheme,
        hash: &[u8],
        signature: &[u8],
    ) -> Result<Verdict, Error> {
        if self == Self::AwsLc && fast_rsa::verify(public_key, scheme, hash, signature) {
            return Ok(Verdict::Valid);
        }
        let key = super::rsa::verifying_key(public_key)?;
        let is_pkcs1 = scheme == HashScheme::Pkcs1;
        let verified = match scheme {
            HashScheme::Pss(used, salt) => {
                with_hash!(used, verify_pss(&key, salt, hash, signature))
            }
            _ => key.verify(Pkcs1v15Sign::new_unprefixed(), hash, signature),
        };
        Ok(match verified {
            Ok(()) => Verdict::Valid,
            Err(_) if signature.len() != key.size() => Verdict::WrongLength,
            Err(_) if is_pkcs1 && has_signature_padding(&key, signature) => Verdict::OtherDigest,
            Err(_) => Verdict::Mismatch,
        })
    }
}

fn verify_pss<D: Digest + FixedOutputReset>(
    key: &rsa::PublicKey,
    salt_length: usize,
    hash: &[u8],
    signature: &[u8],
) -> rsa::Result<()> {
    key.verify(Pss::<D>::new_with_salt(salt_length), hash, signature)
}

/// Whether a signature, decrypted with the key, has the padding of RFC 8017 section 9.2: `00 01`,
/// at least eight `ff` bytes, `00`, and any digest.
fn has_signature_padding(key: &rsa::PublicKey, signature: &[u8]) -> bool {
    let Ok(number) = BoxedUint::from_be_slice(signature, key.n_bits_precision()) else {
        return false;
    };
    if number >= *key.n().as_ref() {
        return false;
    }
    let Ok(message) = rsa::hazmat::rsa_encrypt(key, &number) else { return false };
    let message = message.to_be_bytes();
    // The integer is padded to whole limbs, so it may be longer than the modulus.
    let message = &message[message.len().saturating_sub(key.size())..];
    let Some(padded) = message.strip_prefix(&[0, 1]) else { return false };
    let padding = padded.iter().take_while(|byte| **byte == 255).count();
    padding >= 8 && padded.get(padding) == Some(&0)
}

/// Parses r and s from an Ecdsa-Sig-Value (RFC 3279 section 2.2.3). Neither may be longer than the
/// order. Trailing zero padding is allowed up to the curve's maximum signature length.
fn from_der(curve: &Curve, signature: &[u8]) -> Option<[Number; 2]> {
    let (pair, length) = numbers::read_prefix(signature).ok()?;
    let padding = signature.get(length..)?;
    let is_padded = padding.iter().all(|byte| *byte == 0)
        && (padding.is_empty() || signature.len() <= padded_length(curve));
    let length = usize::from(curve.key_bits).div_ceil(8);
    let fits = pair.iter().all(|number| number.len() <= length);
    (is_padded && fits).then_some(pair)
}
