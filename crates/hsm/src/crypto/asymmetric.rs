//! Public and private keys in canonical form: SubjectPublicKeyInfo (RFC 5280) and PKCS#8 (RFC
//! 5208), both DER-encoded.

use ::rsa::traits::PublicKeyParts;
use der::asn1::OctetStringRef;
use der::{AnyRef, Decode, Reader, SliceReader};
use pkcs8::PrivateKeyInfoRef;
use rand_core::CryptoRng;
use spki::{AlgorithmIdentifierRef, ObjectIdentifier, SubjectPublicKeyInfoRef};
use zeroize::Zeroizing;

use super::curve::{self, Curve, ED25519};
use super::engine::Engine;
use super::rsa::RSA;
use super::{Error, dsa, ec_key, numbers, rsa};

/// id-dsa, RFC 3279 section 2.3.2.
pub(super) const DSA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.10040.4.1");

/// The algorithm family of a key pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Algorithm {
    /// RSA (RFC 8017).
    Rsa,
    /// DSA (FIPS 186-4). ML-DSA keys use this variant too.
    Dsa,
    /// Elliptic-curve keys, including Ed25519.
    Ec,
}

/// A public key with its parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicKey {
    /// The key's algorithm, which determines what `modulus` and `modulus_bits` contain.
    pub algorithm: Algorithm,
    /// RSA modulus, DSA prime (both big endian without leading zeros), or uncompressed EC point
    /// (for Ed25519 and ML-DSA, the raw public key).
    pub modulus: Vec<u8>,
    /// The bit length of the RSA modulus or DSA prime, an EC curve's OpenSSL NID, or the number of
    /// an ML-DSA parameter set.
    pub modulus_bits: u32,
    /// The RSA public exponent, big-endian. Empty for other algorithms.
    pub public_exponent: Vec<u8>,
    /// The key as a DER-encoded SubjectPublicKeyInfo.
    pub der: Vec<u8>,
}

/// A private key in canonical form, with its public half.
pub struct PrivateKey {
    /// The matching public key.
    pub public: PublicKey,
    /// The key as DER-encoded PKCS#8, zeroized on drop.
    pub der: Zeroizing<Vec<u8>>,
}

impl PublicKey {
    /// Parses and validates a SubjectPublicKeyInfo. An EC point may use any SEC 1 encoding, and
    /// must be on its curve. The modulus size must be supported, and DSA's p and q must be prime.
    ///
    /// # Errors
    /// [`Error::UnknownAlgorithm`] if it isn't an RSA, DSA, EC or Ed25519 key.
    /// [`Error::ExplicitCurve`], [`Error::UnknownCurve`] or [`Error::InvalidPoint`] for a bad curve
    /// or point. [`Error::InvalidKey`] for other problems.
    pub fn from_der(bytes: &[u8]) -> Result<Self, Error> {
        let info = SubjectPublicKeyInfoRef::from_der(bytes).map_err(|_| Error::InvalidKey)?;
        let key = info.subject_public_key.as_bytes().ok_or(Error::InvalidKey)?;

        match info.algorithm.oid {
            RSA => {
                check_rsa_parameters(&info.algorithm)?;
                Self::from_pkcs1(key)
            }
            DSA => Ok(Self::from_dsa(dsa::read_public(&info)?)),
            ec_key::EC_PUBLIC_KEY => {
                let curve = ec_key::outer_curve(&info.algorithm)?.ok_or(Error::InvalidKey)?;
                Self::from_point(curve, key)
            }
            oid if oid == ED25519.object_identifier => {
                check_no_parameters(&info.algorithm)?;
                Self::from_point(&ED25519, key)
            }
            _ => Err(Error::UnknownAlgorithm),
        }
    }

    /// Parses a PKCS#1 RSAPublicKey.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if it isn't an RSA key of 1024 to 4096 bits.
    pub fn from_pkcs1(bytes: &[u8]) -> Result<Self, Error> {
        let (modulus, exponent) = rsa::components(bytes)?;
        Self::from_rsa(&modulus, &exponent)
    }

