//! The Client SDK versions, and the rules that differ between them.

use std::ops::RangeInclusive;

use crate::types::key::Key;
use crate::types::token::Service;
use crate::types::user::PASSWORD_LENGTH;

/// The client software that a session belongs to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClientSdk {
    /// Client SDK 3: `key_mgmt_util`, `cloudhsm_mgmt_util`, and the SDK 3 and Azure libraries.
    #[default]
    Three,
    /// Client SDK 5: `cloudhsm-cli` and the other libraries.
    Five,
}

impl ClientSdk {
    /// Returns the number of approvals (M value) that `key` requires for `service`. Client SDK 3
    /// doesn't distinguish a key's usage and management quorums, so the larger of the two applies.
    pub(crate) fn m_value(self, key: &Key, service: Service) -> u8 {
        match self {
            Self::Three => key.highest_m_value(),
            Self::Five => key.m_value_for(service),
        }
    }

    /// Returns which quorum applies when `key` is wrapped, or is used to wrap or unwrap another
    /// key. This is `ManageKey`, except that Client SDK 3 uses `UseKey` for a key without a
    /// separate management quorum.
    pub(crate) fn wrapping_service(self, key: &Key) -> Service {
        match self {
            Self::Three if !key.separates_management() => Service::UseKey,
            Self::Three | Self::Five => Service::ManageKey,
        }
    }

    /// The valid quorum sizes (M values) for crypto officers. In Client SDK 5, 1 disables quorum
    /// authentication.
    pub(crate) fn officers_m_values(self) -> RangeInclusive<u8> {
        match self {
            Self::Three => 2..=20,
            Self::Five => 1..=8,
        }
    }

    /// The minimum length of a new password.
    pub(crate) fn shortest_password(self) -> usize {
        match self {
            Self::Three => *PASSWORD_LENGTH.start(),
            Self::Five => 8,
        }
    }
}
