//! The `users`, `settings` and `blobs` tables.
//!
//! Each user has one row, plus one for each node that missed an update.

use super::value::{Column, Row, Value};
use super::{Change, Error, View};
use crate::crypto::password::Cost;

/// The row of a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserRow {
    /// The user ID.
    pub id: u16,
    /// The node that missed a change and has this version of the user. `None` for the latest
    /// version, which all other nodes have.
    pub node: Option<u8>,
    /// The user's name.
    pub name: String,
    /// The user type's numeric code.
    pub user_type: u8,
    /// The number of failed logins since the last successful one.
    pub login_failures: u32,
    /// The Argon2id memory for the password slot, in KiB.
    pub memory: u32,
    /// The Argon2id passes for the password slot.
    pub passes: u32,
    /// The salt of the password slot.
    pub salt: Vec<u8>,
    /// The cluster key, sealed under a key that Argon2id derives from the password. Empty if the
    /// user doesn't exist. Such rows remain, so that their IDs aren't reused.
    pub sealed: Vec<u8>,
    /// The user's sealed public key for token approvals, if there is one.
    pub quorum_key: Option<Vec<u8>>,
    /// Whether a login also needs a signature with that key.
    pub second_factor: bool,
}

impl UserRow {
    /// Whether the password was hashed at the lowest cost. In a persistent state, that means that
    /// it is printed in the documentation.
    #[must_use]
    pub fn has_published_password(&self) -> bool {
        !self.sealed.is_empty() && self.memory == Cost::LOWEST.memory
    }
}

/// A consistent snapshot of all users and the records that protect them.
#[derive(Clone, Debug, Default)]
pub struct UserList {
    /// All rows of all users, ordered by ID.
    pub rows: Vec<UserRow>,
    /// The two requested records, if they exist.
    pub records: [Option<Vec<u8>>; 2],
}

pub(super) const COLUMNS: &str = "id, node, name, user_type, login_failures, memory, passes, salt, sealed, \
     quorum_key, second_factor";

/// 2 if there are users, 1 if there is anything else, 0 in a new state. This is a single query, so
/// that no other process can set up the state in the middle.
pub(super) const CONTENTS: &str = "SELECT CASE WHEN EXISTS (SELECT 1 FROM users) THEN 2
         WHEN EXISTS (SELECT 1 FROM keys) OR EXISTS (SELECT 1 FROM settings)
              OR EXISTS (SELECT 1 FROM blobs) THEN 1
         ELSE 0 END";

/// The value of the column `node` in a row for all nodes.
const ALL_NODES: i64 = -1;

fn user_of(columns: &mut impl Iterator<Item = Value>) -> Result<UserRow, Error> {
    Ok(UserRow {
        id: Row::next(columns)?,
        node: u8::try_from(Row::next::<i64>(columns)?).ok(),
        name: Row::next(columns)?,
        user_type: Row::next(columns)?,
        login_failures: Row::next(columns)?,
        memory: Row::next(columns)?,
        passes: Row::next(columns)?,
        salt: Row::next(columns)?,
        sealed: Row::next(columns)?,
        quorum_key: Row::next(columns)?,
        second_factor: Row::next(columns)?,
    })
}

/// The existing users as `node` sees them, or their latest versions if `node` is `None`.
#[must_use]
pub fn known_to(rows: &[UserRow], node: Option<u8>) -> Vec<UserRow> {
    let has_own = |id| rows.iter().any(|row| row.id == id && row.node == node);
    let counts = |row: &&UserRow| row.node == node || row.node.is_none() && !has_own(row.id);
    rows.iter().filter(counts).filter(|row| !row.sealed.is_empty()).cloned().collect()
}

