//! Key attributes: names, numbers and values.

/// A numeric attribute ID, either from PKCS#11 or vendor-defined.
pub type AttributeNumber = u32;

/// A pseudo-attribute number that requests all of a key's attributes.
pub const ALL_ATTRIBUTES: AttributeNumber = 512;

/// Declares `Attribute` and `ATTRIBUTES` from one list, which must be sorted by number.
macro_rules! attributes {
    ($($(#[$doc:meta])* $name:ident = $number:literal, $text:literal;)*) => {
        /// A key attribute. Each discriminant is the attribute's number.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Attribute {
            $($(#[$doc])* $name = $number),*
        }

        /// All attributes with their names, sorted by number.
        pub const ATTRIBUTES: &[(Attribute, &str)] = &[$((Attribute::$name, $text)),*];
    };
}

attributes! {
    /// The class: public, private or secret.
    Class = 0, "OBJ_ATTR_CLASS";
    /// Whether the key is persistent (1) or belongs to a session (0).
    Token = 1, "OBJ_ATTR_TOKEN";
    /// Whether the key is a private object in PKCS#11's sense, which is hidden without a login.
    Private = 2, "OBJ_ATTR_PRIVATE";
    /// A user-chosen name for the key.
    Label = 3, "OBJ_ATTR_LABEL";
    /// Whether a crypto officer has marked the key as trusted.
    Trusted = 134, "OBJ_ATTR_TRUSTED";
    /// The key type: RSA, EC, AES and so on.
    KeyType = 256, "OBJ_ATTR_KEY_TYPE";
    /// A user-chosen identifier for the key.
    Id = 258, "OBJ_ATTR_ID";
    /// Whether the key's secret values are unreadable as attributes. It may still be exportable.
    Sensitive = 259, "OBJ_ATTR_SENSITIVE";
    /// Whether the key may encrypt.
    Encrypt = 260, "OBJ_ATTR_ENCRYPT";
    /// Whether the key may decrypt.
    Decrypt = 261, "OBJ_ATTR_DECRYPT";
    /// Whether the key may wrap others.
    Wrap = 262, "OBJ_ATTR_WRAP";
    /// Whether the key may unwrap others.
    Unwrap = 263, "OBJ_ATTR_UNWRAP";
    /// Whether the key may sign.
    Sign = 264, "OBJ_ATTR_SIGN";
    /// Whether the key may verify signatures.
    Verify = 266, "OBJ_ATTR_VERIFY";
    /// Whether other keys may be derived from the key.
    Derive = 268, "OBJ_ATTR_DERIVE";
    /// The RSA modulus, DSA prime, uncompressed EC point, or Ed25519 or ML-DSA public key.
    Modulus = 288, "OBJ_ATTR_MODULUS";
    /// The length of the RSA modulus or DSA prime in bits, the EC curve's OpenSSL NID, or the
    /// number of the ML-DSA parameter set.
    ModulusBits = 289, "OBJ_ATTR_MODULUS_BITS";
    /// The RSA public exponent.
    PublicExponent = 290, "OBJ_ATTR_PUBLIC_EXPONENT";
    /// The length of the key's value in bytes.
    ValueLength = 353, "OBJ_ATTR_VALUE_LEN";
    /// Whether the key may be exported or wrapped.
    Extractable = 354, "OBJ_ATTR_EXTRACTABLE";
    /// Whether the HSM itself generated the key.
    Local = 355, "OBJ_ATTR_LOCAL";
    /// Whether the key was never extractable.
    NeverExtractable = 356, "OBJ_ATTR_NEVER_EXTRACTABLE";
    /// Whether the key was always sensitive.
    AlwaysSensitive = 357, "OBJ_ATTR_ALWAYS_SENSITIVE";
    /// Whether the key may be deleted.
    Destroyable = 370, "OBJ_ATTR_DESTROYABLE";
    /// The key check value (KCV): three bytes that identify the key without revealing it.
    CheckValue = 371, "OBJ_ATTR_KCV";
    /// Whether only a trusted key may wrap this one.
    WrapWithTrusted = 528, "OBJ_ATTR_WRAP_WITH_TRUSTED";
    /// The attributes that a key must have to be wrapped by this one.
    WrapTemplate = 1_073_742_353, "OBJ_ATTR_WRAP_TEMPLATE";
    /// The attributes that a key gets when this one unwraps it.
    UnwrapTemplate = 1_073_742_354, "OBJ_ATTR_UNWRAP_TEMPLATE";
}

impl Attribute {
    /// The attribute with this number.
    #[must_use]
    pub fn from_number(number: AttributeNumber) -> Option<Self> {
        let row = ATTRIBUTES.iter().find(|(attribute, _)| attribute.number() == number);
        row.map(|(attribute, _)| *attribute)
    }

    /// The attribute's numeric ID, such as 3 for `OBJ_ATTR_LABEL`.
    #[must_use]
    pub fn number(self) -> AttributeNumber {
        self as AttributeNumber
    }

    /// The attribute's name, `OBJ_ATTR_…`.
    #[must_use]
    pub fn name(self) -> &'static str {
        let row = ATTRIBUTES.iter().find(|(attribute, _)| *attribute == self);
        row.map_or("INVALID_ATTRIBUTE", |(_, name)| name)
    }
}

/// A key's boolean attributes, stored as a bit set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Booleans(u32);

/// The attributes that `Booleans` can hold. An attribute's index is its bit in stored records, so
/// new ones must be added at the end. TOKEN is stored in a separate field of `Key`.
pub(crate) const BOOLEANS: [Attribute; 16] = [
    Attribute::Encrypt,
    Attribute::Decrypt,
    Attribute::Wrap,
    Attribute::Unwrap,
    Attribute::Sign,
    Attribute::Verify,
    Attribute::Derive,
    Attribute::Local,
    Attribute::Sensitive,
    Attribute::Extractable,
    Attribute::NeverExtractable,
    Attribute::AlwaysSensitive,
    Attribute::Destroyable,
    Attribute::Trusted,
    Attribute::WrapWithTrusted,
    Attribute::Private,
];

/// The key usage attributes, from ENCRYPT to DERIVE.
pub(crate) const USES: &[Attribute] = BOOLEANS.split_at(7).0;

impl Booleans {
    /// Creates a set in which `attributes` are true. TOKEN and non-boolean attributes are ignored.
    #[must_use]
    pub fn of(attributes: &[Attribute]) -> Self {
        attributes.iter().fold(Self(0), |set, attribute| set.with(*attribute, true))
    }

    /// Returns the bitmask used in stored records.
    #[must_use]
    pub fn to_bits(self) -> u32 {
        self.0
    }

    /// Creates a set from a stored bitmask.
    #[must_use]
    pub fn from_bits(bits: u32) -> Self {
        Self(bits)
    }

    /// Whether `attribute` is set.
    #[must_use]
    pub fn has(self, attribute: Attribute) -> bool {
        Self::bit(attribute).is_some_and(|bit| self.0 & bit != 0)
    }

    /// Returns a copy with `attribute` set to `value`.
    #[must_use]
    pub fn with(self, attribute: Attribute, value: bool) -> Self {
        match Self::bit(attribute) {
            Some(bit) if value => Self(self.0 | bit),
            Some(bit) => Self(self.0 & !bit),
            None => self,
        }
    }

    fn bit(attribute: Attribute) -> Option<u32> {
        BOOLEANS.iter().position(|row| *row == attribute).map(|index| 1 << index)
    }
}

/// The value of an attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AttributeValue {
    /// A one-byte value: a boolean, key class or key type.
    Byte(u8),
    /// A four-byte value: a length, bit count or curve NID.
    Number(u32),
    /// A label or key ID.
    Text(String),
    /// A big-endian integer: a check value or public exponent.
    Integer(Vec<u8>),
    /// Raw bytes, such as a modulus or an EC point.
    Bytes(Vec<u8>),
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Also checks that the table of attributes is sorted by number.
    #[test]
    fn every_attribute_can_be_looked_up_by_its_number() {
        assert!(ATTRIBUTES.windows(2).all(|pair| pair[0].0.number() < pair[1].0.number()));
        for (attribute, name) in ATTRIBUTES {
            assert_eq!(Attribute::from_number(attribute.number()), Some(*attribute));
            assert_eq!(attribute.name(), *name);
        }
        assert_eq!(Attribute::from_number(ALL_ATTRIBUTES), None);
    }

    #[test]
    fn setting_one_boolean_attribute_leaves_the_others_unchanged() {
        let set = Booleans::of(&[Attribute::Sign, Attribute::Local]);
        assert!(set.has(Attribute::Sign) && !set.has(Attribute::Verify));
        let changed = set.with(Attribute::Sign, false).with(Attribute::Verify, true);
        assert!(!changed.has(Attribute::Sign) && changed.has(Attribute::Verify));
        assert!(changed.has(Attribute::Local));
        assert_eq!(set.with(Attribute::Label, true), set);
        assert_eq!(Booleans::from_bits(changed.to_bits()), changed);
    }
}
