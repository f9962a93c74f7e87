//! Key attributes sent by Java, and the defaults for attributes that a program omits.

use kmu_client::{Client, curve_of, curve_oid, strip_leading_zeros};
use kmu_hsm::attribute::{Attribute, AttributeNumber, Booleans};
use kmu_hsm::crypto::ml_dsa::{PARAMETER_SETS, ParameterSet};
use kmu_hsm::key::{Class, Key, KeyType, ML_DSA};
use kmu_hsm::names::{KeyId, Label};
use kmu_hsm::{ClientSdk, KeyTemplate};

use super::error::{Error, Result};
use super::wire::Decoder;

/// The attribute number of `CKA_VALUE`. Like the PKCS#11 attributes below, it has no variant in
/// `Attribute`.
pub const VALUE: AttributeNumber = 17;
const PRIVATE_EXPONENT: AttributeNumber = 291;
const PRIMES: [AttributeNumber; 2] = [292, 293];
pub const EC_PARAMS: AttributeNumber = 384;
pub const EC_POINT: AttributeNumber = 385;

/// The attribute for the ML-DSA parameter set. Only the Java classes use this number.
pub const PARAMETER_SET: AttributeNumber = 1 << 30;

/// The key attributes in a request, as `(type, value)` pairs.
pub struct AttributeList<'a>(Vec<(AttributeNumber, &'a [u8])>);

impl<'a> AttributeList<'a> {
    pub fn read(input: &mut Decoder<'a>) -> Result<Self> {
        let count = input.length()?;
        let mut attributes = Vec::new();
        for _ in 0..count {
            attributes.push((input.number()?, input.bytes()?));
        }
        Ok(Self(attributes))
    }

