//! Compares return codes, mechanism lists and key visibility across the four emulated libraries:
//! Client SDK 5, Client SDK 3, Azure and standard PKCS#11.

use std::ptr::null_mut;

use crate::child::run;
use crate::library::{self, CURVE, Library, Template, attributes, call};
use cryptoki_sys::*;
use kmu_cluster_setup::Options;
use kmu_hsm::crypto::curve;
use kmu_hsm::crypto::ml_dsa::PARAMETER_SETS;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::names::Label;
use kmu_hsm::user::LoginType;
use kmu_hsm::{KeyTemplate, PairKind};

crate::child::programs![
    print_return_codes,
    create_user_as_security_officer,
    list_mechanisms,
    read_parameter_sets,
    generate_keys_of_many_types,
    check_unsupported_keys_are_hidden
];

const YES: &[u8] = &[CK_TRUE];
const NO: &[u8] = &[CK_FALSE];
const P_256: (CK_ATTRIBUTE_TYPE, &[u8]) = (CKA_EC_PARAMS, &CURVE);

/// A test case: its name, the request to make, and the expected return code for each `KMU_PKCS11`
/// value in `BEHAVIORS`.
type Case = (&'static str, fn(Library, CK_SESSION_HANDLE) -> CK_RV, [CK_RV; 4]);

const BEHAVIORS: [&str; 4] = ["aws-5", "aws-3", "azure", "standard"];

const OK: CK_RV = CKR_OK;
const VALUE: CK_RV = CKR_ATTRIBUTE_VALUE_INVALID;
const TYPE: CK_RV = CKR_ATTRIBUTE_TYPE_INVALID;
const MISSING: CK_RV = CKR_FUNCTION_NOT_SUPPORTED;
const PARAMETER: CK_RV = CKR_MECHANISM_PARAM_INVALID;
const MECHANISM: CK_RV = CKR_MECHANISM_INVALID;

const CASES: [Case; 35] = [
    ("a public key that isn't private", generate_non_private_public_key, [VALUE, VALUE, VALUE, OK]),
    ("an attribute twice", generate_with_duplicate_attribute, {
        const REFUSED: CK_RV = CKR_TEMPLATE_INCONSISTENT;
        [REFUSED, REFUSED, REFUSED, OK]
    }),
    (
        "a generic secret that can't encrypt",
        generate_secret_with_encrypt_false,
        [OK, CKR_ARGUMENTS_BAD, OK, OK],
    ),
    (
        "a generic secret that encrypts",
        generate_secret_with_encrypt_true,
        [TYPE, CKR_ARGUMENTS_BAD, TYPE, OK],
    ),
    (
        "a generic secret that can't wrap, made in three ways",
        create_secrets_with_wrap_false,
        [OK; 4],
    ),
    ("a public key that can leave the HSM", generate_extractable_public_key, [OK; 4]),
    (
        "a public key that can't leave the HSM",
        generate_unextractable_public_key,
        [TYPE, VALUE, TYPE, TYPE],
    ),
    ("a public key that is secret", generate_sensitive_public_key, [TYPE, VALUE, TYPE, TYPE]),
    ("a private key that can't verify", generate_private_key_with_verify_false, [OK; 4]),
    (
        "an unknown key type and mechanism",
        generate_unknown_key_type,
        [VALUE, VALUE, VALUE, MECHANISM],
    ),
    ("an unknown mechanism", generate_with_unknown_mechanism, [MECHANISM; 4]),
    ("a label with a NUL", generate_with_nul_in_label, [VALUE; 4]),
    ("the point of a private key", read_ec_point_of_private_key, [OK; 4]),
    ("no curve", generate_without_curve, [CKR_TEMPLATE_INCOMPLETE; 4]),
    ("an unknown curve", generate_with_unknown_curve, [VALUE; 4]),
    ("a pair that CloudHSM calls local", generate_with_local_true, [CKR_ATTRIBUTE_READ_ONLY; 4]),
    ("allowed mechanisms", sign_with_allowed_mechanisms, [TYPE, VALUE, TYPE, OK]),
    ("RSA with 1024 bits", generate_short_rsa_pair, [VALUE; 4]),
    ("an AES key of 8 bytes", generate_short_aes_key, [VALUE; 4]),
    ("two keys with one id", generate_with_duplicate_id, [OK, VALUE, VALUE, OK]),
    ("the signature of a new key", sign_with_default_attributes, {
        const REFUSED: CK_RV = CKR_KEY_FUNCTION_NOT_PERMITTED;
        [REFUSED, REFUSED, REFUSED, OK]
    }),
    ("ECDSA with SHA-1 in FIPS mode", sign_with_ecdsa_sha1, {
        [CKR_FUNCTION_FAILED, OK, CKR_FUNCTION_FAILED, CKR_FUNCTION_FAILED]
    }),
    ("a salt of 4 GiB", init_pss_with_long_salt, [PARAMETER; 4]),
    ("a block above the modulus", sign_block_above_modulus, {
        [CKR_DATA_INVALID, CKR_DATA_INVALID, CKR_MECHANISM_INVALID, CKR_DATA_INVALID]
    }),
    ("a new signature after a failed one", sign_after_failure, [OK; 4]),
    (
        "a session key in a read-only session",
        generate_in_read_only_session,
        [CKR_SESSION_READ_ONLY, OK, OK, OK],
    ),
    ("a copy", copy_key, [MISSING, MISSING, MISSING, OK]),
    ("another label", change_label, [MISSING, MISSING, OK, OK]),
    (
        "an own vector for AES-GCM",
        encrypt_with_supplied_gcm_iv,
        [PARAMETER, PARAMETER, PARAMETER, OK],
    ),
    ("17,000 bytes at once", encrypt_long_data, {
        const TOO_LONG: CK_RV = CKR_DATA_LEN_RANGE;
        [TOO_LONG, TOO_LONG, TOO_LONG, OK]
    }),
    ("the standard's key wrap", wrap_with_standard_mechanism, [CKR_MECHANISM_INVALID, OK, OK, OK]),
    ("a certificate", create_certificate, {
        const REFUSED: CK_RV = CKR_FUNCTION_FAILED;
        [REFUSED, REFUSED, REFUSED, OK]
    }),
    ("an object that is no key", create_data_objects, {
        const REFUSED: CK_RV = CKR_TEMPLATE_INCOMPLETE;
        [REFUSED, REFUSED, REFUSED, OK]
    }),
    ("a key in a digest", digest_key, [MISSING, MISSING, MISSING, OK]),
    ("a second login", log_in_again, [CKR_USER_ALREADY_LOGGED_IN; 4]),
];

#[test]
fn edge_cases_return_the_same_codes_as_the_library_being_emulated() {
    for (at, behavior) in BEHAVIORS.into_iter().enumerate() {
        let home = tempfile::tempdir().unwrap();
        let answers = run(print_return_codes, home.path(), behavior);
        let expected: Vec<_> =
            CASES.iter().map(|case| format!("{}: {:#x}", case.0, case.2[at])).collect();
        assert_eq!(answers.lines().collect::<Vec<_>>(), expected, "{behavior}");
    }
}

/// Runs each case in `CASES` against the PKCS#11 library, and prints the case's name and return
/// code.
fn print_return_codes() {
    let (library, session) = Library::begin();
    println!();
    for (name, request, ..) in CASES {
        println!("host: {name}: {:#x}", request(library, session));
    }
}

fn generate_ec_pair(library: Library, session: CK_SESSION_HANDLE, public: Template<'_>) -> CK_RV {
    library.generate_pair(session, CKM_EC_KEY_PAIR_GEN, public, &[]).err().unwrap_or(CKR_OK)
}

fn generate_non_private_public_key(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_ec_pair(library, session, &[P_256, (CKA_PRIVATE, NO)])
}

/// Generates a generic secret with `attribute`, and returns the return code.
fn generate_generic_secret(
    library: Library,
    session: CK_SESSION_HANDLE,
    attribute: (CK_ATTRIBUTE_TYPE, &[u8]),
) -> CK_RV {
    let mut how = library::mechanism(CKM_GENERIC_SECRET_KEY_GEN, &mut [0_u8; 0]);
    let length = CK_ULONG::to_ne_bytes(32);
    let mut template = attributes(&[(CKA_VALUE_LEN, &length), attribute]);
    let mut key = 0;
    call!(library, C_GenerateKey(session, &mut how, template.as_mut_ptr(), 2, &mut key))
}

fn generate_secret_with_encrypt_false(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_generic_secret(library, session, (CKA_ENCRYPT, NO))
}

fn generate_secret_with_encrypt_true(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_generic_secret(library, session, (CKA_ENCRYPT, YES))
}

fn create_secrets_with_wrap_false(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    assert_eq!(generate_generic_secret(library, session, (CKA_WRAP, NO)), CKR_OK);
    let (class, kind) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_GENERIC_SECRET.to_ne_bytes());
    let secret_key: Template<'_> =
        &[(CKA_CLASS, &class), (CKA_KEY_TYPE, &kind), (CKA_WRAP, NO), (CKA_TRUSTED, NO)];
    let imported = [secret_key, &[(CKA_VALUE, &[7; 32]), (CKA_EXTRACTABLE, YES)]].concat();
    let key = library.create(session, &imported).unwrap();
    let wrapping_key =
        generate_aes_key(library, session, &[(CKA_WRAP, YES), (CKA_UNWRAP, YES)]).unwrap();
    // CloudHSM's vendor-defined mechanism for RFC 3394.
    let how = library::mechanism(0x8000_2109, &mut [0_u8; 0]);
    let wrapped = library.wrap(session, how, wrapping_key, key).unwrap();
    library.unwrap(session, how, wrapping_key, &wrapped, secret_key).err().unwrap_or(OK)
}

