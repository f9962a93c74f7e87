//! The symbolic links in OpenSSL's module directories that let it find the engine and the provider.

use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use super::file::create_directory;
use super::layout::LibraryNames;

/// Library directories, relative to the installation root. Debian adds a subdirectory for each
/// architecture.
const LIBRARIES: [&str; 7] = [
    "usr/lib",
    "usr/lib64",
    "usr/local/lib",
    "usr/local/lib64",
    // Homebrew's OpenSSL on Apple silicon, Intel Macs and Linux, respectively.
    "opt/homebrew/opt/openssl@3/lib",
    "usr/local/opt/openssl@3/lib",
    "home/linuxbrew/.linuxbrew/opt/openssl@3/lib",
];

/// The names of OpenSSL's module directories, grouped by OpenSSL version. If one directory in a
/// group exists, kmu's library is linked into each directory of that group.
const MODULES: [&[&str]; 2] = [&["engines-3", "ossl-modules"], &["engines-1.1"]];

/// A symbolic link in one of OpenSSL's module directories.
pub struct ModuleLink {
    pub path: PathBuf,
    target: PathBuf,
}

/// Returns the symbolic links through which OpenSSL finds `library`. If `root` has no OpenSSL, the
/// host's directory layout is used.
pub fn links(root: &Path, prefix: &str, library: &LibraryNames) -> Vec<ModuleLink> {
    let mut directories = module_directories(root);
    if directories.is_empty() {
        directories = module_directories(Path::new("/"));
    }

    let mut links = Vec::new();
    for directory in directories {
        let Some(depth) = depth_below(root, &directory) else { continue };
        // Use a relative target, so that the link still works if the root is copied into an image.
        let to_root: PathBuf = std::iter::repeat_n("..", depth).collect();
        links.push(ModuleLink {
            path: root.join(directory).join(library.module),
            target: to_root.join(prefix).join(library.name),
        });
    }
    links
}

/// Returns how many levels `directory` is below `root`, following symbolic links where possible.
/// Returns `None` if they lead outside the root.
fn depth_below(root: &Path, directory: &Path) -> Option<usize> {
    if let Some(resolved) = resolve(&root.join(directory))
        && let Ok(root) = root.canonicalize()
    {
        return Some(resolved.strip_prefix(root).ok()?.components().count());
    }
    Some(directory.components().count())
}

/// Resolves the symbolic links in the path of a directory that may not exist yet.
fn resolve(directory: &Path) -> Option<PathBuf> {
    if let Ok(resolved) = directory.canonicalize() {
        return Some(resolved);
    }
    let parent = directory.parent()?.canonicalize().ok()?;
    Some(parent.join(directory.file_name()?))
}

/// Returns OpenSSL's module directories, relative to `root`.
fn module_directories(root: &Path) -> Vec<PathBuf> {
    let mut directories = Vec::new();
    for parent in library_directories(root) {
        // If one directory of an OpenSSL version exists, use all of that version's directories.
        for names in MODULES {
            if names.iter().any(|name| root.join(&parent).join(name).is_dir()) {
                directories.extend(names.iter().map(|name| parent.join(name)));
            }
        }
    }
    directories.sort();
    directories
}

/// Returns the paths in [`LIBRARIES`] and those directly below them, relative to `root`.
fn library_directories(root: &Path) -> Vec<PathBuf> {
    let mut directories = Vec::new();
    for directory in LIBRARIES.map(PathBuf::from) {
        // Most of these directories exist only on some systems.
        if let Ok(entries) = std::fs::read_dir(root.join(&directory)) {
            directories.extend(entries.flatten().map(|entry| directory.join(entry.file_name())));
        }
        directories.push(directory);
    }
    directories
}

impl ModuleLink {
    /// Whether the link exists and points to kmu's library.
    pub fn exists(&self) -> bool {
        self.path.read_link().is_ok_and(|target| target == self.target)
    }

    /// Creates the link and any missing parent directories.
    pub fn create(&self) -> io::Result<()> {
        if let Some(directory) = self.path.parent() {
            create_directory(directory)?;
        }
        symlink(&self.target, &self.path)
    }

    /// Deletes the link, and any parent directories below `root` that become empty.
    pub fn remove(&self, root: &Path) -> io::Result<()> {
        std::fs::remove_file(&self.path)?;
        for directory in self.path.ancestors().skip(1).take_while(|directory| *directory != root) {
            // Stop at the first directory that can't be removed, usually because it isn't empty.
            if std::fs::remove_dir(directory).is_err() {
                break;
            }
        }
        Ok(())
    }
}
