//! Compares the outcomes of two runs, apart from handles, key material and the names that
//! `--varying` leaves out.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use super::options::Varying;
use super::outcome::{Damage, RunOutcome};
use crate::run::item::Item;
use crate::run::key_state::{Attributes, ID, KeyState, LABEL};
use crate::run::snapshot::Snapshot;
use crate::tools::common::key_table::id_text;

#[derive(Clone, Copy)]
pub struct Comparison<'a> {
    /// The cluster before the program first ran. Only names that are set later can vary.
    pub initial: &'a Snapshot,
    pub varying: &'a [Varying],
}

/// A key, user or other item, reduced to what is compared.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    description: String,
    attributes: Attributes,
}

/// A label or ID, with the kind of object that has it, such as `secret key`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Name {
    Label { kind: String, label: Vec<u8> },
    Id { kind: String, id: Vec<u8> },
}

impl Comparison<'_> {
    /// How an outcome falls short of the `expected` one.
    pub fn differences(&self, actual: &RunOutcome, expected: &RunOutcome) -> Vec<Damage> {
        let mut damage = self.cluster_differences(&actual.snapshot, &expected.snapshot);
        damage.extend(self.missing_files(&actual.files, &expected.files));
        damage
    }

    pub fn cluster_differences(&self, actual: &Snapshot, expected: &Snapshot) -> Vec<Damage> {
        let actual_entries = self.entries(actual);
        let expected_entries = self.entries(expected);
        let mut extra = surplus(&actual_entries, &expected_entries);

        let mut damage = Vec::new();
        for Entry { description, attributes } in surplus(&expected_entries, &actual_entries) {
            // A missing and an extra entry with the same description are one entry that differs.
            match extra.iter().position(|entry| entry.description == description) {
                Some(index) => {
                    let names = extra.remove(index).attributes.differing_from(&attributes);
                    damage.push(Damage::Different(format!("{description} ({names})")));
                }
                None => damage.push(Damage::Missing(description)),
            }
        }
        damage.extend(extra.into_iter().map(|entry| Damage::Extra(entry.description)));

        // The entries omit a name that moves to another key, as in a rotation. But a name that
        // exists both before and after a normal run isn't generated, so it must not disappear.
        if damage.is_empty() && !self.varying.is_empty() {
            let actual_names = names(actual);
            for name in names(self.initial).intersection(&names(expected)) {
                if !actual_names.contains(name) {
                    damage.push(Damage::Missing(name.to_string()));
                }
            }
        }
        damage
    }

    /// The `expected` files that are missing. Extra ones, such as an error log, are harmless. A
    /// file may have other numbers in its name, such as a time, a process ID or a count of attempts.
    pub fn missing_files(
        &self,
        actual: &BTreeSet<PathBuf>,
        expected: &BTreeSet<PathBuf>,
    ) -> Vec<Damage> {
        if self.varying.contains(&Varying::Files) {
            let missing = expected.len().saturating_sub(actual.len());
            return if missing == 0 { Vec::new() } else { vec![Damage::FewerFiles(missing)] };
        }

        let mut extra: Vec<_> =
            actual.difference(expected).map(|file| without_numbers(file)).collect();
        let mut damage = Vec::new();
        for file in expected.difference(actual) {
            let pattern = without_numbers(file);
            if let Some(index) = extra.iter().position(|other| *other == pattern) {
                extra.remove(index);
            } else {
                damage.push(Damage::MissingFile(file.clone()));
            }
        }
        damage
    }

    /// Whether a cluster has changed, if only by a new name or by replacing a key with a similar one.
    pub fn has_changed(&self, after: &Snapshot, before: &Snapshot) -> bool {
        let exact = Comparison { varying: &[], ..*self };
        !after.has_handles_of(before) || exact.entries(after) != exact.entries(before)
    }

    /// Counts how often a cluster has each entry.
    fn entries(&self, snapshot: &Snapshot) -> BTreeMap<Entry, usize> {
        let keys = snapshot.keys.iter().map(|(handle, key)| self.key_entry(*handle, key));
        let items = snapshot.items.iter().map(|item| self.item_entry(item));
        let users = snapshot.users.iter().map(|user| Entry {
            description: format!("the {user}"),
            attributes: Attributes::default(),
        });

        let mut counts = BTreeMap::new();
        for entry in keys.chain(items).chain(users) {
            *counts.entry(entry).or_default() += 1;
        }
        counts
    }

    fn key_entry(&self, handle: u64, key: &KeyState) -> Entry {
        let entry = Entry { description: key.name.to_string(), attributes: key.attributes.clone() };
        let kind = format!("{} key", key.name.class_name());
        match self.initial.keys.get(&handle) {
            Some(old) => self.without_varying(entry, &kind, std::slice::from_ref(&old.attributes)),
            None => self.without_varying(entry, &kind, &[]),
        }
    }

    fn item_entry(&self, item: &Item) -> Entry {
        // Items have no stable handles, so they are recognized by their contents.
        let earlier = self.initial.items.iter().filter(|old| old.contents() == item.contents());
        let earlier: Vec<_> = earlier.map(Item::attributes).collect();

        let mut entry = Entry { description: item.description(), attributes: item.attributes() };
        // New contents, such as a freshly issued certificate, may differ from run to run.
        if !earlier.is_empty() {
            entry.attributes.set("value", item.contents());
        }
        match item.object_class() {
            Some(class) => self.without_varying(entry, class, &earlier),
            None => entry,
        }
    }

    /// Removes a varying label or ID from an object, unless the object already had it `earlier`.
    fn without_varying(&self, mut entry: Entry, kind: &str, earlier: &[Attributes]) -> Entry {
        let has_new_label = earlier.iter().all(|old| old.get(LABEL) != entry.attributes.get(LABEL));
        if has_new_label && self.varying.contains(&Varying::Labels) {
            entry.description = format!("a {kind} with a new label");
            entry.attributes.remove(LABEL);
        }

        let has_new_id = earlier.iter().all(|old| old.get(ID) != entry.attributes.get(ID));
        if has_new_id && self.varying.contains(&Varying::Ids) {
            entry.attributes.remove(ID);
        }
        entry
    }
}

