//! Signatures over a precomputed hash, as PKCS#11 defines them: the mechanism doesn't determine the
//! hash function, and an ECDSA signature is the concatenation of r and s.

use rand_core::CryptoRng;
use rsa::Pkcs1v15Sign;
use sha2::digest::Digest;
use sha2::digest::const_oid::AssociatedOid;

use super::Error;
use super::engine::Engine;
use super::signature::{Hash, Mechanism, Scheme, with_hash};

/// A signature scheme whose input is a precomputed hash instead of the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HashScheme {
    /// RSASSA-PKCS1-v1_5, whose input is a DigestInfo.
    Pkcs1,
    /// RSASSA-PSS with a salt of this many bytes.
    Pss(Hash, usize),
    /// ECDSA, with the signature encoded as `r || s`.
    Ecdsa,
    /// Ed25519ph (RFC 8032 section 5.1), for a SHA-512 hash.
    Ed25519ph,
}

impl HashScheme {
    pub(super) fn of(mechanism: &Mechanism) -> Self {
        match mechanism.scheme {
            Scheme::Pkcs1 => Self::Pkcs1,
            Scheme::Pss => Self::Pss(mechanism.hash, mechanism.hash.length()),
            Scheme::Ecdsa => Self::Ecdsa,
        }
    }

    /// Hashes `message`, and returns the input for the signature operation.
    #[must_use]
    pub fn hash(self, hash: Hash, message: &[u8]) -> Vec<u8> {
        self.signed(hash, &hash.of(message))
    }

    /// Returns the signature input for `digest`: a DigestInfo for PKCS#1 v1.5, otherwise the digest
    /// itself.
    #[must_use]
    pub fn signed(self, hash: Hash, digest: &[u8]) -> Vec<u8> {
        let mut signed = match self {
            Self::Pkcs1 => with_hash!(hash, digest_info_prefix()).into_vec(),
            _ => Vec::new(),
        };
        signed.extend(digest);
        signed
    }
}

/// Parses a DigestInfo into its hash function and digest.
pub(super) fn parse_digest_info(info: &[u8]) -> Option<(Hash, &[u8])> {
    for hash in [Hash::Sha256, Hash::Sha384, Hash::Sha512, Hash::Sha224, Hash::Sha1] {
        let prefix = with_hash!(hash, digest_info_prefix());
        if let Some(digest) = info.strip_prefix(&*prefix)
            && digest.len() == hash.length()
        {
            return Some((hash, digest));
        }
    }
    None
}

/// The bytes before the hash in a DigestInfo (RFC 8017 section 9.2).
fn digest_info_prefix<D: Digest + AssociatedOid>() -> Box<[u8]> {
    Pkcs1v15Sign::new::<D>().prefix
}

/// Signs a hash with a PKCS#8 key. All random numbers come from `random`.
///
/// # Errors
/// [`Error::InvalidKey`] if the key is the wrong type for the scheme, or can't sign this hash. For
/// an Ed25519 key, `Error::InvalidSecret` if the scheme is ECDSA, and `Error::InvalidParameters` if
/// the hash isn't 64 bytes long.
pub fn sign(
    private_key: &[u8],
    scheme: HashScheme,
    hash: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    Engine::Portable.open(private_key)?.sign_hash(scheme, hash, random)
}

/// Verifies a signature over `hash` against a DER SubjectPublicKeyInfo.
///
/// # Errors
/// [`Error::InvalidKey`] if the key is the wrong type for the scheme.
pub fn verify(
    public_key: &[u8],
    scheme: HashScheme,
    hash: &[u8],
    signature: &[u8],
) -> Result<bool, Error> {
    Engine::AwsLc.verify_hash(public_key, scheme, hash, signature)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::ed25519;
    use crate::test_support::hex;

    #[test]
    fn ed25519ph_matches_rfc_8032_test_vector() {
        // The test vector from RFC 8032 section 7.3.
        let secret = hex("833fe62409237b9d62ec77587520911e9a759cec1d19755b7da901b96dca3d42");
        let public = hex("ec172b93ad5e563bf4932c70e1245034c35467ef2efd4d64ebf819683467e2bf");
        let signature = hex("98a70222f0b8121aa9d30f813d683f809e462b469c7ff87639499bb94e6dae41\
             31f85042463c2a355a2003d062adf5aaa10b8c61e636062aaad11c2a26083406");
        let hash = HashScheme::Ed25519ph.hash(Hash::Sha512, b"abc");
        assert_eq!(ed25519::public_key(&secret).unwrap(), public);
        assert_eq!(ed25519::sign_hash(&secret, &hash).unwrap(), signature);
        assert!(ed25519::verify_hash(&public, &hash, &signature));
        assert!(!ed25519::verify_hash(&public, &hash[1..], &signature));
        assert!(!ed25519::verify(&public, b"abc", &signature));
    }
}
