//! Builds the template for a new key. By default a key permits no cryptographic operations, except
//! that secret keys can sign and verify.

use super::attributes::{self, boolean};
use super::response::Failure;
use kmu_hsm::KeyTemplate;
use kmu_hsm::attribute::{Attribute, Booleans};
use kmu_hsm::key::Class;
use kmu_hsm::names::{KeyId, Label};

/// The attributes that can be set on a new key. Each key class excludes some of them.
const SETTABLE: [&str; 14] = [
    "private", "sensitive", "encrypt", "decrypt", "wrap", "unwrap", "sign", "verify", "derive",
    "extractable", "destroyable", "wrap-with-trusted", "modifiable", "id",
];

/// Builds the template for a new key of `class`. `words` are attributes in the form `NAME=VALUE`.
pub fn template(class: Class, label: &str, words: &[String]) -> Result<KeyTemplate, Failure> {
    let mut template = KeyTemplate::new(defaults(class));
    let label = Label::new(label).ok().filter(|label| !label.as_str().contains('\0'));
    template.label = label
        .ok_or_else(|| Failure::new("A label has at most 127 bytes, and none of them is 0."))?;
    for word in words {
        let Some((name, value)) = attributes::pair(word) else {
            attributes::check(word)?;
            continue;
        };
        attributes::check_name(name)?;
        if !is_settable(class, name) {
            return Err(attributes::unsettable(name, value));
        }
        if name == "id" {
            template.id = key_id(value)?;
            continue;
        }
        let value = boolean(name, value)?;
        let row = attributes::BOOLEANS.iter().find(|(boolean, _)| *boolean == name);
        match row.and_then(|(_, attribute)| *attribute) {
            Some(attribute) => template.booleans = template.booleans.with(attribute, value),
            None => template.modifiable = value,
        }
    }
    Ok(template)
}

pub fn key_id(value: &str) -> Result<KeyId, Failure> {
    let id = attributes::bytes(value).and_then(|id| KeyId::new(id).ok());
    id.ok_or_else(|| Failure::new(format!("{value:?} is not an id. Use 0x and digits.")))
}

fn defaults(class: Class) -> Booleans {
    let hidden = class != Class::Public;
    Booleans::of(&[Attribute::Private, Attribute::Extractable, Attribute::Destroyable])
        .with(Attribute::Sensitive, hidden)
        .with(Attribute::Sign, class == Class::Secret)
        .with(Attribute::Verify, class == Class::Secret)
}

fn is_settable(class: Class, name: &str) -> bool {
    let excluded = match class {
        Class::Public => &["unwrap", "sensitive"][..],
        Class::Private => &["wrap"],
        Class::Secret => &["sensitive"],
    };
    SETTABLE.contains(&name) && !excluded.contains(&name)
}
