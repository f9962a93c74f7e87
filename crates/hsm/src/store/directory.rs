//! Opens, checks and deletes a state directory.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rusqlite::{Connection, OpenFlags};

use super::{Contents, Endpoint, Error, Store, permissions, sqlite};

/// How many times to try creating the directory if other processes keep deleting it.
const ATTEMPTS: u32 = 100;

/// The name of the database in the state directory.
const FILE_NAME: &str = "cluster.sqlite";

/// The name of the file with the command history of `key_mgmt_util`, in the state directory.
pub const HISTORY_NAME: &str = "history";

/// The name of the history file of `cloudhsm_mgmt_util`.
pub const MGMT_HISTORY_NAME: &str = "history-cloudhsm_mgmt_util";

/// The name of the history file of `cloudhsm-cli`.
pub const CLI_HISTORY_NAME: &str = "history-cloudhsm-cli";

impl Store {
    /// Opens the state in a directory. If it doesn't exist, it is created with access only for its
    /// owner (directory 0700, file 0600). Requests wait for other connections for at most
    /// `lock_timeout`. A state that can't be written can still be read.
    ///
    /// # Errors
    /// Any [`Error`]. Existing files are not changed.
    pub fn open(directory: &Path, lock_timeout: Duration) -> Result<Self, Error> {
        let file = directory.join(FILE_NAME);
        let mut attempts = 0;
        loop {
            attempts += 1;
            let made = permissions::make(directory, &file)
                .map_err(|cause| Error::Directory { path: directory.to_owned(), cause })
                .and_then(|()| permissions::check(directory, &file));
            match made {
                // Another process may have deleted the directory that was just made.
                Err(Error::Directory { cause, .. })
                    if cause.kind() == ErrorKind::NotFound && attempts < ATTEMPTS =>
                {
                    continue;
                }
                made => made?,
            }
            let opened = permissions::identity(file.metadata());
            let endpoint = sqlite::Endpoint::on_disk(directory, file.clone(), lock_timeout);
            let store = Self::connect(Endpoint::Sqlite(endpoint));
            // While this process waited for the lock, another one may have deleted or replaced the
            // state.
            if permissions::identity(file.metadata()) == opened {
                return store;
            }
        }
    }

    /// Whether a directory has a database.
    #[must_use]
    pub fn exists(directory: &Path) -> bool {
        let found = directory.join(FILE_NAME).metadata();
        // A file that can't be examined counts as existing. Opening it then shows the error.
        !found.is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound)
    }

    /// All files that can belong to a state, whether they exist or not.
    #[must_use]
    pub fn files(directory: &Path) -> Vec<PathBuf> {
        let database = ["", "-wal", "-shm", "-journal"].map(|end| format!("{FILE_NAME}{end}"));
        let histories = [HISTORY_NAME, MGMT_HISTORY_NAME, CLI_HISTORY_NAME];
        let names = database.into_iter().chain(histories.map(str::to_owned));
        names.map(|name| directory.join(name)).collect()
    }

    /// The size of the database in a directory in bytes, including the write-ahead log.
    #[must_use]
    pub fn size(directory: &Path) -> u64 {
        let parts = [FILE_NAME.to_owned(), format!("{FILE_NAME}-wal")];
        parts.iter().filter_map(|part| Some(directory.join(part).metadata().ok()?.len())).sum()
    }

    /// Counts the contents of a state before it is deleted, without changing anything.
    ///
    /// # Errors
    /// [`Error::NotAFile`] and [`Error::NotAState`] if the directory doesn't have the state of a
    /// cluster, [`Error::Directory`] if it can't be written, and [`Error::Locked`] if it stays
    /// locked.
    pub fn examine(directory: &Path) -> Result<Contents, Error> {
        let file = directory.join(FILE_NAME);
        // Deleting a link would leave the state behind.
        if !file.symlink_metadata().is_ok_and(|found| found.is_file()) {
            return Err(Error::NotAFile(file));
        }
        if !permissions::is_writable(&file) {
            let cause = std::io::ErrorKind::PermissionDenied.into();
            return Err(Error::Directory { path: file, cause });
        }
        count(&file).map_err(|error| match error {
            Error::Locked => error,
            // SQLite has various errors for other files and for other programs' databases.
            _ => Error::NotAState(directory.to_owned()),
        })
    }

    /// Deletes the state's files in a directory. Processes that try to open the state meanwhile
    /// wait, and then find no state.
    ///
    /// # Errors
    /// [`Error::InUse`] if another process has the state open.
    pub fn delete(directory: &Path) -> Result<(), Error> {
        let claimed = claim(&directory.join(FILE_NAME))?;
        for file in Self::files(directory) {
            match std::fs::remove_file(&file) {
                Err(cause) if cause.kind() != std::io::ErrorKind::NotFound => {
                    return Err(Error::Directory { path: file, cause });
                }
                _ => {}
            }
        }
        drop(claimed);
        Ok(())
    }
}

/// Counts the contents of a database without writing to it. Fails if it isn't a state.
fn count(file: &Path) -> Result<Contents, Error> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(file, flags)?;
    let format: i64 = connection.pragma_query_value(None, "user_version", |row| row.get(0))?;
    if format == 0 {
        return Err(Error::UnknownFormat(format));
    }
    // These two tables identify a state. Later formats are expected to keep them.
    let counts = "SELECT (SELECT count(sealed) FROM users), (SELECT count(sealed) FROM keys)";
    let counts = connection
        .query_row(counts, [], |row| Ok(Contents { users: row.get(0)?, keys: row.get(1)? }))?;
    Ok(counts)
}

/// Locks a database until the connection is dropped. Fails if any other process has it open,
/// because only a single process can leave WAL mode.
fn claim(file: &Path) -> Result<Connection, Error> {
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(file, flags)?;
    // Other processes hold the database open for a long time, so waiting wouldn't help.
    connection.busy_timeout(Duration::ZERO)?;
    let check = |row: &rusqlite::Row<'_>| row.get::<_, String>(0);
    let mode = connection.pragma_update_and_check(None, "journal_mode", "DELETE", check);
    let locked = mode.and_then(|_| connection.execute_batch("BEGIN EXCLUSIVE"));
    match locked {
        Ok(()) => Ok(connection),
        Err(error) if error.sqlite_error_code() == Some(rusqlite::ErrorCode::DatabaseBusy) => {
            Err(Error::InUse)
        }
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn examining_a_locked_state_reports_the_lock() {
        let scratch = tempfile::tempdir().unwrap();
        let directory = scratch.path().join("state");
        drop(Store::open(&directory, Duration::from_secs(1)).unwrap());
        let _claimed = claim(&directory.join(FILE_NAME)).unwrap();
        assert!(matches!(Store::examine(&directory), Err(Error::Locked)));
    }
}
