//! Key attributes as `cloudhsm-cli` names, parses and prints them.

use serde::ser::{Serialize, SerializeMap, Serializer};
use serde_json::Value;

use super::response::Failure;
use crate::hexadecimal;
use crate::shell::input::filters::pair;
use kmu_client::{ec_point, octet_string};
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::curve;
use kmu_hsm::crypto::ml_dsa::ParameterSet;
use kmu_hsm::key::{Class, Key, KeyType, ML_DSA};

/// The boolean attributes, in display order. `modifiable` has no `Attribute` variant, because the
/// SDK 3 tools don't have that attribute.
pub const BOOLEANS: [(&str, Option<Attribute>); 18] = [
    ("encrypt", Some(Attribute::Encrypt)),
    ("decrypt", Some(Attribute::Decrypt)),
    ("token", Some(Attribute::Token)),
    ("always-sensitive", Some(Attribute::AlwaysSensitive)),
    ("derive", Some(Attribute::Derive)),
    ("destroyable", Some(Attribute::Destroyable)),
    ("extractable", Some(Attribute::Extractable)),
    ("local", Some(Attribute::Local)),
    ("modifiable", None),
    ("never-extractable", Some(Attribute::NeverExtractable)),
    ("private", Some(Attribute::Private)),
    ("sensitive", Some(Attribute::Sensitive)),
    ("sign", Some(Attribute::Sign)),
    ("trusted", Some(Attribute::Trusted)),
    ("unwrap", Some(Attribute::Unwrap)),
    ("verify", Some(Attribute::Verify)),
    ("wrap", Some(Attribute::Wrap)),
    ("wrap-with-trusted", Some(Attribute::WrapWithTrusted)),
];

const OTHERS: [&str; 12] = [
    "class", "key-type", "label", "id", "check-value", "key-length-bytes", "public-exponent",
    "modulus", "modulus-size-bits", "ec-point", "curve", "mldsa-algorithm",
];

/// The hint for a failed attempt to set `trusted`.
pub const TRUSTED_ADVICE: &str =
    "only an admin can set trusted, with key set-attribute on an existing key";

/// The real tool's error for an attribute that can't be set to `value`.
pub fn unsettable(name: &str, value: &str) -> Failure {
    Failure::new(format!(
        "Attribute {name} cannot be set to the value {value} by the user for this operation"
    ))
}

/// A key's attributes and their values, in display order.
pub struct Attributes(Vec<(&'static str, Value)>);

impl Serialize for Attributes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.0.len()))?;
        for (name, value) in &self.0 {
            map.serialize_entry(name, value)?;
        }
        map.end()
    }
}

impl Attributes {
    /// Lists a key's attributes in display order.
    pub fn from_key(key: &Key) -> Self {
        let mut attributes = Self(Vec::new());
        attributes.add("key-type", name_of(&KEY_TYPES, key.type_number()));
        attributes.add("label", key.label.as_str());
        attributes.add("id", hexadecimal(key.id.as_bytes()));
        if key.key_type != KeyType::GenericSecret {
            attributes.add("check-value", hexadecimal(&key.check_value));
        }
        attributes.add("class", name_of(&CLASSES, key.class.number()));

        attributes.add_booleans(key);
        attributes.add("key-length-bytes", length(key));
        match key.key_type {
            KeyType::Rsa => {
                attributes.add("public-exponent", hexadecimal(&key.public_exponent));
                attributes.add("modulus", hexadecimal(&key.modulus));
                attributes.add("modulus-size-bits", key.modulus_bits);
            }
            KeyType::Ec => {
                // An EC key keeps its curve's NID in `modulus_bits`, and its point in `modulus`.
                let curve = curve::by_nid(key.modulus_bits).map_or("", |curve| curve.openssl_name);
                attributes.add("ec-point", hexadecimal(&ec_point(key)));
                attributes.add("curve", curve.to_lowercase());
            }
            _ => {}
        }
        attributes
    }

    fn add_booleans(&mut self, key: &Key) {
        for (name, attribute) in BOOLEANS {
            // The ML-DSA algorithm is listed among the booleans, just before `sensitive`.
            if name == "sensitive"
                && let Some(parameter_set) = key.parameter_set()
            {
                self.add("mldsa-algorithm", format!("ML-DSA-{}", parameter_set.number()));
            }
            let value = match attribute {
                Some(Attribute::Token) => key.token,
                Some(attribute) => key.booleans.has(attribute),
                // Only `modifiable` has no `Attribute` variant.
                None => key.is_modifiable(),
            };
            self.add(name, value);
        }
    }

    /// An attribute's value in filter syntax, or `None` if the key doesn't have the attribute.
    pub fn text(&self, name: &str) -> Option<String> {
        let (_, value) = self.0.iter().find(|(actual, _)| *actual == name)?;
        match value {
            Value::String(text) => Some(text.clone()),
            other => Some(other.to_string()),
        }
    }

    fn add(&mut self, name: &'static str, value: impl Into<Value>) {
        self.0.push((name, value.into()));
    }
}

