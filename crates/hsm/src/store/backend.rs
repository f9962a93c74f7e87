//! The interface that a database backend implements. Most of the store, including its SQL, is
//! shared by all backends.

use super::Error;
use super::value::{Row, Value};
use std::time::Duration;

/// The maximum lock wait for a statement outside a transaction.
pub const AUTOCOMMIT_TIMEOUT: Duration = Duration::from_secs(1);

/// The SQL that surrounds a bulk load of keys.
pub struct BulkLoad {
    pub before: String,
    pub after: String,
}

/// A connection to a database. Most statements are SQL that every backend understands, with `?1` as
/// the first parameter.
pub trait Backend: Send {
    /// Runs a query and returns its rows.
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error>;

    /// Runs `queries` on one snapshot of the database, and returns the rows of each.
    fn query_together(&self, queries: &[String]) -> Result<Vec<Vec<Row>>, Error>;

    /// Executes a write in the current transaction. Errors may be deferred until the commit.
    fn execute(&self, sql: &str, values: &[Value]) -> Result<(), Error>;

    /// Executes a write in its own transaction, without syncing to disk. Waits at most a second for
    /// the lock.
    fn execute_autocommit(&self, _sql: &str, _values: &[Value]) -> Result<(), Error> {
        Err(Error::Locked)
    }

    /// SQL that counts the tables named `?1`.
    fn count_tables(&self) -> &'static str {
        "SELECT count(*) FROM sqlite_schema WHERE name = ?1"
    }

    /// Whether queries can use the [search indexes](super::indexes).
    fn has_indexes(&self) -> bool;

    /// Whether a subquery in `FROM` can refer to the tables before it.
    fn has_lateral_joins(&self) -> bool {
        false
    }

    /// The statements to run before and after bulk-loading keys into an empty database, if any.
    fn around_bulk_load(&self) -> Option<BulkLoad> {
        None
    }

    /// An ID that distinguishes this cluster from a deleted one that used the same tables.
    fn identity(&self) -> &str {
        ""
    }

    /// Begins a transaction and takes the write lock. Fails with [`Error::Locked`] if the lock
    /// timeout expires.
    fn begin(&self) -> Result<(), Error>;

    /// Commits the transaction. If that fails, the caller must roll it back.
    ///
    /// Set `is_durable` if the next [`Backend::sync`] must flush this commit to disk.
    fn commit(&self, is_durable: bool) -> Result<(), Error>;

    /// Discards the transaction's writes and releases the write lock.
    fn roll_back(&self);

    /// Returns true if the last transaction failed because of a conflict, so that a retry may
    /// succeed.
    ///
    /// If the connection breaks during a transaction, the write lock is lost. A conflict means that
    /// another writer then changed data that the transaction had read.
    fn had_conflict(&self) -> bool {
        false
    }

    /// Fetches query results ahead of time, to save round trips. A local backend does nothing.
    ///
    /// A remote backend calls the `queries` closure as a dry run, in which each query is recorded
    /// and returns no rows. The recorded queries are sent along with the next real one. Their
    /// results are cached until the next write, transaction or call to `forget`.
    fn prefetch(&self, _queries: &dyn Fn()) {}

    /// Discards the prefetched rows and the cached data version.
    fn forget(&self) {}

    /// Returns the database server's time in milliseconds since 1970, or `None` if the database
    /// uses this machine's clock.
    fn time(&self) -> Result<Option<u64>, Error> {
        Ok(None)
    }

    /// Returns true if the keys have yet to be migrated from version 1 of the storage format.
    fn is_upgrading(&self) -> Result<bool, Error> {
        Ok(false)
    }

    /// Begins the transaction that migrates format 1 keys. Returns false if there are none.
    fn begin_upgrade(&self) -> Result<bool, Error> {
        Ok(false)
    }

    /// A number that changes whenever the data does, or `None` if the database is read-only or
    /// checking would take a round trip. Other processes' changes may go unnoticed until
    /// [`Backend::forget`] or the next transaction.
    fn version(&self) -> Result<Option<u64>, Error> {
        Ok(None)
    }

    /// Checks a local database for corruption.
    fn check(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Writes committed changes to disk, so that they survive a power failure.
    fn sync(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Abandons a connection inherited through `fork`, without disturbing the parent, which still
    /// uses it.
    fn abandon(self: Box<Self>) {
        std::mem::forget(self);
    }

    /// False if the database was opened read-only.
    fn is_writable(&self) -> bool {
        true
    }
}
