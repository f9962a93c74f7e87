//! Key derivation, wrapping and unwrapping.

use std::ffi::c_void;
use std::ptr::null_mut;

use crate::child::run;
use crate::library::{self, CURVE, Library, attributes, call, mechanism};
use cryptoki_sys::*;
use kmu_hsm::crypto::asymmetric::PrivateKey;
use kmu_hsm::crypto::{curve, random};

crate::child::programs![
    derive_with_each_point_encoding,
    derive_in_counter_mode,
    wrap_with_the_callers_iv,
    wrap_with_the_default_iv
];

const YES: &[u8] = &[CK_TRUE];

/// A template for a 256-bit AES encryption key.
fn aes_template() -> [(CK_ATTRIBUTE_TYPE, Vec<u8>); 4] {
    [
        (CKA_CLASS, CKO_SECRET_KEY.to_ne_bytes().to_vec()),
        (CKA_KEY_TYPE, CKK_AES.to_ne_bytes().to_vec()),
        (CKA_VALUE_LEN, CK_ULONG::to_ne_bytes(32).to_vec()),
        (CKA_ENCRYPT, YES.to_vec()),
    ]
}

/// Derives an AES key, and returns a fixed block encrypted with it, so that keys can be compared.
fn derive_and_encrypt<T>(
    library: Library,
    session: CK_SESSION_HANDLE,
    number: CK_MECHANISM_TYPE,
    parameter: &mut T,
    base: CK_OBJECT_HANDLE,
) -> Result<Vec<u8>, CK_RV> {
    let template = aes_template();
    let template: Vec<_> = template.iter().map(|(kind, value)| (*kind, &value[..])).collect();
    let key = library.derive(session, mechanism(number, parameter), base, &template)?;
    library.encrypt(session, mechanism(CKM_AES_ECB, &mut [0_u8; 0]), key, &[7; 16])
}

#[test]
fn ecdh_accepts_a_raw_point_that_looks_like_der() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(derive_with_each_point_encoding, home.path(), ""), "done");
}

/// Checks that ECDH derives the same key from each encoding of the peer's point: raw or DER,
/// compressed or not. The point is chosen so that its raw form looks like a DER octet string, with
/// a second byte that equals the number of bytes after it.
fn derive_with_each_point_encoding() {
    let (library, session) = Library::begin();
    let mut random = random::from_seed(7, 0);
    let p384 = [0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22];
    for parameters in [&CURVE[..], &p384] {
        let is_named =
            |curve: &&curve::Curve| curve.object_identifier.as_bytes() == &parameters[2..];
        let curve = curve::CURVES.iter().find(is_named).unwrap();
        let mut theirs = || PrivateKey::generate_ec(curve, &mut random).unwrap().public.modulus;
        let point = std::iter::repeat_with(&mut theirs)
            .find(|point| usize::from(point[1]) == point.len() - 2)
            .unwrap();
        let public = [(CKA_EC_PARAMS, parameters)];
        let private = [(CKA_DERIVE, YES)];
        let ours = library.generate_pair(session, CKM_EC_KEY_PAIR_GEN, &public, &private).unwrap();
        let (x, y) = point[1..].split_at(point.len() / 2);
        let compressed = [&[2 + y[y.len() - 1] % 2], x].concat();
        let in_der = |point: &[u8]| [&[0x04, u8::try_from(point.len()).unwrap()], point].concat();
        let forms = [in_der(&point), in_der(&compressed), compressed, point];
        let keys = forms.map(|mut point| {
            let mut parameter = CK_ECDH1_DERIVE_PARAMS {
                // This value is `CKD_CLOUDHSM_X963_SHA256_KDF`.
                kdf: 0x8000_0006,
                ulSharedDataLen: 0,
                pSharedData: null_mut(),
                ulPublicDataLen: point.len().try_into().unwrap(),
                pPublicData: point.as_mut_ptr(),
            };
            derive_and_encrypt(library, session, CKM_ECDH1_DERIVE, &mut parameter, ours).unwrap()
        });
        assert!(keys.iter().all(|key| *key == keys[0]), "{}", curve.name);
    }
    println!("\nhost: done");
}

