//! Constant-time field multiplication with PCLMULQDQ (Intel, "Intel Carry-Less Multiplication
//! Instruction and its Usage for Computing the GCM Mode", 2010).
//!
//! This is the crate's only unsafe code. Each unsafe block calls a function that needs a CPU with
//! PCLMULQDQ and SSE4.1. Holding a [`Processor`] proves that the CPU has both.
#![allow(unsafe_code)]

use std::arch::x86_64::{
    __m128i, _mm_clmulepi64_si128, _mm_cvtsi128_si64, _mm_extract_epi64, _mm_set_epi64x,
    _mm_setzero_si128, _mm_xor_si128,
};

use crate::modulus::{self, Modulus};

/// Proof that the processor has PCLMULQDQ and SSE4.1: only [`Self::detect`] creates one.
#[derive(Clone, Copy)]
pub(super) struct Processor(());

impl Processor {
    /// Returns `Some` if the CPU supports PCLMULQDQ and SSE4.1. The standard library caches the
    /// feature detection.
    #[inline]
    pub(super) fn detect() -> Option<Self> {
        let present = is_x86_feature_detected!("pclmulqdq") && is_x86_feature_detected!("sse4.1");
        present.then_some(Self(()))
    }

    /// Multiplies two field elements and reduces the result.
    #[inline]
    pub(super) fn multiply<const WORDS: usize>(
        self,
        left: &[u64; WORDS],
        right: &[u64; WORDS],
    ) -> [u64; WORDS] {
        // SAFETY: a `Processor` exists only if the CPU supports PCLMULQDQ and SSE4.1.
        let product = unsafe { multiply(left, right) };
        self.reduce(product)
    }

    /// Squares a field element and reduces the result.
    #[inline]
    pub(super) fn square<const WORDS: usize>(self, operand: &[u64; WORDS]) -> [u64; WORDS] {
        // SAFETY: a `Processor` exists only if the CPU supports PCLMULQDQ and SSE4.1.
        let square = unsafe { square(operand) };
        self.reduce(square)
    }

    /// Reduces a double-width product modulo the field's polynomial.
    ///
    /// Uses PCLMULQDQ if the polynomial's lower terms fit in one word, and portable shifts
    /// otherwise. Three-word elements also use shifts, because at that size moving words between
    /// registers costs more than PCLMULQDQ saves.
    #[inline]
    fn reduce<const WORDS: usize>(self, product: [[u64; WORDS]; 2]) -> [u64; WORDS] {
        match const { low_word(WORDS) } {
            // SAFETY: a `Processor` exists only if the CPU supports PCLMULQDQ and SSE4.1.
            Some(low) if WORDS > 3 => unsafe { reduce(product, low) },
            _ => modulus::reduce(product),
        }
    }
}

/// Returns the modulus without its leading term x^m, or `None` if that doesn't fit in one word.
const fn low_word(words: usize) -> Option<u64> {
    let terms = Modulus::of_words(words).terms;
    let mut word = 0;
    let mut i = 0;
    while i < terms.len() {
        if terms[i] >= 64 {
            return None;
        }
        word |= 1 << terms[i];
        i += 1;
    }
    Some(word)
}

/// Reduces a product modulo x^m + `low`. Since x^m is congruent to `low`, the part at and above x^m
/// can be shifted down by m, multiplied by `low`, and added to the rest.
#[inline]
#[target_feature(enable = "pclmulqdq,sse4.1")]
fn reduce<const WORDS: usize>(product: [[u64; WORDS]; 2], low: u64) -> [u64; WORDS] {
    let degree = const { Modulus::of_words(WORDS).degree };
    // The remainder uses only `top_bits` bits of its last word, and `below` is their mask.
    let top_bits = degree % 64;
    let below = (1 << top_bits) - 1;
    let words = product.as_flattened();

    // Start with the bits below x^m, which are all in the low half of the product.
    let mut remainder = product[0];
    remainder[WORDS - 1] &= below;

    // Fold in the rest, one word at a time.
    let mut carry = 0;
    for i in 0..WORDS {
        // The bits at and above x^m, shifted right by m.
        let excess = words[WORDS - 1 + i] >> top_bits | words[WORDS + i] << (64 - top_bits);
        // This takes two words: the low one belongs at word i, and the high one at word i + 1.
        let [product, next] = multiply_words(excess, low);
        remainder[i] ^= product ^ carry;
        carry = next;
    }

    // The first pass can leave a few bits at or above position m, so reduce those too.
    let excess = remainder[WORDS - 1] >> top_bits | carry << (64 - top_bits);
    remainder[WORDS - 1] &= below;
    remainder[0] ^= multiply_words(excess, low)[0];
    remainder
}

/// The carry-less product of two words.
#[inline]
#[target_feature(enable = "pclmulqdq,sse4.1")]
fn multiply_words(left: u64, right: u64) -> [u64; 2] {
    halves(product(_mm_set_epi64x(left.cast_signed(), right.cast_signed())))
}

