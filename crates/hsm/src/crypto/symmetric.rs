//! Symmetric keys: types, valid lengths, generation and check values.

use std::ops::RangeInclusive;

use super::Error;
use super::check_value::CheckValue;
use aes::{Aes128, Aes192, Aes256};
use cipher::{Block, BlockCipherEncrypt, KeyInit};
use des::TdesEde3;
use rand_core::CryptoRng;
use sha1::{Digest, Sha1};
use zeroize::Zeroizing;

/// The type of a secret key, which determines its valid lengths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// A generic secret, 1 to 3584 bytes.
    GenericSecret,
    /// An RC4 key, 1 to 256 bytes.
    Rc4,
    /// A three-key Triple DES key (SP 800-67), 24 bytes with parity.
    Des3,
    /// An AES key (FIPS 197), 16, 24 or 32 bytes.
    Aes,
}

/// The number, name and valid lengths of one key type.
struct KindInfo {
    kind: Kind,
    number: u32,
    name: &'static str,
    /// The minimum and maximum length in bytes.
    lengths: RangeInclusive<usize>,
    /// The distance between valid lengths.
    step: usize,
}

const TABLE: [KindInfo; 4] = [
    KindInfo {
        kind: Kind::GenericSecret,
        number: 16,
        name: "GENERIC_SECRET",
        lengths: 1..=3584,
        step: 1,
    },
    KindInfo { kind: Kind::Rc4, number: 18, name: "RC4", lengths: 1..=256, step: 1 },
    KindInfo { kind: Kind::Des3, number: 21, name: "DES3", lengths: 24..=24, step: 1 },
    KindInfo { kind: Kind::Aes, number: 31, name: "AES", lengths: 16..=32, step: 8 },
];

impl Kind {
    /// All secret key types, sorted by number.
    pub const ALL: [Self; 4] = [Self::GenericSecret, Self::Rc4, Self::Des3, Self::Aes];

    fn row(self) -> &'static KindInfo {
        match self {
            Self::GenericSecret => &TABLE[0],
            Self::Rc4 => &TABLE[1],
            Self::Des3 => &TABLE[2],
            Self::Aes => &TABLE[3],
        }
    }

    /// The type with this PKCS#11 key type number (CKK), if it is a secret key type.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        TABLE.iter().find(|row| row.number == number).map(|row| row.kind)
    }

    /// The PKCS#11 key type number (CKK): 16, 18, 21 or 31.
    #[must_use]
    pub fn number(self) -> u32 {
        self.row().number
    }

    /// The type's name in the shell, such as `GENERIC_SECRET`.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.row().name
    }

    /// Whether a key of this type can have `length` bytes.
    #[must_use]
    pub fn allows(self, length: usize) -> bool {
        let KindInfo { lengths, step, .. } = self.row();
        lengths.contains(&length) && (length - lengths.start()).is_multiple_of(*step)
    }
}

/// Generates a key of `length` bytes. A DES3 key has odd parity and three distinct subkeys
/// (SP 800-67, section 3.2), none of which is a weak DES key.
///
/// # Errors
/// [`Error::KeyLength`] if keys of this type can't have this length.
pub fn generate(
    kind: Kind,
    length: usize,
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    if !kind.allows(length) {
        return Err(Error::KeyLength);
    }

    let mut key = Zeroizing::new(vec![0u8; length]);
    if kind != Kind::Des3 {
        random.fill_bytes(&mut key);
        return Ok(key);
    }

    loop {
        random.fill_bytes(&mut key);
        set_odd_parity(&mut key);
        if has_strong_parts(&key) {
            return Ok(key);
        }
    }
}

/// Sets the lowest bit of every byte so that the number of ones is odd, which is the parity of DES
/// keys (FIPS 46-3).
pub fn set_odd_parity(key: &mut [u8]) {
    for byte in key {
        let key_bits = *byte & 0xfe;
        let parity_bit = u8::from(key_bits.count_ones().is_multiple_of(2));
        *byte = key_bits | parity_bit;
    }
}

/// Whether a parity-adjusted DES3 key has three distinct subkeys, none of them weak. Returns false
/// if the key isn't 24 bytes long.
#[must_use]
pub fn has_strong_parts(key: &[u8]) -> bool {
    key.len() == 24 && des::weak_key_test(key).is_ok()
}

