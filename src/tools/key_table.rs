//! The table of keys that `$ keys` and `kmu cluster keys` print, as text and as JSON.

use serde_json::Value;
use unicode_width::UnicodeWidthStr;

use crate::shell::output::escape::escape_controls;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::curve::{CURVES, ED25519};
use kmu_hsm::key::{Class, Key, KeyType, ML_DSA};
use kmu_hsm::names::UserId;
use kmu_hsm::store::KeyIndex;

/// The title of each column, and its name in JSON.
const COLUMNS: [(&str, &str); 11] = [
    ("handle", "handle"),
    ("class", "class"),
    ("type", "type"),
    ("size or curve", "size"),
    ("label", "label"),
    ("id", "id"),
    ("owner", "owner"),
    ("shared with", "shared_with"),
    ("extractable", "extractable"),
    ("storage", "storage"),
    ("quorum", "m_value"),
];

/// The number of columns in [`Layout::Brief`].
const BRIEF_COLUMNS: usize = 8;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Layout {
    /// Shows the first eight columns of the key table, from `handle` through `shared with`.
    Brief,
    /// Shows all columns. An empty cell is printed as `-`, so that a script can split a row on runs
    /// of spaces without losing a column.
    Full,
}

pub struct KeyTable {
    layout: Layout,
    users: Vec<(UserId, String)>,
    rows: Vec<Row>,
}

/// One key's cells, in the order of `COLUMNS`.
#[derive(Clone, PartialEq, Eq)]
pub struct Row([Value; COLUMNS.len()]);

impl Row {
    pub fn class(&self) -> String {
        plain_text(&self.0[1])
    }

    pub fn label(&self) -> &str {
        self.0[4].as_str().unwrap_or_default()
    }

    pub fn with_id(mut self, id: String) -> Self {
        self.0[5] = id.into();
        self
    }

    /// All cells but the handle, with the titles of their columns.
    pub fn attributes(&self) -> impl Iterator<Item = (&'static str, &Value)> {
        COLUMNS.iter().map(|(title, _)| *title).zip(&self.0).skip(1)
    }
}

impl KeyTable {
    /// Creates an empty table. `users` maps user IDs to the names to display.
    pub fn new(layout: Layout, users: Vec<(UserId, String)>) -> Self {
        Self { layout, users, rows: Vec::new() }
    }

    pub fn of_rows(layout: Layout, rows: Vec<Row>) -> Self {
        Self { layout, users: Vec::new(), rows }
    }

    /// Adds a key to the table. Pass `None` for `key` if it couldn't be decrypted. Values that need
    /// it, such as `extractable`, are then `null` in JSON and `?` in text, and its storage is shown
    /// as `token`.
    pub fn add(&mut self, index: &KeyIndex, key: Option<&Key>) {
        self.rows.push(self.row(index, key));
    }

    /// Returns the row that [`KeyTable::add`] would add.
    pub fn row(&self, index: &KeyIndex, key: Option<&Key>) -> Row {
        let name = |id: &UserId| {
            let user = self.users.iter().find(|(user, _)| user == id);
            user.map_or_else(|| id.to_string(), |(_, name)| name.clone())
        };
        Row([
            index.handle.into(),
            Class::from_number(index.class).map(|class| class.to_string()).into(),
            type_name(index.key_type).into(),
            size(index, key).into(),
            index.label.as_str().into(),
            String::from_utf8_lossy(&index.id).into(),
            name(&index.owner).into(),
            index.shared_with.iter().map(name).collect(),
            key.map(|key| key.booleans.has(Attribute::Extractable)).into(),
            if key.is_none_or(|key| key.token) { "token" } else { "session" }.into(),
            key.map(|key| key.m_value).into(),
        ])
    }

    /// Returns a JSON array with one object per key.
    pub fn to_json(&self) -> Value {
        let object = |row: &[Value]| -> Value {
            self.columns()
                .iter()
                .zip(row)
                .map(|((_, name), value)| (*name, value.clone()))
                .collect()
        };
        self.rows.iter().map(|row| object(&row.0)).collect()
    }

