//! X.509 certificates (RFC 5280). The cluster's certificates use RSA-2048 with PKCS#1 v1.5 and
//! SHA-256. Client certificates may also use ECDSA, SHA-384 and SHA-512.

use std::ops::Range;
use std::str::FromStr;
use std::time::Duration;

use der::{Decode, Encode};
use rsa::pkcs1v15::{Signature, SigningKey};
use sha2::{Digest, Sha256};
use spki::SubjectPublicKeyInfoRef;
use x509_cert::Certificate;
use x509_cert::builder::profile::BuilderProfile;
use x509_cert::builder::{Builder, CertificateBuilder};
use x509_cert::certificate::TbsCertificate;
use x509_cert::der::flagset::FlagSet;
use x509_cert::ext::pkix::{
    AuthorityKeyIdentifier, BasicConstraints, KeyUsage, KeyUsages, SubjectKeyIdentifier,
};
use x509_cert::ext::{Extension, ToExtension};
use x509_cert::name::Name;
use x509_cert::request::RequestBuilder;
use x509_cert::serial_number::SerialNumber;
use x509_cert::spki::SubjectPublicKeyInfoOwned;
use x509_cert::time::{Time, Validity};

use super::Error;
use super::engine::Engine;
use super::signature::{Hash, Mechanism, Scheme, Verdict};

/// The length of a serial number in bytes. RFC 5280, section 4.1.2.2, allows 20.
const SERIAL_LENGTH: usize = 16;

/// The validity period of issued certificates, in Unix time: 2018-01-01 to 2048-01-01. It is fixed
/// so that a certificate's bytes don't depend on when it is issued.
const VALIDITY: Range<u64> = 1_514_764_800..2_461_449_600;

/// The signature algorithms accepted in certificates (RFC 8017, appendix C; RFC 5758, section 3.2).
const SIGNATURES: [(&str, Hash, Scheme); 6] = [
    ("1.2.840.113549.1.1.11", Hash::Sha256, Scheme::Pkcs1),
    ("1.2.840.113549.1.1.12", Hash::Sha384, Scheme::Pkcs1),
    ("1.2.840.113549.1.1.13", Hash::Sha512, Scheme::Pkcs1),
    ("1.2.840.10045.4.3.2", Hash::Sha256, Scheme::Ecdsa),
    ("1.2.840.10045.4.3.3", Hash::Sha384, Scheme::Ecdsa),
    ("1.2.840.10045.4.3.4", Hash::Sha512, Scheme::Ecdsa),
];

/// The subject of a certificate to be issued: its name, its public key and whether it is a CA.
pub struct Statement<'a> {
    /// The subject's distinguished name (RFC 4514), such as `CN=root,O=kmu`.
    pub subject: &'a str,
    /// The subject's public key, as a DER SubjectPublicKeyInfo.
    pub public_key: &'a [u8],
    /// For a CA certificate, its path length constraint. `None` for an end-entity certificate.
    pub authority: Option<u8>,
}

/// The name and key that a certificate is signed with.
pub struct Issuer<'a> {
    /// The issuer's name (RFC 4514).
    pub name: &'a str,
    /// The issuer's private key, as DER PKCS#8.
    pub private_key: &'a [u8],
}

/// Issues a certificate and returns its DER. The same contents and keys always give the same bytes.
///
/// # Errors
/// [`Error::InvalidKey`] if the signing key isn't RSA or the subject's key is malformed, and
/// [`Error::Encoding`] for invalid names.
pub fn issue(statement: &Statement<'_>, issuer: &Issuer<'_>) -> Result<Vec<u8>, Error> {
    let profile = CertificateProfile {
        subject: Name::from_str(statement.subject).map_err(|_| Error::Encoding)?,
        issuer: Name::from_str(issuer.name).map_err(|_| Error::Encoding)?,
        authority: statement.authority,
    };
    let public_key =
        SubjectPublicKeyInfoOwned::from_der(statement.public_key).map_err(|_| Error::InvalidKey)?;
    let signer = SigningKey::<Sha256>::from(super::rsa::private(issuer.private_key)?);
    let serial = serial(statement, issuer)?;

    CertificateBuilder::new(profile, serial, validity()?, public_key)
        .and_then(|builder| builder.build::<_, Signature>(&signer))
        .map_err(|_| Error::Encoding)?
        .to_der()
        .map_err(|_| Error::Encoding)
}

