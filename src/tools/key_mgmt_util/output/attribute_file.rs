//! The file format of `getAttribute -out`. Each attribute takes two lines: its name, then its
//! value.

use crate::hexadecimal;
use kmu_hsm::AttributeDump;
use kmu_hsm::attribute::{Attribute, AttributeValue};

/// The parts of the attribute file format that vary by dialect.
#[derive(Debug)]
pub struct AttributeFormat {
    /// The text that precedes a full attribute dump (`-a 512`).
    pub dump_prefix: &'static str,
    /// Whether `getAttribute -a 512` (all attributes) and `listAttributes` include the attributes
    /// that first-generation firmware lacks, such as `OBJ_ATTR_TRUSTED`.
    pub has_newer_attributes: bool,
    /// The number of bytes that the label and ID together add to the total size that
    /// `getAttribute -a 512` prints, not counting their headers. It doesn't depend on their values.
    pub label_and_id_size: usize,
    /// The prefix printed before an RSA modulus or EC point.
    pub bytes_prefix: &'static str,
}

/// The attributes that `getAttribute -a 512` and `listAttributes` leave out for first-generation
/// firmware.
const NEWER_ATTRIBUTES: [Attribute; 6] = [
    Attribute::Trusted,
    Attribute::WrapWithTrusted,
    Attribute::Destroyable,
    Attribute::Derive,
    Attribute::AlwaysSensitive,
    Attribute::NeverExtractable,
];

/// The attributes in a full dump (`-a 512`), in file order.
const DUMPED: [Attribute; 26] = [
    Attribute::Class,
    Attribute::KeyType,
    Attribute::Token,
    Attribute::Private,
    Attribute::Encrypt,
    Attribute::Decrypt,
    Attribute::Wrap,
    Attribute::Unwrap,
    Attribute::Sign,
    Attribute::Verify,
    Attribute::Local,
    Attribute::Sensitive,
    Attribute::Extractable,
    Attribute::Label,
    Attribute::Id,
    Attribute::ValueLength,
    Attribute::CheckValue,
    Attribute::Modulus,
    Attribute::ModulusBits,
    Attribute::PublicExponent,
    Attribute::Trusted,
    Attribute::WrapWithTrusted,
    Attribute::Destroyable,
    Attribute::Derive,
    Attribute::AlwaysSensitive,
    Attribute::NeverExtractable,
];

/// The attributes that `listAttributes` prints, in order.
const LISTED: [Attribute; 25] = [
    Attribute::Class,
    Attribute::Token,
    Attribute::Private,
    Attribute::Label,
    Attribute::Trusted,
    Attribute::KeyType,
    Attribute::Id,
    Attribute::Sensitive,
    Attribute::Encrypt,
    Attribute::Decrypt,
    Attribute::Wrap,
    Attribute::Unwrap,
    Attribute::Sign,
    Attribute::Verify,
    Attribute::Local,
    Attribute::Modulus,
    Attribute::ModulusBits,
    Attribute::PublicExponent,
    Attribute::ValueLength,
    Attribute::Extractable,
    Attribute::NeverExtractable,
    Attribute::AlwaysSensitive,
    Attribute::Destroyable,
    Attribute::CheckValue,
    Attribute::WrapWithTrusted,
];

impl AttributeFormat {
    fn has(&self, attribute: Attribute) -> bool {
        self.has_newer_attributes || !NEWER_ATTRIBUTES.contains(&attribute)
    }

    /// The attributes that `listAttributes` prints in this dialect, in order.
    pub fn listed(&self) -> impl Iterator<Item = Attribute> {
        LISTED.into_iter().filter(|attribute| self.has(*attribute))
    }
}

/// The size in bytes of each attribute's type and length header, which the reported size includes.
const HEADER: usize = 8;

pub fn render(form: &AttributeFormat, dump: &AttributeDump) -> String {
    match dump {
        AttributeDump::One(attribute, value) => {
            format!("{}\n{}\n", attribute.name(), standalone(form, value))
        }
        AttributeDump::All(all) => {
            let mut text = form.dump_prefix.to_owned();
            for (attribute, value) in dumped(form, all) {
                text += &format!("{}\n{}\n", attribute.name(), in_dump(form, value));
            }
            text
        }
    }
}

