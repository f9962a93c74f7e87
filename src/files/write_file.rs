//! Writes a command's output to a path that the user specified.
//!
//! If the target is a regular file, the content goes to a temporary file that then replaces it, so
//! readers don't see partial content. The replacement is atomic, except that the target may be
//! briefly missing when the content is a secret. A secret is readable only by its owner; any other
//! file inherits the target's permissions.
//!
//! A file that can't be replaced, such as a mount point, is overwritten in place. Devices, pipes
//! and open descriptors such as `/dev/stdout` are written to directly.

use std::fs::{File, Metadata, Permissions};
use std::io::{self, IsTerminal, Write};
use std::os::fd::{AsFd, RawFd};
use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use rustix::fs::{Access, access};
use zeroize::Zeroizing;

use super::blocking::Blocking;
use super::descriptor;
use super::temporary::TempFile;
use super::write_tracker;
use kmu_client::posix;
use kmu_cluster_setup::own::{self, directory};

pub use super::temporary::Readers;

pub fn write_file(path: &Path, content: &[u8], readers: Readers) -> io::Result<()> {
    NewFile::open(path, readers)?.write_and_commit(content)
}

/// Returns true if `path` is a device, a pipe or an open descriptor such as `/dev/stdout`. These
/// are written to directly instead of being replaced.
pub(crate) fn is_stream(path: &Path) -> bool {
    descriptor::named_by(path).is_some()
        || path.metadata().is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir())
}

/// An output file that is being written. Dropping it before [`NewFile::commit`] leaves a regular
/// file's content unchanged.
pub enum NewFile {
    /// A regular file that is created or replaced on commit.
    Replacement {
        temporary: TempFile,
        target: PathBuf,
        readers: Readers,
        /// A copy of the content, used to overwrite the target if it can't be replaced.
        buffer: Zeroizing<Vec<u8>>,
    },
    /// A regular file that must be overwritten in place, such as a mount point.
    InPlace {
        file: File,
        target: PathBuf,
        readers: Readers,
        /// The content to write on commit.
        buffer: Zeroizing<Vec<u8>>,
    },
    /// A device, a pipe or an open descriptor, which is written to directly.
    Stream(File),
}

impl NewFile {
    /// Opens the file without changing its content.
    ///
    /// # Errors
    /// If the file can't be opened, isn't writable, is in use by kmu itself, or would be created
    /// directly in `/dev`. It also fails for another user's pipe in a directory that others can
    /// write to.
    ///
    /// If a secret has to be written in place, the same ownership check applies to a regular file,
    /// and it must be possible to make the file private.
    pub fn open(path: &Path, readers: Readers) -> io::Result<Self> {
        own::check(path)?;
        if let Some(stream) = open_stream(path, readers)? {
            return Ok(Self::Stream(stream));
        }

        // It's fine if the file is missing. Any other error occurs again below and is reported
        // there.
        let existing = path.metadata().ok();
        if let Some(existing) = &existing {
            // A pipe or a device can't be replaced, so write to it directly.
            if !existing.is_file() {
                check_owner(path)?;
                return File::options().write(true).open(path).map(Self::Stream);
            }
            check_not_read_only(path, existing)?;
        }

        own::check_outside_dev(path)?;
        Self::open_regular(resolved(path)?, existing, readers)
    }

    /// Creates the temporary file that will become `target`. If the directory doesn't allow that,
    /// opens the `existing` file to overwrite it in place.
    fn open_regular(
        target: PathBuf,
        existing: Option<Metadata>,
        readers: Readers,
    ) -> io::Result<Self> {
        let buffer = Zeroizing::default();
        // The mode to create the file with, before the umask is applied.
        let mode = if readers == Readers::Owner { 0o600 } else { 0o666 };
        let mut temporary = match TempFile::create(directory(&target), mode).map_err(without_path) {
            Ok(temporary) => temporary,
            Err(error) if existing.is_some() && is_irreplaceable(&error) => {
                let file = open_in_place(&target, readers)?;
                return Ok(Self::InPlace { file, target, readers, buffer });
            }
            Err(error) => {
                write_tracker::note_error(&error);
                return Err(error);
            }
        };

        // Keep the replaced file's permissions, unless the new content is secret.
        if readers == Readers::Unrestricted
            && let Some(existing) = existing
        {
            temporary.file().set_permissions(inherited_permissions(existing.permissions()))?;
        }
        Ok(Self::Replacement { temporary, target, readers, buffer })
    }