/// Splits `NAME=VALUE`. Fails unless `word` has that form and names a known key attribute.
pub fn parse(word: &str) -> Result<(&str, &str), Failure> {
    let Some((name, value)) = pair(word) else {
        return Err(Failure::new(format!(
            "{word:?} is not an attribute. Use KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE."
        )));
    };
    check_name(name)?;
    Ok((name, value))
}

/// Checks that `word` has the form `NAME=VALUE` and names a known key attribute. A boolean
/// attribute's value must be `true` or `false`.
pub fn check(word: &str) -> Result<(), Failure> {
    let (name, value) = parse(word)?;
    if is_boolean(name) {
        boolean(name, value)?;
    }
    Ok(())
}

pub fn is_boolean(name: &str) -> bool {
    BOOLEANS.iter().any(|(boolean, _)| *boolean == name)
}

/// Returns the HSM's boolean attribute of this name. There is none for `modifiable`.
pub fn hsm_boolean(name: &str) -> Option<Attribute> {
    let (_, attribute) = BOOLEANS.iter().find(|(boolean, _)| *boolean == name)?;
    *attribute
}

/// Checks that an attribute of this name exists.
pub fn check_name(name: &str) -> Result<(), Failure> {
    let mut names: Vec<_> = BOOLEANS.iter().map(|(name, _)| *name).chain(OTHERS).collect();
    if names.contains(&name) {
        return Ok(());
    }
    names.sort_unstable();
    let names = names.join(", ");
    Err(Failure::new(format!("{name:?} is not a key attribute. The key attributes are {names}.")))
}

/// Maps each `class` value to its numeric code.
const CLASSES: [(&str, u8); 3] = [
    ("public-key", Class::Public as u8),
    ("private-key", Class::Private as u8),
    ("secret-key", Class::Secret as u8),
];

/// Maps each `key-type` value to its numeric code.
const KEY_TYPES: [(&str, u8); 8] = [
    ("aes", KeyType::Aes as u8),
    ("des3", KeyType::Des3 as u8),
    ("dsa", KeyType::Dsa as u8),
    ("ec", KeyType::Ec as u8),
    ("generic-secret", KeyType::GenericSecret as u8),
    ("ml-dsa", ML_DSA),
    ("rc4", KeyType::Rc4 as u8),
    ("rsa", KeyType::Rsa as u8),
];

fn name_of(values: &[(&'static str, u8)], number: u8) -> &'static str {
    values.iter().find(|(_, known)| *known == number).map_or("", |(name, _)| name)
}

/// Returns the allowed values of an enumerated attribute. Empty for any other attribute.
fn values_of(name: &str) -> &'static [(&'static str, u8)] {
    match name {
        "class" => &CLASSES,
        "key-type" => &KEY_TYPES,
        _ => &[],
    }
}

/// Looks up the numeric code for a `class` or `key-type` value, ignoring case.
pub fn number(name: &str, value: &str) -> Option<u32> {
    let entry = values_of(name).iter().find(|(known, _)| known.eq_ignore_ascii_case(value));
    entry.map(|(_, number)| u32::from(*number))
}

/// If the attribute is an enumeration, checks that `value` is one of its values.
pub fn check_value(name: &str, value: &str) -> Result<(), Failure> {
    if values_of(name).is_empty() || number(name, value).is_some() {
        return Ok(());
    }
    let values = values_of(name).iter().map(|(known, _)| *known).collect::<Vec<_>>().join(", ");
    Err(Failure::new(format!("The attribute {name} can't be {value:?}. It is one of {values}.")))
}

pub fn boolean(name: &str, word: &str) -> Result<bool, Failure> {
    word.parse().map_err(|_| {
        Failure::new(format!("The attribute {name} is true or false, but not {word:?}."))
    })
}

/// Formats bytes as hex with a `0x` prefix.
pub fn hexadecimal(bytes: &[u8]) -> String {
    String::from("0x") + &hexadecimal::encode(bytes)
}

/// Parses hexadecimal bytes, with an optional `0x` prefix.
pub fn bytes(text: &str) -> Option<Vec<u8>> {
    match text.strip_prefix("0x").unwrap_or(text) {
        "" => Some(Vec::new()),
        digits if digits.len().is_multiple_of(2) => hexadecimal::decode(digits),
        _ => None,
    }
}

/// Whether `encoded` is the point of an EC key, either as it is printed or as an OCTET STRING.
pub fn is_point_of(key: &Key, encoded: &[u8]) -> bool {
    encoded == ec_point(key) || encoded == octet_string(&key.modulus)
}

/// The length of a key in bytes. The ML-DSA private key sizes are from FIPS 204, table 2.
fn length(key: &Key) -> u32 {
    let Some(ml_dsa_set) = key.parameter_set() else { return key.value_length };
    if key.class == Class::Public {
        // An ML-DSA key keeps its public key in `modulus`.
        return key.modulus.len() as u32;
    }
    match ml_dsa_set {
        ParameterSet::MlDsa44 => 2560,
        ParameterSet::MlDsa65 => 4032,
        ParameterSet::MlDsa87 => 4896,
    }
}