/// Creates a DER PKCS#10 certificate signing request for an RFC 4514 name and a DER PKCS#8 key.
///
/// # Errors
/// Same as [`issue`].
pub fn request(subject: &str, key: &[u8]) -> Result<Vec<u8>, Error> {
    let subject = Name::from_str(subject).map_err(|_| Error::Encoding)?;
    let signer = SigningKey::<Sha256>::from(super::rsa::private(key)?);

    RequestBuilder::new(subject)
        .and_then(|builder| builder.build::<_, Signature>(&signer))
        .map_err(|_| Error::Encoding)?
        .to_der()
        .map_err(|_| Error::Encoding)
}

/// Returns a certificate's public key as a DER SubjectPublicKeyInfo.
///
/// # Errors
/// [`Error::InvalidKey`] if the DER isn't a certificate.
pub fn public_key(certificate: &[u8]) -> Result<Vec<u8>, Error> {
    let certificate = Certificate::from_der(certificate).map_err(|_| Error::InvalidKey)?;
    let key = certificate.tbs_certificate().subject_public_key_info();
    key.to_der().map_err(|_| Error::InvalidKey)
}

/// Whether each certificate in `chain` is signed by the previous one, which must be a CA whose
/// subject matches the certificate's issuer. The first certificate is trusted. An empty chain is
/// rejected.
#[must_use]
pub fn is_chain(chain: &[&[u8]]) -> bool {
    if chain.is_empty() {
        return false;
    }
    chain.array_windows().all(|[issuer, certificate]| is_issued_by(certificate, issuer) == Ok(true))
}

/// Whether `issuer` is a CA that `certificate` names as its issuer, and whose key signed it.
fn is_issued_by(certificate: &[u8], issuer: &[u8]) -> Result<bool, Error> {
    let certificate = Certificate::from_der(certificate).map_err(|_| Error::InvalidKey)?;
    let issuer = Certificate::from_der(issuer).map_err(|_| Error::InvalidKey)?;
    let contents = certificate.tbs_certificate();
    let issuer_contents = issuer.tbs_certificate();
    if !is_authority(issuer_contents) || contents.issuer() != issuer_contents.subject() {
        return Ok(false);
    }

    let Some(mechanism) = signature_mechanism(&certificate) else { return Ok(false) };
    let message = contents.to_der().map_err(|_| Error::Encoding)?;
    let key = issuer_contents.subject_public_key_info().to_der().map_err(|_| Error::Encoding)?;
    let signature = certificate.signature().as_bytes().ok_or(Error::InvalidKey)?;

    let verdict = Engine::AwsLc.verify(&key, &mechanism, &message, signature)?;
    Ok(verdict == Verdict::Valid)
}

/// Whether a certificate belongs to a CA. False if its basic constraints are missing or malformed.
fn is_authority(certificate: &TbsCertificate) -> bool {
    match certificate.get_extension::<BasicConstraints>() {
        Ok(Some((_critical, constraints))) => constraints.ca,
        Ok(None) | Err(_) => false,
    }
}

/// The mechanism that a certificate was signed with, if it is one of [`SIGNATURES`].
fn signature_mechanism(certificate: &Certificate) -> Option<Mechanism> {
    let algorithm = certificate.signature_algorithm().oid.to_string();
    let (_, hash, scheme) = SIGNATURES.into_iter().find(|(oid, ..)| *oid == algorithm)?;
    Some(Mechanism { number: 0, name: "", hash, scheme })
}

/// Derives a positive serial number from a hash of the names and the public key.
fn serial(statement: &Statement<'_>, issuer: &Issuer<'_>) -> Result<SerialNumber, Error> {
    // The zero bytes separate the fields.
    let hash = Sha256::new()
        .chain_update(issuer.name)
        .chain_update([0])
        .chain_update(statement.subject)
        .chain_update([0])
        .chain_update(statement.public_key)
        .finalize();

    let mut serial = [0; SERIAL_LENGTH];
    serial.copy_from_slice(&hash[..SERIAL_LENGTH]);
    // Make the number positive, with a nonzero first byte.
    serial[0] = (serial[0] & 0x7f) | 0x40;
    SerialNumber::new(&serial).map_err(|_| Error::Encoding)
}

