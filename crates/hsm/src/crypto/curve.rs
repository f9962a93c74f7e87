//! The table of supported elliptic curves.
//!
//! IDs and names match `genECCKeyPair -i`. The domain parameters (SEC 2 and FIPS 186-4 appendix D)
//! are defined by the crates that implement the arithmetic.

use rand_core::CryptoRng;
use spki::ObjectIdentifier;
use zeroize::Zeroizing;

use super::engine::Engine;
use super::point_prefix::{COMPRESSED_EVEN, COMPRESSED_ODD, HYBRID_EVEN, HYBRID_ODD, UNCOMPRESSED};
use super::prime::PrimeCurve;
use super::{Error, aws_lc_ec, ed25519};
use binary_curves::BinaryCurve;

/// A supported elliptic curve, with its names and identifiers.
#[derive(Debug, PartialEq, Eq)]
pub struct Curve {
    /// The curve's number in `genECCKeyPair -i`.
    pub id: u8,
    /// The name that `genECCKeyPair` lists, such as `NID_secp384r1`.
    pub name: &'static str,
    /// OpenSSL's numeric identifier (NID) for the curve, which the HSM stores as MODULUS_BITS.
    pub nid: u32,
    /// The name that OpenSSL uses, such as `prime256v1`.
    pub openssl_name: &'static str,
    /// The bit length of the base point's order.
    pub key_bits: u16,
    /// The object identifier of the named curve (SEC 2 appendix A).
    pub object_identifier: ObjectIdentifier,
    arithmetic: Arithmetic,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Arithmetic {
    Binary(BinaryCurve),
    Prime(PrimeCurve),
    Edwards,
}

/// Shorthand for a row of [`CURVES`].
const fn row(
    id: u8,
    name: &'static str,
    nid: u32,
    openssl_name: &'static str,
    key_bits: u16,
    object_identifier: &str,
    arithmetic: Arithmetic,
) -> Curve {
    let object_identifier = ObjectIdentifier::new_unwrap(object_identifier);
    Curve { id, name, nid, openssl_name, key_bits, object_identifier, arithmetic }
}

use Arithmetic::{Binary, Edwards, Prime};
use BinaryCurve as B;
use PrimeCurve as P;

/// All ECDSA curves, sorted by [`Curve::id`].
#[rustfmt::skip]
pub static CURVES: [Curve; 16] = [
    row(1,  "NID_X9_62_prime192v1", 409, "prime192v1", 192, "1.2.840.10045.3.1.1", Prime(P::P192)),
    row(2,  "NID_X9_62_prime256v1", 415, "prime256v1", 256, "1.2.840.10045.3.1.7", Prime(P::P256)),
    row(3,  "NID_sect163k1", 721, "sect163k1", 163, "1.3.132.0.1",  Binary(B::Sect163k1)),
    row(4,  "NID_sect163r2", 723, "sect163r2", 163, "1.3.132.0.15", Binary(B::Sect163r2)),
    row(5,  "NID_sect233k1", 726, "sect233k1", 232, "1.3.132.0.26", Binary(B::Sect233k1)),
    row(6,  "NID_sect233r1", 727, "sect233r1", 233, "1.3.132.0.27", Binary(B::Sect233r1)),
    row(7,  "NID_sect283k1", 729, "sect283k1", 281, "1.3.132.0.16", Binary(B::Sect283k1)),
    row(8,  "NID_sect283r1", 730, "sect283r1", 282, "1.3.132.0.17", Binary(B::Sect283r1)),
    row(9,  "NID_sect409k1", 731, "sect409k1", 407, "1.3.132.0.36", Binary(B::Sect409k1)),
    row(10, "NID_sect409r1", 732, "sect409r1", 409, "1.3.132.0.37", Binary(B::Sect409r1)),
    row(11, "NID_sect571k1", 733, "sect571k1", 570, "1.3.132.0.38", Binary(B::Sect571k1)),
    row(12, "NID_sect571r1", 734, "sect571r1", 570, "1.3.132.0.39", Binary(B::Sect571r1)),
    row(13, "NID_secp224r1", 713, "secp224r1", 224, "1.3.132.0.33", Prime(P::P224)),
    row(14, "NID_secp384r1", 715, "secp384r1", 384, "1.3.132.0.34", Prime(P::P384)),
    row(15, "NID_secp521r1", 716, "secp521r1", 521, "1.3.132.0.35", Prime(P::P521)),
    row(16, "NID_secp256k1", 714, "secp256k1", 256, "1.3.132.0.10", Prime(P::K256)),
];

/// Ed25519 (RFC 8032), which only Azure's HSMs support. For this curve, a point is an RFC 8032
/// public key, and a private key is the 32-byte seed. It can't be used with ECDSA.
#[rustfmt::skip]
pub static ED25519: Curve =
    row(28, "NID_ED25519", 1087, "ED25519", 253, "1.3.101.112", Edwards);

/// The ECDSA curve with this `genECCKeyPair -i` number.
#[must_use]
pub fn by_id(id: u32) -> Option<&'static Curve> {
    CURVES.iter().find(|curve| u32::from(curve.id) == id)
}

