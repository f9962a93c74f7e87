//! A seeded random number generator for reproducible tests.

/// SplitMix64 (Steele, Lea, Flood 2014).
pub struct Rng(u64);

impl Rng {
    /// Seeds a generator from the environment variable, or from `otherwise` if it isn't set.
    pub fn from_environment(variable: &str, otherwise: u64) -> Self {
        Self::new(env_or(variable, otherwise))
    }

    /// Mixes `seed` with `PROPTEST_RNG_SEED`, so that one variable varies every randomized test.
    pub fn new(seed: u64) -> Self {
        // The rotation keeps a range of small seeds from mapping onto itself.
        Self(seed ^ env_or("PROPTEST_RNG_SEED", 0).rotate_left(32))
    }

    #[expect(clippy::should_implement_trait, reason = "the sequence never ends")]
    pub fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a random number in `0..bound`.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.next() % bound
    }

    /// True once in `count` calls, on average.
    pub fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    /// Returns a random element. Panics if `items` is empty.
    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len() as u64) as usize]
    }
}

/// Parses an environment variable as a number, or returns `otherwise` if it isn't set.
pub fn env_or(variable: &str, otherwise: u64) -> u64 {
    match std::env::var(variable) {
        Ok(text) => text.parse().unwrap_or_else(|_| panic!("{variable} is no number: {text}")),
        Err(_) => otherwise,
    }
}

/// The iteration count for a slow test: `usual` multiplied by `KMU_TEST_EFFORT`, which CI raises.
pub fn repetitions(usual: u64) -> u64 {
    usual * env_or("KMU_TEST_EFFORT", 1)
}

/// Returns the step size for sampling a slow test's cases. It is 5 (every fifth case) by default,
/// and 1 (every case) if `KMU_TEST_EFFORT` is above 1.
pub fn stride() -> usize {
    if repetitions(1) > 1 { 1 } else { 5 }
}