impl fmt::Display for Name {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Label { kind, label } => {
                write!(formatter, "the {kind} {:?}", String::from_utf8_lossy(label))
            }
            Self::Id { kind, id } => write!(formatter, "the {kind} with the ID {}", id_text(id)),
        }
    }
}

/// The nonempty labels and IDs of a cluster's keys, certificates and data objects.
fn names(snapshot: &Snapshot) -> BTreeSet<Name> {
    let mut names = BTreeSet::new();
    let mut add = |kind: &str, attributes: &Attributes| {
        if let Some(label) = attributes.get(LABEL)
            && !label.is_empty()
        {
            names.insert(Name::Label { kind: kind.to_owned(), label: label.clone() });
        }
        if let Some(id) = attributes.get(ID)
            && !id.is_empty()
        {
            names.insert(Name::Id { kind: kind.to_owned(), id: id.clone() });
        }
    };

    for key in snapshot.keys.values() {
        add(&format!("{} key", key.name.class_name()), &key.attributes);
    }
    for item in &snapshot.items {
        if let Some(class) = item.object_class() {
            add(class, &item.attributes());
        }
    }
    names
}

/// The entries that remain of `counts` once the `others` are taken away.
fn surplus(counts: &BTreeMap<Entry, usize>, others: &BTreeMap<Entry, usize>) -> Vec<Entry> {
    let mut entries = Vec::new();
    for (entry, count) in counts {
        let matched = others.get(entry).copied().unwrap_or(0);
        for _ in matched..*count {
            entries.push(entry.clone());
        }
    }
    entries
}

/// A path with each run of digits replaced by a zero.
fn without_numbers(path: &Path) -> Vec<u8> {
    let mut pattern = Vec::new();
    for &byte in path.as_os_str().as_encoded_bytes() {
        if !byte.is_ascii_digit() {
            pattern.push(byte);
        } else if pattern.last() != Some(&b'0') {
            pattern.push(b'0');
        }
    }
    pattern
}
