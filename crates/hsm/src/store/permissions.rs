//! Checks the state directory's permissions. Only its owner may have write access, because anyone
//! who can write to it could roll the cluster back. The owner's private group counts as the owner,
//! since Debian and Ubuntu pair such groups with umask 002.
//!
//! A process running as root may use any user's directory, and makes that user the owner of the
//! files that it creates. This is for web servers, which start as root and then drop privileges.

use std::fs::{DirBuilder, File, Metadata, OpenOptions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, fchown, lchown};
use std::path::Path;
use std::sync::OnceLock;

use nix::unistd::{Group, Uid, User};

use super::Error;

const GROUP_WRITE: u32 = 0o020;
const OTHERS_WRITE: u32 = 0o002;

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
    super::check_outside_dev(file)?;
    if !directory.exists() {
        create_directory(directory)?;
    }

    // SQLite's journal files inherit the database file's permissions and owner.
    match OpenOptions::new().write(true).create_new(true).mode(0o600).open(file) {
        Ok(new_file) => set_owner(&new_file, directory),
        // The file exists already.
        Err(_) if file.symlink_metadata().is_ok() => Ok(()),
        Err(error) => Err(error),
    }
}

/// Creates `directory` and its missing parents, with access for the state's owner only.
fn create_directory(directory: &Path) -> io::Result<()> {
    let new_directories: Vec<_> = directory
        .ancestors()
        .take_while(|path| !path.as_os_str().is_empty() && !path.exists())
        .collect();
    DirBuilder::new().recursive(true).mode(0o700).create(directory)?;

    if let Some((user, group)) = STATE_OWNER.get() {
        for path in new_directories {
            lchown(path, Some(*user), *group)?;
        }
    }

    // Sync the parent directory, so that the new state directory survives a power failure. SQLite
    // syncs only what is inside it. Skip this if the parent can't be opened, since it may be
    // writable but not readable.
    if let Ok(parent) = File::open(parent_of(directory)) {
        sync_directory(&parent)?;
    }
    Ok(())
}

/// Gives a file that root has created to the user from [`work_for`], or else to the owner of its
/// `directory`.
fn set_owner(file: &File, directory: &Path) -> io::Result<()> {
    if let Some((user, group)) = STATE_OWNER.get() {
        fchown(file, Some(*user), *group)?;
    } else if rustix::process::geteuid().is_root() {
        let metadata = directory.metadata()?;
        fchown(file, Some(metadata.uid()), Some(metadata.gid()))?;
    }
    Ok(())
}

/// The directory that contains `path`, which is `.` for a bare name.
fn parent_of(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    }
}

/// Syncs a directory to disk. Succeeds if the file system doesn't support that.
pub fn sync_directory(directory: &File) -> io::Result<()> {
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
    if !may_use(metadata.uid(), rustix::process::geteuid().as_raw()) {
        return Err(Error::Foreign(path.to_owned()));
    }

    let is_protected = match metadata.mode() & (GROUP_WRITE | OTHERS_WRITE) {
        0 => true,
        // The group may write if the owner is its only member, and no ACL adds anyone else.
        GROUP_WRITE => has_private_group(metadata.uid(), metadata.gid()) && !has_access_list(path),
        _ => false,
    };
    if is_protected { Ok(()) } else { Err(Error::Unprotected(path.to_owned())) }
}

/// Whether `gid` is the private group of the user `uid`. False if either can't be looked up.
fn has_private_group(uid: u32, gid: u32) -> bool {
    let Ok(Some(user)) = User::from_uid(Uid::from_raw(uid)) else { return false };
    let Ok(Some(group)) = Group::from_gid(gid.into()) else { return false };

    // A group doesn't list the users whose primary group it is. Only local users can be enumerated
    // safely inside another program, because `getpwent` has global state.
    let accounts = std::fs::read("/etc/passwd").unwrap_or_default();
    user.gid == group.gid && is_only_member(&user.name, &group, &String::from_utf8_lossy(&accounts))
}

/// Whether `group` is named after `user` and has no other member, given the text of `/etc/passwd`.
fn is_only_member(user: &str, group: &Group, accounts: &str) -> bool {
    let mut members: Vec<&str> = group.mem.iter().map(String::as_str).collect();
    for account in accounts.lines() {
        let fields: Vec<_> = account.split(':').collect();
        if let [name, _password, _uid, primary_gid, ..] = fields[..]
            && primary_gid.parse() == Ok(group.gid.as_raw())
        {
            members.push(name);
        }
    }

    group.name == user && members.iter().all(|member| *member == user)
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
    let paths = [file, parent_of(file)];
    paths.iter().all(|path| access(*path, Access::WRITE_OK).is_ok())
}

/// The device and inode numbers of a file, or `None` if its metadata couldn't be read.
pub fn identity(file: io::Result<Metadata>) -> Option<(u64, u64)> {
    file.ok().map(|metadata| (metadata.dev(), metadata.ino()))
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