fn generate_extractable_public_key(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_ec_pair(library, session, &[P_256, (CKA_EXTRACTABLE, YES)])
}

fn generate_unextractable_public_key(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_ec_pair(library, session, &[P_256, (CKA_EXTRACTABLE, NO)])
}

fn generate_sensitive_public_key(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    assert_eq!(generate_ec_pair(library, session, &[P_256, (CKA_SENSITIVE, NO)]), CKR_OK);
    generate_ec_pair(library, session, &[P_256, (CKA_SENSITIVE, YES)])
}

fn generate_private_key_with_verify_false(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let private: Template<'_> = &[(CKA_VERIFY, NO), (CKA_ENCRYPT, NO), (CKA_TRUSTED, NO)];
    let made = library.generate_pair(session, CKM_EC_KEY_PAIR_GEN, &[P_256], private);
    made.err().unwrap_or(OK)
}

/// Tries to generate a key of `key_type` with `mechanism`. Returns the status of `C_GenerateKey`.
fn generate_key_of_type(
    library: Library,
    session: CK_SESSION_HANDLE,
    key_type: CK_KEY_TYPE,
    mechanism: CK_MECHANISM_TYPE,
) -> CK_RV {
    let mut how = library::mechanism(mechanism, &mut [0_u8; 0]);
    let (key_type, length) = (key_type.to_ne_bytes(), CK_ULONG::to_ne_bytes(32));
    let mut template = attributes(&[(CKA_KEY_TYPE, &key_type), (CKA_VALUE_LEN, &length)]);
    let mut key = 0;
    call!(library, C_GenerateKey(session, &mut how, template.as_mut_ptr(), 2, &mut key))
}