impl View<'_> {
    /// All users in the latest version, ascending by id.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn users(&self) -> Result<Vec<UserRow>, Error> {
        Ok(known_to(&self.user_rows()?, None))
    }

    /// All users as `node` sees them, ordered by ID.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn users_on(&self, node: u8) -> Result<Vec<UserRow>, Error> {
        Ok(known_to(&self.user_rows()?, Some(node)))
    }

    /// All rows of all users, including deleted ones.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn user_rows(&self) -> Result<Vec<UserRow>, Error> {
        let sql = format!("SELECT {COLUMNS} FROM users ORDER BY id, node");
        let rows = self.backend.query(&sql, &[])?.into_iter();
        rows.map(|Row(columns)| user_of(&mut columns.into_iter())).collect()
    }

    /// All rows of all users, and two of the cluster's records, read in a single query for
    /// consistency.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn users_with(&self, records: [&str; 2]) -> Result<UserList, Error> {
        let record = |at| format!("(SELECT value FROM blobs WHERE name = ?{at})");
        let sql =
            format!("SELECT {}, {}, {COLUMNS} FROM users ORDER BY id, node", record(1), record(2));
        let mut list = UserList::default();
        for Row(columns) in self.backend.query(&sql, &records.map(Value::from))? {
            let columns = &mut columns.into_iter();
            list.records = [Row::next(columns)?, Row::next(columns)?];
            list.rows.push(user_of(columns)?);
        }
        Ok(list)
    }

    /// Whether there are users. Other data without users are an error: a new cluster would make the
    /// old keys unusable.
    pub(super) fn has_users(&self) -> Result<bool, Error> {
        match self.first::<u8>(CONTENTS, &[])? {
            Some(1) => Err(Error::NoUsers),
            found => Ok(found == Some(2)),
        }
    }

    /// Whether `user` exists on `node`.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn knows_user(&self, node: u8, user: u16) -> Result<bool, Error> {
        Ok(self.type_of_user(node, user)?.is_some())
    }

    /// The numeric type of `user`, if the user exists on `node`.
    pub(crate) fn type_of_user(&self, node: u8, user: u16) -> Result<Option<u8>, Error> {
        // The unary plus keeps `node` out of the index lookup, so that SQLite scans the user's few
        // rows instead of searching once per node.
        let sql = "SELECT CASE WHEN length(sealed) > 0 THEN user_type ELSE 0 END FROM users
                   WHERE id = ?1 AND (+node = ?2 OR +node = -1) ORDER BY node DESC LIMIT 1";
        Ok(self.first(sql, &[user.into(), node.into()])?.filter(|number| *number != 0))
    }

    /// The value of a setting.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn setting(&self, name: &str) -> Result<Option<String>, Error> {
        self.first("SELECT value FROM settings WHERE name = ?1", &[name.into()])
    }

    /// The value of a named binary record. Callers seal the records that are secret.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn blob(&self, name: &str) -> Result<Option<Vec<u8>>, Error> {
        self.first("SELECT value FROM blobs WHERE name = ?1", &[name.into()])
    }

    /// The only column of the first row, if there is one.
    pub(super) fn first<T: Column>(&self, sql: &str, values: &[Value]) -> Result<Option<T>, Error> {
        self.backend.query(sql, values)?.into_iter().next().map(Row::only).transpose()
    }
}

impl Change<'_> {
    /// Writes a user's row, replacing an earlier one.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn put_user(&self, user: &UserRow) -> Result<(), Error> {
        self.owes_event.set(true);
        self.delete_user_row(user.id, user.node)?;
        let sql = format!(
            "INSERT INTO users ({COLUMNS}) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)"
        );
        let values = [
            user.id.into(),
            user.node.map_or(ALL_NODES, i64::from).into(),
            user.name.as_str().into(),
            user.user_type.into(),
            user.login_failures.into(),
            user.memory.into(),
            user.passes.into(),
            user.salt.as_slice().into(),
            user.sealed.as_slice().into(),
            user.quorum_key.as_deref().map_or(Value::Null, Value::from),
            user.second_factor.into(),
        ];
        self.backend.execute(&sql, &values)
    }

    /// Deletes a user's row for one node, or the one for all nodes.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn delete_user_row(&self, user: u16, node: Option<u8>) -> Result<(), Error> {
        let node = node.map_or(ALL_NODES, i64::from);
        let sql = "DELETE FROM users WHERE id = ?1 AND node = ?2";
        self.backend.execute(sql, &[user.into(), node.into()])
    }

    /// Writes a binary record, replacing an earlier one with the same name.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn set_blob(&self, name: &str, value: &[u8]) -> Result<(), Error> {
        let sql = "INSERT INTO blobs (name, value) VALUES (?1, ?2)
                   ON CONFLICT (name) DO UPDATE SET value = excluded.value";
        self.backend.execute(sql, &[name.into(), value.into()])
    }

    /// Deletes a binary record, if it exists.
    pub(crate) fn delete_blob(&self, name: &str) -> Result<(), Error> {
        self.backend.execute("DELETE FROM blobs WHERE name = ?1", &[name.into()])
    }

    /// Sets a user's count of failed logins.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn set_login_failures(&self, user: u16, failures: u32) -> Result<(), Error> {
        let sql = "UPDATE users SET login_failures = ?2 WHERE id = ?1";
        self.backend.execute(sql, &[user.into(), failures.into()])
    }

    /// Sets a user's sealed public key for approvals.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn set_quorum_key(&self, user: u16, sealed: &[u8]) -> Result<(), Error> {
        let sql = "UPDATE users SET quorum_key = ?2 WHERE id = ?1";
        self.backend.execute(sql, &[user.into(), sealed.into()])
    }

    /// Sets the value of a setting.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn set_setting(&self, name: &str, value: &str) -> Result<(), Error> {
        let sql = "INSERT INTO settings (name, value) VALUES (?1, ?2)
                   ON CONFLICT (name) DO UPDATE SET value = excluded.value";
        self.backend.execute(sql, &[name.into(), value.into()])
    }
}