    /// Builds an RSA public key from a modulus and an exponent, both big endian.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if the result isn't an RSA key of 1024 to 4096 bits.
    pub fn from_rsa(modulus: &[u8], exponent: &[u8]) -> Result<Self, Error> {
        let der = rsa::public_key_from(modulus, exponent)?;

        let modulus = rsa::strip_leading_zeros(modulus).to_vec();
        let public_exponent = rsa::strip_leading_zeros(exponent).to_vec();
        let modulus_bits = numbers::bits(&modulus);
        Ok(Self { algorithm: Algorithm::Rsa, modulus, modulus_bits, public_exponent, der })
    }

    /// Builds an EC public key from a point in any SEC 1 encoding (section 2.3.3).
    ///
    /// # Errors
    /// [`Error::InvalidPoint`] if the point is malformed, isn't on the curve, or has the wrong
    /// order.
    pub fn from_point(curve: &Curve, point: &[u8]) -> Result<Self, Error> {
        let point = curve.uncompressed(point)?;
        curve.check_public(&point)?;
        Self::from_checked_point(curve, point)
    }

    fn from_checked_point(curve: &Curve, point: Vec<u8>) -> Result<Self, Error> {
        let der = ec_key::subject_public_key_info(curve, &point)?;
        Ok(Self {
            algorithm: Algorithm::Ec,
            modulus: point,
            modulus_bits: curve.nid,
            public_exponent: Vec::new(),
            der,
        })
    }

    fn from_dsa(public: dsa::Public) -> Self {
        Self {
            algorithm: Algorithm::Dsa,
            modulus_bits: numbers::bits(&public.prime),
            modulus: public.prime,
            public_exponent: Vec::new(),
            der: public.der,
        }
    }

    /// The curve of an EC key.
    #[must_use]
    pub fn curve(&self) -> Option<&'static Curve> {
        if self.algorithm == Algorithm::Ec { curve::by_nid(self.modulus_bits) } else { None }
    }

    /// Whether `given`, the BIT STRING of a SubjectPublicKeyInfo, encodes this key.
    fn is_encoded_by(&self, given: &[u8]) -> Result<bool, Error> {
        if let Some(curve) = self.curve() {
            return Ok(curve.uncompressed(given)? == self.modulus);
        }
        let info = SubjectPublicKeyInfoRef::from_der(&self.der).map_err(|_| Error::Encoding)?;
        Ok(info.subject_public_key.as_bytes() == Some(given))
    }
}

impl PrivateKey {
    /// Reads a PKCS#8 key and converts it to canonical form. The public half is computed. If the
    /// input includes one, it must match.
    ///
    /// # Errors
    /// Any error from [`PublicKey::from_der`], [`Error::InvalidSecret`], [`Error::SeveralPrimes`],
    /// or [`Error::Mismatch`] if the public and private keys don't match.
    pub fn from_der(bytes: &[u8]) -> Result<Self, Error> {
        Self::from_info(&PrivateKeyInfoRef::from_der(bytes).map_err(|_| Error::InvalidKey)?)
    }

    /// Like [`PrivateKey::from_der`], for a structure that is already parsed.
    pub(super) fn from_info(info: &PrivateKeyInfoRef<'_>) -> Result<Self, Error> {
        let inner_der = info.private_key.as_bytes();
        let key = match info.algorithm.oid {
            RSA => {
                check_rsa_parameters(&info.algorithm)?;
                Self::from_pkcs1(inner_der)?
            }
            DSA => {
                let dsa::Private { der, public } = dsa::read_private(info)?;
                Self { public: PublicKey::from_dsa(public), der }
            }
            ec_key::EC_PUBLIC_KEY => {
                Self::from_sec1(inner_der, ec_key::outer_curve(&info.algorithm)?)?
            }
            oid if oid == ED25519.object_identifier => {
                check_no_parameters(&info.algorithm)?;
                let secret = ed25519_secret(inner_der)?;
                Self::from_pair(&ED25519, secret, ED25519.public_point(secret)?)?
            }
            _ => return Err(Error::UnknownAlgorithm),
        };

        // PKCS#8 may include the public key, which must then match the computed one.
        if let Some(included_key) = info.public_key {
            let bytes = included_key.as_bytes().ok_or(Error::Mismatch)?;
            if !key.public.is_encoded_by(bytes)? {
                return Err(Error::Mismatch);
            }
        }
        Ok(key)
    }

