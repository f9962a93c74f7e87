//! Tests across the mechanisms: round trips and rejection of invalid input.

use super::test_support::{
    SECRET, other_pair, parameters, simple_unwrap, simple_wrap, small_pair, unwrapping_key,
    wrapping_key,
};
use super::*;
use crate::crypto::random;
use aes_kw::{KeyInit, KwAes256};
use proptest::prelude::*;

/// The mechanisms with integrity protection: all but PKCS#1 v1.5.
fn authenticated() -> impl Iterator<Item = Mechanism> {
    Mechanism::all().filter(|mechanism| *mechanism != Mechanism::RsaPkcs)
}

#[test]
fn wrap_and_unwrap_round_trip_for_every_mechanism() {
    for mechanism in Mechanism::all() {
        let blob = simple_wrap(mechanism, SECRET).unwrap();
        assert_eq!(simple_unwrap(mechanism, &blob).unwrap().as_slice(), SECRET);
        let shown = blob.windows(8).any(|window| window == &SECRET[..8]);
        assert!(!shown, "{mechanism:?}");
    }
}

#[test]
fn each_mechanism_produces_a_wrapped_key_of_the_expected_length() {
    let lengths: Vec<_> =
        Mechanism::all().map(|mechanism| simple_wrap(mechanism, SECRET).unwrap().len()).collect();
    assert_eq!(lengths, [48, 40, 40, 128 + 40, 128, 36, 32 + 16, 12 + 32 + 16, 128]);
}

#[test]
fn empty_plaintext_is_rejected() {
    for mechanism in Mechanism::all() {
        assert_eq!(simple_wrap(mechanism, &[]), Err(Error::PlaintextLength), "{mechanism:?}");
    }
}

#[test]
fn plaintext_over_maximum_length_is_rejected() {
    let long = vec![1; MAXIMUM_LENGTH + 8];
    for mechanism in Mechanism::all() {
        assert_eq!(simple_wrap(mechanism, &long), Err(Error::PlaintextLength), "{mechanism:?}");
    }
}

#[test]
fn plaintext_lengths_unsupported_by_mechanism_are_rejected() {
    for (mechanism, lengths) in [
        (Mechanism::NistAesWrapNoPad, &[1, 7, 8, 9, 15, 17, 20, 31, 33][..]),
        (Mechanism::NistTdeaWrap, &[1, 3, 4, 5, 7, 9, 10, 23, 25]),
        (Mechanism::RsaOaep, &[87, 88, 128, 1000]),
        (Mechanism::RsaPkcs, &[118, 128, 1000]),
    ] {
        for &length in lengths {
            let refused = simple_wrap(mechanism, &vec![1; length]);
            assert_eq!(refused, Err(Error::PlaintextLength), "{mechanism:?} {length}");
        }
    }
}

#[test]
fn shortest_and_longest_plaintexts_round_trip() {
    for (mechanism, lengths) in [
        (Mechanism::AesKeyWrapPadPkcs5, [1, 3584]),
        (Mechanism::NistAesWrapNoPad, [16, 3584]),
        (Mechanism::NistAesWrapPad, [1, 3584]),
        (Mechanism::RsaAes, [1, 3584]),
        (Mechanism::RsaOaep, [1, 86]),
        (Mechanism::NistTdeaWrap, [8, 3584]),
        (Mechanism::AesGcm, [1, 3584]),
        (Mechanism::CloudHsmAesGcm, [1, MAXIMUM_LENGTH]),
        (Mechanism::RsaPkcs, [1, 117]),
    ] {
        for length in lengths {
            let plaintext = vec![0x80; length];
            let blob = simple_wrap(mechanism, &plaintext).unwrap();
            assert!(simple_unwrap(mechanism, &blob).unwrap().as_slice() == plaintext);
        }
    }
}

#[test]
fn truncated_blob_is_rejected() {
    for mechanism in Mechanism::all() {
        let blob = simple_wrap(mechanism, SECRET).unwrap();
        for length in 0..blob.len() {
            let cut = simple_unwrap(mechanism, &blob[..length]);
            assert_eq!(cut, Err(Error::Unwrap), "{mechanism:?} {length}");
        }
    }
}

#[test]
fn blob_with_trailing_bytes_is_rejected() {
    for mechanism in Mechanism::all() {
        for extra in 1..=24 {
            let mut blob = simple_wrap(mechanism, SECRET).unwrap();
            blob.resize(blob.len() + extra, 0);
            assert_eq!(simple_unwrap(mechanism, &blob), Err(Error::Unwrap), "{mechanism:?}");
        }
    }
}

