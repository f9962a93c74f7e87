//! The hash and mask generation functions for signing and key wrapping.

use clap::ValueEnum;

use crate::tools::cloudhsm_cli::response::Failure;
use kmu_hsm::crypto::signature::Hash;

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum HashFunction {
    Sha1,
    Sha224,
    Sha256,
    Sha384,
    Sha512,
}

/// The mask generation function: MGF1 with one of the supported hash functions.
#[derive(Clone, Copy, ValueEnum)]
pub enum Mgf {
    #[value(name = "mgf1-sha1")]
    Sha1,
    #[value(name = "mgf1-sha224")]
    Sha224,
    #[value(name = "mgf1-sha256")]
    Sha256,
    #[value(name = "mgf1-sha384")]
    Sha384,
    #[value(name = "mgf1-sha512")]
    Sha512,
}

impl Mgf {
    /// Checks that the MGF uses `hash`.
    pub fn check(self, hash: HashFunction) -> Result<(), Failure> {
        if self.hash_function() != hash {
            return Err(Failure::new(
                "--mgf and --hash-function must name the same hash function.",
            ));
        }
        Ok(())
    }

    fn hash_function(self) -> HashFunction {
        match self {
            Self::Sha1 => HashFunction::Sha1,
            Self::Sha224 => HashFunction::Sha224,
            Self::Sha256 => HashFunction::Sha256,
            Self::Sha384 => HashFunction::Sha384,
            Self::Sha512 => HashFunction::Sha512,
        }
    }
}

impl HashFunction {
    pub fn hash(self) -> Hash {
        match self {
            Self::Sha1 => Hash::Sha1,
            Self::Sha224 => Hash::Sha224,
            Self::Sha256 => Hash::Sha256,
            Self::Sha384 => Hash::Sha384,
            Self::Sha512 => Hash::Sha512,
        }
    }
}
