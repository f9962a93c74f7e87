//! Sets up TLS, with the same certificate files as `psql`.

use std::error::Error as _;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{AlertDescription, ClientConfig, RootCertStore};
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
        let root_file = if is_encrypted { root_file(options)? } else { None };
        let roots = root_file.as_deref().map(read_certificates).transpose()?;
        let provider = Arc::new(aws_lc_rs::default_provider());
        let sends_certificate = is_encrypted && options.sends_certificate;
        let identity = if sends_certificate { identity(options, &provider)? } else { None };
        let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&options.versions)
            .map_err(|error| error.to_string())?;
        let builder = if options.mode == TlsMode::VerifyFull {
            let mut store = RootCertStore::empty();
            // Skip system certificates that can't be read. That is safe, because trusting fewer
            // roots can't let a bad certificate through.
            let of_system = || rustls_native_certs::load_native_certs().certs;
            store.add_parsable_certificates(roots.clone().unwrap_or_else(of_system));
            match roots {
                Some(roots) if !store.is_empty() => {
                    let verifier = Arc::new(SameName::new(provider, roots, store)?);
                    builder.dangerous().with_custom_certificate_verifier(verifier)
                }
                _ => builder.with_root_certificates(store),
            }
        } else {
            let verifier = Arc::new(AnyName { provider, roots });
            builder.dangerous().with_custom_certificate_verifier(verifier)
        };
        let mut config = match identity {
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
            Some(rustls::Error::InvalidCertificate(cause)) => {
                let checked = self.root_file.as_ref().map_or_else(String::new, |file| {
                    format!(". The certificate was checked against {}", file.display())
                });
                if is_authority(cause) {
                    return checked
                        + ". The server's certificate is marked CA:TRUE, so sslrootcert must contain \
                           that very certificate. Otherwise, create one with CA:FALSE, as in \
                           docs/guides/shared-cluster.md";
                }
                if self.mode != TlsMode::VerifyFull {
                    return checked;
                }
                checked
                    + ". sslmode=verify-full needs a certificate with the server's name as \
                       subjectAltName, and sslrootcert=FILE with the one that signed it: \
                       docs/guides/shared-cluster.md shows how to make them"
            }
            Some(rustls::Error::AlertReceived(AlertDescription::ProtocolVersion)) => format!(
                ". The server has no TLS version between {} and {}",
                name_of("ssl_min_protocol_version"),
                name_of("ssl_max_protocol_version")
            ),
            _ => String::new(),
        }
    }
}

/// Returns a copy of `config` with TLS disabled, if the connection should be retried in plaintext.
/// That is the case with `sslmode=prefer` when `error` is a failed handshake or an authorization
/// error, such as a rejection by `pg_hba.conf`.
pub fn fallback(config: &Config, error: &Error) -> Option<Config> {
    let may_help = handshake_error(error).is_some()
        || error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION);
    let is_allowed = config.get_ssl_mode() == SslMode::Prefer;
    (may_help && is_allowed).then(|| config.clone().ssl_mode(SslMode::Disable).clone())
}

fn handshake_error(error: &Error) -> Option<&rustls::Error> {
    error.source()?.downcast_ref::<io::Error>()?.get_ref()?.downcast_ref()
}

/// A file in `~/.postgresql`, if it exists.
fn default_file(name: &str) -> Option<PathBuf> {
    Some(std::env::home_dir()?.join(".postgresql").join(name)).filter(|file| file.exists())
}

/// Locates the root certificate file. If there is one, every TLS handshake verifies the server.
fn root_file(options: &TlsOptions) -> Result<Option<PathBuf>, String> {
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
    match default_file("root.crl") {
        Some(list) if file.is_some() || options.mode == TlsMode::VerifyFull => Err(format!(
            "kmu doesn't support certificate revocation lists: remove {}",
            list.display()
        )),
        _ => Ok(file),
    }
}

/// Loads the client certificate and its private key. Returns `None` if there is no client
/// certificate.
fn identity(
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
    let failed = |reason: &str| format!("the private key in {}: {reason}", key_file.display());
    // The key file must be private to its owner, except that root's may be group-readable.
    let forbidden = |owner| if owner == 0 { 0o037 } else { 0o077 };
    if key_file.metadata().is_ok_and(|found| found.mode() & forbidden(found.uid()) != 0) {
        return Err(failed("others may read it: run chmod 600 on it first"));
    }
    let text = read_pem(&key_file).map_err(|error| failed(&error.to_string()))?;
    let key = PrivateKeyDer::from_pem_slice(&text);
    let key = key.map_err(|_| failed("kmu supports only unencrypted PEM keys"))?;
    let key = provider.key_provider.load_private_key(key);
    Ok(Some(CertifiedKey::new(chain, key.map_err(|error| failed(&error.to_string()))?)))
}

fn read_certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let failed = |reason: String| format!("the certificates in {}: {reason}", file.display());
    let text = read_pem(file).map_err(|error| failed(error.to_string()))?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&text).collect();
    match certificates.map_err(|error| failed(error.to_string()))? {
        none if none.is_empty() => Err(failed(String::from("there are none"))),
        certificates => Ok(certificates),
    }
}

/// Reads a PEM file, skipping any byte-order mark as OpenSSL does.
fn read_pem(file: &Path) -> io::Result<Zeroizing<Vec<u8>>> {
    let text = Zeroizing::new(std::fs::read(file)?);
    Ok(text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&text).to_vec().into())
}
