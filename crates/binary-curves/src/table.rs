//! Constant-time fixed-base scalar multiplication. The scalar is recoded into signed base-2^5
//! digits, and a precomputed table holds the multiple of the base point for every digit at every
//! position. A multiplication then takes one addition per digit and no doublings (Brickell, Gordon,
//! McCurley and Wilson, "Fast exponentiation with precomputation", EUROCRYPT 1992). Signed digits
//! halve the table.
//!
//! Each lookup scans every entry for its position.

use crypto_bigint::ctutils::{Choice, CtEq, CtSelect};
use zeroize::Zeroizing;

use crate::point::{Equation, Point};
use crate::projective::Projective;

/// The window width: the number of bits per digit.
const WIDTH: usize = 5;

/// The number of points that a `Table` stores for each digit of a scalar. This is also the largest
/// absolute value of a signed digit.
const ENTRIES: usize = 1 << (WIDTH - 1);

/// Precomputed multiples of a fixed point.
pub(super) struct Table<const WORDS: usize> {
    /// For each digit position i, least significant first, the multiples k · 2^(5i) · P of the
    /// fixed point P, for k from 1 to 16.
    positions: Vec<[Point<WORDS>; ENTRIES]>,
}

impl<const WORDS: usize> Table<WORDS> {
    /// Precomputes the multiples of `point` that are needed for scalars of up to `bits` bits. Runs
    /// in variable time.
    ///
    /// The multiples are converted to affine coordinates in batches, with one inversion per batch.
    pub(super) fn new(equation: &Equation<WORDS>, point: Point<WORDS>, bits: usize) -> Self {
        // `powers[i]` is 2^(WIDTH · i) · `point`, the value of a 1 at digit position i.
        let mut power = Projective::from(point);
        // Cover one extra bit, because the top digit can carry.
        let powers: Vec<_> = (0..=bits / WIDTH)
            .map(|_| {
                let position = power;
                power = (0..WIDTH).fold(power, |power, _| power.double(equation));
                position
            })
            .collect();

        // `entries[k][i]` is (k + 1) · `powers[i]`. The first row, `firsts`, is `powers` in affine
        // coordinates, and adding it to a row gives the next one.
        let firsts = Projective::all_to_affine(&powers);
        let mut entries = vec![firsts.clone()];
        for entry in 1..ENTRIES {
            let multiples: Vec<_> = entries[entry - 1]
                .iter()
                .zip(&powers)
                .zip(&firsts)
                .map(|((multiple, power), first)| match entry {
                    // The second multiple is `power` + `power`. `add` can't add a point to itself,
                    // so double it instead.
                    1 => power.double(equation),
                    _ => Projective::from(*multiple).add(equation, first),
                })
                .collect();
            entries.push(Projective::all_to_affine(&multiples));
        }

        // Transpose `entries`, so that the multiples for each digit position are together.
        let position = |i: usize| std::array::from_fn(|entry| entries[entry][i]);
        Self { positions: (0..firsts.len()).map(position).collect() }
    }

    /// Multiplies the fixed point by a big-endian scalar, which must fit in the number of bits
    /// passed to `new`. Returns `None` if the result is infinity.
    ///
    /// The addition formula can't add a point to itself. If that happens at the last nonzero digit,
    /// which is negligibly rare for a random scalar, the result is also `None`. At an earlier digit
    /// it would go undetected, but that can't happen if the scalar is less than the point's order.
    pub(super) fn multiply(
        &self,
        equation: &Equation<WORDS>,
        scalar: &[u8],
    ) -> Option<Point<WORDS>> {
        let mut sum = Zeroizing::new(Projective::INFINITY);
        let mut carry = 0;
        for (position, entries) in self.positions.iter().enumerate() {
            let (digit, next_carry) = signed_digit(raw_digit(scalar, position) + carry);
            carry = next_carry;

            // A zero digit adds nothing. To run in constant time, add anyway and keep the old sum.
            let entry = Zeroizing::new(select_entry(entries, digit));
            let with_entry = Zeroizing::new(sum.add(equation, &entry));
            *sum = with_entry.ct_select(&sum, digit.magnitude.ct_eq(&0));
        }
        sum.to_affine().into_option()
    }
}