    pub fn to_text(&self) -> String {
        let count = self.columns().len();
        let mut lines = vec![self.columns().iter().map(|(title, _)| (*title).to_owned()).collect()];
        let cells = |row: &[Value]| row.iter().map(|it| self.cell(it)).collect::<Vec<_>>();
        lines.extend(self.rows.iter().map(|row| cells(&row.0[..count])));
        let width = |column: usize| lines.iter().map(|line| line[column].width()).max();
        let widths: Vec<_> = (0..count).filter_map(width).collect();
        let line = |cells: &Vec<String>| {
            let padded =
                |(cell, width): (&String, &usize)| cell.clone() + &" ".repeat(width - cell.width());
            let cells: Vec<_> = cells.iter().zip(&widths).map(padded).collect();
            cells.join("  ").trim_end().to_owned() + "\n"
        };
        lines.iter().map(line).collect()
    }

    fn columns(&self) -> &'static [(&'static str, &'static str)] {
        match self.layout {
            Layout::Brief => &COLUMNS[..BRIEF_COLUMNS],
            Layout::Full => &COLUMNS,
        }
    }

    fn cell(&self, value: &Value) -> String {
        let text = plain_text(value);
        if text.is_empty() && self.layout == Layout::Full { String::from("-") } else { text }
    }
}

/// The cells in a line of a [`Layout::Full`] table, without their padding.
pub fn cells(line: &str) -> impl Iterator<Item = &str> {
    line.split("  ").map(str::trim).filter(|cell| !cell.is_empty())
}

/// Whether a line is the header of a [`Layout::Full`] table.
pub fn is_header(line: &str) -> bool {
    cells(line).eq(COLUMNS.map(|(title, _)| title))
}

fn plain_text(value: &Value) -> String {
    match value {
        Value::Null => String::from("?"),
        Value::Bool(is_set) => String::from(if *is_set { "yes" } else { "no" }),
        // A label may contain terminal escape sequences or line breaks.
        Value::String(text) => escape_controls(text),
        Value::Array(names) => names.iter().map(plain_text).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}

fn type_name(number: u8) -> &'static str {
    match KeyType::from_number(number) {
        Some(KeyType::Rsa) => "RSA",
        Some(KeyType::Dsa) => "DSA",
        Some(KeyType::Ec) => "EC",
        Some(KeyType::GenericSecret) => "generic",
        Some(KeyType::Rc4) => "RC4",
        Some(KeyType::Des3) => "3DES",
        Some(KeyType::Aes) => "AES",
        None if number == ML_DSA => "ML-DSA",
        None => "?",
    }
}

/// The key's length in bits, or the name of its curve or parameter set.
fn size(index: &KeyIndex, key: Option<&Key>) -> Option<Value> {
    let public = &index.modulus;
    if KeyType::from_number(index.key_type) == Some(KeyType::Ec) {
        // A key's unencrypted columns (`index`) don't include its curve. If the decrypted key isn't
        // available, pick the first curve that the public point is valid for.
        let curve = CURVES.iter().chain([&ED25519]).find(|curve| match key {
            Some(key) => curve.nid == key.modulus_bits,
            None => curve.check_public(public).is_ok(),
        });
        return Some(curve?.openssl_name.into());
    }
    if index.key_type == ML_DSA {
        // Identify the parameter set by its public key length in bytes, from FIPS 204.
        let sets = [(1312, "ML-DSA-44"), (1952, "ML-DSA-65"), (2592, "ML-DSA-87")];
        return sets.into_iter().find(|set| set.0 == public.len()).map(|set| set.1.into());
    }
    let Some(first) = public.iter().position(|byte| *byte != 0) else {
        return key.map(|secret| (8 * secret.value_length).into());
    };
    Some((8 * (public.len() - first) - public[first].leading_zeros() as usize).into())
}
