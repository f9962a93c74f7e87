//! The audit log's table, which is created when the log is first enabled. Earlier versions of kmu
//! ignore the table and leave it behind when they delete a cluster from a database, so each row
//! records which cluster it belongs to.

use super::value::Value;
use super::{Change, Error, Store, View};

/// Creates the table. The SQL works on every backend.
const CREATE: &str = "CREATE TABLE IF NOT EXISTS audit_log (
    id      INTEGER PRIMARY KEY,
    cluster TEXT    NOT NULL,
    at      BIGINT  NOT NULL,
    event   TEXT    NOT NULL
)";

/// SQL that appends an event. It computes the next ID from the highest existing one, so two
/// processes must not run it concurrently.
const ADD: &str = "INSERT INTO audit_log (id, cluster, at, event)
    SELECT coalesce(max(id), 0) + 1, ?1, ?2, ?3 FROM audit_log";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct EventRow {
    /// The row ID, which increases with each event.
    pub id: i64,
    /// The time in milliseconds since 1970.
    pub at: u64,
    /// The audit event, serialized as text by `Event::encode`.
    pub event: String,
}

impl View<'_> {
    /// Whether the `audit_log` table exists.
    pub(crate) fn has_log(&self) -> Result<bool, Error> {
        let tables: Option<u64> = self.first(self.backend.count_tables(), &["audit_log".into()])?;
        Ok(tables.is_some_and(|count| count > 0))
    }

    /// Returns up to `limit` of this cluster's events with an ID greater than `after_id`.
    pub(crate) fn events(&self, after_id: i64, limit: u64) -> Result<Vec<EventRow>, Error> {
        let sql = "SELECT id, at, event FROM audit_log WHERE id > ?1 AND cluster = ?2
                   ORDER BY id LIMIT ?3";
        let values = [after_id.into(), self.backend.identity().into(), limit.into()];

        let mut events = Vec::new();
        for row in self.backend.query(sql, &values)? {
            let mut columns = row.into_columns();
            events.push(EventRow {
                id: columns.read()?,
                at: columns.read()?,
                event: columns.read()?,
            });
        }
        Ok(events)
    }

    /// Returns the lowest and highest event IDs in the table, or `(0, 0)` if it is empty. This
    /// includes events left over from a deleted cluster that used the same database.
    pub(crate) fn range_of_events(&self) -> Result<(i64, i64), Error> {
        // Use two subqueries, because SQLite scans the whole table if one query has both `min` and
        // `max`.
        let sql = "SELECT coalesce((SELECT min(id) FROM audit_log), 0),
                          coalesce((SELECT max(id) FROM audit_log), 0)";
        let row = self.backend.query(sql, &[])?.into_iter().next();
        let mut columns = row.ok_or(Error::Record)?.into_columns();
        Ok((columns.read()?, columns.read()?))
    }
}

impl Change<'_> {
    /// Creates the `audit_log` table if it doesn't exist.
    pub(crate) fn create_log(&self) -> Result<(), Error> {
        self.backend.execute(CREATE, &[])
    }

    /// Adds an event as part of this transaction.
    pub(crate) fn add_event(&self, at: u64, event: &str) -> Result<(), Error> {
        self.needs_audit_event.set(false);
        self.backend.execute(ADD, &values(self.backend.identity(), at, event))
    }

    /// Deletes the audit log's rows up to and including ID `last`, and stores `event` under that
    /// ID. This is used to replace old events with a summary when the log is trimmed.
    pub(crate) fn replace_events(&self, last: i64, at: u64, event: &str) -> Result<(), Error> {
        self.backend.execute("DELETE FROM audit_log WHERE id <= ?1", &[last.into()])?;
        let sql = "INSERT INTO audit_log (id, cluster, at, event) VALUES (?4, ?1, ?2, ?3)";
        let [cluster, at, event] = values(self.backend.identity(), at, event);
        self.backend.execute(sql, &[cluster, at, event, last.into()])
    }
}

impl Store {
    /// Adds an event in its own transaction. This doesn't sync to disk and waits only briefly for
    /// the lock, so the event is lost if another process keeps the database locked.
    pub(crate) fn add_event_autocommit(&self, at: u64, event: &str) -> Result<(), Error> {
        if !self.is_writable() {
            return Ok(());
        }
        let _watched = self.watch();
        self.backend.execute_autocommit(ADD, &values(self.backend.identity(), at, event))
    }
}

fn values(cluster: &str, at: u64, event: &str) -> [Value; 3] {
    [cluster.into(), at.into(), event.into()]
}
