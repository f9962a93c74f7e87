//! Checks the state directory's permissions. Only its owner may have write access, because anyone
//! who can write to it could roll the cluster back.
//!
//! A process running as root may use any user's directory, and makes that user the owner of the
//! files that it creates. This is for web servers, which start as root and then drop privileges.

use std::fs::Metadata;
use std::io;
use std::path::Path;
use std::sync::OnceLock;

use super::Error;

/// The user and group that should own newly created files when running as root.
static STATE_OWNER: OnceLock<(u32, Option<u32>)> = OnceLock::new();

/// Makes `user` the owner of any state directory or database that this process creates. Requires
/// root.
pub fn work_for(user: u32, group: Option<u32>) {
    // Only the first call has an effect, because a process acts on behalf of a single user.
    let _ = STATE_OWNER.set((user, group));
}

/// Creates the directory (0700) and the file (0600) if they don't exist.
pub fn make(directory: &Path, file: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, fchown, lchown};
    super::check_outside_dev(file)?;
    if !directory.exists() {
        let is_missing = |it: &&Path| !it.as_os_str().is_empty() && !it.exists();
        let missing: Vec<_> = directory.ancestors().take_while(is_missing).collect();
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
        if let Some((user, group)) = STATE_OWNER.get() {
            missing.iter().try_for_each(|created| lchown(created, Some(*user), *group))?;
        }
        // Sync the parent directory, so that the new state directory survives a power failure.
        // SQLite syncs only what is inside it. Skip this if the parent can't be opened, since it
        // may be writable but not readable.
        let parent = directory.parent().filter(|parent| !parent.as_os_str().is_empty());
        if let Ok(parent) = std::fs::File::open(parent.unwrap_or(Path::new("."))) {
            sync_directory(&parent)?;
        }
    }
    // SQLite's journal files inherit the database file's permissions and owner.
    match std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(file) {
        Ok(created) => match STATE_OWNER.get() {
            Some((user, group)) => fchown(created, Some(*user), *group),
            None if rustix::process::geteuid().is_root() => {
                let owner = directory.metadata()?;
                fchown(created, Some(owner.uid()), Some(owner.gid()))
            }
            None => Ok(()),
        },
        Err(_) if file.symlink_metadata().is_ok() => Ok(()),
        Err(error) => Err(error),
    }
}

/// Syncs a directory to disk. Succeeds if the file system doesn't support that.
pub fn sync_directory(directory: &std::fs::File) -> io::Result<()> {
    match directory.sync_all() {
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Ok(()),
        synced => synced,
    }
}

/// Checks that only the owner can write to `directory` and `file`, and that `file` is a regular
/// file.
pub fn check(directory: &Path, file: &Path) -> Result<(), Error> {
    use std::os::unix::fs::MetadataExt;
    let failed = |cause| Error::Directory { path: directory.to_owned(), cause };
    // Reject a database file that is a symlink, because it could point to a file that others can
    // write. A symlinked directory is allowed.
    if !file.symlink_metadata().map_err(failed)?.is_file() {
        return Err(Error::NotAFile(file.to_owned()));
    }
    let user = rustix::process::geteuid().as_raw();
    for path in [directory, file] {
        let metadata = path.metadata().map_err(failed)?;
        if !may_use(metadata.uid(), user) {
            return Err(Error::Foreign(path.to_owned()));
        }
        if metadata.mode() & 0o022 != 0 {
            return Err(Error::Unprotected(path.to_owned()));
        }
    }
    Ok(())
}

/// Whether `user` may use a file owned by `owner`. Users may use their own files and root's; root
/// may use any.
fn may_use(owner: u32, user: u32) -> bool {
    owner == user || owner == 0 || user == 0
}

/// Whether both `file` and its directory are writable. SQLite needs the latter for its journal.
pub fn is_writable(file: &Path) -> bool {
    use rustix::fs::{Access, access};
    let directory = file.parent().filter(|parent| !parent.as_os_str().is_empty());
    let paths = [file, directory.unwrap_or(Path::new("."))];
    paths.iter().all(|path| access(*path, Access::WRITE_OK).is_ok())
}

/// The device and inode numbers of a file, or `None` if its metadata couldn't be read.
pub fn identity(file: io::Result<Metadata>) -> Option<(u64, u64)> {
    use std::os::unix::fs::MetadataExt;
    file.ok().map(|found| (found.dev(), found.ino()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ordinary_user_may_not_use_a_file_owned_by_another_ordinary_user() {
        assert!(may_use(1000, 1000));
        assert!(may_use(0, 1000));
        assert!(may_use(1000, 0));
        assert!(!may_use(1001, 1000));
    }

    #[test]
    fn symlinked_database_is_rejected_and_not_followed() {
        let scratch = tempfile::tempdir().unwrap();
        let (state, target) = (scratch.path().join("state"), scratch.path().join("target"));
        let file = state.join("cluster.sqlite");
        std::fs::create_dir(&state).unwrap();
        std::os::unix::fs::symlink(&target, &file).unwrap();
        make(&state, &file).unwrap();
        assert!(!target.exists());
        assert!(matches!(check(&state, &file), Err(Error::NotAFile(_))));
    }
}
