//! Checks for the cluster owner's certificate. Without it, the real tool can't encrypt its
//! connections, and most commands are unavailable.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::config_file;
use crate::tools::common::start::configuration_directory;

/// The standard path of the cluster owner's certificate in an installation of AWS's client package.
const PACKAGED_CERTIFICATE: &str = "/opt/cloudhsm/etc/customerCA.crt";

const FILE_NAME: &str = "customerCA.crt";

/// Returns the expected path of the owner certificate named in the `configuration` file, if that
/// certificate is missing. Returns `None` without checking unless kmu's `etc` directory contains
/// `cloudhsm_mgmt_util.cfg`.
pub fn missing(configuration: &Path) -> Option<PathBuf> {
    let etc_directory = configuration_directory()?;
    if !etc_directory.join(config_file::NAME).exists() {
        return None;
    }

    // Ignore an unreadable configuration file here: `Servers::connect` warns about it.
    let certificate = configured_path(&config_file::read_value(configuration).ok()?)?;
    if certificate.exists() {
        return None;
    }
    if certificate != Path::new(PACKAGED_CERTIFICATE) {
        return Some(certificate);
    }

    // After `kmu install --root DIR`, the files are under `DIR` instead of at the standard path. So
    // also look next to `configuration` and in kmu's own `etc` directory.
    if configuration.with_file_name(FILE_NAME).exists() {
        return None;
    }
    let installed_certificate = etc_directory.join(FILE_NAME);
    if installed_certificate.exists() { None } else { Some(installed_certificate) }
}

fn configured_path(configuration: &Value) -> Option<PathBuf> {
    let server = configuration.get("servers")?.get(0)?;
    let path = server.pointer("/e2e_encryption/owner_cert_path").or(server.get("owner_cert_path"));
    path?.as_str().filter(|path| !path.is_empty()).map(PathBuf::from)
}
