//! Tests attribute validation with `KMU_PKCS11=standard`. For example, `CKA_VALUE_LEN` must match
//! the key material, and only the security officer can set `CKA_TRUSTED`.

use cryptoki_sys::*;
use kmu_hsm::crypto::asymmetric::PublicKey;
use kmu_hsm::crypto::curve;

use crate::child::run;
use crate::library::{self, Template, mechanism};
use crate::plain_attributes::{
    AES, CERTIFICATE, NO, P_256, READABLE, Token, YES, bare, non_fips_home,
};

crate::child::programs![check_value_len, check_public_key_info, set_trusted_in_each_role];

const SECRET: (CK_ATTRIBUTE_TYPE, &[u8]) = (CKA_CLASS, &CKO_SECRET_KEY.to_ne_bytes());
const GENERIC: Template<'_> = &[SECRET, (CKA_KEY_TYPE, &CKK_GENERIC_SECRET.to_ne_bytes())];
const INCONSISTENT: CK_RV = CKR_TEMPLATE_INCONSISTENT;

#[test]
fn cka_value_len_must_be_consistent_with_the_key_material() {
    assert_eq!(run(check_value_len, non_fips_home().path(), "standard"), "done");
}

fn check_value_len() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let import = |length: CK_ULONG| token.import_aes_key(&[(CKA_VALUE_LEN, &length.to_ne_bytes())]);
    let wrapping_key = import(16).unwrap();
    assert_eq!([0, 15, 32, 1 << 32 | 16].map(import), [Err(INCONSISTENT); 4]);

    let wrap = |how, value: &[u8]| {
        let key = token.create(&[GENERIC, READABLE, &[(CKA_VALUE, value)]]).unwrap();
        library.wrap(session, bare(how), wrapping_key, key).unwrap()
    };
    let unwrap = |how, wrapped: &[u8], kind: Template<'_>, length: CK_ULONG| {
        let length = length.to_ne_bytes();
        let template = [kind, READABLE, &[(CKA_VALUE_LEN, &length)]].concat();
        let key = library.unwrap(session, bare(how), wrapping_key, wrapped, &template)?;
        token.get(key, CKA_VALUE)
    };
    let padded = [&[9; 20][..], &[0; 4]].concat();
    let wrapped = wrap(CKM_AES_KEY_WRAP, &[9; 20]);
    assert_eq!(wrapped, wrap(CKM_AES_KEY_WRAP, &padded));
    assert_eq!(unwrap(CKM_AES_KEY_WRAP, &wrapped, GENERIC, 20), Ok(vec![9; 20]));
    assert_eq!(unwrap(CKM_AES_KEY_WRAP, &wrapped, GENERIC, 24), Ok(padded.clone()));
    // `CKM_AES_KEY_WRAP_PAD` encodes the key's length, so the trailing zeros are part of the key.
    let exact = wrap(CKM_AES_KEY_WRAP_PAD, &padded);
    let before = token.find(&[]);
    for (how, wrapped, kind, length) in [
        (CKM_AES_KEY_WRAP, &wrapped, GENERIC, 19),
        (CKM_AES_KEY_WRAP, &wrapped, GENERIC, 25),
        (CKM_AES_KEY_WRAP, &wrapped, AES, 16),
        (CKM_AES_KEY_WRAP_PAD, &exact, GENERIC, 20),
    ] {
        assert_eq!(unwrap(how, wrapped, kind, length), Err(CKR_WRAPPED_KEY_LEN_RANGE), "{length}");
    }
    assert_eq!(token.find(&[]), before);

    let (public, private) = token.generate_ec_pair(&[(CKA_DERIVE, YES)]).unwrap();
    let mut point = token.get(public, CKA_EC_POINT).unwrap();
    let mut ecdh = CK_ECDH1_DERIVE_PARAMS {
        kdf: CKD_NULL,
        ulPublicDataLen: point.len().try_into().unwrap(),
        pPublicData: point.as_mut_ptr(),
        ..CK_ECDH1_DERIVE_PARAMS::default()
    };
    let mut derive = |key_type: CK_KEY_TYPE, length: CK_ULONG| {
        let (key_type, length) = (key_type.to_ne_bytes(), length.to_ne_bytes());
        let template = [&[SECRET, (CKA_KEY_TYPE, &key_type), (CKA_VALUE_LEN, &length)], READABLE];
        let how = mechanism(CKM_ECDH1_DERIVE, &mut ecdh);
        let key = library.derive(session, how, private, &template.concat())?;
        token.get(key, CKA_VALUE).map(|value| value.len())
    };
    assert_eq!([derive(CKK_GENERIC_SECRET, 20), derive(CKK_DES3, 24)], [Ok(20), Ok(24)]);
    assert_eq!(derive(CKK_DES3, 16), Err(INCONSISTENT));
    derive(CKK_GENERIC_SECRET, 33).unwrap_err();
}

