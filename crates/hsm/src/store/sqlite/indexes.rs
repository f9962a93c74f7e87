//! Adds the [search indexes](crate::store::indexes) to an SQLite database.

use std::time::Duration;

use rusqlite::{Connection, TransactionBehavior};

use crate::store::backend::AUTOCOMMIT_TIMEOUT;
use crate::store::{Error, format, indexes, schema};

/// SQLite indexes a sharing list itself, however long it is.
const SHARING: indexes::SharingKey = str::to_owned;

/// Adds the indexes if they are missing, and returns whether the database has them.
pub fn prepare(connection: &mut Connection, lock_timeout: Duration) -> Result<bool, Error> {
    // Don't index a database in another storage format. Migration replaces the `keys` table, and
    // the triggers that maintain the indexes would stay on the old table.
    if format::number(connection)? != schema::FORMAT {
        return Ok(false);
    }
    if exist(connection)? {
        return Ok(true);
    }
    if connection.is_readonly("main")? {
        return Ok(false);
    }

    connection.busy_timeout(lock_timeout.min(AUTOCOMMIT_TIMEOUT))?;
    // Ignore a failure to add the indexes, so that a locked database or a full disk doesn't prevent
    // reading. The next connection will try to add them again.
    let is_added = add(connection).is_ok();
    connection.busy_timeout(lock_timeout)?;
    Ok(is_added)
}

fn exist(connection: &Connection) -> rusqlite::Result<bool> {
    let sql = "SELECT count(*) = 7 FROM sqlite_schema WHERE name IN ('key_groups', 'keys_by_group',
        'keys_by_check_value', 'keys_by_modulus', 'keys_insert', 'keys_delete', 'keys_update')";
    connection.query_row(sql, [], |row| row.get(0))
}

/// Creates the search indexes, the `key_groups` table, and the triggers that keep its counts
/// current.
fn add(connection: &mut Connection) -> rusqlite::Result<()> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    // Another process may have added the indexes while we waited for the lock.
    if !exist(&transaction)? {
        transaction.execute_batch(&format!(
            "{create}
             DROP TABLE IF EXISTS key_groups;
             CREATE TABLE key_groups ({columns}, PRIMARY KEY ({group})) STRICT, WITHOUT ROWID;
             {count_all}",
            create = indexes::create(SHARING),
            columns = indexes::GROUP_COLUMNS,
            group = indexes::group_key("", SHARING),
            count_all = indexes::count_all(),
        ))?;
        create_triggers(&transaction)?;
    }
    transaction.commit()
}

/// Creates the triggers that update `key_groups` whenever `keys` changes.
fn create_triggers(connection: &Connection) -> rusqlite::Result<()> {
    let increment = indexes::increment_group_size(SHARING);
    let decrement = indexes::decrement_group_size(SHARING);
    let move_between_groups = format!("{decrement} {increment}");

    for (event, body) in
        [("insert", increment), ("delete", decrement), ("update", move_between_groups)]
    {
        connection.execute_batch(&format!(
            "DROP TRIGGER IF EXISTS keys_{event};
             CREATE TRIGGER keys_{event} AFTER {event} ON keys BEGIN {body} END"
        ))?;
    }
    Ok(())
}
