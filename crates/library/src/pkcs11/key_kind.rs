//! The combinations of key class and key type that the library supports.

use cryptoki_sys::*;
use kmu_hsm::key::{Class, Key, KeyType};

use super::vendor;

/// A supported combination of key class and type, such as an RSA private key.
///
/// The order of the variants matters, because `column` uses it to index the strings in
/// `attribute_tables`. The two Ed25519 variants use the entries for EC keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyKind {
    EcPrivate,
    EcPublic,
    RsaPrivate,
    RsaPublic,
    Aes,
    Des3,
    Generic,
    MlPrivate,
    MlPublic,
    /// An Ed25519 private key of type `CKK_EC_EDWARDS`. CloudHSM gives Ed25519 keys the type
    /// `CKK_EC` instead.
    EdPrivate,
    EdPublic,
}

impl KeyKind {
    /// Returns the kind of key with this class and type, or `None` for an unsupported type such as
    /// DSA or RC4.
    ///
    /// This also returns `None` for ML-DSA keys, because the HSM stores them with the type DSA. Use
    /// `from_key` to recognize them.
    pub fn from_class_and_type(class: Class, key_type: KeyType) -> Option<Self> {
        Some(match (class, key_type) {
            (Class::Private, KeyType::Ec) => Self::EcPrivate,
            (Class::Public, KeyType::Ec) => Self::EcPublic,
            (Class::Private, KeyType::Rsa) => Self::RsaPrivate,
            (Class::Public, KeyType::Rsa) => Self::RsaPublic,
            (Class::Secret, KeyType::Aes) => Self::Aes,
            (Class::Secret, KeyType::Des3) => Self::Des3,
            (Class::Secret, KeyType::GenericSecret) => Self::Generic,
            _ => return None,
        })
    }

    /// Returns this kind's position in the nine-character rule strings of `attribute_tables`, which
    /// have one character per kind of key.
    pub fn column(self) -> usize {
        match self {
            Self::EdPrivate => Self::EcPrivate as usize,
            Self::EdPublic => Self::EcPublic as usize,
            kind => kind as usize,
        }
    }

    /// Converts `EcPrivate` to `EdPrivate` and `EcPublic` to `EdPublic`. Other kinds are unchanged.
    pub fn edwards(self) -> Self {
        match self {
            Self::EcPrivate => Self::EdPrivate,
            Self::EcPublic => Self::EdPublic,
            kind => kind,
        }
    }

    /// Whether the keys have the type `CKK_EC_EDWARDS`.
    pub fn is_edwards(self) -> bool {
        matches!(self, Self::EdPrivate | Self::EdPublic)
    }

    /// Whether CloudHSM supports this `CKA_KEY_TYPE`.
    pub fn has_type(number: CK_KEY_TYPE) -> bool {
        let types = [CKK_RSA, CKK_EC, CKK_AES, CKK_DES3, CKK_GENERIC_SECRET, vendor::ML_DSA_KEY];
        types.contains(&number)
    }

    /// Classifies a stored key as CloudHSM does, so Ed25519 keys count as EC.
    pub fn from_key(key: &Key) -> Option<Self> {
        let is_ml_dsa = key.parameter_set().is_some();
        if !is_ml_dsa {
            return Self::from_class_and_type(key.class, key.key_type);
        }
        Some(if key.class == Class::Private { Self::MlPrivate } else { Self::MlPublic })
    }

    /// The value of `CKA_KEY_TYPE`.
    pub fn type_number(self) -> CK_KEY_TYPE {
        match self {
            Self::MlPrivate | Self::MlPublic => vendor::ML_DSA_KEY,
            Self::EdPrivate | Self::EdPublic => CKK_EC_EDWARDS,
            _ => {
                let (_, key_type) = self.class_and_type();
                key_type.number().into()
            }
        }
    }

    /// The class and key type that the HSM stores.
    pub fn class_and_type(self) -> (Class, KeyType) {
        match self {
            Self::EcPrivate | Self::EdPrivate => (Class::Private, KeyType::Ec),
            Self::EcPublic | Self::EdPublic => (Class::Public, KeyType::Ec),
            Self::RsaPrivate => (Class::Private, KeyType::Rsa),
            Self::RsaPublic => (Class::Public, KeyType::Rsa),
            Self::Aes => (Class::Secret, KeyType::Aes),
            Self::Des3 => (Class::Secret, KeyType::Des3),
            Self::Generic => (Class::Secret, KeyType::GenericSecret),
            // The HSM stores ML-DSA keys as DSA keys with a separate marker.
            Self::MlPrivate => (Class::Private, KeyType::Dsa),
            Self::MlPublic => (Class::Public, KeyType::Dsa),
        }
    }
}
