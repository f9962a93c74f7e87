//! Temporary directories that only the user can enter, because they may contain exported keys.

use std::fmt::Display;
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use walkdir::WalkDir;

/// How many times to try deleting a directory. An attempt can fail if a process is still creating
/// files in it, or if a subdirectory is read-only.
const ATTEMPTS: usize = 100;

const MODE: u32 = 0o700;

/// A temporary directory that is deleted when this is dropped.
pub struct PrivateDir {
    path: PathBuf,
    warn: fn(&dyn Display),
}

impl PrivateDir {
    /// Creates a directory whose name starts with `prefix`. `warn` is called if it can't be
    /// deleted.
    pub fn new(parent: &Path, prefix: &str, warn: fn(&dyn Display)) -> io::Result<Self> {
        Ok(Self { path: create_private_dir(parent, prefix)?, warn })
    }

    /// The directory's canonical path.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for PrivateDir {
    fn drop(&mut self) {
        if let Err(error) = delete_tree(&self.path) {
            (self.warn)(&format_args!(
                "can't delete {}: {error}; delete it yourself, \
                 because it may contain exported keys",
                self.path.display()
            ));
        }
    }
}

/// Creates a directory like [`PrivateDir`], but one that is never deleted. Returns its canonical path.
pub(crate) fn create_private_dir(parent: &Path, prefix: &str) -> io::Result<PathBuf> {
    let mut builder = tempfile::Builder::new();
    builder.prefix(prefix).permissions(Permissions::from_mode(MODE));
    Ok(builder.tempdir_in(parent.canonicalize()?)?.keep())
}

/// The system's directory for temporary files. An empty `TMPDIR` counts as unset.
pub fn temp_dir() -> PathBuf {
    let directory = std::env::temp_dir();
    if directory.as_os_str().is_empty() { PathBuf::from("/tmp") } else { directory }
}

/// Deletes a directory and its contents, trying up to [`ATTEMPTS`] times.
fn delete_tree(root: &Path) -> io::Result<()> {
    let mut failures = 0;
    while let Err(error) = fs::remove_dir_all(root) {
        if error.kind() == io::ErrorKind::NotFound {
            break;
        }

        make_writable(root);
        failures += 1;
        if failures == ATTEMPTS {
            return Err(error);
        }
    }
    Ok(())
}

/// Gives the owner full access to the directories in a tree, without following links.
fn make_writable(root: &Path) {
    let entries = WalkDir::new(root).follow_root_links(false).into_iter().flatten();
    for directory in entries.filter(|entry| entry.file_type().is_dir()) {
        // If this fails, so does the deletion, which reports it.
        let _ = fs::set_permissions(directory.path(), Permissions::from_mode(MODE));
    }
}
