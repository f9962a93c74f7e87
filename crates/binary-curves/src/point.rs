//! Affine points and the curve equation. Addition, decompression and the point checks run in
//! variable time, and are for public values only. Use [`crate::ladder`] for secret scalars.

use crypto_bigint::ctutils::{Choice, CtSelect};
use zeroize::Zeroize;

use crate::field::Element;

/// The coefficients of the curve y² + xy = x³ + ax² + b (SEC 1 section 2.2.2).
pub(super) struct Equation<const WORDS: usize> {
    pub(super) a: Element<WORDS>,
    /// Must be nonzero, or the curve would be singular.
    pub(super) b: Element<WORDS>,
}

/// An affine point. The point at infinity has no affine coordinates, and is represented as `None`.
#[cfg_attr(test, derive(Debug))]
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Point<const WORDS: usize> {
    pub(super) x: Element<WORDS>,
    pub(super) y: Element<WORDS>,
}

impl<const WORDS: usize> Point<WORDS> {
    /// Negates the point: -(x, y) = (x, x + y).
    pub(super) fn negate(self) -> Self {
        Self { x: self.x, y: self.x + self.y }
    }
}

impl<const WORDS: usize> CtSelect for Point<WORDS> {
    fn ct_select(&self, other: &Self, choice: Choice) -> Self {
        Self { x: self.x.ct_select(&other.x, choice), y: self.y.ct_select(&other.y, choice) }
    }
}

impl<const WORDS: usize> Zeroize for Point<WORDS> {
    fn zeroize(&mut self) {
        self.x.zeroize();
        self.y.zeroize();
    }
}

impl<const WORDS: usize> Equation<WORDS> {
    /// Multiplies by the coefficient a, which is 0 or 1 on all ten curves.
    pub(super) fn times_a(&self, element: Element<WORDS>) -> Element<WORDS> {
        if self.a == Element::ZERO { Element::ZERO } else { element }
    }

    /// Multiplies by the coefficient b, which is 1 on the Koblitz curves.
    pub(super) fn times_b(&self, element: Element<WORDS>) -> Element<WORDS> {
        if self.b == Element::ONE { element } else { self.b * element }
    }

    /// Whether the point is on the curve.
    pub(super) fn contains(&self, Point { x, y }: Point<WORDS>) -> bool {
        y.square() + x * y == x.square() * (x + self.a) + self.b
    }

    /// Whether a point on the curve, with x ≠ 0, is in the odd-order subgroup.
    ///
    /// The curve has 2n points if a = 1 and 4n points if a = 0, so the point must be halvable once
    /// or twice, respectively. A point (x, y) can be halved if and only if x + a has trace zero,
    /// that is, if λ² + λ = x + a has a solution. The halved point's x coordinate is the square
    /// root of y + x(λ + 1), and taking a square root preserves the trace (Knudsen, "Elliptic
    /// scalar multiplication using point halving", ASIACRYPT 1999).
    pub(super) fn has_odd_order(&self, Point { x, y }: Point<WORDS>) -> bool {
        let Some(slope) = (x + self.a).solve_quadratic() else { return false };
        let half_square = y + x * (slope + Element::ONE);
        self.a != Element::ZERO || half_square.solve_quadratic().is_some()
    }

    /// Decompresses a point, given its `x` coordinate and the lowest bit of y / x. Returns `None`
    /// if `x` is zero or there is no such point.
    ///
    /// As in SEC 1 section 2.3.4, y = xz, where z is a solution of z² + z = x + a + b / x².
    pub(super) fn lift(&self, x: Element<WORDS>, bit: bool) -> Option<Point<WORDS>> {
        let z = (x + self.a + self.b * x.square().invert()).solve_quadratic()?;
        let z = if z.is_odd() == bit { z } else { z + Element::ONE };
        let point = Point { x, y: x * z };
        (x != Element::ZERO && self.contains(point)).then_some(point)
    }

    /// Adds two points on the curve (SEC 1 section 2.2.2). `None` is the point at infinity.
    pub(super) fn add(
        &self,
        left: Option<Point<WORDS>>,
        right: Option<Point<WORDS>>,
    ) -> Option<Point<WORDS>> {
        let (Some(left), Some(right)) = (left, right) else {
            // Adding the point at infinity leaves the other point unchanged.
            return left.or(right);
        };
        if left == right.negate() {
            return None;
        }
        let slope = if left == right {
            // The tangent's slope is x + y / x. A point with x = 0 is its own negative and was
            // handled above, so the division is safe.
            left.x + left.y * left.x.invert()
        } else {
            (left.y + right.y) * (left.x + right.x).invert()
        };
        let x = slope.square() + slope + left.x + right.x + self.a;
        let y = slope * (left.x + x) + x + left.y;
        Some(Point { x, y })
    }
}
