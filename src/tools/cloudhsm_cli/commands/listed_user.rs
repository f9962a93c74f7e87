//! A user as listed in responses.

use kmu_hsm::user::{MAX_LOGIN_FAILURES, User, UserType};
use serde::Serialize;

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct ListedUser {
    username: String,
    role: &'static str,
    /// Whether the user is locked out. It's a string rather than a boolean, as in the real tool.
    locked: &'static str,
    mfa: Vec<Strategy>,
    quorum: Vec<Strategy>,
    cluster_coverage: &'static str,
}

#[derive(PartialEq, Eq, Serialize)]
struct Strategy {
    strategy: &'static str,
    status: &'static str,
}

/// Shown for a field whose value differs between HSMs.
const INCONSISTENT: &str = "inconsistent";

impl ListedUser {
    /// Describes a user whose record is identical on every HSM.
    pub fn new(user: &User) -> Self {
        Self {
            username: user.name.to_lowercase(),
            role: match user.user_type {
                UserType::CryptoUser => "crypto-user",
                UserType::CryptoOfficer | UserType::PrimaryCryptoOfficer => "admin",
                UserType::ApplianceUser => "internal(APPLIANCE_USER)",
                UserType::PrecryptoOfficer => "unactivated-admin",
            },
            locked: if user.login_failures >= MAX_LOGIN_FAILURES { "true" } else { "false" },
            mfa: if user.has_second_factor { token_sign("enabled") } else { Vec::new() },
            quorum: if user.has_quorum_key { token_sign("enabled") } else { Vec::new() },
            cluster_coverage: "full",
        }
    }

    /// Merges `user` with its copies on the other HSMs, marking the fields that differ.
    pub fn from_versions(user: &User, others: &[&User], is_everywhere: bool) -> Self {
        let mut merged = Self::new(user);
        for other in others {
            let other = Self::new(other);
            if other.role != merged.role {
                merged.role = INCONSISTENT;
            }
            if other.locked != merged.locked {
                merged.locked = INCONSISTENT;
            }
            if other.mfa != merged.mfa {
                merged.mfa = token_sign(INCONSISTENT);
            }
            if other.quorum != merged.quorum {
                merged.quorum = token_sign(INCONSISTENT);
            }
        }

        if !is_everywhere {
            merged.cluster_coverage = INCONSISTENT;
        }
        merged
    }
}

fn token_sign(status: &'static str) -> Vec<Strategy> {
    vec![Strategy { strategy: "token-sign", status }]
}
