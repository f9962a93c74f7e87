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
    fn condition(&self) -> Condition {
        let filter = &self.filter;
        let mut terms = self.group_terms();
        let mut by_value: Vec<(&str, Value)> = [
            ("id", filter.id.as_deref().map(Value::from)),
            ("modulus", filter.modulus.as_deref().map(Value::from)),
            ("check_value", filter.check_value.as_deref().map(Value::from)),
            ("label", filter.label.as_deref().map(Value::from)),
        ]
        .into_iter()
        .filter_map(|(column, value)| Some((column, value?)))
        .collect();
        // Only the first column in `by_value` is looked up by index, so it should be the most
        // selective. Empty values match many keys, so they go last. Among them the label goes
        // first, because its index includes empty values, unlike the ID and modulus indexes.
        by_value.sort_by_key(|(column, value)| {
            (value.is_empty(), value.is_empty() && *column != "label")
        });
        for (number, (column, value)) in (1..).zip(&by_value) {
            terms.push(match *column {
                // Wrapping a comparison in `IS TRUE` keeps SQLite and PostgreSQL from using that
                // column's index. Do this for all columns but the first.
                _ if number > 1 => format!("({column} = ?{number}) IS TRUE"),
                "modulus" if !value.is_empty() => {
                    let [stored, wanted] = ["modulus", "?1"].map(modulus_prefix);
                    format!("length(modulus) > 0 AND {stored} = {wanted} AND modulus = ?1")
                }
                "id" if !value.is_empty() => String::from("length(id) > 0 AND id = ?1"),
                _ => format!("{column} = ?1"),
            });
        }
        let selects_groups = by_value.is_empty();
        let values = by_value.into_iter().map(|(_, value)| value).collect();
        Condition { sql: terms.join(" AND "), values, selects_groups }
    }

    /// Returns the `WHERE` conditions on class, key type, owner and sharing. Their values are all
    /// numbers, so they are safe to inline in the SQL.
    fn group_terms(&self) -> Vec<String> {
        let filter = &self.filter;
        let shared_with = |user: &u16| format!("shared_with LIKE '%,{user},%'");
        let visible_to = |(user, class): &(u16, u8)| {
            format!("(owner = {user} OR class = {class} OR {})", shared_with(user))
        };
        let mut terms = vec![String::from("1 = 1")];
        terms.extend(filter.class.map(|class| format!("class = {class}")));
        terms.extend(filter.key_type.map(|key_type| format!("key_type = {key_type}")));
        terms.extend(self.hidden_types.iter().map(|hidden| format!("key_type <> {hidden}")));
        terms.extend(self.owner.map(|owner| format!("owner = {owner}")));
        terms.extend(filter.shared_with.iter().map(shared_with));
        terms.extend(filter.visible_to.iter().chain(&self.also_visible_to).map(visible_to));
        terms
    }
}

impl Take {
    /// The `ORDER BY` and `LIMIT` clauses.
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
        let sql = match self.backend.has_indexes() {
            true => "SELECT class, size FROM key_groups",
            false => "SELECT class, count(*) FROM keys GROUP BY class",
        };
        let mut counts = std::collections::BTreeMap::<u8, u64>::new();
        for Row(columns) in self.backend.query(sql, &[])? {
            let columns = &mut columns.into_iter();
            let count = counts.entry(Row::next(columns)?).or_default();
            *count = count.saturating_add(Row::next(columns)?);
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
        let key = |Row(columns)| {
            let mut columns = columns.into_iter();
            Ok((Row::next(&mut columns)?, Row::next(&mut columns)?, Row::next(&mut columns)?))
        };
        let rows = self.select("handle, class, label", &filter.into(), Take::Newest(most))?;
        rows.into_iter().map(key).collect()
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
        let count = match selects_groups && self.backend.has_indexes() {
            true => "CAST(coalesce(sum(size), 0) AS BIGINT) FROM key_groups",
            false => "count(*) FROM keys",
        };
        Ok(self.first(&format!("SELECT {count} WHERE {sql}"), &values)?.unwrap_or(0))
    }

    /// The rows of the matching keys, in any order.
    pub(crate) fn rows_of_keys(&self, search: &KeySearch) -> Result<Vec<KeyRow>, Error> {
        let rows = self.select(COLUMNS, search, Take::Unordered)?.into_iter();
        rows.map(|Row(columns)| key_from_columns(&mut columns.into_iter())).collect()
    }

    /// Returns `(handle, owner, shared_with)` for each matching key, in serial number order.
    pub(crate) fn users_of_keys(
        &self,
        search: &KeySearch,
    ) -> Result<Vec<(u64, u16, Vec<u16>)>, Error> {
        let key = |Row(columns)| {
            let columns = &mut columns.into_iter();
            let (handle, owner) = (Row::next(columns)?, Row::next(columns)?);
            Ok((handle, owner, decode_user_ids(&Row::next::<String>(columns)?)))
        };
        self.select("handle, owner, shared_with", search, Take::All)?.into_iter().map(key).collect()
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
        let source = match selects_groups && self.backend.has_indexes() {
            true => self.keys_of_groups(&sql, take),
            false => format!("keys WHERE {sql}"),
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
        let mostly = "owner = g_owner AND class = g_class";
        if self.backend.has_lateral_joins() {
            // To make PostgreSQL choose the `keys_by_group` index, always sort by `key_type`, and
            // compare that column with `BETWEEN`. With `=`, PostgreSQL would expect large groups,
            // and scan the table or `keys_by_serial` instead.
            let take = if matches!(take, Take::Unordered) { Take::All } else { take };
            let order = take.clauses(["key_type", "serial"]);
            let [stored, wanted] = ["shared_with", "g_shared_with"].map(sharing_digest);
            return format!(
                "{groups} CROSS JOIN LATERAL (SELECT * FROM keys
                     WHERE {mostly} AND {stored} = {wanted}
                         AND key_type BETWEEN g_key_type AND g_key_type {order}) AS keys"
            );
        }
        // Use `CROSS JOIN` below, because SQLite doesn't reorder it. That forces SQLite to loop
        // over the groups and look up the keys of each.
        let in_group =
            format!("{mostly} AND shared_with = g_shared_with AND key_type = g_key_type");
        match take {
            Take::Unordered | Take::All => format!("{groups} CROSS JOIN keys ON {in_group}"),
            Take::Oldest(_) | Take::Newest(_) => format!(
                "{groups} CROSS JOIN keys ON handle IN (SELECT handle FROM keys WHERE {in_group} {})",
                take.clauses(["serial", "handle"])
            ),
        }
    }
}

#[cfg(test)]
mod tests;
