//! Allocates key handles from a counter that is stored with the cluster, so that a handle is never
//! reused. If the database is read-only, session keys get their handles from
//! `Cluster::read_only_handles` instead.

use crate::cluster::record_mac::MacKey;
use crate::crypto::mac::MAC_LENGTH;
use crate::store::{self, Change, Query, View};
use crate::types::{FIRST_SERIAL, Handle, NodeId, Outcome, ReturnCode};

/// Upper bound on a stored serial number. No cluster creates that many keys.
const MAX_SERIAL: u64 = 1 << 40;

const RECORD_NAME: &str = "handles";

/// The handle allocator: preset handles first, then consecutive serial numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HandleAllocator {
    /// The next serial number. After the preset handles run out, each new handle is built from this
    /// number and a node ID.
    next_serial: u64,
    /// The preset handles (`first_handles` in the cluster file) that haven't been assigned yet.
    planned: Vec<Handle>,
}

impl HandleAllocator {
    /// The queries that [`HandleAllocator::load`] runs, for prefetching.
    pub(crate) const QUERIES: &[Query<'static>] = &[Query::Blob(RECORD_NAME), Query::HighestSerial];

    /// Creates a handle allocator. It assigns the preset handles in `planned` first, in order, and
    /// then continues after their highest serial number.
    pub fn new(planned: &[Handle]) -> Self {
        let after_planned = planned.iter().map(|handle| handle.serial() + 1).max();
        Self {
            next_serial: after_planned.unwrap_or(0).max(FIRST_SERIAL),
            planned: planned.to_vec(),
        }
    }

    /// Loads the handle allocator from the database and verifies its MAC. Fails if an existing key
    /// has a serial number that the counter hasn't reached, which means that it was rolled back.
    pub fn load(view: &View<'_>, mac_key: &MacKey) -> Outcome<Self> {
        let blob = view.blob(RECORD_NAME)?.unwrap_or_default();
        let (tag, text) = blob.split_at_checked(MAC_LENGTH).ok_or(ReturnCode::RECORD_DAMAGED)?;
        mac_key.verify(&mac_input(text), Some(tag))?;

        let allocator = Self::from_bytes(text).ok_or(ReturnCode::RECORD_DAMAGED)?;
        if view.highest_serial()? >= allocator.next_serial {
            return Err(ReturnCode::RECORD_DAMAGED.into());
        }
        Ok(allocator)
    }

    /// Saves the state of key handle allocation, with a MAC, as part of the transaction `change`.
    pub fn save(&self, change: &Change<'_>, mac_key: &MacKey) -> Result<(), store::Error> {
        let text = self.to_text();
        let tag = mac_key.compute(&mac_input(text.as_bytes()));
        change.set_blob(RECORD_NAME, &[&tag, text.as_bytes()].concat())
    }

    /// Allocates the next handle for a key created on `node`.
    pub fn take(&mut self, node: NodeId) -> Handle {
        if !self.planned.is_empty() {
            return self.planned.remove(0);
        }

        let handle = Handle::new(node, self.next_serial);
        self.next_serial += 1;
        handle
    }

    /// Refills an empty preset list with large handles on `node`, in descending order and with
    /// uneven gaps, so that a script can't predict one from another.
    pub fn scatter(&mut self, node: NodeId) {
        /// Enough for the longest sweep, even if every request creates a key pair.
        const COUNT: u64 = 2048;
        const OFFSET: u64 = 300_000;
        const SPACING: u64 = 37;
        /// Less than `SPACING`, so that the handles stay distinct and in order.
        const JITTER_RANGE: u64 = 29;

        if !self.planned.is_empty() {
            return;
        }

        let mut handles = Vec::new();
        for index in (0..COUNT).rev() {
            let jitter = (index * index) % JITTER_RANGE;
            let serial = self.next_serial + OFFSET + SPACING * index + jitter;
            handles.push(Handle::new(node, serial));
        }
        *self = Self::new(&handles);
    }

    /// Allocates `count` handles in advance for session keys on `node`. Returns an empty list while
    /// any preset handles remain, because those must go to the next keys that are created.
    pub fn reserve(&mut self, node: NodeId, count: u64) -> Vec<Handle> {
        if !self.planned.is_empty() {
            return Vec::new();
        }
        (0..count).map(|_| self.take(node)).collect()
    }

    /// Returns true if an allocator that started with the preset handles `presets` could have
    /// reached this state.
    ///
    /// `keys` are the handles of existing keys. The caller must omit keys whose serial number is
    /// above all those in `presets`, because they didn't get preset handles.
    fn is_consistent_with(&self, presets: &[Handle], keys: &[Handle]) -> bool {
        // Preset handles are assigned in order, so the remaining ones must be the end of `presets`.
        let Some(assigned) = presets.strip_suffix(self.planned.as_slice()) else { return false };

        // The counter only advances once the preset handles have run out.
        let initial_serial = Self::new(presets).next_serial;
        let counter_fits = if self.planned.is_empty() {
            self.next_serial >= initial_serial
        } else {
            self.next_serial == initial_serial
        };

        counter_fits && keys.iter().all(|key| assigned.contains(key))
    }

    fn to_text(&self) -> String {
        let planned: Vec<_> = self.planned.iter().map(ToString::to_string).collect();
        format!("{} {}", self.next_serial, planned.join(","))
    }

    fn from_bytes(text: &[u8]) -> Option<Self> {
        Self::parse(std::str::from_utf8(text).ok()?)
    }

    /// Parses the next serial number and the remaining preset handles, such as `12 7,11`.
    fn parse(text: &str) -> Option<Self> {
        let mut words = text.split(' ');
        let next_serial = words.next()?.parse().ok()?;
        if next_serial > MAX_SERIAL {
            return None;
        }

        let mut planned = Vec::new();
        for handle in words.next()?.split(',').filter(|handle| !handle.is_empty()) {
            planned.push(Handle(handle.parse().ok()?));
        }
        Some(Self { next_serial, planned })
    }
}

/// Returns true if the cluster was evidently created with a `first_handles` setting (its preset key
/// handles) other than `first`. Returns false if `first` fits, or the database can't be read.
///
/// The original setting isn't stored, so this is inferred from the handle allocator and the
/// existing keys. No MACs are checked, so use the result only for warnings.
#[must_use]
pub fn contradicts_first_handles(state: &View<'_>, first: &[Handle]) -> bool {
    // Query the keys first and the allocator's record second. In the other order, a key created
    // between the two queries would have a handle that still appears to be unassigned.
    let Ok(keys) = state.keys_before(HandleAllocator::new(first).next_serial) else { return false };
    let keys: Vec<_> = keys.into_iter().map(Handle).collect();

    let Ok(Some(blob)) = state.blob(RECORD_NAME) else { return false };
    let Some(text) = blob.get(MAC_LENGTH..) else { return false };
    let Some(allocator) = HandleAllocator::from_bytes(text) else { return false };

    !allocator.is_consistent_with(first, &keys)
}

/// Migrates the key handle allocator from database format 1, which stored it as a setting and kept
/// its MAC in a separate record.
pub fn upgrade(change: &Change<'_>) -> Result<(), store::Error> {
    let view = change.read();
    let tag = store::unless_damaged(view.blob(RECORD_NAME))?.flatten();
    let text = store::unless_damaged(view.setting(RECORD_NAME))?.flatten();

    // Let the upgrade succeed even if the `HandleAllocator` record is missing or damaged. Existing
    // keys still work, although no new ones can be created.
    if let Some(tag) = tag
        && let Some(text) = text
        && tag.len() == MAC_LENGTH
    {
        change.set_blob(RECORD_NAME, &[&tag, text.as_bytes()].concat())?;
    }
    Ok(())
}

fn mac_input(text: &[u8]) -> Vec<u8> {
    [b"kmu handles 1 ", text].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::{Store, races};

    #[test]
    fn handles_listed_in_the_settings_are_used_first() {
        let mut allocator = HandleAllocator::new(&[Handle(262_179), Handle(262_177)]);
        assert_eq!(allocator.take(0), Handle(262_179));
        let mut allocator = HandleAllocator::parse(&allocator.to_text()).unwrap();
        assert_eq!(allocator.take(0), Handle(262_177));
        assert_eq!(allocator.take(0), Handle(36));
        assert_eq!(allocator.take(1), Handle::new(1, 37));
    }

    #[test]
    fn allocator_is_consistent_only_with_its_own_preset_handles() {
        let first = [Handle(7), Handle(9)];
        let mut allocator = HandleAllocator::new(&first);
        for _ in 0..4 {
            assert!(allocator.is_consistent_with(&first, &[]), "{allocator:?}");
            assert!(!allocator.is_consistent_with(&[Handle(7), Handle(99)], &[]), "{allocator:?}");
            allocator.take(0);
        }
    }

    #[test]
    fn first_key_handle_is_6_by_default() {
        assert_eq!(HandleAllocator::new(&[]).take(0), Handle(6));
    }

    #[test]
    fn handles_cannot_be_reserved_until_the_configured_ones_are_used_up() {
        let mut allocator = HandleAllocator::new(&[Handle(7)]);
        assert_eq!(allocator.reserve(0, 2), []);
        allocator.take(0);
        assert_eq!(allocator.reserve(0, 2), [Handle(8), Handle(9)]);
        assert_eq!(allocator.take(0), Handle(10));
    }

    #[test]
    fn malformed_handle_allocator_state_fails_to_parse() {
        for text in ["", "6", "x ", "6 7,x", "-6 ", "18446744073709551615 "] {
            assert_eq!(HandleAllocator::parse(text), None, "{text}");
        }
    }

    #[test]
    fn upgrade_fails_if_reading_the_handle_allocator_hits_a_database_error() {
        let mut store = Store::in_memory().unwrap();
        let change = store.change().unwrap();
        for table in ["FROM blobs", "FROM settings"] {
            races::fail_query(table, 0);
            assert!(matches!(upgrade(&change), Err(store::Error::Database(_))), "{table}");
        }
        // Without a database error, the upgrade succeeds even though this store is empty.
        upgrade(&change).unwrap();
    }
}
