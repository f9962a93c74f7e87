//! Binary field multiplication, using the CPU's carry-less multiply instruction where available. An
//! element is a polynomial over GF(2) with 64 coefficients per word, least significant word first.
//!
//! No branch or memory access depends on the operands' values.

#[cfg(all(target_arch = "x86_64", not(binary_curves_portable)))]
mod pclmulqdq;
mod portable;

use crate::modulus::reduce;

/// Multiplies two field elements. `WORDS` selects the field.
#[inline]
pub(super) fn multiply<const WORDS: usize>(
    left: &[u64; WORDS],
    right: &[u64; WORDS],
) -> [u64; WORDS] {
    #[cfg(all(target_arch = "x86_64", not(binary_curves_portable)))]
    if let Some(processor) = pclmulqdq::Processor::detect() {
        return processor.multiply(left, right);
    }
    reduce(portable::multiply(left, right))
}

/// Squares a field element. `WORDS` selects the field.
#[inline]
pub(super) fn square<const WORDS: usize>(operand: &[u64; WORDS]) -> [u64; WORDS] {
    #[cfg(all(target_arch = "x86_64", not(binary_curves_portable)))]
    if let Some(processor) = pclmulqdq::Processor::detect() {
        return processor.square(operand);
    }
    reduce(portable::square(operand))
}
