//! The client options that are merged from the cluster file and the client's own configuration.

use crate::profile::Library;

/// Client options. `None` means the default of the emulated library. The defaults given below are
/// those of Client SDK 5.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clients {
    /// Whether a token key must be on at least two HSMs before it can be used. On by default.
    pub key_availability_check: Option<bool>,
    /// Whether programs can store certificates. Off by default.
    pub certificate_storage: Option<bool>,
    /// Whether ECDH can return the raw shared secret (`CKD_NULL`). Off by default.
    pub ecdh_without_kdf: Option<bool>,
    /// Whether `CKM_AES_KEY_WRAP` and `CKM_AES_KEY_WRAP_PAD` work as in Client SDK 3. Off by
    /// default.
    pub key_wrap_mapping: Option<bool>,
    /// The PKCS#11 library to emulate.
    pub library: Option<Library>,
}

impl Clients {
    /// Fills in the unset options from `other`.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        Self {
            key_availability_check: self.key_availability_check.or(other.key_availability_check),
            certificate_storage: self.certificate_storage.or(other.certificate_storage),
            ecdh_without_kdf: self.ecdh_without_kdf.or(other.ecdh_without_kdf),
            key_wrap_mapping: self.key_wrap_mapping.or(other.key_wrap_mapping),
            library: self.library.or(other.library),
        }
    }
}
