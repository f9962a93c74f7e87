//! Recognizes a key's format by the types of its fields, without validating the key.

use spki::ObjectIdentifier;

use super::ber::{BIT_STRING, INTEGER, OCTET_STRING, SEQUENCE, Value};

/// The ASN.1 structures that hold keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Structure {
    Pkcs8,
    EncryptedPkcs8,
    RsaPrivateKey,
    EcPrivateKey,
    DsaPrivateKey,
    PublicKeyInfo,
    RsaPublicKey,
}

impl Structure {
    /// Identifies the structure at the start of `der`.
    #[must_use]
    pub fn of(der: &[u8]) -> Option<Self> {
        Outline::read(der).map(|outline| outline.structure)
    }

    /// The label of a PEM block that holds this structure.
    #[must_use]
    pub fn pem_label(self) -> &'static str {
        match self {
            Self::Pkcs8 => "PRIVATE KEY",
            Self::EncryptedPkcs8 => "ENCRYPTED PRIVATE KEY",
            Self::RsaPrivateKey => "RSA PRIVATE KEY",
            Self::EcPrivateKey => "EC PRIVATE KEY",
            Self::DsaPrivateKey => "DSA PRIVATE KEY",
            Self::PublicKeyInfo => "PUBLIC KEY",
            Self::RsaPublicKey => "RSA PUBLIC KEY",
        }
    }

    pub(super) fn description(self) -> &'static str {
        match self {
            Self::Pkcs8 => "a PKCS#8 private key",
            Self::EncryptedPkcs8 => "an encrypted private key",
            Self::RsaPrivateKey => "a PKCS#1 private key",
            Self::EcPrivateKey => "a SEC 1 private key",
            Self::DsaPrivateKey => "a traditional DSA private key",
            Self::PublicKeyInfo => "an X.509 public key",
            Self::RsaPublicKey => "a PKCS#1 public key",
        }
    }
}

/// A key that is split into its top-level fields.
pub struct Outline<'a> {
    pub structure: Structure,
    pub sequence: Value<'a>,
    pub fields: Vec<Value<'a>>,
}

impl<'a> Outline<'a> {
    /// Recognizes a key's structure by the tags of its top-level fields.
    pub fn read(der: &'a [u8]) -> Option<Self> {
        let sequence = Value::read(der)?;
        let fields = sequence.fields()?;

        let tags: Vec<u8> = fields.iter().map(|field| field.tag).collect();
        let structure = match tags[..] {
            [INTEGER, SEQUENCE, OCTET_STRING, ..] => Structure::Pkcs8,
            [SEQUENCE, OCTET_STRING] => Structure::EncryptedPkcs8,
            [INTEGER, OCTET_STRING, ..] => Structure::EcPrivateKey,
            [SEQUENCE, BIT_STRING] => Structure::PublicKeyInfo,
            [INTEGER, INTEGER] => Structure::RsaPublicKey,
            // The version, p, q, g, y and x.
            _ if tags == [INTEGER; 6] => Structure::DsaPrivateKey,
            // The version, n, e, d, two primes and three CRT values. More primes may follow.
            _ if tags.starts_with(&[INTEGER; 9]) => Structure::RsaPrivateKey,
            _ => return None,
        };
        Some(Self { structure, sequence, fields })
    }

    /// The fields of the key's AlgorithmIdentifier: the OID, and any parameters.
    pub fn algorithm(&self) -> Option<Vec<Value<'a>>> {
        self.fields.iter().find(|field| field.tag == SEQUENCE)?.fields()
    }

    pub fn has_algorithm(&self, oid: ObjectIdentifier) -> bool {
        let algorithm = self.algorithm().unwrap_or_default();
        algorithm.first().is_some_and(|field| field.content == oid.as_bytes())
    }

    /// The PKCS#1 or SEC 1 key that is nested in this one, if any.
    pub fn inner_key(&self) -> Option<Self> {
        match (self.structure, &self.fields[..]) {
            (Structure::Pkcs8, [_version, _algorithm, key, ..]) => Self::read(key.content),
            // A BIT STRING starts with the number of its unused bits.
            (Structure::PublicKeyInfo, [_algorithm, key]) => Self::read(key.content.get(1..)?),
            _ => None,
        }
    }

    /// Whether the key and its top-level fields are encoded as DER requires.
    pub fn is_canonical(&self) -> bool {
        self.sequence.is_canonical() && self.fields.iter().all(Value::is_canonical)
    }
}
