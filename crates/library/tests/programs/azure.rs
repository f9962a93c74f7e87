//! Tests the differences between Azure's PKCS#11 library and AWS's.

use std::path::PathBuf;

use cryptoki_sys::*;

use crate::child::run;
use crate::library::{CURVE, Library, Template, call, mechanism};
use crate::plain_attributes::{AES, CERTIFICATE, NO, Token, YES, bare, non_fips_home};

crate::child::programs![
    wrap_with_cbc,
    encrypt_with_key_wrap,
    check_curves_and_key_sizes,
    check_fips_restrictions,
    copy_and_modify_certificates
];

const USES: Template<'_> =
    &[(CKA_ENCRYPT, YES), (CKA_DECRYPT, YES), (CKA_WRAP, YES), (CKA_UNWRAP, YES)];
const P_192: &[u8] = b"\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x01";
const P_224: &[u8] = b"\x06\x05\x2b\x81\x04\x00\x21";
const P_384: &[u8] = b"\x06\x05\x2b\x81\x04\x00\x22";
const P_521: &[u8] = b"\x06\x05\x2b\x81\x04\x00\x23";
const SECP256K1: &[u8] = b"\x06\x05\x2b\x81\x04\x00\x0a";
const ED25519: &[u8] = b"\x06\x03\x2b\x65\x70";

fn mechanism_flags(library: Library, mechanism: CK_MECHANISM_TYPE) -> CK_FLAGS {
    let mut info = CK_MECHANISM_INFO::default();
    assert_eq!(call!(library, C_GetMechanismInfo(1, mechanism, &mut info)), CKR_OK);
    info.flags
}

fn generate_ec_pair(
    token: &Token,
    curve: &[u8],
) -> Result<(CK_OBJECT_HANDLE, CK_OBJECT_HANDLE), CK_RV> {
    let public: Template<'_> = &[(CKA_EC_PARAMS, curve), (CKA_VERIFY, YES)];
    token.generate_pair(CKM_EC_KEY_PAIR_GEN, public, &[(CKA_SIGN, YES), (CKA_DERIVE, YES)])
}

fn generate_rsa_pair(
    token: &Token,
    bits: CK_ULONG,
) -> Result<(CK_OBJECT_HANDLE, CK_OBJECT_HANDLE), CK_RV> {
    let public: Template<'_> =
        &[(CKA_MODULUS_BITS, &bits.to_ne_bytes()), (CKA_PUBLIC_EXPONENT, &[1, 0, 1])];
    token.generate_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, public, &[])
}

fn derive_with_ecdh(token: &Token, curve: &[u8]) -> Result<(), CK_RV> {
    let (public, private) = generate_ec_pair(token, curve)?;
    let mut point = token.get(public, CKA_EC_POINT).unwrap();
    let mut parameter = CK_ECDH1_DERIVE_PARAMS {
        kdf: CKD_NULL,
        ulPublicDataLen: point.len().try_into().unwrap(),
        pPublicData: point.as_mut_ptr(),
        ..CK_ECDH1_DERIVE_PARAMS::default()
    };
    let length = CK_ULONG::to_ne_bytes(16);
    let template = [AES, &[(CKA_VALUE_LEN, &length)]].concat();
    let how = mechanism(CKM_ECDH1_DERIVE, &mut parameter);
    token.library.derive(token.session, how, private, &template).map(drop)
}

#[test]
fn aes_cbc_wraps_secret_and_private_keys() {
    assert_eq!(run(wrap_with_cbc, non_fips_home().path(), "azure"), "done");
}

