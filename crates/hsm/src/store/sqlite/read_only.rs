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
struct FileStamp([Option<(u64, SystemTime)>; 2]);

impl FileStamp {
    fn of(database: &Path) -> Self {
        let stamp = |file: &Path| {
            let found = file.metadata().ok().filter(|found| found.len() > 0)?;
            Some((found.len(), found.modified().ok()?))
        };
        Self([stamp(database), stamp(&wal_path(database))])
    }

    fn has_wal(&self) -> bool {
        self.0[1].is_some()
    }
}

/// Connects, and wraps the connection in `ReadOnly` if SQLite treats the file as immutable.
pub fn connect(endpoint: &Endpoint) -> Result<Box<dyn Backend>, Error> {
    let (backend, stamp) = open(endpoint)?;
    Ok(match stamp {
        None => Box::new(backend),
        Some(_) => {
            Box::new(ReadOnly { endpoint: endpoint.clone(), opened: (backend, stamp).into() })
        }
    })
}

/// Opens a connection. If SQLite treats the database file as immutable, it won't notice writes by
/// other processes, so this also returns a `FileStamp` for detecting them.
fn open(endpoint: &Endpoint) -> Result<(Sqlite, Option<FileStamp>), Error> {
    loop {
        let before = FileStamp::of(&endpoint.database);
        let backend = endpoint.connect()?;
        let is_in_memory = backend.connection.get()?.path().is_none_or(str::is_empty);
        if backend.is_writable || is_in_memory {
            return Ok((backend, None));
        }
        let after = FileStamp::of(&endpoint.database);
        if before.has_wal() && after.has_wal() {
            return Ok((backend, None));
        }
        if before == after {
            return Ok((backend, Some(after)));
        }
    }
}

struct ReadOnly {
    endpoint: Endpoint,
    opened: RefCell<(Sqlite, Option<FileStamp>)>,
}

impl Backend for ReadOnly {
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error> {
        loop {
            let opened = self.opened.borrow();
            let (backend, stamp) = &*opened;
            let found = backend.query(sql, values);
            if stamp.as_ref().is_none_or(|stamp| *stamp == FileStamp::of(&self.endpoint.database)) {
                return found;
            }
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
        self.opened.borrow().0.has_indexes
    }

    fn is_writable(&self) -> bool {
        false
    }
}
