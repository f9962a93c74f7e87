//! Reports a key's owner, the users it is shared with, and its quorum size.

use crate::session::Admitted;
use crate::types::{Answer, Handle, UserId};

/// A key's ownership, sharing and quorum settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyInfo {
    /// The ID of the crypto user who owns the key.
    pub owner: UserId,
    /// The users that the key is shared with, sorted by ID.
    pub shared_with: Vec<UserId>,
    /// The number of approvals required to use the key.
    pub m_value: u8,
}

impl Admitted<'_> {
    /// Returns a key's owner, sharing list and quorum size. Fails with 0xa8 (invalid handle) if the
    /// user can't see the key.
    #[must_use]
    pub fn get_key_info(&self, handle: Handle) -> Answer<KeyInfo> {
        Answer::of(|| {
            let key = self.open_key(handle)?.key;
            Ok(KeyInfo { owner: key.owner, shared_with: key.shared_with, m_value: key.m_value })
        })
    }
}
