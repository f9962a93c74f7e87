//! Users and user types.

use std::ops::RangeInclusive;

use crate::types::names::{MAX_PASSWORD_LENGTH, MIN_PASSWORD_LENGTH, UserId};

/// The number of wrong passwords in a row that locks an account.
pub const MAX_LOGIN_FAILURES: u32 = 5;

/// The allowed length of a password in bytes.
pub const PASSWORD_LENGTH: RangeInclusive<usize> = MIN_PASSWORD_LENGTH..=MAX_PASSWORD_LENGTH;

/// The maximum length of a user's name in bytes.
pub const MAX_NAME_LENGTH: usize = 31;

/// The type of a user, which decides their permissions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UserType {
    /// CU: owns and uses keys.
    CryptoUser,
    /// CO: manages users.
    CryptoOfficer,
    /// PCO: the first crypto officer.
    PrimaryCryptoOfficer,
    /// AU: copies and synchronizes the cluster, but has no access to keys.
    ApplianceUser,
    /// PRECO: the crypto officer of a cluster that isn't activated yet.
    PrecryptoOfficer,
}

/// The user types with their numbers and abbreviations.
const USER_TYPES: [(u8, &str, UserType); 5] = [
    (1, "CU", UserType::CryptoUser),
    (2, "CO", UserType::CryptoOfficer),
    (3, "PCO", UserType::PrimaryCryptoOfficer),
    (5, "AU", UserType::ApplianceUser),
    (6, "PRECO", UserType::PrecryptoOfficer),
];

impl UserType {
    /// The client's number for this type.
    #[must_use]
    pub fn number(self) -> u8 {
        USER_TYPES.iter().find(|row| row.2 == self).map_or(0, |row| row.0)
    }

    /// The client's abbreviation for this type, such as `CU`.
    #[must_use]
    pub fn word(self) -> &'static str {
        USER_TYPES.iter().find(|row| row.2 == self).map_or("Unknown", |row| row.1)
    }

    /// The type with this number.
    #[must_use]
    pub fn from_number(number: u8) -> Option<Self> {
        USER_TYPES.iter().find(|row| row.0 == number).map(|row| row.2)
    }

    /// The type with this abbreviation.
    #[must_use]
    pub fn from_word(word: &str) -> Option<Self> {
        USER_TYPES.iter().find(|row| row.1 == word).map(|row| row.2)
    }
}

/// The user type in a login. A primary crypto officer logs in as CO.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginType {
    /// CU.
    CryptoUser,
    /// CO.
    CryptoOfficer,
    /// AU.
    ApplianceUser,
    /// PO or PRECO.
    PrecryptoOfficer,
}

impl LoginType {
    /// The type for an argument of `loginHSM -u`.
    #[must_use]
    pub fn from_word(word: &str) -> Option<Self> {
        match word {
            "CU" => Some(Self::CryptoUser),
            "CO" => Some(Self::CryptoOfficer),
            "AU" => Some(Self::ApplianceUser),
            "PO" | "PRECO" => Some(Self::PrecryptoOfficer),
            _ => None,
        }
    }

    /// The login type for users of this type.
    #[must_use]
    pub fn of(user_type: UserType) -> Self {
        match user_type {
            UserType::CryptoUser => Self::CryptoUser,
            UserType::CryptoOfficer | UserType::PrimaryCryptoOfficer => Self::CryptoOfficer,
            UserType::ApplianceUser => Self::ApplianceUser,
            UserType::PrecryptoOfficer => Self::PrecryptoOfficer,
        }
    }

    /// Whether users of this type have this login type.
    #[must_use]
    pub fn admits(self, user_type: UserType) -> bool {
        Self::of(user_type) == self
    }
}

/// A user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// The user's number.
    pub id: UserId,
    /// The user's name.
    pub name: String,
    /// The user's type.
    pub user_type: UserType,
    /// The number of wrong passwords since the last login.
    pub login_failures: u32,
    /// Whether the user has a public key for token approvals.
    pub has_quorum_key: bool,
    /// Whether a login also needs a signature with that key.
    pub has_second_factor: bool,
}
