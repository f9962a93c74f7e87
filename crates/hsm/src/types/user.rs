//! Users and user types.

use std::ops::RangeInclusive;

use crate::types::names::{MAX_PASSWORD_LENGTH, MIN_PASSWORD_LENGTH, UserId};

/// The number of consecutive wrong passwords that locks an account.
pub const MAX_LOGIN_FAILURES: u32 = 5;

/// The allowed length of a password in bytes.
pub const PASSWORD_LENGTH: RangeInclusive<usize> = MIN_PASSWORD_LENGTH..=MAX_PASSWORD_LENGTH;

/// The maximum length of a user's name in bytes.
pub const MAX_NAME_LENGTH: usize = 31;

/// A user's role, which determines their permissions.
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

/// The numeric code and the abbreviation that the client uses for a user type.
struct UserTypeInfo {
    number: u8,
    word: &'static str,
    user_type: UserType,
}

const USER_TYPES: [UserTypeInfo; 5] = [
    UserTypeInfo { number: 1, word: "CU", user_type: UserType::CryptoUser },
    UserTypeInfo { number: 2, word: "CO", user_type: UserType::CryptoOfficer },
    UserTypeInfo { number: 3, word: "PCO", user_type: UserType::PrimaryCryptoOfficer },
    UserTypeInfo { number: 5, word: "AU", user_type: UserType::ApplianceUser },
    UserTypeInfo { number: 6, word: "PRECO", user_type: UserType::PrecryptoOfficer },
];

impl UserType {
    /// The number that the client uses for this type, such as 1 for CU.
    #[must_use]
    pub fn number(self) -> u8 {
        USER_TYPES.iter().find(|row| row.user_type == self).map_or(0, |row| row.number)
    }

    /// The client's abbreviation for this type, such as `CU`.
    #[must_use]
    pub fn word(self) -> &'static str {
        USER_TYPES.iter().find(|row| row.user_type == self).map_or("Unknown", |row| row.word)
    }

    /// The type with this number.
    #[must_use]
    pub fn from_number(number: u8) -> Option<Self> {
        USER_TYPES.iter().find(|row| row.number == number).map(|row| row.user_type)
    }

    /// The type with this abbreviation.
    #[must_use]
    pub fn from_word(word: &str) -> Option<Self> {
        USER_TYPES.iter().find(|row| row.word == word).map(|row| row.user_type)
    }
}

/// The user type specified at login. A primary crypto officer logs in as CO.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginType {
    /// A crypto user, who logs in as `CU`.
    CryptoUser,
    /// A crypto officer, who logs in as `CO`.
    CryptoOfficer,
    /// The appliance user, who logs in as `AU`.
    ApplianceUser,
    /// The officer of a cluster that isn't activated yet, who logs in as `PO` or `PRECO`.
    PrecryptoOfficer,
}

impl LoginType {
    /// Parses the argument of `loginHSM -u`.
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

    /// Returns whether this is the right login type for a user of `user_type`.
    #[must_use]
    pub fn admits(self, user_type: UserType) -> bool {
        Self::of(user_type) == self
    }
}

/// An HSM user account, without its credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// The numeric ID that identifies the user, for example as a key's owner.
    pub id: UserId,
    /// The name that the user logs in with.
    pub name: String,
    /// The user's role, which determines their permissions.
    pub user_type: UserType,
    /// The number of wrong passwords since the last login.
    pub login_failures: u32,
    /// Whether the user has registered a public key for quorum approvals.
    pub has_quorum_key: bool,
    /// Whether logging in also requires a signature made with the user's quorum key.
    pub has_second_factor: bool,
}
