//! Checks the state directory's permissions. Only its owner may have write access, because anyone
//! who can write to it could roll the cluster back. The owner's private group counts as the owner,
//! since Debian and Ubuntu pair such groups with umask 002.
//!
//! A process running as root may use any user's directory, and makes that user the owner of the
//! files that it creates. This is for web servers, which start as root and then drop privileges.

use std::fs::Metadata;
use std::io;
use std::path::Path;
use std::sync::OnceLock;

use nix::unistd::{Group, Uid, User};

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
    let failed = |cause| Error::Directory { path: directory.to_owned(), cause };
    // Reject a database file that is a symlink, because it could point to a file that others can
    // write. A symlinked directory is allowed.
    if !file.symlink_metadata().map_err(failed)?.is_file() {
        return Err(Error::NotAFile(file.to_owned()));
    }
    check_writers(directory, &directory.metadata().map_err(failed)?)?;
    check_writers(file, &file.metadata().map_err(failed)?)
}

/// Checks that only the owner can write to `path`, and that this process may use the owner's files.
pub fn check_writers(path: &Path, metadata: &Metadata) -> Result<(), Error> {
    use std::os::unix::fs::MetadataExt;
    if !may_use(metadata.uid(), rustix::process::geteuid().as_raw()) {
        return Err(Error::Foreign(path.to_owned()));
    }
    let is_protected = match metadata.mode() & 0o022 {
        0 => true,
        0o020 => has_private_group(metadata.uid(), metadata.gid()) && !has_access_list(path),
        _ => false,
    };
    if is_protected { Ok(()) } else { Err(Error::Unprotected(path.to_owned())) }
}

/// Whether `gid` is the private group of the user `uid`. False if either can't be looked up.
fn has_private_group(uid: u32, gid: u32) -> bool {
    let (Ok(Some(user)), Ok(Some(group))) =
        (User::from_uid(Uid::from_raw(uid)), Group::from_gid(gid.into()))
    else {
        return false;
    };
    // A group doesn't list the users whose primary group it is. Only local users can be enumerated
    // safely inside another program, because `getpwent` has global state.
    let accounts = std::fs::read("/etc/passwd").unwrap_or_default();
    user.gid == group.gid && is_only_member(&user.name, &group, &String::from_utf8_lossy(&accounts))
}

/// Whether `group` is named after `user` and has no other member, given the text of `/etc/passwd`.
fn is_only_member(user: &str, group: &Group, accounts: &str) -> bool {
    let primary_members = accounts.lines().filter_map(|account| {
        let mut fields = account.split(':');
        let name = fields.next()?;
        (fields.nth(2)?.parse() == Ok(group.gid.as_raw())).then_some(name)
    });
    let mut members = group.mem.iter().map(String::as_str).chain(primary_members);
    group.name == user && members.all(|member| member == user)
}

/// Whether `path` has a POSIX access control list. Its group permissions then stand for the users
/// and groups in that list, too.
fn has_access_list(path: &Path) -> bool {
    rustix::fs::getxattr(path, "system.posix_acl_access", &mut [0_u8; 0]).is_ok()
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
    fn group_is_private_only_if_it_has_the_name_of_its_only_member() {
        let accounts = "ann:x:1000:1000::/home/ann:/bin/sh\nbob:x:1001:1001::/home/bob:/bin/sh\n";
        let is_private = |name: &str, members: &[&str], more_accounts: &str| {
            let (name, mem) = (name.to_owned(), members.iter().map(|it| it.to_string()).collect());
            let group = Group { name, passwd: Default::default(), gid: 1000.into(), mem };
            is_only_member("ann", &group, &format!("{accounts}{more_accounts}"))
        };
        assert!(is_private("ann", &[], ""));
        assert!(is_private("ann", &["ann"], "# comment\n"));
        assert!(!is_private("users", &[], ""));
        assert!(!is_private("ann", &["ann", "bob"], ""));
        assert!(!is_private("ann", &[], "eve:x:1002:1000::/home/eve:/bin/sh\n"));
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
