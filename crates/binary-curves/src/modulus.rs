//! The reduction polynomials of the five fields, and modular reduction.

/// A reduction polynomial: x^degree, plus x^t for each of the `terms`.
pub(super) struct Modulus {
    /// The degree m, as in GF(2^m).
    pub(super) degree: usize,
    /// The exponents of the polynomial's other terms, e.g. `[0, 74]` for x^233 + x^74 + 1.
    pub(super) terms: &'static [usize],
}

/// The reduction polynomials of SEC 2 v2.0 section 3.1, FIPS 186-4 appendix D.1.3.
const MODULI: [Modulus; 5] = [
    Modulus { degree: 163, terms: &[0, 3, 6, 7] },
    Modulus { degree: 233, terms: &[0, 74] },
    Modulus { degree: 283, terms: &[0, 5, 7, 12] },
    Modulus { degree: 409, terms: &[0, 87] },
    Modulus { degree: 571, terms: &[0, 2, 5, 10] },
];

impl Modulus {
    /// Returns the modulus of the field whose elements are `words` words long. No two fields have
    /// the same word count.
    ///
    /// Panics if there is no such field. In a const context, that is a compile-time error.
    pub(super) const fn of_words(words: usize) -> &'static Self {
        let mut i = 0;
        while MODULI[i].degree.div_ceil(64) != words {
            i += 1;
        }
        &MODULI[i]
    }
}

/// Reduces a double-width product, given as its low and high halves, modulo the field's polynomial.
///
/// The polynomial is x^m plus a few lower terms x^t, so x^m is congruent to the sum of those terms.
/// Bits at or above position m are therefore shifted down by m - t for each t, and added back in.
/// Whole words are handled first, from the top, and then the word that contains bit m. Because t is
/// at most m - 64, a whole word affects only the words below it.
pub(super) fn reduce<const WORDS: usize>(mut product: [[u64; WORDS]; 2]) -> [u64; WORDS] {
    let Modulus { degree, terms } = const { Modulus::of_words(WORDS) };
    let words = product.as_flattened_mut();

    // Fold in the high half. Word i starts at bit 64 · i.
    for i in (WORDS..2 * WORDS).rev() {
        let word = words[i];
        for term in *terms {
            add_shifted(words, word, 64 * i - degree + term);
        }
    }

    // Clear the bits at or above m in the low half's last word, and fold them in too.
    let excess = words[WORDS - 1] >> (degree % 64);
    words[WORDS - 1] ^= excess << (degree % 64);
    for &term in *terms {
        add_shifted(words, excess, term);
    }

    // `words` is a view of `product`, whose low half now holds the remainder.
    product[0]
}

/// Adds `word` times x^`shift` to a polynomial.
fn add_shifted(words: &mut [u64], word: u64, shift: usize) {
    let (i, bits) = (shift / 64, shift % 64);
    words[i] ^= word << bits;
    // Shift in two steps, because a shift by 64 would overflow.
    words[i + 1] ^= (word >> 1) >> (63 - bits);
}
