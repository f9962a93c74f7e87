//! Standard PKCS#11 mode: key types and operations that CloudHSM lacks.

use std::ptr::null_mut;

use cryptoki_sys::*;

use crate::child::run;
use crate::library::{self, CURVE, Template, call};
use crate::plain_attributes::{NO, READABLE, Token, YES, bare, non_fips_home};

crate::child::programs![
    use_edwards_keys,
    generate_ed25519_as_ec_and_edwards,
    find_ed25519_keys_with_sdk_5,
    check_ed25519_is_unavailable,
    use_weak_rsa_keys,
    encrypt_in_parts,
    use_always_authenticate_key,
    change_security_officer_pin
];

const IDENTIFIER: Template<'_> = &[(CKA_EC_PARAMS, b"\x06\x03\x2b\x65\x70")];
const NAME: Template<'_> = &[(CKA_EC_PARAMS, b"\x13\x0cedwards25519")];
const EDWARDS: Template<'_> = &[(CKA_KEY_TYPE, &CKK_EC_EDWARDS.to_ne_bytes())];
const EC: Template<'_> = &[(CKA_KEY_TYPE, &CKK_EC.to_ne_bytes())];
const PUBLIC: Template<'_> = &[(CKA_CLASS, &CKO_PUBLIC_KEY.to_ne_bytes())];
const PRIVATE: Template<'_> = &[(CKA_CLASS, &CKO_PRIVATE_KEY.to_ne_bytes())];

/// The private key, the public key and the signature of the message "r": test 2 of RFC 8032,
/// section 7.1.
const VECTOR: [&str; 3] = [
    "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
    "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
    "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da\
     085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00",
];

fn parse_hex(digits: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    (0..digits.len()).step_by(2).map(byte).collect()
}

#[test]
fn ed25519_works_with_the_standard_key_type_and_mechanisms() {
    assert_eq!(run(use_edwards_keys, non_fips_home().path(), "standard"), "done");
}

fn use_edwards_keys() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let sign = |key| library.sign_data(session, bare(CKM_EDDSA), key, b"r").unwrap();
    let verify =
        |key, signature: &[u8]| library.verify(session, bare(CKM_EDDSA), key, b"r", signature);
    let [secret, point, signature] = VECTOR.map(parse_hex);
    let encoded = [&[0x04, 0x20], &point[..]].concat();
    let wrapping_key = token.import_aes_key(&[]).unwrap();
    let wrap = |key| library.wrap(session, bare(CKM_AES_KEY_WRAP_PAD), wrapping_key, key).unwrap();
    let unwrap = |wrapped: &[u8]| {
        let template = [PRIVATE, EDWARDS, READABLE].concat();
        library.unwrap(session, bare(CKM_AES_KEY_WRAP_PAD), wrapping_key, wrapped, &template)
    };
    for (curve, given) in [(IDENTIFIER, &point), (NAME, &encoded)] {
        let (public, private) =
            token.generate_pair(CKM_EC_EDWARDS_KEY_PAIR_GEN, curve, &[]).unwrap();
        assert_eq!(verify(public, &sign(private)), CKR_OK);
        let maker = CKM_EC_EDWARDS_KEY_PAIR_GEN.to_ne_bytes();
        token.expect(private, &[EDWARDS, curve, &[(CKA_KEY_GEN_MECHANISM, &maker)]].concat());

        let public = token.create(&[PUBLIC, EDWARDS, curve, &[(CKA_EC_POINT, given)]]).unwrap();
        token.expect(public, &[EDWARDS, curve, &[(CKA_EC_POINT, &encoded)]].concat());
        assert_eq!(verify(public, &signature), CKR_OK);
        let private = token.create(&[PRIVATE, EDWARDS, curve, READABLE, &[(CKA_VALUE, &secret)]]);
        let private = private.unwrap();
        for key in [private, unwrap(&wrap(private)).unwrap(), token.copy(private, &[]).unwrap()] {
            token.expect(
                key,
                &[EDWARDS, &[(CKA_VALUE, &secret), (CKA_EC_POINT, &encoded)]].concat(),
            );
            assert_eq!(sign(key), signature);
        }
    }

    let invalid = CKR_ATTRIBUTE_VALUE_INVALID;
    let short: Template<'_> = &[(CKA_VALUE, &secret[1..])];
    assert_eq!(token.create(&[PRIVATE, EDWARDS, IDENTIFIER, short]), Err(invalid));
    let p_256: Template<'_> = &[(CKA_EC_PARAMS, &CURVE)];
    assert_eq!(token.generate_pair(CKM_EC_EDWARDS_KEY_PAIR_GEN, p_256, &[]), Err(invalid));
    assert_eq!(token.generate_pair(CKM_EC_EDWARDS_KEY_PAIR_GEN, IDENTIFIER, EC), Err(invalid));
    assert_eq!(token.generate_ec_pair(EDWARDS), Err(invalid));
    assert_eq!(
        unwrap(&wrap(token.generate_ec_pair(READABLE).unwrap().1)),
        Err(CKR_WRAPPED_KEY_INVALID)
    );
}

