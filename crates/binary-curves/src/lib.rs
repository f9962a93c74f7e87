//! Key pairs and ECDSA signatures on the ten binary elliptic curves of SEC 2.
//!
#![doc = include_str!("../README.md")]
#![warn(missing_docs)]
#![deny(unsafe_code)]

mod carryless;
mod constants;
mod curve;
mod ecdsa;
mod error;
mod field;
mod koblitz;
mod ladder;
mod modulus;
mod point;
mod projective;
mod scalar;
mod table;
#[cfg(test)]
mod tests;

use rand_core::CryptoRng;
use zeroize::Zeroizing;

use curve::CurveGroup;

pub use ecdsa::Signature;
pub use error::Error;

/// One of the ten supported SEC 2 binary curves.
///
/// Integers are big-endian and fixed-length. Public keys are uncompressed points: `04 || x || y`
/// (SEC 1 section 2.3.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BinaryCurve {
    /// K-163 of FIPS 186-4.
    Sect163k1,
    /// B-163 of FIPS 186-4.
    Sect163r2,
    /// K-233 of FIPS 186-4.
    Sect233k1,
    /// B-233 of FIPS 186-4.
    Sect233r1,
    /// K-283 of FIPS 186-4.
    Sect283k1,
    /// B-283 of FIPS 186-4.
    Sect283r1,
    /// K-409 of FIPS 186-4.
    Sect409k1,
    /// B-409 of FIPS 186-4.
    Sect409r1,
    /// K-571 of FIPS 186-4.
    Sect571k1,
    /// B-571 of FIPS 186-4.
    Sect571r1,
}

impl BinaryCurve {
    /// All curves, smallest field first.
    pub const ALL: [Self; 10] = [
        Self::Sect163k1,
        Self::Sect163r2,
        Self::Sect233k1,
        Self::Sect233r1,
        Self::Sect283k1,
        Self::Sect283r1,
        Self::Sect409k1,
        Self::Sect409r1,
        Self::Sect571k1,
        Self::Sect571r1,
    ];

    /// The length of a coordinate in bytes.
    #[must_use]
    pub fn field_length(self) -> usize {
        self.group().field_length()
    }

    /// The length in bytes of a private key and of each half of a signature. On some curves, this
    /// is one less than [`Self::field_length`].
    #[must_use]
    pub fn scalar_length(self) -> usize {
        self.group().order().length()
    }

    /// Generates a private key: a uniformly random integer from 1 to n − 1, where n is the order of
    /// the base point (FIPS 186-4 appendix B.4.2).
    ///
    /// Uses rejection sampling, so it never returns if `rng` produces only out-of-range values.
    #[must_use]
    pub fn generate_secret(self, rng: &mut dyn CryptoRng) -> Zeroizing<Vec<u8>> {
        let (bytes, _scalar) = self.group().order().random_scalar(rng);
        bytes
    }

    /// Computes the public key of a private key.
    ///
    /// ```
    /// use binary_curves::BinaryCurve;
    ///
    /// let mut one = [0; 21];
    /// one[20] = 1;
    /// let base_point = BinaryCurve::Sect163k1.public_point(&one)?;
    /// assert_eq!(base_point[..4], [0x04, 0x02, 0xfe, 0x13]);
    /// # Ok::<(), binary_curves::Error>(())
    /// ```
    ///
    /// # Errors
    /// [`Error::Secret`] if the private key has the wrong length or is out of range.
    pub fn public_point(self, secret: &[u8]) -> Result<Vec<u8>, Error> {
        let group = self.group();
        group.order().decode(secret).ok_or(Error::Secret)?;
        // A nonzero scalar less than the order never yields the point at infinity.
        group.multiply_generator(secret).ok_or(Error::Secret)
    }

    /// Decompresses a point encoded as `02 || x` or `03 || x` (SEC 1 section 2.3.4).
    ///
    /// The result is on the curve, but call [`Self::check_public`] before using it as a public key.
    ///
    /// # Errors
    /// [`Error::PointForm`], [`Error::CoordinateTooLarge`], or [`Error::NotOnCurve`] if x is zero
    /// or no point has this x.
    pub fn decompress(self, point: &[u8]) -> Result<Vec<u8>, Error> {
        self.group().decompress(point)
    }

    /// Validates a public key. It must be an uncompressed point in the base point's subgroup, and
    /// not the point at infinity (SEC 1 section 3.2.2.1).
    ///
    /// # Errors
    /// [`Error::PointForm`], [`Error::CoordinateTooLarge`], [`Error::NotOnCurve`] or
    /// [`Error::WrongOrder`], checked in that order.
    pub fn check_public(self, point: &[u8]) -> Result<(), Error> {
        self.group().check(point)
    }

    /// Signs a hash with ECDSA and a random nonce (FIPS 186-4 section 6.4). If the hash is longer
    /// than n, only its leftmost bits are signed.
    ///
    /// # Errors
    /// [`Error::Secret`] if the private key has the wrong length or is out of range.
    pub fn sign_prehash(
        self,
        secret: &[u8],
        hash: &[u8],
        rng: &mut dyn CryptoRng,
    ) -> Result<Signature, Error> {
        ecdsa::sign(self.group(), secret, hash, rng)
    }

    /// Verifies an ECDSA signature of a hash, after checking the public key. Variable time.
    ///
    /// # Errors
    /// [`Error::Signature`] if the signature is invalid, or any error from [`Self::check_public`].
    pub fn verify_prehash(
        self,
        point: &[u8],
        hash: &[u8],
        signature: &Signature,
    ) -> Result<(), Error> {
        ecdsa::verify(self.group(), point, hash, signature)
    }

    fn group(self) -> &'static dyn CurveGroup {
        match self {
            Self::Sect163k1 => &constants::SECT163K1,
            Self::Sect163r2 => &constants::SECT163R2,
            Self::Sect233k1 => &constants::SECT233K1,
            Self::Sect233r1 => &constants::SECT233R1,
            Self::Sect283k1 => &constants::SECT283K1,
            Self::Sect283r1 => &constants::SECT283R1,
            Self::Sect409k1 => &constants::SECT409K1,
            Self::Sect409r1 => &constants::SECT409R1,
            Self::Sect571k1 => &constants::SECT571K1,
            Self::Sect571r1 => &constants::SECT571R1,
        }
    }
}
