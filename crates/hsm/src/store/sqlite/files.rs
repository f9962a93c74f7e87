//! Opens and configures an SQLite database file.

use std::path::Path;
use std::time::Duration;

use rusqlite::backup::Backup;
use rusqlite::{Connection, ErrorCode, OpenFlags};

use super::wal::{may_hold_commits, wal_path};
use crate::store::{Error, permissions};

/// The page size for new databases. Storing a key modifies one page in each index, and the WAL
/// stores whole pages. Larger pages slow down writes, and smaller ones slow down searches.
const PAGE_SIZE: u32 = 2048;

const READ_WRITE: OpenFlags =
    OpenFlags::SQLITE_OPEN_READ_WRITE.union(OpenFlags::SQLITE_OPEN_NO_MUTEX);

/// Opens the in-memory database at `uri`, creating it if necessary.
pub fn open_in_memory(uri: &Path, lock_timeout: Duration) -> Result<Connection, Error> {
    let flags = READ_WRITE | OpenFlags::SQLITE_OPEN_CREATE | OpenFlags::SQLITE_OPEN_URI;
    let connection = Connection::open_with_flags(uri, flags)?;
    connection.busy_timeout(lock_timeout)?;
    connection.pragma_update(None, "page_size", PAGE_SIZE)?;
    Ok(connection)
}

/// Whether `database` must be opened with [`open_immutable`], because it is read-only and has no
/// WAL that may hold commits.
pub fn needs_immutable(database: &Path) -> bool {
    // An immutable connection would ignore an existing WAL, and miss the commits in it.
    !permissions::is_writable(database) && !has_wal(database)
}

/// Opens a database file and configures it for concurrent access.
pub fn open_on_disk(database: &Path, lock_timeout: Duration) -> Result<Connection, Error> {
    // The file was already created with the right permissions, so SQLite must not create it.
    let connection = Connection::open_with_flags(database, READ_WRITE)?;
    connection.busy_timeout(lock_timeout)?;
    connection.pragma_update(None, "page_size", PAGE_SIZE)?;

    connection
        .pragma_update(None, "journal_mode", "WAL")
        .map_err(|error| explain_missing_wal_index(error, database))?;

    // Checkpoint when the WAL reaches this many pages (64 MiB), and on close. A checkpoint syncs to
    // disk, so frequent ones would slow down long scripts.
    connection.pragma_update(None, "wal_autocheckpoint", 32_768)?;

    // Commits don't sync to disk; `Store::sync` does.
    connection.pragma_update(None, "synchronous", "NORMAL")?;

    // On macOS, only `F_FULLFSYNC` guarantees that data reaches the disk.
    connection.pragma_update(None, "checkpoint_fullfsync", true)?;
    connection.pragma_update(None, "secure_delete", true)?;
    Ok(connection)
}

/// Names the `-shm` file if its absence caused `error`. SQLite can't read a WAL without that file,
/// and can't create it in a read-only directory.
fn explain_missing_wal_index(error: rusqlite::Error, database: &Path) -> Error {
    let mut index = database.as_os_str().to_owned();
    index.push("-shm");
    let is_missing = has_wal(database) && !Path::new(&index).exists();
    if !is_missing || error.sqlite_error_code() != Some(ErrorCode::CannotOpen) {
        return error.into();
    }

    Error::Database(format!(
        "{} is missing and can't be created. Restore that file, or copy the directory to a \
         writable location",
        index.display()
    ))
}

/// Whether there is a WAL that may hold commits.
fn has_wal(database: &Path) -> bool {
    wal_path(database).metadata().is_ok_and(|wal| may_hold_commits(wal.len()))
}

/// Opens a database whose file or directory is read-only, without creating WAL and shared-memory
/// files. SQLite assumes that the file never changes, so [`super::read_only`] watches for changes.
pub fn open_immutable(database: &Path) -> Result<Connection, Error> {
    // `immutable` can be set only in a URI.
    let uri = file_uri(database) + "?immutable=1";
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY
        | OpenFlags::SQLITE_OPEN_NO_MUTEX
        | OpenFlags::SQLITE_OPEN_URI;
    Ok(Connection::open_with_flags(uri, flags)?)
}

/// Returns a `file:` URI with the percent-encoded `path`. Slashes are encoded too, because SQLite
/// would read a host name after a leading `//`.
fn file_uri(path: &Path) -> String {
    let mut uri = String::from("file:");
    for byte in path.as_os_str().as_encoded_bytes() {
        if byte.is_ascii_alphanumeric() || b".-_".contains(byte) {
            uri.push(char::from(*byte));
        } else {
            uri += &format!("%{byte:02x}");
        }
    }
    uri
}

/// Copies a read-only database in an old format into memory, where it can be migrated.
pub fn copy_to_memory(state: &Connection) -> Result<Connection, Error> {
    let mut copy = Connection::open_in_memory()?;
    Backup::new(state, &mut copy)?.run_to_completion(i32::MAX, Duration::ZERO, None)?;
    Ok(copy)
}