fn generate_unknown_key_type(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_key_of_type(library, session, CKK_TWOFISH, CKM_TWOFISH_KEY_GEN)
}

fn generate_with_unknown_mechanism(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_key_of_type(library, session, CKK_AES, CKM_TWOFISH_KEY_GEN)
}

fn generate_with_nul_in_label(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_aes_key(library, session, &[(CKA_LABEL, b"label\0")]).err().unwrap_or(OK)
}

fn read_ec_point_of_private_key(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let pair = library.generate_both(session, CKM_EC_KEY_PAIR_GEN, &[P_256], &[]).unwrap();
    let [(_, public), (code, private)] = [pair.0, pair.1].map(|key| {
        let mut point = [0_u8; 67];
        let (place, length) = (point.as_mut_ptr().cast(), 67);
        let mut asked = CK_ATTRIBUTE { type_: CKA_EC_POINT, pValue: place, ulValueLen: length };
        (call!(library, C_GetAttributeValue(session, key, &mut asked, 1)), point)
    });
    assert_eq!(public, private);
    code
}

fn generate_with_duplicate_attribute(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_ec_pair(library, session, &[P_256, (CKA_VERIFY, YES), (CKA_VERIFY, YES)])
}

fn generate_without_curve(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_ec_pair(library, session, &[(CKA_VERIFY, YES)])
}

fn generate_with_unknown_curve(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_ec_pair(library, session, &[(CKA_EC_PARAMS, &CURVE[..9])])
}

fn generate_with_local_true(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_ec_pair(library, session, &[P_256, (CKA_LOCAL, YES)])
}

fn sign_with_allowed_mechanisms(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    // An array of three mechanisms is the same size as a `CK_ATTRIBUTE`, but must not be parsed as
    // a nested template.
    let allowed = [CKM_ECDSA, CKM_ECDSA_SHA256, CKM_ECDSA_SHA384];
    let allowed: Vec<u8> = allowed.iter().flat_map(|number| number.to_ne_bytes()).collect();
    let template: Template<'_> = &[(CKA_ALLOWED_MECHANISMS, &allowed), (CKA_SIGN, YES)];
    match library.generate_pair(session, CKM_EC_KEY_PAIR_GEN, &[P_256], template) {
        Ok(key) => {
            let other = try_sign(library, session, CKM_ECDSA_SHA512, key);
            assert_eq!(other, CKR_MECHANISM_INVALID);
            try_sign(library, session, CKM_ECDSA_SHA256, key)
        }
        Err(code) => code,
    }
}

