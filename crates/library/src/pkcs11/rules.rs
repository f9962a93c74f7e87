//! The differences between the vendors' libraries, as one set of rules per library.

use cryptoki_sys::*;
use kmu_cluster_setup::Library;
use kmu_hsm::SignatureScheme;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::cipher::Direction;
use kmu_hsm::crypto::mac::MacScheme;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::crypto::wrap::Mechanism as Wrapping;
use kmu_hsm::key::Key;
use kmu_hsm::return_code::ReturnCode;

use super::attribute_tables::*;
use super::defaults::{self, Defaults};
use super::edwards;
use super::error::{Error, Result};
use super::hints::{self, Hints};
use super::key_kind::KeyKind;
use super::mechanisms::{self, MECHANISMS, Mechanism, SignMethod};
use super::parameter::RequestedMechanism;
use super::vendor;

/// The behavior of one emulated library.
pub struct Rules {
    /// The attribute tables. The first table that lists an attribute takes precedence.
    tables: &'static [&'static [KeyAttributeRow]],
    /// The mechanisms that the library doesn't support.
    without: &'static [CK_MECHANISM_TYPE],
    /// Replacements for rows of `MECHANISMS`, where this library has other operations or key sizes.
    overrides: &'static [Mechanism],
    /// The mechanisms that `C_GetMechanismList` omits in FIPS mode.
    unlisted: &'static [CK_MECHANISM_TYPE],
    /// Whether `C_GetMechanismInfo` adjusts the mechanism table's key sizes and flags to match what
    /// the real Client SDK 5 reports. For example, it omits `CKF_VERIFY` for HMAC.
    reports_sdk_5_mechanism_info: bool,
    /// The version that the library reports.
    pub version: CK_VERSION,
    /// The `flags` that `C_GetTokenInfo` reports.
    pub flags: CK_FLAGS,
    /// Whether a program can search for keys with an empty `CKA_LABEL`. If false, such a search
    /// fails with `CKR_TEMPLATE_INCONSISTENT`.
    pub finds_empty_labels: bool,
    /// The slot ID of the first configured cluster. Further clusters count up from it.
    pub first_slot: CK_SLOT_ID,
    /// The `label` that `C_GetTokenInfo` reports.
    pub label: &'static str,
    /// Whether a key has the same handle in every program.
    pub uses_hsm_handles: bool,
    /// The return code for a wrong password.
    pub wrong_pin: CK_RV,
    /// The code that `C_Login` returns if the PIN isn't of the form `<username>:<password>`.
    pub pin_without_name: CK_RV,
    /// The return code for a template attribute that doesn't apply to the kind of key.
    pub unknown_attribute: CK_RV,
    /// Whether read-only sessions can create, modify and destroy session objects.
    pub allows_read_only_session_keys: bool,
    /// The attributes that `C_SetAttributeValue` refuses to change on a key. `template::change`
    /// rejects some others as well.
    ///
    /// An empty list is a special case: it means that the library can't modify keys at all.
    pub immutable: &'static [CK_ATTRIBUTE_TYPE],
    /// Whether keys can be copied.
    pub copies_keys: bool,
    /// Whether a crypto officer can log in, as `CKU_SO`. This also enables the functions that
    /// change passwords, `C_InitPIN` and `C_SetPIN`.
    pub has_officers: bool,
    /// Whether `CKA_PRIVATE` is always true, even for public keys.
    pub forces_private: bool,
    /// The default values for boolean attributes that a template omits.
    pub defaults: Defaults,
    /// Whether to enforce each mechanism's maximum input length.
    pub limits_data: bool,
    /// The maximum single-part input length in bytes, for each hash function that has one.
    single_part_limits: &'static [(Hash, usize)],
    /// The curve sizes in bits that ECDH rejects.
    pub curves_without_ecdh: &'static [u16],
    /// The curve sizes in bits that ECDH rejects in FIPS mode, on top of `curves_without_ecdh`.
    pub curves_without_fips_ecdh: &'static [u16],
    /// Whether `C_OpenSession` fails if the cluster is unreachable.
    pub opens_sessions_on_hsm: bool,
    /// Overrides for the default mapping from HSM return codes to PKCS#11 codes.
    codes: &'static [(ReturnCode, CK_RV)],
    /// Troubleshooting hints for the log. They name the tools that come with this library, such as
    /// `cloudhsm-cli`.
    pub hints: Hints,
    /// Whether the caller can choose the IV for `CKM_AES_KEY_WRAP`.
    pub accepts_key_wrap_ivs: bool,
    /// Whether a program can choose the IV when it encrypts or wraps with `CKM_AES_GCM`. If not,
    /// the HSM generates it.
    accepts_ivs: bool,
    /// If this is `None`, `CKM_AES_KEY_WRAP` and `CKM_AES_KEY_WRAP_PAD` work only with the
    /// `key_wrap_mapping` setting.
    pub key_wraps: Option<KeyWraps>,
    /// Whether these are the rules for standard mode (`KMU_PKCS11=standard`), which follows PKCS#11
    /// without CloudHSM's restrictions.
    pub is_standard: bool,
    /// Whether this emulates Azure Cloud HSM's PKCS#11 library.
    pub is_azure: bool,
}

