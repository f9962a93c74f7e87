//! RSA keys (RFC 8017): generation, DER encoding and components, plus PKCS#1 v1.5 signatures with
//! SHA-256.

use aws_lc_rs::encoding::{AsDer, Pkcs8V1Der};
use aws_lc_rs::rsa::KeySize;
use aws_lc_rs::signature::RsaKeyPair;
use crypto_primes::{Flavor, is_prime};
use der::asn1::ObjectIdentifier;
use der::{AnyRef, Decode, Reader};
use pkcs8::{DecodePrivateKey, EncodePrivateKey, PrivateKeyInfoRef};
use rand_core::CryptoRng;
use rsa::pkcs1::{DecodeRsaPrivateKey, EncodeRsaPrivateKey};
use rsa::traits::PrivateKeyParts;
use rsa::{BoxedUint, PrivateKey, PublicKey};
use sha2::Sha256;
use spki::{DecodePublicKey, EncodePublicKey, SubjectPublicKeyInfoRef};
use zeroize::Zeroizing;

use super::{Error, numbers};

/// rsaEncryption, RFC 8017 appendix A.1.
pub(super) const RSA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.1");

/// The maximum length of a modulus in bits.
pub const MAX_MODULUS_BITS: usize = 4096;

/// The smallest modulus size that [`generate_weak`] accepts, in bits.
pub(crate) const MIN_WEAK_MODULUS_BITS: usize = 512;

/// The number of integers in a two-prime PKCS#1 RSAPrivateKey: the version, the modulus, both
/// exponents, both primes, both CRT exponents, and the CRT coefficient.
pub(super) const PKCS1_FIELDS: usize = 9;

/// The version of a PKCS#1 RSAPrivateKey with more than two primes.
const MULTI_PRIME_VERSION: u8 = 1;

/// Generates a two-prime key with a `bits`-bit modulus and the given public exponent. Returns it as
/// PKCS#8 DER.
///
/// # Errors
/// [`Error::InvalidParameters`] for a length outside 1024 to 4096 bits or an
/// exponent that is even or too small.
pub fn generate(
    bits: usize,
    exponent: u64,
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    if bits < PublicKey::MIN_SIZE {
        return Err(Error::InvalidParameters);
    }
    generate_weak(bits, exponent, random)
}

/// Like [`generate`], but allows moduli as short as 512 bits. Keys below 1024 bits can't encrypt
/// or wrap.
pub(super) fn generate_weak(
    bits: usize,
    exponent: u64,
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let is_valid_size = (MIN_WEAK_MODULUS_BITS..=MAX_MODULUS_BITS).contains(&bits);
    let is_valid_exponent = exponent >= 3 && !exponent.is_multiple_of(2);
    if !is_valid_size || !is_valid_exponent {
        return Err(Error::InvalidParameters);
    }

    let key = PrivateKey::new_with_exp_unchecked(random, bits, BoxedUint::from(exponent))
        .map_err(|_| Error::InvalidParameters)?;
    let document = key.to_pkcs8_der().map_err(|_| Error::Encoding)?;
    Ok(Zeroizing::new(document.as_bytes().to_vec()))
}

/// Converts a PKCS#1 key (RSAPrivateKey) to PKCS#8. Every component is validated: the factors must
/// be prime, and the exponents and the CRT coefficient must be consistent with them.
///
/// # Errors
/// [`Error::SeveralPrimes`] for a key with more than two primes, [`Error::InvalidKey`] if it isn't
/// an RSA key of 1024 to 4096 bits, or its numbers contradict each other.
pub fn from_pkcs1(private_key: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
    let Ok(fields) = numbers::read::<PKCS1_FIELDS>(private_key) else {
        // A multi-prime key ends up here, because it has an extra field.
        return match version(private_key) {
            Ok(MULTI_PRIME_VERSION) => Err(Error::SeveralPrimes),
            _ => Err(Error::InvalidKey),
        };
    };

    // Check the size first, because the `rsa` crate would process arbitrarily large integers.
    let [_version, modulus, ..] = &fields;
    check_modulus(modulus)?;
    let key = PrivateKey::from_pkcs1_der(private_key).map_err(|_| Error::InvalidKey)?;
    check_primes_and_fields(&key, &fields)?;

    let document = key.to_pkcs8_der().map_err(|_| Error::Encoding)?;
    Ok(Zeroizing::new(document.as_bytes().to_vec()))
}

