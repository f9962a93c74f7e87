//! Cryptographic algorithms and key encodings. This module works on bytes and knows nothing about
//! users or sessions. Handles appear only as numbers in fake PEM files.

pub mod asymmetric;
#[allow(unsafe_code)]
mod aws_lc_ec;
#[allow(unsafe_code)]
mod aws_lc_rsa;
pub mod bare_rsa;
pub(crate) mod block_stream;
pub mod certificate;
pub mod check_value;
pub mod cipher;
pub mod curve;
pub mod derivation;
#[doc(hidden)]
pub mod diagnosis;
pub mod dsa;
pub mod ec_key;
pub(crate) mod ed25519;
pub mod engine;
pub mod fake_pem;
mod fast_rsa;
pub(crate) mod gcm_stream;
pub mod mac;
pub mod ml_dsa;
pub mod numbers;
#[cfg(test)]
mod openssl_oracle;
pub mod password;
pub mod pbe;
pub mod pem;
mod point_prefix;
pub mod prime;
pub mod random;
pub mod rsa;
pub mod seal;
pub mod signature;
pub mod signed_hash;
pub mod signing_key;
pub mod symmetric;
mod verification;
pub mod wrap;

/// An error from a cryptographic operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A private scalar is zero, not below the group order, or of the wrong length.
    #[error("the private key is not in the range of the curve's order")]
    InvalidSecret,
    /// A public point is malformed, not on its curve, or not of the right order.
    #[error("the public key is not a point of the curve with the right order")]
    InvalidPoint,
    /// The parameters are invalid for the algorithm.
    #[error("no key can have these parameters")]
    InvalidParameters,
    /// The DER isn't a key of the expected kind.
    #[error("the key cannot be read")]
    InvalidKey,
    /// A key of an algorithm that the HSM doesn't support, such as Ed448.
    #[error("the key is neither an RSA, nor a DSA, nor an EC key")]
    UnknownAlgorithm,
    /// An EC key on a curve that the HSM doesn't support.
    #[error("the curve of the key is not supported")]
    UnknownCurve,
    /// The EC key has explicit curve parameters instead of a named curve.
    #[error("the key has explicit curve parameters, where only named curves are supported")]
    ExplicitCurve,
    /// An RSA key with more than two primes.
    #[error("the key has more than two primes")]
    SeveralPrimes,
    /// The private and public keys don't match, or a key's fields contradict each other.
    #[error("the private key and the public key do not belong together")]
    Mismatch,
    /// The PEM input has no complete key or certificate of the expected kind, or is too long.
    #[error("it contains no PEM key of the kind that is needed")]
    NoKey,
    /// The PEM input has more than one key or certificate of the expected kind.
    #[error("there is more than one key in it")]
    SeveralKeys,
    /// The key is password-protected.
    #[error("the key is encrypted with a password")]
    Encrypted,
    /// A symmetric key has the wrong length for its type, or a KDF can't derive that length.
    #[error(
        "AES keys have 16, 24 or 32 bytes, 3DES keys 24, RC4 keys 1 to 256, and generic secrets 1 \
         to 3584"
    )]
    KeyLength,
    /// The iteration count of a password-based key is out of range.
    #[error("the iteration count is out of range")]
    Iterations,
    /// The wrapping or encryption key is malformed, or of the wrong type or length for the
    /// mechanism.
    #[error("the wrapping key does not suit the mechanism")]
    WrappingKey,
    /// The mechanism doesn't accept this initialization vector or tag length.
    #[error("the parameters do not suit the mechanism")]
    WrapParameters,
    /// The key to wrap or the data to encrypt has an unsupported length. The supported lengths
    /// depend on the mechanism and on the wrapping or encryption key.
    #[error("the mechanism cannot wrap a key of this length")]
    PlaintextLength,
    /// A wrapped key or ciphertext was modified, truncated, or created with a different key,
    /// mechanism or parameters. The error doesn't say which, so that it can't serve as an oracle.
    #[error("the wrapped key does not open with this wrapping key")]
    Unwrap,
    /// A value can't be encoded. For example, it is too long for DER, or a name is invalid.
    #[error("the key cannot be encoded")]
    Encoding,
}
