//! Locates a SQLite database and opens connections to it.

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use rusqlite::Connection;
use rusqlite::config::DbConfig;

use super::connections::{self, Registered};
use super::files::{copy_to_memory, needs_immutable, open_immutable, open_in_memory, open_on_disk};
use super::wal::Wal;
use super::{Commits, Sqlite, indexes, retry_while_locked};
use crate::store::{Error, format, permissions};

/// The lock timeout for an in-memory database, where only this process's threads compete.
const MEMORY_LOCK_TIMEOUT: Duration = Duration::from_secs(10);

/// The number of prepared statements that a connection keeps, enough for all frequent ones.
const STATEMENTS: usize = 64;

/// Connection settings, plus the counters that all connections from this endpoint share.
#[derive(Clone)]
pub struct Endpoint {
    /// The state directory, or `None` for an in-memory database.
    directory: Option<PathBuf>,
    /// The path or URI that is passed to SQLite.
    pub(super) database: PathBuf,
    pub(super) lock_timeout: Duration,
    /// A write counter that the connections share, so that a write on one invalidates the cached
    /// reads of the others.
    changes: Arc<AtomicU32>,
    commits: Arc<Commits>,
}

/// A connection whose tables are ready for use.
struct Prepared {
    connection: Connection,
    is_writable: bool,
    is_immutable: bool,
    has_indexes: bool,
}

impl Endpoint {
    /// Creates an endpoint for a new in-memory database, which is discarded when its last
    /// connection closes.
    pub fn in_memory() -> Self {
        static NUMBER: AtomicU64 = AtomicU64::new(0);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let database = format!("file:/kmu-{number}?vfs=memdb").into();
        Self {
            directory: None,
            database,
            lock_timeout: MEMORY_LOCK_TIMEOUT,
            changes: Arc::default(),
            commits: Arc::default(),
        }
    }

    /// Creates an endpoint for the database `file` in `directory`, without opening it.
    pub fn on_disk(directory: &Path, file: PathBuf, lock_timeout: Duration) -> Self {
        let directory = Some(directory.to_owned());
        Self {
            directory,
            database: file,
            lock_timeout,
            changes: Arc::default(),
            commits: Arc::default(),
        }
    }

    /// Whether the data persists after all connections are closed.
    pub fn is_on_disk(&self) -> bool {
        self.directory.is_some()
    }

    /// Connects, and creates the tables if they don't exist.
    pub fn connect(&self) -> Result<Sqlite, Error> {
        connections::close_inherited()?;
        // SQLite fails without waiting if several processes create the database at once, if the
        // last connection is closing, or if a writer is changing a `-shm` file that is read-only
        // for us, so retry.
        let Prepared { connection, is_writable, is_immutable, has_indexes } =
            retry_while_locked(self.lock_timeout, || self.open_and_prepare())?;

        connection.set_prepared_statement_cache_capacity(STATEMENTS);
        // Turn on the query planner stability guarantee, so that SQLite doesn't recompile
        // statements when a bound value changes. Recompiling would give the same plan, because kmu
        // gathers no statistics.
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;

        // A read-only database has no WAL to sync.
        let wal = match &self.directory {
            Some(directory) if is_writable => Some(Wal::open(directory, &self.database)?),
            _ => None,
        };

        let file_identity =
            if self.is_on_disk() { permissions::identity(self.database.metadata()) } else { None };

        let backend = Sqlite {
            connection: Registered::new(connection, file_identity),
            lock_timeout: self.lock_timeout,
            is_writable,
            is_immutable,
            has_indexes,
            wal,
            commits: Arc::clone(&self.commits),
            changes: Arc::clone(&self.changes),
            last_header: Cell::default(),
            cached_header_number: Cell::default(),
        };

        // A program that was killed may have left a large WAL behind.
        backend.checkpoint_long_wal();
        Ok(backend)
    }

    /// Opens the database, and creates or migrates its tables and indexes.
    fn open_and_prepare(&self) -> Result<Prepared, Error> {
        let is_immutable = self.is_on_disk() && needs_immutable(&self.database);
        let mut connection = if is_immutable {
            open_immutable(&self.database)?
        } else if self.is_on_disk() {
            open_on_disk(&self.database, self.lock_timeout)?
        } else {
            open_in_memory(&self.database, self.lock_timeout)?
        };

        let is_writable = !connection.is_readonly("main")?;
        // A read-only database can't be migrated in place.
        if !is_writable && format::is_old(&connection)? {
            connection = copy_to_memory(&connection)?;
        }
        format::prepare(&mut connection)?;

        // Sorting must not need a directory for temporary files.
        connection.pragma_update(None, "temp_store", "MEMORY")?;
        let has_indexes = indexes::prepare(&mut connection, self.lock_timeout)?;
        Ok(Prepared { connection, is_writable, is_immutable, has_indexes })
    }
}