fn wrap_with_cbc() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let wrapping_key = token.import_aes_key(USES).unwrap();
    let secret = token.create(&[AES, &[(CKA_VALUE, &[9; 32])]]).unwrap();
    let (public, private) = generate_ec_pair(&token, &CURVE).unwrap();
    let (class, ec) = (CKO_PRIVATE_KEY.to_ne_bytes(), CKK_EC.to_ne_bytes());
    let signing: Template<'_> = &[(CKA_CLASS, &class), (CKA_KEY_TYPE, &ec), (CKA_SIGN, YES)];
    for number in [CKM_AES_CBC, CKM_AES_CBC_PAD] {
        let mut iv = [5_u8; 16];
        let how = mechanism(number, &mut iv);
        let wrapped = library.wrap(session, how, wrapping_key, secret).unwrap();
        assert_eq!(library.encrypt(session, how, wrapping_key, &[9; 32]).as_ref(), Ok(&wrapped));
        let again = library.unwrap(session, how, wrapping_key, &wrapped, AES).unwrap();
        assert_eq!(token.get(again, CKA_CHECK_VALUE), token.get(secret, CKA_CHECK_VALUE));
        let cut = library.unwrap(session, how, wrapping_key, &wrapped[1..], AES);
        assert_eq!(cut, Err(CKR_WRAPPED_KEY_INVALID));

        let wrapped = library.wrap(session, how, wrapping_key, private).unwrap();
        let again = library.unwrap(session, how, wrapping_key, &wrapped, signing).unwrap();
        let signature = library.sign(session, again);
        assert_eq!(library.verify(session, bare(CKM_ECDSA), public, &[7; 32], &signature), CKR_OK);
        let without_iv = library.wrap(session, bare(number), wrapping_key, secret);
        assert_eq!(without_iv, Err(CKR_MECHANISM_PARAM_INVALID));
    }
}

#[test]
fn aes_key_wrap_encrypts_data() {
    assert_eq!(run(encrypt_with_key_wrap, non_fips_home().path(), "azure"), "done");
}

fn encrypt_with_key_wrap() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    // The test vector from RFC 3394, section 4.1.
    let value: Vec<u8> = (0..16).collect();
    let data: Vec<u8> = (0..16).map(|digit| digit * 0x11).collect();
    let expected = b"\x1f\xa6\x8b\x0a\x81\x12\xb4\x47\xae\xf3\x4b\xd8\xfb\x5a\x7b\x82\x9d\x3e\x86\x23\x71\xd2\xcf\xe5";
    let key = token.create(&[AES, USES, &[(CKA_VALUE, &value)]]).unwrap();
    let without_padding = bare(0x8000_2109);
    assert_eq!(library.encrypt(session, without_padding, key, &data), Ok(expected.to_vec()));
    assert_eq!(library.encrypt(session, without_padding, key, &[1; 20]), Err(CKR_DATA_LEN_RANGE));
    let same = token.create(&[AES, &[(CKA_VALUE, &data)]]).unwrap();
    for how in [CKM_AES_KEY_WRAP, CKM_AES_KEY_WRAP_PAD, 0x8000_2109, 0x8000_210a].map(bare) {
        let mut encrypted = library.encrypt(session, how, key, &data).unwrap();
        assert_eq!(library.wrap(session, how, key, same).as_ref(), Ok(&encrypted));
        assert_eq!(library.decrypt(session, how, key, &encrypted).as_ref(), Ok(&data));
        encrypted[0] ^= 1;
        assert_eq!(library.decrypt(session, how, key, &encrypted), Err(CKR_ENCRYPTED_DATA_INVALID));
    }
}

#[test]
fn curves_and_key_sizes_match_the_azure_guide() {
    assert_eq!(run(check_curves_and_key_sizes, non_fips_home().path(), "azure"), "done");
}

