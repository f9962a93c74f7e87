//! Locates the PKCS#11 library that was built or installed with this binary.

use std::cmp::Reverse;
use std::io;
use std::path::{Path, PathBuf};

/// The file name of the PKCS#11 library in the build directory and in kmu's packages.
pub const NAME: &str =
    if cfg!(target_os = "macos") { "libkmu_pkcs11.dylib" } else { "libkmu_pkcs11.so" };

/// Where to look, relative to the binary: next to it (an archive or `cargo build`), in `deps`
/// (`cargo test`), and where `packaging/install` and the Debian package put it.
const SEARCH_DIRECTORIES: [&str; 3] = ["", "deps", "../lib/kmu"];

/// Where `kmu install` puts the library, relative to the installed binary.
const INSTALLED: [&str; 2] = ["../lib/libcloudhsm_pkcs11.so", "../lib64/libazcloudhsm_pkcs11.so"];

/// The parents of the `pythonX.Y` directories, relative to the `bin` directory that pip installs
/// to.
const PYTHON: [&str; 2] = ["../lib", "../lib64"];

/// Why the PKCS#11 library can't be located.
#[derive(Debug, thiserror::Error)]
pub enum LibraryError {
    /// The running binary, where the search starts, can't be located.
    #[error(transparent)]
    Executable(io::Error),
    #[error(
        "can't find {NAME}, the library that applications load. `cargo install` doesn't install \
         it; run `packaging/install` in a checkout of kmu"
    )]
    Missing,
}

/// Finds the newest PKCS#11 library that was built or installed with the binary at `program`. If
/// there is none, the error says how to install it.
pub fn find(program: &Path) -> Result<PathBuf, LibraryError> {
    let directory = program.parent().unwrap_or(Path::new("/"));
    let mut candidates = Vec::from(SEARCH_DIRECTORIES.map(|path| directory.join(path).join(NAME)));
    candidates.extend(INSTALLED.map(|path| directory.join(path)));
    candidates.extend(PYTHON.iter().flat_map(|path| in_wheel(&directory.join(path))));
    candidates.retain(|file| file.is_file());

    // Sort the newest first. A file without a modification time counts as the oldest.
    let modified = |file: &Path| file.metadata().and_then(|metadata| metadata.modified()).ok();
    candidates.sort_by_cached_key(|file| Reverse(modified(file)));
    let newest = candidates.first().ok_or(LibraryError::Missing)?;
    newest.canonicalize().map_err(|_| LibraryError::Missing)
}

/// Returns the paths where a Python wheel may have put the library under `libraries`.
fn in_wheel(libraries: &Path) -> Vec<PathBuf> {
    // This is one of several places to search, so it may be missing or unreadable.
    let Ok(entries) = std::fs::read_dir(libraries) else { return Vec::new() };

    let mut paths = Vec::new();
    for entry in entries.flatten() {
        if entry.file_name().to_string_lossy().starts_with("python") {
            for packages in ["site-packages", "dist-packages"] {
                paths.push(entry.path().join(packages).join("kmu").join(NAME));
            }
        }
    }
    paths
}
