//! DSA (FIPS 186-4): domain parameters, key generation and DER encoding.
//!
//! This module validates domain parameters and checks ranges before passing input to the `dsa`
//! crate. That crate checks only some of it, and panics if operands differ in precision.

use crypto_bigint::modular::{BoxedMontyForm, BoxedMontyParams};
use crypto_bigint::{BoxedUint, NonZero, Odd, Resize};
use crypto_primes::{Flavor, is_prime};
use der::{AnyRef, Encode};
use dsa::signature::rand_core::CryptoRng;
use dsa::{Components, SigningKey, VerifyingKey};
use pkcs8::{EncodePrivateKey, PrivateKeyInfoRef};
use spki::{EncodePublicKey, SubjectPublicKeyInfoRef};
use zeroize::Zeroizing;

use super::{Error, numbers};

mod domain;

pub use domain::{DomainParameters, domain_parameters};

/// The accepted bit lengths of (p, q): the pairs in FIPS 186-4 section 4.2, plus other combinations
/// of those lengths that OpenSSL generates. `openssl dsaparam` uses a 224-bit q for every p.
pub(super) const SIZES: [(u32, u32); 7] =
    [(1024, 160), (1024, 224), (1024, 256), (2048, 224), (2048, 256), (3072, 224), (3072, 256)];

/// A DSA public key in canonical form.
pub struct Public {
    /// The prime p, big endian without leading zero bytes.
    pub prime: Vec<u8>,
    /// The key as a DER-encoded SubjectPublicKeyInfo.
    pub der: Vec<u8>,
}

/// A DSA private key in canonical form.
pub struct Private {
    /// The key as DER-encoded PKCS#8, zeroized on drop.
    pub der: Zeroizing<Vec<u8>>,
    /// The matching public key.
    pub public: Public,
}

/// Generates a key pair whose prime has 1024, 2048 or 3072 bits.
///
/// # Errors
/// [`Error::InvalidParameters`] for any other length.
pub fn generate(prime_bits: u32, random: &mut dyn CryptoRng) -> Result<Private, Error> {
    let parameters = domain_parameters(prime_bits).ok_or(Error::InvalidParameters)?;
    let key = SigningKey::try_generate_from_rng_with_components(random, parameters.components()?)
        .map_err(|_| Error::InvalidParameters)?;
    encode_private(&key)
}

/// Validates a PKCS#8 key, re-encodes it in canonical form, and computes its public key.
///
/// # Errors
/// [`Error::InvalidKey`] if it isn't a DSA key, or its domain parameters are invalid;
/// [`Error::InvalidSecret`] if the private value x is outside the range 1 to q − 1.
pub fn read_private(info: &PrivateKeyInfoRef<'_>) -> Result<Private, Error> {
    let components = parameters_of(info.algorithm.parameters)?;

    let x_bytes = numbers::read_one(info.private_key.as_bytes()).map_err(|_| Error::InvalidKey)?;
    let x = parse_with_width_of(components.p(), &x_bytes)
        .map(Zeroizing::new)
        .ok_or(Error::InvalidSecret)?;
    let q: &BoxedUint = components.q();
    if bool::from(x.is_zero()) || *x >= *q {
        return Err(Error::InvalidSecret);
    }

    // The public value is y = g^x mod p.
    let y = power(components.g(), &x, components.p());
    let public = VerifyingKey::from_components(components, y).map_err(|_| Error::InvalidSecret)?;
    let key =
        SigningKey::from_components(public, (*x).clone()).map_err(|_| Error::InvalidSecret)?;
    encode_private(&key)
}

/// Validates a SubjectPublicKeyInfo and re-encodes it in canonical form.
///
/// # Errors
/// [`Error::InvalidKey`] if it isn't a DSA key, its domain parameters are invalid, or its public
/// value y doesn't have order q.
pub fn read_public(info: &SubjectPublicKeyInfoRef<'_>) -> Result<Public, Error> {
    let components = parameters_of(info.algorithm.parameters)?;

    let y_der = info.subject_public_key.as_bytes().ok_or(Error::InvalidKey)?;
    let y_bytes = numbers::read_one(y_der).map_err(|_| Error::InvalidKey)?;
    let y = parse_with_width_of(components.p(), &y_bytes).ok_or(Error::InvalidKey)?;
    if y >= **components.p() {
        return Err(Error::InvalidKey);
    }

    // `from_components` checks that y has order q.
    let key = VerifyingKey::from_components(components, y).map_err(|_| Error::InvalidKey)?;
    encode_public(&key)
}

