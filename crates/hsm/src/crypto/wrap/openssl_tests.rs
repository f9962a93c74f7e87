//! Tests that key wrapping interoperates with the `openssl` command.
//!
//! GCM isn't covered, because `openssl enc` doesn't support it. OpenSSL doesn't fully implement
//! Triple DES key wrap (TKW), so that test builds a reference on OpenSSL's Triple DES cipher.

use super::test_support::{large_pair, parameters};
use super::*;
use crate::crypto::cipher::{CipherScheme, Direction};
use crate::crypto::openssl_oracle::{digits, openssl};
use crate::crypto::{cipher, random};
use std::io::Write;
use tempfile::NamedTempFile;

const KEY: &[u8; 32] = b"a wrapping key known to openssl!";

/// Wraps with kmu's implementation, and panics on failure.
fn ours(
    mechanism: Mechanism,
    parameters: &Parameters<'_>,
    key: WrappingKey<'_>,
    plaintext: &[u8],
) -> Vec<u8> {
    wrap(mechanism, parameters, key, plaintext, &mut random::from_seed(30, 0)).unwrap()
}

fn unwrap_with_kmu(
    mechanism: Mechanism,
    parameters: &Parameters<'_>,
    key: WrappingKey<'_>,
    blob: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    unwrap(mechanism, parameters, key, blob, &mut random::from_seed(31, 0))
}

/// Runs `openssl enc` with a key wrap cipher. `direction` is `-e` or `-d`, and `suffix` is `wrap`
/// or `wrap-pad`. OpenSSL needs an explicit IV: 8 bytes for RFC 3394, or the 4-byte constant for
/// RFC 5649.
fn enc(direction: &str, suffix: &str, key: &[u8], vector: &[u8], input: &[u8]) -> Option<Vec<u8>> {
    let cipher = format!("-id-aes{}-{suffix}", key.len() * 8);
    let arguments = ["enc", direction, &cipher, "-K", &digits(key), "-iv", &digits(vector)];
    // Newer versions of OpenSSL require `-in` for key wrap ciphers, so pass stdin by its path.
    openssl(&[&arguments[..], &["-in", "/dev/stdin"]].concat(), input)
}

#[test]
#[ignore = "needs openssl"]
fn aes_key_wrap_interoperates_with_openssl() {
    for key in [&KEY[..16], &KEY[..24], &KEY[..]] {
        for vector in [[0xa6; 8], [0; 8], *b"a vector"] {
            for length in [16, 24, 32, 64, 3584] {
                let plaintext: Vec<u8> = (0..length).map(|index| (index % 251) as u8).collect();
                let with =
                    Parameters { initialization_vector: Some(&vector), ..Parameters::default() };
                let mechanism = Mechanism::NistAesWrapNoPad;
                let blob = ours(mechanism, &with, WrappingKey::Aes(key), &plaintext);
                assert_eq!(enc("-e", "wrap", key, &vector, &plaintext), Some(blob.clone()));
                assert_eq!(enc("-d", "wrap", key, &vector, &blob), Some(plaintext));
            }
        }
    }
}

/// The test adds the PKCS#5 padding, because `openssl` only supports unpadded RFC 3394.
#[test]
#[ignore = "needs openssl"]
fn pkcs5_padded_key_wrap_interoperates_with_openssl() {
    let vector = [0xa6; 8];
    let defaults = Parameters::default();
    let (mechanism, key) = (Mechanism::AesKeyWrapPadPkcs5, WrappingKey::Aes(KEY));
    for length in 8..=33 {
        let plaintext = vec![0x55; length];
        let count = 8 - length % 8;
        let padded = [plaintext.clone(), vec![count as u8; count]].concat();
        let theirs = enc("-e", "wrap", KEY, &vector, &padded).unwrap();
        assert_eq!(ours(mechanism, &defaults, key, &plaintext), theirs);
        assert_eq!(*unwrap_with_kmu(mechanism, &defaults, key, &theirs).unwrap(), plaintext);
        assert_eq!(enc("-d", "wrap", KEY, &vector, &theirs), Some(padded));
    }
}

