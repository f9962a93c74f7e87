//! Elliptic curves over prime fields. Each operation is written once against the `elliptic-curve`
//! traits and dispatched to the RustCrypto crate for the curve. ECDH and base point multiplication
//! use AWS-LC instead if it has the curve.

use ecdsa::{EcdsaCurve, hazmat};
use elliptic_curve::ff::{Field, PrimeField};
use elliptic_curve::group::Curve as _;
use elliptic_curve::ops::{Invert, Reduce};
use elliptic_curve::scalar::IsHigh;
use elliptic_curve::sec1::{FromSec1Point, ModulusSize, ToSec1Point};
use elliptic_curve::{CurveArithmetic, FieldBytes, Generate, NonZeroScalar, PublicKey, Scalar};
use rand_core::CryptoRng;
use zeroize::{Zeroize, Zeroizing};

use super::{Error, aws_lc_ec, point_prefix};

/// A curve over a prime field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PrimeCurve {
    /// prime192v1, NIST P-192.
    P192,
    /// secp224r1, NIST P-224.
    P224,
    /// prime256v1, NIST P-256.
    P256,
    /// secp384r1, NIST P-384.
    P384,
    /// secp521r1, NIST P-521.
    P521,
    /// secp256k1 (SEC 2), which has no NIST name.
    K256,
}

/// Shorthand for the trait bounds that every supported curve satisfies.
trait PrimeOrder:
    EcdsaCurve<FieldBytesSize: ModulusSize>
    + CurveArithmetic<AffinePoint: FromSec1Point<Self> + ToSec1Point<Self>>
{
}

impl<C> PrimeOrder for C where
    C: EcdsaCurve<FieldBytesSize: ModulusSize>
        + CurveArithmetic<AffinePoint: FromSec1Point<C> + ToSec1Point<C>>
{
}

/// Calls `$function::<Curve>` for the crate that implements `$curve`.
macro_rules! for_curve {
    ($curve:expr, $function:ident ( $($argument:expr),* )) => {
        match $curve {
            PrimeCurve::P192 => $function::<p192::NistP192>($($argument),*),
            PrimeCurve::P224 => $function::<p224::NistP224>($($argument),*),
            PrimeCurve::P256 => $function::<p256::NistP256>($($argument),*),
            PrimeCurve::P384 => $function::<p384::NistP384>($($argument),*),
            PrimeCurve::P521 => $function::<p521::NistP521>($($argument),*),
            PrimeCurve::K256 => $function::<k256::Secp256k1>($($argument),*),
        }
    };
}

impl PrimeCurve {
    /// Generates a private key: a uniformly random big-endian integer from 1 to n − 1, with the
    /// same length as a coordinate.
    pub fn generate_secret(self, random: &mut dyn CryptoRng) -> Zeroizing<Vec<u8>> {
        for_curve!(self, generate_secret(random))
    }

    /// The uncompressed public point (`04 || x || y`) of a private key.
    ///
    /// # Errors
    /// [`Error::InvalidSecret`] if the key is zero, not below the order, or of the wrong length.
    pub fn public_point(self, secret: &[u8]) -> Result<Vec<u8>, Error> {
        for_curve!(self, public_point(secret, self.aws_lc()))
    }

    /// Returns AWS-LC's implementation of this curve, if there is one.
    pub(super) fn aws_lc(self) -> Option<aws_lc_ec::AwsLcCurve> {
        match self {
            Self::P224 => Some(aws_lc_ec::P224),
            Self::P256 => Some(aws_lc_ec::P256),
            Self::P384 => Some(aws_lc_ec::P384),
            Self::P521 => Some(aws_lc_ec::P521),
            Self::P192 | Self::K256 => None,
        }
    }

    /// Converts a compressed point to uncompressed form (SEC 1 section 2.3.4).
    ///
    /// # Errors
    /// [`Error::InvalidPoint`] if there is no such point.
    pub fn decompress(self, point: &[u8]) -> Result<Vec<u8>, Error> {
        for_curve!(self, decompress(point))
    }

