//! Builds a new key from a template and the properties of its key material.

use zeroize::Zeroizing;

use crate::crypto::asymmetric::{Algorithm, PrivateKey, PublicKey};
use crate::crypto::check_value::{self, CheckValue};
use crate::types::{
    Attribute, Booleans, Class, Handle, Key, KeyTemplate, KeyType, OpenKey, Outcome, Refusal,
    UserId,
};

/// Determines a new key's LOCAL, ALWAYS_SENSITIVE and NEVER_EXTRACTABLE attributes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The key was generated inside the HSM.
    Generated,
    /// Created outside the HSM.
    Imported,
}

/// Builds a public key. VALUE_LEN is the key's length in the HSM's own format: the raw point for
/// EC, the modulus plus an exponent padded to the same length for RSA, and the DER encoding for
/// DSA.
pub fn public(
    template: &KeyTemplate,
    owner: UserId,
    origin: Origin,
    public: &PublicKey,
) -> OpenKey {
    let value_length = match public.algorithm {
        Algorithm::Rsa => 2 * public.modulus.len(),
        // For an EC key, `modulus` holds the point.
        Algorithm::Ec => public.modulus.len(),
        Algorithm::Dsa => public.der.len(),
    };

    let key = Key {
        value_length: length(value_length),
        ..asymmetric_key(template, owner, Class::Public, origin, public)
    };
    OpenKey { key, material: Zeroizing::new(public.der.clone()) }
}

/// Builds a private key. Its VALUE_LEN is the length of the PKCS#8 DER.
pub fn private(
    template: &KeyTemplate,
    owner: UserId,
    origin: Origin,
    private: PrivateKey,
) -> OpenKey {
    let key = Key {
        value_length: length(private.der.len()),
        ..asymmetric_key(template, owner, Class::Private, origin, &private.public)
    };
    OpenKey { key, material: private.der }
}

/// Builds a secret key. Its VALUE_LEN is the length of `bytes`.
pub fn secret(
    template: &KeyTemplate,
    owner: UserId,
    origin: Origin,
    key_type: KeyType,
    check_value: CheckValue,
    bytes: Zeroizing<Vec<u8>>,
) -> OpenKey {
    let key = Key {
        value_length: length(bytes.len()),
        ..from_template(template, owner, Class::Secret, key_type, origin, check_value)
    };
    OpenKey { key, material: bytes }
}

/// Builds either half of a key pair, with the attributes that come from its public key.
fn asymmetric_key(
    template: &KeyTemplate,
    owner: UserId,
    class: Class,
    origin: Origin,
    public: &PublicKey,
) -> Key {
    let check_value = check_value::of_public_key(&public.der);
    Key {
        modulus: public.modulus.clone(),
        modulus_bits: public.modulus_bits,
        public_exponent: public.public_exponent.clone(),
        ..from_template(template, owner, class, key_type(public), origin, check_value)
    }
}

/// Builds a key without a handle, and without the sizes and numbers that depend on its material.
fn from_template(
    template: &KeyTemplate,
    owner: UserId,
    class: Class,
    key_type: KeyType,
    origin: Origin,
    check_value: CheckValue,
) -> Key {
    let mut key = Key {
        handle: Handle(0),
        class,
        key_type,
        label: template.label.clone(),
        id: template.id.clone(),
        owner,
        shared_with: Vec::new(),
        m_value: 0,
        token: template.token,
        booleans: with_history(template.booleans, origin),
        value_length: 0,
        check_value,
        modulus: Vec::new(),
        modulus_bits: 0,
        public_exponent: Vec::new(),
        created: 0,
        others: Vec::new(),
    };
    if !template.modifiable {
        key.freeze();
    }

    // A public key is available to all users, so it has no sharing list and no quorum.
    if class != Class::Public {
        key.shared_with.clone_from(&template.shared_with);
        key.m_value = template.m_value;
        key.set_manage_m_value(template.manage_m_value);
    }

    key.set_template(Attribute::WrapTemplate, template.wrap_template);
    key.set_template(Attribute::UnwrapTemplate, template.unwrap_template);
    for (attribute, value) in &template.others {
        key.set_other(*attribute, value.clone());
    }
    key
}

/// Sets LOCAL, ALWAYS_SENSITIVE and NEVER_EXTRACTABLE. They are all false for an imported key,
/// because it has been outside the HSM.
fn with_history(booleans: Booleans, origin: Origin) -> Booleans {
    let generated = origin == Origin::Generated;
    booleans
        .with(Attribute::Local, generated)
        .with(Attribute::AlwaysSensitive, generated && booleans.has(Attribute::Sensitive))
        .with(Attribute::NeverExtractable, generated && !booleans.has(Attribute::Extractable))
}

/// Maps a public key's algorithm to its key type.
pub fn key_type(public: &PublicKey) -> KeyType {
    match public.algorithm {
        Algorithm::Rsa => KeyType::Rsa,
        Algorithm::Dsa => KeyType::Dsa,
        Algorithm::Ec => KeyType::Ec,
    }
}

/// Converts a length to `u32` for VALUE_LEN. No key is long enough to overflow it.
fn length(bytes: usize) -> u32 {
    u32::try_from(bytes).unwrap_or(u32::MAX)
}

/// Converts a key type number. The caller must still check that the type is symmetric.
pub(crate) fn secret_type(number: u32) -> Outcome<KeyType> {
    let key_type = u8::try_from(number).ok().and_then(KeyType::from_number);
    key_type.ok_or_else(|| not_symmetric(number))
}

/// The error for a number that isn't a symmetric key type.
pub(crate) fn not_symmetric(number: u32) -> Refusal {
    Refusal::arguments(format!("{number} is not the type of a symmetric key"))
}
