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
pub const GROUP: &str = "owner, shared_with, class, key_type";

/// The SQL expression for the indexed part of a modulus: its first 8 bytes.
pub fn modulus_prefix(modulus: &str) -> String {
    format!("substr({modulus}, 1, 8)")
}

/// Returns SQL that creates the indexes and the `key_groups` table. Each backend adds its own
/// triggers, because their syntax differs.
///
/// `class` is the last column of `keys_by_group`, so the public and private key of a pair are
/// adjacent, and storing a pair writes one index page instead of two. In exchange, a search for
/// private keys has to skip over the public keys' entries, and vice versa.
pub fn create() -> String {
    let prefix = modulus_prefix("modulus");
    format!(
        "CREATE INDEX IF NOT EXISTS keys_by_group ON keys (owner, shared_with, key_type, serial, class);
         CREATE INDEX IF NOT EXISTS keys_by_check_value ON keys (check_value);
         CREATE INDEX IF NOT EXISTS keys_by_modulus ON keys ({prefix}) WHERE length(modulus) > 0;
         DROP TABLE IF EXISTS key_groups;
         CREATE TABLE key_groups (
             owner       INTEGER NOT NULL,
             shared_with TEXT    NOT NULL,
             class       INTEGER NOT NULL,
             key_type    INTEGER NOT NULL,
             size        INTEGER NOT NULL,
             PRIMARY KEY ({GROUP})
         ) STRICT, WITHOUT ROWID;
         {};",
        count_all()
    )
}

/// SQL that populates an empty `key_groups` table from `keys`.
pub fn count_all() -> String {
    format!("INSERT INTO key_groups SELECT {GROUP}, count(*) FROM keys GROUP BY {GROUP}")
}

/// Returns trigger SQL that increments the `key_groups` count for the inserted or updated key,
/// `new`.
pub fn increment_group_size() -> String {
    format!(
        "INSERT INTO key_groups VALUES (new.owner, new.shared_with, new.class, new.key_type, 1)
         ON CONFLICT ({GROUP}) DO UPDATE SET size = key_groups.size + 1;"
    )
}

/// Returns trigger SQL that subtracts a deleted or updated key (the trigger's `old` row) from its
/// group's size in `key_groups`. A group that becomes empty is deleted.
pub fn decrement_group_size() -> String {
    let group = format!("({GROUP}) = (old.owner, old.shared_with, old.class, old.key_type)");
    format!(
        "UPDATE key_groups SET size = size - 1 WHERE {group};
         DELETE FROM key_groups WHERE {group} AND size = 0;"
    )
}