/// Checks that the factors of `key` are prime, and that the `fields` it was parsed from agree.
fn check_primes_and_fields(
    key: &PrivateKey,
    fields: &[numbers::Number; PKCS1_FIELDS],
) -> Result<(), Error> {
    if !key.primes().iter().all(|prime| is_prime(Flavor::Any, prime.as_ref())) {
        return Err(Error::InvalidKey);
    }

    // The `rsa` crate recomputes the CRT values, so encoding the key again exposes any wrong ones.
    let encoded = key.to_pkcs1_der().map_err(|_| Error::Encoding)?;
    let computed_fields =
        numbers::read::<PKCS1_FIELDS>(encoded.as_bytes()).map_err(|_| Error::InvalidKey)?;
    if computed_fields != *fields {
        return Err(Error::InvalidKey);
    }
    Ok(())
}

/// Builds a PKCS#8 key from its big-endian components, recovering the primes if they are missing.
/// `crt_values` holds the optional CRT exponents and coefficient.
///
/// # Errors
/// [`Error::InvalidKey`] if the result isn't an RSA key of 1024 to 4096 bits, and
/// [`Error::Mismatch`] if `crt_values` is inconsistent with the key.
pub fn private_key_from(
    modulus: &[u8],
    public_exponent: &[u8],
    private_exponent: &[u8],
    primes: &[&[u8]],
    crt_values: [Option<&[u8]>; 3],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    check_modulus(strip_leading_zeros(modulus))?;

    let number = BoxedUint::from_be_slice_vartime;
    let primes = primes.iter().map(|prime| number(prime)).collect();
    let key = PrivateKey::from_components(
        number(modulus),
        number(public_exponent),
        number(private_exponent),
        primes,
    )
    .map_err(|_| Error::InvalidKey)?;
    let pkcs1 = key.to_pkcs1_der().map_err(|_| Error::Encoding)?;

    check_crt_values(pkcs1.as_bytes(), crt_values)?;
    from_pkcs1(pkcs1.as_bytes())
}

/// Checks that a PKCS#1 key has the CRT exponents and coefficient in `expected_values`. A value of
/// `None` isn't checked.
fn check_crt_values(pkcs1: &[u8], expected_values: [Option<&[u8]>; 3]) -> Result<(), Error> {
    let [.., exponent_1, exponent_2, coefficient] =
        numbers::read::<PKCS1_FIELDS>(pkcs1).map_err(|_| Error::Encoding)?;
    let actual_values = [exponent_1, exponent_2, coefficient];

    for (expected, actual) in expected_values.into_iter().zip(actual_values) {
        if let Some(expected) = expected
            && strip_leading_zeros(expected) != actual.as_slice()
        {
            return Err(Error::Mismatch);
        }
    }
    Ok(())
}

/// The private components of a PKCS#8 key in PKCS#1 order: the private exponent, both primes, both
/// CRT exponents, and the CRT coefficient.
pub(crate) fn secret_numbers(private_key: &[u8]) -> Result<[numbers::Number; 6], Error> {
    let info = PrivateKeyInfoRef::from_der(private_key).map_err(|_| Error::InvalidKey)?;
    let fields = numbers::read::<PKCS1_FIELDS>(info.private_key.as_bytes())
        .map_err(|_| Error::InvalidKey)?;
    let [_version, _modulus, _exponent, secret @ ..] = fields;
    Ok(secret)
}

/// Parses a SubjectPublicKeyInfo for verifying signatures. The modulus can be as short as 512 bits,
/// so that keys from [`generate_weak`] work.
pub(super) fn verifying_key(public_key: &[u8]) -> Result<PublicKey, Error> {
    if let Ok(key) = PublicKey::from_public_key_der(public_key) {
        return Ok(key);
    }
    weak_verifying_key(public_key).ok_or(Error::InvalidKey)
}

