//! Hash functions and the signature mechanisms of the `sign` and `verify` commands.

use aws_lc_rs::digest;
use rand_core::CryptoRng;

use super::Error;
use super::asymmetric::Algorithm;
use super::curve::Curve;
use super::engine::Engine;
use super::numbers;

/// A SHA-1 or SHA-2 hash function (FIPS 180-4).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hash {
    /// SHA-1, with a 20-byte digest.
    Sha1,
    /// SHA-224, with a 28-byte digest.
    Sha224,
    /// SHA-256, with a 32-byte digest.
    Sha256,
    /// SHA-384, with a 48-byte digest.
    Sha384,
    /// SHA-512, with a 64-byte digest.
    Sha512,
}

impl Hash {
    /// Returns the corresponding AWS-LC digest algorithm.
    pub(super) fn function(self) -> &'static digest::Algorithm {
        match self {
            Self::Sha1 => &digest::SHA1_FOR_LEGACY_USE_ONLY,
            Self::Sha224 => &digest::SHA224,
            Self::Sha256 => &digest::SHA256,
            Self::Sha384 => &digest::SHA384,
            Self::Sha512 => &digest::SHA512,
        }
    }

    /// Starts an incremental hash.
    #[must_use]
    pub fn begin(self) -> Hasher {
        Hasher(digest::Context::new(self.function()))
    }

    /// Hashes `message` in one step.
    #[must_use]
    pub fn of(self, message: &[u8]) -> Vec<u8> {
        digest::digest(self.function(), message).as_ref().to_vec()
    }

    /// The digest length in bytes.
    #[must_use]
    pub fn length(self) -> usize {
        self.function().output_len()
    }

    /// Whether this hash function has a lower security strength than an ECDSA key on `curve` (SP
    /// 800-57 part 1, tables 2 and 3). FIPS 186-5 forbids that combination.
    #[must_use]
    pub fn is_weaker_than(self, curve: &Curve) -> bool {
        security_strength(8 * self.length()) < security_strength(curve.key_bits.into())
    }

    /// The maximum PSS salt length in bytes for this hash function and `modulus` (RFC 8017, section
    /// 9.1.1).
    #[must_use]
    pub fn longest_salt(self, modulus: &[u8]) -> usize {
        // The encoded message is one bit shorter than the modulus.
        let length = numbers::bits(modulus).saturating_sub(1).div_ceil(8) as usize;
        length.saturating_sub(self.length() + 2)
    }
}

/// The security strength, in bits, of a digest or an EC key that is `bits` long.
fn security_strength(bits: usize) -> usize {
    match bits {
        512.. => 256,
        384.. => 192,
        256.. => 128,
        224.. => 112,
        _ => 80,
    }
}

/// Hashes a message in parts.
#[derive(Clone)]
pub struct Hasher(digest::Context);

impl Hasher {
    /// Adds the next part of the message.
    pub fn update(&mut self, part: &[u8]) {
        self.0.update(part);
    }

    /// Returns the digest.
    #[must_use]
    pub fn finish(self) -> Vec<u8> {
        self.0.finish().as_ref().to_vec()
    }
}

/// A signature scheme.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scheme {
    /// RSASSA-PKCS1-v1_5, RFC 8017 section 8.2.
    Pkcs1,
    /// RSASSA-PSS, RFC 8017 section 8.1, with a salt as long as the hash.
    Pss,
    /// ECDSA, FIPS 186-4 section 6.
    Ecdsa,
}

/// A signature mechanism for the `sign` and `verify` commands.
#[derive(Debug, PartialEq, Eq)]
pub struct Mechanism {
    /// The value of the `-m` option that selects this mechanism.
    pub number: u32,
    /// The mechanism's name in the client, such as `SHA256_RSA_PKCS`.
    pub name: &'static str,
    /// The function that hashes the message before it is signed.
    pub hash: Hash,
    /// How the digest is signed, which also determines the required key type.
    pub scheme: Scheme,
}

const fn row(number: u32, name: &'static str, hash: Hash, scheme: Scheme) -> Mechanism {
    Mechanism { number, name, hash, scheme }
}

