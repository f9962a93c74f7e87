//! Variable-time scalar multiplication of public points on Koblitz curves, using τ-adic expansions.
//!
//! On a curve whose coefficients are 0 or 1, squaring both coordinates of a point yields another
//! point. This Frobenius map τ satisfies τ² + 2 = μτ with μ = ±1, so a scalar can be expanded in
//! powers of τ instead of powers of two, and each doubling becomes three squarings (Solinas,
//! "Efficient arithmetic on Koblitz curves", Designs, Codes and Cryptography 19, 2000).

use crypto_bigint::{Choice, NonZero, U320, U896};

use crate::field::Element;
use crate::point::{Equation, Point};
use crate::projective::Projective;

/// An element x₀ + x₁τ of the ring `Z[τ]`, where τ is the Frobenius map. The coefficients are in
/// two's complement: 896 bits wide for intermediate products, and 320 for a reduced scalar.
type Integer<T> = [T; 2];

/// The Frobenius map τ on a Koblitz curve's prime-order subgroup.
pub(super) struct Frobenius {
    /// Whether μ is -1, which is the case when the coefficient a is 0.
    mu_is_negative: Choice,
    /// δ = (τ^m - 1) / (τ - 1), which maps every point in the subgroup to infinity.
    annihilator: Integer<U896>,
    /// The order of the subgroup, computed as the norm of `annihilator`.
    order: NonZero<U896>,
}

impl Frobenius {
    /// Computes the constants of the Frobenius map for a curve. Returns `None` if it isn't a
    /// Koblitz curve.
    pub(super) fn new<const WORDS: usize>(equation: &Equation<WORDS>) -> Option<Self> {
        if equation.b != Element::ONE {
            return None;
        }

        // The map τ satisfies τ² = μτ - 2, where μ is 1 or -1. `mu` multiplies by μ.
        let mu_is_negative = equation.a.is_zero();
        let mu = |value: U896| value.wrapping_neg_if(mu_is_negative);

        // δ = τ^(m - 1) + … + τ + 1, by Horner's rule: multiply by τ and add 1, m times. The pair
        // `[x0, x1]` stands for x₀ + x₁τ.
        let mut annihilator = [U896::ZERO, U896::ZERO];
        for _ in 0..Element::<WORDS>::DEGREE {
            let [x0, x1] = annihilator;
            // (x₀ + x₁τ)τ = -2x₁ + (x₀ + μx₁)τ
            let times_tau = [x1.wrapping_neg().wrapping_shl(1), x0.wrapping_add(&mu(x1))];
            annihilator = [times_tau[0].wrapping_add(&U896::ONE), times_tau[1]];
        }

        // The subgroup's order is the norm of δ: x₀² + μx₀x₁ + 2x₁².
        let [x0, x1] = annihilator;
        let norm = x0
            .wrapping_mul(&x0)
            .wrapping_add(&mu(x0.wrapping_mul(&x1)))
            .wrapping_add(&x1.wrapping_mul(&x1).wrapping_shl(1));
        let order = NonZero::new(norm).into_option()?;
        Some(Self { mu_is_negative, annihilator, order })
    }

    /// Multiplies a point in the subgroup by a big-endian scalar less than its order. Returns
    /// `None` if the result is infinity, and for the rare scalars that lead to an addition of equal
    /// or opposite points.
    pub(super) fn multiply<const WORDS: usize>(
        &self,
        equation: &Equation<WORDS>,
        scalar: &[u8],
        point: Point<WORDS>,
    ) -> Option<Point<WORDS>> {
        let negative = point.negate();
        let mut digits = self.digits(self.reduce(scalar)).into_iter().rev();
        // Start from ±`point`, because the most significant digit is 1 or -1.
        let mut sum = Projective::from(if digits.next()? > 0 { point } else { negative });

        // Like double-and-add, with the Frobenius map in place of doubling.
        for digit in digits {
            sum = sum.frobenius();
            if digit != 0 {
                sum = sum.add(equation, if digit > 0 { &point } else { &negative });
                if sum.is_infinite().to_bool() {
                    return None;
                }
            }
        }
        sum.to_affine().into_option()
    }

