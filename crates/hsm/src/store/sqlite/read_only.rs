//! The backend for a read-only database without a WAL. SQLite treats the file as immutable, but its
//! owner can still modify it. When that happens, this backend reopens the file and repeats the
//! query.

use std::cell::RefCell;
use std::path::Path;
use std::time::SystemTime;

use super::wal::wal_path;
use super::{Endpoint, Sqlite, read_only_error};
use crate::store::Error;
use crate::store::backend::Backend;
use crate::store::value::{Row, Value};

/// The size and modification time of the database and its WAL (if nonempty), used to detect writes.
#[derive(PartialEq)]
struct FileStamp {
    database: Option<(u64, SystemTime)>,
    wal: Option<(u64, SystemTime)>,
}

impl FileStamp {
    fn of(database: &Path) -> Self {
        Self { database: size_and_time(database), wal: size_and_time(&wal_path(database)) }
    }

    fn has_wal(&self) -> bool {
        self.wal.is_some()
    }
}

/// A file's size and modification time, or `None` if it is missing or empty.
fn size_and_time(file: &Path) -> Option<(u64, SystemTime)> {
    let metadata = file.metadata().ok()?;
    if metadata.len() == 0 {
        return None;
    }
    Some((metadata.len(), metadata.modified().ok()?))
}

struct Opened {
    backend: Sqlite,
    /// The files' state when they were opened, or `None` if SQLite notices changes by itself.
    stamp: Option<FileStamp>,
}

/// Connects, and wraps the connection in `ReadOnly` if SQLite treats the file as immutable.
pub fn connect(endpoint: &Endpoint) -> Result<Box<dyn Backend>, Error> {
    let opened = open(endpoint)?;
    if opened.stamp.is_none() {
        return Ok(Box::new(opened.backend));
    }
    Ok(Box::new(ReadOnly { endpoint: endpoint.clone(), opened: RefCell::new(opened) }))
}

/// Opens a connection. If SQLite treats the database file as immutable, it won't notice writes by
/// other processes, so this also returns a `FileStamp` for detecting them.
fn open(endpoint: &Endpoint) -> Result<Opened, Error> {
    loop {
        let before = FileStamp::of(&endpoint.database);
        let backend = endpoint.connect()?;
        let is_in_memory = backend.connection.get()?.path().is_none_or(str::is_empty);
        if backend.is_writable || is_in_memory {
            return Ok(Opened { backend, stamp: None });
        }

        // A database with a WAL isn't opened as immutable.
        let after = FileStamp::of(&endpoint.database);
        if before.has_wal() && after.has_wal() {
            return Ok(Opened { backend, stamp: None });
        }

        // If the files changed while they were being opened, try again.
        if before == after {
            return Ok(Opened { backend, stamp: Some(after) });
        }
    }
}

struct ReadOnly {
    endpoint: Endpoint,
    opened: RefCell<Opened>,
}

impl Backend for ReadOnly {
    /// Runs a query, and repeats it on a new connection if the database file has changed meanwhile.
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error> {
        loop {
            let opened = self.opened.borrow();
            let result = opened.backend.query(sql, values);
            // Without a stamp, the file wasn't opened as immutable, so the result is reliable.
            let Some(stamp) = &opened.stamp else { return result };
            if *stamp == FileStamp::of(&self.endpoint.database) {
                return result;
            }

            // The file has changed, so the result can't be trusted.
            drop(opened);
            self.opened.replace(open(&self.endpoint)?);
        }
    }

    fn execute(&self, _sql: &str, _values: &[Value]) -> Result<(), Error> {
        Err(read_only_error())
    }

    fn begin(&self) -> Result<(), Error> {
        Err(read_only_error())
    }

    fn commit(&self, _is_durable: bool) -> Result<(), Error> {
        Err(read_only_error())
    }

    fn roll_back(&self) {}

    fn has_indexes(&self) -> bool {
        self.opened.borrow().backend.has_indexes
    }

    fn is_writable(&self) -> bool {
        false
    }
}