/// The wrap algorithms that implement `CKM_AES_KEY_WRAP` and `CKM_AES_KEY_WRAP_PAD`.
#[derive(Clone, Copy)]
pub struct KeyWraps {
    pub key_wrap: Wrapping,
    pub key_wrap_pad: Wrapping,
}

pub const SDK_3_KEY_WRAPS: KeyWraps =
    KeyWraps { key_wrap: Wrapping::AesKeyWrapPadPkcs5, key_wrap_pad: Wrapping::NistAesWrapPad };

/// The mechanisms that Client SDK 5 introduced.
const SDK_5_ONLY: [CK_MECHANISM_TYPE; 5] = [
    CKM_AES_CMAC,
    vendor::ML_DSA_KEY_PAIR_GEN,
    vendor::ML_DSA,
    vendor::EXT_MU_ML_DSA,
    vendor::EDDSA,
];

const AWS_5: Rules = Rules {
    tables: &[AWS, COMMON],
    without: &[vendor::DES3_NIST_WRAP],
    overrides: &[],
    unlisted: &[
        CKM_RSA_X9_31_KEY_PAIR_GEN,
        CKM_SHA224,
        CKM_SHA224_RSA_PKCS,
        CKM_SHA224_RSA_PKCS_PSS,
        CKM_ECDSA_SHA224,
        CKM_DES3_CBC,
        CKM_DES3_CBC_PAD,
    ],
    reports_sdk_5_mechanism_info: true,
    version: CK_VERSION { major: 5, minor: 18 },
    flags: CKF_RNG | CKF_LOGIN_REQUIRED | CKF_TOKEN_INITIALIZED,
    finds_empty_labels: true,
    first_slot: 0x2000_0000_0000_0001,
    label: "hsm1",
    uses_hsm_handles: false,
    wrong_pin: CKR_PIN_INCORRECT,
    pin_without_name: CKR_PIN_INCORRECT,
    unknown_attribute: CKR_ATTRIBUTE_TYPE_INVALID,
    allows_read_only_session_keys: false,
    immutable: &[],
    copies_keys: false,
    has_officers: false,
    forces_private: true,
    defaults: defaults::CLOUDHSM,
    limits_data: true,
    single_part_limits: &[],
    curves_without_ecdh: &[],
    curves_without_fips_ecdh: &[],
    opens_sessions_on_hsm: false,
    codes: &[],
    hints: hints::SDK_5,
    accepts_key_wrap_ivs: false,
    accepts_ivs: false,
    key_wraps: None,
    is_standard: false,
    is_azure: false,
};

/// The rules that Client SDK 3 and Azure's library have in common.
const CAVIUM: Rules = Rules {
    unlisted: &[],
    reports_sdk_5_mechanism_info: false,
    first_slot: 1,
    uses_hsm_handles: true,
    allows_read_only_session_keys: true,
    opens_sessions_on_hsm: true,
    key_wraps: Some(SDK_3_KEY_WRAPS),
    ..AWS_5
};

const AWS_3: Rules = Rules {
    tables: &[SDK_3, SDK_3_AND_AZURE, AWS, COMMON],
    without: &SDK_5_ONLY,
    overrides: mechanisms::SDK_3_OVERRIDES,
    version: CK_VERSION { major: 2, minor: 3 },
    flags: CKF_LOGIN_REQUIRED | CKF_TOKEN_INITIALIZED,
    finds_empty_labels: false,
    label: "cavium",
    pin_without_name: CKR_ARGUMENTS_BAD,
    unknown_attribute: CKR_ATTRIBUTE_VALUE_INVALID,
    single_part_limits: mechanisms::SDK_3_SINGLE_PART,
    curves_without_ecdh: &[521],
    codes: &[
        (ReturnCode::IN_PROGRESS, CKR_OPERATION_ACTIVE),
        (ReturnCode::SESSION_LIMIT, CKR_ARGUMENTS_BAD),
        (ReturnCode::TOO_MANY_SESSIONS, CKR_ARGUMENTS_BAD),
    ],
    hints: hints::SDK_3,
    accepts_key_wrap_ivs: true,
    ..CAVIUM
};

