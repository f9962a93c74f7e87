//! The numbers and names of the wrapping mechanisms and their hash functions.

use crate::crypto::signature;

/// A key wrapping mechanism, as selected by `wrapKey -m`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mechanism {
    /// RFC 3394 with PKCS#5 padding to a multiple of 8 bytes (RFC 8018, section 6.1.1, step 4).
    /// Padding is always added. Wraps keys of any length.
    AesKeyWrapPadPkcs5,
    /// RFC 3394 without padding. The key to wrap must be a multiple of 8 bytes and at least 16.
    NistAesWrapNoPad,
    /// RFC 5649, which pads the key and records its length. Wraps keys of any length.
    NistAesWrapPad,
    /// Wraps the key under a temporary AES-256 key (RFC 5649), then wraps the AES key with RSA-OAEP
    /// (PKCS#11, `CKM_RSA_AES_KEY_WRAP`). Wraps keys of any length.
    RsaAes,
    /// RSA-OAEP (RFC 8017, section 7.1) with an empty label. Wraps keys of up to k - 2h - 2 bytes,
    /// where k is the modulus length and h is the digest length.
    RsaOaep,
    /// Triple DES key wrap (TKW, SP 800-38F, section 7). The key to wrap must be a multiple of 4
    /// bytes and at least 8.
    NistTdeaWrap,
    /// AES-GCM (SP 800-38D) with a caller-supplied IV. The blob is `ciphertext || tag`, without the
    /// IV. Wraps keys of any length.
    AesGcm,
    /// AES-GCM with a random 12-byte IV. The blob is `IV || ciphertext || tag`.
    CloudHsmAesGcm,
    /// RSA with PKCS#1 v1.5 padding (RFC 8017, section 7.2). The key to wrap must be at least 11
    /// bytes shorter than the modulus.
    RsaPkcs,
}

const MECHANISMS: [(Mechanism, u32, &str); 9] = [
    (Mechanism::AesKeyWrapPadPkcs5, 4, "AES_KEY_WRAP_PAD_PKCS5"),
    (Mechanism::NistAesWrapNoPad, 5, "NIST_AES_WRAP_NO_PAD"),
    (Mechanism::NistAesWrapPad, 6, "NIST_AES_WRAP_PAD"),
    (Mechanism::RsaAes, 7, "RSA_AES"),
    (Mechanism::RsaOaep, 8, "RSA_OAEP"),
    (Mechanism::NistTdeaWrap, 9, "NIST_TDEA_WRAP"),
    (Mechanism::AesGcm, 10, "AES_GCM"),
    (Mechanism::CloudHsmAesGcm, 11, "CLOUDHSM_AES_GCM"),
    (Mechanism::RsaPkcs, 12, "RSA_PKCS"),
];

impl Mechanism {
    /// All mechanisms, sorted by number.
    pub fn all() -> impl Iterator<Item = Self> {
        MECHANISMS.iter().map(|(mechanism, ..)| *mechanism)
    }

    /// Looks up a wrapping mechanism by its `-m` option value (4 to 12).
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        Self::all().find(|mechanism| mechanism.number() == number)
    }

    /// The value of the `-m` option in `wrapKey` and `unWrapKey`.
    #[must_use]
    pub fn number(self) -> u32 {
        let (_, number, _) = self.row();
        *number
    }

    /// The name in the shell's help, such as `NIST_AES_WRAP_PAD`.
    #[must_use]
    pub fn name(self) -> &'static str {
        let (_, _, name) = self.row();
        name
    }

    fn row(self) -> &'static (Self, u32, &'static str) {
        // `MECHANISMS` is in the same order as the enum's variants, which a test verifies.
        &MECHANISMS[self as usize]
    }
}

/// The hash function for OAEP and its mask generation function (MGF1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Hash {
    /// SHA-1, 20 bytes; the default.
    #[default]
    Sha1,
    /// SHA-256, 32 bytes.
    Sha256,
    /// SHA-384, 48 bytes.
    Sha384,
    /// SHA-512, 64 bytes.
    Sha512,
    /// SHA-224, 28 bytes.
    Sha224,
}

const HASHES: [(Hash, u32, &str); 5] = [
    (Hash::Sha1, 2, "SHA1"),
    (Hash::Sha256, 3, "SHA256"),
    (Hash::Sha384, 4, "SHA384"),
    (Hash::Sha512, 5, "SHA512"),
    (Hash::Sha224, 6, "SHA224"),
];

impl Hash {
    /// All hash functions, sorted by number.
    pub fn all() -> impl Iterator<Item = Self> {
        HASHES.iter().map(|(hash, ..)| *hash)
    }

    /// Looks up a hash function by its `-t` option value (2 to 6).
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        Self::all().find(|hash| hash.number() == number)
    }

    /// The value of the `-t` option in `wrapKey` and `unWrapKey`.
    #[must_use]
    pub fn number(self) -> u32 {
        let (_, number, _) = HASHES[self as usize];
        number
    }

    /// The name in the shell's help, such as `SHA256`.
    #[must_use]
    pub fn name(self) -> &'static str {
        let (_, _, name) = HASHES[self as usize];
        name
    }
}

impl From<signature::Hash> for Hash {
    fn from(hash: signature::Hash) -> Self {
        match hash {
            signature::Hash::Sha1 => Self::Sha1,
            signature::Hash::Sha224 => Self::Sha224,
            signature::Hash::Sha256 => Self::Sha256,
            signature::Hash::Sha384 => Self::Sha384,
            signature::Hash::Sha512 => Self::Sha512,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mechanism_table_matches_enum_order() {
        assert!(Mechanism::all().map(Mechanism::number).eq(4..=12));
        for (mechanism, number, name) in MECHANISMS {
            assert_eq!(Mechanism::from_number(number), Some(mechanism));
            assert_eq!((mechanism.number(), mechanism.name()), (number, name));
        }
        for number in [0, 1, 2, 3, 13, 14, u32::MAX] {
            assert_eq!(Mechanism::from_number(number), None);
        }
    }

    #[test]
    fn hash_algorithm_numbers_and_names_match_enum_order() {
        assert!(Hash::all().map(Hash::number).eq(2..=6));
        for (hash, number, name) in HASHES {
            assert_eq!(Hash::from_number(number), Some(hash));
            assert_eq!((hash.number(), hash.name()), (number, name));
        }
        for number in [0, 1, 7, u32::MAX] {
            assert_eq!(Hash::from_number(number), None);
        }
        assert_eq!(Hash::default().number(), 2);
    }
}
