//! Opens SQLite connections, and keeps the read-only ones current.
//!
//! Every SQLite store connects through [`connect`], including writable and in-memory ones. Only a
//! read-only database whose WAL is missing or too short to hold commits gets the [`ReadOnly`]
//! backend. SQLite treats that file as immutable, but its owner can still modify it. When that
//! happens, the backend reopens the file and repeats the read.

use std::cell::RefCell;
use std::path::Path;
use std::time::{Instant, SystemTime};

use super::wal::{may_hold_commits, wal_path};
use super::{Endpoint, Sqlite, read_only_error};
use crate::store::backend::Backend;
use crate::store::value::{Row, Value};
use crate::store::{Error, permissions};

/// The size and modification time of the database and its WAL, used to detect writes.
#[derive(PartialEq)]
struct FileStamp {
    database: Option<(u64, SystemTime)>,
    /// `None` unless the WAL may hold commits. If this disagreed with `has_wal`, [`open`] could
    /// loop forever.
    wal: Option<(u64, SystemTime)>,
}

impl FileStamp {
    fn of(database: &Path) -> Self {
        Self::read_with(database, size_and_time)
    }

    /// Like [`FileStamp::of`], but takes `stat` as a parameter, so that tests can write to the files
    /// between its calls.
    fn read_with(
        database: &Path,
        mut stat: impl FnMut(&Path) -> Option<(u64, SystemTime)>,
    ) -> Self {
        // The stamp must show both files at the same moment. Otherwise, it could miss commits that
        // a checkpoint has just moved from one to the other.
        loop {
            let stamp = Self {
                database: stat(database),
                wal: stat(&wal_path(database)).filter(|(size, _)| may_hold_commits(*size)),
            };
            if stat(database) == stamp.database {
                return stamp;
            }
        }
    }
}

/// A file's size and modification time, or `None` if it is missing.
fn size_and_time(file: &Path) -> Option<(u64, SystemTime)> {
    let metadata = file.metadata().ok()?;
    Some((metadata.len(), metadata.modified().ok()?))
}

struct Opened {
    backend: Sqlite,
    /// The files' state when they were opened, or `None` if SQLite notices changes by itself.
    stamp: Option<FileStamp>,
}

/// Connects, and wraps the connection in `ReadOnly` if SQLite treats the file as immutable.
pub fn connect(endpoint: &Endpoint) -> Result<Box<dyn Backend>, Error> {
    let opened = open(endpoint, Endpoint::connect)?;
    if opened.stamp.is_none() {
        return Ok(Box::new(opened.backend));
    }
    Ok(Box::new(ReadOnly { endpoint: endpoint.clone(), opened: RefCell::new(opened) }))
}

/// Opens a connection with `connect`. If SQLite treats the database file as immutable, it won't
/// notice writes by other processes, so this also returns a `FileStamp` for detecting them.
fn open(
    endpoint: &Endpoint,
    mut connect: impl FnMut(&Endpoint) -> Result<Sqlite, Error>,
) -> Result<Opened, Error> {
    let begin = Instant::now();
    loop {
        let before = FileStamp::of(&endpoint.database);
        let backend = match connect(endpoint) {
            Ok(backend) => backend,
            Err(error) => {
                // The last writer may have deleted the WAL just before SQLite tried to open it. A
                // reader can't create a new one, but the next attempt won't need it.
                let is_race = !permissions::is_writable(&endpoint.database)
                    && before != FileStamp::of(&endpoint.database);
                if is_race && begin.elapsed() < endpoint.lock_timeout {
                    continue;
                }
                return Err(error);
            }
        };
        if !backend.is_immutable {
            return Ok(Opened { backend, stamp: None });
        }

        // Try again if the files changed while they were being opened, or if the WAL may hold
        // commits, which an immutable connection would miss.
        let after = FileStamp::of(&endpoint.database);
        if before == after && after.wal.is_none() {
            // A database in an old format was copied to memory, where later writes can't affect it.
            let is_in_memory = backend.connection.get()?.path().is_none_or(str::is_empty);
            let stamp = if is_in_memory { None } else { Some(after) };
            return Ok(Opened { backend, stamp });
        }
    }
}

struct ReadOnly {
    endpoint: Endpoint,
    opened: RefCell<Opened>,
}

impl ReadOnly {
    /// Runs `read`, and repeats it on a new connection if the database file has changed meanwhile.
    fn retry_if_changed<T>(&self, read: impl Fn(&Sqlite) -> Result<T, Error>) -> Result<T, Error> {
        loop {
            let opened = self.opened.borrow();
            let result = read(&opened.backend);
            // Without a stamp, the file wasn't opened as immutable, so the result is reliable.
            let Some(stamp) = &opened.stamp else { return result };
            if *stamp == FileStamp::of(&self.endpoint.database) {
                return result;
            }

            // The file has changed, so the result can't be trusted.
            drop(opened);
            self.opened.replace(open(&self.endpoint, Endpoint::connect)?);
        }
    }
}

impl Backend for ReadOnly {
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error> {
        self.retry_if_changed(|backend| backend.query(sql, values))
    }

    fn query_together(&self, queries: &[String]) -> Result<Vec<Vec<Row>>, Error> {
        self.retry_if_changed(|backend| backend.query_together(queries))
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

    fn check(&self) -> Result<(), Error> {
        self.retry_if_changed(Sqlite::check)
    }

    fn has_indexes(&self) -> bool {
        self.opened.borrow().backend.has_indexes
    }

    fn is_writable(&self) -> bool {
        false
    }
}

#[cfg(test)]
mod tests;
