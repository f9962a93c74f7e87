//! The `users`, `settings` and `blobs` tables.
//!
//! Each user has one row, plus one for each node that missed an update.

use super::value::{Column, Columns, Value};
use super::{Change, Error, View};
use crate::crypto::password::Cost;

/// A row in the `users` table. Each user has a row with their latest data, and an extra row with
/// outdated data for each node that missed an update.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserRow {
    /// The user ID, which is the same in all of the user's rows.
    pub id: u16,
    /// The node that this row applies to, if it holds that node's outdated copy of the user. `None`
    /// for the up-to-date row, which applies to all other nodes.
    pub node: Option<u8>,
    /// The name used to log in.
    pub name: String,
    /// The user's role, as returned by `UserType::number`.
    pub user_type: u8,
    /// The number of failed logins since the last successful one.
    pub login_failures: u32,
    /// The Argon2id memory cost for the password, in KiB.
    pub memory: u32,
    /// The Argon2id iteration count for the password.
    pub passes: u32,
    /// The Argon2id salt for the password.
    pub salt: Vec<u8>,
    /// The cluster key, encrypted under a key that Argon2id derives from the password. Empty if the
    /// row marks the user as absent, for example after deletion. Such rows are kept so that user
    /// IDs aren't reused.
    pub sealed: Vec<u8>,
    /// The user's public key for quorum approvals, encrypted. `None` if none is registered.
    pub quorum_key: Option<Vec<u8>>,
    /// Whether logging in also requires a signature that `quorum_key` verifies.
    pub second_factor: bool,
}

impl UserRow {
    /// Returns whether the user's password is one that is published in the documentation. The
    /// hashing cost shows this, because a persistent cluster reserves the lowest cost for such
    /// passwords.
    #[must_use]
    pub fn has_published_password(&self) -> bool {
        !self.sealed.is_empty() && self.memory == Cost::LOWEST.memory
    }
}

/// A consistent snapshot of all users, plus the records that protect their integrity.
#[derive(Clone, Debug, Default)]
pub struct UserList {
    /// Every row in the `users` table, ordered by ID.
    pub rows: Vec<UserRow>,
    /// The values from the `blobs` table whose names were passed to `users_with`, such as the user
    /// list's digest and MAC. A missing blob is `None`.
    pub records: [Option<Vec<u8>>; 2],
}

pub(super) const COLUMNS: &str = "id, node, name, user_type, login_failures, memory, passes, salt, \
     sealed, quorum_key, second_factor";

/// Yields 2 if there are users, 1 if there is other data but no users, and 0 for a new database.
/// This is a single query, so that another process can't set up the cluster partway through.
pub(super) const CONTENTS: &str = "SELECT CASE WHEN EXISTS (SELECT 1 FROM users) THEN 2
         WHEN EXISTS (SELECT 1 FROM keys) OR EXISTS (SELECT 1 FROM settings)
              OR EXISTS (SELECT 1 FROM blobs) THEN 1
         ELSE 0 END";

// The results of `CONTENTS` for a database that isn't new.
pub(super) const DATA_WITHOUT_USERS: i64 = 1;
const HAS_USERS: i64 = 2;

/// The `node` value for a row that applies to all nodes.
const ALL_NODES: i64 = -1;

fn user_from_columns(columns: &mut Columns) -> Result<UserRow, Error> {
    Ok(UserRow {
        id: columns.read()?,
        // `ALL_NODES` is negative, so it becomes `None`.
        node: u8::try_from(columns.read::<i64>()?).ok(),
        name: columns.read()?,
        user_type: columns.read()?,
        login_failures: columns.read()?,
        memory: columns.read()?,
        passes: columns.read()?,
        salt: columns.read()?,
        sealed: columns.read()?,
        quorum_key: columns.read()?,
        second_factor: columns.read()?,
    })
}

/// Returns the users as `node` sees them: if the node missed an update to a user, it still has the
/// old row. If `node` is `None`, returns the up-to-date rows.
#[must_use]
pub fn known_to(rows: &[UserRow], node: Option<u8>) -> Vec<UserRow> {
    let has_own_row = |user| rows.iter().any(|row| row.id == user && row.node == node);

    let mut users = Vec::new();
    for row in rows {
        // A row for all nodes applies unless `node` has its own row for the same user.
        let applies = row.node == node || (row.node.is_none() && !has_own_row(row.id));

        let is_deleted = row.sealed.is_empty();
        if applies && !is_deleted {
            users.push(row.clone());
        }
    }
    users
}