/// The mechanism parameters for CloudHSM's SP 800-108 counter KDF.
#[repr(C)]
struct Counter {
    function: CK_MECHANISM_TYPE,
    count: CK_ULONG,
    parts: *mut CK_ATTRIBUTE,
}

#[test]
fn counter_kdf_accepts_every_input_that_aws_documents() {
    for (behavior, cmac) in [("aws-5", CKR_OK), ("azure", CKR_MECHANISM_INVALID)] {
        let home = tempfile::tempdir().unwrap();
        assert_eq!(
            run(derive_in_counter_mode, home.path(), behavior),
            format!("{cmac:#x}"),
            "{behavior}"
        );
    }
}

fn derive_in_counter_mode() {
    let (library, session) = Library::begin();
    let value = [5; 32];
    let base = |key_type: CK_KEY_TYPE| {
        let (class, key_type) = (CKO_SECRET_KEY.to_ne_bytes(), key_type.to_ne_bytes());
        let named = [(CKA_CLASS, &class[..]), (CKA_KEY_TYPE, &key_type), (CKA_VALUE, &value)];
        library.create(session, &[&named[..], &[(CKA_DERIVE, YES)]].concat()).unwrap()
    };
    let (key, secret) = (base(CKK_AES), base(CKK_GENERIC_SECRET));
    let count = |function, base, parts: library::Template<'_>| {
        let mut parts = attributes(parts);
        let count = parts.len().try_into().unwrap();
        let mut parameter = Counter { function, count, parts: parts.as_mut_ptr() };
        derive_and_encrypt(library, session, 0x8000_0001, &mut parameter, base)
    };
    let bytes = |numbers: &[CK_ULONG]| -> Vec<u8> {
        numbers.iter().flat_map(|number| number.to_ne_bytes()).collect()
    };
    let (counter, length) = (&bytes(&[32])[..], &bytes(&[1, 32])[..]);
    // Older CloudHSM headers number the KDF inputs 4 (counter), 5 (label), 6 (context) and 7
    // (length). List them out of order, which must not affect the derived key.
    let older: library::Template<'_> = &[(4, counter), (7, length), (5, b"label"), (6, b"context")];
    let expected = count(CKM_SHA512_HMAC, key, older).unwrap();
    // The KDF depends only on the key's bytes, not on its type.
    assert_eq!(count(CKM_SHA512_HMAC, secret, older).as_ref(), Ok(&expected));
    let fixed: &[u8] = b"label\0context";
    let array: library::Template<'_> = &[(4, counter), (7, length), (8, fixed)];
    assert_eq!(count(CKM_SHA512_HMAC, key, array).as_ref(), Ok(&expected));
    // Pass the same KDF input again, using the PKCS#11 standard's constants and struct layouts.
    let (counter, length) = (&bytes(&[0, 32])[..], &bytes(&[1, 0, 32])[..]);
    let newer: library::Template<'_> = &[(1, counter), (4, fixed), (3, length)];
    assert_eq!(count(CKM_SHA512_HMAC, key, newer).as_ref(), Ok(&expected));
    for (counter, length) in [
        (&bytes(&[1, 32])[..], length),
        (counter, &bytes(&[1, 1, 32])[..]),
        (counter, &bytes(&[2, 0, 32])),
        (counter, &bytes(&[32])),
        (&bytes(&[0, 0, 32]), length),
    ] {
        let refused = count(CKM_SHA512_HMAC, key, &[(1, counter), (4, fixed), (3, length)]);
        assert_eq!(refused, Err(CKR_MECHANISM_PARAM_INVALID), "{counter:?} {length:?}");
    }
    let with_cmac = count(CKM_AES_CMAC, key, older).err().unwrap_or(CKR_OK);
    println!("\nhost: {with_cmac:#x}");
}

