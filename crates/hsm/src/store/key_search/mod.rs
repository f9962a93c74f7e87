//! Searches and counts keys.
//!
//! A search by ID, modulus, check value or label usually reads only the keys with that value. Any
//! other search first finds the matching [groups](super::indexes) (sets of keys with the same
//! class, type, owner and sharing), and then reads only the keys in them.

use super::indexes::{modulus_prefix, sharing_digest};
use super::keys::{COLUMNS, decode_user_ids, key_from_columns};
use super::value::{Row, Value};
use super::{Error, KeyRow, View};

/// Search criteria. A field that is `None` matches every key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyFilter {
    /// `(user, class)`: matches keys that `user` owns or that are shared with `user`, plus all keys
    /// of `class`.
    pub visible_to: Option<(u16, u8)>,
    /// The PKCS#11 object class, such as 4 for `CKO_SECRET_KEY`.
    pub class: Option<u32>,
    /// The key type number, such as 31 for `CKK_AES`.
    pub key_type: Option<u32>,
    /// Matches keys with exactly this label. The comparison is case-sensitive.
    pub label: Option<String>,
    /// Matches keys with exactly this `CKA_ID`.
    pub id: Option<Vec<u8>>,
    /// The key must be shared with all of these users.
    pub shared_with: Vec<u16>,
    /// The modulus, without leading zero bytes.
    pub modulus: Option<Vec<u8>>,
    /// The MAC of the key check value, as stored in `KeyIndex`.
    pub check_value: Option<Vec<u8>>,
}

/// A [`KeyFilter`] plus criteria that aren't part of the public API.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeySearch {
    pub filter: KeyFilter,
    /// More conditions of the same form as [`KeyFilter::visible_to`], for finding keys that several
    /// users can see. A key must satisfy all of them.
    pub also_visible_to: Vec<(u16, u8)>,
    /// The numeric codes of the key types to exclude.
    pub hidden_types: Vec<u8>,
    pub owner: Option<u16>,
}

/// The users who have access to a key.
pub(crate) struct KeyUsers {
    pub handle: u64,
    pub owner: u16,
    pub shared_with: Vec<u16>,
}

/// Which of the matching keys a query returns.
#[derive(Clone, Copy)]
pub(super) enum Take {
    /// Return all matches, in any order.
    Unordered,
    /// Return all matches, in ascending order of `KeyIndex::serial`.
    All,
    Oldest(usize),
    Newest(usize),
}

/// The `WHERE` clause of a search.
struct Condition {
    sql: String,
    values: Vec<Value>,
    /// Whether the clause refers only to the `GROUP` columns, and so matches whole groups of keys.
    selects_groups: bool,
}

impl From<&KeyFilter> for KeySearch {
    fn from(filter: &KeyFilter) -> Self {
        Self { filter: filter.clone(), ..Self::default() }
    }
}

impl KeySearch {
    /// Builds the search's `WHERE` clause and the values of its parameters.
    fn condition(&self) -> Condition {
        let mut terms = self.group_terms();
        let mut values = Vec::new();
        for (column, value) in self.exact_matches() {
            let parameter = values.len() + 1;
            if parameter == 1 {
                terms.push(indexed_term(column, &value));
            } else {
                // Wrapping a comparison in `IS TRUE` keeps SQLite and PostgreSQL from using that
                // column's index, so they use that of the first, most selective column.
                terms.push(format!("({column} = ?{parameter}) IS TRUE"));
            }
            values.push(value);
        }

        // Without exact matches, the clause refers only to the columns that define key groups.
        let selects_groups = values.is_empty();
        Condition { sql: terms.join(" AND "), selects_groups, values }
    }

    /// Returns the columns that must have a given value, most selective first.
    fn exact_matches(&self) -> Vec<(&'static str, Value)> {
        let mut matches = Vec::new();
        if let Some(id) = &self.filter.id {
            matches.push(("id", Value::Blob(id.clone())));
        }
        if let Some(modulus) = &self.filter.modulus {
            matches.push(("modulus", Value::Blob(modulus.clone())));
        }
        if let Some(check_value) = &self.filter.check_value {
            matches.push(("check_value", Value::Blob(check_value.clone())));
        }
        if let Some(label) = &self.filter.label {
            matches.push(("label", Value::Text(label.clone())));
        }

        // The sort is stable, so columns of equal rank keep the order above.
        matches.sort_by_key(|(column, value)| selectivity_rank(column, value));
        matches
    }

