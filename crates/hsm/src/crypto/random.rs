//! The random number generator: ChaCha20, seeded by the operating system or, for reproducible runs,
//! from a fixed seed.

use chacha20::ChaCha20Rng;
use rand_core::{Rng, SeedableRng, TryRng};
use zeroize::Zeroizing;

/// kmu's random number generator. AWS-LC has its own.
pub type Random = ChaCha20Rng;

/// Creates a generator with a 256-bit seed from the operating system.
///
/// # Errors
/// If the operating system provides no random bytes.
pub fn from_system() -> Result<Random, getrandom::Error> {
    let mut seed = Zeroizing::new([0u8; 32]);
    getrandom::SysRng.try_fill_bytes(seed.as_mut())?;
    Ok(Random::from_seed(*seed))
}

/// Creates a deterministic generator from `seed`. `position` selects the ChaCha stream, so that
/// runs with the same seed can produce different output. The output must not be treated as secret.
#[must_use]
pub fn from_seed(seed: u64, position: u64) -> Random {
    let mut random = Random::seed_from_u64(seed);
    random.set_stream(position);
    random
}

/// Rekeys a generator, so that its earlier output can't be recovered from its state.
pub fn erase_past(random: &mut Random) {
    let mut key = Zeroizing::new([0; 32]);
    random.fill_bytes(key.as_mut());
    *random = Random::from_seed(*key);
}

/// Creates a generator with the same seed as `random`, but on a different stream.
#[must_use]
pub fn beside(random: &Random) -> Random {
    let mut other = Random::from_seed(*Zeroizing::new(random.get_seed()));
    // ChaCha20 gives independent output for each 64-bit stream number. Increment the high half,
    // because the low half holds the `position` that was passed to `from_seed`.
    other.set_stream(random.get_stream().wrapping_add(1 << 32));
    other
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_generator_gets_a_new_seed_when_its_history_is_erased() {
        let mut random = from_seed(7, 3);
        let before = random.get_seed();
        random.next_u64();
        erase_past(&mut random);
        assert_ne!(random.get_seed(), before);
    }

    /// Also checks that the derived generator is deterministic.
    #[test]
    fn generator_derived_from_another_gives_different_random_numbers() {
        let first = || from_seed(7, 3);
        let second = || beside(&first());
        assert_eq!(second().next_u64(), second().next_u64());
        let mut all = [first(), second(), beside(&second()), from_seed(7, 4)];
        let mut drawn = all.each_mut().map(Rng::next_u64);
        drawn.sort_unstable();
        assert!(drawn.windows(2).all(|pair| pair[0] != pair[1]));
    }

    #[test]
    fn seeded_generator_is_deterministic_and_system_generator_is_not() {
        assert_eq!(from_seed(7, 0).next_u64(), from_seed(7, 0).next_u64());
        assert_ne!(from_seed(7, 0).next_u64(), from_seed(8, 0).next_u64());
        assert_ne!(from_system().unwrap().next_u64(), from_system().unwrap().next_u64());
    }
}
