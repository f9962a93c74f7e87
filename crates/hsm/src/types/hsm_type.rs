//! HSM types and their quotas.

use crate::types::information::{MAX_KEYS, MAX_USERS};

/// The type of a cluster's HSMs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum HsmType {
    /// hsm1.medium, the original HSM type. AWS no longer offers it for new clusters.
    Hsm1,
    /// hsm2m.medium, which supports mutual TLS.
    Hsm2m,
}

impl HsmType {
    /// The type's name in AWS, such as `hsm2m.medium`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Hsm1 => "hsm1.medium",
            Self::Hsm2m => "hsm2m.medium",
        }
    }

    /// Returns AWS CloudHSM's key quotas for this HSM type, as `(all keys, asymmetric keys)`.
    #[must_use]
    pub fn room_for_keys(self) -> (u64, u64) {
        match self {
            Self::Hsm1 => (MAX_KEYS, MAX_KEYS),
            Self::Hsm2m => (16_666, 3_333),
        }
    }

    /// Returns the maximum number of users that AWS CloudHSM allows on this HSM type.
    #[must_use]
    pub fn room_for_users(self) -> usize {
        match self {
            Self::Hsm1 => 250,
            Self::Hsm2m => MAX_USERS as usize,
        }
    }
}
