//! RSA signatures with AWS-LC, which doesn't support SHA-1 or keys shorter than 2048 bits.

use aws_lc_rs::digest::Digest;
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::{
    RsaKeyPair, RsaParameters, RsaPssSaltLength, RsaSignatureEncoding, RsaSignaturePadding,
    UnparsedPublicKey,
};

use super::signed_hash::{HashScheme, parse_digest_info};

/// Signs the result of [`HashScheme::hash`]. Returns `None` if AWS-LC doesn't support the scheme.
pub(super) fn sign(key: &RsaKeyPair, scheme: HashScheme, hash: &[u8]) -> Option<Vec<u8>> {
    let SignatureInput { padding, salt, digest } = signature_input(scheme, hash)?;
    let encoding = RsaSignatureEncoding::get(padding, digest.algorithm())?;

    let mut signature = vec![0; key.public_modulus_len()];
    key.sign_digest(&encoding.copy_with_pss_salt_length(salt), &digest, &mut signature).ok()?;
    Some(signature)
}

/// Verifies a signature over `hash` against a DER SubjectPublicKeyInfo. Also returns false in the
/// cases that AWS-LC doesn't support: SHA-1, short keys, and a PSS salt length other than the hash
/// length.
pub(super) fn verify(public_key: &[u8], scheme: HashScheme, hash: &[u8], signature: &[u8]) -> bool {
    let Some(input) = signature_input(scheme, hash) else { return false };
    if !matches!(input.salt, RsaPssSaltLength::Digest) {
        return false;
    }

    let algorithm = input.digest.algorithm();
    // `Rsa2048` is the minimum key size here.
    let Some(parameters) = RsaParameters::get(input.padding, algorithm, KeySize::Rsa2048) else {
        return false;
    };
    let key = UnparsedPublicKey::new(parameters, public_key);
    key.verify_digest(&input.digest, signature).is_ok()
}

/// What to sign or verify, in AWS-LC's types.
struct SignatureInput {
    padding: RsaSignaturePadding,
    /// The PSS salt length. It is always `Digest` for PKCS#1 v1.5, which has no salt.
    salt: RsaPssSaltLength,
    digest: Digest,
}

/// Converts `scheme` and `hash` to AWS-LC's padding mode, PSS salt length and digest.
fn signature_input(scheme: HashScheme, hash: &[u8]) -> Option<SignatureInput> {
    match scheme {
        HashScheme::Pkcs1 => {
            let (algorithm, bare_hash) = parse_digest_info(hash)?;
            let digest = Digest::import_less_safe(bare_hash, algorithm.function()).ok()?;
            // A placeholder, because PKCS#1 v1.5 has no salt.
            let salt = RsaPssSaltLength::Digest;
            Some(SignatureInput { padding: RsaSignaturePadding::PKCS1, salt, digest })
        }
        HashScheme::Pss(algorithm, salt_length) => {
            let digest = Digest::import_less_safe(hash, algorithm.function()).ok()?;
            let salt = if salt_length == hash.len() {
                RsaPssSaltLength::Digest
            } else {
                RsaPssSaltLength::Custom(u16::try_from(salt_length).ok()?)
            };
            Some(SignatureInput { padding: RsaSignaturePadding::PSS, salt, digest })
        }
        HashScheme::Ecdsa | HashScheme::Ed25519ph => None,
    }
}