#[test]
#[ignore = "needs openssl"]
fn pkcs5_key_wrap_encrypts_iv_and_short_plaintext_as_one_aes_block() {
    let (mechanism, key) = (Mechanism::AesKeyWrapPadPkcs5, WrappingKey::Aes(KEY));
    let ecb = ["enc", &format!("-aes-{}-ecb", KEY.len() * 8), "-nopad", "-K", &digits(KEY)];
    for length in 1..8 {
        let (plaintext, count) = (vec![0x55; length], 8 - length);
        let block = [vec![0xa6; 8], plaintext.clone(), vec![count as u8; count]].concat();
        let theirs = openssl(&ecb, &block).unwrap();
        assert_eq!(ours(mechanism, &Parameters::default(), key, &plaintext), theirs);
        assert_eq!(
            *unwrap_with_kmu(mechanism, &Parameters::default(), key, &theirs).unwrap(),
            plaintext
        );
    }
}

#[test]
#[ignore = "needs openssl"]
fn rfc_5649_key_wrap_interoperates_with_openssl() {
    let vector = [0xa6, 0x59, 0x59, 0xa6];
    let defaults = Parameters::default();
    let mechanism = Mechanism::NistAesWrapPad;
    for key in [&KEY[..16], &KEY[..24], &KEY[..]] {
        for length in (1..=33).chain([1218, 3584]) {
            let plaintext = vec![0xaa; length];
            let blob = ours(mechanism, &defaults, WrappingKey::Aes(key), &plaintext);
            assert_eq!(enc("-e", "wrap-pad", key, &vector, &plaintext), Some(blob.clone()));
            let back = unwrap_with_kmu(mechanism, &defaults, WrappingKey::Aes(key), &blob).unwrap();
            assert_eq!(*back, plaintext);
            assert_eq!(enc("-d", "wrap-pad", key, &vector, &blob), Some(plaintext));
        }
    }
}

#[test]
#[ignore = "needs openssl"]
fn kmu_and_openssl_both_reject_bad_lengths_and_corrupted_blobs() {
    let vector = [0xa6; 8];
    let defaults = Parameters::default();
    let (mechanism, key) = (Mechanism::NistAesWrapNoPad, WrappingKey::Aes(KEY));
    for length in [1, 7, 8, 9, 15, 17, 31] {
        let plaintext = vec![1; length];
        let refused = wrap(mechanism, &defaults, key, &plaintext, &mut random::from_seed(1, 0));
        assert_eq!(refused, Err(Error::PlaintextLength), "{length}");
        assert_eq!(enc("-e", "wrap", KEY, &vector, &plaintext), None, "{length}");
    }
    let blob = ours(mechanism, &defaults, key, &[1; 32]);
    for index in 0..blob.len() {
        let mut changed = blob.clone();
        changed[index] ^= 4;
        assert_eq!(unwrap_with_kmu(mechanism, &defaults, key, &changed), Err(Error::Unwrap));
        assert_eq!(enc("-d", "wrap", KEY, &vector, &changed), None);
    }
}

/// Writes a key to a file, for `-inkey`.
fn key_file(der: &[u8]) -> NamedTempFile {
    let mut file = NamedTempFile::new().unwrap();
    file.write_all(der).unwrap();
    file
}

/// Runs `openssl pkeyutl` with the 2048-bit RSA test key from `large_pair`. Each of `options` is
/// passed with `-pkeyopt`.
fn pkeyutl(direction: &str, options: &[String], input: &[u8]) -> Option<Vec<u8>> {
    let pair = large_pair();
    let encrypt = direction == "-encrypt";
    let file = key_file(if encrypt { &pair.public } else { &pair.private });
    let path = file.path().to_str().unwrap();
    let mut arguments = vec!["pkeyutl", direction, "-keyform", "DER", "-inkey", path];
    if encrypt {
        arguments.push("-pubin");
    }
    for option in options {
        arguments.extend(["-pkeyopt", option]);
    }
    openssl(&arguments, input)
}

/// Returns the `-pkeyopt` options for OAEP, using `hash` for both the label and MGF1.
fn oaep(hash: Hash) -> [String; 3] {
    [
        "rsa_padding_mode:oaep".to_owned(),
        format!("rsa_oaep_md:{}", hash.name()),
        format!("rsa_mgf1_md:{}", hash.name()),
    ]
}