#[test]
fn sdk_5_finds_ed25519_keys_only_if_their_key_type_is_ec() {
    let home = non_fips_home();
    assert_eq!(run(generate_ed25519_as_ec_and_edwards, home.path(), "standard"), "done");
    assert_eq!(run(find_ed25519_keys_with_sdk_5, home.path(), "aws-5"), "done");
}

fn generate_ed25519_as_ec_and_edwards() {
    let token = Token::begin();
    for (maker, curve, key_type, length) in [
        (CKM_EC_KEY_PAIR_GEN, IDENTIFIER, EC, 44),
        (CKM_EC_EDWARDS_KEY_PAIR_GEN, NAME, EDWARDS, 34),
    ] {
        token.generate_pair(maker, &[curve, &[(CKA_TOKEN, YES)]].concat(), &[]).unwrap();
        let [public] = token.find(&[PUBLIC, key_type].concat())[..] else { panic!("not one") };
        assert_eq!(token.get(public, CKA_EC_POINT).unwrap().len(), length);
    }
    assert_eq!([EC, EDWARDS].map(|key_type| token.find(key_type).len()), [2, 2]);
}

fn find_ed25519_keys_with_sdk_5() {
    let token = Token::begin();
    assert_eq!([EC, EDWARDS].map(|key_type| token.find(key_type).len()), [2, 0]);
    for key in token.find(EC) {
        token.expect(key, &[EC, IDENTIFIER].concat());
        assert_eq!(token.get(key, CKA_EC_POINT).unwrap().len(), 44);
    }
    let made = token.generate_pair(CKM_EC_EDWARDS_KEY_PAIR_GEN, IDENTIFIER, &[]);
    assert_eq!(made, Err(CKR_MECHANISM_INVALID));
}

#[test]
fn ed25519_is_unavailable_in_fips_mode() {
    assert_eq!(
        run(check_ed25519_is_unavailable, tempfile::tempdir().unwrap().path(), "standard"),
        "done"
    );
}

fn check_ed25519_is_unavailable() {
    let token = Token::begin();
    let (slot, mut list, mut count) = (token.library.slots()[0], [0; 99], 99);
    let code = call!(token.library, C_GetMechanismList(slot, list.as_mut_ptr(), &mut count));
    assert!(code == CKR_OK && list.contains(&CKM_ECDSA));
    for mechanism in [CKM_EDDSA, CKM_EC_EDWARDS_KEY_PAIR_GEN, 0x8000_0000 | CKM_EDDSA] {
        assert!(!list.contains(&mechanism), "{mechanism:#x}");
    }
    let made = token.generate_pair(CKM_EC_EDWARDS_KEY_PAIR_GEN, IDENTIFIER, &[]).map(drop);
    let imported = token.create(&[PRIVATE, EDWARDS, NAME, &[(CKA_VALUE, &[1; 32])]]).map(drop);
    assert_eq!([made, imported], [Err(CKR_ATTRIBUTE_VALUE_INVALID); 2]);
}