    pub(crate) fn write_and_commit(mut self, content: &[u8]) -> io::Result<()> {
        self.write(content)?;
        self.commit()
    }

    pub fn write(&mut self, content: &[u8]) -> io::Result<()> {
        self.write_to_target(content).inspect_err(write_tracker::note_error)
    }

    fn write_to_target(&mut self, content: &[u8]) -> io::Result<()> {
        match self {
            Self::Replacement { temporary, buffer, .. } => {
                // Keep a copy, in case `commit` has to overwrite the target in place.
                buffer.extend_from_slice(content);
                temporary.file().write_all(content)?;
                // Sync before reporting success, so that the file survives a crash.
                temporary.file().sync_all()
            }
            Self::InPlace { buffer, .. } => {
                // The target stays untouched until `commit`.
                buffer.extend_from_slice(content);
                Ok(())
            }
            Self::Stream(stream) => write_directly(stream, content),
        }
    }

    /// Moves the file into place, or overwrites the target if it can't be replaced. If overwriting
    /// fails partway, the error message ends with "the file may be incomplete".
    pub fn commit(self) -> io::Result<()> {
        match self {
            Self::Replacement { temporary, target, readers, buffer } => {
                replace(temporary, &target, readers, &buffer)
            }
            Self::InPlace { file, target, readers, buffer } => {
                overwrite(file, &target, readers, &buffer)
            }
            Self::Stream(_) => Ok(()),
        }
    }
}

fn check_not_read_only(path: &Path, metadata: &Metadata) -> io::Result<()> {
    if metadata.permissions().readonly() {
        // Root can overwrite a read-only file, as with any other tool.
        access(path, Access::WRITE_OK).map_err(|_| io::ErrorKind::PermissionDenied)?;
    }
    Ok(())
}

/// Moves `temporary` to `target`. If the target can't be replaced, overwrites it with `content`.
fn replace(temporary: TempFile, target: &Path, readers: Readers, content: &[u8]) -> io::Result<()> {
    match temporary.persist(target, readers).map_err(without_path) {
        Ok(()) => {
            write_tracker::note_written(target, readers);
            sync_directory(target);
            Ok(())
        }
        Err(error) if target.is_file() && is_irreplaceable(&error) => {
            let file = open_in_place(target, readers)?;
            overwrite(file, target, readers, content)
        }
        Err(error) => {
            write_tracker::note_error(&error);
            Err(error)
        }
    }
}

/// Overwrites `target`, which is open as `file`.
fn overwrite(file: File, target: &Path, readers: Readers, content: &[u8]) -> io::Result<()> {
    if let Err(error) = set_content(file, content) {
        write_tracker::note_error(&error);
        return Err(incomplete(error));
    }
    write_tracker::note_written(target, readers);
    Ok(())
}

fn set_content(mut file: File, content: &[u8]) -> io::Result<()> {
    file.write_all(content)?;
    file.set_len(content.len() as u64)?;
    file.sync_all()
}

/// Syncs a file's directory, if supported, so that the directory entry survives a crash.
pub(crate) fn sync_directory(file: &Path) {
    // Ignore errors. Some directories can't be opened or synced, and the file itself has already
    // been written.
    let _ = File::open(directory(file)).and_then(|directory| directory.sync_all());
}

/// Returns true if writing to one path would replace the output written to the other. That is the
/// case if both resolve to the same regular file, or to the same file that doesn't exist yet.
pub fn is_same_file(one: &Path, other: &Path) -> bool {
    let Ok(one) = resolved(one) else { return false };
    let Ok(other) = resolved(other) else { return false };
    if one != other {
        return false;
    }
    match one.metadata() {
        Ok(metadata) => metadata.is_file(),
        Err(_) => true,
    }
}

/// Returns true if `error` means that a file can't be replaced, for example because its directory
/// isn't writable or it is a mount point. Overwriting it in place may still work.
fn is_irreplaceable(error: &io::Error) -> bool {
    use io::ErrorKind::{PermissionDenied, ReadOnlyFilesystem, ResourceBusy};
    matches!(error.kind(), PermissionDenied | ReadOnlyFilesystem | ResourceBusy)
}

/// Opens a regular file for overwriting. If the file will hold a secret, also makes it accessible
/// only to its owner.
fn open_in_place(path: &Path, readers: Readers) -> io::Result<File> {
    let file = File::options().write(true).open(path)?;
    if readers == Readers::Owner {
        check_owner(path)?;
        make_private(&file)?;
    }
    Ok(file)
}

