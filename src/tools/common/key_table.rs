//! The table of keys that `$ keys` and `kmu cluster keys` print, as text and as JSON.

use serde_json::Value;
use unicode_width::UnicodeWidthStr;

use crate::hexadecimal;
use crate::shell::output::escape::escape_controls;
use kmu_client::needs_escaping;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::curve::{CURVES, ED25519};
use kmu_hsm::key::{Class, Key, KeyType, ML_DSA};
use kmu_hsm::names::{Handle, UserId};
use kmu_hsm::store::KeyIndex;

struct Column {
    title: &'static str,
    json_name: &'static str,
    value: fn(&Row) -> Value,
}

const fn column(title: &'static str, json_name: &'static str, value: fn(&Row) -> Value) -> Column {
    Column { title, json_name, value }
}

static COLUMNS: [Column; 11] = [
    column("handle", "handle", |row| row.handle.0.into()),
    column("class", "class", |row| row.class.map(|class| class.to_string()).into()),
    column("type", "type", |row| row.key_type.into()),
    column("size or curve", "size", |row| row.size.into()),
    column("label", "label", |row| row.label.as_str().into()),
    column("id", "id", |row| row.id.as_str().into()),
    column("owner", "owner", |row| row.owner.as_str().into()),
    column("shared with", "shared_with", |row| row.shared_with.as_slice().into()),
    column("extractable", "extractable", |row| row.extractable.into()),
    column("storage", "storage", |row| row.storage.name().into()),
    column("quorum", "m_value", |row| row.m_value.into()),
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

/// What the table shows of one key. `None` stands for a value that couldn't be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub handle: Handle,
    pub class: Option<Class>,
    /// The algorithm, such as `AES`.
    pub key_type: &'static str,
    pub size: Option<KeySize>,
    pub label: String,
    pub id: String,
    pub owner: String,
    pub shared_with: Vec<String>,
    pub extractable: Option<bool>,
    pub storage: Storage,
    /// The number of approvals needed to use the key.
    pub m_value: Option<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySize {
    Bits(usize),
    /// OpenSSL's name for an elliptic curve.
    Curve(&'static str),
    /// An ML-DSA parameter set, such as `ML-DSA-44`.
    ParameterSet(&'static str),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Storage {
    Token,
    Session,
}

impl Row {
    /// Describes a key, given the names of the `users`. `key` is `None` if it couldn't be
    /// decrypted.
    pub fn new(index: &KeyIndex, key: Option<&Key>, users: &[(UserId, String)]) -> Self {
        let is_session_key = key.is_some_and(|key| !key.token);
        Self {
            handle: Handle(index.handle),
            class: Class::from_number(index.class),
            key_type: type_name(index.key_type),
            size: size(index, key),
            label: index.label.clone(),
            id: String::from_utf8_lossy(&index.id).into_owned(),
            owner: user_name(index.owner, users),
            shared_with: index.shared_with.iter().map(|id| user_name(*id, users)).collect(),
            extractable: key.map(|key| key.booleans.has(Attribute::Extractable)),
            storage: Storage::session_if(is_session_key),
            m_value: key.map(|key| key.m_value),
        }
    }

    /// The class in words, such as `private`.
    pub fn class(&self) -> String {
        match self.class {
            Some(class) => class.to_string(),
            None => String::from("?"),
        }
    }

    pub fn with_id(self, id: String) -> Self {
        Self { id, ..self }
    }

    /// All cells but the handle, with the titles of their columns.
    pub fn attributes(&self) -> impl Iterator<Item = (&'static str, Value)> {
        COLUMNS.iter().skip(1).map(|column| (column.title, (column.value)(self)))
    }
}

impl From<KeySize> for Value {
    fn from(size: KeySize) -> Self {
        match size {
            KeySize::Bits(bits) => bits.into(),
            KeySize::Curve(name) | KeySize::ParameterSet(name) => name.into(),
        }
    }
}

impl Storage {
    pub(crate) fn session_if(is_session_key: bool) -> Self {
        if is_session_key { Self::Session } else { Self::Token }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Token => "token",
            Self::Session => "session",
        }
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
        Row::new(index, key, &self.users)
    }

    /// Returns a JSON array with one object per key.
    pub fn to_json(&self) -> Value {
        self.rows.iter().map(|row| self.json_object(row)).collect()
    }

    pub fn to_text(&self) -> String {
        // Build the title line and one line per key, column by column.
        let mut lines = vec![String::new(); 1 + self.rows.len()];
        for column in self.columns() {
            for (line, cell) in lines.iter_mut().zip(self.padded_cells(column)) {
                line.push_str(&cell);
                line.push_str("  ");
            }
        }

        lines.iter().map(|line| line.trim_end().to_owned() + "\n").collect()
    }

    /// A column's title and then its cell for each key, all padded to the same width.
    fn padded_cells(&self, column: &Column) -> Vec<String> {
        let mut cells = vec![column.title.to_owned()];
        for row in &self.rows {
            let value = (column.value)(row);
            cells.push(self.cell(&value));
        }

        let width = cells.iter().map(|cell| cell.width()).max().unwrap_or_default();
        for cell in &mut cells {
            let padding = " ".repeat(width - cell.width());
            cell.push_str(&padding);
        }
        cells
    }

    fn json_object(&self, row: &Row) -> Value {
        self.columns().iter().map(|column| (column.json_name, (column.value)(row))).collect()
    }

    fn columns(&self) -> &'static [Column] {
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
    cells(line).eq(COLUMNS.iter().map(|column| column.title))
}

/// An ID as it is if it is printable text, and otherwise in hexadecimal.
pub(crate) fn id_text(id: &[u8]) -> String {
    match str::from_utf8(id) {
        Ok(text) if !text.contains(needs_escaping) => text.to_owned(),
        _ => format!("0x{}", hexadecimal::encode(id)),
    }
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

/// The name of the user `id`, or the ID itself if the user has been deleted.
fn user_name(id: UserId, users: &[(UserId, String)]) -> String {
    match users.iter().find(|(user, _)| *user == id) {
        Some((_, name)) => name.clone(),
        None => id.to_string(),
    }
}

/// A key's curve, ML-DSA parameter set, or length in bits. Returns `None` if that is unknown, as
/// for a secret key that couldn't be decrypted.
fn size(index: &KeyIndex, key: Option<&Key>) -> Option<KeySize> {
    let public_key = &index.modulus;
    if KeyType::from_number(index.key_type) == Some(KeyType::Ec) {
        return curve_name(public_key, key).map(KeySize::Curve);
    }
    if index.key_type == ML_DSA {
        return parameter_set_name(public_key).map(KeySize::ParameterSet);
    }

    match bit_length(public_key) {
        // A secret key has no modulus.
        0 => Some(KeySize::Bits(8 * key?.value_length as usize)),
        bits => Some(KeySize::Bits(bits)),
    }
}

/// A key's unencrypted columns don't include its curve. Without the decrypted `key`, this picks the
/// first curve that the public `point` is on.
fn curve_name(point: &[u8], key: Option<&Key>) -> Option<&'static str> {
    let mut curves = CURVES.iter().chain([&ED25519]);
    let curve = match key {
        Some(key) => curves.find(|curve| curve.nid == key.modulus_bits)?,
        None => curves.find(|curve| curve.check_public(point).is_ok())?,
    };
    Some(curve.openssl_name)
}

/// Identifies an ML-DSA parameter set by the length of its public keys, from FIPS 204.
fn parameter_set_name(public_key: &[u8]) -> Option<&'static str> {
    match public_key.len() {
        1312 => Some("ML-DSA-44"),
        1952 => Some("ML-DSA-65"),
        2592 => Some("ML-DSA-87"),
        _ => None,
    }
}

/// The number of significant bits in a big-endian number.
fn bit_length(number: &[u8]) -> usize {
    let Some(first) = number.iter().position(|byte| *byte != 0) else { return 0 };
    8 * (number.len() - first) - number[first].leading_zeros() as usize
}
