//! Storage errors, and the return codes that they map to.

use std::path::{Path, PathBuf};

use crate::types::{Reason, Refusal, ReturnCode};

/// A hint to append to an I/O error, such as the one that a web server's worker process gets.
fn advice(cause: &std::io::Error) -> &'static str {
    match cause.kind() {
        std::io::ErrorKind::PermissionDenied => {
            "; it must belong to the user of this process (chown -R), in a directory that they can \
             enter"
        }
        std::io::ErrorKind::StorageFull => "; free up space on its disk",
        _ => "",
    }
}

/// An error in opening, reading or writing a cluster's database.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The directory, or a file in it, can't be created, accessed or deleted.
    #[error("the cluster's state {} cannot be used: {cause}{}", path.display(), advice(cause))]
    Directory {
        /// The directory or file that the operation failed on.
        path: PathBuf,
        /// The underlying I/O error.
        cause: std::io::Error,
    },
    /// The cluster was deleted while it was open, or its PostgreSQL tables don't exist.
    #[error("{}", Reason::StateDeleted(.0.clone()))]
    Deleted(String),
    /// The host program closed file descriptors that belong to kmu.
    #[error("this program has closed the files of the cluster's state: nothing was changed")]
    Closed,
    /// Connecting to the database server failed, for example because it is down, it rejected the
    /// login, or a TLS or password file is unusable.
    #[error("the database can't be reached: {0}")]
    Unreachable(String),
    /// The connection broke during the commit, so the transaction may or may not have taken effect.
    #[error("the connection to the database broke, and the change may have happened or not: {0}")]
    Uncertain(String),
    /// The state directory or its database file is writable by users other than its owner.
    #[error(
        "{} can be written by other users: take that right away first (chmod go-w){}",
        .0.display(),
        subdirectory_advice(.0)
    )]
    Unprotected(PathBuf),
    /// The directory isn't a kmu state directory: its database file is unreadable or not kmu's.
    #[error("{} is not the state of a cluster", .0.display())]
    NotAState(PathBuf),
    /// A cluster can't be copied to this location, because another cluster is already stored there.
    #[error("there is a cluster already")]
    NotEmpty,
    /// Another process has the database open.
    #[error("another process is using the cluster")]
    InUse,
    /// The directory or the file belongs to another user, who could write to it.
    #[error(
        "{} belongs to another user: give it to this one first (chown){}",
        .0.display(),
        subdirectory_advice(.0)
    )]
    Foreign(PathBuf),
    /// The database is a symbolic link, or not a file.
    #[error("{} is not a plain file", .0.display())]
    NotAFile(PathBuf),
    /// The file is another program's database.
    #[error("the database in the state directory is not a cluster state")]
    OtherProgram,
    /// The database has an unknown format, usually because a later version of kmu wrote it.
    #[error("the state has format {0}, which this kmu doesn't know")]
    UnknownFormat(i64),
    /// The lock timeout expired while waiting for another process to release the database.
    /// PostgreSQL also gives this error if a transaction conflicts with another or keeps being
    /// rolled back.
    #[error("the cluster state is locked by another process: nothing was changed, try again")]
    Locked,
    /// The database has keys or settings, but no users.
    #[error("the cluster state is damaged: its users are missing")]
    NoUsers,
    /// Changes were committed, but syncing them to disk failed, so a power failure could lose them.
    #[error("the cluster state is not safe from a power failure: {0}")]
    Unsynced(std::io::Error),
    /// A row is damaged: it has values that kmu never writes.
    #[error("a record of the cluster state is damaged")]
    Record,
    /// The database is damaged, full, or not a database.
    #[error("the cluster state cannot be read or written: {0}")]
    Database(String),
}

impl Error {
    /// Returns the error for a corrupt SQLite database.
    pub(super) fn damaged(reason: &str) -> Self {
        Self::Database(format!(
            "{reason}. Restore an intact backup to a new directory with kmu cluster copy"
        ))
    }
}

/// Maps a damaged-record error to `None`, and propagates all other errors.
pub(crate) fn unless_damaged<T>(read: Result<T, Error>) -> Result<Option<T>, Error> {
    match read {
        Err(Error::Record) => Ok(None),
        read => read.map(Some),
    }
}

impl From<rusqlite::Error> for Error {
    fn from(error: rusqlite::Error) -> Self {
        use rusqlite::ErrorCode::{DatabaseBusy, DatabaseCorrupt, DatabaseLocked};
        use rusqlite::ffi::{SQLITE_READONLY_CANTINIT, SQLITE_READONLY_RECOVERY};

        // A reader that can't update the `-shm` file gets these codes while a writer changes it.
        let extended_code = error.sqlite_extended_error_code();
        if matches!(extended_code, Some(SQLITE_READONLY_RECOVERY | SQLITE_READONLY_CANTINIT)) {
            return Self::Locked;
        }

        match error.sqlite_error_code() {
            Some(DatabaseBusy | DatabaseLocked) => Self::Locked,
            Some(DatabaseCorrupt) => Self::damaged(&error.to_string()),
            _ => Self::Database(error.to_string()),
        }
    }
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Self {
        let code = match error {
            Error::Record => ReturnCode::RECORD_DAMAGED,
            Error::Unreachable(_) | Error::Uncertain(_) => ReturnCode::DAEMON_UNREACHABLE,
            _ => ReturnCode::STORAGE_FAILURE,
        };
        Self::explained(code, error.to_string())
    }
}

/// Suggests a subdirectory of a rejected state directory, whose own permissions may be out of the
/// user's hands, as a container volume's are.
fn subdirectory_advice(rejected: &Path) -> String {
    if rejected.ends_with(super::directory::FILE_NAME) {
        return String::new();
    }
    format!(", or use a subdirectory such as {}", rejected.join("kmu").display())
}