/// Parses a SubjectPublicKeyInfo whose modulus is too short for the `rsa` crate's own parser.
fn weak_verifying_key(public_key: &[u8]) -> Option<PublicKey> {
    let info = SubjectPublicKeyInfoRef::from_der(public_key).ok()?;
    info.algorithm.assert_algorithm_oid(RSA).ok()?;
    let [modulus, exponent] = numbers::read(info.subject_public_key.as_bytes()?).ok()?;

    let number = BoxedUint::from_be_slice_vartime;
    let sizes = MIN_WEAK_MODULUS_BITS..=PublicKey::MIN_SIZE;
    PublicKey::new_with_size_limits(number(&modulus), number(&exponent), sizes).ok()
}

/// Reads a PKCS#1 key's version field: 0 for two-prime keys, 1 for multi-prime keys.
fn version(private_key: &[u8]) -> der::Result<u8> {
    AnyRef::from_der(private_key)?.sequence(|sequence| {
        let version = u8::decode(sequence)?;
        sequence.drain(sequence.remaining_len())?;
        Ok(version)
    })
}

/// Strips leading zero bytes from a big-endian integer.
pub(super) fn strip_leading_zeros(number: &[u8]) -> &[u8] {
    let zeros = number.iter().take_while(|byte| **byte == 0).count();
    &number[zeros..]
}

fn check_modulus(modulus: &[u8]) -> Result<(), Error> {
    let bits = usize::try_from(numbers::bits(modulus)).unwrap_or(usize::MAX);
    let allowed = PublicKey::MIN_SIZE..=MAX_MODULUS_BITS;
    if allowed.contains(&bits) { Ok(()) } else { Err(Error::InvalidKey) }
}

/// Extracts the public key from a PKCS#8 key, as a DER SubjectPublicKeyInfo.
///
/// # Errors
/// [`Error::InvalidKey`] if the DER isn't an RSA private key.
pub fn public_key_of(private_key: &[u8]) -> Result<Vec<u8>, Error> {
    let public = private(private_key)?.to_public_key();
    Ok(public.to_public_key_der().map_err(|_| Error::Encoding)?.into_vec())
}

/// Builds a DER SubjectPublicKeyInfo from a modulus and an exponent, both big endian.
///
/// # Errors
/// [`Error::InvalidKey`] if the result isn't an RSA key of 1024 to 4096 bits.
pub fn public_key_from(modulus: &[u8], exponent: &[u8]) -> Result<Vec<u8>, Error> {
    check_modulus(strip_leading_zeros(modulus))?;

    let number = BoxedUint::from_be_slice_vartime;
    let public =
        PublicKey::new_with_size_limits(number(modulus), number(exponent), 1024..=MAX_MODULUS_BITS)
            .map_err(|_| Error::InvalidKey)?;
    Ok(public.to_public_key_der().map_err(|_| Error::Encoding)?.into_vec())
}

/// Parses a PKCS#1 RSAPublicKey into its modulus and public exponent, both big-endian without
/// leading zeros.
///
/// # Errors
/// [`Error::InvalidKey`] if the DER isn't an RSA public key of 1024 to 4096 bits.
pub fn components(public_key: &[u8]) -> Result<(Vec<u8>, Vec<u8>), Error> {
    let [modulus, exponent] = numbers::read(public_key).map_err(|_| Error::InvalidKey)?;
    public_key_from(&modulus, &exponent)?;
    Ok((modulus.to_vec(), exponent.to_vec()))
}

/// Signs a message with PKCS#1 v1.5 and SHA-256. The signature is as long as the modulus.
///
/// # Errors
/// [`Error::InvalidKey`] if the DER isn't an RSA private key.
pub fn sign_sha256(
    private_key: &[u8],
    message: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    private(private_key)?
        .pkcs1v15_sign_with_rng::<Sha256, _>(random, message)
        .map_err(|_| Error::InvalidKey)
}

/// Verifies a PKCS#1 v1.5 signature with SHA-256.
#[must_use]
pub fn verify_sha256(public_key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    PublicKey::from_public_key_der(public_key)
        .is_ok_and(|key| key.pkcs1v15_verify::<Sha256>(message, signature).is_ok())
}

pub(super) fn private(private_key: &[u8]) -> Result<PrivateKey, Error> {
    PrivateKey::from_pkcs8_der(private_key).map_err(|_| Error::InvalidKey)
}