/// The curve with this OpenSSL identifier.
#[must_use]
pub fn by_nid(nid: u32) -> Option<&'static Curve> {
    CURVES.iter().chain([&ED25519]).find(|curve| curve.nid == nid)
}

/// The ECDSA curve with this object identifier.
#[must_use]
pub fn by_object_identifier(name: ObjectIdentifier) -> Option<&'static Curve> {
    CURVES.iter().find(|curve| curve.object_identifier == name)
}

impl Curve {
    /// Whether the curve is over a binary field.
    #[must_use]
    pub fn is_binary(&self) -> bool {
        matches!(self.arithmetic, Binary(_))
    }

    /// Whether this is an Edwards curve, which signs with EdDSA instead of ECDSA.
    #[must_use]
    pub fn is_edwards(&self) -> bool {
        self.arithmetic == Edwards
    }

    /// The length in bytes of a private key, and of each half of a signature.
    pub(super) fn scalar_length(&self) -> usize {
        usize::from(self.key_bits).div_ceil(8)
    }

    /// Returns AWS-LC's implementation, if `engine` is AWS-LC and it supports this curve.
    pub(super) fn aws_lc(&self, engine: Engine) -> Option<aws_lc_ec::AwsLcCurve> {
        match self.arithmetic {
            Prime(curve) if engine == Engine::AwsLc => curve.aws_lc(),
            _ => None,
        }
    }

    /// Generates a private key: a uniformly random big-endian integer from 1 to n − 1, with the
    /// same length as the order n. For Ed25519, it is a random 32-byte seed.
    pub fn generate_secret(&self, random: &mut dyn CryptoRng) -> Zeroizing<Vec<u8>> {
        match self.arithmetic {
            Binary(curve) => curve.generate_secret(random),
            Prime(curve) => curve.generate_secret(random),
            Edwards => ed25519::generate_secret(random),
        }
    }

    /// Resizes a private scalar to the length of the order, by adding or removing leading zero
    /// bytes.
    ///
    /// # Errors
    /// [`Error::InvalidSecret`] if the number is too long.
    pub fn secret(&self, number: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
        let length = self.scalar_length();
        fixed_length(number, length).map(Zeroizing::new).ok_or(Error::InvalidSecret)
    }

