//! Creates the SQLite schema in an empty database, and migrates databases from version 1 of the
//! storage format.
//!
//! The migration has two steps, because the keys can't be decrypted until a user logs in. Opening
//! the database migrates the users, and the first login migrates the keys in one transaction
//! (`old_keys.rs`).

use rusqlite::{Connection, TransactionBehavior};

use super::schema::{FORMAT, KEYS, TABLES, UPGRADING, USERS};
use super::{Error, keys, users};

/// The format number of a database in which kmu hasn't created its tables.
const EMPTY: i64 = 0;

/// A step in creating or migrating the tables.
struct Step {
    statements: &'static [&'static str],
    resulting_format: i64,
}

/// Migrates the `users` table from format 1, which had no per-node rows.
const CONVERT_USERS: [&str; 3] = [
    "ALTER TABLE users RENAME TO old_users",
    USERS,
    "INSERT INTO users SELECT id, -1, name, user_type, login_failures, memory, passes, salt, sealed,
         quorum_key, 0 FROM old_users;
     DROP TABLE old_users",
];

/// SQL that detects a format 1 `keys` table by its `m_value` column. That format kept attributes in
/// columns and encrypted only the key material.
pub const HAS_OLD_KEYS: &str =
    "SELECT count(*) FROM pragma_table_info('keys') WHERE name = 'm_value'";

/// Creates the tables in an empty database, migrates format 1 users, and rejects unknown formats. A
/// database from another program or a later version of kmu is left untouched.
pub fn prepare(connection: &mut Connection) -> Result<(), Error> {
    if !connection.is_readonly("main")? && may_need_migration(connection)? {
        run_next_step(connection)?;
    }

    match number(connection)? {
        FORMAT | UPGRADING => Ok(()),
        other => Err(Error::UnknownFormat(other)),
    }
}

/// Runs the next migration step, if any, in one transaction.
fn run_next_step(connection: &mut Connection) -> Result<(), Error> {
    let change = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    // Check again: another process may have created or migrated the tables while we waited for
    // the lock.
    if let Some(step) = next_step(&change)? {
        for statement in step.statements {
            change.execute_batch(statement)?;
        }
        change.pragma_update(None, "user_version", step.resulting_format)?;
    }
    change.commit()?;
    Ok(())
}

/// Returns whether the users or keys have yet to be migrated from version 1 of the storage format.
pub fn is_old(connection: &Connection) -> Result<bool, Error> {
    match number(connection)? {
        EMPTY => Ok(false),
        UPGRADING => Ok(true),
        _ => may_need_migration(connection),
    }
}

/// Returns whether the tables may need to be created or migrated. Outside a transaction this is
/// only a hint, because another process may be doing that work at the same time.
fn may_need_migration(connection: &Connection) -> Result<bool, Error> {
    Ok(match number(connection)? {
        UPGRADING => false,
        FORMAT => has_old_keys(connection)?,
        other => other < FORMAT,
    })
}

fn has_old_keys(connection: &Connection) -> Result<bool, Error> {
    Ok(query_number(connection, HAS_OLD_KEYS)? > 0)
}

/// Returns the next migration step, if any. Call this inside a transaction, because its queries
/// must see a consistent state.
fn next_step(connection: &Connection) -> Result<Option<Step>, Error> {
    let format = number(connection)?;
    if format == EMPTY {
        if query_number(connection, "SELECT count(*) FROM sqlite_schema")? > 0 {
            return Err(Error::OtherProgram);
        }
        return Ok(Some(Step { statements: &[TABLES, KEYS, USERS], resulting_format: FORMAT }));
    }

    let statements: &[&str] = match format {
        // Without the expected columns, `prepare` rejects the database as an unknown format.
        1 if has_key_columns(connection) => &CONVERT_USERS,
        // The database is marked as format 2 but still has format 1 keys. An earlier version of kmu
        // left it that way by migrating only the users. Only its format number has to change.
        2 if has_old_keys(connection)? => &[],
        _ => return Ok(None),
    };

    if query_number(connection, users::CONTENTS)? == users::DATA_WITHOUT_USERS {
        return Err(Error::NoUsers);
    }
    Ok(Some(Step { statements, resulting_format: UPGRADING }))
}

fn has_key_columns(connection: &Connection) -> bool {
    connection.prepare(&format!("SELECT {} FROM keys", keys::COLUMNS)).is_ok()
}

fn query_number(connection: &Connection, sql: &str) -> rusqlite::Result<i64> {
    connection.query_row(sql, [], |row| row.get(0))
}

/// The format version, or 0 for an empty database.
pub fn number(connection: &Connection) -> Result<i64, Error> {
    let sql = "PRAGMA user_version";
    #[cfg(test)]
    super::races::check_query(sql)?;
    Ok(connection.prepare_cached(sql)?.query_row([], |row| row.get(0))?)
}