/// Computes a secret key's check value. For AES and DES3, it is the first three bytes of an
/// all-zero block encrypted with the key (PKCS#11, `CKA_CHECK_VALUE`). For generic secrets, PKCS#11
/// specifies the first three bytes of the key's SHA-1 hash, and kmu does the same for RC4.
///
/// # Errors
/// [`Error::KeyLength`] if keys of this type can't have this length.
pub fn check_value(kind: Kind, key: &[u8]) -> Result<CheckValue, Error> {
    if !kind.allows(key.len()) {
        return Err(Error::KeyLength);
    }

    match (kind, key.len()) {
        (Kind::GenericSecret | Kind::Rc4, _) => Ok(truncate_to_check_value(&Sha1::digest(key))),
        (Kind::Des3, _) => encrypt_zeros::<TdesEde3>(key),
        (Kind::Aes, 16) => encrypt_zeros::<Aes128>(key),
        (Kind::Aes, 24) => encrypt_zeros::<Aes192>(key),
        (Kind::Aes, _) => encrypt_zeros::<Aes256>(key),
    }
}

fn encrypt_zeros<C: BlockCipherEncrypt + KeyInit>(key: &[u8]) -> Result<CheckValue, Error> {
    let cipher = C::new_from_slice(key).map_err(|_| Error::KeyLength)?;
    let mut block = Block::<C>::default();
    cipher.encrypt_block(&mut block);
    Ok(truncate_to_check_value(&block))
}