/// One 5-bit window of a scalar, recoded as a signed digit from -15 to 16.
#[derive(Clone, Copy)]
struct Digit {
    magnitude: u32,
    negative: Choice,
}

/// Returns the unsigned 5-bit digit at `position` in a big-endian scalar. Position 0 is the least
/// significant.
fn raw_digit(scalar: &[u8], position: usize) -> u32 {
    let bit = position * WIDTH;
    let byte = |i: usize| scalar.len().checked_sub(i + 1).map_or(0, |at| u32::from(scalar[at]));
    let bits = byte(bit / 8) | byte(bit / 8 + 1) << 8;
    (bits >> (bit % 8)) & (2 * ENTRIES as u32 - 1)
}

/// Converts a number from 0 to 32 into a signed digit and a carry into the next position. For
/// example, 20 becomes -12 with a carry of 1.
fn signed_digit(number: u32) -> (Digit, u32) {
    let entries = ENTRIES as u32;
    let carry = (number + entries - 1) >> WIDTH;
    let mask = carry.wrapping_neg();
    let magnitude = (number & !mask) | ((2 * entries).wrapping_sub(number) & mask);
    (Digit { magnitude, negative: Choice::from_u8_lsb(carry as u8) }, carry)
}

/// Returns `digit` times the point `entries[0]`, by a constant-time lookup in `entries`. If `digit`
/// is zero, the result is a dummy value that the caller must discard.
fn select_entry<const WORDS: usize>(
    entries: &[Point<WORDS>; ENTRIES],
    digit: Digit,
) -> Point<WORDS> {
    let mut chosen = entries[0];
    for (magnitude, entry) in (2..).zip(&entries[1..]) {
        chosen = chosen.ct_select(entry, digit.magnitude.ct_eq(&magnitude));
    }
    chosen.ct_select(&chosen.negate(), digit.negative)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::field::Element;
    use proptest::prelude::*;

    /// Checks that `Table::multiply` and the Montgomery ladder (`Equation::multiply`) give the same
    /// multiple of a point on an arbitrary curve.
    fn agrees<const WORDS: usize>(scalar: &[u8]) {
        let equation: Equation<WORDS> = Equation { a: Element::ONE, b: Element::from_hex("7") };
        let x = ["2", "3", "4", "5", "6", "7", "8", "9"].map(Element::from_hex);
        let point = x.into_iter().find_map(|x| equation.lift(x, false)).unwrap();
        let table = Table::new(&equation, point, 8 * scalar.len());
        let expected = equation.multiply(scalar, point).into_option();
        assert_eq!(table.multiply(&equation, scalar), expected, "{scalar:02x?}");
    }

    #[test]
    fn multiplying_by_table_lookup_agrees_with_the_montgomery_ladder() {
        for scalar in 0..=100u8 {
            agrees::<3>(&[scalar]);
            agrees::<4>(&[0xff, 0xff, 0xff, scalar]);
            agrees::<9>(&[scalar, 0, 0]);
        }
    }

    #[test]
    fn converting_a_number_to_a_signed_digit_and_a_carry_keeps_its_value() {
        for number in 0..=2 * ENTRIES as u32 {
            let (digit, carry) = signed_digit(number);
            let magnitude = i64::from(digit.magnitude);
            let value = if digit.negative.to_bool() { -magnitude } else { magnitude };
            assert_eq!(value + 32 * i64::from(carry), i64::from(number));
            assert!((-15..=16).contains(&value));
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn table_multiplication_matches_ladder_for_random_scalars(scalar: [u8; 20]) {
            agrees::<3>(&scalar);
            agrees::<4>(&scalar);
            agrees::<9>(&scalar);
        }
    }
}
