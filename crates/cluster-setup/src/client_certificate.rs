//! The certificate with which AWS's client 5 authenticates itself to the HSMs.

use std::path::{Path, PathBuf};

use hsm::ClientCertificate;
use serde::Deserialize;
use zeroize::Zeroizing;

use crate::read_whole::{MAX_TEXT_LENGTH, read_whole};
use crate::{own, text};

/// The certificate of the HSMs' authority in a new configuration. It isn't required, because an
/// installation below another root directory has no such path.
const PACKAGED_CA_FILE: &str = "/opt/cloudhsm/etc/customerCA.crt";

/// The files of a client's certificate, of its private key and of the HSMs' certificate authority,
/// as the configuration names them.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct CertificateFiles {
    pub(crate) hsm_ca_file: Option<PathBuf>,
    client_cert_hsm_tls_path: Option<PathBuf>,
    client_key_hsm_tls_path: Option<PathBuf>,
    /// The names that earlier versions of the client have.
    client_cert_path: Option<PathBuf>,
    client_key_path: Option<PathBuf>,
}

impl CertificateFiles {
    /// Reads the certificate, if the configuration names one.
    ///
    /// # Errors
    /// If a file can't be read, or the certificate is invalid.
    pub fn read(&self) -> Result<Option<ClientCertificate>, String> {
        if let Some(file) = self.hsm_ca_file.as_deref().filter(|file| *file != PACKAGED_CA_FILE) {
            read("hsm_ca_file", file)?;
        }
        let certificate = [
            ("client_cert_hsm_tls_path", &self.client_cert_hsm_tls_path),
            ("client_cert_path", &self.client_cert_path),
        ];
        let key = [
            ("client_key_hsm_tls_path", &self.client_key_hsm_tls_path),
            ("client_key_path", &self.client_key_path),
        ];
        let (certificate, key) = match (content(certificate)?, content(key)?) {
            (None, None) => return Ok(None),
            (Some(certificate), Some(key)) => (certificate, key),
            _ => {
                let reason = "the configuration needs both client_cert_hsm_tls_path and \
                              client_key_hsm_tls_path, or neither";
                return Err(String::from(reason));
            }
        };
        let certificate = ClientCertificate::new(&certificate, &key);
        certificate.map(Some).map_err(|error| format!("the client's certificate: {error}"))
    }
}

/// The content of the first file that is named.
fn content(fields: [(&str, &Option<PathBuf>); 2]) -> Result<Option<Zeroizing<Vec<u8>>>, String> {
    let named = fields.into_iter().find_map(|(field, path)| Some((field, path.as_deref()?)));
    named.map(|(field, path)| read(field, path)).transpose()
}

fn read(field: &str, path: &Path) -> Result<Zeroizing<Vec<u8>>, String> {
    let content = own::open(path).and_then(|file| read_whole(file, MAX_TEXT_LENGTH));
    content.map(|bytes| text::utf8(&bytes)).map_err(|error| {
        let text = error.to_string();
        // The real client's message has no number.
        let reason = text.split(" (os error").next().unwrap_or_default();
        let path = path.display();
        format!("Could not read configuration-referenced file {field} at location {path}: {reason}")
    })
}