/// Dropping a leading zero byte keeps the integer's value, but makes the blob the wrong length
/// (RFC 8017, section 7.2.2, step 1).
#[test]
fn rsa_ciphertext_is_rejected_if_a_leading_zero_byte_is_removed() {
    for mechanism in [Mechanism::RsaOaep, Mechanism::RsaPkcs] {
        let mut random = random::from_seed(23, 0);
        let key = wrapping_key(mechanism);
        let blob = (0..10_000)
            .map(|_| wrap(mechanism, &Parameters::default(), key, SECRET, &mut random).unwrap())
            .find(|blob| blob[0] == 0)
            .unwrap();
        assert_eq!(simple_unwrap(mechanism, &blob).unwrap().as_slice(), SECRET);
        assert_eq!(simple_unwrap(mechanism, &blob[1..]), Err(Error::Unwrap), "{mechanism:?}");
    }
}

#[test]
fn authenticated_mechanisms_detect_a_bit_flip_in_any_byte() {
    for mechanism in authenticated() {
        let blob = simple_wrap(mechanism, SECRET).unwrap();
        for index in 0..blob.len() {
            let mut changed = blob.clone();
            changed[index] ^= 0x80 >> (index % 8);
            let opened = simple_unwrap(mechanism, &changed);
            assert_eq!(opened, Err(Error::Unwrap), "{mechanism:?} {index}");
        }
    }
}

/// PKCS#1 v1.5 has no integrity check: about one corrupted ciphertext in 100,000 still decrypts to
/// valid padding. With this test's fixed seed, that doesn't happen.
#[test]
fn pkcs1_unwrap_fails_if_any_ciphertext_byte_is_changed() {
    let blob = simple_wrap(Mechanism::RsaPkcs, SECRET).unwrap();
    for index in 0..blob.len() {
        let mut changed = blob.clone();
        changed[index] ^= 1;
        assert_eq!(simple_unwrap(Mechanism::RsaPkcs, &changed), Err(Error::Unwrap));
    }
}

#[test]
fn unwrap_with_wrong_key_fails() {
    for mechanism in Mechanism::all() {
        let key = match wrapping_key(mechanism) {
            WrappingKey::Aes(_) => WrappingKey::Aes(b"0123456789abcdef0123456789ABCDEG"),
            WrappingKey::Des3(_) => WrappingKey::Des3(b"first 8 second 8third 80"),
            _ => WrappingKey::RsaPrivate(&other_pair().private),
        };
        let blob = simple_wrap(mechanism, SECRET).unwrap();
        let mut random = random::from_seed(11, 0);
        let opened = unwrap(mechanism, &parameters(mechanism), key, &blob, &mut random);
        assert_eq!(opened, Err(Error::Unwrap), "{mechanism:?}");
    }
}

#[test]
fn wrapping_key_of_wrong_type_is_rejected() {
    let pair = small_pair();
    let keys = [
        WrappingKey::Aes(&[1; 32]),
        WrappingKey::Des3(&[1; 24]),
        WrappingKey::RsaPublic(&pair.public),
        WrappingKey::RsaPrivate(&pair.private),
    ];
    let same = |left: WrappingKey<'_>, right: WrappingKey<'_>| {
        std::mem::discriminant(&left) == std::mem::discriminant(&right)
    };
    for mechanism in Mechanism::all() {
        let blob = simple_wrap(mechanism, SECRET).unwrap();
        let parameters = parameters(mechanism);
        for key in keys {
            let mut random = random::from_seed(12, 0);
            if !same(key, wrapping_key(mechanism)) {
                let wrapped = wrap(mechanism, &parameters, key, SECRET, &mut random);
                assert_eq!(wrapped, Err(Error::WrappingKey), "{mechanism:?}");
            }
            if !same(key, unwrapping_key(mechanism)) {
                let opened = unwrap(mechanism, &parameters, key, &blob, &mut random);
                assert_eq!(opened, Err(Error::WrappingKey), "{mechanism:?}");
            }
        }
    }
}