#[test]
fn weak_rsa_keys_can_sign_outside_fips_mode() {
    assert_eq!(run(use_weak_rsa_keys, non_fips_home().path(), "standard"), "done");
}

fn use_weak_rsa_keys() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let pair = |bits: CK_ULONG, exponent: &[u8]| {
        let public = [(CKA_MODULUS_BITS, &bits.to_ne_bytes()[..]), (CKA_PUBLIC_EXPONENT, exponent)];
        token.generate_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, &public, &[])
    };
    for (bits, exponent) in [(512, &[1, 0, 1][..]), (2048, &[3])] {
        let (public, private) = pair(bits, exponent).unwrap();
        token.expect(
            public,
            &[(CKA_MODULUS_BITS, &bits.to_ne_bytes()), (CKA_PUBLIC_EXPONENT, exponent)],
        );
        for how in [CKM_SHA256_RSA_PKCS, CKM_RSA_X_509].map(bare) {
            let signature = library.sign_data(session, how, private, b"data").unwrap();
            let verify = |data| library.verify(session, how, public, data, &signature);
            assert_eq!([b"data", b"more"].map(|it| verify(it)), [CKR_OK, CKR_SIGNATURE_INVALID]);
        }
        let encrypted = library.encrypt(session, bare(CKM_RSA_PKCS), public, b"data");
        assert_eq!(encrypted.is_ok(), bits >= 1024);
    }
    for (bits, exponent) in [(256, 3), (512, 1), (512, 4)] {
        assert_eq!(pair(bits, &[exponent]), Err(CKR_ATTRIBUTE_VALUE_INVALID));
    }
}

#[test]
fn multipart_aes_gcm_releases_plaintext_only_after_checking_the_tag() {
    assert_eq!(run(encrypt_in_parts, non_fips_home().path(), "standard"), "done");
}

fn encrypt_in_parts() {
    let token = Token::begin();
    let (library, session, key) =
        (token.library, token.session, token.import_aes_key(&[]).unwrap());
    // Returns the output of each 7-byte update and of the final call. Like some applications, this
    // passes NULL for an empty buffer.
    let in_parts = |mut how: CK_MECHANISM, data: &[u8], is_encrypting| {
        let all = library.functions;
        let (begin, update, end) = match is_encrypting {
            true => (all.C_EncryptInit, all.C_EncryptUpdate, all.C_EncryptFinal),
            false => (all.C_DecryptInit, all.C_DecryptUpdate, all.C_DecryptFinal),
        };
        // SAFETY: `how` outlives the call.
        assert_eq!(unsafe { begin.unwrap()(session, &mut how, key) }, CKR_OK);
        let output = |part: Option<&[u8]>| {
            // SAFETY: the input `part` is valid for `length` bytes. The output buffer `place` is
            // either null or valid for its stated capacity, `*room`.
            let call = |place, room: &mut CK_ULONG| unsafe {
                match part.map(|part| (part.as_ptr().cast_mut(), part.len() as CK_ULONG)) {
                    Some((part, length)) => update.unwrap()(session, part, length, place, room),
                    None => end.unwrap()(session, place, room),
                }
            };
            let (mut buffer, mut room) = ([0; 200], 0);
            library::checked(call(null_mut(), &mut room))?;
            library::checked(call(
                if room == 0 { null_mut() } else { buffer.as_mut_ptr() },
                &mut room,
            ))?;
            Ok(buffer[..room.try_into().unwrap()].to_vec())
        };
        data.chunks(7).map(Some).chain([None]).map(output).collect::<Result<Vec<_>, CK_RV>>()
    };
    let data: Vec<u8> = (0..100).collect();
    for (length, tag) in [(12, 16), (16, 12)] {
        let (mut vector, mut additional) = ([5; 16], [6; 3]);
        let mut parameter = CK_GCM_PARAMS {
            pIv: vector.as_mut_ptr(),
            ulIvLen: length,
            pAAD: additional.as_mut_ptr(),
            ulAADLen: 3,
            ulTagBits: 8 * tag,
            ..CK_GCM_PARAMS::default()
        };
        let how = library::mechanism(CKM_AES_GCM, &mut parameter);
        let mut whole = library.encrypt(session, how, key, &data).unwrap();
        let encrypted = in_parts(how, &data, true).unwrap();
        assert_eq!((encrypted[0].len(), encrypted.concat()), (7, whole.clone()));
        let mut decrypted = in_parts(how, &whole, false).unwrap();
        assert_eq!((decrypted.pop(), decrypted.concat()), (Some(data.clone()), Vec::new()));
        whole[3] ^= 1;
        assert_eq!(in_parts(how, &whole, false), Err(CKR_ENCRYPTED_DATA_INVALID));
    }
}

