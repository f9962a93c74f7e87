//! Checks for the cluster owner's certificate. Without it, the real tool can't encrypt its
//! connections, and most commands are unavailable.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::config_file;
use crate::tools::start::configuration_directory;

/// The standard path of the cluster owner's certificate in an installation of AWS's client package.
const PACKAGED_CERTIFICATE: &str = "/opt/cloudhsm/etc/customerCA.crt";

/// Returns the expected path of the owner certificate named in the `configuration` file, if that
/// certificate is missing. Returns `None` without checking unless kmu's `etc` directory contains
/// `cloudhsm_mgmt_util.cfg`.
pub fn missing(configuration: &Path) -> Option<PathBuf> {
    let installed = configuration_directory()?;
    if !installed.join(config_file::NAME).exists() {
        return None;
    }
    // Ignore an unreadable configuration file here: `Servers::connect` warns about it.
    let certificate = configured_path(&config_file::read_value(configuration).ok()?)?;
    let is_packaged = certificate == Path::new(PACKAGED_CERTIFICATE);
    let mut candidates = vec![certificate];
    if is_packaged {
        // After `kmu install --root DIR`, the files are under `DIR` instead of at the standard
        // path. So also look next to `configuration` and in kmu's own `etc` directory.
        let beside = configuration.parent().map(Path::to_owned);
        candidates
            .extend(beside.into_iter().chain([installed]).map(|it| it.join("customerCA.crt")));
    }
    let is_missing = !candidates.iter().any(|path| path.exists());
    candidates.pop().filter(|_| is_missing)
}

fn configured_path(configuration: &Value) -> Option<PathBuf> {
    let server = configuration.get("servers")?.get(0)?;
    let path = server.pointer("/e2e_encryption/owner_cert_path").or(server.get("owner_cert_path"));
    path?.as_str().filter(|path| !path.is_empty()).map(PathBuf::from)
}
