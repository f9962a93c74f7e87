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
        // An EC key stores its public point in `modulus`.
        let point = &key.modulus;
        if curve.is_edwards() {
            // Ed25519 signs the message itself, whichever ECDSA mechanism was chosen.
            let is_valid = ed25519::verify(point, message, signature);
            return Ok(if is_valid { Verdict::Valid } else { Verdict::Mismatch });
        }

        let Some([r, s]) = parse_ecdsa_signature(curve, signature) else {
            return Ok(Verdict::Malformed);
        };
        let is_valid = curve.verify(self, point, &hash, &r, &s);
        Ok(if is_valid { Verdict::Valid } else { Verdict::Mismatch })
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
        // An EC key stores its public point in `modulus`.
        let point = &key.modulus;

        match scheme {
            HashScheme::Ed25519ph if curve.is_edwards() => {
                Ok(ed25519::verify_hash(point, hash, signature))
            }
            HashScheme::Ecdsa if !curve.is_edwards() => {
                Ok(self.verify_raw_ecdsa(curve, point, hash, signature))
            }
            _ => Err(Error::InvalidKey),
        }
    }

    /// Verifies an ECDSA signature that consists of r followed by s.
    fn verify_raw_ecdsa(self, curve: &Curve, point: &[u8], hash: &[u8], signature: &[u8]) -> bool {
        if signature.len() != 2 * curve.scalar_length() {
            return false;
        }
        let (r, s) = signature.split_at(curve.scalar_length());
        curve.verify(self, point, hash, r, s)
    }

    /// Verifies an RSA signature. If AWS-LC doesn't accept it, the portable implementation checks
    /// it again, because that one supports more keys and can tell why a signature is invalid.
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
        let result = match scheme {
            HashScheme::Pss(algorithm, salt_length) => {
                with_hash!(algorithm, verify_pss(&key, salt_length, hash, signature))
            }
            _ => key.verify(Pkcs1v15Sign::new_unprefixed(), hash, signature),
        };

        if result.is_ok() {
            Ok(Verdict::Valid)
        } else if signature.len() != key.size() {
            Ok(Verdict::WrongLength)
        } else if scheme == HashScheme::Pkcs1 && has_signature_padding(&key, signature) {
            Ok(Verdict::OtherDigest)
        } else {
            Ok(Verdict::Mismatch)
        }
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
    let Some(message) = recover_message(key, signature) else { return false };
    let Some(rest) = message.strip_prefix(&[0x00, 0x01]) else { return false };
    let padding_length = rest.iter().take_while(|byte| **byte == 0xff).count();
    padding_length >= 8 && rest.get(padding_length) == Some(&0x00)
}

/// Recovers the padded message from a signature. Returns `None` if the signature is out of range.
fn recover_message(key: &rsa::PublicKey, signature: &[u8]) -> Option<Vec<u8>> {
    let number = BoxedUint::from_be_slice(signature, key.n_bits_precision()).ok()?;
    if number >= *key.n().as_ref() {
        return None;
    }

    // `rsa_encrypt` is the raw public key operation, which also reverses signing.
    let bytes = rsa::hazmat::rsa_encrypt(key, &number).ok()?.to_be_bytes();
    // The integer is padded to whole limbs, so it may be longer than the modulus.
    let excess_length = bytes.len().saturating_sub(key.size());
    Some(bytes[excess_length..].to_vec())
}

/// Parses r and s from an Ecdsa-Sig-Value (RFC 3279 section 2.2.3). Neither may be longer than the
/// order. Trailing zero padding is allowed up to the curve's maximum signature length.
fn parse_ecdsa_signature(curve: &Curve, signature: &[u8]) -> Option<[Number; 2]> {
    let ([r, s], der_length) = numbers::read_prefix(signature).ok()?;
    if r.len() > curve.scalar_length() || s.len() > curve.scalar_length() {
        return None;
    }

    let padding = signature.get(der_length..)?;
    if padding.iter().any(|byte| *byte != 0) {
        return None;
    }
    if !padding.is_empty() && signature.len() > padded_length(curve) {
        return None;
    }

    Some([r, s])
}
