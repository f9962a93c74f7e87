//! Troubleshooting hints for the log. Each vendor library has its own set, because the tools
//! differ: Client SDK 5 has `cloudhsm-cli`, for example, and Client SDK 3 has `cloudhsm_mgmt_util`.

/// Advice that is added to logged error messages, worded for one library's tools.
pub struct Hints {
    pub store_certificates: &'static str,
    pub allow_null_kdf: &'static str,
    /// The name of the command or function that error messages suggest for changing a key's
    /// attributes.
    pub change_keys: &'static str,
    pub change_passwords: &'static str,
}

pub const SDK_5: Hints = Hints {
    store_certificates: "to store certificates, run configure-pkcs11 --enable-certificate-storage",
    allow_null_kdf: "run configure-pkcs11 --enable-ecdh-without-kdf, or use a CKD_CLOUDHSM_X963 \
                     function",
    change_keys: "cloudhsm-cli key set-attribute",
    change_passwords: "change passwords with cloudhsm-cli user change-password",
};

pub const SDK_3: Hints = Hints {
    store_certificates: "Client SDK 3 can't store certificates: keep them in files",
    allow_null_kdf: "use a function such as CKD_SHA256_KDF, or set ecdh_without_kdf = true in a \
                     cluster file",
    change_keys: "setAttribute in cloudhsm_mgmt_util",
    change_passwords: "change passwords with changePswd in cloudhsm_mgmt_util",
};

pub const AZURE: Hints = Hints {
    store_certificates: "to store certificates, set CERTSTORAGE_URL in the program's \
                         azcloudhsm_application.cfg, or certificate_storage = true in a cluster \
                         file",
    change_keys: "C_SetAttributeValue",
    change_passwords: "change passwords with changePswd in azcloudhsm_mgmt_util",
    ..SDK_3
};