    /// Computes the ECDH shared secret (the x-coordinate) from a private key and a peer's
    /// uncompressed point.
    ///
    /// # Errors
    /// Same as [`PrimeCurve::public_point`] and [`PrimeCurve::check_public`].
    pub fn shared_secret(self, secret: &[u8], point: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
        if let Some(curve) = self.aws_lc()
            && let Some(key) = curve.open(secret)
            && let Some(shared) = key.shared_secret(point)
        {
            return Ok(shared);
        }
        for_curve!(self, shared_secret(secret, point))
    }

    /// Signs a hash with ECDSA, and returns r and s. Each is big-endian, and padded to the byte
    /// length of the curve's order.
    ///
    /// # Errors
    /// [`Error::InvalidSecret`] if [`PrimeCurve::public_point`] would reject the key.
    pub fn sign_prehash(
        self,
        secret: &[u8],
        hash: &[u8],
        random: &mut dyn CryptoRng,
    ) -> Result<(Vec<u8>, Vec<u8>), Error> {
        for_curve!(self, sign_prehash(secret, hash, random, self.aws_lc()))
    }

    /// Verifies the ECDSA signature (r, s) of `hash` against a public point. `r` and `s` must each
    /// be padded to the byte length of the curve's order.
    #[must_use]
    pub fn verify_prehash(self, point: &[u8], hash: &[u8], r: &[u8], s: &[u8]) -> bool {
        for_curve!(self, verify_prehash(point, hash, r, s))
    }

    /// Checks that `point` is an uncompressed point of the curve. The group has prime order, so
    /// every such point has the right order.
    ///
    /// # Errors
    /// [`Error::InvalidPoint`] if it isn't.
    pub fn check_public(self, point: &[u8]) -> Result<(), Error> {
        for_curve!(self, check_public(point))
    }
}

/// Signs with a random nonce, as in FIPS 186-4 appendix B.5. Returns r and s, big-endian.
fn sign_prehash<C: PrimeOrder>(
    secret: &[u8],
    hash: &[u8],
    random: &mut dyn CryptoRng,
    aws_lc: Option<aws_lc_ec::AwsLcCurve>,
) -> Result<(Vec<u8>, Vec<u8>), Error> {
    let secret = Zeroizing::new(scalar::<C>(secret)?);
    let hash = reduce::<C>(&leftmost_bits(hash, Scalar::<C>::NUM_BITS as usize));

    loop {
        let nonce = Zeroizing::new(NonZeroScalar::<C>::generate_from_rng(random));
        let point = generator_multiple(&nonce, aws_lc);
        // r is the point's x coordinate, which follows the prefix byte. `reduce` cuts off y.
        let r = reduce::<C>(&point[1..]);

        // s = (hash + r · secret) / nonce
        let nonce_inverse = Zeroizing::new(nonce.invert());
        let mut s = **nonce_inverse * (hash + r * **secret);

        // Retry with a new nonce in the extremely unlikely case that r or s is zero.
        if bool::from(r.is_zero() | s.is_zero()) {
            continue;
        }

        // Only secp256k1 sets `NORMALIZE_S`.
        if C::NORMALIZE_S {
            s = choose_high_or_low::<C>(s, random);
        }
        return Ok((r.to_repr().to_vec(), s.to_repr().to_vec()));
    }
}

/// Both (r, s) and (r, -s) are valid signatures. Picks the higher or lower s at random, instead of
/// always the lower.
fn choose_high_or_low<C: PrimeOrder>(s: Scalar<C>, random: &mut dyn CryptoRng) -> Scalar<C> {
    let wants_high = random.next_u32() & 1 == 1;
    if bool::from(s.is_high()) == wants_high { s } else { -s }
}

/// Shortens a hash to at most `count` bits (FIPS 186-4 section 6.4), and returns them as a
/// big-endian integer.
fn leftmost_bits(hash: &[u8], count: usize) -> Vec<u8> {
    let hash = &hash[..hash.len().min(count.div_ceil(8))];
    let excess_bits = (8 * hash.len()).saturating_sub(count);

    let mut shifted = Vec::with_capacity(hash.len());
    let mut previous = 0;
    for &byte in hash {
        let [_, low] = (u16::from_be_bytes([previous, byte]) >> excess_bits).to_be_bytes();
        shifted.push(low);
        previous = byte;
    }
    shifted
}

