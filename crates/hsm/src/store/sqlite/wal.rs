//! SQLite's write-ahead log, which kmu checks and syncs itself.

use std::cell::{Cell, RefCell};
use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::store::{Error, permissions};

/// How often cached reads check that the host program hasn't closed the WAL's file descriptor.
/// Checking on each read would be slow: the system call takes as long as encrypting a block.
const RECHECK_INTERVAL: Duration = Duration::from_millis(1);

/// The size of the WAL's header in bytes (`WAL_HDRSIZE` in SQLite).
const HEADER_SIZE: u64 = 32;

/// SQLite's write-ahead log. SQLite creates the file when it first reads the database, and keeps it
/// while any process has the database open.
pub struct Wal {
    pub file: File,
    /// The file's device and inode numbers when it was opened.
    identity: Option<(u64, u64)>,
    /// When the descriptor was last confirmed to be open.
    last_seen_open: Cell<Option<Instant>>,
    pub directory: PathBuf,
    directory_entry: RefCell<DirectoryEntry>,
}

/// The progress of syncing the WAL file's directory entry to disk.
enum DirectoryEntry {
    /// The WAL file may be newly created, so its directory still needs an `fsync`.
    New,
    /// The directory still needs an `fsync`, and has been opened for it. It is opened before the
    /// commit, so that an error in opening it is reported before the transaction takes effect.
    Opened(File),
    Synced,
}

impl Wal {
    /// Opens `database`'s WAL file, which must already exist.
    pub fn open(directory: &Path, database: &Path) -> Result<Self, Error> {
        let directory = directory.to_owned();
        let file = File::open(wal_path(database))
            .map_err(|cause| Error::Directory { path: directory.clone(), cause })?;
        let identity = permissions::identity(file.metadata());
        Ok(Self {
            file,
            identity,
            last_seen_open: Cell::default(),
            directory,
            directory_entry: RefCell::new(DirectoryEntry::New),
        })
    }

    /// Whether the descriptor still refers to the WAL. The host program may have closed or reused
    /// it.
    pub fn is_open(&self) -> bool {
        let is_open = permissions::identity(self.file.metadata()) == self.identity;
        self.last_seen_open.set(if is_open { Some(Instant::now()) } else { None });
        is_open
    }

    /// Returns whether the descriptor still refers to the WAL. Unlike `is_open`, this reuses a
    /// successful check for up to `RECHECK_INTERVAL`.
    pub fn was_open(&self) -> bool {
        self.last_seen_open.get().is_some_and(|last| last.elapsed() <= RECHECK_INTERVAL)
            || self.is_open()
    }

    /// Checks that the WAL is safe to write to: its descriptor must still refer to the same file,
    /// and that file must not have been deleted. Then calls `prepare_sync`.
    pub fn prepare_write(&self) -> Result<(), Error> {
        let metadata = self.file.metadata();
        let is_deleted = metadata.as_ref().is_ok_and(|metadata| metadata.nlink() == 0);
        if permissions::identity(metadata) != self.identity {
            self.last_seen_open.set(None);
            return Err(Error::Closed);
        }

        self.last_seen_open.set(Some(Instant::now()));
        // Refuse to write to a deleted WAL. SQLite would carry on, and the data would be lost when
        // this process exits.
        if is_deleted {
            return Err(Error::Deleted(self.directory.display().to_string()));
        }
        self.prepare_sync()
    }

    /// Opens the directory that contains the WAL, so that [`Wal::sync`] can flush it to disk. Does
    /// nothing if the directory is already open or synced.
    pub fn prepare_sync(&self) -> Result<(), Error> {
        let mut entry = self.directory_entry.borrow_mut();
        if matches!(*entry, DirectoryEntry::New) {
            let directory = File::open(&self.directory)
                .map_err(|cause| Error::Directory { path: self.directory.clone(), cause })?;
            *entry = DirectoryEntry::Opened(directory);
        }
        Ok(())
    }

    /// Flushes the WAL to disk, and its directory too if [`Wal::prepare_sync`] has opened that.
    pub fn sync(&self) -> io::Result<()> {
        self.file.sync_data()?;

        let entry = self.directory_entry.replace(DirectoryEntry::Synced);
        let DirectoryEntry::Opened(directory) = entry else { return Ok(()) };
        let result = permissions::sync_directory(&directory);
        if result.is_err() {
            // Try again at the next sync.
            self.directory_entry.replace(DirectoryEntry::New);
        }
        result
    }
}

/// The path of a database's WAL file.
pub fn wal_path(database: &Path) -> PathBuf {
    let mut name = database.as_os_str().to_owned();
    name.push("-wal");
    name.into()
}

/// Whether a WAL of `size` bytes may hold commits. If not, read-only connections must ignore it: a
/// killed writer can leave just the header, which SQLite can't read without write access to `-shm`.
pub fn may_hold_commits(size: u64) -> bool {
    size > HEADER_SIZE
}