/// The size in bytes and the attribute count that the client prints for a full dump (`-a 512`).
pub fn size_and_count(
    form: &AttributeFormat,
    attributes: &[(Attribute, AttributeValue)],
) -> (usize, usize) {
    let mut size = form.label_and_id_size;
    let mut count = 0;
    for (_, value) in dumped(form, attributes) {
        let length = match value {
            AttributeValue::Byte(_) => 1,
            AttributeValue::Number(_) => 4,
            // Already counted in `label_and_id_size`.
            AttributeValue::Text(_) => 0,
            AttributeValue::Integer(bytes) | AttributeValue::Bytes(bytes) => bytes.len(),
        };
        size += HEADER + length;
        count += 1;
    }
    (size, count)
}

/// Selects the attributes that a full dump includes in this dialect, in file order.
fn dumped<'a>(
    form: &AttributeFormat,
    all: &'a [(Attribute, AttributeValue)],
) -> impl Iterator<Item = (Attribute, &'a AttributeValue)> {
    DUMPED.iter().filter(|wanted| form.has(**wanted)).filter_map(|wanted| {
        all.iter().find(|(attribute, _)| attribute == wanted).map(|(name, value)| (*name, value))
    })
}

/// Formats a value for a dump of all attributes (`-a 512`). One-byte values are written as `0x01`
/// here, rather than as `0x00000001`.
fn in_dump(form: &AttributeFormat, value: &AttributeValue) -> String {
    match value {
        AttributeValue::Byte(byte) => format!("0x{byte:02x}"),
        value => standalone(form, value),
    }
}

/// Formats a single attribute's value, padding numbers to 32 bits.
fn standalone(form: &AttributeFormat, value: &AttributeValue) -> String {
    match value {
        AttributeValue::Byte(byte) => format!("0x{byte:08x}"),
        AttributeValue::Number(number) => format!("0x{number:08x}"),
        AttributeValue::Text(text) => text.clone(),
        AttributeValue::Integer(bytes) => format!("0x{}", hexadecimal::encode(bytes)),
        AttributeValue::Bytes(bytes) => form.bytes_prefix.to_owned() + &hexadecimal::encode(bytes),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::key_mgmt_util::output::{classic, v3};
    use AttributeValue::{Byte, Bytes, Integer, Number, Text};

    const CLASSIC: &AttributeFormat = &classic::TEMPLATES.attribute_file;
    const V3: &AttributeFormat = &v3::TEMPLATES.attribute_file;

    /// Builds the attributes of a key. Takes the modulus and exponent lengths; 0 omits the
    /// attribute.
    fn key(modulus: usize, exponent: usize) -> Vec<(Attribute, AttributeValue)> {
        let value = |attribute| match attribute {
            Attribute::Label => Text(String::from("a label of any length")),
            Attribute::Id => Text(String::new()),
            Attribute::ValueLength | Attribute::ModulusBits => Number(0),
            Attribute::CheckValue => Integer(vec![0; 3]),
            Attribute::Modulus => Bytes(vec![0; modulus]),
            Attribute::PublicExponent => Integer(vec![0; exponent]),
            _ => Byte(0),
        };
        let keep = |attribute: &Attribute| match attribute {
            Attribute::Modulus | Attribute::ModulusBits => modulus > 0,
            Attribute::PublicExponent => exponent > 0,
            _ => true,
        };
        let had = DUMPED.iter().copied().filter(keep);
        had.map(|attribute| (attribute, value(attribute))).collect()
    }

    #[test]
    fn total_size_and_number_of_attributes_match_the_documented_examples() {
        assert_eq!(size_and_count(CLASSIC, &key(0, 0)), (444, 17));
        assert_eq!(size_and_count(CLASSIC, &key(65, 0)), (529, 19));
        assert_eq!(size_and_count(CLASSIC, &key(256, 3)), (731, 20));
        assert_eq!(size_and_count(V3, &key(256, 3)), (801, 26));
    }

    #[test]
    fn attribute_value_is_written_on_the_line_below_its_name() {
        let file = |attribute, value| render(V3, &AttributeDump::One(attribute, value));
        assert_eq!(file(Attribute::KeyType, Byte(0x15)), "OBJ_ATTR_KEY_TYPE\n0x00000015\n");
        assert_eq!(file(Attribute::Label, Text("x y".into())), "OBJ_ATTR_LABEL\nx y\n");
        assert_eq!(
            file(Attribute::CheckValue, Integer(vec![0xc3, 0x3c, 0xbd])),
            "OBJ_ATTR_KCV\n0xc33cbd\n"
        );
    }
}
