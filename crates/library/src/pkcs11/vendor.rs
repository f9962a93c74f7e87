//! Vendor-defined constants from CloudHSM's header. Many of them are the value of the corresponding
//! PKCS#11 constant plus 0x80000000.

use cryptoki_sys::{CK_ATTRIBUTE_TYPE, CK_EC_KDF_TYPE, CK_KEY_TYPE, CK_MECHANISM_TYPE, CK_ULONG};
use kmu_hsm::crypto::ml_dsa::ParameterSet;

/// The NIST SP 800-108 KDF in counter mode.
pub const SP800_108_COUNTER_KDF: CK_MECHANISM_TYPE = 0x8000_0001;
/// ML-DSA key pair generation.
pub const ML_DSA_KEY_PAIR_GEN: CK_MECHANISM_TYPE = 0x8000_001c;
/// ML-DSA signing and verification over a full message.
pub const ML_DSA: CK_MECHANISM_TYPE = 0x8000_001d;
/// ML-DSA signing and verification over a precomputed 64-byte message representative (mu in FIPS
/// 204).
pub const EXT_MU_ML_DSA: CK_MECHANISM_TYPE = 0x8000_001e;
/// Ed25519 signatures.
pub const EDDSA: CK_MECHANISM_TYPE = 0x8000_1057;
/// AES-GCM with the IV prepended to the ciphertext.
pub const AES_GCM: CK_MECHANISM_TYPE = 0x8000_1087;
/// AES key wrap without padding (RFC 3394).
pub const AES_KEY_WRAP_NO_PAD: CK_MECHANISM_TYPE = 0x8000_2109;
/// AES key wrap (RFC 3394) with PKCS#5 padding.
pub const AES_KEY_WRAP_PKCS5_PAD: CK_MECHANISM_TYPE = 0x8000_210a;
/// AES key wrap with zero padding (RFC 5649).
pub const AES_KEY_WRAP_ZERO_PAD: CK_MECHANISM_TYPE = 0x8000_216f;

/// Triple DES key wrap (NIST SP 800-38F).
pub const DES3_NIST_WRAP: CK_MECHANISM_TYPE = 0x8000_8000;

/// The `CKA_KEY_TYPE` value for ML-DSA keys.
pub const ML_DSA_KEY: CK_KEY_TYPE = 0x8000_004a;
/// The parameter set of an ML-DSA key.
pub const PARAMETER_SET: CK_ATTRIBUTE_TYPE = 0x8000_061d;

/// The vendor bit that CloudHSM adds to the standard `CKD_*` constants.
pub const KDF: CK_EC_KDF_TYPE = 0x8000_0000;

/// Identifies the parameter that describes the counter in a counter-mode KDF.
///
/// This constant and the next four come from older CloudHSM headers. With them, the KDF input has a
/// fixed order: counter, label, zero byte, context and optional length.
pub const COUNTER_FORMAT: CK_ULONG = 4;
pub const LABEL: CK_ULONG = 5;
pub const CONTEXT: CK_ULONG = 6;
pub const LENGTH_FORMAT: CK_ULONG = 7;
/// Raw fixed input, used in place of the label, zero byte and context.
pub const BYTE_ARRAY: CK_ULONG = 8;

/// The value of [`PARAMETER_SET`] for `set`.
pub fn parameter_set_number(set: ParameterSet) -> u32 {
    match set {
        ParameterSet::MlDsa44 => 1,
        ParameterSet::MlDsa65 => 2,
        ParameterSet::MlDsa87 => 3,
    }
}