    /// Returns an attribute's raw value, or `None` if the request omits it.
    pub fn get(&self, number: AttributeNumber) -> Option<&'a [u8]> {
        self.0.iter().find(|(known, _)| *known == number).map(|(_, value)| *value)
    }

    /// Returns an attribute's value if it is a single byte.
    pub fn byte(&self, attribute: Attribute) -> Option<u8> {
        match self.get(attribute.number())? {
            [byte] => Some(*byte),
            _ => None,
        }
    }

    /// Returns an attribute's value as a 32-bit big-endian integer.
    pub fn number(&self, attribute: Attribute) -> Option<u32> {
        let value = self.get(attribute.number())?;
        value.try_into().ok().map(u32::from_be_bytes)
    }

    /// Returns a required attribute's value, or an error that reports `name` as missing.
    pub fn required(&self, number: AttributeNumber, name: &str) -> Result<&'a [u8]> {
        self.get(number).ok_or_else(|| Error::incomplete(name))
    }

    /// Checks that the template for a generated key contains no key material.
    ///
    /// # Errors
    /// Fails if the template has a key value, private exponent, prime or EC point.
    pub fn check_new(&self) -> Result<()> {
        let mut key_material = [VALUE, PRIVATE_EXPONENT, EC_POINT].into_iter().chain(PRIMES);
        if key_material.any(|number| self.get(number).is_some()) {
            return Err(Error::other(
                "the template of a generated key can't contain key material: use a key factory to \
                 import a key",
            ));
        }
        Ok(())
    }

    /// Checks that the class and key type attributes, if present, match the key.
    fn check_kind(&self, class: Class, key_type: KeyType) -> Result<()> {
        // `KeyType::Dsa` stands for ML-DSA here: those keys are stored as DSA keys, but their key
        // type attribute is `ML_DSA`.
        let type_number = if key_type == KeyType::Dsa { ML_DSA } else { key_type.number() };
        if self.contradicts(Attribute::Class, class.number())
            || self.contradicts(Attribute::KeyType, type_number)
        {
            return Err(Error::other("OBJECT_CLASS or KEY_TYPE doesn't match the key"));
        }
        Ok(())
    }

    fn contradicts(&self, attribute: Attribute, expected: u8) -> bool {
        self.get(attribute.number()).is_some_and(|value| value != [expected])
    }

    /// Builds the template for a new key by applying these attributes to the provider's defaults.
    pub fn template(
        &self,
        client: &Client,
        class: Class,
        key_type: KeyType,
    ) -> Result<KeyTemplate> {
        self.check_kind(class, key_type)?;

        let mut template = default_template(client.sdk(), class, key_type);
        if client.sdk() == ClientSdk::Three && self.get(Attribute::Label.number()).is_none() {
            template.label = random_label(client)?;
        }

        for (number, value) in &self.0 {
            // Skip key components such as `VALUE`, which have no variant in `Attribute`.
            let Some(attribute) = Attribute::from_number(*number) else { continue };
            set_attribute(&mut template, attribute, value)?;
        }
        Ok(template)
    }

    /// Whether a key has all these attributes.
    ///
    /// # Errors
    /// Fails if one of the attributes isn't searchable.
    pub fn matches(&self, key: &Key) -> Result<bool> {
        for (number, value) in &self.0 {
            if !has_value(key, *number, value)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

fn set_attribute(template: &mut KeyTemplate, attribute: Attribute, value: &[u8]) -> Result<()> {
    let is_true = value == [1];
    match attribute {
        Attribute::Token => template.token = is_true,
        Attribute::Label => {
            let label = String::from_utf8_lossy(value);
            template.label = Label::new(&label).map_err(|_| Error::other("LABEL is too long"))?;
        }
        Attribute::Id => {
            template.id = KeyId::new(value).map_err(|_| Error::other("ID is too long"))?;
        }
        // Any attribute can be passed here, because `booleans.with` ignores non-boolean ones.
        _ => template.booleans = template.booleans.with(attribute, is_true),
    }
    Ok(())
}

/// The attributes of a new key for which the program specifies none.
fn default_template(sdk: ClientSdk, class: Class, key_type: KeyType) -> KeyTemplate {
    let mut booleans = Booleans::of(default_usage(class))
        .with(Attribute::Private, true)
        .with(Attribute::Extractable, true)
        .with(Attribute::Destroyable, true)
        .with(Attribute::Sensitive, class != Class::Public);
    if sdk == ClientSdk::Three {
        let can_derive = class == Class::Private && key_type == KeyType::Ec;
        booleans = booleans.with(Attribute::Derive, can_derive);
    }

    let mut template = KeyTemplate::new(booleans);
    template.token = false;
    template
}

/// Whether a key's attribute has this value. Fails if the attribute isn't searchable.
fn has_value(key: &Key, number: AttributeNumber, value: &[u8]) -> Result<bool> {
    Ok(match Attribute::from_number(number) {
        Some(Attribute::Class) => value == [key.class.number()],
        Some(Attribute::KeyType) => value == [key.type_number()],
        Some(Attribute::Token) => value == [u8::from(key.token)],
        Some(Attribute::Label) => value == key.label.as_str().as_bytes(),
        Some(Attribute::Id) => value == key.id.as_bytes(),
        Some(Attribute::ValueLength) => value == size(key).to_be_bytes(),
        Some(Attribute::ModulusBits) => {
            key.key_type == KeyType::Rsa && value == key.modulus_bits.to_be_bytes()
        }
        Some(Attribute::Modulus) => strip_leading_zeros(value) == strip_leading_zeros(&key.modulus),
        Some(Attribute::PublicExponent) => {
            strip_leading_zeros(value) == strip_leading_zeros(&key.public_exponent)
        }
        Some(attribute) if is_boolean(attribute) => {
            value == [u8::from(key.booleans.has(attribute))]
        }
        // The remaining attributes have no variant in `Attribute`.
        _ => has_value_by_number(key, number, value)?,
    })
}

/// Like [`has_value`], for the attributes that this module identifies by number.
fn has_value_by_number(key: &Key, number: AttributeNumber, value: &[u8]) -> Result<bool> {
    Ok(match number {
        EC_PARAMS => curve_of(key).is_some_and(|curve| curve_oid(curve) == value),
        // An EC key stores its public point in `modulus`.
        EC_POINT => key.key_type == KeyType::Ec && value == key.modulus,
        PARAMETER_SET => {
            let index = key.parameter_set().and_then(parameter_set_index);
            index.is_some_and(|index| value == [index])
        }
        _ => return Err(Error::other("keys can't be searched by their secret values")),
    })
}

fn is_boolean(attribute: Attribute) -> bool {
    // `Booleans` ignores any other attribute.
    Booleans::of(&[attribute]).has(attribute)
}

/// Generates the random label that Client SDK 3 assigns to a key without one.
fn random_label(client: &Client) -> Result<Label> {
    let mut number = [0; 8];
    client.with(|session| {
        session.fill_random(&mut number);
        Ok::<_, Error>(())
    })?;
    let label = format!("{:016x}", u64::from_be_bytes(number));
    Label::new(&label).map_err(|_| Error::other("LABEL is too long"))
}

/// The default usage attributes of a new key. They depend only on its class, so even an EC private
/// key has `DECRYPT`.
fn default_usage(class: Class) -> &'static [Attribute] {
    use Attribute::{Decrypt, Encrypt, Sign, Unwrap, Verify, Wrap};
    match class {
        Class::Public => &[Encrypt, Verify, Wrap],
        Class::Private => &[Decrypt, Sign, Unwrap],
        Class::Secret => &[Encrypt, Decrypt, Sign, Verify, Wrap, Unwrap],
    }
}

/// The index of a parameter set in the Java class `MldsaAlgorithm`.
fn parameter_set_index(set: ParameterSet) -> Option<u8> {
    PARAMETER_SETS.iter().position(|known| *known == set).and_then(|index| index.try_into().ok())
}

/// Returns the key size in bits: the value length, curve size or modulus size.
pub fn size(key: &Key) -> u32 {
    if key.class == Class::Secret {
        key.value_length.saturating_mul(8)
    } else if let Some(curve) = curve_of(key) {
        curve.key_bits.into()
    } else {
        key.modulus_bits
    }
}
