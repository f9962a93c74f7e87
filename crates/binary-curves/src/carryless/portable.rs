//! Portable polynomial multiplication, built on integer multiplication.

/// Multiplies two polynomials, and returns the low and high halves of the product.
///
/// Schoolbook multiplication over words.
pub(super) fn multiply<const WORDS: usize>(
    left: &[u64; WORDS],
    right: &[u64; WORDS],
) -> [[u64; WORDS]; 2] {
    let mut product = [[0; WORDS]; 2];
    let words = product.as_flattened_mut();
    for (i, &left_word) in left.iter().enumerate() {
        for (j, &right_word) in right.iter().enumerate() {
            let [low, high] = halves(multiply_words(left_word, right_word));
            words[i + j] ^= low;
            words[i + j + 1] ^= high;
        }
    }
    product
}

/// Squares a polynomial, and returns the low and high halves of the result.
///
/// Squaring is linear over GF(2), so it only inserts a zero bit after each coefficient.
pub(super) fn square<const WORDS: usize>(operand: &[u64; WORDS]) -> [[u64; WORDS]; 2] {
    let mut product = [[0; WORDS]; 2];
    let words = product.as_flattened_mut();
    for (i, &word) in operand.iter().enumerate() {
        words[2 * i] = spread(word & 0xffff_ffff);
        words[2 * i + 1] = spread(word >> 32);
    }
    product
}

/// The carry-less product of two words.
///
/// Uses integer multiplication with "holes", like BearSSL's `bmul64` (Thomas Pornin). Each operand
/// is split into four lanes that keep every fourth bit. Multiplying two lanes accumulates bit
/// products in 4-bit slots. As long as no slot exceeds 15, its lowest bit is the carry-less result.
/// A full lane has 16 bits and could overflow a slot, so the top four bits of `left` are handled
/// separately, with masks.
///
/// Assumes that the CPU's integer multiplication runs in constant time, as it does on most current
/// 64-bit processors.
fn multiply_words(left: u64, right: u64) -> u128 {
    // The mask of lane 0: bits 0, 4, 8 and so on. Lane n is `LANE << n`.
    const LANE: u128 = 0x1111_1111_1111_1111_1111_1111_1111_1111;
    // How many low bits of `left` go into lanes: 15 per lane, the most that a slot can count.
    const SLOTTED_BITS: u32 = 60;

    let lanes = |word: u64| [0, 1, 2, 3].map(|lane| u128::from(word) & (LANE << lane));
    let left_lanes = lanes(left & ((1 << SLOTTED_BITS) - 1));
    let right_lanes = lanes(right);

    let mut product = 0;
    for lane in 0..4 {
        // Lane i times lane j lands in lane (i + j) mod 4, so pair each i with j = `lane` - i.
        // Adding 4 keeps that difference from going negative.
        let sum = (0..4).fold(0, |sum, i| sum ^ (left_lanes[i] * right_lanes[(lane + 4 - i) % 4]));
        // Keep the lowest bit of each slot, and drop the carries.
        product ^= sum & (LANE << lane);
    }

    // Add a shifted copy of `right` for each of the top four bits of `left` that is set.
    for bit in SLOTTED_BITS..u64::BITS {
        // All ones if the bit is set, and otherwise zero. This avoids a branch on secret data.
        let mask = ((left >> bit) & 1).wrapping_neg();
        product ^= u128::from(right & mask) << bit;
    }
    product
}

/// Interleaves the low 32 bits with zeros: bit `i` moves to bit `2i`.
fn spread(word: u64) -> u64 {
    let word = (word | word << 16) & 0x0000_ffff_0000_ffff;
    let word = (word | word << 8) & 0x00ff_00ff_00ff_00ff;
    let word = (word | word << 4) & 0x0f0f_0f0f_0f0f_0f0f;
    let word = (word | word << 2) & 0x3333_3333_3333_3333;
    (word | word << 1) & 0x5555_5555_5555_5555
}

/// Splits `value` into its low and high words.
fn halves(value: u128) -> [u64; 2] {
    [value as u64, (value >> 64) as u64]
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Reference implementation: XORs one shifted copy of `left` for each set bit of `right`.
    fn multiply_bit_by_bit(left: u64, right: u64) -> u128 {
        (0..64)
            .filter(|bit| right >> bit & 1 == 1)
            .fold(0, |sum, bit| sum ^ u128::from(left) << bit)
    }

    #[test]
    fn product_of_two_words_is_correct_when_every_bit_is_set() {
        let full = u64::MAX;
        assert_eq!(multiply_words(full, full), multiply_bit_by_bit(full, full));
    }

    #[test]
    fn multi_word_product_carries_across_words() {
        assert_eq!(multiply(&[1 << 63, 1 << 63], &[2, 3]), [[0, 1 ^ (1 << 63)], [1 << 63, 1]]);
    }

    proptest! {
        #[test]
        fn product_of_two_words_matches_a_bit_by_bit_calculation(left: u64, right: u64) {
            prop_assert_eq!(multiply_words(left, right), multiply_bit_by_bit(left, right));
        }

        #[test]
        fn squaring_a_value_is_the_same_as_multiplying_it_by_itself(operand: [u64; 3]) {
            prop_assert_eq!(square(&operand), multiply(&operand, &operand));
        }
    }
}
