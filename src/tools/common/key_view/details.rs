//! The full description that `keys KEY` shows, with one attribute per line.

use super::{Numbering, ShownKey, text};
use crate::hexadecimal;
use crate::tools::common::key_table::KeySize;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::key::Key;
use kmu_hsm::token::Service;

/// The column at which values start.
const INDENT: usize = "check value  ".len();

const USES: [(Attribute, &str); 7] = [
    (Attribute::Sign, "sign"),
    (Attribute::Verify, "verify"),
    (Attribute::Encrypt, "encrypt"),
    (Attribute::Decrypt, "decrypt"),
    (Attribute::Wrap, "wrap"),
    (Attribute::Unwrap, "unwrap"),
    (Attribute::Derive, "derive"),
];

/// Describes each key, with an empty line between keys.
pub fn lines(keys: &[ShownKey], numbering: Numbering, columns: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for key in keys {
        if !lines.is_empty() {
            lines.push(String::new());
        }

        for (name, value) in attributes(key, numbering) {
            let parts = text::wrap(&value, columns.saturating_sub(INDENT));
            for (index, part) in parts.iter().enumerate() {
                let margin = if index == 0 { name } else { "" };
                lines.push(format!("{margin:INDENT$}{part}"));
            }
        }
    }
    lines
}

/// The name and value of each attribute, in words.
fn attributes(shown: &ShownKey, numbering: Numbering) -> Vec<(&'static str, String)> {
    let row = &shown.row;
    let mut attributes = vec![
        (numbering.title(), numbering.full(row.handle)),
        ("type", format!("{} {} key", row.class(), row.key_type)),
        size_attribute(row.size),
        ("label", or_none(row.label.clone())),
        ("ID", or_none(row.id.clone())),
        ("owner", row.owner.clone()),
        ("shared with", or_none(row.shared_with.join(", "))),
    ];

    match &shown.key {
        Some(key) => attributes.extend([
            ("can", uses(key)),
            ("extractable", extractability(key).to_owned()),
            ("storage", storage(key).to_owned()),
            ("quorum", or_none(quorum(key))),
            ("check value", format!("0x{}", hexadecimal::encode(&key.check_value))),
        ]),
        None => attributes.push(("damaged", String::from("the other attributes can't be read"))),
    }
    attributes
}

fn size_attribute(size: Option<KeySize>) -> (&'static str, String) {
    match size {
        Some(KeySize::Bits(bits)) => ("size", format!("{bits} bits")),
        Some(KeySize::Curve(name)) => ("curve", name.to_owned()),
        Some(KeySize::ParameterSet(name)) => ("size", name.to_owned()),
        None => ("size", String::from("unknown")),
    }
}

fn or_none(value: String) -> String {
    if value.is_empty() { String::from("(none)") } else { value }
}

fn uses(key: &Key) -> String {
    let allowed = USES.iter().filter(|(attribute, _)| key.booleans.has(*attribute));
    let verbs: Vec<_> = allowed.map(|(_, verb)| *verb).collect();
    if verbs.is_empty() {
        return String::from("do nothing: no use is enabled");
    }

    let trust = if key.booleans.has(Attribute::Trusted) { " (trusted)" } else { "" };
    verbs.join(", ") + trust
}

fn extractability(key: &Key) -> &'static str {
    if !key.booleans.has(Attribute::Extractable) {
        "no"
    } else if key.booleans.has(Attribute::WrapWithTrusted) {
        "only with a trusted wrapping key"
    } else {
        "yes"
    }
}

fn storage(key: &Key) -> &'static str {
    if !key.token {
        "session (deleted when the session ends)"
    } else if key.booleans.has(Attribute::Destroyable) {
        "token (persistent)"
    } else {
        "token (persistent, and can't be deleted)"
    }
}

/// The approvals that the key requires. Empty if it requires none.
fn quorum(key: &Key) -> String {
    let mut requirements = Vec::new();
    for (service, verb) in [(Service::UseKey, "use"), (Service::ManageKey, "manage")] {
        let approvals = key.m_value_for(service);
        if approvals > 1 {
            requirements.push(format!("{approvals} approvals to {verb} it"));
        }
    }
    requirements.join(", ")
}
