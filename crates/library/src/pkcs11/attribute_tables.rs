//! Tables of the key attributes that each emulated library accepts in templates and lets programs
//! read.
//!
//! A table has one row per attribute, and one column per kind of access (generate, create, unwrap,
//! derive and read). Each cell is a string of nine symbols, one per kind of key, in this order: EC
//! private, EC public, RSA private, RSA public, AES, Triple DES, generic secret, ML-DSA private and
//! ML-DSA public. For example, `---!-----` means that RSA public keys require the attribute and
//! other keys reject it.
//!
//! In the four template columns, the attribute is accepted (`+`), required (`!`), ignored (`i`),
//! rejected (`-`), rejected as read-only (`r`), or rejected with `CKR_ARGUMENTS_BAD` (`a`). Other
//! symbols restrict its value: it must be true (`1`), false or empty (`0`), or equal to `CKA_SIGN`
//! or `CKA_VERIFY` (`=`). Despite a `-`, a template may set some flags to the value that applies
//! anyway, such as `CKA_SIGN` to false on a public key.
//!
//! In the read column, the attribute is readable (`v`), always sensitive (`s`), or absent (`-`).
//! `x` means readable unless the key is sensitive or can't be exported in plaintext.

use cryptoki_sys::*;

use super::vendor::PARAMETER_SET;

/// Names for the symbols in the tables.
pub mod symbol {
    pub const ACCEPTED: u8 = b'+';
    pub const REQUIRED: u8 = b'!';
    pub const IGNORED: u8 = b'i';
    pub const UNSUPPORTED: u8 = b'-';
    pub const READ_ONLY: u8 = b'r';
    pub const BAD_ARGUMENT: u8 = b'a';
    pub const ONLY_TRUE: u8 = b'1';
    pub const ONLY_FALSE: u8 = b'0';
    pub const SAME_AS_USAGE: u8 = b'=';
    pub const READABLE: u8 = b'v';
    pub const SENSITIVE: u8 = b's';
    pub const READABLE_UNLESS_SENSITIVE: u8 = b'x';
}

/// The way that a PKCS#11 call uses a key attribute. Each variant corresponds to one column of the
/// attribute tables in this module.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// The attribute is in a template for `C_GenerateKey` or `C_GenerateKeyPair`. Templates that
    /// modify or copy a key are checked against the same rules.
    Generate,
    /// The attribute is in a template for `C_CreateObject`.
    Create,
    /// The attribute is in a template for `C_UnwrapKey`.
    Unwrap,
    /// The attribute is in a template for `C_DeriveKey`.
    Derive,
    /// The attribute is read with `C_GetAttributeValue`, or compared in a search.
    Read,
}