    fn mu(&self, value: U896) -> U896 {
        value.wrapping_neg_if(self.mu_is_negative)
    }

    /// Reduces the scalar modulo δ, rounding the quotient toward zero (Solinas, section 5.1). The
    /// result is small, and differs from the scalar by a multiple of δ. A pair `[x0, x1]` stands
    /// for x₀ + x₁τ.
    fn reduce(&self, scalar: &[u8]) -> Integer<U320> {
        let mut bytes = [0; U896::BYTES];
        let start = bytes.len() - scalar.len();
        bytes[start..].copy_from_slice(scalar);
        let scalar = U896::from_be_slice(&bytes);

        // To divide the scalar by δ (`annihilator`), multiply it by the conjugate of δ and divide
        // by the norm of δ (`order`).
        let [d0, d1] = self.annihilator;
        let quotient = |coefficient: U896| {
            // Compute `coefficient` · `scalar` / `order`. The division is unsigned, so remove the
            // sign first and restore it afterward.
            let negative = coefficient.as_int().is_negative();
            let product = coefficient.wrapping_neg_if(negative).wrapping_mul(&scalar);
            product.div_rem_vartime(&self.order).0.wrapping_neg_if(negative)
        };
        // The conjugate of d₀ + d₁τ is (d₀ + μd₁) - d₁τ.
        let (q0, q1) = (quotient(d0.wrapping_add(&self.mu(d1))), quotient(d1.wrapping_neg()));

        // The remainder is scalar - (q₀ + q₁τ)(d₀ + d₁τ). With τ² = μτ - 2, that gives:
        //   r₀ = scalar - q₀d₀ + 2q₁d₁
        //   r₁ = -(q₀d₁ + q₁d₀ + μq₁d₁)
        let high = q1.wrapping_mul(&d1);
        let r0 = scalar.wrapping_sub(&q0.wrapping_mul(&d0)).wrapping_add(&high.wrapping_shl(1));
        let r1 = q0.wrapping_mul(&d1).wrapping_add(&q1.wrapping_mul(&d0));
        let r1 = r1.wrapping_add(&self.mu(high)).wrapping_neg();
        [r0.resize(), r1.resize()]
    }

