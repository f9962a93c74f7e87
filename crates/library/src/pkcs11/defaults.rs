//! Default values for the boolean attributes that a template omits.
//!
//! Each table row gives an attribute's default as five symbols, one each for public keys, private
//! keys, secret keys, certificates and data objects. For example, `-10--` means true for private
//! keys and false for secret keys.
//!
//! Besides `1` (true) and `0` (false), a default can be conditional: true if the key can have the
//! attribute (`+`), if it is generated (`g`), or if it is unwrapped (`u`). With `-`, the table sets
//! nothing, so on a key the attribute stays false.

use cryptoki_sys::*;

use super::attribute_tables::Access;

/// One library's default values for boolean attributes.
pub struct Defaults(&'static [&'static [DefaultsRow]]);

type DefaultsRow = (CK_ATTRIBUTE_TYPE, &'static [u8; 5]);

/// The object class that each of the five characters in a `DefaultsRow` applies to.
const CLASSES: [CK_OBJECT_CLASS; 5] =
    [CKO_PUBLIC_KEY, CKO_PRIVATE_KEY, CKO_SECRET_KEY, CKO_CERTIFICATE, CKO_DATA];

/// The defaults of PKCS#11 2.40, for public, private and secret keys, certificates and data
/// objects.
#[rustfmt::skip]
pub const STANDARD: Defaults = Defaults(&[&[
    (CKA_TOKEN,       b"00000"),
    (CKA_MODIFIABLE,  b"11111"),
    (CKA_COPYABLE,    b"11111"),
    (CKA_DESTROYABLE, b"11111"),
    (CKA_DERIVE,      b"000--"),
    // PKCS#11 leaves most of the defaults below to the token, so kmu chooses them. The standard
    // does specify that secret keys are non-sensitive and unwrapped keys are extractable.
    (CKA_SENSITIVE,   b"-10--"),
    (CKA_EXTRACTABLE, b"1uu--"),
    (CKA_PRIVATE,     b"01100"),
    (CKA_ENCRYPT,     b"+-+--"),
    (CKA_DECRYPT,     b"-++--"),
    (CKA_WRAP,        b"+-+--"),
    (CKA_UNWRAP,      b"-++--"),
    (CKA_SIGN,        b"-++--"),
    (CKA_VERIFY,      b"+-+--"),
]]);

/// The default attribute values in AWS's libraries. Certificates have no defaults, because each of
/// their boolean attributes has a fixed value.
pub const CLOUDHSM: Defaults = Defaults(&[CLOUDHSM_KEYS]);

/// The default attribute values in Azure's library. They are the same as AWS's, except that
/// certificates are copyable.
pub const AZURE: Defaults = Defaults(&[CLOUDHSM_KEYS, &[(CKA_COPYABLE, b"---1-")]]);

#[rustfmt::skip]
const CLOUDHSM_KEYS: &[DefaultsRow] = &[
    (CKA_TOKEN,       b"000--"),
    (CKA_MODIFIABLE,  b"111--"),
    (CKA_DESTROYABLE, b"111--"),
    (CKA_SENSITIVE,   b"-11--"),
    (CKA_EXTRACTABLE, b"111--"),
    (CKA_PRIVATE,     b"111--"),
    (CKA_SIGN,        b"--g--"),
    (CKA_VERIFY,      b"--g--"),
];

const UNSET: u8 = b'-';
const TRUE: u8 = b'1';
const IF_SUPPORTED: u8 = b'+';
const IF_GENERATED: u8 = b'g';
const IF_UNWRAPPED: u8 = b'u';

impl Defaults {
    /// Returns the default boolean attributes for a new object of this class. An attribute whose
    /// default is `IF_SUPPORTED` is true if `can_have` returns true for it.
    pub fn for_class(
        &self,
        class: CK_OBJECT_CLASS,
        access: Access,
        can_have: impl Fn(CK_ATTRIBUTE_TYPE) -> bool,
    ) -> Vec<(CK_ATTRIBUTE_TYPE, bool)> {
        // Each table row has one symbol per object class, in the order of `CLASSES`.
        let Some(column) = CLASSES.iter().position(|known| *known == class) else {
            return Vec::new();
        };

        let mut defaults = Vec::new();
        for table in self.0 {
            for &(attribute, symbols) in *table {
                let value = match symbols[column] {
                    UNSET => continue,
                    IF_SUPPORTED => can_have(attribute),
                    IF_GENERATED => access == Access::Generate,
                    IF_UNWRAPPED => access == Access::Unwrap,
                    symbol => symbol == TRUE,
                };
                defaults.push((attribute, value));
            }
        }
        defaults
    }
}
