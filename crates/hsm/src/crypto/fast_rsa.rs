//! RSA signatures with AWS-LC, which doesn't support SHA-1 or keys shorter than 2048 bits.

use aws_lc_rs::digest::Digest;
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::{
    RsaKeyPair, RsaParameters, RsaPssSaltLength, RsaSignatureEncoding, RsaSignaturePadding,
    UnparsedPublicKey,
};

use super::signed_hash::{HashScheme, in_digest_info};

/// Signs the result of [`HashScheme::hash`]. Returns `None` if AWS-LC doesn't support the scheme.
pub(super) fn sign(key: &RsaKeyPair, scheme: HashScheme, hash: &[u8]) -> Option<Vec<u8>> {
    let (padding, salt, digest) = rsa_padding(scheme, hash)?;
    let encoding = RsaSignatureEncoding::get(padding, digest.algorithm())?;
    let mut signature = vec![0; key.public_modulus_len()];
    key.sign_digest(&encoding.copy_with_pss_salt_length(salt), &digest, &mut signature).ok()?;
    Some(signature)
}

/// Verifies a signature over `hash` against a DER SubjectPublicKeyInfo. Also returns false in the
/// cases that AWS-LC doesn't support: SHA-1, short keys, and a PSS salt length other than the hash
/// length.
pub(super) fn verify(public_key: &[u8], scheme: HashScheme, hash: &[u8], signature: &[u8]) -> bool {
    let Some((padding, RsaPssSaltLength::Digest, digest)) = rsa_padding(scheme, hash) else {
        return false;
    };
    RsaParameters::get(padding, digest.algorithm(), KeySize::Rsa2048).is_some_and(|parameters| {
        let key = UnparsedPublicKey::new(parameters, public_key);
        key.verify_digest(&digest, signature).is_ok()
    })
}

/// Converts `scheme` and `hash` to AWS-LC's padding mode, PSS salt length and digest.
fn rsa_padding(
    scheme: HashScheme,
    hash: &[u8],
) -> Option<(RsaSignaturePadding, RsaPssSaltLength, Digest)> {
    let (padding, salt, (used, hash)) = match scheme {
        HashScheme::Pkcs1 => {
            (RsaSignaturePadding::PKCS1, RsaPssSaltLength::Digest, in_digest_info(hash)?)
        }
        HashScheme::Pss(used, salt) if salt == hash.len() => {
            (RsaSignaturePadding::PSS, RsaPssSaltLength::Digest, (used, hash))
        }
        HashScheme::Pss(used, salt) => {
            let salt = RsaPssSaltLength::Custom(u16::try_from(salt).ok()?);
            (RsaSignaturePadding::PSS, salt, (used, hash))
        }
        HashScheme::Ecdsa | HashScheme::Ed25519ph => return None,
    };
    Some((padding, salt, Digest::import_less_safe(hash, used.function()).ok()?))
}
