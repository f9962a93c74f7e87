//! A check that stops kmu from accidentally creating or replacing a file in `/dev`, as could happen
//! when root mistypes a device name.

use std::io;
use std::path::{Component, Path, PathBuf};

/// Checks that creating or replacing a file, along with any missing parent directories, wouldn't
/// change an entry of `/dev` itself. Root can write there, so a missing device would silently
/// become a regular file that keeps whatever is written to it. Subdirectories such as `/dev/shm`
/// are allowed.
///
/// # Errors
/// If an entry directly in `/dev` would be created or replaced.
pub fn check_outside_dev(path: &Path) -> io::Result<()> {
    // An existing device or pipe is written to in place, never replaced.
    if path.metadata().is_ok_and(|metadata| !metadata.is_file()) {
        return Ok(());
    }

    let dev = Path::new("/dev").canonicalize().unwrap_or_else(|_| PathBuf::from("/dev"));
    // `absolute` fails only for an empty path or a missing working directory. Skip the check in
    // that case, and let the caller get the error when it tries to create the file.
    let Ok(path) = std::path::absolute(path) else { return Ok(()) };

    // Resolve the path one component at a time, because its last components may not exist yet.
    let mut resolved = PathBuf::new();
    for component in path.components() {
        if component == Component::ParentDir {
            resolved.pop();
            continue;
        }

        resolved.push(component);
        match resolved.canonicalize() {
            Ok(real_path) => resolved = real_path,
            // The path exists but can't be resolved, as with a `/dev/fd` link to a deleted file.
            Err(_) if resolved.exists() => return Ok(()),
            // The component is missing, or is a dangling symlink that may point into `/dev`.
            Err(error) if error.kind() == io::ErrorKind::NotFound => check_link_target(&resolved)?,
            // Otherwise, continue with the component as it is written.
            Err(_) => {}
        }

        if resolved.parent() == Some(&dev) && !resolved.is_dir() {
            let reason = "there is no such device, and kmu doesn't create or replace files in /dev";
            return Err(io::Error::other(reason));
        }
    }
    Ok(())
}

/// If `path` is a dangling symlink, checks its target, which writing through the link would create.
fn check_link_target(path: &Path) -> io::Result<()> {
    let Ok(target) = path.read_link() else { return Ok(()) };
    let directory = path.parent().unwrap_or(path);
    check_outside_dev(&directory.join(target))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// This holds even if the path gets there through symlinks, `.` or `..`.
    #[test]
    fn nonexistent_path_under_the_dev_directory_is_rejected() {
        let scratch = tempfile::tempdir().unwrap();
        let link = |name: &str, target: &str| {
            std::os::unix::fs::symlink(target, scratch.path().join(name)).unwrap();
        };
        link("devices", "/dev");
        link("dangling", "devices/kmu-missing");
        link("loop", "loop");
        let is_allowed = |path: &str| check_outside_dev(&scratch.path().join(path)).is_ok();
        for dev in ["/dev", "/dev/.", "/dev/../dev", "devices", "missing/../devices"] {
            for name in ["kmu-missing", "kmu-missing/below", "kmu-missing/../../tmp/key"] {
                assert!(!is_allowed(&format!("{dev}/{name}")), "{dev}/{name}");
            }
        }
        assert!(!is_allowed("dangling") && !is_allowed("dangling/below"));
        for path in ["/dev/null", "devices/../kmu-missing", "dev/key", "/development", "loop"] {
            assert!(is_allowed(path), "{path}");
        }
    }
}
