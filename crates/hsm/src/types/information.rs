//! Node and partition information, including capacity limits.

use crate::types::names::NodeId;

/// The maximum number of users in a partition.
pub const MAX_USERS: u32 = 1024;

/// AWS CloudHSM's key quota for an hsm1.medium cluster.
pub const MAX_KEYS: u64 = 3300;

/// A sentinel key limit that means: use the HSM type's quota.
pub const MAX_KEYS_OF_TYPE: u64 = u64::MAX;

/// The memory that each key uses, in the same unit as [`HsmInformation`].
pub const OBJECT_MEMORY: u64 = 160;

/// The services that can require crypto officer approval, in the order that the HSM lists them.
pub const OFFICER_SERVICES: [&str; 4] = ["BACKUP_BY_CO", "CLONING", "USER_MGMT", "MISC_CO"];

/// A partition's FIPS mode. A zeroized HSM reports -1, which kmu doesn't use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FipsState {
    /// FIPS mode is off.
    Off,
    /// FIPS mode is on: SP 800-131A is enforced, and users log in with passwords.
    SingleFactor,
}

impl FipsState {
    /// The FIPS state as the HSM reports it: 0 for off, 2 for on.
    #[must_use]
    pub fn number(self) -> i8 {
        match self {
            Self::Off => 0,
            Self::SingleFactor => 2,
        }
    }
}

/// Information about the node that the session is connected to. Memory is in kilobytes. Public
/// memory holds session keys, and private memory holds token keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HsmInformation {
    /// The node's serial number, such as `KMU-0001`.
    pub serial_number: String,
    /// Whether FIPS mode is enforced.
    pub fips_state: FipsState,
    /// The total public memory, in kilobytes. Public memory holds session keys.
    pub public_memory: u64,
    /// The public memory that session keys aren't using, in kilobytes.
    pub free_public_memory: u64,
    /// The total private memory, in kilobytes. Private memory holds token (persistent) keys.
    pub private_memory: u64,
    /// The private memory that token keys aren't using, in kilobytes.
    pub free_private_memory: u64,
}

/// The partition's limits and current usage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionInformation {
    /// Whether FIPS mode is enforced.
    pub fips_state: FipsState,
    /// The user limit that the partition reports, which is always `MAX_USERS`.
    pub max_users: u32,
    /// The number of users that can still be added.
    pub available_users: u32,
    /// The configured key limit, or else the HSM type's quota.
    pub max_keys: u64,
    /// The number of token keys, across all users.
    pub token_keys: u64,
    /// The number of session keys in this session.
    pub session_keys: u64,
    /// The node that the session is connected to.
    pub node: NodeId,
}

/// Formats a node's serial number, such as `KMU-0001` for node 1.
#[must_use]
pub fn serial_number(node: NodeId) -> String {
    format!("KMU-{node:04}")
}