/// Generates a PKCS#8 key with AWS-LC. Returns `None` unless the size is 2048, 3072 or 4096 bits
/// and the exponent is 65537.
pub(super) fn generate_fast(bits: usize, exponent: u64) -> Option<Zeroizing<Vec<u8>>> {
    let size = match (bits, exponent) {
        (2048, 65_537) => KeySize::Rsa2048,
        (3072, 65_537) => KeySize::Rsa3072,
        (4096, 65_537) => KeySize::Rsa4096,
        _ => return None,
    };

    let der: Pkcs8V1Der<'_> = RsaKeyPair::generate(size).ok()?.as_der().ok()?;
    Some(Zeroizing::new(der.as_ref().to_vec()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::{check_value, random};

    fn bytes(hexadecimal: &str) -> Vec<u8> {
        (0..hexadecimal.len())
            .step_by(2)
            .map(|at| u8::from_str_radix(&hexadecimal[at..at + 2], 16).unwrap())
            .collect()
    }

    #[test]
    fn rsa_keys_from_the_documentation_have_the_documented_check_values() {
        for (modulus, exponent, expected) in [
            (
                "9162b8d5d01d7b5b1179686d15e74d1dd38eaa5b6e64673195aaf951df8828deeca002c215d4209a\
                 c0bf90a9587ddca7f6351d5d4df0f6201b65daccd9955e4f49a819c0d39cb6717623bfa33436facc\
                 835c15961a58a63ca25bf0d2d4888d77418c571c190f8cc5a82483050658c00df4658dff248202bc\
                 95e886b1b5c7a981f09b0eb4f606641efe09bf3881f63c90d4a4415219ba796df449862b9d9c2a78\
                 d1c24fff56cf9b25f2b7dee44e200dd9550bd097a7044b22ca004033236bc708a0bad4a111533ed4\
                 6d049e5ec0b449b4a3877e566b0ce9d0a60fd1c15352b131ccc234f1719bed3918df579a66e7fff2\
                 9dc80dc5dbbf6e3d7d092d67c6abca7d",
                "010005",
                [0x0a, 0x43, 0x64],
            ),
            (
                "bb9301cc362c1d9724eb93da8adab0364296bde7124a241087d9436b9be57e4f7780040df03c2c\
                 1c0fe6e3b61aa83c205280119452868f66541bbbffacbbe787b8284fc81deaeef2b8ec0ba25a077d\
                 6983c77a1de7b17cbe8e15b203868704c6452c2810344a7f2736012424cf0703cf15a37183a1d2d0\
                 97240829f8f90b063dd3a41171402b162578d581980976653935431da0c1260bfe756d85dca63857\
                 d9f27a541676cb9c7def0ef6a2a89c9b9304bcac16fdf8183c0a555421f9ad5dfeb534cf26b65873\
                 970cdf1a07484f1c128b53e10209cc6f7ac308669112968c81a5de408e7f644fe58b1a9ae1286fec\
                 b3e4203294a96fae06f8f0db7982cb5d7f",
                "010001",
                [0xc5, 0x1c, 0x18],
            ),
        ] {
            let public = public_key_from(&bytes(modulus), &bytes(exponent)).unwrap();
            assert_eq!(check_value::of_public_key(&public), expected);
        }
    }

    #[test]
    fn valid_signature_verifies_and_altered_one_is_rejected() {
        let mut random = random::from_seed(9, 0);
        let private = generate(1024, 65_537, &mut random).unwrap();
        let public = public_key_of(&private).unwrap();
        let mut signature = sign_sha256(&private, b"message", &mut random).unwrap();
        assert!(verify_sha256(&public, b"message", &signature));
        assert!(!verify_sha256(&public, b"massage", &signature));
        signature[0] ^= 1;
        assert!(!verify_sha256(&public, b"message", &signature));
        assert!(!verify_sha256(&public, b"message", &[]));
        assert!(!verify_sha256(b"no key", b"message", &signature));
    }

    #[test]
    fn invalid_rsa_key_cannot_be_generated_or_parsed() {
        let mut random = random::from_seed(9, 0);
        for (bits, exponent) in [(512, 65_537), (8192, 65_537), (2048, 65_536), (2048, 1)] {
            assert!(generate(bits, exponent, &mut random).is_err(), "{bits} {exponent}");
        }
        assert!(public_key_of(b"not DER").is_err());
        assert!(public_key_from(&[0; 256], &[1, 0, 1]).is_err());
        assert!(public_key_from(&[], &[]).is_err());
    }
}
