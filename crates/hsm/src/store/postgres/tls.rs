//! Sets up TLS, with the same certificate files as `psql`.

use std::error::Error as _;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::client::WantsClientCert;
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SigningKey, SingleCertAndKey};
use rustls::{AlertDescription, CertificateError, ClientConfig, ConfigBuilder, RootCertStore};
use tokio_postgres::config::SslMode;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Config, Error};
use tokio_postgres_rustls::MakeRustlsConnect;
use zeroize::Zeroizing;

use super::options::name_of;
use super::tls_options::{Roots, TlsMode, TlsOptions};
use super::verifier::{AnyName, SameName, is_authority};

/// The TLS configuration for connections to a database.
pub struct Tls {
    pub connector: MakeRustlsConnect,
    mode: TlsMode,
    /// The file with the trusted certificates, if one is used.
    root_file: Option<PathBuf>,
}

impl Tls {
    /// Loads the certificate and key files given in `options`, or the defaults in `~/.postgresql`.
    pub fn new(options: &TlsOptions) -> Result<Self, String> {
        let is_encrypted = options.mode != TlsMode::Disable;
        let root_file = if is_encrypted { find_root_file(options)? } else { None };
        let roots = match &root_file {
            Some(file) => Some(read_certificates(file)?),
            None => None,
        };

        let provider = Arc::new(aws_lc_rs::default_provider());
        let sends_certificate = is_encrypted && options.sends_certificate;
        let client_certificate =
            if sends_certificate { load_client_certificate(options, &provider)? } else { None };

        let builder = configure_verification(options, provider, roots)?;
        let mut config = match client_certificate {
            Some(key) => builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(key))),
            None => builder.with_no_client_auth(),
        };

        config.enable_sni = options.sends_name;
        // PostgreSQL requires this ALPN protocol name for `sslnegotiation=direct`.
        config.alpn_protocols = vec![b"postgresql".to_vec()];
        Ok(Self { connector: MakeRustlsConnect::new(config), mode: options.mode, root_file })
    }

    /// Returns a hint about which setting caused a failed handshake. Empty for other errors.
    pub fn advice(&self, error: &Error) -> String {
        match handshake_error(error) {
            Some(rustls::Error::InvalidCertificate(cause)) => self.certificate_advice(cause),
            Some(rustls::Error::AlertReceived(AlertDescription::ProtocolVersion)) => format!(
                ". The server has no TLS version between {} and {}",
                name_of("ssl_min_protocol_version"),
                name_of("ssl_max_protocol_version")
            ),
            _ => String::new(),
        }
    }

    /// Returns the sentences to append to the error for a rejected server certificate.
    fn certificate_advice(&self, cause: &CertificateError) -> String {
        let mut advice = String::new();
        if let Some(file) = &self.root_file {
            advice += &format!(". The certificate was checked against {}", file.display());
        }

        if is_authority(cause) {
            advice += ". The server's certificate is marked CA:TRUE, so sslrootcert must contain \
                       that very certificate. Otherwise, create one with CA:FALSE, as in \
                       docs/guides/shared-cluster.md";
        } else if self.mode == TlsMode::VerifyFull {
            advice += ". sslmode=verify-full needs a certificate with the server's name as \
                       subjectAltName, and sslrootcert=FILE with the one that signed it: \
                       docs/guides/shared-cluster.md shows how to make them";
        }
        advice
    }
}

/// Starts a TLS configuration that verifies the server as `options.mode` requires. `roots` holds
/// the certificates from the root certificate file, if there is one.
fn configure_verification(
    options: &TlsOptions,
    provider: Arc<CryptoProvider>,
    roots: Option<Vec<CertificateDer<'static>>>,
) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, String> {
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&options.versions)
        .map_err(|error| error.to_string())?;

    if options.mode != TlsMode::VerifyFull {
        // The weaker modes ignore the host name, and check the chain only if there are roots.
        let verifier = Arc::new(AnyName { provider, roots });
        return Ok(builder.dangerous().with_custom_certificate_verifier(verifier));
    }

    let mut store = RootCertStore::empty();
    let Some(roots) = roots else {
        // Without a root file, trust the system's certificates. Skip those that can't be read. That
        // is safe, because trusting fewer roots can't let a bad certificate through.
        store.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        return Ok(builder.with_root_certificates(store));
    };

    store.add_parsable_certificates(roots.clone());
    if store.is_empty() {
        // Nothing is trusted, so every server will be rejected.
        return Ok(builder.with_root_certificates(store));
    }

    // Unlike the standard verifier, this also accepts a server certificate that is itself a root.
    let verifier = Arc::new(SameName::new(provider, roots, store)?);
    Ok(builder.dangerous().with_custom_certificate_verifier(verifier))
}