/// The rules for Client SDK 3 when `CLOUDHSM_IGNORE_CKA_MODIFIABLE_FALSE` is `true`. Oracle
/// Database needs this, because it sets `CKA_MODIFIABLE` to false when it creates master keys.
const AWS_3_FOR_ORACLE: Rules =
    Rules { tables: &[ANY_MODIFIABLE, SDK_3, SDK_3_AND_AZURE, AWS, COMMON], ..AWS_3 };

const AZURE: Rules = Rules {
    tables: &[AZURE_ONLY, SDK_3_AND_AZURE, AWS, COMMON],
    without: &[
        CKM_RSA_X_509,
        vendor::AES_KEY_WRAP_ZERO_PAD,
        SDK_5_ONLY[0],
        SDK_5_ONLY[1],
        SDK_5_ONLY[2],
        SDK_5_ONLY[3],
        SDK_5_ONLY[4],
    ],
    overrides: mechanisms::AZURE_OVERRIDES,
    version: CK_VERSION { major: 2, minor: 9 },
    label: "cloudhsm",
    wrong_pin: CKR_PIN_EXPIRED,
    pin_without_name: CKR_PIN_EXPIRED,
    immutable: &[CKA_CLASS, CKA_KEY_TYPE, CKA_TOKEN, CKA_PRIVATE, CKA_ID, CKA_EXTRACTABLE],
    defaults: defaults::AZURE,
    curves_without_fips_ecdh: &[192, 521],
    hints: hints::AZURE,
    is_azure: true,
    ..CAVIUM
};

const STANDARD: Rules = Rules {
    tables: &[STANDARD_MODE, COMMON],
    unlisted: &[CKM_EC_EDWARDS_KEY_PAIR_GEN, CKM_EDDSA, vendor::EDDSA],
    reports_sdk_5_mechanism_info: false,
    // Add `CKF_USER_PIN_INITIALIZED`, which CloudHSM's library omits, because NSS doesn't log in
    // without it.
    flags: AWS_5.flags | CKF_USER_PIN_INITIALIZED,
    allows_read_only_session_keys: true,
    immutable: &[CKA_CLASS, CKA_KEY_TYPE, CKA_TOKEN, CKA_PRIVATE],
    copies_keys: true,
    has_officers: true,
    forces_private: false,
    defaults: defaults::STANDARD,
    limits_data: false,
    accepts_ivs: true,
    key_wraps: Some(KeyWraps {
        key_wrap: Wrapping::NistAesWrapNoPad,
        key_wrap_pad: Wrapping::NistAesWrapPad,
    }),
    is_standard: true,
    ..AWS_5
};

