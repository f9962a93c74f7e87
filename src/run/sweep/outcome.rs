//! What a run leaves behind: its cluster and files, apart from handles and contents.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;

use crate::run::key_state::KeyState;
use crate::run::process::Status;
use crate::run::snapshot::Snapshot;

pub struct RunOutcome {
    pub snapshot: Snapshot,
    pub files: BTreeSet<PathBuf>,
    /// The copied files that have a new modification time.
    pub rewritten: BTreeSet<PathBuf>,
    /// Those of `rewritten` that a tool's command names, except for inputs that were appended to.
    /// The others may be logs or caches.
    pub rewritten_outputs: BTreeSet<PathBuf>,
}

/// A way in which a run falls short of a normal one. Most variants hold a description of a key or
/// user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Damage {
    Missing(String),
    MissingFile(PathBuf),
    /// This many files are missing, and their names vary.
    FewerFiles(usize),
    /// A copied file that a normal run rewrites is still the old one.
    StaleFile(PathBuf),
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

impl RunOutcome {
    /// The keys that existed `before` and are gone, by handle.
    pub fn deleted_keys<'a>(&self, before: &'a Snapshot) -> BTreeMap<u64, &'a KeyState> {
        let deleted = before.keys.iter().filter(|(handle, _)| !self.snapshot.has_key(**handle));
        deleted.map(|(handle, key)| (*handle, key)).collect()
    }
}

impl fmt::Display for Damage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(item) => write!(formatter, "missing: {item}"),
            Self::MissingFile(file) => write!(formatter, "missing: the file {}", file.display()),
            Self::FewerFiles(1) => formatter.write_str("missing: a file"),
            Self::FewerFiles(count) => write!(formatter, "missing: {count} files"),
            Self::StaleFile(file) => {
                write!(formatter, "not rewritten: the file {}", file.display())
            }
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
