//! The mechanism table: one row per mechanism, with the keys that it takes and the operations that
//! it supports.

use cryptoki_sys::*;
use kmu_client::MAX_SINGLE_PART;
use kmu_hsm::SignatureScheme::{Block, Hash as Finished, Mac, Message as Plain};
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::mac::MacScheme;
use kmu_hsm::crypto::signature::Hash::{self, Sha1, Sha224, Sha256, Sha384, Sha512};
use kmu_hsm::crypto::signed_hash::HashScheme::{self, Ecdsa, Pkcs1};
use kmu_hsm::crypto::wrap::Mechanism as Wrapping;
use kmu_hsm::key::Key;
use kmu_hsm::{MessageScheme, SignatureScheme};

use super::key_kind::KeyKind;
use super::vendor;

/// The default maximum input length per call (per message for a MAC), in bytes.
pub const MAX_DATA: usize = 1 << 30;

/// The kinds and sizes of keys that a mechanism works with.
#[derive(Clone, Copy)]
pub struct MechanismKeys {
    /// The kind of the private or secret key.
    pub private: KeyKind,
    /// The kind of the public key. A symmetric mechanism has none, so this repeats `private`.
    pub public: KeyKind,
    /// The minimum key size, in bits for RSA and EC and in bytes otherwise.
    pub smallest: CK_ULONG,
    /// The maximum key size, in the same unit.
    pub largest: CK_ULONG,
}

const fn pair(
    private: KeyKind,
    public: KeyKind,
    smallest: CK_ULONG,
    largest: CK_ULONG,
) -> MechanismKeys {
    MechanismKeys { private, public, smallest, largest }
}

const fn secret(kind: KeyKind, smallest: CK_ULONG, largest: CK_ULONG) -> MechanismKeys {
    pair(kind, kind, smallest, largest)
}

const RSA: MechanismKeys = pair(KeyKind::RsaPrivate, KeyKind::RsaPublic, 2048, 4096);
const EC: MechanismKeys = pair(KeyKind::EcPrivate, KeyKind::EcPublic, 224, 521);
const ED25519: MechanismKeys = pair(KeyKind::EcPrivate, KeyKind::EcPublic, 255, 255);
const EDWARDS: MechanismKeys = pair(KeyKind::EdPrivate, KeyKind::EdPublic, 255, 255);
const ML_DSA: MechanismKeys = pair(KeyKind::MlPrivate, KeyKind::MlPublic, 1312, 2592);
pub const AES: MechanismKeys = secret(KeyKind::Aes, 16, 32);
const DES3: MechanismKeys = secret(KeyKind::Des3, 24, 24);
pub const GENERIC: MechanismKeys = secret(KeyKind::Generic, 1, 800);
const NONE: MechanismKeys = secret(KeyKind::Generic, 0, 0);

/// How a mechanism computes a signature or MAC.
#[derive(Clone, Copy)]
pub enum SignMethod {
    /// Hashes the message and signs the hash.
    Message(HashScheme, Hash),
    /// Passes the caller's data to the scheme without hashing it first.
    Data(SignatureScheme),
    /// RSA-PSS, with the salt length from the mechanism's parameter. Holds the hash function to
    /// apply, or `None` if the input is already a hash.
    Pss(Option<Hash>),
    /// Ed25519, or Ed25519ph if the parameter sets `phFlag`.
    Edwards,
}

/// The cipher mode or RSA padding scheme that a mechanism uses to encrypt and decrypt data.
#[derive(Clone, Copy)]
pub enum CipherMode {
    Ecb,
    Cbc,
    CbcPadded,
    Counter,
    Gcm,
    /// AES-GCM with the initialization vector (IV) prepended to the ciphertext.
    GcmWithVector,
    RsaPkcs1,
    RsaOaep,
    /// RSA without padding.
    RsaBlock,
    /// AES key wrap, applied to data instead of a key.
    KeyWrap,
}