#[test]
fn aes_gcm_wrap_uses_the_supplied_iv_in_standard_mode() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(wrap_with_the_callers_iv, home.path(), "standard"), "done");
}

/// An IV in read-only memory, so that the test crashes if the library writes to it.
static READ_ONLY_IV: [u8; 16] = *b"a constant value";

fn wrap_with_the_callers_iv() {
    let (library, session) = Library::begin();
    let (class, key_type) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_AES.to_ne_bytes());
    let kind = [(CKA_CLASS, &class[..]), (CKA_KEY_TYPE, &key_type)];
    let uses = [CKA_WRAP, CKA_DECRYPT, CKA_EXTRACTABLE].map(|use_| (use_, YES));
    let value = [(CKA_VALUE, &[9; 32][..])];
    let key = library.create(session, &[&kind[..], &value, &uses].concat()).unwrap();
    for length in [12, 16] {
        let mut gcm = CK_GCM_PARAMS {
            pIv: READ_ONLY_IV.as_ptr().cast_mut(),
            ulIvLen: length,
            ulTagBits: 128,
            ..CK_GCM_PARAMS::default()
        };
        let wrapped = library.wrap(session, mechanism(CKM_AES_GCM, &mut gcm), key, key).unwrap();
        let bytes = library.decrypt(session, mechanism(CKM_AES_GCM, &mut gcm), key, &wrapped);
        assert_eq!(bytes.unwrap(), [9; 32], "{length}");
    }
    let mut gcm = CK_GCM_PARAMS {
        pIv: READ_ONLY_IV.as_ptr().cast_mut(),
        ulIvLen: 7,
        ulTagBits: 128,
        ..CK_GCM_PARAMS::default()
    };
    let mut how = mechanism(CKM_AES_GCM, &mut gcm);
    let mut room = 0;
    let place: *mut c_void = null_mut();
    let code = call!(library, C_WrapKey(session, &mut how, key, key, place.cast(), &mut room));
    assert_eq!(code, CKR_MECHANISM_PARAM_INVALID);
    println!("\nhost: done");
}

#[test]
fn vendor_aes_key_wrap_accepts_its_default_iv_and_no_other() {
    for behavior in ["aws-5", "aws-3"] {
        let home = tempfile::tempdir().unwrap();
        assert_eq!(run(wrap_with_the_default_iv, home.path(), behavior), "done", "{behavior}");
    }
}

fn wrap_with_the_default_iv() {
    let [no_pad, pkcs5_pad, zero_pad] = [0x8000_2109, 0x8000_210a, 0x8000_216f];
    let (library, session) = Library::begin();
    let (class, key_type) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_AES.to_ne_bytes());
    let kind = [(CKA_CLASS, &class[..]), (CKA_KEY_TYPE, &key_type)];
    let uses = [CKA_WRAP, CKA_UNWRAP, CKA_EXTRACTABLE].map(|use_| (use_, YES));
    let value = [(CKA_VALUE, &[9; 32][..])];
    let key = library.create(session, &[&kind[..], &value, &uses].concat()).unwrap();
    let wrap = |number, iv: &[u8]| {
        library.wrap(session, mechanism(number, &mut iv.to_vec()[..]), key, key)
    };
    for number in [no_pad, pkcs5_pad] {
        let wrapped = wrap(number, &[0xa6; 8]).unwrap();
        assert_eq!(wrap(number, &[]).as_ref(), Ok(&wrapped));
        library
            .unwrap(session, mechanism(number, &mut [0xa6_u8; 8]), key, &wrapped, &kind)
            .unwrap();
        for iv in [&[0; 8][..], &[0xa6; 4], &[0xa6; 16]] {
            assert_eq!(wrap(number, iv), Err(CKR_MECHANISM_PARAM_INVALID), "{iv:?}");
        }
    }
    assert_eq!(wrap(zero_pad, &[0xa6; 8]), Err(CKR_MECHANISM_PARAM_INVALID));
    println!("\nhost: done");
}
