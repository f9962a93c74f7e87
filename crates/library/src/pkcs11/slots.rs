//! The library between `C_Initialize` and `C_Finalize`: a slot for each cluster.

use cryptoki_sys::*;
use kmu_client::ClusterConfig;

use super::refusal::Outcome;
use super::slot::Slot;

/// The numbers of a slot's sessions and objects begin above those of the slot before it.
const NUMBERS: CK_ULONG = 1 << 32;

/// The slots of the configured clusters.
pub struct Slots {
    slots: Vec<Slot>,
}

impl Slots {
    /// Opens the clusters.
    pub fn open(clusters: Vec<ClusterConfig>) -> Outcome<Self> {
        let mut slots = Vec::new();
        for (place, configured) in (0..).zip(clusters) {
            slots.push(Slot::new(place, place * NUMBERS, configured)?);
        }
        Ok(Self { slots })
    }

    /// All slots, in their order.
    pub fn all(&self) -> &[Slot] {
        &self.slots
    }

    /// The most sessions that one of the slots has opened or skipped.
    pub fn opened_sessions(&self) -> CK_ULONG {
        self.slots.iter().map(|slot| slot.last_session() % NUMBERS).max().unwrap_or(0)
    }

    /// The slot with this number.
    pub fn of_slot(&self, id: CK_SLOT_ID) -> Outcome<&Slot> {
        let found = self.slots.iter().find(|slot| slot.id == id);
        found.ok_or_else(|| CKR_SLOT_ID_INVALID.into())
    }

    /// The slot that a session belongs to.
    pub fn of_session(&self, session: CK_SESSION_HANDLE) -> Outcome<&Slot> {
        let place = usize::try_from(session / NUMBERS).ok();
        let found = place.and_then(|place| self.slots.get(place));
        found.ok_or_else(|| CKR_SESSION_HANDLE_INVALID.into())
    }
}
