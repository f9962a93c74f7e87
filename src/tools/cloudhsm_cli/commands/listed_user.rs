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

#[derive(Serialize)]
struct Strategy {
    strategy: &'static str,
    status: &'static str,
}

/// Shown for a field whose value differs between HSMs.
const INCONSISTENT: &str = "inconsistent";

impl ListedUser {
    /// Describes a user whose record is identical on every HSM.
    pub fn new(user: &User) -> Self {
        Self::from_versions(user, &[], true)
    }

    /// Merges `user` with its copies on the other HSMs, marking the fields that differ.
    pub fn from_versions(user: &User, others: &[&User], is_everywhere: bool) -> Self {
        let common = |value: fn(&User) -> &'static str| {
            let is_same = others.iter().all(|other| value(other) == value(user));
            if is_same { value(user) } else { INCONSISTENT }
        };
        let strategy = |status: &'static str| {
            let strategy = Strategy { strategy: "token-sign", status };
            (!status.is_empty()).then_some(strategy).into_iter().collect()
        };
        Self {
            username: user.name.to_lowercase(),
            role: common(|user| match user.user_type {
                UserType::CryptoUser => "crypto-user",
                UserType::CryptoOfficer | UserType::PrimaryCryptoOfficer => "admin",
                UserType::ApplianceUser => "internal(APPLIANCE_USER)",
                UserType::PrecryptoOfficer => "unactivated-admin",
            }),
            locked: common(|user| match user.login_failures >= MAX_LOGIN_FAILURES {
                true => "true",
                false => "false",
            }),
            mfa: strategy(common(|user| if user.has_second_factor { "enabled" } else { "" })),
            quorum: strategy(common(|user| if user.has_quorum_key { "enabled" } else { "" })),
            cluster_coverage: if is_everywhere { "full" } else { INCONSISTENT },
        }
    }
}
