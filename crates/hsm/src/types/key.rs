//! Keys with their classes, types and attributes, and the options for creating them.

use std::fmt;

use crate::crypto::check_value::CheckValue;
use crate::crypto::curve::ED25519;
use crate::crypto::ml_dsa::ParameterSet;
use zeroize::Zeroizing;

use crate::types::attribute::{Attribute, AttributeNumber, AttributeValue, BOOLEANS, Booleans};
use crate::types::attribute_template::AttributeTemplate;
#[allow(deprecated)]
use crate::types::chosen::ChosenAttributes;
use crate::types::clock::Milliseconds;
use crate::types::names::{Handle, KeyId, Label, UserId};
use crate::types::token::Service;

/// Declares an enum whose discriminants are the HSM's numeric codes, with conversions both ways.
macro_rules! numbered {
    (
        $(#[$outer:meta])*
        $name:ident { $($(#[$doc:meta])* $variant:ident = $number:literal),* $(,)? }
    ) => {
        $(#[$outer])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $name {
            $($(#[$doc])* $variant = $number),*
        }

        impl $name {
            /// The HSM's numeric code for this variant.
            #[must_use]
            pub fn number(self) -> u8 {
                self as u8
            }

            /// Returns the variant for an HSM code, or `None` if the code is unknown.
            #[must_use]
            pub fn from_number(number: u8) -> Option<Self> {
                match number {
                    $($number => Some(Self::$variant),)*
                    _ => None,
                }
            }
        }
    };
}

numbered! {
    /// A key's PKCS#11 object class (`CKA_CLASS`).
    Class {
        /// The public key of a pair (`CKO_PUBLIC_KEY`).
        Public = 2,
        /// The private key of a pair (`CKO_PRIVATE_KEY`).
        Private = 3,
        /// A symmetric key (`CKO_SECRET_KEY`).
        Secret = 4,
    }
}

impl fmt::Display for Class {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Public => "public",
            Self::Private => "private",
            Self::Secret => "secret",
        })
    }
}

numbered! {
    /// A key's algorithm, numbered as in PKCS#11 (`CKA_KEY_TYPE`).
    KeyType {
        /// An RSA key (`CKK_RSA`).
        Rsa = 0,
        /// A DSA key (`CKK_DSA`). ML-DSA keys are stored with this type too.
        Dsa = 1,
        /// An elliptic-curve key (`CKK_EC`). Ed25519 keys are stored with this type too.
        Ec = 3,
        /// A secret for HMAC or key derivation (`CKK_GENERIC_SECRET`).
        GenericSecret = 16,
        /// An RC4 key (`CKK_RC4`).
        Rc4 = 18,
        /// A three-key Triple DES key (`CKK_DES3`).
        Des3 = 21,
        /// An AES key (`CKK_AES`).
        Aes = 31,
    }
}

/// PKCS#11's `CKA_MODIFIABLE`. A key without this attribute is modifiable.
pub(crate) const MODIFIABLE: AttributeNumber = 368;

/// PKCS#11's `CKK_ML_DSA` key type.
pub const ML_DSA: u8 = 74;

/// The attribute that stores how many users must approve a change to the key. If it is absent,
/// `m_value` applies.
const MANAGE_M_VALUE: AttributeNumber = (1 << 31) + 6;

/// A key's attributes and ownership, without the key material.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key {
    /// The handle that commands use to refer to the key.
    pub handle: Handle,
    /// The class: public, private or secret.
    pub class: Class,
    /// The key's algorithm. ML-DSA keys are stored as DSA, and Ed25519 keys as EC.
    pub key_type: KeyType,
    /// A user-chosen name, which doesn't have to be unique.
    pub label: Label,
    /// A user-chosen ID, which may be empty.
    pub id: KeyId,
    /// The ID of the user who owns the key.
    pub owner: UserId,
    /// The other users who may use the key, sorted by ID.
    pub shared_with: Vec<UserId>,
    /// The quorum size for using the key. 0 or 1 means that no other user has to approve.
    pub m_value: u8,
    /// True for a persistent (token) key, false for a session key.
    pub token: bool,
    /// The boolean attributes, such as SIGN and EXTRACTABLE.
    pub booleans: Booleans,
    /// The length of the key's value in bytes (`OBJ_ATTR_VALUE_LEN`).
    pub value_length: u32,
    /// The key check value (KCV), which identifies the key without revealing it.
    pub check_value: CheckValue,
    /// The RSA modulus, DSA prime, EC point or ML-DSA public key. Empty for a secret key.
    pub modulus: Vec<u8>,
    /// The length of the modulus in bits, the curve's OpenSSL NID, or the number of the ML-DSA
    /// parameter set. 0 for a secret key.
    pub modulus_bits: u32,
    /// The RSA public exponent, big endian. Empty for other keys.
    pub public_exponent: Vec<u8>,
    /// When the key was stored on its home node, which then replicates it to the other nodes.
    pub created: Milliseconds,
    /// The attributes that have no field of their own, as `(attribute number, value)` pairs. These
    /// are MODIFIABLE, the wrap and unwrap templates, the management quorum size, and attributes
    /// that the HSM stores for a client without interpreting them.
    pub others: Vec<(AttributeNumber, Vec<u8>)>,
}

impl Key {
    /// The value of an attribute, if the key has it.
    #[must_use]
    pub fn attribute(&self, attribute: Attribute) -> Option<AttributeValue> {
        use AttributeValue::{Byte, Bytes, Integer, Number, Text};
        let is_asymmetric = !self.modulus.is_empty();
        Some(match attribute {
            Attribute::Class => Byte(self.class.number()),
            Attribute::KeyType => Byte(self.key_type.number()),
            Attribute::Token => Byte(u8::from(self.token)),
            Attribute::Label => Text(self.label.as_str().to_owned()),
            Attribute::Id => Text(String::from_utf8_lossy(self.id.as_bytes()).into_owned()),
            Attribute::ValueLength => Number(self.value_length),
            Attribute::CheckValue => Integer(self.check_value.to_vec()),
            Attribute::Modulus if is_asymmetric => Bytes(self.modulus.clone()),
            Attribute::ModulusBits if is_asymmetric => Number(self.modulus_bits),
            Attribute::PublicExponent if !self.public_exponent.is_empty() => {
                Integer(self.public_exponent.clone())
            }
            boolean if BOOLEANS.contains(&boolean) => Byte(u8::from(self.booleans.has(boolean))),
            _ => return None,
        })
    }

    /// Returns the parameter set if this is an ML-DSA key. Such keys have [`KeyType`] DSA, with 44,
    /// 65 or 87 in `modulus_bits`.
    #[must_use]
    pub fn parameter_set(&self) -> Option<ParameterSet> {
        if self.key_type != KeyType::Dsa {
            return None;
        }
        ParameterSet::from_number(self.modulus_bits)
    }

    /// Whether the key may be exported in plaintext: it is extractable, and needs no trusted
    /// wrapping key.
    #[must_use]
    pub fn can_leave_in_clear(&self) -> bool {
        self.booleans.has(Attribute::Extractable) && !self.booleans.has(Attribute::WrapWithTrusted)
    }

    /// Whether this is an Ed25519 key.
    #[must_use]
    pub fn is_edwards(&self) -> bool {
        self.key_type == KeyType::Ec && self.curve_nid() == ED25519.nid
    }

    /// The NID of an EC key's curve, which CloudHSM stores in place of the modulus size.
    pub(crate) fn curve_nid(&self) -> u32 {
        self.modulus_bits
    }

    /// The key type's numeric code. For ML-DSA keys, this is `ML_DSA`, although they are stored as
    /// DSA.
    #[must_use]
    pub fn type_number(&self) -> u8 {
        if self.parameter_set().is_some() { ML_DSA } else { self.key_type.number() }
    }

    /// Whether the key's attributes can be changed.
    #[must_use]
    pub fn is_modifiable(&self) -> bool {
        self.other(MODIFIABLE) != Some(0)
    }

    /// Makes all attributes of the key read-only.
    pub(crate) fn freeze(&mut self) {
        self.set_other(MODIFIABLE, vec![0]);
    }

    /// The quorum size for `service`. 0 or 1 means that no other user has to approve.
    #[must_use]
    pub fn m_value_for(&self, service: Service) -> u8 {
        if service == Service::ManageKey {
            self.other(MANAGE_M_VALUE).unwrap_or(self.m_value)
        } else {
            self.m_value
        }
    }

    /// The larger of the key's usage and management quorum sizes.
    pub(crate) fn highest_m_value(&self) -> u8 {
        self.m_value.max(self.m_value_for(Service::ManageKey))
    }

    /// Returns whether the key stores a management quorum size separately from its usage quorum
    /// size. The two sizes may still be equal.
    pub(crate) fn separates_management(&self) -> bool {
        self.other(MANAGE_M_VALUE).is_some()
    }

    /// Stores the management quorum size explicitly, instead of letting it default to the usage
    /// quorum size. The number of required approvals stays the same, but `separates_management` now
    /// returns true.
    pub(crate) fn separate_management(&mut self) {
        self.set_other(MANAGE_M_VALUE, vec![self.m_value_for(Service::ManageKey)]);
    }

    pub(crate) fn set_manage_m_value(&mut self, m_value: u8) {
        if m_value != self.m_value {
            self.set_other(MANAGE_M_VALUE, vec![m_value]);
        }
    }

    /// Returns the key's wrap template ([`Attribute::WrapTemplate`]) or unwrap template
    /// ([`Attribute::UnwrapTemplate`]). The template is empty if the key has none.
    #[must_use]
    pub fn template(&self, which: Attribute) -> AttributeTemplate {
        let bytes = self.other_bytes(which.number());
        bytes.and_then(AttributeTemplate::from_bytes).unwrap_or_default()
    }

    pub(crate) fn set_template(&mut self, which: Attribute, template: AttributeTemplate) {
        if template != AttributeTemplate::default() {
            self.set_other(which.number(), template.to_bytes());
        }
    }

    fn other(&self, attribute: AttributeNumber) -> Option<u8> {
        self.other_bytes(attribute)?.first().copied()
    }

    fn other_bytes(&self, attribute: AttributeNumber) -> Option<&[u8]> {
        let other = self.others.iter().find(|(number, _)| *number == attribute);
        other.map(|(_, value)| value.as_slice())
    }

    /// Sets an attribute. The list stays sorted by number, as it is after decoding a record.
    pub(crate) fn set_other(&mut self, attribute: AttributeNumber, value: Vec<u8>) {
        self.others.retain(|(number, _)| *number != attribute);
        self.others.push((attribute, value));
        self.others.sort_unstable_by_key(|(number, _)| *number);
    }
}

/// A key with its material.
pub struct OpenKey {
    /// The key's attributes. For a new key, the cluster assigns the handle and creation time.
    pub key: Key,
    /// The PKCS#8 DER of a private key, the SubjectPublicKeyInfo DER of a public key, or the bytes
    /// of a secret key.
    pub material: Zeroizing<Vec<u8>>,
}

impl OpenKey {
    pub(crate) fn duplicate(&self) -> Self {
        Self { key: self.key.clone(), material: self.material.clone() }
    }
}

/// Options for creating a key. The HSM chooses all other attributes. The default is a persistent,
/// extractable, unshared key with no label.
#[derive(Clone, Debug)]
pub struct KeyOptions {
    /// The label, which applies to both keys of a pair.
    pub label: Label,
    /// The key ID, which may be empty. It applies to both keys of a pair.
    pub id: KeyId,
    /// Whether to create a session key, which exists only on the session's node and doesn't outlive
    /// the session.
    pub session: bool,
    /// Whether the private or secret key is extractable.
    pub extractable: bool,
    /// Whether only a trusted key may wrap the private or secret key.
    pub wrap_with_trusted: bool,
    /// The users besides the owner who may use the private or secret key, sorted and without
    /// duplicates.
    pub shared_with: Vec<UserId>,
    /// The number of users who must approve using or managing the private or secret key.
    pub m_value: u8,
    /// The minimum number of nodes that must receive the new key. If fewer do, the request is
    /// reported as incomplete. Ignored if it exceeds the size of the cluster.
    pub minimum_servers: u8,
    /// Attributes that replace the HSM's defaults, and the management quorum size. If this is set,
    /// the `label`, `id`, `extractable` and `wrap_with_trusted` fields are ignored. New code should
    /// use [`KeyTemplate`](crate::KeyTemplate) instead.
    #[allow(deprecated)]
    pub chosen: Option<ChosenAttributes>,
}

impl Default for KeyOptions {
    fn default() -> Self {
        Self {
            label: Label::default(),
            id: KeyId::default(),
            session: false,
            extractable: true,
            wrap_with_trusted: false,
            shared_with: Vec::new(),
            m_value: 0,
            minimum_servers: 0,
            chosen: None,
        }
    }
}

/// The handles of a newly created key pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyPair {
    /// The public key's handle.
    pub public: Handle,
    /// The private key's handle.
    pub private: Handle,
}
