//! Resolves paths and links. A *place* is a path relative to a run's working directory.

use std::io;
use std::path::{Component, Path, PathBuf};

/// The place of a relative path that stays within the current directory.
pub fn place_within(path: &Path) -> Option<PathBuf> {
    let mut place = PathBuf::new();
    for component in path.components() {
        match component {
            Component::Normal(name) => place.push(name),
            Component::CurDir => {}
            _ => return None,
        }
    }
    Some(place)
}

/// Resolves the links among the directories of an absolute path, as far as they exist.
pub fn resolve_directories(path: &Path) -> PathBuf {
    // A path that ends in `..` has no file name, and is a directory itself.
    let deepest = if path.file_name().is_some() { path.parent().unwrap_or(path) } else { path };
    for directory in deepest.ancestors() {
        if let Ok(resolved) = directory.canonicalize()
            && let Ok(rest) = path.strip_prefix(directory)
        {
            return resolved.join(rest);
        }
    }
    path.to_owned()
}

/// The absolute path that a link points to, which may be another link.
pub fn follow(link: &Path) -> io::Result<PathBuf> {
    Ok(resolve_directories(&link.with_file_name(link.read_link()?)))
}

/// The path that leads from `directory` to `target`, both of which are places.
pub fn relative_path(directory: &Path, target: &Path) -> PathBuf {
    let shared = directory.iter().zip(target).take_while(|(left, right)| left == right).count();
    let up = directory.components().skip(shared).map(|_| Component::ParentDir);
    let path: PathBuf = up.chain(target.components().skip(shared)).collect();
    if path.as_os_str().is_empty() { PathBuf::from(".") } else { path }
}
