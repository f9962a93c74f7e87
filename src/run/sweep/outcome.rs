//! What a run leaves behind: its keys, users and files, apart from handles and contents.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;

use crate::run::key_state::{Attributes, KeyState};
use crate::run::snapshot::Snapshot;

pub struct Outcome {
    pub snapshot: Snapshot,
    pub files: BTreeSet<PathBuf>,
}

/// A way in which a run falls short of one without a fault. Most variants hold a description of a
/// key, user or file.
#[derive(Clone, PartialEq, Eq)]
pub enum Flaw {
    Missing(String),
    Extra(String),
    /// A key has the expected class and label, but other attributes.
    Different(String),
    Lost(String),
    /// The `--check` command failed, and this was the last line of its output.
    FailedCheck(String),
}

impl Outcome {
    pub fn differences_from(&self, expected: &Self) -> Vec<Flaw> {
        // How many more of each item the run has than expected.
        let mut surplus: BTreeMap<(String, Attributes), isize> = BTreeMap::new();
        for (outcome, step) in [(self, 1), (expected, -1)] {
            outcome.items().for_each(|item| *surplus.entry(item).or_default() += step);
        }
        let (mut missing, mut extra) = (Vec::new(), Vec::new());
        for (item, count) in surplus {
            let list = if count < 0 { &mut missing } else { &mut extra };
            list.extend(std::iter::repeat_n(item, count.unsigned_abs()));
        }
        let mut flaws = Vec::new();
        for (description, attributes) in missing {
            flaws.push(match extra.iter().position(|(other, _)| *other == description) {
                Some(index) => {
                    let names = extra.remove(index).1.differing_from(&attributes);
                    Flaw::Different(format!("{description} ({names})"))
                }
                None => Flaw::Missing(description),
            });
        }
        flaws.extend(extra.into_iter().map(|(description, _)| Flaw::Extra(description)));
        flaws
    }

    /// The keys that are gone, although they exist both `before` and after a run without the fault.
    pub fn lost_keys(&self, before: &Snapshot, expected: &Self) -> Vec<Flaw> {
        let is_lost = |handle: &u64| {
            expected.snapshot.keys.contains_key(handle) && !self.snapshot.keys.contains_key(handle)
        };
        let lost = before.keys.iter().filter(|(handle, _)| is_lost(handle));
        lost.map(|(_, key)| Flaw::Lost(describe(key))).collect()
    }

    fn items(&self) -> impl Iterator<Item = (String, Attributes)> {
        let keys = self.snapshot.keys.values().map(|key| (describe(key), key.attributes.clone()));
        let files = self.files.iter().map(|file| format!("the file {}", file.display()));
        keys.chain(self.snapshot.others())
            .chain(files.map(|description| (description, Attributes::default())))
    }
}

fn describe(key: &KeyState) -> String {
    format!("the {} key {:?}", key.row.class(), key.row.label())
}

impl fmt::Display for Flaw {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(item) => write!(formatter, "missing: {item}"),
            Self::Extra(item) => write!(formatter, "extra: {item}"),
            Self::Different(item) => write!(formatter, "different: {item}"),
            Self::Lost(item) => write!(formatter, "lost: {item}"),
            Self::FailedCheck(line) if line.is_empty() => formatter.write_str("the check failed"),
            Self::FailedCheck(line) => write!(formatter, "the check failed: {line}"),
        }
    }
}
