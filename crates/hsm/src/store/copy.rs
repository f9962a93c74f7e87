//! Copies a cluster's state to another location, between any two backends.

use super::value::Row;
use super::{Change, Endpoint, Error, Store, keys, users};

impl Store {
    /// Copies one snapshot of the cluster into the empty store `target`. A writable local source is
    /// locked throughout, so that no other process can migrate its keys meanwhile.
    ///
    /// # Errors
    /// [`Error::NotEmpty`] if `target` already holds a cluster, and any error from
    /// [`Store::check_upgraded`] if `target` is in PostgreSQL. The rows are copied in one
    /// transaction, so the copy is never partial.
    pub fn copy_to(&mut self, target: &mut Self) -> Result<(), Error> {
        let needs_lock = self.is_writable() && matches!(self.endpoint, Endpoint::Sqlite(_));
        if needs_lock {
            // This transaction writes nothing, and serves only to hold the lock.
            self.backend.begin()?;
            let outcome = self.copy_tables(target);
            self.backend.roll_back();
            outcome?;
        } else {
            self.copy_tables(target)?;
        }

        if target.backend.is_upgrading()? {
            // The copy replaced the `keys` table with an old-format one. Reconnect, because the
            // connection still assumes that the search indexes exist.
            target.backend = target.endpoint.connect()?;
        }

        target.mark_set_up();
        target.sync()
    }

    /// Copies all rows except the audit log into `target`, in one transaction.
    fn copy_tables(&self, target: &mut Self) -> Result<(), Error> {
        // Only SQLite can hold keys that are still in format 1.
        if !matches!(target.endpoint, Endpoint::Sqlite(_)) {
            self.check_upgraded()?;
        }
        let change = target.change()?;
        if change.read().has_users()? {
            return Err(Error::NotEmpty);
        }

        // Keys that haven't been migrated yet are copied with their format 1 columns.
        let key_columns = if self.backend.is_upgrading()? {
            change.create_old_keys_table(&self.read())?
        } else {
            keys::COLUMNS.to_owned()
        };
        let tables = tables_to_copy(&key_columns);
        let queries = tables.map(|(table, columns)| format!("SELECT {columns} FROM {table}"));

        let bulk_load = change.backend.around_bulk_load();
        if let Some(bulk_load) = &bulk_load {
            change.backend.execute(&bulk_load.before, &[])?;
        }

        let contents = self.backend.query_together(&queries)?;
        for ((table, columns), rows) in tables.into_iter().zip(contents) {
            insert_rows(&change, table, columns, rows)?;
        }

        if let Some(bulk_load) = &bulk_load {
            change.backend.execute(&bulk_load.after, &[])?;
        }
        change.commit()
    }
}

/// The tables to copy, with their columns. The audit log isn't copied.
fn tables_to_copy(key_columns: &str) -> [(&str, &str); 5] {
    [
        ("settings", "name, value"),
        ("blobs", "name, value"),
        ("users", users::COLUMNS),
        ("keys", key_columns),
        ("tokens", "id, record, approvals"),
    ]
}

/// Inserts `rows` into `table`. `columns` is a comma-separated list of names.
fn insert_rows(
    change: &Change<'_>,
    table: &str,
    columns: &str,
    rows: Vec<Row>,
) -> Result<(), Error> {
    let count = columns.split(',').count();
    let placeholders: Vec<_> = (1..=count).map(|number| format!("?{number}")).collect();
    let sql = format!("INSERT INTO {table} ({columns}) VALUES ({})", placeholders.join(", "));

    for Row(values) in rows {
        change.backend.execute(&sql, &values)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::value::Value;

    /// Also checks that the target must be empty.
    #[test]
    fn copying_a_store_preserves_its_contents() {
        let (mut source, mut target) = (Store::in_memory().unwrap(), Store::in_memory().unwrap());
        let change = source.change().unwrap();
        change.set_setting("name", "value").unwrap();
        change.insert_token(b"record", b"approvals").unwrap();
        let sql = format!(
            "INSERT INTO users ({}) VALUES (?1, -1, 'a', 1, 0, 8, 1, ?2, ?2, ?3, 0)",
            users::COLUMNS
        );
        let values = [Value::Integer(7), Value::Blob(vec![1, 2]), Value::Null];
        change.backend.execute(&sql, &values).unwrap();
        change.commit().unwrap();
        source.copy_to(&mut target).unwrap();
        assert_eq!(target.read().user_rows().unwrap(), source.read().user_rows().unwrap());
        assert_eq!(target.read().tokens().unwrap(), source.read().tokens().unwrap());
        assert_eq!(target.read().setting("name").unwrap(), Some("value".to_owned()));
        assert!(matches!(source.copy_to(&mut target), Err(Error::NotEmpty)));
    }
}
