//! Server certificate verifiers that match `psql`'s behavior. They accept some certificates that
//! rustls's standard verifier rejects.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{
    WebPkiServerVerifier, verify_server_cert_signed_by_trust_anchor, verify_server_name,
};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme};
use webpki::RawPublicKeyEntity;
use x509_cert::der::{Decode, Encode};
use x509_cert::{Certificate, Version};

use crate::crypto::certificate::is_chain;

/// A verifier that skips the host name check. The server must still prove that it holds the
/// certificate's private key, because channel binding (`channel_binding=require`) relies on that.
#[derive(Debug)]
pub struct AnyName {
    pub provider: Arc<CryptoProvider>,
    /// The trusted certificates. Without them, any certificate is accepted, which prevents
    /// eavesdropping but not impersonation.
    pub roots: Option<Vec<CertificateDer<'static>>>,
}

impl AnyName {
    /// Checks that a certificate chains to one of the roots.
    fn verify_chain(
        &self,
        roots: &[CertificateDer<'static>],
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), rustls::Error> {
        let valid_roots: Vec<_> =
            roots.iter().filter(|root| is_valid_at(root, now)).cloned().collect();

        // Handle two kinds of certificate here, because webpki rejects them: a trusted self-signed
        // CA certificate, and an X.509 v1 certificate. The PostgreSQL manual's examples create
        // both.
        if valid_roots.iter().any(|root| root == certificate) {
            return Ok(());
        }
        if version_if_valid(certificate, now) == Some(Version::V1) {
            if valid_roots.iter().any(|root| chains_to(root, certificate, intermediates, now)) {
                return Ok(());
            }
            return Err(CertificateError::UnknownIssuer.into());
        }

        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(valid_roots);
        let algorithms = self.provider.signature_verification_algorithms.all;
        let parsed = ParsedCertificate::try_from(certificate)?;
        verify_server_cert_signed_by_trust_anchor(&parsed, &store, intermediates, now, algorithms)
    }

    /// Verifies a handshake signature using only the certificate's public key, so that certificates
    /// that webpki rejects still work.
    fn verify(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let der = public_key_info(certificate).map_err(|error| tls_error(&error))?;
        let key = RawPublicKeyEntity::try_from(&der).map_err(|error| tls_error(&error))?;

        // One TLS signature scheme can stand for several algorithms.
        for (scheme, algorithms) in self.provider.signature_verification_algorithms.mapping {
            if *scheme != signature.scheme {
                continue;
            }

            for algorithm in *algorithms {
                if key.verify_signature(*algorithm, message, signature.signature()).is_ok() {
                    return Ok(HandshakeSignatureValid::assertion());
                }
            }
        }
        Err(tls_error(&"the server doesn't have the key of its certificate"))
    }
}

/// Whether `root` issued `certificate`, directly or through the first few `intermediates`. Every
/// certificate on the way must be valid at `now`.
fn chains_to(
    root: &[u8],
    certificate: &[u8],
    intermediates: &[CertificateDer<'_>],
    now: UnixTime,
) -> bool {
    (0..=intermediates.len()).any(|count| {
        // The server sends each issuer after its subject, but `is_chain` expects the reverse.
        let mut chain = vec![root];
        chain.extend(intermediates[..count].iter().rev().map(CertificateDer::as_ref));
        chain.push(certificate);

        chain.iter().all(|link| is_valid_at(link, now)) && is_chain(&chain)
    })
}

fn public_key_info(certificate: &[u8]) -> der::Result<SubjectPublicKeyInfoDer<'static>> {
    let parsed = Certificate::from_der(certificate)?;
    let key_info = parsed.tbs_certificate().subject_public_key_info();
    Ok(SubjectPublicKeyInfoDer::from(key_info.to_der()?))
}

/// Returns the certificate's X.509 version, or `None` if it is malformed or not valid at `now`.
fn version_if_valid(certificate: &[u8], now: UnixTime) -> Option<Version> {
    let certificate = Certificate::from_der(certificate).ok()?;
    let validity = certificate.tbs_certificate().validity();
    let start = validity.not_before.to_unix_duration().as_secs();
    let end = validity.not_after.to_unix_duration().as_secs();
    if !(start..=end).contains(&now.as_secs()) {
        return None;
    }
    Some(certificate.tbs_certificate().version())
}

/// Whether the certificate is well-formed, and `now` is within its validity period.
fn is_valid_at(certificate: &[u8], now: UnixTime) -> bool {
    version_if_valid(certificate, now).is_some()
}

fn tls_error(reason: &dyn ToString) -> rustls::Error {
    rustls::Error::General(reason.to_string())
}

impl ServerCertVerifier for AnyName {
    /// Accepts any host name. Without root certificates, also accepts any certificate.
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if let Some(roots) = &self.roots {
            self.verify_chain(roots, certificate, intermediates, now)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.verify(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.verify(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// The verifier for `verify-full` with a root certificate file. It wraps rustls's verifier, but
/// also accepts a trusted root as the server's certificate: `openssl req -x509` marks self-signed
/// certificates as CAs, which webpki rejects.
#[derive(Debug)]
pub struct SameName {
    roots: Vec<CertificateDer<'static>>,
    standard: Arc<WebPkiServerVerifier>,
}

impl SameName {
    pub fn new(
        provider: Arc<CryptoProvider>,
        roots: Vec<CertificateDer<'static>>,
        store: RootCertStore,
    ) -> Result<Self, String> {
        let standard = WebPkiServerVerifier::builder_with_provider(store.into(), provider).build();
        Ok(Self { roots, standard: standard.map_err(|error| error.to_string())? })
    }
}

impl ServerCertVerifier for SameName {
    /// Verifies the chain and the host name. Unlike the standard verifier, this accepts a CA
    /// certificate as the server's own if it is one of the trusted roots.
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let standard_result =
            self.standard.verify_server_cert(certificate, intermediates, name, ocsp_response, now);

        let is_root = self.roots.iter().any(|root| root == certificate);
        let is_rejected_as_ca = match &standard_result {
            Err(rustls::Error::InvalidCertificate(cause)) => is_authority(cause),
            _ => false,
        };
        if is_root && is_rejected_as_ca && is_valid_at(certificate, now) {
            verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
            return Ok(ServerCertVerified::assertion());
        }
        standard_result
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.standard.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.standard.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.standard.supported_verify_schemes()
    }
}

/// Whether a server's certificate was rejected because it is marked `CA:TRUE`.
pub fn is_authority(cause: &CertificateError) -> bool {
    let CertificateError::Other(other) = cause else { return false };
    matches!(other.0.downcast_ref(), Some(webpki::Error::CaUsedAsEndEntity))
}
