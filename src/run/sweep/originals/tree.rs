//! Lists a project's files, without its caches and within a limit.

use std::collections::{HashSet, VecDeque};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{env, fs};

use super::RESCUE_PREFIX;
use crate::files::private_dir::temp_dir;
use crate::shell::warn;
use kmu_cluster_setup::run_directory;
use kmu_hsm::store::Store;

/// How many files and directories to look at.
const MAX_ENTRIES: usize = 10_000;

/// Caches that have no `CACHEDIR.TAG`.
const CACHES: [&str; 2] = ["__pycache__", "node_modules"];

/// The files that mark a directory as a cache, or as a Python virtual environment.
const MARKERS: [&str; 2] = ["CACHEDIR.TAG", "pyvenv.cfg"];

/// Everything but the directories below the `roots`, which must be canonical. The walk is breadth
/// first, so that the limit leaves out the most distant files.
pub fn files(roots: Vec<PathBuf>) -> Vec<PathBuf> {
    let home = env::home_dir().and_then(|home| home.canonicalize().ok());
    let temporary = temp_dir().canonicalize().ok();

    let mut queue = VecDeque::from(roots);
    let mut visited = HashSet::new();
    let mut files = Vec::new();
    let mut count = 0;
    while let Some(directory) = queue.pop_front() {
        let is_too_broad = directory.parent().is_none() || home.as_ref() == Some(&directory);
        if is_too_broad || !visited.insert(directory.clone()) {
            continue;
        }
        // An unreadable directory, such as `lost+found`, is no part of the user's project.
        let Ok(entries) = fs::read_dir(&directory) else { continue };

        for entry in entries.flatten() {
            if count == MAX_ENTRIES {
                warn(&format_args!(
                    "only the nearest {MAX_ENTRIES} files and directories are watched for changes; \
                     to cover them all, sweep from a smaller directory"
                ));
                return files;
            }
            count += 1;

            let path = entry.path();
            if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                files.push(path);
            } else if !is_skipped(&path, &directory, temporary.as_deref()) {
                queue.push_back(path);
            }
        }
    }
    files
}

/// Whether to leave out a `directory` in `parent`. `temporary` is the canonical `TMPDIR`.
fn is_skipped(directory: &Path, parent: &Path, temporary: Option<&Path>) -> bool {
    let name = directory.file_name().unwrap_or_default().to_string_lossy();
    let device = |path: &Path| path.metadata().ok().map(|metadata| metadata.dev());
    let has_own_prefix = name.starts_with(run_directory::PREFIX) || name.starts_with(RESCUE_PREFIX);

    name.starts_with('.')
        || CACHES.contains(&&*name)
        || device(directory) != device(parent)
        || MARKERS.iter().any(|marker| directory.join(marker).exists())
        || Store::exists(directory)
        || temporary == Some(directory)
        || (temporary == Some(parent) && has_own_prefix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn root_directory_is_not_walked() {
        assert!(files(vec![PathBuf::from("/")]).is_empty());
    }

    #[test]
    fn mount_point_is_skipped() {
        let parent = tempfile::tempdir().unwrap();
        let directory = parent.path().join("keys");
        fs::create_dir(&directory).unwrap();

        assert!(!is_skipped(&directory, parent.path(), None));
        assert!(is_skipped(&directory, Path::new("/dev/fd"), None));
    }
}
