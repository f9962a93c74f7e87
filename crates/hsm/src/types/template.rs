//! Attribute templates for new keys.

use crate::crypto::curve::Curve;
use crate::types::attribute::{Attribute, AttributeNumber, Booleans};
use crate::types::attribute_template::AttributeTemplate;
use crate::types::key::{Class, KeyType};
use crate::types::names::{KeyId, Label, UserId};

/// The attributes of a new key. Each key of a pair has its own template.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct KeyTemplate {
    /// A user-chosen name, which doesn't have to be unique.
    pub label: Label,
    /// A user-chosen ID, which may be empty.
    pub id: KeyId,
    /// Whether the key is persistent. A session key exists on only one node, and is deleted when
    /// the login ends.
    pub token: bool,
    /// The boolean attributes that are true. The HSM overrides LOCAL, ALWAYS_SENSITIVE and
    /// NEVER_EXTRACTABLE.
    pub booleans: Booleans,
    /// Whether attributes can be changed later.
    pub modifiable: bool,
    /// The other users who may use the key, sorted and without duplicates. Public keys are
    /// available to all users.
    pub shared_with: Vec<UserId>,
    /// The number of approvals needed to use a private or secret key.
    pub m_value: u8,
    /// The number of users who must approve a change to a private or secret key.
    pub manage_m_value: u8,
    /// The attributes that a key must have to be wrapped by this one.
    pub wrap_template: AttributeTemplate,
    /// The attributes to set on keys that are unwrapped with this key.
    pub unwrap_template: AttributeTemplate,
    /// Additional attributes, by number, that only the client interprets.
    pub others: Vec<(AttributeNumber, Vec<u8>)>,
    /// The curve that an unwrapped key must have.
    pub curve: Option<&'static Curve>,
    /// The length in bytes that an unwrapped secret key must have. With unpadded key wrap or a
    /// block cipher, trailing zero padding is removed to reach this length.
    pub value_length: Option<u32>,
    /// The SubjectPublicKeyInfo that an unwrapped private key must have, in canonical DER.
    pub public_key_info: Option<Vec<u8>>,
    /// Whether a derived key takes its history attributes from its base key, as PKCS#11 specifies.
    ///
    /// If true, LOCAL is false, and ALWAYS_SENSITIVE and NEVER_EXTRACTABLE can be true only if they
    /// are true for the base key. If false, the key is treated like a generated key, as on
    /// CloudHSM.
    pub inherits_history: bool,
}

impl KeyTemplate {
    /// Creates a template for a persistent, unshared, unlabeled key with these boolean attributes.
    #[must_use]
    pub fn new(booleans: Booleans) -> Self {
        Self {
            label: Label::default(),
            id: KeyId::default(),
            token: true,
            booleans,
            modifiable: true,
            shared_with: Vec::new(),
            m_value: 0,
            manage_m_value: 0,
            wrap_template: AttributeTemplate::default(),
            unwrap_template: AttributeTemplate::default(),
            others: Vec::new(),
            curve: None,
            value_length: None,
            public_key_info: None,
            inherits_history: false,
        }
    }

    /// Like [`KeyTemplate::new`], but with the default attributes for `class` and `key_type`.
    #[must_use]
    pub fn initial(class: Class, key_type: KeyType) -> Self {
        let is_private_or_secret = class != Class::Public;
        let booleans = Booleans::of(initial_uses(class, key_type))
            .with(Attribute::Destroyable, true)
            .with(Attribute::Extractable, true)
            .with(Attribute::Private, is_private_or_secret)
            .with(Attribute::Sensitive, is_private_or_secret);
        Self::new(booleans)
    }
}

/// The usage attributes, such as SIGN, that are true by default for `class` and `key_type`.
#[must_use]
pub fn initial_uses(class: Class, key_type: KeyType) -> &'static [Attribute] {
    use Attribute::{Decrypt, Encrypt, Sign, Unwrap, Verify, Wrap};
    match (class, key_type) {
        (Class::Public, KeyType::Rsa) => &[Encrypt, Verify],
        (Class::Public, _) => &[Verify],
        (Class::Private, KeyType::Rsa) => &[Decrypt, Unwrap, Sign],
        (Class::Private, _) => &[Sign],
        (Class::Secret, KeyType::Aes) => &[Encrypt, Decrypt, Wrap, Unwrap],
        (Class::Secret, KeyType::Des3 | KeyType::Rc4) => &[Encrypt, Decrypt],
        (Class::Secret, _) => &[],
    }
}