fn parameters_of(parameters: Option<AnyRef<'_>>) -> Result<Components, Error> {
    let parameters = parameters.ok_or(Error::InvalidKey)?;
    let der = parameters.to_der().map_err(|_| Error::InvalidKey)?;
    components(&der)
}

/// Parses and validates domain parameters: the sizes must be supported, p and q must be prime, q
/// must divide p − 1, and g must have order q. These are the checks in FIPS 186-4 appendices
/// A.1.1.3 and A.2.2, except those that need the seed, which key files don't contain.
fn components(parameters: &[u8]) -> Result<Components, Error> {
    let [p, q, g] = numbers::read(parameters).map_err(|_| Error::InvalidKey)?;
    if !SIZES.contains(&(numbers::bits(&p), numbers::bits(&q))) {
        return Err(Error::InvalidKey);
    }

    let p = BoxedUint::from_be_slice_vartime(&p);
    let q = BoxedUint::from_be_slice_vartime(&q);
    let g = parse_with_width_of(&p, &g).ok_or(Error::InvalidKey)?;
    if !generates_subgroup(&p, &q, &g) {
        return Err(Error::InvalidKey);
    }
    if !is_prime(Flavor::Any, &q) || !is_prime(Flavor::Any, &p) {
        return Err(Error::InvalidKey);
    }

    // p, q and g were validated above. Skip the `dsa` crate's own check, which would reject some
    // supported sizes.
    Components::from_components_unchecked(p, q, g).map_err(|_| Error::InvalidKey)
}

/// Whether g generates a subgroup of order q modulo p, assuming that p and q are prime.
fn generates_subgroup(p: &BoxedUint, q: &BoxedUint, g: &BoxedUint) -> bool {
    // All operands need the precision of p.
    let q = q.resize(p.bits_precision());
    let one = BoxedUint::one_with_precision(p.bits_precision());
    let Some(odd_p) = Odd::new(p.clone()).into_option() else { return false };
    let Some(nonzero_q) = NonZero::new(q.clone()).into_option() else { return false };

    if *g <= one || g >= p {
        return false;
    }

    // q must divide p − 1, and g^q must be 1 modulo p.
    let remainder = (p - &one) % &nonzero_q;
    bool::from(remainder.is_zero()) && power(g, &q, &odd_p) == one
}

/// Parses the big-endian `number` into an integer with the same bit width as `wide`. Returns `None`
/// if it doesn't fit.
fn parse_with_width_of(wide: &BoxedUint, number: &[u8]) -> Option<BoxedUint> {
    BoxedUint::from_be_slice(number, wide.bits_precision()).ok()
}

/// Constant-time modular exponentiation. All operands must have the same precision.
fn power(base: &BoxedUint, exponent: &BoxedUint, p: &Odd<BoxedUint>) -> BoxedUint {
    let parameters = BoxedMontyParams::new_vartime(p.clone());
    BoxedMontyForm::new(base.clone(), &parameters).pow(exponent).retrieve()
}

fn encode_private(key: &SigningKey) -> Result<Private, Error> {
    let document = key.to_pkcs8_der().map_err(|_| Error::Encoding)?;
    let der = Zeroizing::new(document.as_bytes().to_vec());
    Ok(Private { der, public: encode_public(key.verifying_key())? })
}

fn encode_public(key: &VerifyingKey) -> Result<Public, Error> {
    let prime = key.components().p().to_be_bytes_trimmed_vartime().to_vec();
    let der = key.to_public_key_der().map_err(|_| Error::Encoding)?.into_vec();
    Ok(Public { prime, der })
}