    /// Converts a point to uncompressed form (`04 || x || y`). The input may be compressed (prefix
    /// `02` or `03`, SEC 1 section 2.3.3) or hybrid (prefix `06` or `07`, X9.62). A point that is
    /// already uncompressed is returned without validation, as is any Ed25519 point.
    ///
    /// # Errors
    /// [`Error::InvalidPoint`] if the prefix is unknown, or a compressed or hybrid point isn't on
    /// the curve.
    pub fn uncompressed(&self, point: &[u8]) -> Result<Vec<u8>, Error> {
        // An Ed25519 point has no compressed or uncompressed variants.
        if self.is_edwards() {
            return Ok(point.to_vec());
        }

        let (prefix, coordinates) = point.split_first().ok_or(Error::InvalidPoint)?;
        match *prefix {
            UNCOMPRESSED => Ok(point.to_vec()),
            COMPRESSED_EVEN | COMPRESSED_ODD => self.decompress(point),
            HYBRID_EVEN => self.convert_hybrid(COMPRESSED_EVEN, coordinates),
            HYBRID_ODD => self.convert_hybrid(COMPRESSED_ODD, coordinates),
            _ => Err(Error::InvalidPoint),
        }
    }

    /// Converts a hybrid point's `x || y` to uncompressed form. Decompressing x with
    /// `compressed_prefix` must give the same y.
    fn convert_hybrid(&self, compressed_prefix: u8, coordinates: &[u8]) -> Result<Vec<u8>, Error> {
        if !coordinates.len().is_multiple_of(2) {
            return Err(Error::InvalidPoint);
        }

        let (x, _y) = coordinates.split_at(coordinates.len() / 2);
        let compressed = [&[compressed_prefix], x].concat();
        let point = self.decompress(&compressed)?;

        // Skip the prefix byte.
        let computed_coordinates = &point[1..];
        if computed_coordinates == coordinates { Ok(point) } else { Err(Error::InvalidPoint) }
    }

    fn decompress(&self, point: &[u8]) -> Result<Vec<u8>, Error> {
        match self.arithmetic {
            Binary(curve) => curve.decompress(point).map_err(|_| Error::InvalidPoint),
            Prime(curve) => curve.decompress(point),
            Edwards => Err(Error::InvalidPoint),
        }
    }

    /// Computes the uncompressed public point (`04 || x || y`) for a private key. For Ed25519,
    /// returns the 32-byte public key.
    ///
    /// # Errors
    /// [`Error::InvalidSecret`] if the key is zero, not below the order, or of the wrong length.
    pub fn public_point(&self, secret: &[u8]) -> Result<Vec<u8>, Error> {
        match self.arithmetic {
            Binary(curve) => curve.public_point(secret).map_err(|_| Error::InvalidSecret),
            Prime(curve) => curve.public_point(secret),
            Edwards => ed25519::public_key(secret),
        }
    }

    /// Computes the ECDH shared secret (the x-coordinate) from a private key and a peer's
    /// uncompressed point (SP 800-56A section 5.7.1.2).
    ///
    /// # Errors
    /// [`Error::InvalidPoint`], [`Error::InvalidSecret`], and [`Error::UnknownCurve`] for a binary
    /// curve or Ed25519.
    pub fn shared_secret(&self, secret: &[u8], point: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
        match self.arithmetic {
            Prime(curve) => curve.shared_secret(secret, point),
            Binary(_) | Edwards => Err(Error::UnknownCurve),
        }
    }

    /// Signs a hash with ECDSA (FIPS 186-4 section 6.4). Returns r and s, big-endian.
    ///
    /// # Errors
    /// [`Error::InvalidSecret`] if [`Curve::public_point`] would reject the key, or the curve is
    /// Ed25519.
    pub fn sign_prehash(
        &self,
        secret: &[u8],
        hash: &[u8],
        random: &mut dyn CryptoRng,
    ) -> Result<(Vec<u8>, Vec<u8>), Error> {
        match self.arithmetic {
            Binary(curve) => curve
                .sign_prehash(secret, hash, random)
                .map(|signature| (signature.r, signature.s))
                .map_err(|_| Error::InvalidSecret),
            Prime(curve) => curve.sign_prehash(secret, hash, random),
            Edwards => Err(Error::InvalidSecret),
        }
    }

