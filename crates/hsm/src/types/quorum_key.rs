//! The public key that verifies a user's quorum approvals.

use crate::crypto::asymmetric::{Algorithm, PublicKey};
use crate::crypto::rsa;

/// The required RSA modulus size. Approval signatures have the same length.
const MODULUS_BITS: u32 = 2048;

/// The length of an approval in bytes: an RSA signature is as long as the modulus.
pub const APPROVAL_LENGTH: usize = MODULUS_BITS as usize / 8;

/// An RSA-2048 public key that verifies a user's approvals of quorum tokens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumKey(Vec<u8>);

/// The error for a public key that isn't RSA-2048, and so can't be a quorum key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("it is not an RSA public key of {MODULUS_BITS} bits")]
pub struct Unsuitable;

impl QuorumKey {
    /// Validates `key` for use as a quorum key.
    ///
    /// # Errors
    /// [`Unsuitable`] if it isn't an RSA-2048 key.
    pub fn new(key: &PublicKey) -> Result<Self, Unsuitable> {
        let is_suitable = key.algorithm == Algorithm::Rsa && key.modulus_bits == MODULUS_BITS;
        if is_suitable { Ok(Self(key.der.clone())) } else { Err(Unsuitable) }
    }

    /// Verifies a PKCS#1 v1.5 signature with SHA-256.
    #[must_use]
    pub fn verifies(&self, message: &[u8], signature: &[u8]) -> bool {
        rsa::verify_sha256(&self.0, message, signature)
    }

    /// Wraps DER that was already validated.
    pub(crate) fn from_checked(der: Vec<u8>) -> Self {
        Self(der)
    }

    /// The SubjectPublicKeyInfo of the key.
    pub(crate) fn der(&self) -> &[u8] {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::asymmetric::PrivateKey;
    use crate::crypto::random;

    fn key_of(bits: usize) -> PublicKey {
        let private = rsa::generate(bits, 65_537, &mut random::from_seed(4, 0)).unwrap();
        PublicKey::from_der(&rsa::public_key_of(&private).unwrap()).unwrap()
    }

    #[test]
    fn only_rsa_2048_keys_are_valid_quorum_keys() {
        assert!(QuorumKey::new(&key_of(2048)).is_ok());
        assert_eq!(QuorumKey::new(&key_of(1024)), Err(Unsuitable));
        let curve = crate::crypto::curve::by_id(2).unwrap();
        let pair = PrivateKey::generate_ec(curve, &mut random::from_seed(4, 0)).unwrap();
        assert_eq!(QuorumKey::new(&pair.public), Err(Unsuitable));
    }
}
