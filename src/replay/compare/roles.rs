//! Maps values in the recording, such as handles, to the corresponding values in this run.

use std::collections::{HashMap, HashSet};

use crate::tools::key_mgmt_util::output::Item;

/// A one-to-one mapping between values in the recording and their counterparts in the replay. For
/// example, a key may have handle 262177 in the recording and 6 in the replay. Handles, tokens and
/// so on are mapped separately.
#[derive(Clone, Debug, Default)]
pub struct RoleMap {
    actual: HashMap<(Item, String), String>,
    recorded: HashMap<(Item, String), String>,
    /// The values that appear in the expected output. `recorded_or_assign` doesn't assign these
    /// numbers to new values.
    reserved: HashSet<(Item, String)>,
}

impl RoleMap {
    /// Marks a value as taken by the recording, so that [`RoleMap::recorded_or_assign`] doesn't
    /// assign it to a new value, such as a new key's handle. This works only for numeric values.
    pub fn reserve(&mut self, item: Item, recorded: String) {
        self.reserved.insert((item, recorded));
    }

    /// Pairs a value in the recording (`recorded`) with its counterpart in the replay (`actual`).
    /// Returns false, and changes nothing, if either is already paired with a different value.
    pub fn bind(&mut self, item: Item, recorded: &str, actual: &str) -> bool {
        if let Some(counterpart) = self.actual(item, recorded) {
            return counterpart == actual;
        }
        if self.recorded(item, actual).is_some() {
            return false;
        }

        self.actual.insert((item, recorded.to_owned()), actual.to_owned());
        self.recorded.insert((item, actual.to_owned()), recorded.to_owned());
        true
    }

    /// Like [`RoleMap::bind`] for several pairs, but binds none of them if any conflicts.
    pub fn bind_all<'a>(&mut self, pairs: impl Iterator<Item = (Item, &'a str, &'a str)>) -> bool {
        let mut newly_bound = Vec::new();
        for (item, recorded, actual) in pairs {
            let is_new = self.actual(item, recorded).is_none();
            if !self.bind(item, recorded, actual) {
                for (item, recorded) in newly_bound {
                    self.unbind(item, recorded);
                }
                return false;
            }
            if is_new {
                newly_bound.push((item, recorded));
            }
        }
        true
    }

    /// Removes a recorded value's mapping.
    pub fn unbind(&mut self, item: Item, recorded: &str) {
        if let Some(actual) = self.actual.remove(&(item, recorded.to_owned())) {
            self.recorded.remove(&(item, actual));
        }
    }

    /// Translates a value from the recording, such as a key handle, to its counterpart in this run.
    pub fn actual(&self, item: Item, recorded: &str) -> Option<&str> {
        self.actual.get(&(item, recorded.to_owned())).map(String::as_str)
    }

    /// Translates a value from this run, such as a key handle, to its counterpart in the recording.
    pub fn recorded(&self, item: Item, actual: &str) -> Option<&str> {
        self.recorded.get(&(item, actual.to_owned())).map(String::as_str)
    }

    /// Translates a `value` from this run to its counterpart in the recording, assigning
    /// one if it has none.
    ///
    /// A new value keeps its number unless the recording already uses it, in which case it gets an
    /// unused one. Only numeric values, such as handles, can be renumbered.
    pub fn recorded_or_assign(&mut self, item: Item, value: &str) -> String {
        if let Some(recorded) = self.recorded(item, value) {
            return recorded.to_owned();
        }

        // Check whether the same number already stands for something else in the recording.
        let is_taken =
            self.actual(item, value).is_some() || self.reserved.contains(&(item, value.to_owned()));
        let assigned = if is_taken && let Some(highest) = self.highest_recorded(item) {
            highest.saturating_add(1).to_string()
        } else {
            value.to_owned()
        };
        self.bind(item, &assigned, value);
        assigned
    }

    /// The highest number that the recording uses for this kind of value.
    fn highest_recorded(&self, item: Item) -> Option<u64> {
        self.actual
            .keys()
            .chain(&self.reserved)
            .filter(|(kind, _)| *kind == item)
            .filter_map(|(_, value)| value.parse().ok())
            .max()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HANDLES: Item = Item::Handles;

    #[test]
    fn recorded_and_replayed_handles_are_paired_one_to_one() {
        let mut roles = RoleMap::default();
        assert!(roles.bind(HANDLES, "262177", "6") && roles.bind(HANDLES, "262177", "6"));
        assert!(!roles.bind(HANDLES, "262177", "7") && !roles.bind(HANDLES, "262179", "6"));
        assert!(roles.bind(Item::Tokens, "262177", "9"));
        assert_eq!(roles.actual(HANDLES, "262177"), Some("6"));
        assert_eq!(roles.recorded(HANDLES, "7"), None);
    }

    #[test]
    fn no_handles_are_paired_if_two_of_the_pairs_conflict() {
        let mut roles = RoleMap::default();
        let pairs = [(HANDLES, "1", "11"), (HANDLES, "2", "11")];
        assert!(!roles.bind_all(pairs.into_iter()));
        assert_eq!((roles.actual(HANDLES, "1"), roles.recorded(HANDLES, "11")), (None, None));
        assert!(roles.bind_all([(HANDLES, "1", "11"), (HANDLES, "2", "12")].into_iter()));
    }

    #[test]
    fn new_handle_is_renumbered_only_if_the_recording_already_uses_its_number() {
        let mut roles = RoleMap::default();
        roles.bind(HANDLES, "7", "6");
        assert_eq!(roles.recorded_or_assign(HANDLES, "6"), "7");
        assert_eq!(roles.recorded_or_assign(HANDLES, "7"), "8");
        assert_eq!(roles.recorded_or_assign(HANDLES, "9"), "9");
        assert_eq!(roles.actual(HANDLES, "8"), Some("7"));
        roles.reserve(HANDLES, String::from("20"));
        assert_eq!(roles.recorded_or_assign(HANDLES, "20"), "21");
        assert_eq!(roles.recorded_or_assign(HANDLES, "30"), "30");
        assert!(roles.bind(HANDLES, "20", "31"));
    }
}
