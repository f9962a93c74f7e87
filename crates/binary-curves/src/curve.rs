//! A curve and its base point. The [`CurveGroup`] trait works on byte strings, so callers don't
//! depend on the field size.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::error::Error;
use crate::field::{Element, words_from_hex};
use crate::koblitz::Frobenius;
use crate::point::{Equation, Point};
use crate::scalar::Order;
use crate::table::Table;

/// The prefix byte of an uncompressed point (SEC 1 section 2.3.3).
const UNCOMPRESSED: u8 = 4;

/// The prefix bytes of a compressed point, which give the lowest bit of y / x.
const COMPRESSED_EVEN: u8 = 2;
const COMPRESSED_ODD: u8 = 3;

/// The number of base point multiplications to do with the ladder before building the precomputed
/// table. Building it costs about as much as this many multiplications.
const MULTIPLES_WITHOUT_TABLE: u32 = 4;

/// A curve over any field. Points are uncompressed, scalars and coordinates are big endian.
pub(super) trait CurveGroup: Sync {
    /// The length of a coordinate in bytes.
    fn field_length(&self) -> usize;

    /// The order of the base point.
    fn order(&self) -> &Order;

    /// Multiplies the base point by `scalar`. Returns `None` for the point at infinity. Constant
    /// time for scalars of a given length, except for whether the result is infinity.
    fn multiply_generator(&self, scalar: &[u8]) -> Option<Vec<u8>>;

    /// Decompresses a point without checking its order.
    fn decompress(&self, point: &[u8]) -> Result<Vec<u8>, Error>;

    /// Checks that a point has the same order as the base point.
    fn check(&self, point: &[u8]) -> Result<(), Error>;

    /// Computes the x coordinate of `generator_scalar` · G + `point_scalar` · `point`, where G is
    /// the base point. Returns `None` if the sum is the point at infinity. `point` must have the
    /// same order n as G, and the scalars must be less than n. Variable time.
    ///
    /// # Errors
    /// If `point` is malformed, isn't on the curve, or has x = 0.
    fn combine(
        &self,
        generator_scalar: &[u8],
        point_scalar: &[u8],
        point: &[u8],
    ) -> Result<Option<Vec<u8>>, Error>;
}

/// The domain parameters of the curve y² + xy = x³ + ax² + b, in hexadecimal.
pub(super) struct Constants {
    /// The coefficient a, which is 0 or 1 on every curve that this crate supports.
    pub(super) a: &'static str,
    /// The coefficient b: 1 on the Koblitz curves.
    pub(super) b: &'static str,
    /// The base point's x coordinate.
    pub(super) generator_x: &'static str,
    /// The base point's y coordinate.
    pub(super) generator_y: &'static str,
    /// The prime order n of the base point.
    pub(super) order: &'static str,
}

/// A curve over the binary field whose elements are `WORDS` 64-bit words long.
pub(super) struct Curve<const WORDS: usize> {
    pub(super) equation: Equation<WORDS>,
    pub(super) generator: Point<WORDS>,
    order_words: [u64; WORDS],
    order: OnceLock<Order>,
    /// Precomputed multiples of the generator. Building the table is slow, so the first
    /// [`MULTIPLES_WITHOUT_TABLE`] multiplications do without it.
    table: OnceLock<Table<WORDS>>,
    /// How many times the generator has been multiplied without `table`. This determines when
    /// `table` is built.
    multiples: AtomicU32,
    /// The Frobenius map, computed on first use. `None` unless this is a Koblitz curve.
    frobenius: OnceLock<Option<Frobenius>>,
}

impl<const WORDS: usize> Curve<WORDS> {
    /// Parses a curve's constants. Invalid hexadecimal is a compile-time error.
    pub(super) const fn from_hex(constants: Constants) -> Self {
        Self {
            equation: Equation {
                a: Element::from_hex(constants.a),
                b: Element::from_hex(constants.b),
            },
            generator: Point {
                x: Element::from_hex(constants.generator_x),
                y: Element::from_hex(constants.generator_y),
            },
            order_words: words_from_hex(constants.order),
            order: OnceLock::new(),
            table: OnceLock::new(),
            multiples: AtomicU32::new(0),
            frobenius: OnceLock::new(),
        }
    }

    /// The order of the base point, big-endian with leading zeros.
    pub(super) fn order_bytes(&self) -> Vec<u8> {
        self.order_words.iter().rev().flat_map(|word| word.to_be_bytes()).collect()
    }

