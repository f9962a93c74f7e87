//! The slot list, with one slot per configured cluster.

use cryptoki_sys::*;
use kmu_client::ClusterConfig;

use super::error::{Error, Result};
use super::slot::Slot;

/// The size of each slot's range of session and object handles. The ranges don't overlap, so a
/// session handle identifies its slot. Libraries that expose the HSM's own object handles use the
/// range only for sessions.
const HANDLES_PER_SLOT: CK_ULONG = 1 << 32;

/// The slots of the configured clusters.
pub struct Slots {
    slots: Vec<Slot>,
}

impl Slots {
    /// Opens one slot per cluster, each with its own range of handles.
    pub fn open(clusters: Vec<ClusterConfig>) -> Result<Self> {
        let mut slots = Vec::new();
        for (index, config) in (0..).zip(clusters) {
            slots.push(Slot::new(index, index * HANDLES_PER_SLOT, config)?);
        }
        Ok(Self { slots })
    }

    /// All slots, in configuration order.
    pub fn all(&self) -> &[Slot] {
        &self.slots
    }

    /// Returns how many session handles the slots must skip after a `kmu_reset`, so that old
    /// handles stay invalid. This is the highest count that any slot has reached, including skipped
    /// handles.
    pub fn opened_sessions(&self) -> CK_ULONG {
        self.slots.iter().map(|slot| slot.last_session() % HANDLES_PER_SLOT).max().unwrap_or(0)
    }

    pub fn find_by_id(&self, id: CK_SLOT_ID) -> Result<&Slot> {
        let slot = self.slots.iter().find(|slot| slot.id == id);
        slot.ok_or(Error::CKR_SLOT_ID_INVALID)
    }

    /// The slot that a session belongs to.
    pub fn find_by_session(&self, session: CK_SESSION_HANDLE) -> Result<&Slot> {
        let index = usize::try_from(session / HANDLES_PER_SLOT).ok();
        let slot = index.and_then(|index| self.slots.get(index));
        slot.ok_or(Error::CKR_SESSION_HANDLE_INVALID)
    }
}