#[test]
fn public_key_info_must_match_the_key() {
    assert_eq!(run(check_public_key_info, non_fips_home().path(), "standard"), "done");
}

fn check_public_key_info() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let pair = || {
        let (public, private) = token.generate_ec_pair(READABLE).unwrap();
        let point = token.get(public, CKA_EC_POINT).unwrap();
        (PublicKey::from_point(curve::by_id(2).unwrap(), &point[2..]).unwrap().der, private)
    };
    let ((own, private), (foreign, _)) = (pair(), pair());
    let (class, ec) = (CKO_PRIVATE_KEY.to_ne_bytes(), CKK_EC.to_ne_bytes());
    let kind: Template<'_> = &[(CKA_CLASS, &class), (CKA_KEY_TYPE, &ec)];
    let value = token.get(private, CKA_VALUE).unwrap();
    let (how, wrapping_key) = (bare(CKM_AES_KEY_WRAP), token.import_aes_key(&[]).unwrap());
    let wrapped = library.wrap(session, how, wrapping_key, private).unwrap();
    for (info, expected) in [
        (&own[..], Ok(own.clone())),
        (&foreign, Err(INCONSISTENT)),
        (b"no key", Err(CKR_ATTRIBUTE_VALUE_INVALID)),
    ] {
        let info: Template<'_> = &[(CKA_PUBLIC_KEY_INFO, info)];
        for key in [
            token.copy(private, info),
            token.create(&[kind, P_256, &[(CKA_VALUE, &value)], info]),
            library.unwrap(session, how, wrapping_key, &wrapped, &[kind, info].concat()),
            library::checked(token.set(private, info)).map(|()| private),
        ] {
            assert_eq!(key.and_then(|key| token.get(key, CKA_PUBLIC_KEY_INFO)), expected);
        }
    }
    assert_eq!(token.generate_ec_pair(&[(CKA_PUBLIC_KEY_INFO, &own)]), Err(INCONSISTENT));
    token.generate_ec_pair(&[(CKA_PUBLIC_KEY_INFO, &[])]).unwrap();
}

#[test]
fn only_the_security_officer_can_set_cka_trusted() {
    assert_eq!(run(set_trusted_in_each_role, non_fips_home().path(), "standard"), "done");
}

fn set_trusted_in_each_role() {
    const TRUSTED: Template<'_> = &[(CKA_TRUSTED, YES)];
    const UNTRUSTED: Template<'_> = &[(CKA_TRUSTED, NO)];
    const STORED: Template<'_> = &[(CKA_TOKEN, YES)];
    let token = Token::begin();
    let certificate = token.create(&[CERTIFICATE, STORED]).unwrap();
    let (key, _) =
        token.generate_pair(CKM_EC_KEY_PAIR_GEN, &[P_256, STORED].concat(), &[]).unwrap();
    let expect_refusals = || {
        assert_eq!(token.create(&[CERTIFICATE, TRUSTED]), Err(CKR_ATTRIBUTE_READ_ONLY));
        assert_eq!(token.copy(certificate, TRUSTED), Err(CKR_ATTRIBUTE_READ_ONLY));
        for object in [certificate, key] {
            assert_ne!(token.set(object, TRUSTED), CKR_OK);
            token.expect(object, UNTRUSTED);
        }
    };
    expect_refusals();
    token.log_out();
    expect_refusals();

    token.log_in(CKU_SO, "admin:admin_pwd");
    token.expect(token.create(&[CERTIFICATE, TRUSTED]).unwrap(), TRUSTED);
    assert_eq!([certificate, key].map(|object| token.set(object, TRUSTED)), [CKR_OK; 2]);
    token.log_out();
    token.expect(key, TRUSTED);

    token.log_in(CKU_USER, "example_user:example_pwd");
    for object in [certificate, key] {
        assert_eq!(token.set(object, UNTRUSTED), CKR_ATTRIBUTE_READ_ONLY);
        token.expect(object, TRUSTED);
        token.expect(token.copy(object, UNTRUSTED).unwrap(), UNTRUSTED);
    }
    let forged = token.copy(certificate, &[(CKA_VALUE, b"another")]);
    assert_eq!(forged, Err(CKR_ATTRIBUTE_READ_ONLY));
}