impl Rules {
    /// Returns the rules for `library`. For Client SDK 3, setting the environment variable
    /// `CLOUDHSM_IGNORE_CKA_MODIFIABLE_FALSE` to `true` selects rules that ignore `CKA_MODIFIABLE`
    /// in templates.
    pub fn for_library(library: Library) -> &'static Self {
        let is_for_oracle = std::env::var("CLOUDHSM_IGNORE_CKA_MODIFIABLE_FALSE")
            .is_ok_and(|value| value.eq_ignore_ascii_case("true"));
        match library {
            Library::Aws3 if is_for_oracle => &AWS_3_FOR_ORACLE,
            Library::Aws5 => &AWS_5,
            Library::Aws3 => &AWS_3,
            Library::Azure => &AZURE,
            Library::Standard => &STANDARD,
        }
    }

    /// Returns true if this emulates one of AWS's libraries (Client SDK 3 or 5).
    pub fn is_aws(&self) -> bool {
        !self.is_standard && !self.is_azure
    }

    /// Whether `C_SetAttributeValue` works on keys.
    pub fn modifies_keys(&self) -> bool {
        !self.immutable.is_empty()
    }

    /// Whether the HSM generates the IV for `CKM_AES_GCM`, instead of using the program's.
    pub fn generates_iv(&self, direction: Direction) -> bool {
        direction == Direction::Encrypt && !self.accepts_ivs
    }

    /// Replaces the return code of an HSM error if this library reports a different one.
    pub fn translate(&self, error: Error) -> Error {
        match self.codes.iter().find(|(hsm_code, _)| Some(*hsm_code) == error.hsm_code) {
            Some(&(_, code)) => Error { code, ..error },
            None => error,
        }
    }

    /// Checks the length of a message that is hashed in a single-part call.
    pub fn check_single_part(&self, hash: Hash, message: &[u8]) -> Result<()> {
        let entry = self.single_part_limits.iter().find(|(function, _)| *function == hash);
        let Some(&(_, limit)) = entry else { return Ok(()) };
        if message.len() <= limit {
            return Ok(());
        }

        let reason = format!(
            "this mechanism accepts at most {limit} bytes in a single-part call: pass longer data \
             to C_DigestUpdate, C_SignUpdate or C_VerifyUpdate"
        );
        Err(Error::new(CKR_DATA_LEN_RANGE, reason))
    }

    /// Returns the key type to use for a template's `CKA_KEY_TYPE`. In standard mode
    /// (`KMU_PKCS11=standard`), HMAC types such as `CKK_SHA256_HMAC` become `CKK_GENERIC_SECRET`.
    /// Other types are unchanged.
    pub fn key_type(&self, number: CK_KEY_TYPE) -> CK_KEY_TYPE {
        let is_hmac = matches!(
            number,
            CKK_SHA_1_HMAC | CKK_SHA224_HMAC | CKK_SHA256_HMAC | CKK_SHA384_HMAC | CKK_SHA512_HMAC
        );
        if self.is_standard && is_hmac { CKK_GENERIC_SECRET } else { number }
    }

    /// Returns a key's class and type as this library reports them. An Ed25519 key counts as EC,
    /// unless it was created as `CKK_EC_EDWARDS` and this is standard mode (`KMU_PKCS11=standard`).
    pub fn kind_of(&self, key: &Key) -> Option<KeyKind> {
        let is_edwards = self.is_standard && edwards::has_standard_form(key);
        KeyKind::from_key(key).map(|kind| if is_edwards { kind.edwards() } else { kind })
    }

    /// Whether the library offers a mechanism.
    pub fn has(&self, row: &Mechanism) -> bool {
        (self.is_standard || !row.is_only_standard) && !self.without.contains(&row.number)
    }

    /// Returns this library's version of `common`, a row from `MECHANISMS`. A matching row in
    /// `overrides` takes precedence. Returns `None` if the library doesn't support the mechanism.
    pub fn row(&self, common: Option<&'static Mechanism>) -> Option<&'static Mechanism> {
        let common = common.filter(|row| self.has(row))?;
        Some(self.overrides.iter().find(|row| row.number == common.number).unwrap_or(common))
    }

    /// The mechanisms that `C_GetMechanismList` returns.
    pub fn listed(&self, fips_mode: bool) -> impl Iterator<Item = &'static Mechanism> {
        let is_listed = move |number| !fips_mode || !self.unlisted.contains(&number);
        MECHANISMS.iter().filter(move |row| self.has(row) && is_listed(row.number))
    }

    /// The key sizes and flags that the library reports for a mechanism.
    pub fn info(&self, row: &Mechanism) -> CK_MECHANISM_INFO {
        let mut info = row.info;
        if !self.reports_sdk_5_mechanism_info {
            return info;
        }

        // Match what the real Client SDK 5 reports, which is less than it supports.
        if row.number == CKM_EC_KEY_PAIR_GEN {
            info.ulMinKeySize = 256;
        }
        if let Some(SignMethod::Data(SignatureScheme::Mac(MacScheme::Hmac(_)))) = row.signs {
            info.flags &= !CKF_VERIFY;
        }
        info.flags &= !CKF_DIGEST;
        info
    }

    /// Looks up the requested mechanism, and checks that it supports the operation.
    pub fn mechanism(
        &self,
        requested: &RequestedMechanism<'_>,
        ability: Attribute,
    ) -> Result<&'static Mechanism> {
        let row = self.row(requested.row).filter(|row| row.is_for(ability));
        row.ok_or(Error::CKR_MECHANISM_INVALID)
    }

    fn rows(&self) -> impl Iterator<Item = &'static KeyAttributeRow> + use<> {
        self.tables.iter().copied().flatten()
    }

    /// Looks up an attribute's rule symbol (see `attribute_tables`). Unlisted attributes get `-`.
    pub fn symbol(&self, access: Access, kind: KeyKind, attribute: CK_ATTRIBUTE_TYPE) -> u8 {
        let row = self.rows().find(|row| row.attribute == attribute);
        row.map_or(symbol::UNSUPPORTED, |row| row.symbols[access as usize][kind.column()])
    }

    /// The attributes that must be in a template.
    pub fn required(
        &self,
        access: Access,
        kind: KeyKind,
    ) -> impl Iterator<Item = CK_ATTRIBUTE_TYPE> {
        let attributes = self.rows().map(|row| row.attribute);
        attributes
            .filter(move |attribute| self.symbol(access, kind, *attribute) == symbol::REQUIRED)
    }
}
