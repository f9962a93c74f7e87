//! The TLS client certificate that Client SDK 5 presents to the HSMs.

use std::path::{Path, PathBuf};

use kmu_hsm::ClientCertificate;
use kmu_hsm::crypto::pem;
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
        if let Some(file) = self.hsm_ca_file.as_deref().filter(|file| *file != PACKAGED_CA_FILE) {
            read("hsm_ca_file", file, MAX_TEXT_LENGTH)?;
        }
        let certificate = [
            ("client_cert_hsm_tls_path", &self.client_cert_hsm_tls_path),
            ("client_cert_path", &self.client_cert_path),
        ];
        let key = [
            ("client_key_hsm_tls_path", &self.client_key_hsm_tls_path),
            ("client_key_path", &self.client_key_path),
        ];
        let (certificate, key) = match (read_first_set(certificate)?, read_first_set(key)?) {
            (None, None) => return Ok(None),
            (Some(certificate), Some(key)) => (certificate, key),
            _ => {
                let reason = "the configuration needs both client_cert_hsm_tls_path and \
                              client_key_hsm_tls_path, or neither";
                return Err(String::from(reason));
            }
        };
        ClientCertificate::new(&certificate, &key).map(Some).map_err(|error| {
            let cause = |(name, bytes): (_, &[u8])| {
                let cause = typography::in_text(std::str::from_utf8(bytes).ok()?)?;
                Some(format!("; in the {name}, {cause}"))
            };
            let files = [("certificate", &certificate[..]), ("key", &key[..])];
            let cause = files.into_iter().find_map(cause).unwrap_or_default();
            format!("the client's certificate: {error}{cause}")
        })
    }
}

/// Reads the file named by the first of `fields` that is set.
fn read_first_set(
    fields: [(&str, &Option<PathBuf>); 2],
) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
    let named = fields.into_iter().find_map(|(field, path)| Some((field, path.as_deref()?)));
    named.map(|(field, path)| read(field, path, pem::MAX_LENGTH as u64)).transpose()
}

fn read(field: &str, path: &Path, limit: u64) -> Result<Zeroizing<Vec<u8>>, String> {
    let content = own::open(path).and_then(|file| read_whole(file, limit));
    content.map(|bytes| text::utf8(&bytes)).map_err(|error| {
        // The real client's message has no "(os error N)" suffix.
        let reason = error
            .raw_os_error()
            .map_or(error.to_string(), |number| Errno::from_raw(number).desc().into());
        let path = path.display();
        format!("Could not read configuration-referenced file {field} at location {path}: {reason}")
    })
}
