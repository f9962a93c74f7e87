//! Polynomial-basis arithmetic in the five SEC 2 binary fields GF(2^m), for m = 163, 233, 283, 409
//! and 571.
//!
//! Arithmetic runs in constant time: the instruction sequence depends only on the field, never on
//! the operands. The exceptions are `==`, `from_bytes` and `solve_quadratic`, which are for public
//! values.

use std::ops::{Add, Mul};

use crypto_bigint::ctutils::{Choice, CtEq, CtSelect};
use zeroize::Zeroize;

use crate::carryless;
use crate::modulus::Modulus;

/// An element of GF(2^m), always reduced: a polynomial of degree less than m, packed 64
/// coefficients per word, least significant word first. `==` isn't constant time, so use it only on
/// public values.
#[cfg_attr(test, derive(Debug))]
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Element<const WORDS: usize>([u64; WORDS]);

impl<const WORDS: usize> Element<WORDS> {
    /// The degree m of the field over GF(2), which is the size of an element in bits.
    pub(super) const DEGREE: usize = Modulus::of_words(WORDS).degree;

    /// The length of an encoded element in bytes.
    pub(super) const LENGTH: usize = Self::DEGREE.div_ceil(8);

    /// The additive identity.
    pub(super) const ZERO: Self = Self([0; WORDS]);

    /// The multiplicative identity.
    pub(super) const ONE: Self = Self::from_hex("1");

    /// Parses a hexadecimal constant. Invalid input is a compile-time error.
    pub(super) const fn from_hex(digits: &str) -> Self {
        Self(words_from_hex(digits))
    }

    /// Parses [`Self::LENGTH`] big-endian bytes (SEC 1 section 2.3.6). Returns `None` if the length
    /// is wrong or the value isn't reduced.
    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        if bytes.len() != Self::LENGTH {
            return None;
        }

        // The words are stored least significant first, so start from the last byte.
        let mut words = [0; WORDS];
        for (i, &byte) in bytes.iter().rev().enumerate() {
            words[i / 8] |= u64::from(byte) << (8 * (i % 8));
        }

        // A reduced value has no bits at or above position `DEGREE`.
        let excess = words[WORDS - 1] >> (Self::DEGREE % 64);
        (excess == 0).then_some(Self(words))
    }

    /// Encodes the element as [`Self::LENGTH`] big-endian bytes (SEC 1 section 2.3.5).
    pub(super) fn to_bytes(self) -> Vec<u8> {
        let bytes = self.0.iter().rev().flat_map(|word| word.to_be_bytes());
        bytes.skip(8 * WORDS - Self::LENGTH).collect()
    }

    /// Whether the coefficient of x^0 is one.
    pub(super) fn is_odd(self) -> bool {
        self.0[0] & 1 == 1
    }

    pub(super) fn square(self) -> Self {
        Self(carryless::square(&self.0))
    }

    /// Squares the element `times` times.
    pub(super) fn square_repeatedly(self, times: usize) -> Self {
        (0..times).fold(self, |element, _| element.square())
    }

    /// Computes the inverse as a^(2^m - 2). Zero maps to zero.
    ///
    /// Uses the Itoh-Tsujii algorithm (1988). With e(k) = a^(2^k - 1), the inverse is e(m - 1)². An
    /// addition chain over the bits of m - 1 computes e(m - 1), using e(2k) = e(k)^(2^k) · e(k) and
    /// e(k + 1) = e(k)² · a.
    pub(super) fn invert(self) -> Self {
        let target = Self::DEGREE - 1;
        // `power` is always e(`length`). Starting at e(1) = a covers the top bit of `target`, and
        // each iteration appends its next bit to `length`.
        let mut power = self;
        let mut length = 1;
        for bit in (0..target.ilog2()).rev() {
            power = power.square_repeatedly(length) * power;
            length *= 2;
            if (target >> bit) & 1 == 1 {
                power = power.square() * self;
                length += 1;
            }
        }
        power.square()
    }

    /// Inverts nonzero elements in place with Montgomery's trick (1987), which takes one inversion
    /// in total and three multiplications per element.
    pub(super) fn invert_all(elements: &mut [Self]) {
        // Prefix products: `before[i]` is the product of `elements[..i]`.
        let mut product = Self::ONE;
        let before: Vec<_> = elements
            .iter()
            .map(|element| {
                let before = product;
                product = product * *element;
                before
            })
            .collect();

        // Walk backward. At index i, `inverse` is 1 / (`before[i]` · `elements[i]`), so multiplying
        // it by either factor leaves the inverse of the other.
        let mut inverse = product.invert();
        for (element, before) in elements.iter_mut().zip(before).rev() {
            let inverted = inverse * before;
            inverse = inverse * *element;
            *element = inverted;
        }
    }

    /// Solves z² + z = `self` with the half-trace, which works because the field's degree is odd
    /// (IEEE 1363 A.4.7). The other solution is z + 1. Variable time.
    pub(super) fn solve_quadratic(self) -> Option<Self> {
        let (half_trace, _) = (0..Self::DEGREE.div_ceil(2))
            .fold((Self::ZERO, self), |(sum, power), _| (sum + power, power.square_repeatedly(2)));
        (half_trace.square() + half_trace == self).then_some(half_trace)
    }

    /// Tests for zero in constant time.
    pub(super) fn is_zero(&self) -> Choice {
        self.0.ct_eq(&Self::ZERO.0)
    }
}

impl<const WORDS: usize> Add for Element<WORDS> {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self(std::array::from_fn(|i| self.0[i] ^ other.0[i]))
    }
}