fn validity() -> Result<Validity, Error> {
    Ok(Validity::new(from_unix_time(VALIDITY.start)?, from_unix_time(VALIDITY.end)?))
}

fn from_unix_time(seconds: u64) -> Result<Time, Error> {
    let time = der::DateTime::from_unix_duration(Duration::from_secs(seconds))
        .map_err(|_| Error::Encoding)?;
    Ok(Time::GeneralTime(time.into()))
}

/// The names and extensions of a certificate.
struct CertificateProfile {
    subject: Name,
    issuer: Name,
    authority: Option<u8>,
}

impl BuilderProfile for CertificateProfile {
    fn get_issuer(&self, _subject: &Name) -> Name {
        self.issuer.clone()
    }

    fn get_subject(&self) -> Name {
        self.subject.clone()
    }

    /// Returns the basic constraints, the key usage, and the subject's and issuer's key IDs.
    fn build_extensions(
        &self,
        subject_key: SubjectPublicKeyInfoRef<'_>,
        issuer_key: SubjectPublicKeyInfoRef<'_>,
        certificate: &TbsCertificate,
    ) -> x509_cert::builder::Result<Vec<Extension>> {
        // Only a CA has a path length constraint.
        let path_len_constraint = self.authority;
        let is_ca = path_len_constraint.is_some();
        let constraints = BasicConstraints { ca: is_ca, path_len_constraint };
        let usage: FlagSet<KeyUsages> = if is_ca {
            KeyUsages::KeyCertSign | KeyUsages::CRLSign
        } else {
            KeyUsages::DigitalSignature.into()
        };

        let subject = certificate.subject();
        let mut extensions: Vec<Extension> = Vec::new();
        extensions.push(constraints.to_extension(subject, &extensions)?);
        extensions.push(KeyUsage(usage).to_extension(subject, &extensions)?);

        let subject_id = SubjectKeyIdentifier::try_from(subject_key)?;
        extensions.push(subject_id.to_extension(subject, &extensions)?);
        let authority_id = AuthorityKeyIdentifier::try_from(issuer_key)?;
        extensions.push(authority_id.to_extension(subject, &extensions)?);
        Ok(extensions)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::{random, rsa as rsa_key};

    struct TestSubject {
        name: &'static str,
        private: zeroize::Zeroizing<Vec<u8>>,
        public: Vec<u8>,
    }

    fn holder(name: &'static str, seed: u64) -> TestSubject {
        let private = rsa_key::generate(2048, 65_537, &mut random::from_seed(seed, 0)).unwrap();
        let public = rsa_key::public_key_of(&private).unwrap();
        TestSubject { name, private, public }
    }

    fn certificate(holder: &TestSubject, issuer: &TestSubject, authority: Option<u8>) -> Vec<u8> {
        let statement = Statement { subject: holder.name, public_key: &holder.public, authority };
        issue(&statement, &Issuer { name: issuer.name, private_key: &issuer.private }).unwrap()
    }

    #[test]
    fn valid_chain_is_accepted_and_broken_chains_are_rejected() {
        let (root, middle) = (holder("CN=root,O=test", 1), holder("CN=middle", 2));
        let leaf = holder("CN=leaf", 3);
        let first = certificate(&root, &root, Some(1));
        let second = certificate(&middle, &root, Some(0));
        let third = certificate(&leaf, &middle, None);
        assert!(is_chain(&[&first, &second, &third]));
        assert!(is_chain(&[&first, &first]));
        assert_eq!(public_key(&third).unwrap(), leaf.public);
        assert_eq!(third, certificate(&leaf, &middle, None));

        assert!(!is_chain(&[]));
        assert!(!is_chain(&[&first, &third]), "a link is missing");
        assert!(!is_chain(&[&third, &second]), "a leaf is no authority");
        let pretended =
            certificate(&middle, &TestSubject { name: root.name, ..holder("", 4) }, Some(0));
        assert!(!is_chain(&[&first, &pretended]), "signed with another key");
        for at in [40, second.len() / 2, second.len() - 1] {
            let mut changed = second.clone();
            changed[at] ^= 1;
            assert!(!is_chain(&[&first, &changed]), "byte {at}");
        }
        assert!(!is_chain(&[&first, b"no certificate"]));
    }
}
