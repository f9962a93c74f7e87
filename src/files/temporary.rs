//! A temporary file that has no name until it is fully written, so that a killed process can't
//! leave a key behind. File systems without `O_TMPFILE` get a named file instead.

use std::fs::{File, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use tempfile::{Builder, NamedTempFile};

use kmu_cluster_setup::own;

/// The prefix of temporary file names. A name is needed if `O_TMPFILE` is unavailable, or to rename
/// the file over an existing one.
const PREFIX: &str = ".kmu-";

/// Who may read a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Readers {
    /// Not restricted to the owner. The file inherits the permissions of the file that it replaces,
    /// or gets those that the umask allows.
    Unrestricted,
    /// Readable only by its owner, because the file contains a secret.
    Owner,
}

/// A file that hasn't been moved to its destination yet.
pub enum TempFile {
    Unnamed(File),
    /// The fallback for file systems without `O_TMPFILE`.
    Named(NamedTempFile),
}

impl TempFile {
    /// Creates a file in `directory` with `mode`, masked by the umask.
    pub fn create(directory: &Path, mode: u32) -> io::Result<Self> {
        #[cfg(target_os = "linux")]
        if let Some(file) = unnamed(directory, mode) {
            return Ok(Self::Unnamed(file));
        }
        let mut builder = Builder::new();
        builder.prefix(PREFIX).permissions(Permissions::from_mode(mode));
        builder.tempfile_in(directory).map(Self::Named)
    }

    pub fn file(&mut self) -> &mut File {
        match self {
            Self::Unnamed(file) => file,
            Self::Named(file) => file.as_file_mut(),
        }
    }

    /// Moves the file to `target`, replacing any existing file.
    pub fn persist(self, target: &Path, readers: Readers) -> io::Result<()> {
        match self {
            Self::Unnamed(file) => persist_unnamed(&file, target, readers),
            Self::Named(file) => {
                file.persist(target)?;
                Ok(())
            }
        }
    }
}

/// Links an `O_TMPFILE` file into the file system as `target`, replacing any existing file.
fn persist_unnamed(file: &File, target: &Path, readers: Readers) -> io::Result<()> {
    match link(file, target) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
        result => return result,
    }

    // If the new content is secret, delete the old file and retry, although the target is then
    // briefly missing. Renaming would be atomic, but a killed process could leave the secret behind
    // under the temporary name.
    if readers == Readers::Owner {
        std::fs::remove_file(target)?;
        return persist_unnamed(file, target, readers);
    }

    // A link can't replace a file, but renaming can: link to a temporary name, then rename it.
    let directory = own::directory(target);
    let named_file = Builder::new().prefix(PREFIX).make_in(directory, |name| link(file, name))?;
    named_file.persist(target)?;
    Ok(())
}

/// Creates a file with `O_TMPFILE`, if that is supported and `/proc` is available to link it later.
#[cfg(target_os = "linux")]
fn unnamed(directory: &Path, mode: u32) -> Option<File> {
    use rustix::fs::{Mode, OFlags};
    let flags = OFlags::TMPFILE | OFlags::WRONLY | OFlags::CLOEXEC;
    // Discard the error, because `TempFile::create` falls back to a named temporary file and
    // reports any error from that.
    let file = rustix::fs::open(directory, flags, Mode::from_raw_mode(mode)).ok()?;
    if Path::new("/proc/self/fd").exists() { Some(file.into()) } else { None }
}

/// Links an `O_TMPFILE` file into the file system as `name`.
#[cfg(target_os = "linux")]
fn link(file: &File, name: &Path) -> io::Result<()> {
    use std::os::fd::AsRawFd;

    use rustix::fs::{AtFlags, CWD, linkat};
    let file = format!("/proc/self/fd/{}", file.as_raw_fd());
    Ok(linkat(CWD, file, CWD, name, AtFlags::SYMLINK_FOLLOW)?)
}

#[cfg(not(target_os = "linux"))]
fn link(_file: &File, _name: &Path) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn unnamed_file_is_invisible_until_persisted() {
        let directory = tempfile::tempdir().unwrap();
        let target = directory.path().join("out");
        let contents =
            [("new", Readers::Owner), ("secret", Readers::Owner), ("open", Readers::Unrestricted)];
        for (content, readers) in contents {
            let before = std::fs::read_dir(directory.path()).unwrap().count();
            let mut file = TempFile::create(directory.path(), 0o600).unwrap();
            file.file().write_all(content.as_bytes()).unwrap();
            if let TempFile::Unnamed(_) = file {
                assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), before);
            }
            file.persist(&target, readers).unwrap();
            assert_eq!(std::fs::read_to_string(&target).unwrap(), content);
            assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
        }
    }
}
