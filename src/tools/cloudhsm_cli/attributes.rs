//! Key attributes as `cloudhsm-cli` names, parses and prints them.

use serde::ser::{Serialize, SerializeMap, Serializer};
use serde_json::Value;

use super::response::Failure;
use crate::hexadecimal;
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
    pub fn from_key(key: &Key) -> Self {
        let mut all: Vec<(&str, Value)> = vec![
            ("key-type", name_of(&KEY_TYPES, key.type_number()).into()),
            ("label", key.label.as_str().into()),
            ("id", hexadecimal(key.id.as_bytes()).into()),
        ];
        if key.key_type != KeyType::GenericSecret {
            all.push(("check-value", hexadecimal(&key.check_value).into()));
        }
        all.push(("class", name_of(&CLASSES, key.class.number()).into()));
        all.extend(BOOLEANS.iter().map(|(name, attribute)| {
            let value = match attribute {
                Some(Attribute::Token) => key.token,
                Some(attribute) => key.booleans.has(*attribute),
                None => key.is_modifiable(),
            };
            (*name, value.into())
        }));
        if let Some(set) = key.parameter_set() {
            let index = all.iter().position(|(name, _)| *name == "sensitive").unwrap_or(all.len());
            all.insert(index, ("mldsa-algorithm", format!("ML-DSA-{}", set.number()).into()));
        }
        all.push(("key-length-bytes", length(key).into()));
        match key.key_type {
            KeyType::Rsa => all.extend([
                ("public-exponent", hexadecimal(&key.public_exponent).into()),
                ("modulus", hexadecimal(&key.modulus).into()),
                ("modulus-size-bits", key.modulus_bits.into()),
            ]),
            KeyType::Ec => {
                let curve = curve::by_nid(key.modulus_bits).map_or("", |curve| curve.openssl_name);
                all.push(("ec-point", hexadecimal(&octet_string(&key.modulus)).into()));
                all.push(("curve", curve.to_lowercase().into()));
            }
            _ => {}
        }
        Self(all)
    }

    /// An attribute's value in filter syntax, or `None` if the key doesn't have the attribute.
    pub fn text(&self, name: &str) -> Option<String> {
        let (_, value) = self.0.iter().find(|(actual, _)| *actual == name)?;
        Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    }
}

/// Splits `NAME=VALUE`. The value may be in quotes, as in `attr.label="my key"`.
pub fn pair(word: &str) -> Option<(&str, &str)> {
    let (name, value) = word.split_once('=')?;
    let in_quotes = |quote| value.strip_prefix(quote)?.strip_suffix(quote);
    Some((name, ['"', '\''].into_iter().find_map(in_quotes).unwrap_or(value)))
}

/// Checks that `word` has the form `NAME=VALUE` and names a known key attribute. A boolean
/// attribute's value must be `true` or `false`.
pub fn check(word: &str) -> Result<(), Failure> {
    let (name, value) = pair(word).ok_or_else(|| {
        Failure::new(format!(
            "{word:?} is not an attribute. Use KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE."
        ))
    })?;
    check_name(name)?;
    let is_boolean = BOOLEANS.iter().any(|(boolean, _)| *boolean == name);
    if is_boolean { boolean(name, value).map(|_| ()) } else { Ok(()) }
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
    let found = values_of(name).iter().find(|(known, _)| known.eq_ignore_ascii_case(value));
    found.map(|(_, number)| u32::from(*number))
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
        digits => hexadecimal::decode(digits).filter(|_| digits.len().is_multiple_of(2)),
    }
}

/// Encodes a DER OCTET STRING, which is how hsm2m.medium reports an EC point.
fn octet_string(content: &[u8]) -> Vec<u8> {
    // The cast can't truncate, because no EC point is longer than 255 bytes.
    let length = content.len() as u8;
    let header = if length < 128 { vec![4, length] } else { vec![4, 0x81, length] };
    [&header, content].concat()
}

/// Removes the header that `octet_string` adds, without checking it.
pub fn octet_string_content(encoded: Vec<u8>) -> Vec<u8> {
    let header = if encoded.get(1) == Some(&0x81) { 3 } else { 2 };
    encoded.into_iter().skip(header).collect()
}

/// The length of a key in bytes. The ML-DSA private key sizes are from FIPS 204, table 2.
fn length(key: &Key) -> u32 {
    match (key.parameter_set(), key.class) {
        (None, _) => key.value_length,
        (Some(_), Class::Public) => key.modulus.len() as u32,
        (Some(ParameterSet::MlDsa44), _) => 2560,
        (Some(ParameterSet::MlDsa65), _) => 4032,
        (Some(ParameterSet::MlDsa87), _) => 4896,
    }
}