#[test]
fn malformed_wrapping_key_is_rejected() {
    let pair = small_pair();
    let bytes = [7; 64];
    for mechanism in Mechanism::all() {
        let parameters = parameters(mechanism);
        let blob = simple_wrap(mechanism, SECRET).unwrap();
        let mut random = random::from_seed(13, 0);
        for length in [0, 1, 8, 15, 17, 23, 25, 31, 33, 48, 64] {
            let key = &bytes[..length];
            let (wrapping, unwrapping) = match wrapping_key(mechanism) {
                WrappingKey::Aes(_) => (WrappingKey::Aes(key), WrappingKey::Aes(key)),
                WrappingKey::Des3(_) => (WrappingKey::Des3(key), WrappingKey::Des3(key)),
                _ => (
                    WrappingKey::RsaPublic(&pair.public[..length]),
                    WrappingKey::RsaPrivate(&pair.private[..length]),
                ),
            };
            let wrapped = wrap(mechanism, &parameters, wrapping, SECRET, &mut random);
            assert_eq!(wrapped, Err(Error::WrappingKey), "{mechanism:?} {length}");
            let opened = unwrap(mechanism, &parameters, unwrapping, &blob, &mut random);
            assert_eq!(opened, Err(Error::WrappingKey), "{mechanism:?} {length}");
        }
    }
}

#[test]
fn unwrap_with_wrong_mechanism_fails() {
    let aes = [
        Mechanism::AesKeyWrapPadPkcs5,
        Mechanism::NistAesWrapPad,
        Mechanism::AesGcm,
        Mechanism::CloudHsmAesGcm,
    ];
    let rsa = [Mechanism::RsaAes, Mechanism::RsaOaep, Mechanism::RsaPkcs];
    for family in [&aes[..], &rsa] {
        for &from in family {
            let blob = simple_wrap(from, SECRET).unwrap();
            for &to in family.iter().filter(|to| **to != from) {
                assert_eq!(simple_unwrap(to, &blob), Err(Error::Unwrap), "{from:?} {to:?}");
            }
        }
    }
    // `NistAesWrapNoPad` and `AesKeyWrapPadPkcs5` both use RFC 3394, so the former can unwrap the
    // latter's blobs, padding included. The reverse fails, because the padding is missing.
    let blob = simple_wrap(Mechanism::NistAesWrapNoPad, SECRET).unwrap();
    assert_eq!(simple_unwrap(Mechanism::AesKeyWrapPadPkcs5, &blob), Err(Error::Unwrap));
}

/// To get a blob with invalid PKCS#5 padding, the test pads a key incorrectly by hand and wraps it
/// with the mechanism that adds no padding.
#[test]
fn bad_padding_returns_same_error_as_failed_integrity_check() {
    for last in [0u8, 9, 16, 255] {
        let mut plaintext = [3u8; 24];
        plaintext[23] = last;
        let blob = simple_wrap(Mechanism::NistAesWrapNoPad, &plaintext).unwrap();
        let opened = simple_unwrap(Mechanism::AesKeyWrapPadPkcs5, &blob);
        assert_eq!(opened, Err(Error::Unwrap), "{last}");
    }
    for tail in [[1, 1, 1, 1, 1, 1, 3, 2], [8, 8, 8, 8, 8, 8, 7, 8], [0; 8]] {
        let plaintext = [[5u8; 8], tail].concat();
        let blob = simple_wrap(Mechanism::NistAesWrapNoPad, &plaintext).unwrap();
        let opened = simple_unwrap(Mechanism::AesKeyWrapPadPkcs5, &blob);
        assert_eq!(opened, Err(Error::Unwrap), "{tail:?}");
    }
}

#[test]
fn rsa_ciphertext_is_rejected_if_it_is_zero_or_exceeds_the_modulus() {
    for mechanism in [Mechanism::RsaAes, Mechanism::RsaOaep, Mechanism::RsaPkcs] {
        for byte in [0x00, 0xff] {
            let blob = [vec![byte; 128], vec![1; 40]].concat();
            let blob = if mechanism == Mechanism::RsaAes { &blob[..] } else { &blob[..128] };
            assert_eq!(simple_unwrap(mechanism, blob), Err(Error::Unwrap), "{mechanism:?}");
        }
    }
}

