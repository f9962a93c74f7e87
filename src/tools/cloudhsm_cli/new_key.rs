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

/// The attributes of a new key that its command and options determine. A list of attributes may
/// repeat them, but can't change them.
#[derive(Clone, Copy)]
pub struct FixedAttributes {
    pub class: Class,
    /// The key type, as returned by `Key::type_number`.
    pub type_number: u8,
    pub token: bool,
}

impl FixedAttributes {
    fn contains(self, name: &str, value: &str) -> bool {
        match name {
            "class" => attributes::number(name, value) == Some(self.class.number().into()),
            "key-type" => attributes::number(name, value) == Some(self.type_number.into()),
            "token" => value.parse() == Ok(self.token),
            _ => false,
        }
    }
}

/// Builds the template for a new key. `words` are attributes in the form `NAME=VALUE`.
pub fn template(
    fixed: FixedAttributes,
    label: &str,
    words: &[String],
) -> Result<KeyTemplate, Failure> {
    let mut template = KeyTemplate::new(defaults(fixed.class));
    template.token = fixed.token;
    template.label = match Label::new(label) {
        Ok(label) if !label.as_str().contains('\0') => label,
        _ => return Err(Failure::new("A label has at most 127 bytes, and none of them is 0.")),
    };

    for word in words {
        let (name, value) = attributes::parse(word)?;
        if fixed.contains(name, value) {
            continue;
        }
        if !is_settable(fixed.class, name) {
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
