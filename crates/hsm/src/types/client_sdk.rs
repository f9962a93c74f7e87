//! The Client SDK versions, and the rules that differ between them.

use std::ops::RangeInclusive;

use crate::types::key::Key;
use crate::types::token::Service;
use crate::types::user::PASSWORD_LENGTH;

/// The client software that a session belongs to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClientSdk {
    /// The tools `key_mgmt_util` and `cloudhsm_mgmt_util`.
    #[default]
    Three,
    /// The tool `cloudhsm-cli`, and libraries.
    Five,
}

impl ClientSdk {
    /// The number of users who must approve a service with a key. The SDK 3 tools have one number
    /// for all services.
    pub(crate) fn m_value(self, key: &Key, service: Service) -> u8 {
        match self {
            Self::Three => key.highest_m_value(),
            Self::Five => key.m_value_for(service),
        }
    }

    /// The service whose approval is needed to wrap the key, or to wrap and unwrap other keys with
    /// it. This is `ManageKey`, except that the SDK 3 tools need `UseKey` for a key without a
    /// separate management quorum.
    pub(crate) fn wrapping_service(self, key: &Key) -> Service {
        match self {
            Self::Three if !key.separates_management() => Service::UseKey,
            Self::Three | Self::Five => Service::ManageKey,
        }
    }

    /// The valid range for the officers' M value. In Client SDK 5, 1 disables quorum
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
