//! The reduction polynomials of the five fields, and modular reduction.

/// A reduction polynomial: x^degree, plus x^t for each of the `terms`.
pub(super) struct Modulus {
    /// The degree m, as in GF(2^m).
    pub(super) degree: usize,
    /// The exponents of the terms below x^m.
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
    /// Returns the modulus for the field whose elements are `words` words long. Each field has a
    /// different word count, so the count identifies the field at the type level. Any other count
    /// is a compile-time error, because only tests call this outside const contexts.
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
/// Because x^m is congruent to the sum of the lower terms, bits at and above x^m are shifted down
/// by m and up again by each term: whole words first, from the top, then the partial word above
/// x^m. No term exceeds m - 64, so a word only folds into lower words.
pub(super) fn reduce<const WORDS: usize>(mut product: [[u64; WORDS]; 2]) -> [u64; WORDS] {
    let Modulus { degree, terms } = const { Modulus::of_words(WORDS) };
    let words = product.as_flattened_mut();
    for i in (WORDS..2 * WORDS).rev() {
        let word = words[i];
        for term in *terms {
            add_shifted(words, word, 64 * i - degree + term);
        }
    }
    let excess = words[WORDS - 1] >> (degree % 64);
    words[WORDS - 1] ^= excess << (degree % 64);
    for &term in *terms {
        add_shifted(words, excess, term);
    }
    product[0]
}

/// Adds `word` times x^`shift` to a polynomial.
fn add_shifted(words: &mut [u64], word: u64, shift: usize) {
    let (i, bits) = (shift / 64, shift % 64);
    words[i] ^= word << bits;
    // Shift in two steps, because a shift by 64 would overflow.
    words[i + 1] ^= (word >> 1) >> (63 - bits);
}
