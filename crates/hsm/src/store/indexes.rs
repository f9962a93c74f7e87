//! Indexes that keep key searches and counts fast, however many keys are stored.
//!
//! Keys with the same class, type, owner and sharing list form a *group*. These columns have few
//! distinct values, so there are few groups. Triggers keep the size of each group in the table
//! `key_groups`. A count adds up the matching groups, and a search reads only their keys, through
//! the index `keys_by_group`. Queries by ID, modulus, check value or label don't use the groups.
//!
//! None of this is part of the storage format. Older versions of kmu don't use the indexes, but
//! their writes fire the triggers, too. A backend adds the indexes when it opens a database for
//! writing; without them, queries scan the keys and return the same results.

/// The columns by which keys are grouped and counted in the `key_groups` table.
const GROUP: &str = "owner, shared_with, class, key_type";

/// The SQL expression for the indexed part of a modulus: its first 8 bytes.
pub fn modulus_prefix(modulus: &str) -> String {
    format!("substr({modulus}, 1, 8)")
}

/// Turns a `shared_with` column into the SQL expression under which a backend indexes it.
pub type SharingKey = fn(&str) -> String;

/// The column definitions of the `key_groups` table. Each backend makes [`group_key`] unique.
pub const GROUP_COLUMNS: &str = "
    owner       INTEGER NOT NULL,
    shared_with TEXT    NOT NULL,
    class       INTEGER NOT NULL,
    key_type    INTEGER NOT NULL,
    size        INTEGER NOT NULL";

/// The indexed expressions that identify a group. `row` qualifies the columns, as in `old.`.
pub fn group_key(row: &str, sharing: SharingKey) -> String {
    format!("{row}owner, {}, {row}class, {row}key_type", sharing(&format!("{row}shared_with")))
}

/// The SQL expression under which PostgreSQL indexes a sharing list. A list of hundreds of users is
/// too long for an index entry.
pub fn sharing_digest(column: &str) -> String {
    format!("sha256(CAST({column} AS BYTEA))")
}

/// Returns SQL that creates the indexes on `keys`. Each backend adds the `key_groups` table and its
/// triggers, because their syntax differs.
///
/// `class` is the last column of `keys_by_group`, so the public and private key of a pair are
/// adjacent, and storing a pair writes one index page instead of two. In exchange, a search for
/// private keys has to skip over the public keys' entries, and vice versa.
pub fn create(sharing: SharingKey) -> String {
    let sharing = sharing("shared_with");
    let prefix = modulus_prefix("modulus");
    format!(
        "CREATE INDEX IF NOT EXISTS keys_by_group \
             ON keys (owner, {sharing}, key_type, serial, class);
         CREATE INDEX IF NOT EXISTS keys_by_check_value ON keys (check_value);
         CREATE INDEX IF NOT EXISTS keys_by_modulus ON keys ({prefix}) WHERE length(modulus) > 0;"
    )
}

/// SQL that populates an empty `key_groups` table from `keys`.
pub fn count_all() -> String {
    format!("INSERT INTO key_groups SELECT {GROUP}, count(*) FROM keys GROUP BY {GROUP}")
}

/// Returns trigger SQL that increments the `key_groups` count for the inserted or updated key,
/// `new`.
pub fn increment_group_size(sharing: SharingKey) -> String {
    let group = group_key("", sharing);
    format!(
        "INSERT INTO key_groups VALUES (new.owner, new.shared_with, new.class, new.key_type, 1)
         ON CONFLICT ({group}) DO UPDATE SET size = key_groups.size + 1;"
    )
}

/// Returns trigger SQL that subtracts a deleted or updated key (the trigger's `old` row) from its
/// group's size in `key_groups`. A group that becomes empty is deleted.
pub fn decrement_group_size(sharing: SharingKey) -> String {
    let group = format!("({}) = ({})", group_key("", sharing), group_key("old.", sharing));
    format!(
        "UPDATE key_groups SET size = size - 1 WHERE {group};
         DELETE FROM key_groups WHERE {group} AND size = 0;"
    )
}