/// Takes the first three bytes. All digests and blocks here are longer.
fn truncate_to_check_value(bytes: &[u8]) -> CheckValue {
    [bytes[0], bytes[1], bytes[2]]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::openssl_oracle::{digits, openssl};
    use crate::crypto::random;
    use rand_core::{TryCryptoRng, TryRng};
    use std::convert::Infallible;

    #[test]
    fn each_key_type_allows_only_its_valid_lengths() {
        let allowed = |kind: Kind| (0..5000).filter(|&n| kind.allows(n)).collect::<Vec<_>>();
        assert_eq!(allowed(Kind::Aes), [16, 24, 32]);
        assert_eq!(allowed(Kind::Des3), [24]);
        assert_eq!(allowed(Kind::Rc4), (1..=256).collect::<Vec<_>>());
        assert_eq!(allowed(Kind::GenericSecret), (1..=3584).collect::<Vec<_>>());
        assert!(Kind::ALL.iter().all(|kind| !kind.allows(usize::MAX)));
    }

    #[test]
    fn key_types_have_expected_numbers_and_names() {
        let rows: Vec<_> = Kind::ALL.iter().map(|kind| (kind.number(), kind.name())).collect();
        assert_eq!(rows, [(16, "GENERIC_SECRET"), (18, "RC4"), (21, "DES3"), (31, "AES")]);
        for kind in Kind::ALL {
            assert_eq!(Kind::from_number(kind.number()), Some(kind));
        }
        for number in [0, 1, 3, 15, 17, 19, 20, 22, 30, 32, u32::MAX] {
            assert_eq!(Kind::from_number(number), None);
        }
    }

    #[test]
    fn symmetric_key_with_an_invalid_length_is_rejected() {
        for (kind, length) in [
            (Kind::Aes, 0),
            (Kind::Aes, 8),
            (Kind::Aes, 15),
            (Kind::Aes, 17),
            (Kind::Aes, 40),
            (Kind::Des3, 8),
            (Kind::Des3, 16),
            (Kind::Des3, 23),
            (Kind::Des3, 25),
            (Kind::Rc4, 0),
            (Kind::Rc4, 257),
            (Kind::GenericSecret, 0),
            (Kind::GenericSecret, 3585),
        ] {
            let mut random = random::from_seed(1, 0);
            assert_eq!(generate(kind, length, &mut random), Err(Error::KeyLength));
            assert_eq!(check_value(kind, &vec![1; length]), Err(Error::KeyLength));
        }
    }

    #[test]
    fn generated_keys_have_requested_length_and_are_distinct() {
        let mut random = random::from_seed(1, 0);
        for (kind, length) in
            [(Kind::Aes, 16), (Kind::Aes, 24), (Kind::Rc4, 256), (Kind::GenericSecret, 3584)]
        {
            let first = generate(kind, length, &mut random).unwrap();
            assert_eq!(first.len(), length);
            assert_ne!(first, generate(kind, length, &mut random).unwrap());
        }
    }

    #[test]
    fn triple_des_keys_have_odd_parity_and_three_distinct_subkeys() {
        let mut random = random::from_seed(1, 0);
        for _ in 0..50 {
            let key = generate(Kind::Des3, 24, &mut random).unwrap();
            assert!(key.iter().all(|byte| byte.count_ones() % 2 == 1));
            assert!(key[..8] != key[8..16] && key[8..16] != key[16..] && key[..8] != key[16..]);
        }
    }

    /// A random number generator whose first three outputs are weak triple DES keys. The field
    /// counts the calls to `try_fill_bytes`.
    struct WeakKeysFirstRng(u32);

    impl TryRng for WeakKeysFirstRng {
        type Error = Infallible;
        fn try_next_u32(&mut self) -> Result<u32, Infallible> {
            Ok(0)
        }
        fn try_next_u64(&mut self) -> Result<u64, Infallible> {
            Ok(0)
        }
        fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
            self.0 += 1;
            // Return three bad keys (all subkeys equal, K1 = K3, two weak subkeys), then a good
            // one.
            let parts: [u8; 3] = match self.0 {
                1 => [0x10; 3],
                2 => [0x10, 0x20, 0x10],
                3 => [0x00, 0xff, 0x10],
                _ => [0x10, 0x20, 0x30],
            };
            for (chunk, part) in bytes.chunks_mut(8).zip(parts) {
                chunk.fill(part);
            }
            Ok(())
        }
    }
    impl TryCryptoRng for WeakKeysFirstRng {}

    #[test]
    fn a_weak_triple_des_key_is_regenerated() {
        let mut random = WeakKeysFirstRng(0);
        let key = generate(Kind::Des3, 24, &mut random).unwrap();
        assert_eq!(key.as_slice(), [[0x10; 8], [0x20; 8], [0x31; 8]].as_flattened());
        assert_eq!(random.0, 4);
    }

    #[test]
    fn triple_des_key_strength_check_rejects_lengths_other_than_24_bytes() {
        for length in [0, 7, 8, 16, 23, 25, 32] {
            let key: Vec<u8> = (1..=length).collect();
            assert!(!has_strong_parts(&key), "{length}");
        }
        assert!(has_strong_parts(&(1..=24).collect::<Vec<u8>>()));
    }

    #[test]
    fn check_values_match_published_test_vectors() {
        // An AES check value is the first three bytes of an encrypted zero block. The GCM paper
        // (McGrew and Viega) lists that block as H in its test vectors. This is test case 1.
        assert_eq!(check_value(Kind::Aes, &[0; 16]), Ok([0x66, 0xe9, 0x4b]));
        // These are from test cases 7 (AES-192) and 13 (AES-256) of the same paper.
        assert_eq!(check_value(Kind::Aes, &[0; 24]), Ok([0xaa, 0xe0, 0x69]));
        assert_eq!(check_value(Kind::Aes, &[0; 32]), Ok([0xdc, 0x95, 0xc0]));
        // Single DES with a zero key and block. DES3 with three equal subkeys is the same as DES.
        assert_eq!(check_value(Kind::Des3, &[0; 24]), Ok([0x8c, 0xa6, 0x4d]));
        // FIPS 180: SHA-1 of "abc".
        assert_eq!(check_value(Kind::GenericSecret, b"abc"), Ok([0xa9, 0x99, 0x3e]));
        assert_eq!(check_value(Kind::Rc4, b"abc"), Ok([0xa9, 0x99, 0x3e]));
    }

    #[test]
    #[ignore = "needs openssl"]
    fn symmetric_keys_have_the_same_check_values_as_openssl_computes() {
        let mut random = random::from_seed(2, 0);
        for (kind, length, cipher) in [
            (Kind::Aes, 16, "-aes-128-ecb"),
            (Kind::Aes, 24, "-aes-192-ecb"),
            (Kind::Aes, 32, "-aes-256-ecb"),
            (Kind::Des3, 24, "-des-ede3"),
        ] {
            let key = generate(kind, length, &mut random).unwrap();
            let arguments = ["enc", cipher, "-nopad", "-K", &digits(&key)];
            let block = openssl(&arguments, &[0; 16]).unwrap();
            assert_eq!(check_value(kind, &key).unwrap(), block[..3], "{cipher}");
        }
        for kind in [Kind::GenericSecret, Kind::Rc4] {
            let key = generate(kind, 100, &mut random).unwrap();
            let digest = openssl(&["dgst", "-sha1", "-binary"], &key).unwrap();
            assert_eq!(check_value(kind, &key).unwrap(), digest[..3]);
        }
    }
}
