//! Rules specific to Azure's library, from Microsoft's guides to PKCS#11 and certificate storage.

use std::path::PathBuf;

use cryptoki_sys::*;
use kmu_client::curve_of;
use kmu_hsm::key::Key;

use super::error::{Error, Result};
use super::rules::Rules;

/// Azure's per-application configuration file.
const APPLICATION_FILE: &str = "azcloudhsm_application.cfg";

/// OpenSSL's NIDs for P-256 and P-384.
const SIGNING_CURVES: [u32; 2] = [415, 715];

/// Returns whether `azcloudhsm_application.cfg` enables certificate storage by setting
/// `CERTSTORAGE_URL`. The URL itself is unused, because kmu stores certificates in the cluster.
///
/// Looks for the file in the current directory and then next to the executable. The file is
/// optional, so an unreadable one counts as missing.
pub fn has_certificate_storage() -> bool {
    let mut files = vec![PathBuf::from(APPLICATION_FILE)];
    if let Ok(program) = std::env::current_exe() {
        files.push(program.with_file_name(APPLICATION_FILE));
    }

    for file in files {
        if file.is_file()
            && let Ok(content) = std::fs::read(file)
        {
            return has_storage_url(&String::from_utf8_lossy(&content));
        }
    }
    false
}

fn has_storage_url(content: &str) -> bool {
    let lines = content.trim_start_matches('\u{feff}').lines();
    let mut settings = lines.filter_map(|line| line.split_once('='));
    settings.any(|(name, value)| name.trim() == "CERTSTORAGE_URL" && !value.trim().is_empty())
}

/// Checks that the library can sign and verify with the key's curve.
pub fn check_signing_curve(rules: &Rules, key: &Key) -> Result<()> {
    let is_unsupported = curve_of(key).is_some_and(|curve| !SIGNING_CURVES.contains(&curve.nid));
    if rules.is_azure && is_unsupported {
        let reason = "Azure's library signs and verifies only with P-256 and P-384";
        return Err(Error::new(CKR_KEY_SIZE_RANGE, reason));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_storage_requires_a_nonempty_certstorage_url() {
        for content in ["CERTSTORAGE_URL=https://a/b", "\u{feff}CERTSTORAGE_URL = a\r\nB=\r\n"] {
            assert!(has_storage_url(content), "{content}");
        }
        for content in ["", "CERTSTORAGE_URL= \r\n", "#CERTSTORAGE_URL=a", "UAMI_CLIENT_ID=a"] {
            assert!(!has_storage_url(content), "{content}");
        }
    }
}
