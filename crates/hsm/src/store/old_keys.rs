//! Reads, copies and migrates `keys` tables in storage format 1. Such a table keeps its old columns
//! until the first login migrates it.

use super::format::HAS_OLD_KEYS;
use super::schema::{self, FORMAT, KEYS, UPGRADING};
use super::value::{Columns, Row};
use super::{Change, Error, KeyRow, Store, View, keys, unless_damaged};
use crate::types::{Booleans, Class, Handle, Key, KeyId, KeyType, Label};

/// The columns that only format 1 has.
const OLD_COLUMNS: &str = "m_value, booleans, value_length, modulus_bits, public_exponent";

impl Store {
    /// Checks that the keys have been migrated, which is required before copying them to
    /// PostgreSQL.
    ///
    /// # Errors
    /// [`Error::Database`] if the keys are still in format 1.
    pub fn check_upgraded(&self) -> Result<(), Error> {
        if self.backend.is_upgrading()? {
            let reason = "its keys have an older format. Copy it to a directory, log in there \
                          once, and copy that one";
            return Err(Error::Database(String::from(reason)));
        }
        Ok(())
    }

    /// Begins the transaction that migrates format 1 keys. Returns `None` if there are none.
    pub(crate) fn begin_upgrade(&mut self) -> Result<Option<Change<'_>>, Error> {
        let watched = self.watch();
        let is_needed = self.backend.begin_upgrade()?;
        if !is_needed {
            return Ok(None);
        }
        Ok(Some(Change::new(&*self.backend, watched)))
    }
}

impl Change<'_> {
    /// Recreates the `keys` table with `source`'s format 1 schema, and returns the column list.
    pub(super) fn create_old_keys_table(&self, source: &View<'_>) -> Result<String, Error> {
        self.backend.execute("DROP TABLE keys", &[])?;

        let sql = "SELECT sql FROM sqlite_schema
                   WHERE tbl_name = 'keys' AND type IN ('table', 'index') AND sql IS NOT NULL
                   ORDER BY rowid";
        for row in source.backend.query(sql, &[])? {
            self.backend.execute(&row.only::<String>()?, &[])?;
        }
        self.backend.execute(&format!("PRAGMA user_version = {UPGRADING}"), &[])?;

        let sql = "SELECT group_concat(name, ', ') FROM pragma_table_info('keys')";
        source.first(sql, &[])?.ok_or(Error::Record)
    }

    /// Renames the format 1 `keys` table and creates one in the current format. Returns the old
    /// keys' handles.
    pub(crate) fn replace_keys_table(&self) -> Result<Vec<i64>, Error> {
        // A database marked as format 1 may already have a current `keys` table, because some
        // development versions of kmu wrote that combination. There is nothing to migrate then.
        let old_column_count: Option<u8> = self.read().first(HAS_OLD_KEYS, &[])?;
        if old_column_count == Some(0) {
            return Ok(Vec::new());
        }
        // Don't use an index: a damaged one may lack some keys.
        let handles = self.backend.query("SELECT handle FROM keys NOT INDEXED", &[])?;

        // The old table becomes `damaged_keys`, because only damaged keys remain in it in the end.
        let make_room = "DROP INDEX IF EXISTS keys_by_serial; DROP INDEX IF EXISTS keys_by_label;
                         DROP INDEX IF EXISTS keys_by_id; ALTER TABLE keys RENAME TO damaged_keys";
        for statement in schema::statements(make_room).chain(schema::statements(KEYS)) {
            self.backend.execute(statement, &[])?;
        }
        handles.into_iter().map(Row::only).collect()
    }

    /// Reads a format 1 key and its encrypted key material. Returns `None` if the row is damaged.
    pub(crate) fn old_key(&self, handle: i64) -> Result<Option<(Key, Vec<u8>)>, Error> {
        let sql =
            format!("SELECT {}, {OLD_COLUMNS} FROM damaged_keys WHERE handle = ?1", keys::COLUMNS);
        let rows = unless_damaged(self.backend.query(&sql, &[handle.into()]))?;
        Ok(rows.into_iter().flatten().find_map(|row| old_key(&mut row.into_columns())))
    }

    /// Copies a key that can't be migrated from the old table to the new `keys` table as it is. The
    /// key is then reported as damaged instead of disappearing.
    pub(crate) fn keep_damaged_key(&self, handle: i64) -> Result<(), Error> {
        let columns = keys::COLUMNS.replace(" id,", " CAST(id AS BLOB),");
        let sql = format!(
            "INSERT INTO keys ({}) SELECT {columns} FROM damaged_keys WHERE handle = ?1",
            keys::COLUMNS
        );
        self.backend.execute(&sql, &[handle.into()])
    }

    /// The names and values of the blobs that hold the identity keys in format 1.
    pub(crate) fn old_identities(&self) -> Result<Vec<(String, Vec<u8>)>, Error> {
        let sql =
            "SELECT name, value FROM blobs WHERE name LIKE '%_key' OR name = 'cluster_key_pair'";

        let mut identities = Vec::new();
        for row in self.backend.query(sql, &[])? {
            let mut columns = row.into_columns();
            identities.push((columns.read()?, columns.read()?));
        }
        Ok(identities)
    }

    /// Marks the migration as complete. Damaged format 1 rows are kept for possible repair until
    /// their keys are deleted.
    pub(crate) fn end_upgrade(&self, damaged: &[i64]) -> Result<(), Error> {
        if damaged.is_empty() {
            self.backend.execute("DROP TABLE IF EXISTS damaged_keys", &[])?;
        } else {
            self.retain_old_rows(damaged)?;
        }
        self.backend.execute(&format!("PRAGMA user_version = {FORMAT}"), &[])
    }

    /// Keeps only the format 1 rows of the `damaged` keys, each until its key is deleted.
    fn retain_old_rows(&self, damaged: &[i64]) -> Result<(), Error> {
        // So far, `damaged_keys` is the whole format 1 table.
        let handles = damaged.iter().map(i64::to_string).collect::<Vec<_>>().join(", ");
        let sql = format!("DELETE FROM damaged_keys WHERE handle NOT IN ({handles})");
        self.backend.execute(&sql, &[])?;

        let sql = "CREATE TRIGGER delete_damaged_key AFTER DELETE ON keys
                       BEGIN DELETE FROM damaged_keys WHERE handle = old.handle; END";
        self.backend.execute(sql, &[])
    }
}

/// Decodes a format 1 row: `keys::COLUMNS`, followed by `OLD_COLUMNS`.
///
/// Returns the key's attributes and its encrypted material, or `None` if the row is damaged.
fn old_key(columns: &mut Columns) -> Option<(Key, Vec<u8>)> {
    let KeyRow { index, sealed } = keys::key_from_columns(columns).ok()?;
    // Each `read` takes the next column, so the order of these fields matters.
    let key = Key {
        handle: Handle(index.handle),
        class: Class::from_number(index.class)?,
        key_type: KeyType::from_number(index.key_type)?,
        label: Label::new(&index.label).ok()?,
        id: KeyId::new(&index.id).ok()?,
        owner: index.owner,
        shared_with: index.shared_with,
        m_value: columns.read().ok()?,
        token: true,
        booleans: Booleans::from_bits(columns.read().ok()?),
        value_length: columns.read().ok()?,
        modulus_bits: columns.read().ok()?,
        public_exponent: columns.read().ok()?,
        check_value: index.check_value.try_into().ok()?,
        modulus: index.modulus,
        created: index.created,
        others: Vec::new(),
    };
    Some((key, sealed))
}
