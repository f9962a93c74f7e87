//! What a run leaves behind: its cluster and files, apart from handles and contents.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};

use crate::run::key_state::{Attributes, KeyState};
use crate::run::process::Status;
use crate::run::snapshot::Snapshot;

pub struct Outcome {
    pub snapshot: Snapshot,
    pub files: BTreeSet<PathBuf>,
}

/// A way in which a run falls short of a normal one. Most variants hold a description of a key or
/// user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Damage {
    Missing(String),
    MissingFile(PathBuf),
    Extra(String),
    /// A key has the expected class and label, but other attributes.
    Different(String),
    Lost(String),
    Deleted(String),
    DeletedWithoutBackup(String),
    Duplicate(String),
    /// The program used or created keys less often.
    UndoneWork,
    /// The program failed although none of its requests did.
    Status(Status),
    /// The `--check` command failed for this reason.
    FailedCheck(String),
}

impl Outcome {
    /// Compares the cluster with the `expected` one.
    pub fn differences_from(&self, expected: &Snapshot) -> Vec<Damage> {
        // How many more of each item the run has than expected.
        let mut surplus: BTreeMap<(String, Attributes), isize> = BTreeMap::new();
        for (snapshot, step) in [(&self.snapshot, 1), (expected, -1)] {
            let keys =
                snapshot.keys.values().map(|key| (key.name.to_string(), key.attributes.clone()));
            keys.chain(snapshot.others())
                .for_each(|item| *surplus.entry(item).or_default() += step);
        }
        let (mut missing, mut extra) = (Vec::new(), Vec::new());
        for (item, count) in surplus {
            let list = if count < 0 { &mut missing } else { &mut extra };
            list.extend(std::iter::repeat_n(item, count.unsigned_abs()));
        }
        let mut damage = Vec::new();
        for (description, attributes) in missing {
            damage.push(match extra.iter().position(|(other, _)| *other == description) {
                Some(index) => {
                    let names = extra.remove(index).1.differing_from(&attributes);
                    Damage::Different(format!("{description} ({names})"))
                }
                None => Damage::Missing(description),
            });
        }
        damage.extend(extra.into_iter().map(|(description, _)| Damage::Extra(description)));
        damage
    }

    /// The `expected` files that are missing. Extra ones, such as an error log, are harmless. A
    /// file may have other numbers in its name, such as a time, a process ID or a count of attempts.
    pub fn missing_files(&self, expected: &Self) -> Vec<Damage> {
        let mut extra: Vec<_> =
            self.files.difference(&expected.files).map(|it| without_numbers(it)).collect();
        let missing = expected.files.difference(&self.files).filter(|file| {
            let name = without_numbers(file);
            extra.iter().position(|it| *it == name).map(|index| extra.remove(index)).is_none()
        });
        missing.cloned().map(Damage::MissingFile).collect()
    }

    /// Whether the cluster has changed, if only by replacing a key with a similar one.
    pub fn has_changed_from(&self, before: &Snapshot) -> bool {
        !self.has_handles_of(before) || !self.differences_from(before).is_empty()
    }

    pub fn has_handles_of(&self, other: &Snapshot) -> bool {
        self.snapshot.keys.keys().eq(other.keys.keys())
    }

    /// The keys that existed `before` and are gone, by handle.
    pub fn deleted_keys<'a>(&self, before: &'a Snapshot) -> BTreeMap<u64, &'a KeyState> {
        let deleted = before.keys.iter().filter(|(handle, _)| !self.snapshot.has_key(**handle));
        deleted.map(|(handle, key)| (*handle, key)).collect()
    }
}

/// A path with each run of digits replaced by a zero.
fn without_numbers(path: &Path) -> Vec<u8> {
    let runs = path
        .as_os_str()
        .as_encoded_bytes()
        .chunk_by(|a, b| a.is_ascii_digit() && b.is_ascii_digit());
    runs.map(|run| if run[0].is_ascii_digit() { b'0' } else { run[0] }).collect()
}

impl fmt::Display for Damage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(item) => write!(formatter, "missing: {item}"),
            Self::MissingFile(file) => write!(formatter, "missing: the file {}", file.display()),
            Self::Extra(item) => write!(formatter, "extra: {item}"),
            Self::Different(item) => write!(formatter, "different: {item}"),
            Self::Lost(item) => write!(formatter, "lost: {item}"),
            Self::Deleted(item) => write!(formatter, "deleted: {item}"),
            Self::DeletedWithoutBackup(item) => {
                write!(formatter, "deleted: {item}, without its backup")
            }
            Self::Duplicate(item) => write!(formatter, "duplicate: {item}"),
            Self::UndoneWork => formatter.write_str(
                "skipped work: a step that uses or creates a key \
                 (if that is intended, use --check)",
            ),
            Self::Status(status) => write!(formatter, "the program {status}"),
            Self::FailedCheck(line) if line.is_empty() => formatter.write_str("the check failed"),
            Self::FailedCheck(line) => write!(formatter, "the check failed: {line}"),
        }
    }
}
