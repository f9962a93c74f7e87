//! Vendor-defined constants from CloudHSM's header. Many of them are the value of the corresponding
//! PKCS#11 constant plus 0x80000000.

use cryptoki_sys::{CK_ATTRIBUTE_TYPE, CK_EC_KDF_TYPE, CK_KEY_TYPE, CK_MECHANISM_TYPE, CK_ULONG};

/// The counter mode of SP 800-108.
pub const SP800_108_COUNTER_KDF: CK_MECHANISM_TYPE = 0x8000_0001;
/// ML-DSA key pair generation.
pub const ML_DSA_KEY_PAIR_GEN: CK_MECHANISM_TYPE = 0x8000_001c;
/// ML-DSA signatures of a message.
pub const ML_DSA: CK_MECHANISM_TYPE = 0x8000_001d;
/// ML-DSA signatures of the 64 bytes that FIPS 204 calls mu.
pub const EXT_MU_ML_DSA: CK_MECHANISM_TYPE = 0x8000_001e;
/// Ed25519 signatures.
pub const EDDSA: CK_MECHANISM_TYPE = 0x8000_1057;
/// AES-GCM with the IV prepended to the ciphertext.
pub const AES_GCM: CK_MECHANISM_TYPE = 0x8000_1087;
/// RFC 3394.
pub const AES_KEY_WRAP_NO_PAD: CK_MECHANISM_TYPE = 0x8000_2109;
/// RFC 3394, after padding with PKCS#5.
pub const AES_KEY_WRAP_PKCS5_PAD: CK_MECHANISM_TYPE = 0x8000_210a;
/// RFC 5649.
pub const AES_KEY_WRAP_ZERO_PAD: CK_MECHANISM_TYPE = 0x8000_216f;

/// The key wrap of SP 800-38F with Triple DES.
pub const DES3_NIST_WRAP: CK_MECHANISM_TYPE = 0x8000_8000;

/// The type of ML-DSA keys.
pub const ML_DSA_KEY: CK_KEY_TYPE = 0x8000_004a;
/// The parameter set of an ML-DSA key: 1 to 3 for ML-DSA-44, 65 and 87.
pub const PARAMETER_SET: CK_ATTRIBUTE_TYPE = 0x8000_061d;

/// Added to the numbers of the standard's key derivation functions.
pub const KDF: CK_EC_KDF_TYPE = 0x8000_0000;

/// The data parameter types of the counter KDF in older headers. The input is always assembled in
/// this order, with a zero byte after the label.
pub const COUNTER_FORMAT: CK_ULONG = 4;
pub const LABEL: CK_ULONG = 5;
pub const CONTEXT: CK_ULONG = 6;
pub const LENGTH_FORMAT: CK_ULONG = 7;
/// Replaces the label, the zero byte and the context.
pub const BYTE_ARRAY: CK_ULONG = 8;
