//! The TLS client certificate that Client SDK 5 presents to the HSMs.

use std::path::{Path, PathBuf};

use kmu_hsm::ClientCertificate;
use kmu_hsm::crypto::{diagnosis, pem};
use nix::errno::Errno;
use serde::Deserialize;
use zeroize::Zeroizing;

use crate::read_whole::{MAX_TEXT_LENGTH, read_whole};
use crate::{own, text, typography};

/// The default `hsm_ca_file` in a fresh configuration. This file is allowed to be missing, because
/// the client may be installed somewhere other than `/opt/cloudhsm`.
const PACKAGED_CA_FILE: &str = "/opt/cloudhsm/etc/customerCA.crt";

/// The configured paths of the client certificate, its private key and the HSMs' CA certificate.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct CertificateFiles {
    pub(crate) hsm_ca_file: Option<PathBuf>,
    client_cert_hsm_tls_path: Option<PathBuf>,
    client_key_hsm_tls_path: Option<PathBuf>,
    /// The name that earlier client versions use for `client_cert_hsm_tls_path`. Likewise,
    /// `client_key_path` is their name for `client_key_hsm_tls_path`.
    client_cert_path: Option<PathBuf>,
    client_key_path: Option<PathBuf>,
}

impl CertificateFiles {
    /// Reads the client certificate, if one is configured.
    ///
    /// # Errors
    /// If a file can't be read, only one of the certificate and the key is configured, or either is
    /// invalid.
    pub fn read(&self) -> Result<Option<ClientCertificate>, String> {
        // The CA file is read only to check that it can be. The default one may be missing.
        if let Some(file) = self.hsm_ca_file.as_deref()
            && file != PACKAGED_CA_FILE
        {
            read_configured_file("hsm_ca_file", file, MAX_TEXT_LENGTH)?;
        }

        let certificate = read_first_set([
            ("client_cert_hsm_tls_path", &self.client_cert_hsm_tls_path),
            ("client_cert_path", &self.client_cert_path),
        ])?;
        let key = read_first_set([
            ("client_key_hsm_tls_path", &self.client_key_hsm_tls_path),
            ("client_key_path", &self.client_key_path),
        ])?;

        match (certificate, key) {
            (None, None) => Ok(None),
            (Some(certificate), Some(key)) => parse(&certificate, &key).map(Some),
            _ => Err(String::from(
                "the configuration needs both client_cert_hsm_tls_path and \
                 client_key_hsm_tls_path, or neither",
            )),
        }
    }
}

fn parse(certificate: &[u8], key: &[u8]) -> Result<ClientCertificate, String> {
    ClientCertificate::new(certificate, key).map_err(|error| match likely_cause(certificate, key) {
        Some(cause) => format!("the client's certificate: {error}; {cause}"),
        None => format!("the client's certificate: {error}"),
    })
}

/// Looks for a reason why the files were rejected that is hard to see.
fn likely_cause(certificate: &[u8], key: &[u8]) -> Option<String> {
    for (name, content) in [("certificate", certificate), ("key", key)] {
        if let Ok(text) = std::str::from_utf8(content)
            && let Some(cause) = typography::in_text(text)
        {
            return Some(format!("in the {name}, {cause}"));
        }
    }
    diagnosis::of_private_pem(key).map(|cause| format!("in the key file, {cause}"))
}

/// Reads the file named by the first of `fields` that is set.
fn read_first_set(
    fields: [(&str, &Option<PathBuf>); 2],
) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
    for (field, path) in fields {
        if let Some(path) = path {
            return read_configured_file(field, path, pem::MAX_LENGTH as u64).map(Some);
        }
    }
    Ok(None)
}

/// Reads the file that the configuration's `field` names, and converts it to UTF-8.
fn read_configured_file(
    field: &str,
    path: &Path,
    limit: u64,
) -> Result<Zeroizing<Vec<u8>>, String> {
    let error = match own::open(path).and_then(|file| read_whole(file, limit)) {
        Ok(content) => return Ok(text::utf8(&content)),
        Err(error) => error,
    };

    // The real client's message has no "(os error N)" suffix.
    let reason = match error.raw_os_error() {
        Some(number) => Errno::from_raw(number).desc().to_owned(),
        None => error.to_string(),
    };
    let path = path.display();
    Err(format!(
        "Could not read configuration-referenced file {field} at location {path}: {reason}"
    ))
}
