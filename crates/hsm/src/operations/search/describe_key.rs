//! Returns a key's metadata without its key material.

use crate::session::Admitted;
use crate::types::{Answer, Handle, Key, ReturnCode};

impl Admitted<'_> {
    /// A key that the user may see, and the nodes that hold it. Officers may see all keys.
    ///
    /// 0xa8 if there is no such key.
    #[must_use]
    pub fn describe_key(&self, handle: Handle) -> Answer<Key> {
        let describe = || {
            let open = match self.officer() {
                Ok(_) => self.open_key_as_officer(handle),
                Err(_) => self.open_key(handle),
            };
            let key = open?.key;
            let nodes = self.nodes.held_on(&key, ReturnCode::NOT_SYNCHRONIZED);
            Ok((key, nodes))
        };
        self.answer(describe())
    }
}
