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
    template.label = match Label::new(label) {
        Ok(label) if !label.as_str().contains('\0') => label,
        _ => return Err(Failure::new("A label has at most 127 bytes, and none of them is 0.")),
    };

    for word in words {
        let (name, value) = attributes::parse(word)?;
        if !is_settable(class, name) {
            let failure = attributes::unsettable(name, value);
            if attributes::hsm_boolean(name) == Some(Attribute::Trusted) {
                return Err(failure.advising(attributes::TRUSTED_ADVICE));
            }
            return Err(failure);
        }

        if let Some(attribute) = attributes::hsm_boolean(name) {
            template.booleans = template.booleans.with(attribute, boolean(name, value)?);
        } else if name == "id" {
            template.id = key_id(value)?;
        } else {
            // The only other settable attribute is `modifiable`.
            template.modifiable = boolean(name, value)?;
        }
    }
    Ok(template)
}

pub fn key_id(value: &str) -> Result<KeyId, Failure> {
    let id = attributes::bytes(value).and_then(|id| KeyId::new(id).ok());
    id.ok_or_else(|| Failure::new(format!("{value:?} is not an id. Use 0x and digits.")))
}

fn defaults(class: Class) -> Booleans {
    Booleans::of(&[Attribute::Private, Attribute::Extractable, Attribute::Destroyable])
        .with(Attribute::Sensitive, class != Class::Public)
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
