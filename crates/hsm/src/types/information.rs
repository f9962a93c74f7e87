//! Node and partition information, and the limits that it reports.

use crate::types::names::NodeId;

/// The maximum number of users in a partition.
pub const MAX_USERS: u32 = 1024;

/// The key limit of a cluster of hsm1.medium, a quota of AWS CloudHSM.
pub const MAX_KEYS: u64 = 3300;

/// A sentinel key limit that means: use the HSM type's quota.
pub const MAX_KEYS_OF_TYPE: u64 = u64::MAX;

/// The memory for one object, in the unit of [`HsmInformation`].
pub const OBJECT_MEMORY: u64 = 160;

/// The services that can need approvals by crypto officers, in the HSM's order.
pub const OFFICER_SERVICES: [&str; 4] = ["BACKUP_BY_CO", "CLONING", "USER_MGMT", "MISC_CO"];

/// The FIPS mode of a partition. The HSM's number -1, for a zeroized HSM, isn't used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FipsState {
    /// FIPS mode is off.
    Off,
    /// FIPS mode is on: SP 800-131A is enforced, and users log in with passwords.
    SingleFactor,
}

impl FipsState {
    /// The HSM's number for the mode.
    #[must_use]
    pub fn number(self) -> i8 {
        match self {
            Self::Off => 0,
            Self::SingleFactor => 2,
        }
    }
}

/// Information about the session's node. Memory is in kilobytes. Public memory is for session keys,
/// private memory for token keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HsmInformation {
    /// The node's serial number.
    pub serial_number: String,
    /// The FIPS mode.
    pub fips_state: FipsState,
    /// The memory for session keys.
    pub public_memory: u64,
    /// The free memory for session keys.
    pub free_public_memory: u64,
    /// The memory for token keys.
    pub private_memory: u64,
    /// The free memory for token keys.
    pub free_private_memory: u64,
}

/// Information about the partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionInformation {
    /// The FIPS mode.
    pub fips_state: FipsState,
    /// The maximum number of users.
    pub max_users: u32,
    /// The number of users that can still be added.
    pub available_users: u32,
    /// The maximum number of keys.
    pub max_keys: u64,
    /// The number of token keys of all users.
    pub token_keys: u64,
    /// The number of this session's keys.
    pub session_keys: u64,
    /// The session's node.
    pub node: NodeId,
}

/// The serial number of a node.
#[must_use]
pub fn serial_number(node: NodeId) -> String {
    format!("KMU-{node:04}")
}