    /// Multiplies the generator by `scalar`. The scalar must be less than the generator's order n,
    /// and be encoded in as many bytes as n.
    fn generator_multiple(&self, scalar: &[u8]) -> Option<Point<WORDS>> {
        if let Some(table) = self.table_if_worthwhile()
            && let Some(multiple) = table.multiply(&self.equation, scalar)
        {
            return Some(multiple);
        }

        // Fall back to the ladder, which has no exceptional cases.
        self.equation.multiply(scalar, self.generator).into_option()
    }

    /// Returns the precomputed multiples of the generator. Building them is slow, so the first
    /// [`MULTIPLES_WITHOUT_TABLE`] calls return `None` instead.
    fn table_if_worthwhile(&self) -> Option<&Table<WORDS>> {
        if let Some(table) = self.table.get() {
            return Some(table);
        }

        let earlier_calls = self.multiples.fetch_add(1, Ordering::Relaxed);
        if earlier_calls < MULTIPLES_WITHOUT_TABLE {
            return None;
        }

        let scalar_bits = 8 * self.order().length();
        Some(self.table.get_or_init(|| Table::new(&self.equation, self.generator, scalar_bits)))
    }

    /// Multiplies a point in the prime-order subgroup by a scalar that is less than the order and
    /// has the same byte length. Variable time.
    fn point_multiple(&self, scalar: &[u8], point: Point<WORDS>) -> Option<Point<WORDS>> {
        if let Some(frobenius) = self.frobenius.get_or_init(|| Frobenius::new(&self.equation))
            && let Some(multiple) = frobenius.multiply(&self.equation, scalar, point)
        {
            return Some(multiple);
        }

        // Fall back to the ladder, which has no exceptional cases.
        self.equation.multiply(scalar, point).into_option()
    }

    /// Decodes an uncompressed point and checks that it is on the curve. Rejects x = 0, because
    /// that point has order two and so is outside the prime-order subgroup.
    pub(super) fn decode(&self, bytes: &[u8]) -> Result<Point<WORDS>, Error> {
        let Some((&UNCOMPRESSED, coordinates)) = bytes.split_first() else {
            return Err(Error::PointForm);
        };
        if coordinates.len() != 2 * Element::<WORDS>::LENGTH {
            return Err(Error::PointForm);
        }

        let (x, y) = coordinates.split_at(Element::<WORDS>::LENGTH);
        let x = Element::from_bytes(x).ok_or(Error::CoordinateTooLarge)?;
        let y = Element::from_bytes(y).ok_or(Error::CoordinateTooLarge)?;

        let point = Point { x, y };
        if !self.equation.contains(point) {
            return Err(Error::NotOnCurve);
        }
        if x == Element::ZERO {
            return Err(Error::WrongOrder);
        }
        Ok(point)
    }
}

/// Writes a point in uncompressed form (SEC 1 section 2.3.3).
pub(super) fn encode<const WORDS: usize>(point: Point<WORDS>) -> Vec<u8> {
    [vec![UNCOMPRESSED], point.x.to_bytes(), point.y.to_bytes()].concat()
}

impl<const WORDS: usize> CurveGroup for Curve<WORDS> {
    fn field_length(&self) -> usize {
        Element::<WORDS>::LENGTH
    }

    fn order(&self) -> &Order {
        self.order.get_or_init(|| Order::new(&self.order_bytes()))
    }

    fn multiply_generator(&self, scalar: &[u8]) -> Option<Vec<u8>> {
        self.generator_multiple(scalar).map(encode)
    }

    fn decompress(&self, point: &[u8]) -> Result<Vec<u8>, Error> {
        let (prefix, x) = point.split_first().ok_or(Error::PointForm)?;
        let is_odd = match *prefix {
            COMPRESSED_EVEN => false,
            COMPRESSED_ODD => true,
            _ => return Err(Error::PointForm),
        };
        if x.len() != Element::<WORDS>::LENGTH {
            return Err(Error::PointForm);
        }

        let x = Element::from_bytes(x).ok_or(Error::CoordinateTooLarge)?;
        self.equation.lift(x, is_odd).map(encode).ok_or(Error::NotOnCurve)
    }

    fn check(&self, point: &[u8]) -> Result<(), Error> {
        let point = self.decode(point)?;
        // The cofactor is a power of two, so the points of odd order form the base point's
        // subgroup.
        if self.equation.has_odd_order(point) { Ok(()) } else { Err(Error::WrongOrder) }
    }

    fn combine(
        &self,
        generator_scalar: &[u8],
        point_scalar: &[u8],
        point: &[u8],
    ) -> Result<Option<Vec<u8>>, Error> {
        let point = self.decode(point)?;
        let generator_multiple = self.generator_multiple(generator_scalar);
        let point_multiple = self.point_multiple(point_scalar, point);
        let sum = self.equation.add(generator_multiple, point_multiple);
        Ok(sum.map(|sum| sum.x.to_bytes()))
    }
}