impl<const WORDS: usize> Mul for Element<WORDS> {
    type Output = Self;

    fn mul(self, other: Self) -> Self {
        Self(carryless::multiply(&self.0, &other.0))
    }
}

impl<const WORDS: usize> CtSelect for Element<WORDS> {
    fn ct_select(&self, other: &Self, choice: Choice) -> Self {
        Self(self.0.ct_select(&other.0, choice))
    }
}

impl<const WORDS: usize> Zeroize for Element<WORDS> {
    fn zeroize(&mut self) {
        self.0.zeroize();
    }
}

/// Parses a hexadecimal constant into words, least significant first. An invalid digit or too many
/// digits is a compile-time error.
pub(super) const fn words_from_hex<const WORDS: usize>(digits: &str) -> [u64; WORDS] {
    let digits = digits.as_bytes();
    let mut words = [0; WORDS];
    let mut i = 0;
    while i < digits.len() {
        let digit = digits[digits.len() - 1 - i];
        assert!(digit.is_ascii_hexdigit());
        // Setting bit 0x20 converts an ASCII letter to lowercase.
        let value = if digit <= b'9' { digit - b'0' } else { (digit | 0x20) - b'a' + 10 };
        // A word holds 16 digits of 4 bits each.
        words[i / 16] |= (value as u64) << (4 * (i % 16));
        i += 1;
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::modulus;
    use proptest::array::uniform;
    use proptest::prelude::*;

    /// Generates arbitrary reduced elements, with extra weight on zero and one.
    fn element<const WORDS: usize>() -> impl Strategy<Value = Element<WORDS>> {
        prop_oneof![
            1 => Just(Element::ZERO),
            1 => Just(Element::ONE),
            8 => uniform(uniform(any::<u64>())).prop_map(|product| Element(modulus::reduce(product))),
        ]
    }

    fn axioms<const WORDS: usize>(a: Element<WORDS>, b: Element<WORDS>, c: Element<WORDS>) {
        assert_eq!(a + b, b + a);
        assert_eq!((a + b) + c, a + (b + c));
        assert_eq!(a + Element::ZERO, a);
        assert_eq!(a + a, Element::ZERO);
        assert_eq!(a * b, b * a);
        assert_eq!((a * b) * c, a * (b * c));
        assert_eq!(a * Element::ONE, a);
        assert_eq!(a * (b + c), a * b + a * c);
        assert_eq!(a.square(), a * a);

        let product = if a == Element::ZERO { Element::ZERO } else { Element::ONE };
        assert_eq!(a * a.invert(), product);
        // a^(2^m) = a for every element of GF(2^m).
        assert_eq!(a.square_repeatedly(Element::<WORDS>::DEGREE), a);

        let inverses: Vec<_> =
            [a, b, c].into_iter().filter(|element| *element != Element::ZERO).collect();
        let mut all = inverses.clone();
        Element::invert_all(&mut all);
        assert!(all.iter().zip(inverses).all(|(inverse, element)| *inverse == element.invert()));

        assert_eq!(Element::from_bytes(&a.to_bytes()), Some(a));
        assert_eq!(a.is_zero().to_bool(), a == Element::ZERO);
        assert_eq!(a.ct_select(&b, Choice::FALSE), a);
        assert_eq!(a.ct_select(&b, Choice::TRUE), b);
    }

    #[test]
    fn hex_number_is_parsed_with_the_least_significant_word_first() {
        assert_eq!(words_from_hex("fE00000000000000ab"), [0xab, 0xfe]);
    }

    /// Checks that x^m reduces to the low terms of the modulus, and that decoding rejects unreduced
    /// values and wrong lengths.
    fn reduction<const WORDS: usize>() {
        let x = Element::<WORDS>::from_hex("2");
        let power = (0..Element::<WORDS>::DEGREE).fold(Element::ONE, |power, _| power * x);
        let mut expected = [0; WORDS];
        for term in Modulus::of_words(WORDS).terms {
            expected[term / 64] |= 1 << (term % 64);
        }
        assert_eq!(power, Element(expected));

        let mut unreduced = vec![0; Element::<WORDS>::LENGTH];
        unreduced[0] = 1 << (Element::<WORDS>::DEGREE % 8);
        assert!(Element::<WORDS>::from_bytes(&unreduced).is_none());
        unreduced[0] >>= 1;
        assert!(Element::<WORDS>::from_bytes(&unreduced).is_some());
        assert!(Element::<WORDS>::from_bytes(&unreduced[1..]).is_none());
        assert!(Element::<WORDS>::from_bytes(&[&[0], &unreduced[..]].concat()).is_none());
    }

    #[test]
    fn reduction_matches_the_field_polynomials() {
        reduction::<3>();
        reduction::<4>();
        reduction::<5>();
        reduction::<7>();
        reduction::<9>();
    }

    macro_rules! axioms {
        ($($name:ident: $words:literal,)*) => {
            proptest! {
                #![proptest_config(ProptestConfig::with_cases(64))]
                $(
                    #[test]
                    fn $name(a in element(), b in element(), c in element()) {
                        axioms::<$words>(a, b, c);
                    }
                )*
            }
        };
    }

    axioms! {
        field_axioms_hold_for_degree_163: 3,
        field_axioms_hold_for_degree_233: 4,
        field_axioms_hold_for_degree_283: 5,
        field_axioms_hold_for_degree_409: 7,
        field_axioms_hold_for_degree_571: 9,
    }
}