/// Multiplies two polynomials with generalized Karatsuba, which takes n(n + 1)/2 word products
/// instead of n² (Weimerskirch and Paar, "Generalizations of the Karatsuba Algorithm for Efficient
/// Implementations", 2006). Let Dᵢ = lᵢrᵢ. Column k of the result is the sum of (lᵢ + lⱼ)(rᵢ + rⱼ)
/// over i < j with i + j = k, plus every Dᵢ for which k - i is a valid index.
///
/// lᵢ and rᵢ share a register, so a single XOR computes both lᵢ + lⱼ and rᵢ + rⱼ.
#[target_feature(enable = "pclmulqdq,sse4.1")]
fn multiply<const WORDS: usize>(left: &[u64; WORDS], right: &[u64; WORDS]) -> [[u64; WORDS]; 2] {
    // Step 1: pack lᵢ and rᵢ into `pairs[i]`. `product` multiplies a register's two halves.
    let mut pairs = [_mm_setzero_si128(); WORDS];
    // With Dᵢ = `left[i]` · `right[i]`, `sums[i]` holds D₀ + … + Dᵢ₋₁ and D₀ + … + Dᵢ. The sum of
    // any range of the Dᵢ then takes one XOR.
    let mut sums = [[_mm_setzero_si128(); 2]; WORDS];
    let mut sum = _mm_setzero_si128();
    for i in 0..WORDS {
        pairs[i] = _mm_set_epi64x(left[i].cast_signed(), right[i].cast_signed());
        let before = sum;
        sum = _mm_xor_si128(sum, product(pairs[i]));
        sums[i] = [before, sum];
    }

    // Step 2: start column k with the sum of the Dᵢ for i from `first` to k - `first`. The columns
    // are stored in two halves, so column k is at `[k / WORDS][k % WORDS]`.
    let mut columns = [[_mm_setzero_si128(); WORDS]; 2];
    for k in 0..2 * WORDS - 1 {
        let first = k.saturating_sub(WORDS - 1);
        columns[k / WORDS][k % WORDS] = _mm_xor_si128(sums[first][0], sums[k - first][1]);
    }

    // Step 3: add (lᵢ + lⱼ)(rᵢ + rⱼ) to column i + j.
    for i in 0..WORDS {
        for j in i + 1..WORDS {
            let column = &mut columns[(i + j) / WORDS][(i + j) % WORDS];
            *column = _mm_xor_si128(*column, product(_mm_xor_si128(pairs[i], pairs[j])));
        }
    }

    // Step 4: each column is two words wide, so add its high word to the next column's low word.
    let mut words = [[0; WORDS]; 2];
    let mut carry = 0;
    for k in 0..2 * WORDS {
        let [low, high] = halves(columns[k / WORDS][k % WORDS]);
        words[k / WORDS][k % WORDS] = carry ^ low;
        carry = high;
    }
    words
}

/// Squares a polynomial without reducing it. Each word is squared separately, because the cross
/// terms cancel over GF(2).
#[target_feature(enable = "pclmulqdq,sse4.1")]
fn square<const WORDS: usize>(operand: &[u64; WORDS]) -> [[u64; WORDS]; 2] {
    let mut words = [[0; WORDS]; 2];
    for (i, word) in operand.iter().enumerate() {
        let word = word.cast_signed();
        let [low, high] = halves(product(_mm_set_epi64x(word, word)));
        words[2 * i / WORDS][2 * i % WORDS] = low;
        words[(2 * i + 1) / WORDS][(2 * i + 1) % WORDS] = high;
    }
    words
}

/// Computes the carry-less product of a register's low and high words.
#[inline]
#[target_feature(enable = "pclmulqdq,sse4.1")]
fn product(words: __m128i) -> __m128i {
    _mm_clmulepi64_si128::<0x10>(words, words)
}

/// Splits a register into its low and high words.
#[inline]
#[target_feature(enable = "pclmulqdq,sse4.1")]
fn halves(value: __m128i) -> [u64; 2] {
    [_mm_cvtsi128_si64(value).cast_unsigned(), _mm_extract_epi64::<1>(value).cast_unsigned()]
}

#[cfg(test)]
mod tests {
    use super::super::portable;
    use super::*;
    use proptest::array::uniform;
    use proptest::prelude::*;

    /// Checks PCLMULQDQ against the portable code, on the first `WORDS` words of each operand.
    fn agree<const WORDS: usize>(left: &[u64; 9], right: &[u64; 9]) {
        let Some(processor) = Processor::detect() else { return };
        let element = |words: &[u64; 9]| {
            let mut element: [u64; WORDS] = *words.first_chunk().unwrap();
            element[WORDS - 1] &= (1 << (Modulus::of_words(WORDS).degree % 64)) - 1;
            element
        };
        let (left, right) = (element(left), element(right));
        let product = modulus::reduce(portable::multiply(&left, &right));
        assert_eq!(processor.multiply(&left, &right), product);
        assert_eq!(processor.square(&left), modulus::reduce(portable::square(&left)));
    }

    fn agree_everywhere(left: &[u64; 9], right: &[u64; 9]) {
        agree::<3>(left, right);
        agree::<4>(left, right);
        agree::<5>(left, right);
        agree::<7>(left, right);
        agree::<9>(left, right);
    }

    #[test]
    fn hardware_and_portable_code_agree_when_every_bit_is_set() {
        agree_everywhere(&[u64::MAX; 9], &[u64::MAX; 9]);
    }

    proptest! {
        #[test]
        fn pclmulqdq_matches_portable_implementation_for_random_operands(
            left in uniform::<_, 9>(any::<u64>()),
            right in uniform::<_, 9>(any::<u64>()),
        ) {
            agree_everywhere(&left, &right);
        }
    }
}