    /// Computes the τ-adic non-adjacent form: digits -1, 0 and 1, least significant first, with no
    /// two adjacent nonzero digits (Solinas, algorithm 1).
    fn digits(&self, number: Integer<U320>) -> Vec<i8> {
        // The part that is left to expand is r₀ + r₁τ.
        let [mut r0, mut r1] = number;
        let mut digits = Vec::new();
        while r0 != U320::ZERO || r1 != U320::ZERO {
            // The digit is 0 if r₀ is even. Otherwise it is r₀ - 2r₁ modulo 4, taken as ±1, which
            // makes the next digit 0. Only the lowest bytes matter modulo 4.
            let low = |value: &U320| value.to_le_bytes()[0];
            let digit = match low(&r0).wrapping_sub(low(&r1).wrapping_mul(2)) % 4 {
                1 => 1,
                3 => -1,
                _ => 0,
            };

            // Subtract the digit.
            match digit {
                1 => r0 = r0.wrapping_sub(&U320::ONE),
                -1 => r0 = r0.wrapping_add(&U320::ONE),
                _ => {}
            }
            digits.push(digit);

            // Divide by τ, giving (r₁ + μr₀/2) - (r₀/2)τ. This is exact because r₀ is now even.
            let half = *r0.as_int().shr_vartime(1).as_uint();
            r0 = r1.wrapping_add(&half.wrapping_neg_if(self.mu_is_negative));
            r1 = half.wrapping_neg();
        }
        digits
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// A Koblitz curve's prime-order subgroup.
    struct Subgroup<const WORDS: usize> {
        equation: Equation<WORDS>,
        frobenius: Frobenius,
        point: Point<WORDS>,
        order: Vec<u8>,
    }

    impl<const WORDS: usize> Subgroup<WORDS> {
        fn new() -> Self {
            // Of the SEC 2 Koblitz curves, only sect163k1 has a = 1. Its field elements take three
            // 64-bit words.
            let a = if WORDS == 3 { Element::ONE } else { Element::ZERO };
            let equation = Equation { a, b: Element::ONE };
            let frobenius = Frobenius::new(&equation).unwrap();
            let x = ["2", "3", "4", "5", "6", "7", "8", "9"].map(Element::from_hex);
            let point = x.into_iter().find_map(|x| equation.lift(x, false));
            // Double the point twice. The cofactor is 2 or 4, so the result is in the subgroup.
            let twice = equation.add(point, point);
            let point = equation.add(twice, twice).unwrap();
            let order = frobenius.order.to_be_bytes();
            let order = order.as_ref().iter().copied().skip_while(|byte| *byte == 0).collect();
            Self { equation, frobenius, point, order }
        }

        fn agrees_with_the_ladder(&self, scalar: &[u8]) {
            let expected = self.equation.multiply(scalar, self.point).into_option();
            let multiple = self.frobenius.multiply(&self.equation, scalar, self.point);
            assert_eq!(multiple, expected, "{scalar:02x?}");
        }
    }

    fn acts_on_the_subgroup<const WORDS: usize>() {
        let Subgroup::<WORDS> { equation, frobenius, point, order } = Subgroup::new();
        assert!(equation.multiply(&order, point).is_none().to_bool());

        // Check that τ²(P) + 2P = μτ(P).
        let image = Projective::from(point).frobenius();
        let twice = equation.add(Some(point), Some(point));
        let left = equation.add(image.frobenius().to_affine().into_option(), twice);
        let image = image.to_affine().into_option();
        let negative = frobenius.mu_is_negative.to_bool();
        assert_eq!(left, image.map(|point| if negative { point.negate() } else { point }));
    }

    #[test]
    fn frobenius_map_satisfies_its_characteristic_equation() {
        acts_on_the_subgroup::<3>();
        acts_on_the_subgroup::<4>();
        acts_on_the_subgroup::<5>();
        acts_on_the_subgroup::<7>();
        acts_on_the_subgroup::<9>();
        let other: Equation<3> = Equation { a: Element::ONE, b: Element::from_hex("7") };
        assert!(Frobenius::new(&other).is_none());
    }

    fn agrees_at_the_edges<const WORDS: usize>() {
        let subgroup = Subgroup::<WORDS>::new();
        for scalar in 0..=100 {
            subgroup.agrees_with_the_ladder(&[scalar]);
        }
        let mut scalar = subgroup.order.clone();
        *scalar.last_mut().unwrap() -= 1;
        subgroup.agrees_with_the_ladder(&scalar);
        scalar[1..].fill(0xff);
        scalar[0] >>= 1;
        subgroup.agrees_with_the_ladder(&scalar);
    }

    #[test]
    fn tau_adic_method_and_montgomery_ladder_agree_in_edge_cases() {
        agrees_at_the_edges::<3>();
        agrees_at_the_edges::<4>();
        agrees_at_the_edges::<5>();
        agrees_at_the_edges::<7>();
        agrees_at_the_edges::<9>();
    }

    fn agrees_at_random<const WORDS: usize>(bytes: &[u8]) {
        let subgroup = Subgroup::<WORDS>::new();
        // Clear the first byte, so that the scalar is less than the order.
        let mut scalar = bytes[..subgroup.order.len()].to_vec();
        scalar[0] = 0;
        subgroup.agrees_with_the_ladder(&scalar);

        // Check the τ-adic form: no adjacent nonzero digits, and about one digit per field bit.
        let frobenius = &subgroup.frobenius;
        let digits = frobenius.digits(frobenius.reduce(&scalar));
        assert!(digits.windows(2).all(|pair| pair[0] == 0 || pair[1] == 0));
        assert!(digits.len() < Element::<WORDS>::DEGREE + 5);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn tau_adic_method_and_montgomery_ladder_agree_on_random_scalars(bytes: [[u8; 24]; 3]) {
            let bytes = bytes.as_flattened();
            agrees_at_random::<3>(bytes);
            agrees_at_random::<4>(bytes);
            agrees_at_random::<5>(bytes);
            agrees_at_random::<7>(bytes);
            agrees_at_random::<9>(bytes);
        }
    }
}