    /// Returns the `WHERE` conditions on class, key type, owner and sharing. Their values are all
    /// numbers, so they are safe to inline in the SQL.
    fn group_terms(&self) -> Vec<String> {
        let filter = &self.filter;
        // Start with a term that is always true, so that the clause is never empty.
        let mut terms = vec![String::from("1 = 1")];

        if let Some(class) = filter.class {
            terms.push(format!("class = {class}"));
        }
        if let Some(key_type) = filter.key_type {
            terms.push(format!("key_type = {key_type}"));
        }

        for hidden_type in &self.hidden_types {
            terms.push(format!("key_type <> {hidden_type}"));
        }

        if let Some(owner) = self.owner {
            terms.push(format!("owner = {owner}"));
        }

        for &user in &filter.shared_with {
            terms.push(sharing_term(user));
        }

        // A user sees the keys that they own or share, and all keys of the public class.
        for &(user, class) in filter.visible_to.iter().chain(&self.also_visible_to) {
            terms.push(format!("(owner = {user} OR class = {class} OR {})", sharing_term(user)));
        }
        terms
    }
}

/// A condition that compares `column` with parameter 1, in the form that can use its index. The
/// modulus and ID indexes leave out empty values.
fn indexed_term(column: &str, value: &Value) -> String {
    match column {
        "modulus" if !value.is_empty() => {
            // The index covers only a prefix of the modulus.
            let stored_prefix = modulus_prefix("modulus");
            let wanted_prefix = modulus_prefix("?1");
            format!("length(modulus) > 0 AND {stored_prefix} = {wanted_prefix} AND modulus = ?1")
        }
        "id" if !value.is_empty() => String::from("length(id) > 0 AND id = ?1"),
        _ => format!("{column} = ?1"),
    }
}

/// Ranks a comparison of `column` with `value`. The lower the rank, the more its index helps.
fn selectivity_rank(column: &str, value: &Value) -> u8 {
    if !value.is_empty() {
        return 0;
    }

    // Empty values match many keys, so they go last. Among them the label goes first, because its
    // index includes empty values, unlike the ID and modulus indexes.
    if column == "label" { 1 } else { 2 }
}

/// A condition that matches the keys that are shared with `user`.
fn sharing_term(user: u16) -> String {
    format!("shared_with LIKE '%,{user},%'")
}

impl Take {
    /// The `ORDER BY` and `LIMIT` clauses, for sorting by the two given columns.
    fn clauses(self, [first, second]: [&str; 2]) -> String {
        let limit = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
        match self {
            Self::Unordered => String::new(),
            Self::All => format!("ORDER BY {first}, {second}"),
            Self::Oldest(count) => format!("ORDER BY {first}, {second} LIMIT {}", limit(count)),
            Self::Newest(count) => {
                format!("ORDER BY {first} DESC, {second} DESC LIMIT {}", limit(count))
            }
        }
    }
}