impl View<'_> {
    /// Returns the cluster's users, ordered by ID. Skips deleted users, and the outdated rows of
    /// nodes that missed an update.
    ///
    /// # Errors
    /// Fails if the database can't be read.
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

    /// Reads every row in the `users` table, including per-node rows and deleted users.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn user_rows(&self) -> Result<Vec<UserRow>, Error> {
        let sql = format!("SELECT {COLUMNS} FROM users ORDER BY id, node");
        let rows = self.backend.query(&sql, &[])?.into_iter();
        rows.map(|row| user_from_columns(&mut row.into_columns())).collect()
    }

    /// Reads every row of the `users` table, and the two entries of the `blobs` table that
    /// `records` names. Uses a single query, so that the results are consistent with each other.
    ///
    /// # Errors
    /// Fails if the database can't be read.
    pub fn users_with(&self, records: [&str; 2]) -> Result<UserList, Error> {
        let sql = format!(
            "SELECT (SELECT value FROM blobs WHERE name = ?1), \
                    (SELECT value FROM blobs WHERE name = ?2), \
                    {COLUMNS} FROM users ORDER BY id, node"
        );

        // Every row starts with the same two blobs.
        let mut list = UserList::default();
        for row in self.backend.query(&sql, &records.map(Value::from))? {
            let mut columns = row.into_columns();
            list.records = [columns.read()?, columns.read()?];
            list.rows.push(user_from_columns(&mut columns)?);
        }
        Ok(list)
    }

    /// Returns whether the database has any users. Fails if it has keys, settings or blobs but no
    /// users: such a database would otherwise be initialized as a new cluster, making its keys
    /// unusable.
    pub(super) fn has_users(&self) -> Result<bool, Error> {
        match self.first(CONTENTS, &[])? {
            Some(HAS_USERS) => Ok(true),
            Some(DATA_WITHOUT_USERS) => Err(Error::NoUsers),
            _ => Ok(false),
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

    /// Reads a value from the `settings` table. Returns `None` if it isn't set.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn setting(&self, name: &str) -> Result<Option<String>, Error> {
        self.first("SELECT value FROM settings WHERE name = ?1", &[name.into()])
    }

    /// Reads a value from the `blobs` table. Callers are responsible for encrypting secret blobs.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn blob(&self, name: &str) -> Result<Option<Vec<u8>>, Error> {
        self.first("SELECT value FROM blobs WHERE name = ?1", &[name.into()])
    }

    /// Runs a single-column query and returns the first row's value, if any.
    pub(super) fn first<T: Column>(&self, sql: &str, values: &[Value]) -> Result<Option<T>, Error> {
        let Some(row) = self.backend.query(sql, values)?.into_iter().next() else {
            return Ok(None);
        };
        Ok(Some(row.only()?))
    }
}

impl Change<'_> {
    /// Writes a user's row, replacing an earlier one.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn put_user(&self, user: &UserRow) -> Result<(), Error> {
        self.needs_audit_event.set(true);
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

    /// Deletes a user's row for `node`, or the row that applies to all nodes if `node` is `None`.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn delete_user_row(&self, user: u16, node: Option<u8>) -> Result<(), Error> {
        let node = node.map_or(ALL_NODES, i64::from);
        let sql = "DELETE FROM users WHERE id = ?1 AND node = ?2";
        self.backend.execute(sql, &[user.into(), node.into()])
    }

    /// Inserts or replaces a value in the `blobs` table.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn set_blob(&self, name: &str, value: &[u8]) -> Result<(), Error> {
        let sql = "INSERT INTO blobs (name, value) VALUES (?1, ?2)
                   ON CONFLICT (name) DO UPDATE SET value = excluded.value";
        self.backend.execute(sql, &[name.into(), value.into()])
    }

    /// Deletes a blob, if it exists.
    pub(crate) fn delete_blob(&self, name: &str) -> Result<(), Error> {
        self.backend.execute("DELETE FROM blobs WHERE name = ?1", &[name.into()])
    }

    /// Sets a user's failed login count on all nodes.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn set_login_failures(&self, user: u16, failures: u32) -> Result<(), Error> {
        let sql = "UPDATE users SET login_failures = ?2 WHERE id = ?1";
        self.backend.execute(sql, &[user.into(), failures.into()])
    }

    /// Stores the encrypted public key that verifies a user's quorum approvals. The change applies
    /// to all nodes.
    ///
    /// # Errors
    /// Fails if the database can't be written.
    pub fn set_quorum_key(&self, user: u16, sealed: &[u8]) -> Result<(), Error> {
        let sql = "UPDATE users SET quorum_key = ?2 WHERE id = ?1";
        self.backend.execute(sql, &[user.into(), sealed.into()])
    }

    /// Inserts or replaces a value in the `settings` table.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn set_setting(&self, name: &str, value: &str) -> Result<(), Error> {
        let sql = "INSERT INTO settings (name, value) VALUES (?1, ?2)
                   ON CONFLICT (name) DO UPDATE SET value = excluded.value";
        self.backend.execute(sql, &[name.into(), value.into()])
    }
}
