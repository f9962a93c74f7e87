//! Lists the files that a run leaves in its working directory.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use walkdir::WalkDir;

use super::{Template, walk_error};
use crate::run::Error;

impl Template<'_> {
    /// The places of the copied files that have a new modification time in a run's `directory`.
    pub fn rewritten_files(&self, directory: &Path) -> BTreeSet<PathBuf> {
        let mut files = BTreeSet::new();
        for place in self.entries.keys() {
            // Compare with the template, because the original's file system may keep finer times.
            if let Ok(old) = self.path_of(place).metadata()
                && let Ok(new) = directory.join(place).metadata()
                && new.is_file()
                && new.modified().ok() != old.modified().ok()
            {
                files.insert(place.clone());
            }
        }
        files
    }

    /// Whether the copied file at `place` has only grown at its end in a run's `directory`.
    pub fn was_appended_to(&self, place: &Path, directory: &Path) -> bool {
        let Ok(old) = std::fs::read(self.path_of(place)) else { return false };
        let Ok(new) = std::fs::read(directory.join(place)) else { return false };
        new.len() > old.len() && new.starts_with(&old)
    }
}

/// The relative paths of the files in `directory` and below it that aren't empty. Git's own files
/// are left out, because they are named after their contents.
pub fn nonempty_files(directory: &Path) -> Result<BTreeSet<PathBuf>, Error> {
    let walk = WalkDir::new(directory).follow_root_links(false).min_depth(1).into_iter();
    let mut files = BTreeSet::new();
    for entry in walk.filter_entry(|entry| entry.file_name() != ".git") {
        let Some(entry) = if_accessible(entry)? else { continue };
        let Some(metadata) = if_accessible(entry.metadata())? else { continue };
        if metadata.is_dir() || metadata.len() == 0 {
            continue;
        }
        if let Ok(relative) = entry.path().strip_prefix(directory) {
            files.insert(relative.to_owned());
        }
    }
    Ok(files)
}

/// Returns `None` instead of an error for a file that is gone or locked.
fn if_accessible<T>(result: walkdir::Result<T>) -> Result<Option<T>, Error> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if is_gone_or_locked(&error) => Ok(None),
        Err(error) => Err(walk_error(error)),
    }
}

/// Whether the program has deleted a file, or made its directory unreadable.
fn is_gone_or_locked(error: &walkdir::Error) -> bool {
    let kind = error.io_error().map(io::Error::kind);
    matches!(kind, Some(io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied))
}