/// Returns a copy of `config` with TLS disabled, if the connection should be retried in plaintext.
/// That is the case with `sslmode=prefer` when `error` is a failed handshake or an authorization
/// error, such as a rejection by `pg_hba.conf`.
pub fn fallback(config: &Config, error: &Error) -> Option<Config> {
    let may_help = handshake_error(error).is_some()
        || error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION);
    if !may_help || config.get_ssl_mode() != SslMode::Prefer {
        return None;
    }

    let mut plaintext = config.clone();
    plaintext.ssl_mode(SslMode::Disable);
    Some(plaintext)
}

fn handshake_error(error: &Error) -> Option<&rustls::Error> {
    error.source()?.downcast_ref::<io::Error>()?.get_ref()?.downcast_ref()
}

/// A file in `~/.postgresql`, if it exists.
fn default_file(name: &str) -> Option<PathBuf> {
    Some(std::env::home_dir()?.join(".postgresql").join(name)).filter(|file| file.exists())
}

/// Locates the root certificate file. If there is one, every TLS handshake verifies the server.
fn find_root_file(options: &TlsOptions) -> Result<Option<PathBuf>, String> {
    let file = match &options.roots {
        Roots::Default => default_file("root.crt"),
        Roots::System => None,
        // With `sslmode=require`, a missing `sslrootcert` file just means that the server isn't
        // verified. In stricter modes, it is an error.
        Roots::File(file) if options.mode == TlsMode::Require && !file.exists() => None,
        Roots::File(file) => Some(file.clone()),
    };
    if file.is_none() && options.mode == TlsMode::VerifyCa {
        return Err(String::from("sslmode=verify-ca needs sslrootcert, or ~/.postgresql/root.crt"));
    }

    // Ignoring a revocation list could let a revoked certificate through.
    let verifies_server = file.is_some() || options.mode == TlsMode::VerifyFull;
    if verifies_server && let Some(list) = default_file("root.crl") {
        return Err(format!(
            "kmu doesn't support certificate revocation lists: remove {}",
            list.display()
        ));
    }
    Ok(file)
}

/// Loads the client certificate and its private key. Returns `None` if there is no client
/// certificate.
fn load_client_certificate(
    options: &TlsOptions,
    provider: &CryptoProvider,
) -> Result<Option<CertifiedKey>, String> {
    let Some(file) = options.certificate.clone().or_else(|| default_file("postgresql.crt")) else {
        return Ok(None);
    };

    let chain = read_certificates(&file)?;
    let key_file = options.key.clone().or_else(|| default_file("postgresql.key"));
    let key_file = key_file.ok_or_else(|| {
        format!("{} needs {}, or ~/.postgresql/postgresql.key", file.display(), name_of("sslkey"))
    })?;

    let key = read_private_key(&key_file, provider)
        .map_err(|reason| format!("the private key in {}: {reason}", key_file.display()))?;
    Ok(Some(CertifiedKey::new(chain, key)))
}

fn read_private_key(file: &Path, provider: &CryptoProvider) -> Result<Arc<dyn SigningKey>, String> {
    if is_open_to_others(file) {
        return Err(String::from("others may read it: run chmod 600 on it first"));
    }

    let text = read_pem(file).map_err(|error| error.to_string())?;
    let der = PrivateKeyDer::from_pem_slice(&text)
        .map_err(|_| "kmu supports only unencrypted PEM keys")?;
    provider.key_provider.load_private_key(der).map_err(|error| error.to_string())
}

/// Whether anyone but its owner can access `key_file`. A file of root's may be group-readable.
fn is_open_to_others(key_file: &Path) -> bool {
    const GROUP_AND_OTHERS: u32 = 0o077;
    const GROUP_READ: u32 = 0o040;

    let Ok(metadata) = key_file.metadata() else { return false };
    let is_owned_by_root = metadata.uid() == 0;
    let forbidden_bits =
        if is_owned_by_root { GROUP_AND_OTHERS & !GROUP_READ } else { GROUP_AND_OTHERS };
    metadata.mode() & forbidden_bits != 0
}

fn read_certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let failed = |reason: String| format!("the certificates in {}: {reason}", file.display());
    let text = read_pem(file).map_err(|error| failed(error.to_string()))?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&text).collect();
    let certificates = certificates.map_err(|error| failed(error.to_string()))?;
    if certificates.is_empty() {
        return Err(failed(String::from("there are none")));
    }
    Ok(certificates)
}

/// Reads a PEM file, skipping any byte-order mark as OpenSSL does.
fn read_pem(file: &Path) -> io::Result<Zeroizing<Vec<u8>>> {
    let text = Zeroizing::new(std::fs::read(file)?);
    Ok(text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&text).to_vec().into())
}
