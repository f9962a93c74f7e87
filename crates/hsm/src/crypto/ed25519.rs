//! Ed25519 (RFC 8032), with 32-byte keys and 64-byte signatures. AWS-LC signs messages, and
//! ed25519-dalek provides what AWS-LC lacks: prehashed signing and weak-key detection.

use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use ed25519_dalek::{Signature, SigningKey, VerifyingKey};
use rand_core::CryptoRng;
use sha2::Sha512;
use sha2::digest::{FixedOutput, HashMarker, Output, OutputSizeUser, Update};
use zeroize::Zeroizing;

use super::Error;

/// Generates a private key.
pub fn generate_secret(random: &mut dyn CryptoRng) -> Zeroizing<Vec<u8>> {
    let mut secret = Zeroizing::new(vec![0; ed25519_dalek::SECRET_KEY_LENGTH]);
    random.fill_bytes(&mut secret);
    secret
}

/// Derives the public key from a private key.
pub fn public_key(secret: &[u8]) -> Result<Vec<u8>, Error> {
    Ok(key_pair(secret)?.public_key().as_ref().to_vec())
}

/// Checks that `public` is a valid public key and not a weak (low-order) one, for which anyone can
/// forge signatures.
pub fn check_public(public: &[u8]) -> Result<(), Error> {
    let key = verifying_key(public).ok_or(Error::InvalidPoint)?;
    if key.is_weak() { Err(Error::InvalidPoint) } else { Ok(()) }
}

/// Signs a message directly, without hashing it first.
pub fn sign(secret: &[u8], message: &[u8]) -> Result<Vec<u8>, Error> {
    Ok(key_pair(secret)?.sign(message).as_ref().to_vec())
}

/// Verifies the signature of a message.
pub fn verify(public: &[u8], message: &[u8], signature: &[u8]) -> bool {
    UnparsedPublicKey::new(&ED25519, public).verify(message, signature).is_ok()
}

/// Signs a SHA-512 hash (Ed25519ph). The result differs from a plain Ed25519 signature of the
/// message.
pub fn sign_hash(secret: &[u8], hash: &[u8]) -> Result<Vec<u8>, Error> {
    let hashed = Hashed::new(hash).ok_or(Error::InvalidParameters)?;
    let signature = signing_key(secret)?.sign_prehashed(hashed, None);
    signature.map(|signature| signature.to_bytes().to_vec()).map_err(|_| Error::InvalidSecret)
}

/// Verifies the signature of a SHA-512 hash (Ed25519ph).
pub fn verify_hash(public: &[u8], hash: &[u8], signature: &[u8]) -> bool {
    let Some(key) = verifying_key(public) else { return false };
    let Some(hashed) = Hashed::new(hash) else { return false };
    let Ok(signature) = Signature::from_slice(signature) else { return false };
    key.verify_prehashed_strict(hashed, None, &signature).is_ok()
}

/// Wraps a precomputed digest as a hasher, which is what ed25519-dalek's prehashed API takes.
#[derive(Default)]
struct Hashed(Output<Sha512>);

impl Hashed {
    fn new(hash: &[u8]) -> Option<Self> {
        Output::<Sha512>::try_from(hash).ok().map(Self)
    }
}

impl HashMarker for Hashed {}

impl OutputSizeUser for Hashed {
    type OutputSize = <Sha512 as OutputSizeUser>::OutputSize;
}

impl Update for Hashed {
    fn update(&mut self, _: &[u8]) {}
}

impl FixedOutput for Hashed {
    fn finalize_into(self, output: &mut Output<Self>) {
        *output = self.0;
    }
}

fn key_pair(secret: &[u8]) -> Result<Ed25519KeyPair, Error> {
    Ed25519KeyPair::from_seed_unchecked(secret).map_err(|_| Error::InvalidSecret)
}

fn signing_key(secret: &[u8]) -> Result<SigningKey, Error> {
    secret.try_into().map(SigningKey::from_bytes).map_err(|_| Error::InvalidSecret)
}

fn verifying_key(public: &[u8]) -> Option<VerifyingKey> {
    VerifyingKey::from_bytes(public.try_into().ok()?).ok()
}
