//! Reports a key's owner, the users it is shared with, and its quorum size.

use crate::session::Admitted;
use crate::types::{Answer, Handle, UserId};

/// The users of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyInfo {
    /// The owner.
    pub owner: UserId,
    /// The users that the key is shared with, ascending.
    pub shared_with: Vec<UserId>,
    /// The number of users who must approve a use.
    pub m_value: u8,
}

impl Admitted<'_> {
    /// The users of a key. 0xa8 if the user may not see such a key.
    #[must_use]
    pub fn get_key_info(&self, handle: Handle) -> Answer<KeyInfo> {
        Answer::of(|| {
            let key = self.open_key(handle)?.key;
            Ok(KeyInfo { owner: key.owner, shared_with: key.shared_with, m_value: key.m_value })
        })
    }
}