#[test]
#[ignore = "needs openssl"]
fn oaep_interoperates_with_openssl_for_every_hash() {
    let (public, private) = rsa_keys();
    for (hash, longest) in Hash::all().zip([214, 190, 158, 126, 198]) {
        let with = Parameters { hash, ..Parameters::default() };
        for length in [1, 32, longest] {
            let plaintext = vec![0x77; length];
            let blob = ours(Mechanism::RsaOaep, &with, public, &plaintext);
            assert_eq!(pkeyutl("-decrypt", &oaep(hash), &blob).unwrap(), plaintext);
            let theirs = pkeyutl("-encrypt", &oaep(hash), &plaintext).unwrap();
            let back = unwrap_with_kmu(Mechanism::RsaOaep, &with, private, &theirs).unwrap();
            assert_eq!(*back, plaintext);
        }
        let long = vec![0x77; longest + 1];
        let refused = wrap(Mechanism::RsaOaep, &with, public, &long, &mut random::from_seed(1, 0));
        assert_eq!(refused, Err(Error::PlaintextLength));
        assert_eq!(pkeyutl("-encrypt", &oaep(hash), &long), None);
    }
}

/// Unlike key wrapping, data encryption allows a separate MGF1 hash and a label.
#[test]
#[ignore = "needs openssl"]
fn oaep_with_separate_mgf1_hash_and_label_interoperates_with_openssl() {
    let (public, private) = rsa_keys();
    let mut random = random::from_seed(1, 0);
    for (hash, mask) in Hash::all().zip(Hash::all().skip(1)) {
        let scheme = CipherScheme::RsaOaepWithMask { hash, mask, label: b"label".to_vec() };
        let [mode, function, _] = oaep(hash);
        let [.., of_mask] = oaep(mask);
        let options = [mode, function, of_mask, format!("rsa_oaep_label:{}", digits(b"label"))];
        let ours = cipher::convert(&scheme, public, Direction::Encrypt, KEY, &mut random).unwrap();
        assert_eq!(pkeyutl("-decrypt", &options, &ours).unwrap(), KEY);
        let theirs = pkeyutl("-encrypt", &options, KEY).unwrap();
        let back = cipher::convert(&scheme, private, Direction::Decrypt, &theirs, &mut random);
        assert_eq!(*back.unwrap(), KEY);
    }
}

/// kmu's key wrapping uses one hash for both OAEP and MGF1, so it can't unwrap a blob that was made
/// with two different ones.
#[test]
#[ignore = "needs openssl"]
fn oaep_unwrap_rejects_mismatched_mgf1_hash() {
    let (_, private) = rsa_keys();
    let [mode, hash, _] = oaep(Hash::Sha256);
    let theirs = pkeyutl("-encrypt", &[mode, hash, "rsa_mgf1_md:SHA1".into()], b"key").unwrap();
    for hash in Hash::all() {
        let with = Parameters { hash, ..Parameters::default() };
        assert_eq!(
            unwrap_with_kmu(Mechanism::RsaOaep, &with, private, &theirs),
            Err(Error::Unwrap)
        );
    }
}

/// Corrupts the first byte of a valid OAEP encoding, which must be zero (RFC 8017, section 7.1.2,
/// step 3.g), and re-encrypts it with raw RSA in `openssl`.
#[test]
#[ignore = "needs openssl"]
fn oaep_with_nonzero_first_octet_is_rejected() {
    let (public, private) = rsa_keys();
    let raw = ["rsa_padding_mode:none".to_owned()];
    let open = |mechanism: Mechanism, change: u8| {
        let defaults = Parameters::default();
        let blob = ours(mechanism, &defaults, public, KEY);
        let (first, rest) = blob.split_at(256);
        let mut message = pkeyutl("-decrypt", &raw, first).unwrap();
        message[0] ^= change;
        let first = pkeyutl("-encrypt", &raw, &message).unwrap();
        unwrap_with_kmu(mechanism, &defaults, private, &[&first[..], rest].concat())
    };
    for mechanism in [Mechanism::RsaOaep, Mechanism::RsaAes] {
        assert_eq!(open(mechanism, 0).unwrap().as_slice(), KEY);
        for change in [1, 2, 0x40] {
            assert_eq!(open(mechanism, change), Err(Error::Unwrap), "{mechanism:?} {change}");
        }
    }
}

