//! The interface that a database backend implements. The rest of the store, including its SQL, is
//! shared by all backends.

use super::Error;
use super::value::{Row, Value};
use std::time::Duration;

/// The time that a statement outside of a change waits for other processes.
pub const AUTOCOMMIT_TIMEOUT: Duration = Duration::from_secs(1);

/// A connection to a database. Statements are SQL that all engines understand; `?1` stands for the
/// first value.
pub trait Backend: Send {
    /// Runs a query and returns its rows.
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error>;

    /// Runs a writing statement, as part of a change. Its errors may be reported later, but at the
    /// latest by the commit.
    fn execute(&self, sql: &str, values: &[Value]) -> Result<(), Error>;

    /// Runs a writing statement by itself. It doesn't wait for the disk, and waits for other
    /// processes a second at most.
    fn execute_autocommit(&self, _sql: &str, _values: &[Value]) -> Result<(), Error> {
        Err(Error::Locked)
    }

    /// The query for the number of tables with a name.
    fn count_tables(&self) -> &'static str {
        "SELECT count(*) FROM sqlite_schema WHERE name = ?1"
    }

    /// Whether queries can use the [search indexes](super::indexes).
    fn has_indexes(&self) -> bool;

    /// Whether a subquery in `FROM` can refer to the tables before it.
    fn has_lateral_joins(&self) -> bool {
        false
    }

    /// The statements to run before and after an empty state is filled with keys, if any.
    fn around_bulk_load(&self) -> Option<[String; 2]> {
        None
    }

    /// Distinguishes the cluster from an earlier one in the same tables.
    fn identity(&self) -> &str {
        ""
    }

    /// Begins a change. Until it ends, no other process can make changes. The
    /// error is [`Error::Locked`] if others lock the state for longer than the lock timeout.
    fn begin(&self) -> Result<(), Error>;

    /// Ends a change and keeps it. [`Backend::sync`] needn't write it to disk unless it `is_durable`. If
    /// it can't be written, it is undone.
    fn commit(&self, is_durable: bool) -> Result<(), Error>;

    /// Ends a change and undoes it.
    fn roll_back(&self);

    /// Whether the last change failed only because the connection broke and another change came
    /// first. Then it may succeed when it is made again, based on the new state.
    fn had_conflict(&self) -> bool {
        false
    }

    /// Runs queries whose answers are needed soon. A remote engine sends them together with the
    /// next query, and keeps the answers until the state changes. A local engine does nothing.
    fn prefetch(&self, _questions: &dyn Fn()) {}

    /// Drops the answers to the queries made in advance, and the version.
    fn forget(&self) {}

    /// The time on the database's clock in milliseconds since 1970, if that may differ from this
    /// machine's.
    fn time(&self) -> Result<Option<u64>, Error> {
        Ok(None)
    }

    /// Whether the keys are still in format 1.
    fn is_upgrading(&self) -> Result<bool, Error> {
        Ok(false)
    }

    /// Begins the change that converts keys of format 1. Returns false if there are no such
    /// keys.
    fn begin_upgrade(&self) -> Result<bool, Error> {
        Ok(false)
    }

    /// A number that changes with the state, if the database can tell without a round trip. The
    /// answer is kept until [`Backend::forget`] or the next change.
    fn version(&self) -> Result<Option<u64>, Error> {
        Ok(None)
    }

    /// The [`Backend::version`] that this connection's last commit produced, if that is known.
    fn committed_version(&self) -> Option<u64> {
        None
    }

    /// Checks that the database is whole, if it is on this machine.
    fn check(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Writes committed changes to disk, so that they survive a power failure.
    fn sync(&self) -> Result<(), Error> {
        Ok(())
    }

    /// Abandons the connection in a process that has inherited it by `fork`, without disturbing the
    /// parent, which still uses it.
    fn abandon(self: Box<Self>) {
        std::mem::forget(self);
    }

    /// Whether the state can be changed.
    fn is_writable(&self) -> bool {
        true
    }
}
