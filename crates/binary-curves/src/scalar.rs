//! Integers modulo the group order n, built on `crypto-bigint`, whose operations run in constant
//! time unless their names say otherwise.

use crypto_bigint::ctutils::CtLt;
use crypto_bigint::modular::{BoxedMontyForm, BoxedMontyParams};
use crypto_bigint::{BoxedUint, Odd};
use rand_core::CryptoRng;
use zeroize::Zeroizing;

/// The order n of a base point, an odd prime.
pub(super) struct Order {
    parameters: BoxedMontyParams,
    /// The bit length of n.
    bits: u32,
}

/// An integer modulo n, wiped when dropped.
pub(super) struct Scalar(Zeroizing<BoxedMontyForm>);

impl Order {
    /// Parses n from big-endian bytes, which may have leading zeros.
    pub(super) fn new(bytes: &[u8]) -> Self {
        let order = BoxedUint::from_be_slice_vartime(bytes);
        let bits = order.bit_width_vartime();
        // Never panics: the orders are this crate's own constants, all odd.
        #[allow(clippy::expect_used)]
        let order = Odd::new(order).into_option().expect("an odd order");
        Self { parameters: BoxedMontyParams::new_vartime(order), bits }
    }

    /// The length of an encoded scalar in bytes.
    pub(super) fn length(&self) -> usize {
        self.bits.div_ceil(8) as usize
    }

    /// Encodes n as [`Self::length`] big-endian bytes.
    #[cfg(test)]
    pub(super) fn encode(&self) -> Vec<u8> {
        self.encode_integer(self.parameters.modulus()).to_vec()
    }

    /// Generates a uniformly random integer in 1..n, as [`Self::length`] big-endian bytes.
    ///
    /// Uses rejection sampling (FIPS 186-4 appendix B.4.2). Candidates have the bit length of n, so
    /// fewer than two attempts are expected. A rejected candidate reveals nothing about the next
    /// one.
    pub(super) fn random_scalar(&self, rng: &mut dyn CryptoRng) -> (Zeroizing<Vec<u8>>, Scalar) {
        let mut bytes = Zeroizing::new(vec![0; self.length()]);
        loop {
            rng.fill_bytes(&mut bytes);
            bytes[0] &= 0xff >> self.excess_bits();
            if let Some(scalar) = self.decode(&bytes) {
                return (bytes, scalar);
            }
        }
    }

    /// Parses a scalar from exactly [`Self::length`] big-endian bytes. Returns `None` if the length
    /// is wrong or the value isn't in 1..n.
    pub(super) fn decode(&self, bytes: &[u8]) -> Option<Scalar> {
        if bytes.len() != self.length() {
            return None;
        }

        let integer = Zeroizing::new(self.integer(bytes));
        let in_range = !integer.is_zero() & integer.ct_lt(self.parameters.modulus());
        if !in_range.to_bool() {
            return None;
        }

        // The scalar takes ownership of the clone's memory, and zeroizes it on drop.
        Some(self.scalar(BoxedUint::clone(&integer)))
    }

    /// Reduces a big-endian integer modulo n. Variable time, so the input must be public.
    pub(super) fn reduce(&self, bytes: &[u8]) -> Scalar {
        self.remainder(&self.integer(bytes))
    }

    /// Truncates `hash` to the bit length of n, keeping the leftmost bits, and reduces it modulo n
    /// (FIPS 186-4 section 6.4, SEC 1 section 4.1.3 step 5). Variable time, so `hash` must be
    /// public.
    pub(super) fn reduce_hash(&self, hash: &[u8]) -> Scalar {
        match hash.get(..self.length()) {
            Some(leftmost) => self.remainder(&(self.integer(leftmost) >> self.excess_bits())),
            None => self.reduce(hash),
        }
    }

    /// The number of unused leading bits in an encoded scalar.
    fn excess_bits(&self) -> u32 {
        (8 - self.bits % 8) % 8
    }

    /// Parses big-endian bytes into an integer with the same precision as n. Coordinates and
    /// encoded scalars fit, but longer input would be truncated.
    fn integer(&self, bytes: &[u8]) -> BoxedUint {
        BoxedUint::from_be_slice_truncated(bytes, self.parameters.bits_precision())
    }

    /// Encodes an integer no greater than n as [`Self::length`] big-endian bytes.
    fn encode_integer(&self, integer: &BoxedUint) -> Zeroizing<Vec<u8>> {
        let bytes = Zeroizing::new(integer.to_be_bytes());
        Zeroizing::new(bytes[bytes.len() - self.length()..].to_vec())
    }

    /// Reduces a public integer modulo n. Variable time.
    fn remainder(&self, integer: &BoxedUint) -> Scalar {
        let order = self.parameters.modulus().as_nz_ref();
        self.scalar(integer.rem_vartime(order))
    }

    /// Converts an integer less than n to a scalar.
    fn scalar(&self, integer: BoxedUint) -> Scalar {
        Scalar::wrap(BoxedMontyForm::new(integer, &self.parameters))
    }
}

impl Scalar {
    fn wrap(value: BoxedMontyForm) -> Self {
        Self(Zeroizing::new(value))
    }

    /// Whether this is zero. The result is treated as public.
    pub(super) fn is_zero(&self) -> bool {
        self.0.is_zero().to_bool()
    }

    /// Adds modulo n.
    pub(super) fn add(&self, other: &Self) -> Self {
        Self::wrap(self.0.add(&other.0))
    }

    /// Multiplies modulo n.
    pub(super) fn multiply(&self, other: &Self) -> Self {
        Self::wrap(self.0.mul(&other.0))
    }

    /// Inverts modulo n (Bernstein and Yang 2019). Returns `None` for zero.
    ///
    /// Intermediate values that crypto-bigint leaves on the heap are not wiped.
    pub(super) fn invert(&self) -> Option<Self> {
        self.0.invert().into_option().map(Self::wrap)
    }

    /// Inverts a public scalar modulo n, in variable time. Returns `None` for zero.
    pub(super) fn invert_vartime(&self) -> Option<Self> {
        self.0.invert_vartime().into_option().map(Self::wrap)
    }

    /// Encodes the scalar as [`Order::length`] big-endian bytes.
    pub(super) fn encode(&self, order: &Order) -> Zeroizing<Vec<u8>> {
        order.encode_integer(&Zeroizing::new(self.0.retrieve()))
    }
}