/// Keeps the leftmost bytes, up to the field length, and reduces them modulo the order.
fn reduce<C: CurveArithmetic>(bytes: &[u8]) -> Scalar<C> {
    let mut number = FieldBytes::<C>::default();
    let bytes = &bytes[..bytes.len().min(number.len())];
    let zeros = number.len() - bytes.len();
    number[zeros..].copy_from_slice(bytes);
    Scalar::<C>::reduce(&number)
}

fn verify_prehash<C: PrimeOrder>(point: &[u8], hash: &[u8], r: &[u8], s: &[u8]) -> bool {
    let Ok(point) = PublicKey::<C>::from_sec1_bytes(point) else { return false };
    let Ok(r) = FieldBytes::<C>::try_from(r) else { return false };
    let Ok(s) = FieldBytes::<C>::try_from(s) else { return false };
    let Ok(signature) = ecdsa::Signature::<C>::from_scalars(r, s) else { return false };

    // (r, s) and (r, -s) are both valid, but on some curves the `ecdsa` crate requires low s.
    let signature = if C::NORMALIZE_S { signature.normalize_s() } else { signature };
    hazmat::verify_prehashed::<C>(&point.to_projective(), hash, &signature).is_ok()
}

fn scalar<C: CurveArithmetic>(secret: &[u8]) -> Result<NonZeroScalar<C>, Error> {
    let mut bytes = FieldBytes::<C>::try_from(secret).map_err(|_| Error::InvalidSecret)?;
    let scalar = Option::<NonZeroScalar<C>>::from(NonZeroScalar::<C>::from_repr(bytes));
    bytes.zeroize();
    scalar.ok_or(Error::InvalidSecret)
}

fn generate_secret<C: CurveArithmetic>(random: &mut dyn CryptoRng) -> Zeroizing<Vec<u8>> {
    let mut scalar = NonZeroScalar::<C>::generate_from_rng(random);
    let mut bytes = FieldBytes::<C>::from(&scalar);
    scalar.zeroize();
    let secret = Zeroizing::new(bytes.to_vec());
    bytes.zeroize();
    secret
}

fn public_point<C: PrimeOrder>(
    secret: &[u8],
    aws_lc: Option<aws_lc_ec::AwsLcCurve>,
) -> Result<Vec<u8>, Error> {
    let secret = Zeroizing::new(scalar::<C>(secret)?);
    Ok(generator_multiple(&secret, aws_lc))
}

/// Multiplies the base point by `scalar`, and returns the uncompressed result.
fn generator_multiple<C: PrimeOrder>(
    scalar: &NonZeroScalar<C>,
    aws_lc: Option<aws_lc_ec::AwsLcCurve>,
) -> Vec<u8> {
    let bytes = Zeroizing::new(scalar.to_repr());
    if let Some(curve) = aws_lc
        && let Some(point) = curve.public_point(&bytes)
    {
        return point;
    }
    encode_uncompressed(&PublicKey::<C>::from_secret_scalar(scalar))
}

fn shared_secret<C: PrimeOrder>(secret: &[u8], point: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
    let secret = Zeroizing::new(scalar::<C>(secret)?);
    let point = PublicKey::<C>::from_sec1_bytes(point).map_err(|_| Error::InvalidPoint)?;
    let shared = (point.to_projective() * **secret).to_affine();

    // The first byte only marks the point as uncompressed.
    let coordinates = Zeroizing::new(shared.to_sec1_point(false).as_bytes()[1..].to_vec());
    let (x, _y) = coordinates.split_at(coordinates.len() / 2);
    Ok(Zeroizing::new(x.to_vec()))
}

fn check_public<C: PrimeOrder>(point: &[u8]) -> Result<(), Error> {
    if point.first() != Some(&point_prefix::UNCOMPRESSED) {
        return Err(Error::InvalidPoint);
    }
    PublicKey::<C>::from_sec1_bytes(point).map(drop).map_err(|_| Error::InvalidPoint)
}

fn decompress<C: PrimeOrder>(point: &[u8]) -> Result<Vec<u8>, Error> {
    let point = PublicKey::<C>::from_sec1_bytes(point).map_err(|_| Error::InvalidPoint)?;
    Ok(encode_uncompressed(&point))
}