/// Checks that `unwrap` rejects a blob whose plaintext is too short or too long. `wrap` never
/// produces such blobs, but other implementations might.
#[test]
fn blob_with_undersized_or_oversized_plaintext_is_rejected() {
    let key = b"0123456789abcdef0123456789ABCDEF";
    let mechanism = Mechanism::AesGcm;
    let blob = gcm::wrap(key, &parameters(mechanism), &[]).unwrap();
    assert_eq!(blob.len(), 16);
    assert!(gcm::unwrap(key, &parameters(mechanism), &blob).unwrap().is_empty());
    assert_eq!(simple_unwrap(mechanism, &blob), Err(Error::Unwrap));
    let blob = aes_key_wrap::wrap(key, None, &vec![1; MAXIMUM_LENGTH + 8]).unwrap();
    assert_eq!(simple_unwrap(Mechanism::NistAesWrapNoPad, &blob), Err(Error::Unwrap));
    // RFC 3394 requires at least 16 bytes of plaintext, but the `aes-kw` crate also wraps 8.
    let mut blob = [0; 16];
    KwAes256::new(key.into()).wrap_key(b"8 bytes.", &mut blob).unwrap();
    assert_eq!(simple_unwrap(Mechanism::NistAesWrapNoPad, &blob), Err(Error::Unwrap));
    // RFC 5649 with no data blocks, so the blob is just the IV.
    let blob = [0xa6, 0x59, 0x59, 0xa6, 0, 0, 0, 0];
    assert_eq!(simple_unwrap(Mechanism::NistAesWrapPad, &blob), Err(Error::Unwrap));
}

#[test]
fn rsa_key_with_trailing_bytes_is_rejected() {
    let pair = small_pair();
    let longer = [&pair.public[..], &[0]].concat();
    let mut random = random::from_seed(22, 0);
    let (parameters, key) = (Parameters::default(), WrappingKey::RsaPublic(&longer));
    let wrapped = wrap(Mechanism::RsaOaep, &parameters, key, SECRET, &mut random);
    assert_eq!(wrapped, Err(Error::WrappingKey));
    let longer = [&pair.private[..], &[0]].concat();
    let key = WrappingKey::RsaPrivate(&longer);
    let blob = simple_wrap(Mechanism::RsaOaep, SECRET).unwrap();
    let opened = unwrap(Mechanism::RsaOaep, &parameters, key, &blob, &mut random);
    assert_eq!(opened, Err(Error::WrappingKey));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn unwrapping_returns_whatever_was_wrapped(
        number in 4u32..=12,
        plaintext in prop::collection::vec(any::<u8>(), 1..86),
    ) {
        let mechanism = Mechanism::from_number(number).unwrap();
        match simple_wrap(mechanism, &plaintext) {
            Ok(blob) => prop_assert_eq!(&*simple_unwrap(mechanism, &blob).unwrap(), &plaintext),
            Err(error) => {
                prop_assert_eq!(error, Error::PlaintextLength);
                let fits = match mechanism {
                    Mechanism::NistAesWrapNoPad => {
                        plaintext.len() >= 16 && plaintext.len().is_multiple_of(8)
                    }
                    Mechanism::NistTdeaWrap => {
                        plaintext.len() >= 8 && plaintext.len().is_multiple_of(4)
                    }
                    _ => true,
                };
                prop_assert!(!fits);
            }
        }
    }

    #[test]
    fn unwrapping_random_bytes_returns_an_error(
        number in 4u32..=11,
        blob in prop::collection::vec(any::<u8>(), 0..300),
    ) {
        let mechanism = Mechanism::from_number(number).unwrap();
        prop_assert_eq!(simple_unwrap(mechanism, &blob), Err(Error::Unwrap));
    }

    /// A corrupted key may or may not parse, but it must never cause a panic or a wrong plaintext.
    #[test]
    fn corrupted_rsa_key_never_panics(index in any::<prop::sample::Index>(), flip in 1u8..) {
        let pair = small_pair();
        let mut private = pair.private.clone();
        let length = private.len();
        private[index.index(length)] ^= flip;
        let mut public = pair.public.clone();
        let length = public.len();
        public[index.index(length)] ^= flip;
        for mechanism in [Mechanism::RsaAes, Mechanism::RsaOaep, Mechanism::RsaPkcs] {
            let mut random = random::from_seed(21, 0);
            let parameters = Parameters::default();
            let key = WrappingKey::RsaPublic(&public);
            if let Ok(blob) = wrap(mechanism, &parameters, key, SECRET, &mut random) {
                prop_assert!(simple_unwrap(mechanism, &blob).is_err());
            }
            let key = WrappingKey::RsaPrivate(&private);
            let blob = simple_wrap(mechanism, SECRET).unwrap();
            if let Ok(opened) = unwrap(mechanism, &parameters, key, &blob, &mut random) {
                prop_assert_eq!(opened.as_slice(), SECRET);
            }
        }
    }
}
