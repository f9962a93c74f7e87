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

/// Declares an enumeration with the HSM's numbers.
macro_rules! numbered {
    ($(#[$outer:meta])* $name:ident { $($(#[$doc:meta])* $variant:ident = $number:literal),* $(,)? }) => {
        $(#[$outer])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $name {
            $($(#[$doc])* $variant = $number),*
        }

        impl $name {
            /// The HSM's number for this value.
            #[must_use]
            pub fn number(self) -> u8 {
                self as u8
            }

            /// The value with this HSM number.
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
    /// The class of a key.
    Class {
        /// The public half of a pair.
        Public = 2,
        /// The private half of a pair.
        Private = 3,
        /// A symmetric key.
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
    /// The type of a key, which is its algorithm.
    KeyType {
        /// RSA.
        Rsa = 0,
        /// DSA.
        Dsa = 1,
        /// Elliptic curves.
        Ec = 3,
        /// Bytes for HMAC or key derivation.
        GenericSecret = 16,
        /// RC4.
        Rc4 = 18,
        /// Triple DES.
        Des3 = 21,
        /// AES.
        Aes = 31,
    }
}

/// The attribute MODIFIABLE, with PKCS#11's number. If it is absent, the key's attributes can be
/// changed.
pub(crate) const MODIFIABLE: AttributeNumber = 368;

/// PKCS#11's number for the key type ML-DSA.
pub const ML_DSA: u8 = 74;

/// The attribute for the number of users who must approve a change to the key. If it is absent,
/// `m_value` applies.
const MANAGE_M_VALUE: AttributeNumber = (1 << 31) + 6;

/// A key of the cluster, without its material.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key {
    /// The handle.
    pub handle: Handle,
    /// The class: public, private or secret.
    pub class: Class,
    /// The key type.
    pub key_type: KeyType,
    /// The label.
    pub label: Label,
    /// The id, which may be empty.
    pub id: KeyId,
    /// The owner.
    pub owner: UserId,
    /// The other users who may use it, ascending.
    pub shared_with: Vec<UserId>,
    /// The number of users who must approve a use. With 0 or 1, no other user has to.
    pub m_value: u8,
    /// Whether it is a token key, which is persistent.
    pub token: bool,
    /// The boolean attributes.
    pub booleans: Booleans,
    /// The length of the value in bytes: the attribute VALUE_LEN.
    pub value_length: u32,
    /// The check value.
    pub check_value: CheckValue,
    /// The RSA modulus, DSA prime, EC point or ML-DSA public key. Empty for a secret key.
    pub modulus: Vec<u8>,
    /// The length of the modulus in bits, the curve's OpenSSL NID, or the number of the ML-DSA
    /// parameter set. 0 for a secret key.
    pub modulus_bits: u32,
    /// The RSA public exponent, big endian. Empty for other keys.
    pub public_exponent: Vec<u8>,
    /// The time when it was stored on its home node, which copies it to the others.
    pub created: Milliseconds,
    /// The attributes without a field of their own, by number: MODIFIABLE, the wrap and unwrap
    /// templates, the management quorum, and any that only a client interprets.
    pub others: Vec<(AttributeNumber, Vec<u8>)>,
}

impl Key {
    /// The value of an attribute, if the key has it.
    #[must_use]
    pub fn attribute(&self, attribute: Attribute) -> Option<AttributeValue> {
        use AttributeValue::{Byte, Bytes, Integer, Number, Text};
        let asymmetric = !self.modulus.is_empty();
        Some(match attribute {
            Attribute::Class => Byte(self.class.number()),
            Attribute::KeyType => Byte(self.key_type.number()),
            Attribute::Token => Byte(u8::from(self.token)),
            Attribute::Label => Text(self.label.as_str().to_owned()),
            Attribute::Id => Text(String::from_utf8_lossy(self.id.as_bytes()).into_owned()),
            Attribute::ValueLength => Number(self.value_length),
            Attribute::CheckValue => Integer(self.check_value.to_vec()),
            Attribute::Modulus if asymmetric => Bytes(self.modulus.clone()),
            Attribute::ModulusBits if asymmetric => Number(self.modulus_bits),
            Attribute::PublicExponent if !self.public_exponent.is_empty() => {
                Integer(self.public_exponent.clone())
            }
            boolean if BOOLEANS.contains(&boolean) => Byte(u8::from(self.booleans.has(boolean))),
            _ => return None,
        })
    }

    /// The parameter set of an ML-DSA key. Such a key has the [`KeyType`] of DSA, but a length that
    /// DSA doesn't have.
    #[must_use]
    pub fn parameter_set(&self) -> Option<ParameterSet> {
        let is_dsa = self.key_type == KeyType::Dsa;
        is_dsa.then(|| ParameterSet::from_number(self.modulus_bits)).flatten()
    }

    /// Whether the key may be exported in plaintext: it is extractable, and needs no trusted
    /// wrapping key.
    #[must_use]
    pub fn can_leave_in_clear(&self) -> bool {
        self.booleans.has(Attribute::Extractable) && !self.booleans.has(Attribute::WrapWithTrusted)
    }

    /// Whether it is an Ed25519 key.
    #[must_use]
    pub fn is_edwards(&self) -> bool {
        self.key_type == KeyType::Ec && self.modulus_bits == ED25519.nid
    }

    /// The key type's number, except that ML-DSA keys have `ML_DSA` instead of DSA's number.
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

    /// The number of users who must approve a service. With 0 or 1, no other user has to.
    #[must_use]
    pub fn m_value_for(&self, service: Service) -> u8 {
        let separate =
            if service == Service::ManageKey { self.other(MANAGE_M_VALUE) } else { None };
        separate.unwrap_or(self.m_value)
    }

    /// The number of approvals that is enough for every service.
    pub(crate) fn highest_m_value(&self) -> u8 {
        self.m_value.max(self.m_value_for(Service::ManageKey))
    }

    /// Whether managing the key needs separate approvals from using it, even if the numbers are the
    /// same.
    pub(crate) fn separates_management(&self) -> bool {
        self.other(MANAGE_M_VALUE).is_some()
    }

    /// Makes managing the key need separate approvals from using it.
    pub(crate) fn separate_management(&mut self) {
        self.set_other(MANAGE_M_VALUE, vec![self.m_value_for(Service::ManageKey)]);
    }

    pub(crate) fn set_manage_m_value(&mut self, m_value: u8) {
        if m_value != self.m_value {
            self.set_other(MANAGE_M_VALUE, vec![m_value]);
        }
    }

    /// The attributes that a key must have to be wrapped by this one
    /// ([`Attribute::WrapTemplate`]), or that it gets when this one unwraps it
    /// ([`Attribute::UnwrapTemplate`]).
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
    /// The key without its material. The cluster sets the handle and the time of a new key.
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

/// The options of a new key whose other attributes are chosen by the HSM. The default is a
/// persistent, extractable key without a label, which isn't shared.
#[derive(Clone, Debug)]
pub struct KeyOptions {
    /// The label. Both keys of a pair get it.
    pub label: Label,
    /// The id, which may be empty. Both keys of a pair get it.
    pub id: KeyId,
    /// Whether it is a session key, which exists only on the session's node and ends with the
    /// session.
    pub session: bool,
    /// Whether the private or secret key is extractable.
    pub extractable: bool,
    /// Whether only a trusted key may wrap the private or secret key.
    pub wrap_with_trusted: bool,
    /// Users who may use the private or secret key besides its owner, ascending, each once.
    pub shared_with: Vec<UserId>,
    /// The number of users who must approve a use of the private or secret key.
    pub m_value: u8,
    /// The number of nodes that must hold the key for the request to be complete.
    pub minimum_servers: u8,
    /// Attributes that replace those chosen by the HSM, including label and id.
    /// [`KeyTemplate`](crate::KeyTemplate) has replaced this.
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

/// The handles of a new pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyPair {
    /// The public key's handle.
    pub public: Handle,
    /// The private key's handle.
    pub private: Handle,
}