fn encode_uncompressed<C: PrimeOrder>(point: &PublicKey<C>) -> Vec<u8> {
    point.as_affine().to_sec1_point(false).as_bytes().to_vec()
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use rand_core::{Rng, TryCryptoRng, TryRng};

    use super::*;
    use crate::crypto::random;
    use crate::test_support::hex;

    #[test]
    fn aws_lc_and_portable_code_produce_the_same_points_and_signatures() {
        for curve in [PrimeCurve::P224, PrimeCurve::P256, PrimeCurve::P384, PrimeCurve::P521] {
            let fast = curve.aws_lc();
            for seed in 0..50 {
                let mut random = random::from_seed(seed, 0);
                let mut secret = curve.generate_secret(&mut random);
                if seed < 5 {
                    secret.fill(0);
                    *secret.last_mut().unwrap() = seed as u8 + 1;
                }
                let point = for_curve!(curve, public_point(&secret, None)).unwrap();
                assert_eq!(for_curve!(curve, public_point(&secret, fast)).unwrap(), point);

                let hash = vec![seed as u8; 16 + seed as usize];
                let nonces = || random::from_seed(seed, 1);
                let (r, s) =
                    for_curve!(curve, sign_prehash(&secret, &hash, &mut nonces(), None)).unwrap();
                let signature =
                    for_curve!(curve, sign_prehash(&secret, &hash, &mut nonces(), fast));
                assert_eq!(signature, Ok((r.clone(), s.clone())));
                assert!(curve.verify_prehash(&point, &hash, &r, &s));
            }
        }
    }

    /// The `ecdsa` crate and AWS-LC each shorten the digest with their own code.
    #[test]
    fn signature_of_a_long_digest_is_valid_in_other_implementations() {
        use PrimeCurve::{K256, P192, P224, P256, P384, P521};

        let mut random = random::from_seed(0, 0);
        for curve in [P192, P224, P256, P384, P521, K256] {
            let secret = curve.generate_secret(&mut random);
            let point = curve.public_point(&secret).unwrap();

            let field_length = secret.len();
            for length in [field_length - 1, field_length, field_length + 1, 128] {
                let mut hash = vec![0; length];
                random.fill_bytes(&mut hash);
                let case = format!("{curve:?}, {length} bytes");

                let (r, s) = curve.sign_prehash(&secret, &hash, &mut random).unwrap();
                assert!(curve.verify_prehash(&point, &hash, &r, &s), "{case}");

                if let Some(aws_lc) = curve.aws_lc() {
                    assert!(aws_lc.verify(&point, &hash, &r, &s).is_some(), "{case}");
                    let (r, s) = aws_lc.open(&secret).unwrap().sign(&hash).unwrap();
                    assert!(curve.verify_prehash(&point, &hash, &r, &s), "{case}");
                }
            }
        }
    }

    /// A generator that returns the same bytes every time.
    struct Constant(Vec<u8>);

    impl TryRng for Constant {
        type Error = Infallible;

        fn try_next_u32(&mut self) -> Result<u32, Infallible> {
            unimplemented!("nonces are drawn as bytes")
        }

        fn try_next_u64(&mut self) -> Result<u64, Infallible> {
            unimplemented!("nonces are drawn as bytes")
        }

        fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
            bytes.copy_from_slice(&self.0);
            Ok(())
        }
    }

    impl TryCryptoRng for Constant {}

    /// RFC 6979 appendix A.2.5: P-256, SHA-256, message "sample".
    #[test]
    fn ecdsa_with_fixed_nonce_matches_rfc_6979_test_vector() {
        let secret = hex("c9afa9d845ba75166b5c215767b1d6934e50c3db36e89b127b8a622b120f6721");
        let nonce = hex("a6e3c57dd01abe90086538398355dd4c3b17aa873382b0f24d6129493d8aad60");
        let hash = hex("af2bdbe1aa9b6ec1e2ade1d694f41fc71a831d0268e9891562113d8a62add1bf");
        let r = hex("efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716");
        let s = hex("f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8");
        let signature = PrimeCurve::P256.sign_prehash(&secret, &hash, &mut Constant(nonce));
        assert_eq!(signature, Ok((r, s)));
    }
}
