//! The table definitions and the format version.

/// The version number of the storage format that kmu writes. Later releases must still be able to
/// open databases in this format.
pub const FORMAT: i64 = 2;

/// Marks a partial migration from format 1 to 2: the keys stay in format 1 until the first login
/// re-encrypts them. Because this number is taken, the next format must be 4.
pub const UPGRADING: i64 = 3;

const _: () = assert!(FORMAT != UPGRADING);

/// The tables for cluster-wide data.
pub const TABLES: &str = "
CREATE TABLE settings (
    name  TEXT PRIMARY KEY,
    value TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE blobs (
    name  TEXT PRIMARY KEY,
    value BLOB NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE tokens (
    id        INTEGER PRIMARY KEY,
    record    BLOB NOT NULL,
    approvals BLOB NOT NULL
) STRICT;
";

/// The `keys` table. Only the searchable columns are unencrypted; `sealed` holds the whole key.
///
/// The `keys_by_id` index leaves out the many keys that have no ID, so storing such a key writes
/// one page fewer. In older databases, the index covers all keys.
pub const KEYS: &str = "
CREATE TABLE keys (
    handle      INTEGER PRIMARY KEY,
    serial      INTEGER NOT NULL,
    class       INTEGER NOT NULL,
    key_type    INTEGER NOT NULL,
    label       TEXT    NOT NULL,
    id          BLOB    NOT NULL,
    owner       INTEGER NOT NULL,
    shared_with TEXT    NOT NULL,
    check_value BLOB    NOT NULL,
    modulus     BLOB    NOT NULL,
    created     INTEGER NOT NULL,
    sealed      BLOB    NOT NULL
) STRICT;

CREATE INDEX keys_by_serial ON keys (serial);
CREATE INDEX keys_by_label  ON keys (label);
CREATE INDEX keys_by_id     ON keys (id) WHERE length(id) > 0;
";

/// The `users` table. A row with node -1 applies to every node that has no row of its own.
pub const USERS: &str = "
CREATE TABLE users (
    id             INTEGER NOT NULL,
    node           INTEGER NOT NULL,
    name           TEXT    NOT NULL,
    user_type      INTEGER NOT NULL,
    login_failures INTEGER NOT NULL,
    memory         INTEGER NOT NULL,
    passes         INTEGER NOT NULL,
    salt           BLOB    NOT NULL,
    sealed         BLOB    NOT NULL,
    quorum_key     BLOB,
    second_factor  INTEGER NOT NULL,
    PRIMARY KEY (id, node)
) STRICT, WITHOUT ROWID;
";

/// Splits an SQL script into statements.
pub fn statements(text: &str) -> impl Iterator<Item = &str> {
    text.split(';').map(str::trim).filter(|statement| !statement.is_empty())
}