fn generate_short_rsa_pair(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let bits = CK_ULONG::to_ne_bytes(1024);
    let public: Template<'_> = &[(CKA_MODULUS_BITS, &bits), (CKA_PUBLIC_EXPONENT, &[1, 0, 1])];
    let made = library.generate_pair(session, CKM_RSA_PKCS_KEY_PAIR_GEN, public, &[]);
    made.err().unwrap_or(CKR_OK)
}

fn generate_short_aes_key(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_aes_key_of_length(library, session, 8)
}

fn generate_aes_key_of_length(
    library: Library,
    session: CK_SESSION_HANDLE,
    length: CK_ULONG,
) -> CK_RV {
    let mut mechanism = CK_MECHANISM { mechanism: CKM_AES_KEY_GEN, ..CK_MECHANISM::default() };
    let length = length.to_ne_bytes();
    let mut template = attributes(&[(CKA_VALUE_LEN, &length)]);
    let mut key = 0;
    call!(library, C_GenerateKey(session, &mut mechanism, template.as_mut_ptr(), 1, &mut key))
}

fn generate_aes_key(
    library: Library,
    session: CK_SESSION_HANDLE,
    template: Template<'_>,
) -> Result<CK_OBJECT_HANDLE, CK_RV> {
    let mut how = library::mechanism(CKM_AES_KEY_GEN, &mut [0_u8; 0]);
    let length = CK_ULONG::to_ne_bytes(32);
    let mut template = attributes(&[template, &[(CKA_VALUE_LEN, &length)]].concat());
    let (count, mut key) = (template.len().try_into().unwrap(), 0);
    let template = template.as_mut_ptr();
    let code = call!(library, C_GenerateKey(session, &mut how, template, count, &mut key));
    if code == CKR_OK { Ok(key) } else { Err(code) }
}

fn generate_with_duplicate_id(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    generate_aes_key(library, session, &[(CKA_ID, b"id")]).unwrap();
    generate_aes_key(library, session, &[(CKA_ID, b"id")]).err().unwrap_or(OK)
}

fn encrypt_with_supplied_gcm_iv(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = generate_aes_key(library, session, &[(CKA_ENCRYPT, YES)]).unwrap();
    let mut vector = [7; 12];
    let mut parameter = CK_GCM_PARAMS {
        pIv: vector.as_mut_ptr(),
        ulIvLen: 12,
        ulTagBits: 128,
        ..CK_GCM_PARAMS::default()
    };
    let how = library::mechanism(CKM_AES_GCM, &mut parameter);
    library.encrypt(session, how, key, b"text").err().unwrap_or(OK)
}

fn encrypt_long_data(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = generate_aes_key(library, session, &[(CKA_ENCRYPT, YES)]).unwrap();
    let mut iv = [7_u8; 16];
    let how = library::mechanism(CKM_AES_CBC_PAD, &mut iv);
    library.encrypt(session, how, key, &[1; 17_000]).err().unwrap_or(OK)
}

fn wrap_with_standard_mechanism(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key =
        generate_aes_key(library, session, &[(CKA_WRAP, YES), (CKA_EXTRACTABLE, YES)]).unwrap();
    let how = library::mechanism(CKM_AES_KEY_WRAP, &mut [0_u8; 0]);
    library.wrap(session, how, key, key).err().unwrap_or(OK)
}

fn create_certificate(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let (class, kind) = (CKO_CERTIFICATE.to_ne_bytes(), CKC_X_509.to_ne_bytes());
    let template: Template<'_> = &[
        (CKA_CLASS, &class),
        (CKA_CERTIFICATE_TYPE, &kind),
        (CKA_SUBJECT, b"subject"),
        (CKA_VALUE, b"DER"),
    ];
    library.create(session, template).err().unwrap_or(OK)
}

fn create_data_objects(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let class = CKO_DATA.to_ne_bytes();
    let named: Template<'_> = &[(CKA_CLASS, &class), (CKA_LABEL, b"data")];
    let other = library.open_session();
    if let Err(code) = library.create(other, named) {
        return code;
    }
    assert_eq!(count_matching_objects(library, session, named), 1);
    assert_eq!(call!(library, C_CloseSession(other)), CKR_OK);
    assert_eq!(count_matching_objects(library, session, named), 0, "it ends with its session");
    let token = [named, &[(CKA_TOKEN, YES), (CKA_VALUE, b"hello")]].concat();
    let object = library.create(session, &token).unwrap();
    assert_eq!(count_matching_objects(library, session, &[(CKA_VALUE, b"hello")]), 1);
    call!(library, C_DestroyObject(session, object))
}