/// How a mechanism wraps keys.
#[derive(Clone, Copy)]
pub enum WrapMethod {
    With(Wrapping),
    /// `CKM_AES_KEY_WRAP`, whose algorithm depends on the emulated library and its settings. See
    /// `Token::key_wraps`.
    AesKeyWrap,
    /// `CKM_AES_KEY_WRAP_PAD`, whose algorithm varies in the same way.
    AesKeyWrapPad,
    /// The key is encrypted like ordinary data, e.g. with AES-CBC. In FIPS mode, such a mechanism
    /// can unwrap keys but not wrap them.
    Cipher,
}

/// The C type of a mechanism's parameter.
#[derive(Clone, Copy)]
pub enum ParameterType {
    /// A parameter that can be read as plain bytes, such as an IV or a structure without pointers.
    /// Also used for mechanisms that take no parameter.
    Bytes,
    /// `CK_GCM_PARAMS`.
    Gcm,
    /// `CK_RSA_PKCS_OAEP_PARAMS`.
    Oaep,
    /// `CK_RSA_AES_KEY_WRAP_PARAMS`.
    RsaAes,
    /// `CK_ECDH1_DERIVE_PARAMS`.
    Ecdh,
    /// `CK_SP800_108_KDF_PARAMS`.
    Counter,
}

/// A row of the mechanism table.
pub struct Mechanism {
    /// The `CKM_*` constant.
    pub number: CK_MECHANISM_TYPE,
    /// The key sizes and flags that `C_GetMechanismInfo` reports.
    pub info: CK_MECHANISM_INFO,
    /// The types and sizes of key that the mechanism generates or uses.
    pub keys: MechanismKeys,
    pub parameter: ParameterType,
    pub digests: Option<Hash>,
    pub signs: Option<SignMethod>,
    pub encrypts: Option<CipherMode>,
    pub wraps: Option<WrapMethod>,
    /// The maximum input length in bytes, per call or, for a MAC, per message. This limit comes
    /// from the vendors' libraries, and doesn't apply in standard mode (`KMU_PKCS11=standard`).
    pub limit: usize,
    /// Whether the mechanism is available only in standard mode (`KMU_PKCS11=standard`).
    pub is_only_standard: bool,
}

const fn row(number: CK_MECHANISM_TYPE, keys: MechanismKeys) -> Mechanism {
    let MechanismKeys { smallest, largest, .. } = keys;
    Mechanism {
        number,
        info: CK_MECHANISM_INFO { ulMinKeySize: smallest, ulMaxKeySize: largest, flags: 0 },
        keys,
        parameter: ParameterType::Bytes,
        digests: None,
        signs: None,
        encrypts: None,
        wraps: None,
        limit: MAX_DATA,
        is_only_standard: false,
    }
}

impl Mechanism {
    const fn with(mut self, flags: CK_FLAGS) -> Self {
        self.info.flags |= flags;
        self
    }

    const fn generates(self) -> Self {
        let is_secret = self.keys.private as u8 == self.keys.public as u8;
        self.with(CKF_HW | if is_secret { CKF_GENERATE } else { CKF_GENERATE_KEY_PAIR })
    }

    const fn digests(self, hash: Hash) -> Self {
        Self { digests: Some(hash), ..self }.with(CKF_DIGEST)
    }

    const fn signs(self, how: SignMethod) -> Self {
        Self { signs: Some(how), ..self }.with(CKF_HW | CKF_SIGN | CKF_VERIFY)
    }

    const fn encrypts(self, how: CipherMode) -> Self {
        let parameter = match how {
            Gcm | GcmWithVector => ParameterType::Gcm,
            RsaOaep => ParameterType::Oaep,
            Ecb | Cbc | CbcPadded | Counter | RsaPkcs1 | RsaBlock | KeyWrap => ParameterType::Bytes,
        };
        Self { encrypts: Some(how), parameter, ..self }.with(CKF_HW | CKF_ENCRYPT | CKF_DECRYPT)
    }

