//! Recognizes paths that refer to this process's open file descriptors, such as `/dev/stdout`.
//!
//! As in bash, these paths work even if they don't exist, so the result doesn't depend on how the
//! system implements `/dev/fd`.

use std::ffi::OsStr;
use std::os::fd::RawFd;
use std::path::Path;

use kmu_client::posix;
use kmu_cluster_setup::own::{self, directory};

/// The standard streams and their file descriptors.
const STANDARD_STREAMS: [(&str, RawFd); 3] =
    [("/dev/stdin", 0), ("/dev/stdout", 1), ("/dev/stderr", 2)];

/// Directories that contain one entry per open file descriptor.
const DIRECTORIES: [&str; 2] = ["/dev/fd", "/proc/self/fd"];

/// Linux's limit on symbolic links followed while resolving a path.
const MAX_LINKS: usize = 40;

/// The descriptor that a path refers to, directly or through symbolic links.
pub fn named_by(path: &Path) -> Option<RawFd> {
    let mut path = path.to_owned();
    for _ in 0..MAX_LINKS {
        // A trailing slash asks for a directory, and `file_name` would ignore it.
        if path.as_os_str().as_encoded_bytes().ends_with(b"/") {
            return None;
        }

        let parent = directory(&path);
        if let Some(descriptor) = named_by_entry(parent, path.file_name()?) {
            return Some(descriptor);
        }

        // Follow one symbolic link, or return `None` if the path isn't a link.
        path = parent.join(path.read_link().ok()?);
    }
    None
}

/// The descriptor that `name` in `parent` refers to, without following `name` if it's a link.
fn named_by_entry(parent: &Path, name: &OsStr) -> Option<RawFd> {
    // If the parent directory can't be resolved, use it as written. That way, `/dev/stdout` is
    // recognized even on a system without `/dev`.
    let real_parent = parent.canonicalize().unwrap_or_else(|_| parent.to_owned());
    let entry = real_parent.join(name);
    for (stream, descriptor) in STANDARD_STREAMS {
        if entry == *stream {
            return Some(descriptor);
        }
    }

    // Otherwise, look for a number in a directory such as `/dev/fd`.
    let descriptor = name.to_str()?.parse().ok()?;
    let lists_descriptors = DIRECTORIES.iter().any(|path| is_same(parent, Path::new(path)));
    if lists_descriptors { Some(descriptor) } else { None }
}

/// Whether a path refers to the file that is open as standard input.
pub fn is_standard_input(path: &Path) -> bool {
    let file = match named_by(path) {
        Some(descriptor) => posix::identity(descriptor),
        None => own::identity(path),
    };
    file.is_some() && file == posix::identity(0)
}

fn is_same(one: &Path, other: &Path) -> bool {
    if one == other {
        return true;
    }
    let Ok(one) = one.canonicalize() else { return false };
    other.canonicalize().is_ok_and(|other| one == other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn descriptor_paths_are_recognized_through_links() {
        let scratch = tempfile::tempdir().unwrap();
        let link = |name: &str, target: &str| {
            std::os::unix::fs::symlink(target, scratch.path().join(name)).unwrap();
        };
        link("log", "/dev/stderr");
        link("indirect", "log");
        link("descriptors", "/dev/fd");
        link("loop", "loop");
        for (path, expected) in [
            ("/dev/stdin", Some(0)),
            ("/dev/../dev//stdout", Some(1)),
            ("/dev/fd/700", Some(700)),
            ("/proc/self/fd/9", Some(9)),
            ("indirect", Some(2)),
            ("descriptors/3", Some(3)),
            ("/dev/stdout/", None),
            ("/dev/fd/x", None),
            ("/dev/null", None),
            ("3", None),
            ("loop", None),
        ] {
            assert_eq!(named_by(&scratch.path().join(path)), expected, "{path}");
        }
    }
}