/// Returns how many objects match `wanted`. The count is capped at 9.
fn count_matching_objects(
    library: Library,
    session: CK_SESSION_HANDLE,
    wanted: Template<'_>,
) -> CK_ULONG {
    let (mut found, mut count, mut wanted) = ([0; 9], 0, attributes(wanted));
    let length = wanted.len().try_into().unwrap();
    assert_eq!(call!(library, C_FindObjectsInit(session, wanted.as_mut_ptr(), length)), CKR_OK);
    call!(library, C_FindObjects(session, found.as_mut_ptr(), 9, &mut count));
    assert_eq!(call!(library, C_FindObjectsFinal(session)), CKR_OK);
    count
}

fn digest_key(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let (class, kind) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_GENERIC_SECRET.to_ne_bytes());
    let secret: Template<'_> = &[
        (CKA_CLASS, &class),
        (CKA_KEY_TYPE, &kind),
        (CKA_SENSITIVE, NO),
        (CKA_EXTRACTABLE, YES),
        (CKA_VALUE, b"0123456789abcdef"),
    ];
    let mut sha_256 = CK_MECHANISM { mechanism: CKM_SHA256, ..CK_MECHANISM::default() };
    assert_eq!(call!(library, C_DigestInit(session, &mut sha_256)), CKR_OK);
    let key = library.create(session, secret).unwrap_or_default();
    let code = call!(library, C_DigestKey(session, key));
    let (mut digest, mut length) = ([0; 32], 32);
    call!(library, C_DigestFinal(session, digest.as_mut_ptr(), &mut length));
    if code == CKR_OK {
        assert_eq!(digest[..], Hash::Sha256.of(b"0123456789abcdef"));
    }
    code
}

fn sign_with_default_attributes(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = library.generate_pair(session, CKM_EC_KEY_PAIR_GEN, &[P_256], &[]).unwrap();
    try_sign(library, session, CKM_ECDSA, key)
}

fn try_sign(
    library: Library,
    session: CK_SESSION_HANDLE,
    mechanism: CK_MECHANISM_TYPE,
    key: CK_OBJECT_HANDLE,
) -> CK_RV {
    let mut mechanism = CK_MECHANISM { mechanism, ..CK_MECHANISM::default() };
    let code = call!(library, C_SignInit(session, &mut mechanism, key));
    if code == CKR_OK {
        let (mut hash, mut signature, mut length) = ([7; 32], [0; 64], 64);
        let (hash, place) = (hash.as_mut_ptr(), signature.as_mut_ptr());
        return call!(library, C_Sign(session, hash, 32, place, &mut length));
    }
    code
}

fn sign_with_ecdsa_sha1(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = library.make_pair(session).unwrap();
    try_sign(library, session, CKM_ECDSA_SHA1, key)
}

fn generate_rsa_signing_key(library: Library, session: CK_SESSION_HANDLE) -> CK_OBJECT_HANDLE {
    let bits = CK_ULONG::to_ne_bytes(2048);
    let public: Template<'_> = &[(CKA_MODULUS_BITS, &bits), (CKA_PUBLIC_EXPONENT, &[1, 0, 1])];
    let private: Template<'_> = &[(CKA_SIGN, YES)];
    library.generate_pair(session, CKM_RSA_PKCS_KEY_PAIR_GEN, public, private).unwrap()
}

fn init_pss_with_long_salt(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = generate_rsa_signing_key(library, session);
    let mut parameter = [CKM_SHA256, CKG_MGF1_SHA256, 0xffff_ffff];
    let mut mechanism = CK_MECHANISM {
        mechanism: CKM_RSA_PKCS_PSS,
        pParameter: parameter.as_mut_ptr().cast(),
        ulParameterLen: size_of_val(&parameter).try_into().unwrap(),
    };
    call!(library, C_SignInit(session, &mut mechanism, key))
}

fn sign_block_above_modulus(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = generate_rsa_signing_key(library, session);
    let mut mechanism = CK_MECHANISM { mechanism: CKM_RSA_X_509, ..CK_MECHANISM::default() };
    let begun = call!(library, C_SignInit(session, &mut mechanism, key));
    if begun != CKR_OK {
        return begun;
    }
    let (mut block, mut signature, mut length) = ([0xff; 256], [0; 256], 256);
    let (block, place) = (block.as_mut_ptr(), signature.as_mut_ptr());
    call!(library, C_Sign(session, block, 256, place, &mut length))
}

fn sign_after_failure(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = library.make_pair(session).unwrap();
    let mut mechanism = CK_MECHANISM { mechanism: CKM_ECDSA, ..CK_MECHANISM::default() };
    assert_eq!(call!(library, C_SignInit(session, &mut mechanism, key)), CKR_OK);
    let failed = call!(library, C_Sign(session, null_mut(), 5, null_mut(), null_mut()));
    assert_eq!(failed, CKR_ARGUMENTS_BAD);
    try_sign(library, session, CKM_ECDSA, key)
}

