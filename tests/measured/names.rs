//! The PKCS#11 constants that the queries in `answers.toml` can use. Queries omit the prefix, so
//! `AES_GCM` means `CKM_AES_GCM`.

use cryptoki_sys::*;

macro_rules! names {
    ($($name:ident)*) => { &[$((stringify!($name), $name)),*] };
}

/// Constants from the PKCS#11 standard, by name.
#[rustfmt::skip]
const NAMES: &[(&str, CK_ULONG)] = names! {
    CKA_ALLOWED_MECHANISMS CKA_ALWAYS_AUTHENTICATE CKA_ALWAYS_SENSITIVE CKA_CERTIFICATE_TYPE CKA_CHECK_VALUE CKA_CLASS
    CKA_DECRYPT CKA_DERIVE CKA_EC_PARAMS CKA_EC_POINT CKA_ENCRYPT CKA_END_DATE CKA_EXTRACTABLE CKA_ID
    CKA_KEY_GEN_MECHANISM CKA_KEY_TYPE CKA_LABEL CKA_LOCAL CKA_MODIFIABLE CKA_MODULUS CKA_MODULUS_BITS
    CKA_NEVER_EXTRACTABLE CKA_PRIVATE CKA_PUBLIC_EXPONENT CKA_SENSITIVE CKA_SIGN CKA_SIGN_RECOVER CKA_START_DATE
    CKA_SUBJECT CKA_TOKEN CKA_TRUSTED CKA_UNWRAP CKA_VALUE CKA_VALUE_LEN CKA_VERIFY CKA_VERIFY_RECOVER CKA_WRAP
    CKA_WRAP_WITH_TRUSTED
    CKK_AES CKK_DES3 CKK_EC CKK_EC_EDWARDS CKK_GENERIC_SECRET CKK_RSA CKK_SHA256_HMAC CKK_SHA_1_HMAC
    CKM_AES_CBC CKM_AES_CBC_PAD CKM_AES_CMAC CKM_AES_CTR CKM_AES_ECB CKM_AES_GCM CKM_AES_KEY_GEN CKM_AES_KEY_WRAP
    CKM_AES_KEY_WRAP_PAD CKM_DES3_CBC CKM_DES3_CBC_PAD CKM_DES3_ECB CKM_DES3_KEY_GEN CKM_DSA_KEY_PAIR_GEN
    CKM_ECDH1_DERIVE CKM_ECDSA CKM_ECDSA_SHA1 CKM_ECDSA_SHA224 CKM_ECDSA_SHA256 CKM_ECDSA_SHA384 CKM_ECDSA_SHA512
    CKM_EC_EDWARDS_KEY_PAIR_GEN CKM_EC_KEY_PAIR_GEN CKM_EC_MONTGOMERY_KEY_PAIR_GEN CKM_EDDSA
    CKM_GENERIC_SECRET_KEY_GEN CKM_RSA_AES_KEY_WRAP CKM_RSA_PKCS CKM_RSA_PKCS_KEY_PAIR_GEN CKM_RSA_PKCS_OAEP
    CKM_RSA_PKCS_PSS CKM_RSA_X9_31_KEY_PAIR_GEN CKM_RSA_X_509 CKM_SHA1_RSA_PKCS CKM_SHA1_RSA_PKCS_PSS CKM_SHA224
    CKM_SHA224_HMAC CKM_SHA224_RSA_PKCS CKM_SHA224_RSA_PKCS_PSS CKM_SHA256 CKM_SHA256_HMAC CKM_SHA256_RSA_PKCS
    CKM_SHA256_RSA_PKCS_PSS CKM_SHA384 CKM_SHA384_HMAC CKM_SHA384_RSA_PKCS CKM_SHA384_RSA_PKCS_PSS CKM_SHA512
    CKM_SHA512_HMAC CKM_SHA512_RSA_PKCS CKM_SHA512_RSA_PKCS_PSS CKM_SHA_1 CKM_SHA_1_HMAC
    CKO_CERTIFICATE CKO_DATA CKO_PRIVATE_KEY CKO_PUBLIC_KEY CKO_SECRET_KEY
};

/// CloudHSM's vendor-defined constants.
const VENDOR_HEADER: &str = include_str!("../../src/installation/cloudhsm_pkcs11_vendor_defs.h");

/// Each curve's DER-encoded OID, for `CKA_EC_PARAMS`.
pub const CURVES: [(&str, &str); 9] = [
    ("P-224", "0x06052b81040021"),
    ("P-256", "0x06082a8648ce3d030107"),
    ("P-384", "0x06052b81040022"),
    ("P-521", "0x06052b81040023"),
    ("secp256k1", "0x06052b8104000a"),
    ("brainpoolP256r1", "0x06092b2403030208010107"),
    ("Ed25519", "0x06032b6570"),
    ("Ed448", "0x06032b6571"),
    ("X25519", "0x06032b656e"),
];

/// The capability flags that `C_GetMechanismInfo` reports.
pub const USES: [(&str, CK_FLAGS); 11] = [
    ("hw", CKF_HW),
    ("encrypt", CKF_ENCRYPT),
    ("decrypt", CKF_DECRYPT),
    ("digest", CKF_DIGEST),
    ("sign", CKF_SIGN),
    ("verify", CKF_VERIFY),
    ("generate", CKF_GENERATE),
    ("pair", CKF_GENERATE_KEY_PAIR),
    ("wrap", CKF_WRAP),
    ("unwrap", CKF_UNWRAP),
    ("derive", CKF_DERIVE),
];

/// Looks up the value of the constant `{prefix}_{word}`.
pub fn number(prefix: &str, word: &str) -> Option<CK_ULONG> {
    let name = format!("{prefix}_{word}");
    let own = || {
        let definition = format!("#define {name} 0x");
        let digits = VENDOR_HEADER.lines().find_map(|line| line.strip_prefix(&definition))?;
        CK_ULONG::from_str_radix(digits.trim_end_matches("UL"), 16).ok()
    };
    NAMES.iter().find(|(known, _)| *known == name).map(|(_, number)| *number).or_else(own)
}