/// All mechanisms, sorted by number.
pub static MECHANISMS: [Mechanism; 15] = [
    row(0, "SHA1_RSA_PKCS", Hash::Sha1, Scheme::Pkcs1),
    row(1, "SHA256_RSA_PKCS", Hash::Sha256, Scheme::Pkcs1),
    row(2, "SHA384_RSA_PKCS", Hash::Sha384, Scheme::Pkcs1),
    row(3, "SHA512_RSA_PKCS", Hash::Sha512, Scheme::Pkcs1),
    row(4, "SHA224_RSA_PKCS", Hash::Sha224, Scheme::Pkcs1),
    row(5, "SHA1_RSA_PKCS_PSS", Hash::Sha1, Scheme::Pss),
    row(6, "SHA256_RSA_PKCS_PSS", Hash::Sha256, Scheme::Pss),
    row(7, "SHA384_RSA_PKCS_PSS", Hash::Sha384, Scheme::Pss),
    row(8, "SHA512_RSA_PKCS_PSS", Hash::Sha512, Scheme::Pss),
    row(9, "SHA224_RSA_PKCS_PSS", Hash::Sha224, Scheme::Pss),
    row(15, "ECDSA_SHA1", Hash::Sha1, Scheme::Ecdsa),
    row(16, "ECDSA_SHA224", Hash::Sha224, Scheme::Ecdsa),
    row(17, "ECDSA_SHA256", Hash::Sha256, Scheme::Ecdsa),
    row(18, "ECDSA_SHA384", Hash::Sha384, Scheme::Ecdsa),
    row(19, "ECDSA_SHA512", Hash::Sha512, Scheme::Ecdsa),
];

impl Mechanism {
    /// Looks up a signature mechanism by its `-m` option value.
    #[must_use]
    pub fn from_number(number: u32) -> Option<&'static Self> {
        MECHANISMS.iter().find(|mechanism| mechanism.number == number)
    }

    /// Whether keys of this algorithm can use the mechanism.
    #[must_use]
    pub fn fits(&self, algorithm: Algorithm) -> bool {
        match self.scheme {
            Scheme::Pkcs1 | Scheme::Pss => algorithm == Algorithm::Rsa,
            Scheme::Ecdsa => algorithm == Algorithm::Ec,
        }
    }
}

/// The result of verifying a signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The signature is valid.
    Valid,
    /// The RSA signature isn't as long as the modulus.
    WrongLength,
    /// The signature has valid PKCS#1 v1.5 padding for this key, but covers a different message or
    /// uses a different hash function.
    OtherDigest,
    /// The ECDSA signature is badly encoded or padded. It must be a DER sequence of two integers,
    /// each at most as long as the curve's order.
    Malformed,
    /// The signature is well-formed, but doesn't match the message and the key.
    Mismatch,
}

/// Calls `$function::<D>`, where `D` is the RustCrypto digest type that corresponds to `$hash`.
macro_rules! with_hash {
    ($hash:expr, $function:ident ( $($argument:expr),* )) => {
        match $hash {
            $crate::crypto::signature::Hash::Sha1 => $function::<sha1::Sha1>($($argument),*),
            $crate::crypto::signature::Hash::Sha224 => $function::<sha2::Sha224>($($argument),*),
            $crate::crypto::signature::Hash::Sha256 => $function::<sha2::Sha256>($($argument),*),
            $crate::crypto::signature::Hash::Sha384 => $function::<sha2::Sha384>($($argument),*),
            $crate::crypto::signature::Hash::Sha512 => $function::<sha2::Sha512>($($argument),*),
        }
    };
}

pub(super) use with_hash;

/// The `genECCKeyPair -i` ID of sect233k1.
const SECT233K1: u8 = 5;

/// Signs a message with a PKCS#8 key, as [`SigningKey::sign`](super::signing_key::SigningKey::sign)
/// does. All random numbers come from `random`.
///
/// # Errors
/// [`Error::InvalidKey`] if the key is the wrong type for the mechanism.
pub fn sign(
    private_key: &[u8],
    mechanism: &Mechanism,
    message: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    Engine::Portable.open(private_key)?.sign(mechanism, message, random)
}

/// Verifies a signature over `message` against a DER SubjectPublicKeyInfo, like [`Engine::verify`].
///
/// # Errors
/// [`Error::InvalidKey`] if the key is the wrong type for the mechanism.
pub fn verify(
    public_key: &[u8],
    mechanism: &Mechanism,
    message: &[u8],
    signature: &[u8],
) -> Result<Verdict, Error> {
    Engine::AwsLc.verify(public_key, mechanism, message, signature)
}

/// The maximum length of a DER-encoded ECDSA signature on `curve`. It assumes that r and s are as
/// long as the order, plus a leading zero byte if their top bit can be set.
///
/// On sect233k1, r and s count as 231 bits, because the order is so close to 2^231 (SEC 2, section
/// 3.3.1) that larger values never occur in practice.
#[must_use]
pub fn padded_length(curve: &Curve) -> usize {
    let bits = if curve.id == SECT233K1 { 231 } else { usize::from(curve.key_bits) };
    let value_length = bits / 8 + 1;
    // Each of the two INTEGERs starts with a tag byte and a length byte.
    let content_length = 2 * (2 + value_length);

    // In DER, a SEQUENCE with 128 or more bytes of content needs a second length byte.
    let header_length = if content_length < 128 { 2 } else { 3 };
    header_length + content_length
}