fn generate_in_read_only_session(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let (mut information, mut other) = (CK_SESSION_INFO::default(), 0);
    assert_eq!(call!(library, C_GetSessionInfo(session, &mut information)), CKR_OK);
    let slot = information.slotID;
    let opened =
        call!(library, C_OpenSession(slot, CKF_SERIAL_SESSION, null_mut(), None, &mut other));
    assert_eq!(opened, CKR_OK);
    generate_aes_key_of_length(library, other, 32)
}

fn copy_key(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = library.make_pair(session).unwrap();
    let (mut template, mut copy) = (attributes(&[(CKA_LABEL, b"copy")]), 0);
    call!(library, C_CopyObject(session, key, template.as_mut_ptr(), 1, &mut copy))
}

fn change_label(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let key = library.make_pair(session).unwrap();
    let mut template = attributes(&[(CKA_LABEL, b"renamed")]);
    call!(library, C_SetAttributeValue(session, key, template.as_mut_ptr(), 1))
}

fn log_in_again(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    log_in(library, session, CKU_USER, library::PIN)
}

fn log_in(library: Library, session: CK_SESSION_HANDLE, user: CK_USER_TYPE, pin: &[u8]) -> CK_RV {
    let (pin, length) = (pin.as_ptr().cast_mut(), pin.len().try_into().unwrap());
    call!(library, C_Login(session, user, pin, length))
}

/// The officer does so by calling `C_InitPIN`.
#[test]
fn security_officer_can_create_a_user_in_standard_mode() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(create_user_as_security_officer, home.path(), "standard"), "done");
}

fn create_user_as_security_officer() {
    let (library, session) = Library::begin();
    assert_eq!(
        log_in(library, session, CKU_SO, b"admin:admin_pwd"),
        CKR_USER_ANOTHER_ALREADY_LOGGED_IN
    );
    assert_eq!(call!(library, C_Logout(session)), CKR_OK);
    assert_eq!(log_in(library, session, CKU_SO, b"admin:admin_pwd"), CKR_OK);
    let (first, second) = (b"carol:carols_pwd", b"carol:carol_new_pwd");
    let length = |pin: &[u8]| CK_ULONG::try_from(pin.len()).unwrap();
    let pin = |pin: &[u8]| pin.as_ptr().cast_mut();
    assert_eq!(call!(library, C_InitPIN(session, pin(first), length(first))), CKR_OK);
    assert_eq!(call!(library, C_Logout(session)), CKR_OK);
    let (old, new) = (pin(first), pin(second));
    let changed = call!(library, C_SetPIN(session, old, length(first), new, length(second)));
    assert_eq!(changed, CKR_OK);
    assert_eq!(log_in(library, session, CKU_USER, first), CKR_PIN_INCORRECT);
    assert_eq!(log_in(library, session, CKU_USER, second), CKR_OK);
    library.make_pair(session).unwrap();
    println!("\nhost: done");
}

/// Each line has a mechanism, the libraries that list it outside FIPS mode (`5` and `3` for the
/// Client SDKs, `a` for Azure, `p` for standard mode), and its name in the docs or `-`.
const LISTED: &str = "
0x0 53ap RSA_PKCS_KEY_PAIR_GEN
0x1 53ap RSA_PKCS
0x3 53p RSA_X_509
0x6 53ap RSA_PKCS
0x9 53ap RSA_PKCS_OAEP
0xa 53ap RSA_X9_31_KEY_PAIR_GEN
0xd 53ap RSA_PKCS_PSS
0xe 53ap RSA_PKCS_PSS
0x40 53ap RSA_PKCS
0x41 53ap RSA_PKCS
0x42 53ap RSA_PKCS
0x43 53ap RSA_PKCS_PSS
0x44 53ap RSA_PKCS_PSS
0x45 53ap RSA_PKCS_PSS
0x46 53ap RSA_PKCS
0x47 53ap RSA_PKCS_PSS
0x131 53ap DES3_KEY_GEN
0x132 53ap DES3_ECB
0x133 53ap DES3_CBC
0x136 53ap DES3_CBC_PAD
0x220 53ap digests
0x221 53ap HMAC
0x250 53ap digests
0x251 53ap HMAC
0x255 53ap digests
0x256 53ap HMAC
0x260 53ap digests
0x261 53ap HMAC
0x270 53ap digests
0x271 53ap HMAC
0x350 53ap GENERIC_SECRET_KEY_GEN
0x1040 53ap EC_KEY_PAIR_GEN
0x1041 53ap ECDSA
0x1042 53ap ECDSA
0x1043 53ap ECDSA
0x1044 53ap ECDSA
0x1045 53ap ECDSA
0x1046 53ap ECDSA
0x1050 53ap ECDH1_DERIVE
0x1054 53ap RSA_AES_KEY_WRAP
0x1055 p EC_EDWARDS_KEY_PAIR_GEN
0x1057 p EDDSA
0x1080 53ap AES_KEY_GEN
0x1081 53ap AES_ECB
0x1082 53ap AES_CBC
0x1085 53ap AES_CBC_PAD
0x1086 53ap AES_CTR
0x1087 53ap AES_GCM
0x108a 5p AES_CMAC
0x2109 53ap AES_KEY_WRAP
0x210a 53ap AES_KEY_WRAP
0x80000001 53ap CLOUDHSM_SP800_108_COUNTER_KDF
0x8000001c 5p CLOUDHSM_ML_DSA_KEY_PAIR_GEN
0x8000001d 5p CLOUDHSM_ML_DSA
0x8000001e 5p CLOUDHSM_EXT_MU_ML_DSA
0x80001057 5p CLOUDHSM_EDDSA
0x80001087 53ap CLOUDHSM_AES_GCM
0x80002109 53ap CLOUDHSM_AES_KEY_WRAP_NO_PAD
0x8000210a 53ap _PKCS5_PAD
0x8000216f 53p _ZERO_PAD
0x80008000 3a -";