/// The rules for one key attribute. Each rule is one character, such as `!` for required (see the
/// module docs), and `symbols` is indexed by `Access` and then by `KeyKind::column`.
pub struct KeyAttributeRow {
    pub attribute: CK_ATTRIBUTE_TYPE,
    pub symbols: [&'static [u8; 9]; 5],
}

macro_rules! rows {
    ($($name:ident $generate:literal $create:literal $unwrap:literal $derive:literal $read:literal)*) => {
        &[$(KeyAttributeRow {
            attribute: $name,
            symbols: [$generate, $create, $unwrap, $derive, $read],
        }),*]
    };
}

/// The key attribute rules that the libraries share. A library's own tables take precedence. See
/// the module docs for how to read the rows.
#[rustfmt::skip]
pub const COMMON: &[KeyAttributeRow] = rows! {
    //                    generate     create       unwrap       derive       read
    CKA_CLASS             b"+++++++++" b"!!!!!!!--" b"!-!-!!!--" b"----!!!--" b"vvvvvvvvv"
    CKA_KEY_TYPE          b"+++++++++" b"!!!!!!!--" b"!-!-!!!--" b"----!!!--" b"vvvvvvvvv"
    CKA_LABEL             b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_ID                b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_LOCAL             b"rrrrrrrrr" b"rrrrrrr--" b"r-r-rrr--" b"----rrr--" b"vvvvvvvvv"
    CKA_TOKEN             b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_DERIVE            b"+++++++--" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvv--"
    CKA_MODIFIABLE        b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_DESTROYABLE       b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_MODULUS           b"---------" b"--!!-----" b"---------" b"---------" b"--vv-----"
    CKA_MODULUS_BITS      b"---!-----" b"---------" b"---------" b"---------" b"---v-----"
    CKA_PRIVATE_EXPONENT  b"---------" b"--!------" b"---------" b"---------" b"--s------"
    CKA_PRIME_1           b"---------" b"--+------" b"---------" b"---------" b"--s------"
    CKA_PRIME_2           b"---------" b"--+------" b"---------" b"---------" b"--s------"
    CKA_EXPONENT_1        b"---------" b"--+------" b"---------" b"---------" b"--s------"
    CKA_EXPONENT_2        b"---------" b"--+------" b"---------" b"---------" b"--s------"
    CKA_COEFFICIENT       b"---------" b"--+------" b"---------" b"---------" b"--s------"
    CKA_EC_PARAMS         b"-!-------" b"!!-------" b"---------" b"---------" b"vv-------"
    CKA_EC_POINT          b"---------" b"-!-------" b"---------" b"---------" b"vv-------"
    CKA_VALUE             b"---------" b"!---!!!--" b"---------" b"---------" b"s---xxx--"
    PARAMETER_SET         b"-------!!" b"---------" b"---------" b"---------" b"-------vv"
    CKA_WRAP_TEMPLATE     b"-+-+++---" b"-+-+++---" b"---------" b"----++---" b"-v-vvv---"
    CKA_UNWRAP_TEMPLATE   b"+-+-++---" b"+-+-++---" b"---------" b"----++---" b"v-v-vv---"
};

/// The key attribute rules that Client SDK 5 adds to `COMMON`. Client SDK 3 and Azure's library
/// inherit them. See the module docs for how to read the rows.
#[rustfmt::skip]
pub const AWS: &[KeyAttributeRow] = rows! {
    //                    generate     create       unwrap       derive       read
    CKA_PRIVATE           b"111111111" b"1111111--" b"1-1-111--" b"----111--" b"vvvvvvvvv"
    CKA_ENCRYPT           b"-+-+++---" b"---+++---" b"----++---" b"----++---" b"---vvv---"
    CKA_WRAP              b"-+-+++---" b"---+++---" b"----++---" b"----++---" b"---vvv---"
    CKA_DECRYPT           b"+-+-++---" b"--+-++---" b"--+-++---" b"----++---" b"--v-vv---"
    CKA_UNWRAP            b"+-+-++---" b"--+-++---" b"--+-++---" b"----++---" b"--v-vv---"
    CKA_SIGN              b"+-+-++++-" b"+-+-+++--" b"+-+-+++--" b"----+++--" b"v-v-vvvv-"
    CKA_VERIFY            b"-+-++++-+" b"-+-++++--" b"----+++--" b"----+++--" b"-v-vvvv-v"
    CKA_TRUSTED           b"-+-+++--+" b"-+-++++--" b"---------" b"----++---" b"-v-vvvv-v"
    CKA_WRAP_WITH_TRUSTED b"+-+-++++-" b"+-+-+++--" b"---------" b"----+++--" b"v-v-vvvv-"
    CKA_SENSITIVE         b"1-1-111+-" b"+-+-111--" b"+-+-111--" b"----111--" b"v-v-vvvv-"
    CKA_EXTRACTABLE       b"+-+-++++-" b"+-+-+++--" b"+-+-+++--" b"----111--" b"v-v-vvvv-"
    CKA_ALWAYS_SENSITIVE  b"r-r------" b"r-r-rrr--" b"---------" b"---------" b"vvvvvvvvv"
    CKA_NEVER_EXTRACTABLE b"r-r-rrr--" b"r-r-rrr--" b"---------" b"----rrr--" b"v-v-vvvv-"
    CKA_SIGN_RECOVER      b"---------" b"---------" b"---------" b"---------" b"--v------"
    CKA_VERIFY_RECOVER    b"---------" b"---------" b"---------" b"---------" b"---v-----"
    CKA_PUBLIC_EXPONENT   b"---!-----" b"--!!-----" b"---------" b"---------" b"--vv-----"
    CKA_VALUE_LEN         b"----!-!--" b"---------" b"---------" b"----!-!--" b"----v-v--"
    CKA_CHECK_VALUE       b"rrrrrrr--" b"rrrrrrr--" b"---------" b"----rrr--" b"vvvvvv---"
};

/// The key attribute rules that replace those in `AWS` and `COMMON` for both Client SDK 3 and
/// Azure's library. See the module docs for how to read the rows.
#[rustfmt::skip]
pub const SDK_3_AND_AZURE: &[KeyAttributeRow] = rows! {
    //                 generate     create       unwrap       derive       read
    CKA_MODIFIABLE     b"1111111++" b"1111111--" b"1-1-111--" b"----111--" b"vvvvvvvvv"
    CKA_SENSITIVE      b"1-1-111+-" b"1-1-111--" b"1-1-111--" b"----111--" b"v-v-vvvv-"
    CKA_SIGN_RECOVER   b"--+------" b"--+------" b"--+------" b"---------" b"--v------"
    CKA_VERIFY_RECOVER b"---+-----" b"---+-----" b"---------" b"---------" b"---v-----"
};

/// Client SDK 3's own rules for key attributes. They take precedence over `SDK_3_AND_AZURE`, `AWS`
/// and `COMMON`. See the module docs for how to read the rows.
#[rustfmt::skip]
pub const SDK_3: &[KeyAttributeRow] = rows! {
    //                    generate     create       unwrap       derive       read
    CKA_ENCRYPT           b"-+-+++a--" b"---+++a--" b"----++a--" b"----++a--" b"---vvv---"
    CKA_DECRYPT           b"+-+-++a--" b"--+-++a--" b"--+-++a--" b"----++a--" b"--v-vv---"
    CKA_SIGN_RECOVER      b"--=------" b"--=------" b"--=------" b"---------" b"--v------"
    CKA_VERIFY_RECOVER    b"---=-----" b"---=-----" b"---------" b"---------" b"---v-----"
    CKA_DESTROYABLE       b"+++++++++" b"+++++++--" b"+-+-+++--" b"----111--" b"vvvvvvvvv"
    CKA_EXTRACTABLE       b"+-+-++++-" b"+-+-+++--" b"+-+-+++--" b"----+++--" b"v-v-vvvv-"
    CKA_ALWAYS_SENSITIVE  b"r-r------" b"r-r-rrr--" b"r-r-rrr--" b"----rrr--" b"vvvvvvvvv"
    CKA_NEVER_EXTRACTABLE b"r-r-rrr--" b"r-r-rrr--" b"r-r-rrr--" b"----rrr--" b"v-v-vvvv-"
};

/// A rule that accepts any value for `CKA_MODIFIABLE` in a template but ignores it, so keys stay
/// modifiable. ML-DSA keys are the exception: their value isn't ignored.
#[rustfmt::skip]
pub const ANY_MODIFIABLE: &[KeyAttributeRow] = rows! {
    //                 generate     create       unwrap       derive       read
    CKA_MODIFIABLE     b"iiiiiii++" b"iiiiiii--" b"i-i-iii--" b"----iii--" b"vvvvvvvvv"
};

/// The key attribute rules specific to Azure's library, which take precedence over the shared
/// tables. That library accepts some attributes without storing them, such as `CKA_PRIME_1`. See
/// the module docs for how to read the rows.
#[rustfmt::skip]
pub const AZURE_ONLY: &[KeyAttributeRow] = rows! {
    //                 generate     create       unwrap       derive       read
    CKA_DERIVE         b"+0+0+++--" b"+0+0+++--" b"+-+-+++--" b"----+++--" b"vvvvvvv--"
    CKA_MODIFIABLE     b"1111111++" b"1111111--" b"1-1-111--" b"----111--" b"-------vv"
    CKA_PRIME_1        b"---------" b"--+------" b"---------" b"---------" b"---------"
    CKA_PRIME_2        b"---------" b"--+------" b"---------" b"---------" b"---------"
    CKA_EXPONENT_1     b"---------" b"--+------" b"---------" b"---------" b"---------"
    CKA_EXPONENT_2     b"---------" b"--+------" b"---------" b"---------" b"---------"
    CKA_COEFFICIENT    b"---------" b"--+------" b"---------" b"---------" b"---------"
};

/// The key attribute rules for standard mode (`KMU_PKCS11=standard`), which follow the PKCS#11
/// specification and take precedence over `COMMON`. See the module docs for how to read the rows.
#[rustfmt::skip]
pub const STANDARD_MODE: &[KeyAttributeRow] = rows! {
    //                      generate     create       unwrap       derive       read
    CKA_PRIVATE             b"+++++++11" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_ENCRYPT             b"0+0++++--" b"0+0++++--" b"0-0-+++--" b"----+++--" b"-v-vvvv--"
    CKA_WRAP                b"0+0++++--" b"0+0++++--" b"0-0-+++--" b"----+++--" b"-v-vvvv--"
    CKA_DECRYPT             b"+0+0+++--" b"+0+0+++--" b"+-+-+++--" b"----+++--" b"v-v-vvv--"
    CKA_UNWRAP              b"+0+0+++--" b"+0+0+++--" b"+-+-+++--" b"----+++--" b"v-v-vvv--"
    CKA_SIGN                b"+0+0++++-" b"+0+0+++--" b"+-+-+++--" b"----+++--" b"v-v-vvvv-"
    CKA_VERIFY              b"0+0++++-+" b"0+0++++--" b"0-0-+++--" b"----+++--" b"-v-vvvv-v"
    CKA_SIGN_RECOVER        b"+-+----+-" b"+-+------" b"+-+------" b"---------" b"v-v----v-"
    CKA_VERIFY_RECOVER      b"-+-+----+" b"-+-+-----" b"---------" b"---------" b"-v-v----v"
    CKA_TRUSTED             b"-+-++++-+" b"-+-++++--" b"----+++--" b"----+++--" b"-v-vvvv-v"
    CKA_WRAP_WITH_TRUSTED   b"+-+-++++-" b"+-+-+++--" b"+-+-+++--" b"----+++--" b"v-v-vvvv-"
    CKA_ALLOWED_MECHANISMS  b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_COPYABLE            b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_SENSITIVE           b"+-+-++++-" b"+-+-+++--" b"+-+-+++--" b"----+++--" b"v-v-vvvv-"
    CKA_EXTRACTABLE         b"+-+-++++-" b"+-+-+++--" b"+-+-+++--" b"----+++--" b"v-v-vvvv-"
    CKA_ALWAYS_SENSITIVE    b"r-r-rrr--" b"r-r-rrr--" b"r-r-rrr--" b"----rrr--" b"v-v-vvvvv"
    CKA_NEVER_EXTRACTABLE   b"r-r-rrr--" b"r-r-rrr--" b"r-r-rrr--" b"----rrr--" b"v-v-vvvv-"
    CKA_ALWAYS_AUTHENTICATE b"+-+----+-" b"+-+------" b"+-+------" b"---------" b"v-v----v-"
    CKA_KEY_GEN_MECHANISM   b"rrrrrrrrr" b"rrrrrrr--" b"r-r-rrr--" b"----rrr--" b"vvvvvvvvv"
    CKA_START_DATE          b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_END_DATE            b"+++++++++" b"+++++++--" b"+-+-+++--" b"----+++--" b"vvvvvvvvv"
    CKA_SUBJECT             b"++++---++" b"++++-----" b"+-+------" b"---------" b"vvvv---vv"
    CKA_PUBLIC_KEY_INFO     b"++++---++" b"++++-----" b"+-+------" b"---------" b"vvvv---vv"
    CKA_VALUE               b"---------" b"!---!!!--" b"---------" b"---------" b"x---xxxxv"
    CKA_SEED                b"---------" b"---------" b"---------" b"---------" b"-------x-"
    CKA_PRIVATE_EXPONENT    b"---------" b"--!------" b"---------" b"---------" b"--x------"
    CKA_PRIME_1             b"---------" b"--+------" b"---------" b"---------" b"--x------"
    CKA_PRIME_2             b"---------" b"--+------" b"---------" b"---------" b"--x------"
    CKA_EXPONENT_1          b"---------" b"--+------" b"---------" b"---------" b"--x------"
    CKA_EXPONENT_2          b"---------" b"--+------" b"---------" b"---------" b"--x------"
    CKA_COEFFICIENT         b"---------" b"--+------" b"---------" b"---------" b"--x------"
    CKA_PUBLIC_EXPONENT     b"---+-----" b"--!!-----" b"---------" b"---------" b"--vv-----"
    CKA_VALUE_LEN           b"----!-!--" b"----+-+--" b"----+-+--" b"----+++--" b"----v-v--"
    CKA_CHECK_VALUE         b"rrrrrrr--" b"rrrrrrr--" b"r-r-rrr--" b"----rrr--" b"----vvv--"
};
