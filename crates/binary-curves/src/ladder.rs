//! Constant-time scalar multiplication with the x-only Montgomery ladder of López and Dahab, "Fast
//! multiplication on elliptic curves over GF(2^m) without precomputation" (CHES 1999).

use crypto_bigint::ctutils::{Choice, CtOption, CtSelect};
use zeroize::{Zeroize, Zeroizing};

use crate::field::Element;
use crate::point::{Equation, Point};

/// The x coordinate of a point, as the quotient x / z; z is zero at infinity.
#[derive(Clone, Copy)]
struct ProjectiveX<const WORDS: usize> {
    x: Element<WORDS>,
    z: Element<WORDS>,
}

/// The x coordinates of two points whose difference is the base point.
struct Ladder<const WORDS: usize> {
    lower: ProjectiveX<WORDS>,
    upper: ProjectiveX<WORDS>,
}

impl<const WORDS: usize> Equation<WORDS> {
    /// Multiplies `base`, a point on this curve with x ≠ 0, by the big-endian `scalar`. Returns
    /// none if the result is the point at infinity.
    ///
    /// Runs the same steps for every scalar of a given length, including leading zeros, because the
    /// ladder starts at infinity. The formulas hold for every multiple of such a base point, even
    /// if a ladder point is infinity or has x = 0, or the two are negatives of each other. So there
    /// are no special cases, whatever the order of `base`.
    pub(super) fn multiply(&self, scalar: &[u8], base: Point<WORDS>) -> CtOption<Point<WORDS>> {
        let mut ladder = Zeroizing::new(Ladder {
            lower: ProjectiveX { x: Element::ONE, z: Element::ZERO },
            upper: ProjectiveX { x: base.x, z: Element::ONE },
        });

        // `step` doubles `lower`, but a 1 bit must double `upper`, so the two trade places for it.
        // Rather than swap back after each step, swap only when the bit differs from the last.
        let mut swapped = Choice::FALSE;
        for byte in scalar {
            for bit in (0..8).rev() {
                let bit = Choice::from_u8_lsb(byte >> bit);
                ladder.swap(swapped ^ bit);
                ladder.step(self, base.x);
                swapped = bit;
            }
        }
        // Undo any swap that is still in effect.
        ladder.swap(swapped);
        ladder.recover(base)
    }
}

impl<const WORDS: usize> Ladder<WORDS> {
    /// Swaps `self.lower` and `self.upper` in constant time if `choice` is true.
    fn swap(&mut self, choice: Choice) {
        self.lower.x.ct_swap(&mut self.upper.x, choice);
        self.lower.z.ct_swap(&mut self.upper.z, choice);
    }

    /// Performs one ladder step, replacing (P, Q) with (2P, P + Q). `x` is the x coordinate of
    /// P - Q. See Mdouble and Madd in the appendix of López and Dahab.
    fn step(&mut self, equation: &Equation<WORDS>, x: Element<WORDS>) {
        let Self { lower, upper } = self;

        // Madd: `upper`, which is Q, becomes P + Q.
        let left = lower.x * upper.z;
        let right = upper.x * lower.z;
        upper.z = (left + right).square();
        upper.x = x * upper.z + left * right;

        // Mdouble: `lower`, which is P, becomes 2P.
        let x_square = lower.x.square();
        let z_square = lower.z.square();
        lower.x = x_square.square() + equation.times_b(z_square.square());
        lower.z = x_square * z_square;
    }

    /// Converts the ladder's result, `self.lower`, to an affine point. The ladder tracks only x
    /// coordinates, so y is recovered from `base` and `self.upper`, which is `self.lower` + `base`.
    ///
    /// This takes one inversion. See lemma 3 and the algorithm "Mxy" in López and Dahab.
    fn recover(&self, base: Point<WORDS>) -> CtOption<Point<WORDS>> {
        let Self { lower, upper } = self;
        let Point { x, y } = base;

        // With x₁ and x₂ as the affine x coordinates of `lower` and `upper`:
        //   y₁ = (x + x₁) · ((x₁ + x)(x₂ + x) + x² + y) / x + y
        // All divisions share the denominator x · `lower.z` · `upper.z`.
        let zz = lower.z * upper.z;
        let inverse = (x * zz).invert();
        let affine_x = lower.x * upper.z * x * inverse;
        let product = (lower.x + x * lower.z) * (upper.x + x * upper.z);
        let slope = (product + (x.square() + y) * zz) * inverse;
        let affine_y = (x + affine_x) * slope + y;

        // If `upper.z` is zero, `upper` = `lower` + `base` is the point at infinity. The formulas
        // above don't apply then, and the result is the negative of `base`.
        let is_negative = upper.z.is_zero();
        let point = Point { x: affine_x, y: affine_y }.ct_select(&base.negate(), is_negative);
        CtOption::new(point, !lower.z.is_zero())
    }
}

impl<const WORDS: usize> Zeroize for Ladder<WORDS> {
    fn zeroize(&mut self) {
        for point in [&mut self.lower, &mut self.upper] {
            point.x.zeroize();
            point.z.zeroize();
        }
    }
}