fn make_private(file: &File) -> io::Result<()> {
    file.set_permissions(Permissions::from_mode(0o600)).map_err(|_| foreign_owner_error())
}

/// Writes to an open file. A regular file is synced, so that it survives a crash.
fn write_directly(file: &mut File, content: &[u8]) -> io::Result<()> {
    if file.is_terminal() {
        return Blocking(file).write_all(escaped(content).as_bytes());
    }
    if !file.metadata()?.is_file() {
        return Blocking(file).write_all(content);
    }
    file.write_all(content).and_then(|()| file.sync_all()).map_err(incomplete)
}

/// Escapes content for a terminal, because another user's label could contain escape sequences.
fn escaped(content: &[u8]) -> String {
    let mut text = String::new();
    for chunk in content.utf8_chunks() {
        let lines: Vec<_> = chunk.valid().split('\n').map(kmu_client::escape_controls).collect();
        text += &lines.join("\n");
        text += &chunk.invalid().escape_ascii().to_string();
    }
    text
}

fn incomplete(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{error}; the file may be incomplete"))
}

/// Duplicates the descriptor that a path such as `/dev/stdout` or `/dev/fd/3` refers to. The
/// duplicate shares the file offset, so later writes don't overwrite kmu's output. Standard input
/// and kmu's internal descriptors are rejected.
fn open_stream(path: &Path, readers: Readers) -> io::Result<Option<File>> {
    let file = match descriptor::named_by(path) {
        None => return Ok(None),
        Some(1) => io::stdout().as_fd().try_clone_to_owned()?.into(),
        Some(2) => io::stderr().as_fd().try_clone_to_owned()?.into(),
        Some(number) => open_inherited(number, path, readers)?,
    };
    Ok(Some(file))
}

/// Duplicates the inherited descriptor `number`, which `path` refers to. A pipe, or a regular file
/// that will hold a secret, must pass [`check_owner`].
fn open_inherited(number: RawFd, path: &Path, readers: Readers) -> io::Result<File> {
    let file = match posix::inherited_output(number) {
        Some(file) if !descriptor::is_standard_input(path) => file,
        _ => return Err(io::Error::other("this stream is not open for output")),
    };

    let is_regular = file.metadata()?.is_file();
    let stores_secret = is_regular && readers == Readers::Owner;
    let needs_trusted_owner = stores_secret || !is_regular;

    // A path such as `/dev/stdout` is accepted even on a system where it doesn't exist.
    if needs_trusted_owner && path.exists() {
        check_owner(path)?;
    }
    if stores_secret {
        make_private(&file)?;
    }
    Ok(file)
}

/// Resolves symbolic links in a path whose last component may not exist yet.
fn resolved(path: &Path) -> io::Result<PathBuf> {
    if path.as_os_str().as_encoded_bytes().ends_with(b"/") {
        return Err(io::ErrorKind::IsADirectory.into());
    }

    match path.canonicalize() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let name = path.file_name().ok_or(error)?;
            Ok(directory(path).canonicalize()?.join(name))
        }
        result => result,
    }
}

/// Fails if another user owns the pipe or regular file at `path` and others can write to its
/// directory. That user could have planted it there to capture a secret.
fn check_owner(path: &Path) -> io::Result<()> {
    let file = path.metadata()?;
    let parent = directory(&resolved(path)?).metadata()?;
    let user = rustix::process::geteuid().as_raw();

    let is_file_or_pipe = file.is_file() || file.file_type().is_fifo();
    if is_file_or_pipe && is_untrusted(file.uid(), user, parent.mode()) {
        return Err(foreign_owner_error());
    }
    Ok(())
}

fn foreign_owner_error() -> io::Error {
    io::Error::other("it belongs to another user")
}

/// Whether a pipe or file may have been planted to capture a secret: it belongs to another user,
/// and others can write to its directory.
fn is_untrusted(owner: u32, user: u32, directory_mode: u32) -> bool {
    const WRITABLE_BY_GROUP_OR_OTHERS: u32 = 0o022;
    owner != user && directory_mode & WRITABLE_BY_GROUP_OR_OTHERS != 0
}

/// The permissions that a replacement file inherits. The setuid and setgid bits are dropped,
/// because the owner may differ.
fn inherited_permissions(permissions: Permissions) -> Permissions {
    Permissions::from_mode(permissions.mode() & 0o777)
}