#[test]
#[ignore = "needs openssl"]
fn pkcs1_wrap_interoperates_with_openssl() {
    let (public, private) = rsa_keys();
    let mode = ["rsa_padding_mode:pkcs1".to_owned()];
    let defaults = Parameters::default();
    for length in [1, 16, 245] {
        let plaintext = vec![0; length];
        let blob = ours(Mechanism::RsaPkcs, &defaults, public, &plaintext);
        assert_eq!(pkeyutl("-decrypt", &mode, &blob).unwrap(), plaintext);
        let theirs = pkeyutl("-encrypt", &mode, &plaintext).unwrap();
        let back = unwrap_with_kmu(Mechanism::RsaPkcs, &defaults, private, &theirs).unwrap();
        assert_eq!(*back, plaintext);
    }
}

/// Builds the padded messages by hand, and encrypts them with raw RSA in `openssl`.
#[test]
#[ignore = "needs openssl"]
fn bad_pkcs1_padding_is_rejected() {
    let (_, private) = rsa_keys();
    let open = |start: &[u8], separator: Option<usize>| {
        let mut message = vec![0x11; 256];
        message[..start.len()].copy_from_slice(start);
        if let Some(index) = separator {
            message[index] = 0;
        }
        let blob = pkeyutl("-encrypt", &["rsa_padding_mode:none".to_owned()], &message).unwrap();
        unwrap_with_kmu(Mechanism::RsaPkcs, &Parameters::default(), private, &blob)
    };
    assert_eq!(open(&[0, 2], Some(10)).unwrap().as_slice(), &[0x11; 245]);
    assert_eq!(open(&[0, 2], Some(254)).unwrap().as_slice(), &[0x11]);
    for (start, separator) in [
        (&[0, 1][..], Some(10)),
        (&[0, 0], Some(10)),
        (&[1, 2], Some(10)),
        (&[0, 2], None),
        (&[0, 2], Some(2)),
        (&[0, 2], Some(9)),
        (&[0, 2, 3, 0], Some(20)),
        // The zero separator is the block's last byte, which leaves no room for a key.
        (&[0, 2], Some(255)),
    ] {
        assert_eq!(open(start, separator), Err(Error::Unwrap), "{start:?} {separator:?}");
    }
}

/// `openssl` handles the two parts of a `CKM_RSA_AES_KEY_WRAP` blob separately.
#[test]
#[ignore = "needs openssl"]
fn rsa_aes_wrap_interoperates_with_openssl() {
    let (public, private) = rsa_keys();
    let vector = [0xa6, 0x59, 0x59, 0xa6];
    for hash in Hash::all() {
        let with = Parameters { hash, ..Parameters::default() };
        let plaintext = vec![0x42; 1218];
        let blob = ours(Mechanism::RsaAes, &with, public, &plaintext);
        let (first, second) = blob.split_at(256);
        let transport_key = pkeyutl("-decrypt", &oaep(hash), first).unwrap();
        assert_eq!(transport_key.len(), 32);
        assert_ne!(transport_key, [0; 32]);
        assert_eq!(enc("-d", "wrap-pad", &transport_key, &vector, second).unwrap(), plaintext);
        for transport_key in [&KEY[..16], &KEY[..24], &KEY[..]] {
            let first = pkeyutl("-encrypt", &oaep(hash), transport_key).unwrap();
            let second = enc("-e", "wrap-pad", transport_key, &vector, &plaintext).unwrap();
            let blob = [first, second].concat();
            let back = unwrap_with_kmu(Mechanism::RsaAes, &with, private, &blob).unwrap();
            assert_eq!(*back, plaintext);
        }
        // A blob must be rejected if its temporary AES key has an invalid length, here 31 bytes.
        let first = pkeyutl("-encrypt", &oaep(hash), &KEY[..31]).unwrap();
        let blob = [first, second.to_vec()].concat();
        assert_eq!(unwrap_with_kmu(Mechanism::RsaAes, &with, private, &blob), Err(Error::Unwrap));
    }
}