fn listed_mechanisms() -> impl Iterator<Item = [&'static str; 3]> {
    let words = |line: &'static str| line.split(' ').collect::<Vec<_>>().try_into().unwrap();
    LISTED.trim().lines().map(words)
}

#[test]
fn docs_mention_the_supported_mechanisms() {
    let docs = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/libraries/pkcs11.md");
    let docs = std::fs::read_to_string(docs).unwrap();
    let section = docs.split("\n## ").find(|section| section.starts_with("Mechanisms\n")).unwrap();
    for [mechanism, _, word] in listed_mechanisms().filter(|[.., word]| *word != "-") {
        assert!(section.contains(word), "{mechanism}: {word}");
    }
}

#[test]
fn each_library_lists_its_own_mechanisms() {
    for (behavior, sign) in BEHAVIORS.into_iter().zip(['5', '3', 'a', 'p']) {
        let home = tempfile::tempdir().unwrap();
        // Client SDK 5 lists fewer mechanisms in FIPS mode.
        std::fs::write(home.path().join("cluster.toml"), "fips_mode = false").unwrap();
        let listed = run(list_mechanisms, home.path(), behavior);
        let expected = listed_mechanisms().filter(|[_, libraries, _]| libraries.contains(sign));
        let expected: Vec<_> = expected.map(|[mechanism, ..]| mechanism).collect();
        assert_eq!(listed.lines().collect::<Vec<_>>(), expected, "{behavior}");
    }
}

fn list_mechanisms() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let (slot, mut list, mut count) = (library.slots()[0], [0; 99], 99);
    assert_eq!(call!(library, C_GetMechanismList(slot, list.as_mut_ptr(), &mut count)), CKR_OK);
    let list = &mut list[..usize::try_from(count).unwrap()];
    list.sort_unstable();
    println!();
    list.iter().for_each(|number| println!("host: {number:#x}"));
}

#[test]
fn parameter_set_is_readable_only_on_ml_dsa_keys() {
    for behavior in ["aws-5", "standard"] {
        let home = tempfile::tempdir().unwrap();
        assert_eq!(run(read_parameter_sets, home.path(), behavior), "done", "{behavior}");
    }
}

fn read_parameter_sets() {
    const PARAMETER_SET: CK_ATTRIBUTE_TYPE = 0x8000_061d;
    const ML_DSA_KEY_PAIR_GEN: CK_MECHANISM_TYPE = 0x8000_001c;

    let (library, session) = Library::begin();
    let read = |key| {
        let mut value: CK_ULONG = 0;
        let mut attribute = CK_ATTRIBUTE {
            type_: PARAMETER_SET,
            pValue: (&raw mut value).cast(),
            ulValueLen: size_of::<CK_ULONG>().try_into().unwrap(),
        };
        let code = call!(library, C_GetAttributeValue(session, key, &mut attribute, 1));
        library::checked(code).map(|()| value)
    };

    for set in 1..=3 {
        let template = [(PARAMETER_SET, &CK_ULONG::to_ne_bytes(set)[..])];
        let (public, private) =
            library.generate_both(session, ML_DSA_KEY_PAIR_GEN, &template, &template).unwrap();
        assert_eq!([read(public), read(private)], [Ok(set); 2]);
        assert_eq!(count_matching_objects(library, session, &template), 2);
    }
    assert_eq!(read(library.make_pair(session).unwrap()), Err(TYPE));
    println!("\nhost: done");
}

