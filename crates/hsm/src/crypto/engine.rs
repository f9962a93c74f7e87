//! Selects the cryptographic back end: AWS-LC or the portable Rust crates.

/// Two implementations of the same algorithms. The portable crates are always used for algorithms
/// that AWS-LC lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Engine {
    /// Fast. It generates its own random numbers, so keys and signatures can't be reproduced.
    AwsLc,
    /// Takes all randomness from the caller's generator, so that a seed reproduces all keys and
    /// signatures.
    Portable,
}