impl View<'_> {
    /// Counts all keys in this store, regardless of owner.
    ///
    /// # Errors
    /// Fails if the database can't be read.
    pub fn count_keys(&self) -> Result<u64, Error> {
        self.count_matches(&KeySearch::default())
    }

    /// Returns `(class, count)` for each key class that has keys.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn keys_by_class(&self) -> Result<Vec<(u8, u64)>, Error> {
        let sql = if self.backend.has_indexes() {
            "SELECT class, size FROM key_groups"
        } else {
            "SELECT class, count(*) FROM keys GROUP BY class"
        };

        let mut counts = std::collections::BTreeMap::<u8, u64>::new();
        for row in self.backend.query(sql, &[])? {
            let mut columns = row.into_columns();
            let class = columns.read()?;
            let group_size = columns.read()?;
            let count = counts.entry(class).or_default();
            *count = count.saturating_add(group_size);
        }
        Ok(counts.into_iter().collect())
    }

    /// The handles of the matching keys, ascending by serial number.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn find_keys(&self, filter: &KeyFilter) -> Result<Vec<u64>, Error> {
        self.find_matches(&filter.into(), None)
    }

    /// The handles, classes and labels of the newest matching keys, newest first.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn newest_keys(
        &self,
        filter: &KeyFilter,
        most: usize,
    ) -> Result<Vec<(u64, u8, String)>, Error> {
        let mut keys = Vec::new();
        for row in self.select("handle, class, label", &filter.into(), Take::Newest(most))? {
            let mut columns = row.into_columns();
            let handle = columns.read()?;
            let class = columns.read()?;
            let label = columns.read()?;
            keys.push((handle, class, label));
        }
        Ok(keys)
    }

    /// The handles of the matching keys in serial number order, truncated to `limit` if given.
    pub(crate) fn find_matches(
        &self,
        search: &KeySearch,
        limit: Option<usize>,
    ) -> Result<Vec<u64>, Error> {
        let rows = self.select("handle", search, limit.map_or(Take::All, Take::Oldest))?;
        rows.into_iter().map(Row::only).collect()
    }

    pub(crate) fn count_matches(&self, search: &KeySearch) -> Result<u64, Error> {
        let Condition { sql, values, selects_groups } = search.condition();
        let count = if selects_groups && self.backend.has_indexes() {
            "CAST(coalesce(sum(size), 0) AS BIGINT) FROM key_groups"
        } else {
            "count(*) FROM keys"
        };
        Ok(self.first(&format!("SELECT {count} WHERE {sql}"), &values)?.unwrap_or(0))
    }

    /// The rows of the matching keys, in any order.
    pub(crate) fn rows_of_keys(&self, search: &KeySearch) -> Result<Vec<KeyRow>, Error> {
        let rows = self.select(COLUMNS, search, Take::Unordered)?.into_iter();
        rows.map(|row| key_from_columns(&mut row.into_columns())).collect()
    }

    /// Returns the users of each matching key, in serial number order.
    pub(crate) fn users_of_keys(&self, search: &KeySearch) -> Result<Vec<KeyUsers>, Error> {
        let mut keys = Vec::new();
        for row in self.select("handle, owner, shared_with", search, Take::All)? {
            let mut columns = row.into_columns();
            keys.push(KeyUsers {
                handle: columns.read()?,
                owner: columns.read()?,
                shared_with: decode_user_ids(&columns.read::<String>()?),
            });
        }
        Ok(keys)
    }

    /// Returns `columns` for each key that matches `search`. It uses a single SQL statement, so a
    /// key whose owner or sharing changes during the search isn't skipped or returned twice.
    pub(super) fn select(
        &self,
        columns: &str,
        search: &KeySearch,
        take: Take,
    ) -> Result<Vec<Row>, Error> {
        let Condition { sql, values, selects_groups } = search.condition();
        let source = if selects_groups && self.backend.has_indexes() {
            self.keys_of_groups(&sql, take)
        } else {
            format!("keys WHERE {sql}")
        };

        let order = take.clauses(["serial", "handle"]);
        self.backend.query(&format!("SELECT {columns} FROM {source} {order}"), &values)
    }

    /// Returns a `FROM` clause that selects the keys of each group that satisfies `condition`. If
    /// `take` has a limit, it applies to each group, so that large groups aren't read to the end.
    fn keys_of_groups(&self, condition: &str, take: Take) -> String {
        let groups = format!(
            "(SELECT owner AS g_owner, shared_with AS g_shared_with, class AS g_class,
                  key_type AS g_key_type FROM key_groups WHERE {condition}) AS g"
        );
        let keys = if self.backend.has_lateral_joins() {
            postgres_keys_of_group(take)
        } else {
            sqlite_keys_of_group(take)
        };

        // SQLite doesn't reorder a `CROSS JOIN`, so it has to loop over the groups and look up the
        // keys of each.
        format!("{groups} CROSS JOIN {keys}")
    }
}

/// The right side of the join in [`View::keys_of_groups`], for PostgreSQL.
fn postgres_keys_of_group(take: Take) -> String {
    // To make PostgreSQL choose the `keys_by_group` index, always sort by `key_type`, and compare
    // that column with `BETWEEN`. With `=`, PostgreSQL would expect large groups, and scan the
    // table or `keys_by_serial` instead.
    let take = if matches!(take, Take::Unordered) { Take::All } else { take };
    let order = take.clauses(["key_type", "serial"]);

    let key_sharing = sharing_digest("shared_with");
    let group_sharing = sharing_digest("g_shared_with");
    format!(
        "LATERAL (SELECT * FROM keys
             WHERE owner = g_owner AND class = g_class AND {key_sharing} = {group_sharing}
                 AND key_type BETWEEN g_key_type AND g_key_type {order}) AS keys"
    )
}

/// The right side of the join in [`View::keys_of_groups`], for SQLite.
fn sqlite_keys_of_group(take: Take) -> String {
    let in_group = "owner = g_owner AND class = g_class \
                    AND shared_with = g_shared_with AND key_type = g_key_type";
    match take {
        Take::Unordered | Take::All => format!("keys ON {in_group}"),
        Take::Oldest(_) | Take::Newest(_) => {
            let order = take.clauses(["serial", "handle"]);
            format!("keys ON handle IN (SELECT handle FROM keys WHERE {in_group} {order})")
        }
    }
}

#[cfg(test)]
mod tests;