fn check_curves_and_key_sizes() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    for curve in [P_192, P_224, &CURVE, P_384, P_521, SECP256K1] {
        let (public, private) = generate_ec_pair(&token, curve).unwrap();
        let signature = library.sign_data(session, bare(CKM_ECDSA_SHA384), private, b"message");
        if [&CURVE, P_384].contains(&curve) {
            let (how, signature) = (bare(CKM_ECDSA_SHA384), signature.unwrap());
            assert_eq!(library.verify(session, how, public, b"message", &signature), CKR_OK);
        } else {
            let verify = call!(library, C_VerifyInit(session, &mut bare(CKM_ECDSA), public));
            assert_eq!((signature, verify), (Err(CKR_KEY_SIZE_RANGE), CKR_KEY_SIZE_RANGE));
        }
        assert_eq!(derive_with_ecdh(&token, curve), Ok(()), "{curve:x?}");
    }
    token.expect(generate_ec_pair(&token, ED25519).unwrap().0, &[(CKA_EC_PARAMS, ED25519)]);
    generate_rsa_pair(&token, 1024).unwrap();
    assert_eq!(generate_rsa_pair(&token, 768), Err(CKR_ATTRIBUTE_VALUE_INVALID));
    assert_eq!(call!(library, C_SeedRandom(session, [7; 8].as_mut_ptr(), 8)), CKR_OK);
}

#[test]
fn fips_mode_restrictions_match_the_azure_guide() {
    assert_eq!(run(check_fips_restrictions, tempfile::tempdir().unwrap().path(), "azure"), "done");
}

fn check_fips_restrictions() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let (key, mut iv) = (token.import_aes_key(USES).unwrap(), [5_u8; 16]);
    let how = mechanism(CKM_AES_CBC_PAD, &mut iv);
    assert_eq!(mechanism_flags(library, CKM_AES_CBC_PAD) & (CKF_WRAP | CKF_UNWRAP), CKF_UNWRAP);
    assert_eq!(library.wrap(session, how, key, key), Err(CKR_MECHANISM_INVALID));
    let wrapped = library.encrypt(session, how, key, &[9; 32]).unwrap();
    library.unwrap(session, how, key, &wrapped, AES).unwrap();
    assert_eq!(
        [derive_with_ecdh(&token, P_384), derive_with_ecdh(&token, P_521)],
        [Ok(()), Err(CKR_KEY_SIZE_RANGE)]
    );
    generate_ec_pair(&token, P_192).unwrap_err();
    generate_rsa_pair(&token, 1024).unwrap_err();
}

/// They can also be modified and copied.
#[test]
fn certificates_can_be_stored_when_a_storage_url_is_configured() {
    let home = non_fips_home();
    let content = "CERTSTORAGE_URL=https://example.invalid/certificates\n";
    std::fs::write(home.path().join("azcloudhsm_application.cfg"), content).unwrap();
    assert_eq!(run(copy_and_modify_certificates, home.path(), "azure"), "done");
}

fn copy_and_modify_certificates() {
    std::env::set_current_dir(PathBuf::from(std::env::var_os("HOME").unwrap())).unwrap();
    let token = Token::begin();
    let first: Template<'_> = &[(CKA_TOKEN, YES), (CKA_ID, &[7; 256]), (CKA_LABEL, b"first")];
    let certificate = token.create(&[CERTIFICATE, first]).unwrap();
    let copy = token.copy(certificate, &[]).unwrap();
    token.expect(copy, &[CERTIFICATE, first, &[(CKA_COPYABLE, YES)]].concat());
    assert_eq!(token.find(first), [certificate, copy]);
    assert_eq!(token.copy(certificate, &first[2..]), Err(CKR_ATTRIBUTE_READ_ONLY));

    let second: Template<'_> = &[(CKA_TOKEN, NO), (CKA_SUBJECT, b"other"), (CKA_VALUE, b"new")];
    assert_eq!(token.set(certificate, second), CKR_OK);
    token.expect(token.copy(certificate, &[]).unwrap(), second);
    assert_eq!(token.set(copy, &[(CKA_COPYABLE, NO)]), CKR_OK);
    assert_eq!(token.copy(copy, &[]), Err(CKR_ACTION_PROHIBITED));
    assert_eq!([certificate, copy].map(|object| token.destroy(object)), [CKR_OK; 2]);
    for forbidden in [CKA_PRIVATE, CKA_TRUSTED] {
        token.create(&[CERTIFICATE, &[(forbidden, YES)]]).unwrap_err();
    }
}
