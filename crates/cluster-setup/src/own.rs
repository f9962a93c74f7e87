//! Stops commands from accessing kmu's own files, such as the cluster's database, under any path. A
//! command must not even open the database, because closing the file again would release SQLite's
//! locks on it.

use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

pub use kmu_hsm::store::check_outside_dev;

static PROTECTED: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

static RECORDING: OnceLock<PathBuf> = OnceLock::new();

fn protected_files() -> MutexGuard<'static, Vec<PathBuf>> {
    PROTECTED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Adds `files` to the set that commands may not access. They need not exist yet.
pub fn keep(mut files: Vec<PathBuf>) {
    let mut protected = protected_files();
    files.retain(|file| !protected.contains(file));
    protected.append(&mut files);
}

/// Prevents commands from reading or overwriting `file`, which this session is being recorded to.
/// Only the first call has an effect.
pub fn keep_recording(file: &Path) {
    RECORDING.get_or_init(|| file.to_owned());
}

/// Creates a directory and any missing parents with mode 0700, unless it already exists.
///
/// # Errors
/// If the directory can't be created.
pub fn make_directory(path: &Path) -> io::Result<()> {
    check_outside_dev(path)?;
    DirBuilder::new().mode(0o700).recursive(true).create(path)
}

/// Opens a file for reading.
///
/// # Errors
/// If the file can't be opened, or is one of kmu's own.
pub fn open(path: &Path) -> io::Result<File> {
    check(path)?;
    File::open(path)
}

/// Checks that `path` doesn't refer to one of kmu's own files.
///
/// # Errors
/// If it does.
pub fn check(path: &Path) -> io::Result<()> {
    if RECORDING.get().is_some_and(|recording| is_same(recording, path)) {
        return Err(io::Error::other("this session is being recorded to it"));
    }
    if protected_files().iter().any(|protected| is_same(protected, path)) {
        return Err(io::Error::other("it belongs to the cluster's state"));
    }
    Ok(())
}

/// Whether two paths refer to the same file, even if it doesn't exist yet.
fn is_same(one: &Path, other: &Path) -> bool {
    if let (Some(one), Some(other)) = (identity(one), identity(other)) {
        return one == other;
    }
    canonical_name(one).is_some_and(|name| canonical_name(other) == Some(name))
}

/// The path with its directory resolved. The file itself need not exist.
fn canonical_name(path: &Path) -> Option<PathBuf> {
    Some(directory(path).canonicalize().ok()?.join(path.file_name()?))
}

/// A file's device and inode numbers, which identify it regardless of path. Returns `None` if the
/// file is missing.
#[must_use]
pub fn identity(path: &Path) -> Option<(u64, u64)> {
    path.metadata().ok().map(|metadata| (metadata.dev(), metadata.ino()))
}

/// The parent directory of `path`, or `.` for a bare file name.
#[must_use]
pub fn directory(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
