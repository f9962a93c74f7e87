//! Constant-time point addition and doubling in López-Dahab coordinates (x = X/Z, y = Y/Z²), which
//! need no inversion.
//!
//! See "Improved algorithms for elliptic curve arithmetic in GF(2^n)" (SAC 1998). The addition
//! formula is from Al-Daoud, Mahmod, Rushdan and Kilicman, "A new addition formula for elliptic
//! curves over GF(2^n)" (2002).

use crypto_bigint::ctutils::{Choice, CtOption, CtSelect};
use zeroize::Zeroize;

use crate::field::Element;
use crate::point::{Equation, Point};

/// A point in López-Dahab coordinates. The point at infinity has Z = 0.
#[derive(Clone, Copy)]
pub(super) struct Projective<const WORDS: usize> {
    x: Element<WORDS>,
    y: Element<WORDS>,
    z: Element<WORDS>,
}

impl<const WORDS: usize> Projective<WORDS> {
    /// The group's identity element.
    pub(super) const INFINITY: Self = Self { x: Element::ONE, y: Element::ZERO, z: Element::ZERO };

    /// Whether this is the point at infinity.
    pub(super) fn is_infinite(&self) -> Choice {
        self.z.is_zero()
    }

    /// Adds an affine point. If `other` equals `self` or its negative, the result is the point at
    /// infinity, so this can't be used for doubling.
    pub(super) fn add(&self, equation: &Equation<WORDS>, other: &Point<WORDS>) -> Self {
        let Self { x, y, z } = *self;

        // The formula of Al-Daoud et al. `a` and `b` are the differences between the points' y and
        // x coordinates, scaled by z² and z, so the line through the points has slope a / c.
        let a = y + other.y * z.square();
        let b = x + other.x * z;
        let c = b * z;
        let sum_z = c.square();
        let d = other.x * sum_z;
        let sum_x = a.square() + c * (a + b.square() + equation.times_a(c));
        let sum_y = (d + sum_x) * (a * c + sum_z) + (other.y + other.x) * sum_z.square();
        let sum = Self { x: sum_x, y: sum_y, z: sum_z };

        // The formula doesn't hold if `self` is the point at infinity. The sum is then `other`.
        sum.ct_select(&Self::from(*other), self.is_infinite())
    }

    /// Doubles the point without an inversion. The formulas of López and Dahab are
    /// Z' = X²Z², X' = X⁴ + bZ⁴ and Y' = bZ⁴Z' + X'(aZ' + Y² + bZ⁴).
    pub(super) fn double(&self, equation: &Equation<WORDS>) -> Self {
        let Self { x, y, z } = *self;
        let z_square = z.square();
        let b_term = equation.times_b(z_square.square());
        let x_square = x.square();
        let double_z = z_square * x_square;
        let double_x = x_square.square() + b_term;
        let double_y =
            b_term * double_z + double_x * (equation.times_a(double_z) + y.square() + b_term);
        Self { x: double_x, y: double_y, z: double_z }
    }

    /// Applies the Frobenius map, which squares each coordinate. The result is on the same curve
    /// only if the curve's coefficients are 0 or 1.
    pub(super) fn frobenius(&self) -> Self {
        Self { x: self.x.square(), y: self.y.square(), z: self.z.square() }
    }

    /// Converts to affine coordinates with one inversion. Returns none for the point at infinity.
    pub(super) fn to_affine(self) -> CtOption<Point<WORDS>> {
        let inverse = self.z.invert();
        let point = Point { x: self.x * inverse, y: self.y * inverse.square() };
        CtOption::new(point, !self.is_infinite())
    }

    /// Converts finite points to affine coordinates with a single batch inversion.
    pub(super) fn all_to_affine(points: &[Self]) -> Vec<Point<WORDS>> {
        let mut inverses: Vec<_> = points.iter().map(|point| point.z).collect();
        Element::invert_all(&mut inverses);
        let affine = |(point, inverse): (&Self, &Element<WORDS>)| Point {
            x: point.x * *inverse,
            y: point.y * inverse.square(),
        };
        points.iter().zip(&inverses).map(affine).collect()
    }
}

impl<const WORDS: usize> From<Point<WORDS>> for Projective<WORDS> {
    fn from(Point { x, y }: Point<WORDS>) -> Self {
        Self { x, y, z: Element::ONE }
    }
}

impl<const WORDS: usize> CtSelect for Projective<WORDS> {
    fn ct_select(&self, other: &Self, choice: Choice) -> Self {
        Self {
            x: self.x.ct_select(&other.x, choice),
            y: self.y.ct_select(&other.y, choice),
            z: self.z.ct_select(&other.z, choice),
        }
    }
}

impl<const WORDS: usize> Zeroize for Projective<WORDS> {
    fn zeroize(&mut self) {
        self.x.zeroize();
        self.y.zeroize();
        self.z.zeroize();
    }
}
