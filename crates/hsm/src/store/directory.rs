//! Management of the state directory, which holds a cluster's SQLite database and the command
//! history files.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rusqlite::{Connection, OpenFlags};
use rustix::fs::{StatVfs, statvfs};
use rustix::io::Errno;

use super::{Contents, Endpoint, Error, Store, permissions, sqlite};

/// How many times to try creating the directory if other processes keep deleting it.
const ATTEMPTS: u32 = 100;

pub(super) const FILE_NAME: &str = "cluster.sqlite";

/// The command history file for `key_mgmt_util`, relative to the state directory.
pub const HISTORY_NAME: &str = "history";

/// The command history file for `cloudhsm_mgmt_util`, relative to the state directory.
pub const MGMT_HISTORY_NAME: &str = "history-cloudhsm_mgmt_util";

/// The command history file for `cloudhsm-cli`, relative to the state directory.
pub const CLI_HISTORY_NAME: &str = "history-cloudhsm-cli";

impl Store {
    /// Opens a state directory, creating it with owner-only access (directory 0700, file 0600) if
    /// it doesn't exist. Requests wait up to `lock_timeout` for other connections' locks. Without
    /// write access, the database is opened read-only.
    ///
    /// # Errors
    /// Any [`Error`]. Existing files are not changed.
    pub fn open(directory: &Path, lock_timeout: Duration) -> Result<Self, Error> {
        let file = directory.join(FILE_NAME);
        // Check this first, so that no database is left behind in a rejected directory.
        check_existing_directory(directory, &file)?;

        let mut attempts = 0;
        loop {
            attempts += 1;
            match create_and_check(directory, &file) {
                // Try again, because another process may have deleted the newly created directory.
                Err(Error::Directory { cause, .. })
                    if cause.kind() == ErrorKind::NotFound && attempts < ATTEMPTS =>
                {
                    continue;
                }
                result => result?,
            }

            let identity_before = permissions::identity(file.metadata());
            let endpoint = sqlite::Endpoint::on_disk(directory, file.clone(), lock_timeout);
            let store = Self::connect(Endpoint::Sqlite(endpoint));

            // Another process may have deleted or replaced the database while we waited for the
            // lock. If so, start over.
            if permissions::identity(file.metadata()) == identity_before {
                return store.map_err(|error| with_full_disk_as_cause(error, directory));
            }
        }
    }

    /// Whether `directory` contains a cluster database file.
    #[must_use]
    pub fn exists(directory: &Path) -> bool {
        let metadata = directory.join(FILE_NAME).metadata();
        // Assume that the file exists after any error other than `NotFound`. Opening it will then
        // report the real problem.
        !metadata.is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound)
    }

    /// The paths of the database, its journal files and the history files, whether or not they
    /// exist.
    #[must_use]
    pub fn files(directory: &Path) -> Vec<PathBuf> {
        let database = ["", "-wal", "-shm", "-journal"].map(|end| format!("{FILE_NAME}{end}"));
        let histories = [HISTORY_NAME, MGMT_HISTORY_NAME, CLI_HISTORY_NAME];
        let names = database.into_iter().chain(histories.map(str::to_owned));
        names.map(|name| directory.join(name)).collect()
    }

    /// The database's size on disk in bytes, including the write-ahead log.
    #[must_use]
    pub fn size(directory: &Path) -> u64 {
        let parts = [FILE_NAME.to_owned(), format!("{FILE_NAME}-wal")];
        parts.iter().filter_map(|part| Some(directory.join(part).metadata().ok()?.len())).sum()
    }

    /// Counts the users and keys in a state directory that is about to be deleted. Changes nothing.
    ///
    /// # Errors
    /// [`Error::NotAFile`] or [`Error::NotAState`] if the directory doesn't hold a cluster,
    /// [`Error::Directory`] if it isn't writable or its disk is full, and [`Error::Locked`] if it
    /// stays locked.
    pub fn examine(directory: &Path) -> Result<Contents, Error> {
        let file = directory.join(FILE_NAME);
        // Deleting a symlink would leave the database behind.
        if !file.symlink_metadata().is_ok_and(|metadata| metadata.is_file()) {
            return Err(Error::NotAFile(file));
        }
        if !permissions::is_writable(&file) {
            let cause = std::io::ErrorKind::PermissionDenied.into();
            return Err(Error::Directory { path: file, cause });
        }

        count(&file).map_err(|error| match with_full_disk_as_cause(error, directory) {
            error @ (Error::Locked | Error::Directory { .. }) => error,
            // Assume that any other error means that the file isn't a kmu database. SQLite has no
            // single error code for that.
            _ => Error::NotAState(directory.to_owned()),
        })
    }

    /// Deletes the database and history files in `directory`. Processes that try to open the
    /// database in the meantime wait, and then find it gone.
    ///
    /// # Errors
    /// [`Error::InUse`] if another process has the database open, `Error::Directory` if a file
    /// can't be deleted, or any database error.
    pub fn delete(directory: &Path) -> Result<(), Error> {
        let lock = claim(&directory.join(FILE_NAME))?;
        for file in Self::files(directory) {
            if let Err(cause) = std::fs::remove_file(&file)
                && cause.kind() != ErrorKind::NotFound
            {
                return Err(Error::Directory { path: file, cause });
            }
        }

        drop(lock);
        Ok(())
    }
}