    const fn wraps(self, how: WrapMethod) -> Self {
        let parameter = match how {
            WrapMethod::With(Wrapping::RsaAes) => ParameterType::RsaAes,
            _ => self.parameter,
        };
        Self { wraps: Some(how), parameter, ..self }.with(CKF_HW | CKF_WRAP | CKF_UNWRAP)
    }

    /// Marks the mechanism as a key derivation with this parameter type.
    const fn derives(self, parameter: ParameterType) -> Self {
        Self { parameter, ..self }.with(CKF_HW | CKF_DERIVE)
    }

    const fn up_to(self, limit: usize) -> Self {
        Self { limit, ..self }
    }

    /// Makes the mechanism available only in standard mode (`KMU_PKCS11=standard`).
    const fn only_standard(self) -> Self {
        Self { is_only_standard: true, ..self }
    }

    /// Returns whether the mechanism supports an operation. `ability` identifies the operation,
    /// such as `Attribute::Sign` for signing.
    pub fn is_for(&self, ability: Attribute) -> bool {
        let flag = match ability {
            Attribute::Encrypt => CKF_ENCRYPT,
            Attribute::Decrypt => CKF_DECRYPT,
            Attribute::Wrap => CKF_WRAP,
            Attribute::Unwrap => CKF_UNWRAP,
            Attribute::Derive => CKF_DERIVE,
            Attribute::Sign => CKF_SIGN,
            _ => CKF_VERIFY,
        };
        self.info.flags & flag != 0
    }

    /// Whether `key` has the class and type that the mechanism requires for this operation.
    pub fn accepts(&self, key: &Key, ability: Attribute) -> bool {
        let is_public = matches!(ability, Attribute::Encrypt | Attribute::Verify | Attribute::Wrap);
        let kind = if is_public { self.keys.public } else { self.keys.private };
        let needs_edwards = matches!(self.signs, Some(SignMethod::Edwards));
        KeyKind::from_key(key) == Some(kind) && key.is_edwards() == needs_edwards
    }

    fn can_generate(&self, kind: KeyKind) -> bool {
        let is_generator = self.info.flags & (CKF_GENERATE | CKF_GENERATE_KEY_PAIR) != 0;
        is_generator && (kind == self.keys.private || kind == self.keys.public)
    }
}

/// Looks up a mechanism by its `CKM_*` constant.
pub fn find(number: CK_MECHANISM_TYPE) -> Option<&'static Mechanism> {
    MECHANISMS.iter().find(|row| row.number == number)
}

/// Returns the first mechanism that generates this kind of key.
pub fn generator(kind: KeyKind) -> Option<CK_MECHANISM_TYPE> {
    MECHANISMS.iter().find(|row| row.can_generate(kind)).map(|row| row.number)
}

use CipherMode::{
    Cbc, CbcPadded, Counter, Ecb, Gcm, GcmWithVector, KeyWrap, RsaBlock, RsaOaep, RsaPkcs1,
};
use MacScheme::{Cmac, Hmac};
use SignMethod::{Data, Edwards, Message, Pss};
use WrapMethod::{AesKeyWrap, AesKeyWrapPad, Cipher, With};

