//! `kmu cluster keys`: lists the keys in a table. No password is needed, except for the size of a
//! secret key, which is encrypted along with the key.

use serde_json::{Value, json};

use super::{ActionOutput, Error};
use crate::shell::escape::escape_controls;
use kmu_hsm::attribute::{Attribute, AttributeValue};
use kmu_hsm::crypto::curve::{CURVES, ED25519};
use kmu_hsm::key::{Class, KeyType, ML_DSA};
use kmu_hsm::names::Handle;
use kmu_hsm::store::{KeyFilter, KeyIndex, Store};
use kmu_hsm::{AttributeDump, Session};

/// A column: its title, and its name in JSON.
const COLUMNS: [(&str, &str); 8] = [
    ("handle", "handle"),
    ("class", "class"),
    ("type", "type"),
    ("size or curve", "size"),
    ("label", "label"),
    ("id", "id"),
    ("owner", "owner"),
    ("shared with", "shared_with"),
];

/// Lists the keys. Secret keys have a size if the session's user may see them.
pub fn list(state: &Store, mut session: Option<Session>) -> Result<ActionOutput, Error> {
    let view = state.read();
    let users = view.users()?;
    let name = |id: &u16| {
        let user = users.iter().find(|user| user.id == *id);
        user.map_or_else(|| id.to_string(), |user| user.name.clone())
    };
    let mut keys = Vec::new();
    for handle in view.find_keys(&KeyFilter::default())? {
        // Another process may have deleted it.
        let Some(key) = view.key(handle)?.map(|row| row.index) else { continue };
        let size = size(&key).or_else(|| secret_size(session.as_mut()?, handle));
        keys.push([
            handle.into(),
            Class::from_number(key.class).map(|class| class.to_string()).into(),
            type_word(key.key_type).into(),
            size.into(),
            key.label.into(),
            String::from_utf8_lossy(&key.id).into(),
            name(&key.owner).into(),
            key.shared_with.iter().map(name).collect(),
        ]);
    }
    let object = |key: &[Value; 8]| -> Value {
        COLUMNS.iter().zip(key).map(|((_, name), value)| (*name, value.clone())).collect()
    };
    let result = json!({ "keys": keys.iter().map(object).collect::<Value>() });
    Ok(ActionOutput { text: table(&keys), result: Some(result) })
}

fn table(keys: &[[Value; 8]]) -> String {
    let mut lines = vec![COLUMNS.map(|(title, _)| title.to_owned())];
    lines.extend(keys.iter().map(|key| key.each_ref().map(cell)));
    let width = |column: usize| {
        lines.iter().map(|line| line[column].chars().count()).max().unwrap_or_default()
    };
    let widths: [usize; 8] = std::array::from_fn(width);
    let line = |cells: &[String; 8]| {
        let cells = cells.iter().zip(widths).map(|(cell, width)| format!("{cell:<width$}"));
        cells.collect::<Vec<_>>().join("  ").trim_end().to_owned() + "\n"
    };
    lines.iter().map(line).collect()
}

/// Formats a value as text. A label may hold control sequences of terminals, so it is escaped.
fn cell(value: &Value) -> String {
    match value {
        Value::Null => String::from("?"),
        Value::String(text) => escape_controls(text),
        Value::Array(names) => names.iter().map(cell).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}

fn type_word(number: u8) -> &'static str {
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

/// Bits of the modulus, or the curve that the point is on; `None` for a secret key.
fn size(key: &KeyIndex) -> Option<Value> {
    if KeyType::from_number(key.key_type) == Some(KeyType::Ec) {
        let mut curves = CURVES.iter().chain([&ED25519]);
        let curve = curves.find(|curve| curve.check_public(&key.modulus).is_ok())?;
        return Some(curve.openssl_name.into());
    }
    if key.key_type == ML_DSA {
        // The lengths of the public keys in FIPS 204.
        let sets = [(1312, "ML-DSA-44"), (1952, "ML-DSA-65"), (2592, "ML-DSA-87")];
        return sets.into_iter().find(|set| set.0 == key.modulus.len()).map(|set| set.1.into());
    }
    let first = key.modulus.iter().position(|byte| *byte != 0)?;
    let bits = 8 * (key.modulus.len() - first) - key.modulus[first].leading_zeros() as usize;
    Some(bits.into())
}

/// Bits of a secret key that the session's user may see.
fn secret_size(session: &mut Session, handle: u64) -> Option<Value> {
    let request = session.begin_without_fault();
    let length = Attribute::ValueLength.number();
    match request.get_attribute(Handle(handle), length).value? {
        AttributeDump::One(_, AttributeValue::Number(bytes)) => Some((8 * bytes).into()),
        _ => None,
    }
}