    /// Parses a PKCS#1 RSAPrivateKey.
    ///
    /// # Errors
    /// Same as [`rsa::from_pkcs1`].
    pub fn from_pkcs1(bytes: &[u8]) -> Result<Self, Error> {
        Self::from_rsa(rsa::from_pkcs1(bytes)?)
    }

    /// Builds an RSA key from its components. See [`rsa::private_key_from`].
    ///
    /// # Errors
    /// Same as [`rsa::private_key_from`].
    pub fn from_rsa_numbers(
        modulus: &[u8],
        public_exponent: &[u8],
        private_exponent: &[u8],
        primes: &[&[u8]],
        crt_values: [Option<&[u8]>; 3],
    ) -> Result<Self, Error> {
        let der =
            rsa::private_key_from(modulus, public_exponent, private_exponent, primes, crt_values)?;
        Self::from_rsa(der)
    }

    /// Builds an EC key from its secret scalar, big endian.
    ///
    /// # Errors
    /// [`Error::InvalidSecret`] if the scalar is out of the curve's range.
    pub fn from_scalar(curve: &Curve, number: &[u8]) -> Result<Self, Error> {
        let secret = curve.secret(number)?;
        Self::from_pair(curve, &secret, curve.public_point(&secret)?)
    }

    fn from_rsa(der: Zeroizing<Vec<u8>>) -> Result<Self, Error> {
        Ok(Self { public: PublicKey::from_der(&rsa::public_key_of(&der)?)?, der })
    }

    /// Parses a SEC 1 ECPrivateKey. The curve may be specified in the structure, by `outer_curve`,
    /// or both. The scalar may have too many or too few leading zero bytes.
    ///
    /// # Errors
    /// Same as [`PrivateKey::from_der`]. Returns [`Error::InvalidKey`] if no curve is specified.
    pub fn from_sec1(bytes: &[u8], outer_curve: Option<&'static Curve>) -> Result<Self, Error> {
        let key = ec_key::read(bytes)?;
        let curve = outer_curve.or(key.curve).ok_or(Error::InvalidKey)?;
        if key.curve.is_some_and(|inner_curve| inner_curve != curve) {
            return Err(Error::Mismatch);
        }

        let secret = curve.secret(key.scalar)?;
        let point = curve.public_point(&secret)?;
        if let Some(included_point) = key.point
            && curve.uncompressed(included_point)? != point
        {
            return Err(Error::Mismatch);
        }

        Self::from_pair(curve, &secret, point)
    }

    /// Builds a key from a scalar and the matching public point.
    fn from_pair(curve: &Curve, secret: &[u8], point: Vec<u8>) -> Result<Self, Error> {
        Ok(Self {
            der: ec_key::private_key_info(curve, secret, &point)?,
            public: PublicKey::from_checked_point(curve, point)?,
        })
    }

    /// Generates an EC key pair, taking all randomness from `random`.
    ///
    /// # Errors
    /// None in practice: generated keys are always valid.
    pub fn generate_ec(curve: &Curve, random: &mut dyn CryptoRng) -> Result<Self, Error> {
        let secret = curve.generate_secret(random);
        let point = curve.public_point(&secret)?;
        Self::from_pair(curve, &secret, point)
    }

    /// Generates an RSA key pair, taking all randomness from `random`.
    ///
    /// # Errors
    /// [`Error::InvalidParameters`], as for [`rsa::generate`].
    pub fn generate_rsa(
        bits: usize,
        exponent: u64,
        random: &mut dyn CryptoRng,
    ) -> Result<Self, Error> {
        Self::from_rsa(rsa::generate(bits, exponent, random)?)
    }

    /// Generates an RSA key pair, allowing moduli below the 1024-bit minimum for imported keys.
    pub(crate) fn generate_weak_rsa(
        bits: usize,
        exponent: u64,
        random: &mut dyn CryptoRng,
    ) -> Result<Self, Error> {
        let der = rsa::generate_weak(bits, exponent, random)?;

        // Assemble the public key here, because `PublicKey::from_der` rejects short moduli.
        let public_der = rsa::public_key_of(&der)?;
        let padded_modulus = rsa::verifying_key(&public_der)?.n().to_be_bytes();
        let modulus = rsa::strip_leading_zeros(&padded_modulus).to_vec();
        let public = PublicKey {
            algorithm: Algorithm::Rsa,
            modulus_bits: numbers::bits(&modulus),
            modulus,
            public_exponent: rsa::strip_leading_zeros(&exponent.to_be_bytes()).to_vec(),
            der: public_der,
        };
        Ok(Self { public, der })
    }

