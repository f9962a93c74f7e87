//! ECDSA, generic over the curve (FIPS 186-4 section 6, SEC 1 section 4.1).

use rand_core::CryptoRng;

use crate::curve::CurveGroup;
use crate::error::Error;

/// An ECDSA signature: two big-endian integers from 1 to n − 1, each as long as a private key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signature {
    /// The x coordinate of nonce · G, modulo n, where G is the base point.
    pub r: Vec<u8>,
    /// The signature's second integer: s = (hash + r · private key) / nonce, modulo n.
    pub s: Vec<u8>,
}

/// Signs a hash (SEC 1 section 4.1.3) with a nonce from `rng`.
pub(super) fn sign(
    group: &dyn CurveGroup,
    secret: &[u8],
    hash: &[u8],
    rng: &mut dyn CryptoRng,
) -> Result<Signature, Error> {
    let order = group.order();
    let secret = order.decode(secret).ok_or(Error::Secret)?;
    let hash = order.reduce_hash(hash);

    loop {
        let (nonce_bytes, nonce) = order.random_scalar(rng);
        // Branching is safe here, because the signature reveals the point and whether r is zero.
        let Some(point) = group.multiply_generator(&nonce_bytes) else {
            continue;
        };
        // The point is encoded as a prefix byte, x and y.
        let x = &point[1..=group.field_length()];
        let r = order.reduce(x);

        // s = (hash + r · secret) / nonce. The nonce and the secret are blinded with a random
        // factor, so that the inversion can't leak the nonce.
        let (_, blind) = order.random_scalar(rng);
        // Neither factor is zero, so the inverse always exists.
        let Some(inverse) = blind.multiply(&nonce).invert() else { continue };
        let blinded_secret = blind.multiply(&secret);
        let blinded_sum = blind.multiply(&hash).add(&r.multiply(&blinded_secret));
        let s = inverse.multiply(&blinded_sum);

        if !r.is_zero() && !s.is_zero() {
            return Ok(Signature { r: r.encode(order).to_vec(), s: s.encode(order).to_vec() });
        }
    }
}

/// Verifies a signature (SEC 1 section 4.1.4), in variable time.
pub(super) fn verify(
    group: &dyn CurveGroup,
    point: &[u8],
    hash: &[u8],
    signature: &Signature,
) -> Result<(), Error> {
    group.check(point)?;
    let order = group.order();
    let r = order.decode(&signature.r).ok_or(Error::Signature)?;
    let s = order.decode(&signature.s).ok_or(Error::Signature)?;

    // The signature is valid if r is the x coordinate of (hash / s) · G + (r / s) · point.
    let inverse = s.invert_vartime().ok_or(Error::Signature)?;
    let generator_scalar = order.reduce_hash(hash).multiply(&inverse).encode(order);
    let point_scalar = r.multiply(&inverse).encode(order);
    let x = group.combine(&generator_scalar, &point_scalar, point)?.ok_or(Error::Signature)?;

    let expected_r = order.reduce(&x).encode(order);
    if *expected_r == signature.r { Ok(()) } else { Err(Error::Signature) }
}
