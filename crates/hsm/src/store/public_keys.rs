//! Unencrypted copies of public keys, stored as blobs that are named after the key's handle.

use super::key_search::Take;
use super::keys::{COLUMNS, key_from_columns};
use super::value::Row;
use super::{Change, Error, KeyFilter, KeyRow, KeySearch, View};

/// The name prefix of the blobs that hold unencrypted public keys. The key's handle follows it.
const PREFIX: &str = "public key ";

/// The name of the setting that records that existing public keys have been given unencrypted
/// copies. This is a one-time migration for keys that an older kmu created.
const MIGRATED: &str = "public keys copied";

impl View<'_> {
    /// Returns whether the one-time migration of public keys is done. It stores an unencrypted copy
    /// of each existing public key with `CKA_PRIVATE` false, so that sessions can read it without a
    /// login.
    pub(crate) fn has_migrated_public_keys(&self) -> Result<bool, Error> {
        Ok(self.setting(MIGRATED)?.is_some())
    }

    /// Returns the row of the public key `handle` and the key's unencrypted copy. Returns `None` if
    /// either is missing or the row is damaged.
    pub(crate) fn key_with_copy(&self, handle: u64) -> Result<Option<(KeyRow, Vec<u8>)>, Error> {
        let sql =
            format!("SELECT value, {COLUMNS} FROM keys, blobs WHERE handle = ?1 AND name = ?2");
        let values = [handle.into(), name(handle).as_str().into()];
        Ok(self.backend.query(&sql, &values)?.into_iter().find_map(row_with_copy))
    }

    /// Searches for public keys, and returns each key's row and unencrypted copy. Skips damaged
    /// rows and keys that have no copy.
    pub(crate) fn keys_with_copies(
        &self,
        search: &KeySearch,
    ) -> Result<Vec<(KeyRow, Vec<u8>)>, Error> {
        let columns =
            format!("(SELECT value FROM blobs WHERE name = '{PREFIX}' || handle), {COLUMNS}");
        let rows = self.select(&columns, search, Take::Unordered)?;
        Ok(rows.into_iter().filter_map(row_with_copy).collect())
    }

    /// Returns all keys of `class`, skipping rows that can't be decoded.
    pub(crate) fn readable_keys(&self, class: u8) -> Result<Vec<KeyRow>, Error> {
        let filter = KeyFilter { class: Some(class.into()), ..KeyFilter::default() };
        let rows = self.select(COLUMNS, &KeySearch::from(&filter), Take::Unordered)?.into_iter();
        Ok(rows.filter_map(|row| key_from_columns(&mut row.into_columns()).ok()).collect())
    }

    /// Returns the unencrypted copies of public keys, as `(handle, copy)` pairs. This includes
    /// copies left over from deleted keys.
    pub(crate) fn copies(&self) -> Result<Vec<(u64, Vec<u8>)>, Error> {
        let sql = format!("SELECT name, value FROM blobs WHERE name LIKE '{PREFIX}%'");
        Ok(self.backend.query(&sql, &[])?.into_iter().filter_map(handle_with_copy).collect())
    }
}

impl Change<'_> {
    /// Records that the existing public keys now have unencrypted copies, so that the migration
    /// doesn't run again. See `has_migrated_public_keys`.
    pub(crate) fn mark_public_keys_migrated(&self) -> Result<(), Error> {
        self.set_setting(MIGRATED, "1")
    }

    /// Stores `copy`, the unencrypted form of the public key `handle`, replacing any previous one.
    pub(crate) fn set_copy(&self, handle: u64, copy: &[u8]) -> Result<(), Error> {
        self.set_blob(&name(handle), copy)
    }

    /// Deletes the unencrypted copy of the public key `handle`, if there is one.
    pub(crate) fn delete_copy(&self, handle: u64) -> Result<(), Error> {
        self.delete_blob(&name(handle))
    }
}

fn name(handle: u64) -> String {
    format!("{PREFIX}{handle}")
}

/// Splits a query result into a public key's row and its unencrypted copy. Returns `None` if the
/// copy is missing or the row is damaged, so that one bad row doesn't fail a search.
fn row_with_copy(row: Row) -> Option<(KeyRow, Vec<u8>)> {
    let mut columns = row.into_columns();
    let copy = columns.read().ok()?;
    Some((key_from_columns(&mut columns).ok()?, copy))
}

/// Decodes a blob's name and value into a key's handle and its unencrypted copy.
fn handle_with_copy(row: Row) -> Option<(u64, Vec<u8>)> {
    let mut columns = row.into_columns();
    let name: String = columns.read().ok()?;
    let handle = name.strip_prefix(PREFIX)?.parse().ok()?;
    Some((handle, columns.read().ok()?))
}
