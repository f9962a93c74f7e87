//! Creates the SQLite schema in an empty database, and migrates databases from version 1 of the
//! storage format.
//!
//! The migration has two steps, because the keys can't be decrypted until a user logs in. Opening
//! the database migrates the users, and the first login migrates the keys in one transaction
//! (`old_keys.rs`).

use rusqlite::{Connection, TransactionBehavior};

use super::schema::{FORMAT, KEYS, TABLES, UPGRADING, USERS};
use super::{Error, keys, users};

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
        let change = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        // Check again: another process may have created or migrated the tables while we waited for
        // the lock.
        if let Some((statements, format)) = next_step(&change)? {
            for statement in statements {
                change.execute_batch(statement)?;
            }
            change.pragma_update(None, "user_version", format)?;
        }
        change.commit()?;
    }
    match number(connection)? {
        FORMAT | UPGRADING => Ok(()),
        other => Err(Error::UnknownFormat(other)),
    }
}

/// Returns whether the users or keys have yet to be migrated from version 1 of the storage format.
pub fn is_old(connection: &Connection) -> Result<bool, Error> {
    let format = number(connection)?;
    Ok(format == UPGRADING || format != 0 && may_need_migration(connection)?)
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
    Ok(connection.query_row(HAS_OLD_KEYS, [], |row| row.get::<_, i64>(0))? > 0)
}

/// The statements for the next migration step, and the resulting format. Call this inside a
/// transaction, because its queries must see a consistent state.
fn next_step(connection: &Connection) -> Result<Option<(&[&str], i64)>, Error> {
    let count = |sql| connection.query_row(sql, [], |row| row.get::<_, i64>(0));
    // Migrate a format 1 database only if its `keys` table has the expected columns. Otherwise,
    // `prepare` rejects the database as an unknown format.
    let has_keys = || connection.prepare(&format!("SELECT {} FROM keys", keys::COLUMNS)).is_ok();
    let step: (&[&str], _) = match number(connection)? {
        0 if count("SELECT count(*) FROM sqlite_schema")? > 0 => return Err(Error::OtherProgram),
        0 => return Ok(Some((&[TABLES, KEYS, USERS], FORMAT))),
        1 if has_keys() => (&CONVERT_USERS, UPGRADING),
        // The database is marked as format 2 but still has format 1 keys. An earlier version of kmu
        // left it that way by migrating only the users.
        2 if has_old_keys(connection)? => (&[], UPGRADING),
        _ => return Ok(None),
    };
    match count(users::CONTENTS)? {
        1 => Err(Error::NoUsers),
        _ => Ok(Some(step)),
    }
}

/// The format version, or 0 for an empty database.
pub fn number(connection: &Connection) -> Result<i64, Error> {
    Ok(connection.prepare_cached("PRAGMA user_version")?.query_row([], |row| row.get(0))?)
}
