//! Preallocates handles, so that session keys can be created without locking the cluster's
//! database.

use crate::session::Session;
use crate::types::{Handle, NodeId};

/// Preallocated handles for session keys.
#[derive(Default)]
pub(super) struct Reserve {
    /// How many session key handles to preallocate in each batch.
    pub size: u64,
    handles: Vec<Handle>,
}

impl Session {
    /// Allocates session key handles in batches of `count`, so that creating a session key rarely
    /// waits for the database lock. Leftover handles are never used.
    pub fn reserve_handles(&mut self, count: u64) {
        self.reserve.size = count;
    }

    pub(crate) fn reserve_size(&self) -> u64 {
        self.reserve.size
    }

    /// Replaces the preallocated handles with a new batch.
    pub(crate) fn refill_reserve(&mut self, handles: Vec<Handle>) {
        self.reserve.handles = handles;
    }

    /// Takes `count` preallocated handles that belong to `node`. Returns `None` if there are too
    /// few.
    pub(crate) fn take_reserved(&mut self, node: NodeId, count: usize) -> Option<Vec<Handle>> {
        let handles = &mut self.reserve.handles;
        handles.retain(|handle| handle.node() == node);
        if handles.len() < count {
            return None;
        }
        Some(handles.drain(..count).collect())
    }

    /// Allocates `count` session key handles if the database is read-only, and returns `None`
    /// otherwise. A read-only database can't record the allocation, so these handles come from a
    /// range separate from that of ordinary keys.
    pub(crate) fn read_only_handles(&self, node: NodeId, count: usize) -> Option<Vec<Handle>> {
        if self.state().is_writable() {
            return None;
        }
        Some(self.cluster.read_only_handles(node, count))
    }
}
