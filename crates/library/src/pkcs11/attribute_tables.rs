//! The attributes that each library accepts and returns. Each table has a row per attribute and a
//! symbol per kind of key.
//!
//! In templates, `+` means accepted, `!` required, `1` must be true, `0` must be false or empty,
//! `r` read-only, `i` ignored, `a` rejected as a bad argument, `=` must equal `CKA_SIGN` or
//! `CKA_VERIFY`, and `-` rejected, except for some booleans with the value that the key would have
//! anyway. For reads, `v` means readable, `s` always sensitive, `x` readable unless the key is
//! sensitive or can't be exported in plaintext, and `-` not present.

use cryptoki_sys::*;

use super::vendor::PARAMETER_SET;

/// How an attribute is accessed. Selects a column of the tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Set in the template of `C_GenerateKey` or `C_GenerateKeyPair`. Templates that modify or copy
    /// a key use this column, too.
    Generate,
    /// Set in the template of `C_CreateObject`.
    Create,
    /// Set in the template of `C_UnwrapKey`.
    Unwrap,
    /// Set in the template of `C_DeriveKey`.
    Derive,
    /// Read from an existing key.
    Read,
}

/// One table row: an attribute's symbols, indexed by access and then by key kind.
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

/// The base table, which each library's own tables override. Within a column, the symbols are for
/// EC private and public, RSA private and public, AES, Triple DES, generic secret, and ML-DSA
/// private and public keys.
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
    PARAMETER_SET         b"-------!!" b"---------" b"---------" b"---------" b"---------"
    CKA_WRAP_TEMPLATE     b"-+-+++---" b"-+-+++---" b"---------" b"----++---" b"-v-vvv---"
    CKA_UNWRAP_TEMPLATE   b"+-+-++---" b"+-+-++---" b"---------" b"----++---" b"v-v-vv---"
};

/// Client SDK 5's additions to the base table. Client SDK 3 and Azure's library inherit them.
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

/// Overrides shared by Client SDK 3 and Azure's library.
#[rustfmt::skip]
pub const SDK_3_AND_AZURE: &[KeyAttributeRow] = rows! {
    //                 generate     create       unwrap       derive       read
    CKA_MODIFIABLE     b"1111111++" b"1111111--" b"1-1-111--" b"----111--" b"vvvvvvvvv"
    CKA_SENSITIVE      b"1-1-111+-" b"1-1-111--" b"1-1-111--" b"----111--" b"v-v-vvvv-"
    CKA_SIGN_RECOVER   b"--+------" b"--+------" b"--+------" b"---------" b"--v------"
    CKA_VERIFY_RECOVER b"---+-----" b"---+-----" b"---------" b"---------" b"---v-----"
};

/// Overrides for Client SDK 3 only.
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

/// Ignores `CKA_MODIFIABLE` in templates, so that any value is accepted and keys stay modifiable.
#[rustfmt::skip]
pub const ANY_MODIFIABLE: &[KeyAttributeRow] = rows! {
    //                 generate     create       unwrap       derive       read
    CKA_MODIFIABLE     b"iiiiiii++" b"iiiiiii--" b"i-i-iii--" b"----iii--" b"vvvvvvvvv"
};

/// Overrides for Azure's library only, which doesn't store all of these attributes.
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

/// Overrides for the plain token (`KMU_PKCS11=standard`), which handles these attributes as PKCS#11
/// specifies.
#[rustfmt::skip]
pub const PLAIN: &[KeyAttributeRow] = rows! {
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