fn log_in(token: &Token, user: CK_USER_TYPE, pin: &[u8]) -> CK_RV {
    let (pin, length) = (pin.as_ptr().cast_mut(), pin.len().try_into().unwrap());
    call!(token.library, C_Login(token.session, user, pin, length))
}

#[test]
fn cka_always_authenticate_requires_the_pin_for_each_operation() {
    assert_eq!(run(use_always_authenticate_key, non_fips_home().path(), "standard"), "done");
}

fn use_always_authenticate_key() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let always: Template<'_> = &[(CKA_ALWAYS_AUTHENTICATE, YES)];
    assert_eq!(
        token.generate_ec_pair(&[always, &[(CKA_PRIVATE, NO)]].concat()),
        Err(CKR_TEMPLATE_INCONSISTENT)
    );
    let (public, private) = token.generate_rsa_pair(1024, always);
    let again = |pin: &[u8]| log_in(&token, CKU_CONTEXT_SPECIFIC, pin);
    assert_eq!(again(library::PIN), CKR_OPERATION_NOT_INITIALIZED);
    let encrypted = library.encrypt(session, bare(CKM_RSA_PKCS), public, b"data").unwrap();
    let all = library.functions;
    for (begin, run, data) in
        [(all.C_SignInit, all.C_Sign, &b"data"[..]), (all.C_DecryptInit, all.C_Decrypt, &encrypted)]
    {
        let use_with = |pin: Option<&[u8]>| {
            let (place, length) = (data.as_ptr().cast_mut(), data.len().try_into().unwrap());
            // SAFETY: all pointer arguments stay valid for the duration of the calls.
            unsafe {
                assert_eq!(begin.unwrap()(session, &mut bare(CKM_RSA_PKCS), private), CKR_OK);
                let login = pin.map(again);
                (login, run.unwrap()(session, place, length, [0; 128].as_mut_ptr(), &mut 128))
            }
        };
        assert_eq!(use_with(Some(library::PIN)), (Some(CKR_OK), CKR_OK));
        assert_eq!(use_with(None), (None, CKR_USER_NOT_LOGGED_IN));
        for wrong in [&b"example_user:other_pwd"[..], b"alice:example_pwd"] {
            assert_eq!(use_with(Some(wrong)), (Some(CKR_PIN_INCORRECT), CKR_USER_NOT_LOGGED_IN));
        }
    }
}

#[test]
fn security_officer_can_change_own_pin() {
    assert_eq!(run(change_security_officer_pin, non_fips_home().path(), "standard"), "done");
}

fn change_security_officer_pin() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let (old, new) = (b"admin:admin_pwd", b"admin:other_pwd");
    assert_eq!(call!(library, C_Logout(session)), CKR_OK);
    assert_eq!(call!(library, C_Login(session, CKU_SO, null_mut(), 0)), CKR_ARGUMENTS_BAD);
    assert_eq!(log_in(&token, CKU_SO, old), CKR_OK);
    let [from, to] = [old, new].map(|pin| pin.as_ptr().cast_mut());
    assert_eq!(call!(library, C_SetPIN(session, from, 15, to, 15)), CKR_OK);
    assert_eq!(call!(library, C_Logout(session)), CKR_OK);
    assert_eq!([old, new].map(|pin| log_in(&token, CKU_SO, pin)), [CKR_PIN_INCORRECT, CKR_OK]);
}
