//! Server certificate verifiers that match `psql`'s behavior. They accept some certificates that
//! rustls's standard verifier rejects.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{
    WebPkiServerVerifier, verify_server_cert_signed_by_trust_anchor, verify_server_name,
};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{
    CertificateDer, ServerName, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer, UnixTime,
};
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
        let current = current_version(certificate, now);
        let mut roots = roots.iter().filter(|root| current_version(root, now).is_some());
        // Handle two kinds of certificate here, because webpki rejects them: a trusted self-signed
        // CA certificate, and an X.509 v1 certificate. The PostgreSQL manual's examples create
        // both.
        if roots.clone().any(|root| root == certificate) {
            return Ok(());
        }
        if current == Some(Version::V1) {
            let leads_to = |root: &CertificateDer<'_>| {
                (0..=intermediates.len()).any(|count| {
                    let between = intermediates[..count].iter().rev();
                    let chain = [root].into_iter().chain(between).chain([certificate]);
                    let chain: Vec<&[u8]> = chain.map(AsRef::as_ref).collect();
                    chain.iter().all(|it| current_version(it, now).is_some()) && is_chain(&chain)
                })
            };
            return roots.any(leads_to).then_some(()).ok_or(CertificateError::UnknownIssuer.into());
        }
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(roots.cloned());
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
        let certificate = Certificate::from_der(certificate);
        let key =
            certificate.and_then(|it| it.tbs_certificate().subject_public_key_info().to_der());
        let key = key.map(SubjectPublicKeyInfoDer::from).map_err(|error| other(&error))?;
        let key = RawPublicKeyEntity::try_from(&key).map_err(|error| other(&error))?;
        let known = self.provider.signature_verification_algorithms.mapping;
        let fitting = known.iter().filter(|(scheme, _)| *scheme == signature.scheme);
        let is_signed = |algorithm: &&dyn SignatureVerificationAlgorithm| {
            key.verify_signature(*algorithm, message, signature.signature()).is_ok()
        };
        fitting
            .flat_map(|(_, algorithms)| *algorithms)
            .any(is_signed)
            .then(HandshakeSignatureValid::assertion)
            .ok_or_else(|| other(&"the server doesn't have the key of its certificate"))
    }
}

/// Returns the certificate's X.509 version, or `None` if it is malformed or not valid at `now`.
fn current_version(certificate: &[u8], now: UnixTime) -> Option<Version> {
    let certificate = Certificate::from_der(certificate).ok()?;
    let validity = certificate.tbs_certificate().validity();
    let [start, end] =
        [validity.not_before, validity.not_after].map(|time| time.to_unix_duration().as_secs());
    (start..=end).contains(&now.as_secs()).then(|| certificate.tbs_certificate().version())
}

fn other(reason: &dyn ToString) -> rustls::Error {
    rustls::Error::General(reason.to_string())
}

impl ServerCertVerifier for AnyName {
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
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let verified =
            self.standard.verify_server_cert(certificate, intermediates, name, ocsp_response, now);
        let is_root = self.roots.iter().any(|root| root == certificate);
        if is_root
            && matches!(&verified, Err(rustls::Error::InvalidCertificate(cause)) if is_authority(cause))
            && current_version(certificate, now).is_some()
        {
            verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
            return Ok(ServerCertVerified::assertion());
        }
        verified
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