/// Strips the temporary file's path from an error, since the user never specified that path.
fn without_path(error: io::Error) -> io::Error {
    // `tempfile` wraps the OS error to add the path, so keep only its kind.
    if error.get_ref().is_some() { error.kind().into() } else { error }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_is_replaced_atomically_and_no_temporary_file_remains() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("out");
        for content in [&b"long content"[..], b"short"] {
            write_file(&path, content, Readers::Unrestricted).unwrap();
            assert_eq!(std::fs::read(&path).unwrap(), content);
        }
        let mut given_up = NewFile::open(&path, Readers::Unrestricted).unwrap();
        given_up.write(b"given up").unwrap();
        drop(given_up);
        assert_eq!(std::fs::read(&path).unwrap(), b"short");
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
    }

    #[test]
    fn writing_a_file_in_place_records_whether_it_succeeded() {
        let existing = tempfile::NamedTempFile::new().unwrap();
        let path = existing.path().to_owned();
        let commit = |file| {
            write_tracker::start();
            let new = NewFile::InPlace {
                file,
                target: path.clone(),
                readers: Readers::Owner,
                buffer: vec![1].into(),
            };
            (new.commit().is_ok(), write_tracker::finish())
        };
        let (is_written, noted) = commit(existing.reopen().unwrap());
        assert!(is_written && noted.system_error.is_none());
        assert_eq!(noted.written, [(path.clone(), Readers::Owner)]);
        let (is_written, noted) = commit(File::open(&path).unwrap());
        assert!(!is_written && noted.written.is_empty() && noted.system_error.is_some());
    }

    #[test]
    fn invalid_path_is_rejected_without_naming_the_temporary_file() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("plain"), "kept").unwrap();
        for name in ["", "no/such", "plain/", "new/"] {
            let error = write_file(&directory.path().join(name), b"x", Readers::Unrestricted);
            assert!(!error.unwrap_err().to_string().contains(".kmu-"), "{name}");
        }
        assert_eq!(std::fs::read(directory.path().join("plain")).unwrap(), b"kept");
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
    }

    #[test]
    fn secret_gets_mode_600_and_other_files_keep_their_permissions() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("out");
        write_file(&path, b"secret", Readers::Owner).unwrap();
        let mode = || path.metadata().unwrap().permissions().mode() & 0o7777;
        assert_eq!(mode(), 0o600);
        std::fs::set_permissions(&path, Permissions::from_mode(0o4755)).unwrap();
        write_file(&path, b"public", Readers::Unrestricted).unwrap();
        assert_eq!(mode(), 0o755);
        write_file(&path, b"secret", Readers::Owner).unwrap();
        assert_eq!(mode(), 0o600);
    }

    #[test]
    fn file_is_untrusted_if_another_user_owns_it_and_its_directory_is_shared() {
        assert!(is_untrusted(1001, 1000, 0o1777) && is_untrusted(1001, 0, 0o775));
        assert!(!is_untrusted(1000, 1000, 0o1777) && !is_untrusted(1001, 1000, 0o755));
    }

    #[test]
    fn links_to_files_are_followed() {
        use std::os::unix::fs::symlink;
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        std::fs::write(path("file"), "old").unwrap();
        symlink("file", path("link")).unwrap();
        symlink("circle", path("circle")).unwrap();
        write_file(&path("link"), b"new", Readers::Unrestricted).unwrap();
        assert!(path("link").is_symlink());
        assert_eq!(std::fs::read(path("file")).unwrap(), b"new");
        assert!(write_file(&path("circle"), b"x", Readers::Unrestricted).is_err());
        assert!(is_same_file(&path("link"), &path("file")));
        assert!(is_same_file(&path("new"), &path("./new")));
        assert!(!is_same_file(&path("new"), &path("file")));
        assert!(!is_same_file(Path::new("/dev/null"), Path::new("/dev/null")));
    }

    /// Writing to `/dev/stdin` fails too.
    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
    fn output_can_go_to_a_device_but_not_to_an_internal_file_descriptor() {
        use std::os::fd::AsRawFd;
        write_file(Path::new("/dev/null"), b"x", Readers::Unrestricted).unwrap();
        assert!(write_file(Path::new("/dev/full"), b"x", Readers::Unrestricted).is_err());
        assert!(write_file(Path::new("/dev/stdin"), b"x", Readers::Unrestricted).is_err());
        let own = tempfile::NamedTempFile::new().unwrap();
        let name = format!("/dev/fd/{}", own.as_file().as_raw_fd());
        assert!(write_file(Path::new(&name), b"x", Readers::Unrestricted).is_err());
        assert_eq!(std::fs::read(own.path()).unwrap(), b"");
    }
}