/// Creates the state directory and database file if necessary, and checks their permissions.
fn create_and_check(directory: &Path, file: &Path) -> Result<(), Error> {
    permissions::make(directory, file)
        .map_err(|cause| Error::Directory { path: directory.to_owned(), cause })?;
    permissions::check(directory, file)
}

/// Replaces a database error if the disk of `directory` is full. SQLite needs space even to read,
/// and reports the lack of it as an I/O error, which sounds like damage.
fn with_full_disk_as_cause(error: Error, directory: &Path) -> Error {
    /// The free space in bytes that is enough to open or create a database.
    const ENOUGH: u64 = 256 << 10;

    // A file system that doesn't report its size has zero blocks.
    let is_full =
        |disk: StatVfs| disk.f_blocks > 0 && disk.f_bavail.saturating_mul(disk.f_frsize) < ENOUGH;
    if matches!(error, Error::Database(_)) && statvfs(directory).is_ok_and(is_full) {
        return Error::Directory { path: directory.to_owned(), cause: Errno::NOSPC.into() };
    }
    error
}

/// Counts a database's users and keys without writing to it. Fails if it isn't a kmu database.
fn count(file: &Path) -> Result<Contents, Error> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(file, flags)?;
    let format: i64 = connection.pragma_query_value(None, "user_version", |row| row.get(0))?;
    // SQLite's default of 0 means that kmu has never set up this database.
    if format == 0 {
        return Err(Error::UnknownFormat(format));
    }

    // This query fails unless `users` and `keys` both have a `sealed` column, which identifies a
    // kmu database. Future storage formats are expected to keep those columns.
    let sql = "SELECT (SELECT count(sealed) FROM users), (SELECT count(sealed) FROM keys)";
    let counts = connection
        .query_row(sql, [], |row| Ok(Contents { users: row.get(0)?, keys: row.get(1)? }))?;
    Ok(counts)
}

/// Checks who can write to `directory`, if it exists. `file` is the database in it.
fn check_existing_directory(directory: &Path, file: &Path) -> Result<(), Error> {
    // `/dev` gets its own error later, because a subdirectory of it wouldn't do either.
    if let Ok(metadata) = directory.metadata()
        && metadata.is_dir()
        && super::dev::check_outside_dev(file).is_ok()
    {
        permissions::check_writers(directory, &metadata)?;
    }
    Ok(())
}

/// Locks a database exclusively until the returned connection is dropped.
///
/// Fails if another process has the database open in WAL mode. This is detected by switching out of
/// WAL mode, which SQLite allows only if there are no other connections.
fn claim(file: &Path) -> Result<Connection, Error> {
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(file, flags)?;
    // Don't wait if the database is busy. Other processes would have to close the database, and
    // they usually keep it open for a long time.
    connection.busy_timeout(Duration::ZERO)?;

    match lock_exclusively(&connection) {
        Ok(()) => Ok(connection),
        Err(error) if error.sqlite_error_code() == Some(rusqlite::ErrorCode::DatabaseBusy) => {
            Err(Error::InUse)
        }
        Err(error) => Err(error.into()),
    }
}

fn lock_exclusively(connection: &Connection) -> rusqlite::Result<()> {
    let _new_mode: String =
        connection.pragma_update_and_check(None, "journal_mode", "DELETE", |row| row.get(0))?;
    connection.execute_batch("BEGIN EXCLUSIVE")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn examining_a_locked_database_returns_a_locked_error() {
        let scratch = tempfile::tempdir().unwrap();
        let directory = scratch.path().join("state");
        drop(Store::open(&directory, Duration::from_secs(1)).unwrap());
        let _claimed = claim(&directory.join(FILE_NAME)).unwrap();
        assert!(matches!(Store::examine(&directory), Err(Error::Locked)));
    }
}