/// Every mechanism that any of the emulated libraries supports.
#[rustfmt::skip]
pub static MECHANISMS: &[Mechanism] = &[
    row(CKM_RSA_PKCS_KEY_PAIR_GEN, RSA).generates(),
    row(CKM_RSA_X9_31_KEY_PAIR_GEN, RSA).generates(),
    row(CKM_RSA_PKCS, RSA).signs(Data(Finished(Pkcs1))).encrypts(RsaPkcs1).wraps(With(Wrapping::RsaPkcs)),
    row(CKM_RSA_X_509, RSA).signs(Data(Block)).encrypts(RsaBlock),
    row(CKM_RSA_PKCS_OAEP, RSA).encrypts(RsaOaep).wraps(With(Wrapping::RsaOaep)),
    row(CKM_RSA_PKCS_PSS, RSA).signs(Pss(None)),
    row(CKM_SHA1_RSA_PKCS, RSA).signs(Message(Pkcs1, Sha1)),
    row(CKM_SHA224_RSA_PKCS, RSA).signs(Message(Pkcs1, Sha224)),
    row(CKM_SHA256_RSA_PKCS, RSA).signs(Message(Pkcs1, Sha256)),
    row(CKM_SHA384_RSA_PKCS, RSA).signs(Message(Pkcs1, Sha384)),
    row(CKM_SHA512_RSA_PKCS, RSA).signs(Message(Pkcs1, Sha512)),
    row(CKM_SHA1_RSA_PKCS_PSS, RSA).signs(Pss(Some(Sha1))),
    row(CKM_SHA224_RSA_PKCS_PSS, RSA).signs(Pss(Some(Sha224))),
    row(CKM_SHA256_RSA_PKCS_PSS, RSA).signs(Pss(Some(Sha256))),
    row(CKM_SHA384_RSA_PKCS_PSS, RSA).signs(Pss(Some(Sha384))),
    row(CKM_SHA512_RSA_PKCS_PSS, RSA).signs(Pss(Some(Sha512))),
    row(CKM_RSA_AES_KEY_WRAP, RSA).wraps(With(Wrapping::RsaAes)),
    row(CKM_EC_KEY_PAIR_GEN, EC).generates(),
    row(CKM_ECDSA, EC).signs(Data(Finished(Ecdsa))),
    row(CKM_ECDSA_SHA1, EC).signs(Message(Ecdsa, Sha1)),
    row(CKM_ECDSA_SHA224, EC).signs(Message(Ecdsa, Sha224)),
    row(CKM_ECDSA_SHA256, EC).signs(Message(Ecdsa, Sha256)),
    row(CKM_ECDSA_SHA384, EC).signs(Message(Ecdsa, Sha384)),
    row(CKM_ECDSA_SHA512, EC).signs(Message(Ecdsa, Sha512)),
    row(CKM_ECDH1_DERIVE, EC).derives(ParameterType::Ecdh),
    row(vendor::EDDSA, ED25519).signs(Edwards).up_to(MAX_SINGLE_PART),
    row(CKM_EC_EDWARDS_KEY_PAIR_GEN, EDWARDS).generates().only_standard(),
    row(CKM_EDDSA, ED25519).signs(Edwards).only_standard(),
    row(vendor::ML_DSA_KEY_PAIR_GEN, ML_DSA).generates(),
    // CloudHSM's message limit for ML-DSA is unknown, so this row doesn't use `MAX_SINGLE_PART` as
    // Ed25519 does.
    row(vendor::ML_DSA, ML_DSA).signs(Data(Plain(MessageScheme::MlDsa))),
    row(vendor::EXT_MU_ML_DSA, ML_DSA).signs(Data(Plain(MessageScheme::MlDsaMu))),
    row(CKM_GENERIC_SECRET_KEY_GEN, GENERIC).generates(),
    row(CKM_AES_KEY_GEN, AES).generates(),
    row(CKM_AES_ECB, AES).encrypts(Ecb),
    row(CKM_AES_CBC, AES).encrypts(Cbc).up_to(16_272),
    row(CKM_AES_CBC_PAD, AES).encrypts(CbcPadded).up_to(16_272),
    row(CKM_AES_CTR, AES).encrypts(Counter),
    row(CKM_AES_GCM, AES).encrypts(Gcm).wraps(With(Wrapping::AesGcm)).up_to(16_224),
    row(vendor::AES_GCM, AES).encrypts(GcmWithVector).wraps(With(Wrapping::CloudHsmAesGcm)).up_to(16_224),
    // CMAC is flagged for derivation because `SP800_108_COUNTER_KDF` can use it as its PRF. It
    // can't derive a key by itself.
    row(CKM_AES_CMAC, AES).signs(Data(Mac(Cmac))).derives(ParameterType::Bytes),
    row(CKM_AES_KEY_WRAP, AES).wraps(AesKeyWrap),
    row(CKM_AES_KEY_WRAP_PAD, AES).wraps(AesKeyWrapPad),
    row(vendor::AES_KEY_WRAP_NO_PAD, AES).wraps(With(Wrapping::NistAesWrapNoPad)),
    row(vendor::AES_KEY_WRAP_PKCS5_PAD, AES).wraps(With(Wrapping::AesKeyWrapPadPkcs5)),
    row(vendor::AES_KEY_WRAP_ZERO_PAD, AES).wraps(With(Wrapping::NistAesWrapPad)),
    row(CKM_DES3_KEY_GEN, DES3).generates(),
    row(CKM_DES3_ECB, DES3).encrypts(Ecb),
    row(CKM_DES3_CBC, DES3).encrypts(Cbc).up_to(16_280),
    row(CKM_DES3_CBC_PAD, DES3).encrypts(CbcPadded).up_to(16_280),
    row(vendor::DES3_NIST_WRAP, DES3).wraps(With(Wrapping::NistTdeaWrap)),
    row(vendor::SP800_108_COUNTER_KDF, GENERIC).derives(ParameterType::Counter),
    row(CKM_SHA_1, NONE).digests(Sha1),
    row(CKM_SHA224, NONE).digests(Sha224),
    row(CKM_SHA256, NONE).digests(Sha256),
    row(CKM_SHA384, NONE).digests(Sha384),
    row(CKM_SHA512, NONE).digests(Sha512),
    row(CKM_SHA_1_HMAC, secret(KeyKind::Generic, 1, 64)).signs(Data(Mac(Hmac(Sha1)))).up_to(16_288),
    row(CKM_SHA224_HMAC, GENERIC).signs(Data(Mac(Hmac(Sha224)))).up_to(16_256),
    row(CKM_SHA256_HMAC, GENERIC).signs(Data(Mac(Hmac(Sha256)))).up_to(16_288),
    row(CKM_SHA384_HMAC, GENERIC).signs(Data(Mac(Hmac(Sha384)))).up_to(16_224),
    row(CKM_SHA512_HMAC, GENERIC).signs(Data(Mac(Hmac(Sha512)))).up_to(16_224),
];