#[test]
fn search_omits_keys_of_unsupported_types() {
    for behavior in BEHAVIORS {
        let home = tempfile::tempdir().unwrap();
        // RC4 only works outside FIPS mode.
        std::fs::write(home.path().join("cluster.toml"), "fips_mode = false\n").unwrap();
        assert_eq!(run(generate_keys_of_many_types, home.path(), behavior), "done");
        assert_eq!(
            run(check_unsupported_keys_are_hidden, home.path(), behavior),
            "done",
            "{behavior}"
        );
    }
}

#[test]
#[ignore = "needs java"]
fn java_opens_a_key_store_with_keys_of_all_types() {
    let home = tempfile::tempdir().unwrap();
    std::fs::write(home.path().join("cluster.toml"), "fips_mode = false\n").unwrap();
    assert_eq!(run(generate_keys_of_many_types, home.path(), ""), "done");
    let library = kmu_test_support::library_path();
    let configuration = format!("name = kmu\nlibrary = {}\n", library.display());
    std::fs::write(home.path().join("java.cfg"), configuration).unwrap();
    let program = r#"
        import java.security.*;
        import java.util.*;
        class Open {
            public static void main(String[] arguments) throws Exception {
                Provider hsm = Security.getProvider("SunPKCS11").configure("java.cfg");
                KeyStore store = KeyStore.getInstance("PKCS11", hsm);
                store.load(null, "example_user:example_pwd".toCharArray());
                System.out.println(new TreeSet<>(Collections.list(store.aliases())));
            }
        }"#;
    std::fs::write(home.path().join("Open.java"), program).unwrap();
    let mut java = std::process::Command::new("java");
    java.arg("Open.java").current_dir(home.path()).env("HOME", home.path());
    java.env_remove("KMU_STATE").env("KMU_CLUSTER", home.path().join("cluster.toml"));
    let output = java.output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(String::from_utf8_lossy(&output.stdout), "[Aes, GenericSecret]\n", "{errors}");
}

/// Generates keys directly in the cluster, bypassing PKCS#11. They include the legacy types RC4 and
/// DSA, which the PKCS#11 library hides.
fn generate_keys_of_many_types() {
    let opened = kmu_cluster_setup::open(Options::from_environment().unwrap()).unwrap();
    let mut session = opened.cluster.session().unwrap();
    let mut request = session.begin(Operation::Create);
    request.log_in(LoginType::CryptoUser, "example_user", "example_pwd").into_result().unwrap();
    for (key_type, length) in [(KeyType::Rc4, 32), (KeyType::Aes, 16), (KeyType::GenericSecret, 32)]
    {
        let mut template = KeyTemplate::initial(Class::Secret, key_type);
        template.label = Label::new(&format!("{key_type:?}")).unwrap();
        request.generate_key(key_type, length, &template).into_result().unwrap();
    }
    for kind in [
        PairKind::Dsa { modulus_bits: 2048 },
        PairKind::Ec(curve::by_id(2).unwrap()),
        PairKind::Ec(curve::CURVES.iter().find(|curve| curve.is_binary()).unwrap()),
        PairKind::Ec(&curve::ED25519),
        PairKind::MlDsa(PARAMETER_SETS[0]),
    ] {
        let [public, private] = [Class::Public, Class::Private]
            .map(|class| KeyTemplate::initial(class, kind.key_type()));
        request.generate_key_pair(kind, &public, &private).into_result().unwrap();
    }
    println!("\nhost: done");
}

fn check_unsupported_keys_are_hidden() {
    let (library, session) = Library::begin();
    // Check that a hidden key can't be read by guessing its handle, since some emulated libraries
    // use HSM key handles as object handles. `generate_keys_of_many_types` creates its RC4 key
    // first, so that key has the cluster's first handle, 6.
    let mut class = attributes(&[(CKA_CLASS, &[0; 8])]);
    let read = call!(library, C_GetAttributeValue(session, 6, class.as_mut_ptr(), 1));
    assert_eq!(read, CKR_OBJECT_HANDLE_INVALID);
    // Client SDK 5 and `KMU_PKCS11=standard` find 10 keys. The other libraries find 8, because they
    // don't support ML-DSA and hide the ML-DSA key pair.
    assert!([8, 10].contains(&library.count(session)));
    for (wanted, expected) in
        [(Some(CKK_EC), 6), (Some(CKK_AES), 1), (Some(CKK_DSA), 0), (Some(CKK_RC4), 0)]
    {
        let wanted = wanted.map(CK_KEY_TYPE::to_ne_bytes);
        let wanted: Vec<_> = wanted.iter().map(|value| (CKA_KEY_TYPE, &value[..])).collect();
        assert_eq!(count_matching_objects(library, session, &wanted), expected, "{wanted:?}");
    }
    println!("\nhost: done");
}
