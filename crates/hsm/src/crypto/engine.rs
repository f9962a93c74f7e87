//! Selects the cryptographic back end: AWS-LC or the portable Rust crates.

/// The preferred library for generating key pairs, signing and verifying.
///
/// Algorithms that AWS-LC lacks always use the pure Rust crates. Some steps that need no
/// randomness, such as computing an EC public point, use AWS-LC with either engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Engine {
    /// The faster engine. It uses its own RNG, so keys and signatures aren't reproducible.
    AwsLc,
    /// The engine built on portable Rust crates. It takes all randomness from the caller's
    /// generator, so a seed makes keys and signatures reproducible.
    Portable,
}