/// Generates a key pair with `openssl`, and returns its PKCS#8 and SubjectPublicKeyInfo DER.
fn generated(options: &[&str]) -> (Vec<u8>, Vec<u8>) {
    let key = openssl(&[&["genpkey"][..], options].concat(), &[]).unwrap();
    let private = ["pkcs8", "-topk8", "-nocrypt", "-outform", "DER"];
    let public = ["pkey", "-pubout", "-outform", "DER"];
    (openssl(&private, &key).unwrap(), openssl(&public, &key).unwrap())
}

/// Covers moduli whose length isn't a multiple of 8 bits, and the smallest public exponent (3).
#[test]
#[ignore = "needs openssl"]
fn rsa_keys_generated_by_openssl_can_wrap_and_unwrap() {
    for (bits, exponent) in [("1024", "65537"), ("1031", "65537"), ("1100", "3")] {
        let bits = format!("rsa_keygen_bits:{bits}");
        let exponent = format!("rsa_keygen_pubexp:{exponent}");
        let options = ["-algorithm", "RSA", "-pkeyopt", &bits, "-pkeyopt", &exponent];
        let (private, public) = generated(&options);
        for mechanism in [Mechanism::RsaAes, Mechanism::RsaOaep, Mechanism::RsaPkcs] {
            let defaults = Parameters::default();
            let blob = ours(mechanism, &defaults, WrappingKey::RsaPublic(&public), KEY);
            let key = WrappingKey::RsaPrivate(&private);
            let back = unwrap_with_kmu(mechanism, &defaults, key, &blob).unwrap();
            assert_eq!(back.as_slice(), KEY, "{bits} {exponent} {mechanism:?}");
        }
    }
}

/// The keys are valid DER, so only their type or size is wrong.
#[test]
#[ignore = "needs openssl"]
fn ec_and_short_rsa_wrapping_keys_are_rejected() {
    let curve = ["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"];
    let short = ["-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:512"];
    for options in [curve, short] {
        let (private, public) = generated(&options);
        let mut random = random::from_seed(32, 0);
        for mechanism in [Mechanism::RsaAes, Mechanism::RsaOaep, Mechanism::RsaPkcs] {
            let defaults = Parameters::default();
            let key = WrappingKey::RsaPublic(&public);
            let wrapped = wrap(mechanism, &defaults, key, b"key", &mut random);
            assert_eq!(wrapped, Err(Error::WrappingKey));
            let key = WrappingKey::RsaPrivate(&private);
            assert_eq!(
                unwrap_with_kmu(mechanism, &defaults, key, &[1; 64]),
                Err(Error::WrappingKey)
            );
        }
    }
}

/// Checks triple DES key wrap (TKW) against a step-by-step implementation of its wrapping function
/// TW (SP 800-38F section 7, algorithm 5), which calls `openssl` to encrypt each block.
#[test]
#[ignore = "needs openssl"]
fn wrapping_with_triple_des_follows_the_nist_algorithm() {
    let key = b"first 8 second 8third 8.";
    let plaintext = b"twelve bytes";
    let mut registers: Vec<Vec<u8>> =
        [&[0xa6; 4][..]].into_iter().chain(plaintext.chunks(4)).map(<[u8]>::to_vec).collect();
    let steps = 6 * (registers.len() - 1);
    for step in 1..=steps {
        let block = [&registers[0][..], &registers[1]].concat();
        let arguments = ["enc", "-des-ede3", "-nopad", "-K", &digits(key)];
        let encrypted = openssl(&arguments, &block).unwrap();
        let first = u32::from_be_bytes(encrypted[..4].try_into().unwrap()) ^ step as u32;
        registers.remove(0);
        registers[0] = first.to_be_bytes().to_vec();
        registers.push(encrypted[4..].to_vec());
    }
    let mechanism = Mechanism::NistTdeaWrap;
    let defaults = parameters(mechanism);
    let blob = ours(mechanism, &defaults, WrappingKey::Des3(key), plaintext);
    assert_eq!(blob, registers.concat());
    let back = unwrap_with_kmu(mechanism, &defaults, WrappingKey::Des3(key), &blob).unwrap();
    assert_eq!(back.as_slice(), plaintext);
}

fn rsa_keys() -> (WrappingKey<'static>, WrappingKey<'static>) {
    let pair = large_pair();
    (WrappingKey::RsaPublic(&pair.public), WrappingKey::RsaPrivate(&pair.private))
}