/// The rows that replace those of `MECHANISMS` in Client SDK 3, which supports different key sizes.
pub const SDK_3_OVERRIDES: &[Mechanism] =
    &[row(CKM_GENERIC_SECRET_KEY_GEN, secret(KeyKind::Generic, 1, 64)).generates()];

/// Client SDK 3's limit on the input to a single-part digest, sign or verify call, in bytes, for
/// each hash function. The values are from tables 3.1 and 3.2 in AWS's documentation of the
/// mechanisms that Client SDK 3 supports.
pub const SDK_3_SINGLE_PART: &[(Hash, usize)] =
    &[(Sha1, 16_296), (Sha224, 16_264), (Sha256, 16_296), (Sha384, 16_232), (Sha512, 16_232)];

/// The rows that replace those of `MECHANISMS` in Azure's library, where these mechanisms support
/// more operations. For example, `CKM_AES_CBC` can also wrap keys.
#[rustfmt::skip]
pub const AZURE_OVERRIDES: &[Mechanism] = &[
    row(CKM_AES_CBC, AES).encrypts(Cbc).wraps(Cipher).up_to(16_272),
    row(CKM_AES_CBC_PAD, AES).encrypts(CbcPadded).wraps(Cipher).up_to(16_272),
    row(CKM_AES_KEY_WRAP, AES).encrypts(KeyWrap).wraps(AesKeyWrap),
    row(CKM_AES_KEY_WRAP_PAD, AES).encrypts(KeyWrap).wraps(AesKeyWrapPad),
    row(vendor::AES_KEY_WRAP_NO_PAD, AES).encrypts(KeyWrap).wraps(With(Wrapping::NistAesWrapNoPad)),
    row(vendor::AES_KEY_WRAP_PKCS5_PAD, AES).encrypts(KeyWrap).wraps(With(Wrapping::AesKeyWrapPadPkcs5)),
];
