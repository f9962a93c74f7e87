//! Identifiers and their limits: node IDs, user IDs, key handles, labels and key IDs.

use std::fmt;

/// The maximum number of nodes in a cluster.
pub const MAX_CLUSTER_SIZE: u8 = 32;

/// The maximum number of users that an existing key can be shared with.
///
/// When `key_mgmt_util` creates a key, this also limits `-m_value` and the number of users in `-u`.
/// `cloudhsm-cli` can create a key with more users, because AWS documents no limit for that tool.
pub const MAX_USERS_SHARED: usize = 8;

/// The maximum length of a label or key ID in bytes.
pub const MAX_TEXT_LENGTH: usize = 127;

/// The minimum length of a password in bytes. Client SDK 5 is stricter: new passwords need 8 bytes.
pub const MIN_PASSWORD_LENGTH: usize = 7;

/// The maximum length of a password in bytes.
pub const MAX_PASSWORD_LENGTH: usize = 32;

/// The serial number of the first key that a user creates on a new cluster. The HSM reserves 1 to 5
/// for itself (4 is its key encryption key).
pub const FIRST_SERIAL: u64 = 6;

/// A node's ID within the cluster. It is less than [`MAX_CLUSTER_SIZE`].
pub type NodeId = u8;

/// A user's numeric ID. IDs start at 1.
pub type UserId = u16;

/// Decodes a stored list of big-endian user IDs. Returns `None` if a byte is left over.
pub(super) fn decode_user_ids(bytes: &[u8]) -> Option<Vec<UserId>> {
    let (ids, leftover) = bytes.as_chunks();
    if !leftover.is_empty() {
        return None;
    }
    Some(ids.iter().copied().map(UserId::from_be_bytes).collect())
}

/// The handle of the HSM's own key encryption key.
pub const KEY_ENCRYPTION_KEY: Handle = Handle(4);

/// The number of low bits in a handle that hold the serial number. The node ID comes next.
const SERIAL_BITS: u32 = 18;
const SERIAL_MASK: u64 = (1 << SERIAL_BITS) - 1;

/// A key handle: `node << 18 | serial`, where `node` created the key and `serial` is a cluster-wide
/// counter. If the serial number exceeds 18 bits, its high bits go above the node ID, so handles
/// never run out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Handle(pub u64);

impl Handle {
    /// Builds a handle from the creating node and the key's serial number.
    #[must_use]
    pub fn new(node: NodeId, serial: u64) -> Self {
        let page = serial >> SERIAL_BITS;
        let low = serial & SERIAL_MASK;
        let high = page * u64::from(MAX_CLUSTER_SIZE) + u64::from(node);
        Self((high << SERIAL_BITS) | low)
    }

    /// The key's serial number, which determines the order of key listings.
    #[must_use]
    pub fn serial(self) -> u64 {
        let page = (self.0 >> SERIAL_BITS) / u64::from(MAX_CLUSTER_SIZE);
        (page << SERIAL_BITS) | (self.0 & SERIAL_MASK)
    }

    /// The node that created the key.
    #[must_use]
    pub fn node(self) -> NodeId {
        // The remainder is below 32, so the conversion is safe.
        ((self.0 >> SERIAL_BITS) % u64::from(MAX_CLUSTER_SIZE)) as NodeId
    }
}

impl fmt::Display for Handle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// The error for a label or key ID longer than [`MAX_TEXT_LENGTH`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("more than {MAX_TEXT_LENGTH} bytes")]
pub struct TooLong;

/// A key's label. Several keys may have the same one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Label(String);

impl Label {
    /// Creates a label of up to [`MAX_TEXT_LENGTH`] bytes.
    ///
    /// # Errors
    /// [`TooLong`] if the text is longer.
    pub fn new(text: &str) -> Result<Self, TooLong> {
        if text.len() > MAX_TEXT_LENGTH { Err(TooLong) } else { Ok(Self(text.to_owned())) }
    }

    /// The label as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// A user-chosen ID for a key or key pair. It may contain arbitrary bytes, but the shell reads and
/// prints it as text. A non-empty ID must be unique under Client SDK 3, and for new keys on
/// hsm1.medium.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyId(Vec<u8>);

impl KeyId {
    /// Creates an ID of up to [`MAX_TEXT_LENGTH`] bytes.
    ///
    /// # Errors
    /// [`TooLong`] if `id` is longer.
    pub fn new(id: impl AsRef<[u8]>) -> Result<Self, TooLong> {
        let id = id.as_ref();
        if id.len() > MAX_TEXT_LENGTH { Err(TooLong) } else { Ok(Self(id.to_vec())) }
    }

    /// The ID's raw bytes, which aren't necessarily valid UTF-8.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn known_handles_correspond_to_the_expected_nodes_and_serial_numbers() {
        let handle = Handle(262_177);
        assert_eq!((handle.node(), handle.serial()), (1, 33));
        assert_eq!(Handle::new(1, 35), Handle(262_179));
        assert_eq!(Handle::new(0, 6), Handle(6));
        assert_eq!(Handle::new(2, 8), Handle(524_296));
    }

    #[test]
    fn label_longer_than_127_bytes_is_rejected() {
        assert!(Label::new(&"x".repeat(127)).is_ok());
        assert_eq!(Label::new(&"x".repeat(128)), Err(TooLong));
    }

    proptest! {
        #[test]
        fn handle_stores_its_node_and_number(node in 0..MAX_CLUSTER_SIZE, serial in 0u64..1 << 40) {
            let handle = Handle::new(node, serial);
            prop_assert_eq!((handle.node(), handle.serial()), (node, serial));
        }
    }
}
