//! A requested mechanism and its parameter, as safe Rust values.

use cryptoki_sys::*;
use kmu_hsm::crypto::signature::Hash;

use super::error::{Error, Result};
use super::mechanisms::Mechanism;

/// The caller's `CK_MECHANISM`.
pub struct RequestedMechanism<'a> {
    pub number: CK_MECHANISM_TYPE,
    /// The mechanism's row in `MECHANISMS`, or `None` if the mechanism is unknown.
    pub row: Option<&'static Mechanism>,
    /// The parsed `pParameter`.
    pub parameter: Parameter<'a>,
}

/// A mechanism parameter, with its pointers resolved to slices.
#[derive(Clone, Debug, Hash)]
pub enum Parameter<'a> {
    /// A parameter that is plain bytes, such as an IV or a structure without pointers. Empty if the
    /// mechanism was given no parameter.
    Bytes(&'a [u8]),
    /// `CK_GCM_PARAMS`. The IV and additional data are copied rather than borrowed, because kmu may
    /// overwrite the caller's IV buffer with a generated IV. That buffer may overlap the additional
    /// data.
    Gcm {
        /// The IV, or `None` for a NULL pointer.
        iv: Option<Vec<u8>>,
        /// The additional authenticated data (AAD).
        additional_data: Vec<u8>,
        /// The tag length in bits.
        tag_bits: CK_ULONG,
    },
    /// `CK_RSA_PKCS_OAEP_PARAMS`.
    Oaep(OaepParameters<'a>),
    /// `CK_RSA_AES_KEY_WRAP_PARAMS`: the AES key size in bits, and the RSA-OAEP parameters.
    RsaAes(CK_ULONG, OaepParameters<'a>),
    /// `CK_ECDH1_DERIVE_PARAMS`.
    Ecdh {
        /// The key derivation function.
        function: CK_EC_KDF_TYPE,
        /// The shared info for the KDF.
        shared_info: &'a [u8],
        /// The peer's public point.
        point: &'a [u8],
    },
    /// `CK_SP800_108_KDF_PARAMS`: the PRF and its data parameters.
    Counter(CK_MECHANISM_TYPE, Vec<DataParameter<'a>>),
}

/// `CK_PRF_DATA_PARAM`: one part of the counter KDF's input.
#[derive(Clone, Copy, Debug, Hash)]
pub struct DataParameter<'a> {
    pub kind: CK_ULONG,
    pub value: &'a [u8],
}

/// The parameters of RSA-OAEP.
#[derive(Clone, Copy, Debug, Hash)]
pub struct OaepParameters<'a> {
    pub hash: CK_MECHANISM_TYPE,
    /// The mask generation function.
    pub mask: CK_RSA_PKCS_MGF_TYPE,
    /// The label; `None` for a NULL pointer.
    pub label: Option<&'a [u8]>,
}

/// Each hash function with its `CKM_*` and `CKG_MGF1_*` constants.
const HASHES: [(CK_MECHANISM_TYPE, CK_RSA_PKCS_MGF_TYPE, Hash); 5] = [
    (CKM_SHA_1, CKG_MGF1_SHA1, Hash::Sha1),
    (CKM_SHA224, CKG_MGF1_SHA224, Hash::Sha224),
    (CKM_SHA256, CKG_MGF1_SHA256, Hash::Sha256),
    (CKM_SHA384, CKG_MGF1_SHA384, Hash::Sha384),
    (CKM_SHA512, CKG_MGF1_SHA512, Hash::Sha512),
];

/// The error for an invalid parameter.
pub fn invalid(reason: &'static str) -> Error {
    Error::new(CKR_MECHANISM_PARAM_INVALID, reason)
}

/// Returns the hash function that `hashAlg` and `mgf` specify. They must agree.
pub fn common_hash(hash: CK_MECHANISM_TYPE, mask: CK_RSA_PKCS_MGF_TYPE) -> Result<Hash> {
    for (known_hash, known_mask, function) in HASHES {
        if hash == known_hash && mask == known_mask {
            return Ok(function);
        }
    }
    Err(invalid("hashAlg and mgf must use the same hash function"))
}

impl<'a> RequestedMechanism<'a> {
    /// Returns the parameter as raw bytes, for mechanisms whose parameter contains no pointers.
    pub fn bytes(&self) -> Result<&'a [u8]> {
        match self.parameter {
            Parameter::Bytes(bytes) => Ok(bytes),
            _ => Err(invalid("the parameter is for a different mechanism")),
        }
    }

    /// Checks that there is no parameter.
    pub fn check_no_parameter(&self) -> Result<()> {
        match self.bytes()? {
            [] => Ok(()),
            _ => Err(invalid("this mechanism takes no parameter")),
        }
    }

    /// Parses a parameter that consists of exactly `COUNT` `CK_ULONG`s.
    pub fn numbers<const COUNT: usize>(&self) -> Result<[CK_ULONG; COUNT]> {
        numbers(self.bytes()?).ok_or_else(|| invalid("the parameter has the wrong length"))
    }
}

/// Splits a `CK_ULONG` off the front of `bytes`.
pub fn split_number(bytes: &[u8]) -> Option<(CK_ULONG, &[u8])> {
    bytes.split_first_chunk().map(|(number, rest)| (CK_ULONG::from_ne_bytes(*number), rest))
}

/// Returns a structure's `CK_BBOOL` field that was read as a whole `CK_ULONG`. Only the first byte
/// counts, because the rest is padding.
pub fn padded_flag(field: CK_ULONG) -> bool {
    field.to_ne_bytes()[0] != CK_FALSE
}

/// Parses `bytes` as exactly `COUNT` `CK_ULONG`s.
pub fn numbers<const COUNT: usize>(bytes: &[u8]) -> Option<[CK_ULONG; COUNT]> {
    let (numbers, rest) = bytes.as_chunks();
    if !rest.is_empty() {
        return None;
    }
    let numbers: Vec<_> = numbers.iter().copied().map(CK_ULONG::from_ne_bytes).collect();
    numbers.try_into().ok()
}