    /// Generates a DSA key pair with a 1024-, 2048- or 3072-bit prime.
    ///
    /// # Errors
    /// [`Error::InvalidParameters`] for any other length.
    pub fn generate_dsa(prime_bits: u32, random: &mut dyn CryptoRng) -> Result<Self, Error> {
        let dsa::Private { der, public } = dsa::generate(prime_bits, random)?;
        Ok(Self { public: PublicKey::from_dsa(public), der })
    }

    /// Extracts the curve and private scalar from a PKCS#8 EC key. For Ed25519, it returns the
    /// 32-byte seed.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] for any other key, and the errors of `ec_key::outer_curve`.
    pub fn scalar(private_key: &[u8]) -> Result<(&'static Curve, Zeroizing<Vec<u8>>), Error> {
        let info = PrivateKeyInfoRef::from_der(private_key).map_err(|_| Error::InvalidKey)?;
        if info.algorithm.oid == ED25519.object_identifier {
            let secret = ed25519_secret(info.private_key.as_bytes())?;
            return Ok((&ED25519, Zeroizing::new(secret.to_vec())));
        }

        if info.algorithm.oid != ec_key::EC_PUBLIC_KEY {
            return Err(Error::InvalidKey);
        }
        let curve = ec_key::outer_curve(&info.algorithm)?.ok_or(Error::InvalidKey)?;
        let key = ec_key::read(info.private_key.as_bytes())?;
        Ok((curve, Zeroizing::new(key.scalar.to_vec())))
    }
}

impl Engine {
    /// Generates an EC key pair, using AWS-LC if it is selected and supports the curve.
    ///
    /// # Errors
    /// None in practice: generated keys are always valid.
    pub fn generate_ec(
        self,
        curve: &Curve,
        random: &mut dyn CryptoRng,
    ) -> Result<PrivateKey, Error> {
        if let Some(aws_lc_curve) = curve.aws_lc(self)
            && let Some((secret, point)) = aws_lc_curve.generate()
        {
            return PrivateKey::from_pair(curve, &secret, point);
        }
        PrivateKey::generate_ec(curve, random)
    }

    /// Generates an RSA key pair, using AWS-LC if it is selected and supports the size and
    /// exponent.
    ///
    /// # Errors
    /// Same as [`PrivateKey::generate_rsa`].
    pub fn generate_rsa(
        self,
        bits: usize,
        exponent: u64,
        random: &mut dyn CryptoRng,
    ) -> Result<PrivateKey, Error> {
        if self == Self::AwsLc
            && let Some(der) = rsa::generate_fast(bits, exponent)
        {
            return PrivateKey::from_rsa(der);
        }
        PrivateKey::generate_rsa(bits, exponent, random)
    }
}

/// The length of the first DER value in `bytes`, which may be followed by more data.
#[must_use]
pub fn der_length(bytes: &[u8]) -> Option<usize> {
    let mut reader = SliceReader::new(bytes).ok()?;
    AnyRef::decode(&mut reader).ok()?;
    usize::try_from(reader.position()).ok()
}

/// Extracts the Ed25519 seed, which RFC 8410 section 7 nests in a second OCTET STRING.
fn ed25519_secret(private_key: &[u8]) -> Result<&[u8], Error> {
    let secret = <&OctetStringRef>::from_der(private_key).map_err(|_| Error::InvalidKey)?;
    Ok(secret.as_bytes())
}

/// Ed25519 has no parameters, not even NULL (RFC 8410 section 3).
fn check_no_parameters(algorithm: &AlgorithmIdentifierRef<'_>) -> Result<(), Error> {
    if algorithm.parameters.is_none() { Ok(()) } else { Err(Error::InvalidKey) }
}

/// RSA's algorithm parameters must be NULL. Some software omits them, so that is accepted too.
fn check_rsa_parameters(algorithm: &AlgorithmIdentifierRef<'_>) -> Result<(), Error> {
    let fits = algorithm.parameters.is_none_or(|parameters| parameters == AnyRef::NULL);
    if fits { Ok(()) } else { Err(Error::InvalidKey) }
}
