//! Reads and writes the `keys` table.

use super::value::{Columns, Row, Value};
use super::{Change, Error, View};

/// A row in the `keys` table: the searchable columns plus the encrypted record.
#[derive(Clone, PartialEq, Eq)]
pub struct KeyRow {
    /// The columns that can be read without the cluster key.
    pub index: KeyIndex,
    /// The complete key record, encrypted under the cluster key.
    pub sealed: Vec<u8>,
}

/// A key's unencrypted, searchable columns. The encrypted record holds the same values, so
/// comparing the two reveals tampering.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyIndex {
    /// The key handle, which is the table's primary key.
    pub handle: u64,
    /// The key's position in the order of listings and search results. It is derived from `handle`
    /// by `Handle::serial`.
    pub serial: u64,
    /// The PKCS#11 object class, such as 4 for `CKO_SECRET_KEY`.
    pub class: u8,
    /// The key type number, such as 31 for `CKK_AES`.
    pub key_type: u8,
    /// `CKA_LABEL`, which needn't be unique.
    pub label: String,
    /// `CKA_ID`, which may be empty.
    pub id: Vec<u8>,
    /// The owner's user ID.
    pub owner: u16,
    /// The IDs of the users with whom the key is shared.
    pub shared_with: Vec<u16>,
    /// A MAC of the key check value (KCV). Computing the MAC requires the cluster key.
    pub check_value: Vec<u8>,
    /// The RSA modulus, DSA prime, EC point or ML-DSA public key. Empty for a secret key.
    pub modulus: Vec<u8>,
    /// The time of creation, in milliseconds since 1970.
    pub created: u64,
}

pub(super) const COLUMNS: &str = "handle, serial, class, key_type, label, id, owner, shared_with, \
     check_value, modulus, created, sealed";

/// Encodes user IDs as `,4,5,`, so that a substring search for `,4,` finds user 4.
fn encode_user_ids(users: &[u16]) -> String {
    users.iter().fold(String::from(","), |list, user| format!("{list}{user},"))
}

/// Decodes a list of user IDs such as `,4,5,`.
///
/// A malformed list gets the nonexistent user 0 appended. It then differs from the list in the
/// key's encrypted record, so the key is reported as damaged.
pub(super) fn decode_user_ids(list: &str) -> Vec<u16> {
    let mut users = list.split(',').filter_map(|user| user.parse().ok()).collect::<Vec<_>>();
    if encode_user_ids(&users) != list {
        users.push(0);
    }
    users
}

pub(super) fn key_from_columns(columns: &mut Columns) -> Result<KeyRow, Error> {
    let index = KeyIndex {
        handle: columns.read()?,
        serial: columns.read()?,
        class: columns.read()?,
        key_type: columns.read()?,
        label: columns.read()?,
        id: columns.read()?,
        owner: columns.read()?,
        shared_with: decode_user_ids(&columns.read::<String>()?),
        check_value: columns.read()?,
        modulus: columns.read()?,
        created: columns.read()?,
    };
    Ok(KeyRow { index, sealed: columns.read()? })
}

fn key_to_columns(KeyRow { index, sealed }: &KeyRow) -> [Value; 12] {
    [
        index.handle.into(),
        index.serial.into(),
        index.class.into(),
        index.key_type.into(),
        index.label.as_str().into(),
        index.id.as_slice().into(),
        index.owner.into(),
        Value::Text(encode_user_ids(&index.shared_with)),
        index.check_value.as_slice().into(),
        index.modulus.as_slice().into(),
        index.created.into(),
        sealed.as_slice().into(),
    ]
}

impl View<'_> {
    /// Looks up a key by handle, without decrypting it.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn key(&self, handle: u64) -> Result<Option<KeyRow>, Error> {
        let sql = format!("SELECT {COLUMNS} FROM keys WHERE handle = ?1");
        let rows = self.backend.query(&sql, &[handle.into()])?;
        let Some(row) = rows.into_iter().next() else { return Ok(None) };
        Ok(Some(key_from_columns(&mut row.into_columns())?))
    }

    /// Reads only a key's owner, which works even if its other columns are damaged.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn key_owner(&self, handle: u64) -> Result<Option<i64>, Error> {
        self.first("SELECT owner FROM keys WHERE handle = ?1", &[handle.into()])
    }

    /// The highest serial number of all keys, or 0 if there are none.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn highest_serial(&self) -> Result<u64, Error> {
        Ok(self.first("SELECT coalesce(max(serial), 0) FROM keys", &[])?.unwrap_or(0))
    }

    /// The handles of the keys whose serial number is below `serial`.
    pub(crate) fn keys_before(&self, serial: u64) -> Result<Vec<u64>, Error> {
        let sql = "SELECT handle FROM keys WHERE serial < ?1";
        self.backend.query(sql, &[serial.into()])?.into_iter().map(Row::only).collect()
    }
}

impl Change<'_> {
    /// Inserts a key. Its handle must not be in use.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn insert_key(&self, key: &KeyRow) -> Result<(), Error> {
        self.insert_keys(std::slice::from_ref(key))
    }

    /// Inserts `keys`, two per SQL statement. SQLite journals the affected pages for each statement
    /// that fires a trigger, so a key pair then pays that cost once instead of twice.
    pub(crate) fn insert_keys(&self, keys: &[KeyRow]) -> Result<(), Error> {
        const FIRST_ROW: &str = "(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)";
        const SECOND_ROW: &str = "(?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21, ?22, ?23, ?24)";

        for batch in keys.chunks(2) {
            self.needs_audit_event.set(true);
            let sql = if batch.len() == 2 {
                format!("INSERT INTO keys ({COLUMNS}) VALUES {FIRST_ROW}, {SECOND_ROW}")
            } else {
                format!("INSERT INTO keys ({COLUMNS}) VALUES {FIRST_ROW}")
            };
            let values: Vec<_> = batch.iter().flat_map(key_to_columns).collect();
            self.backend.execute(&sql, &values)?;
        }
        Ok(())
    }

    /// Deletes a key, if it exists.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn delete_key(&self, handle: u64) -> Result<(), Error> {
        self.needs_audit_event.set(true);
        self.backend.execute("DELETE FROM keys WHERE handle = ?1", &[handle.into()])
    }
}