    /// Verifies the ECDSA signature (r, s) of `hash` against a public point. Both integers are
    /// big-endian and may have any number of leading zeros.
    #[must_use]
    pub fn verify_prehash(&self, point: &[u8], hash: &[u8], r: &[u8], s: &[u8]) -> bool {
        self.verify(Engine::AwsLc, point, hash, r, s)
    }

    /// Like [`Curve::verify_prehash`], but only uses AWS-LC if `engine` selects it.
    pub(super) fn verify(
        &self,
        engine: Engine,
        point: &[u8],
        hash: &[u8],
        r: &[u8],
        s: &[u8],
    ) -> bool {
        let length = self.scalar_length();
        let Some(r) = fixed_length(r, length) else { return false };
        let Some(s) = fixed_length(s, length) else { return false };

        if let Some(curve) = self.aws_lc(engine) {
            return curve.verify(point, hash, &r, &s).is_some();
        }
        match self.arithmetic {
            Binary(curve) => {
                curve.verify_prehash(point, hash, &binary_curves::Signature { r, s }).is_ok()
            }
            Prime(curve) => curve.verify_prehash(point, hash, &r, &s),
            Edwards => false,
        }
    }

    /// Checks that `point` is uncompressed, is on this curve, and has the right order. An Ed25519
    /// key must be valid and not of low order.
    ///
    /// # Errors
    /// [`Error::InvalidPoint`] if any check fails.
    pub fn check_public(&self, point: &[u8]) -> Result<(), Error> {
        match self.arithmetic {
            Binary(curve) => curve.check_public(point).map_err(|_| Error::InvalidPoint),
            Prime(curve) => curve.check_public(point),
            Edwards => ed25519::check_public(point),
        }
    }
}

/// Adds or strips leading zeros so that `number` is `length` bytes long. Returns `None` if it is
/// too large.
fn fixed_length(number: &[u8], length: usize) -> Option<Vec<u8>> {
    let excess_length = number.len().saturating_sub(length);
    let (excess, digits) = number.split_at(excess_length);
    if excess.iter().any(|byte| *byte != 0) {
        return None;
    }

    // Allocate just once, because growing a vector could leave copies of a secret in memory.
    let mut padded = vec![0; length];
    padded[length - digits.len()..].copy_from_slice(digits);
    Some(padded)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::random;

    #[test]
    fn curve_ids_are_sequential_and_lookups_by_id_and_nid_round_trip() {
        for (index, curve) in CURVES.iter().enumerate() {
            assert_eq!(usize::from(curve.id), index + 1);
            assert_eq!(by_id(curve.id.into()), Some(curve));
            assert_eq!(by_nid(curve.nid), Some(curve));
        }
        assert_eq!(by_id(0), None);
        assert_eq!(by_id(17), None);
    }

    #[test]
    fn generated_point_is_valid_and_corrupted_point_is_rejected() {
        let mut random = random::from_seed(1, 0);
        for curve in &CURVES {
            let secret = curve.generate_secret(&mut random);
            assert_eq!(secret.len(), usize::from(curve.key_bits).div_ceil(8), "{}", curve.name);
            let mut point = curve.public_point(&secret).unwrap();
            assert_eq!(curve.check_public(&point), Ok(()), "{}", curve.name);
            let last = point.len() - 1;
            point[last] ^= 1;
            assert_eq!(curve.check_public(&point), Err(Error::InvalidPoint), "{}", curve.name);
        }
    }

    #[test]
    fn out_of_range_private_scalar_is_rejected() {
        for curve in &CURVES {
            let length = usize::from(curve.key_bits).div_ceil(8);
            for secret in [vec![0; length], vec![0xff; length], vec![1; length + 1], vec![]] {
                assert_eq!(
                    curve.public_point(&secret),
                    Err(Error::InvalidSecret),
                    "{}",
                    curve.name
                );
            }
        }
    }
}
