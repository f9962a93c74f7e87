//! Tests the differences between the Client SDK 3 and Client SDK 5 libraries.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use cryptoki_sys::*;

use crate::child::{command_in, run};
use crate::library::{Library, Template, attributes, call, checked, mechanism};
use crate::plain_attributes::{AES, NO, Token, YES, bare};

crate::child::programs![
    sign_with_token_key,
    print_token_label,
    fail_to_initialize,
    hash_long_messages,
    create_long_secrets,
    use_cmac_and_p521_ecdh,
    create_keys_from_templates,
    wrap_with_ivs,
    call_a_busy_hsm
];

/// Runs `program` once with each SDK. The program uses [`assert_code_per_sdk`] to assert the result
/// for each.
fn run_with_both_sdks(program: impl Fn() + Copy) {
    for behavior in ["aws-3", "aws-5"] {
        assert_eq!(run(program, tempfile::tempdir().unwrap().path(), behavior), "done");
    }
}

#[track_caller]
fn assert_code_per_sdk<T>(result: Result<T, CK_RV>, [sdk_3, sdk_5]: [CK_RV; 2]) {
    let behavior = std::env::var("KMU_PKCS11").unwrap();
    let expected = if behavior == "aws-3" { sdk_3 } else { sdk_5 };
    assert_eq!(result.err().unwrap_or(CKR_OK), expected, "{behavior}");
}

fn home() -> PathBuf {
    std::env::var_os("HOME").unwrap().into()
}

const RSA: Template<'_> = &[
    (CKA_MODULUS_BITS, &CK_ULONG::to_ne_bytes(2048)),
    (CKA_PUBLIC_EXPONENT, &[1, 0, 1]),
    (CKA_VERIFY, YES),
];

/// `key_availability_check` overrides the default for every library.
#[test]
fn only_sdk_5_checks_key_availability_by_default() {
    for (setting, rejecting) in [
        ("", &["aws-5"][..]),
        ("key_availability_check = true", &["aws-5", "aws-3", "azure"]),
        ("key_availability_check = false", &[]),
    ] {
        for behavior in ["aws-5", "aws-3", "azure"] {
            let home = tempfile::tempdir().unwrap();
            let one_node = format!("{setting}\n[[node]]\nid = 0\n");
            std::fs::write(home.path().join("cluster.toml"), one_node).unwrap();
            let code = if rejecting.contains(&behavior) { CKR_FUNCTION_FAILED } else { CKR_OK };
            let result = run(sign_with_token_key, home.path(), behavior);
            assert_eq!(result, code.to_string(), "{behavior} {setting}");
        }
    }
}

fn sign_with_token_key() {
    let (library, session) = Library::begin();
    let key = library.make_pair(session).unwrap();
    let signed = library.sign_data(session, bare(CKM_ECDSA), key, &[7; 32]);
    println!("\nhost: {}", signed.err().unwrap_or(CKR_OK));
}

/// `KMU_PKCS11` and the cluster file each override it.
#[test]
fn file_name_of_the_library_selects_the_default_sdk_version() {
    for (file, variable, cluster, label) in [
        ("libcloudhsm_pkcs11_standard.so", "", "", "cavium"),
        ("link.so", "", "", "cavium"),
        ("libcloudhsm_pkcs11.so", "", "", "hsm1"),
        ("libcloudhsm_pkcs11_standard.so", "aws-5", "", "hsm1"),
        ("libcloudhsm_pkcs11_standard.so", "", "pkcs11 = 'azure'", "cloudhsm"),
    ] {
        let home = tempfile::tempdir().unwrap();
        let path = |name| home.path().join(name);
        symlink(kmu_test_support::library_path(), path("libcloudhsm_pkcs11.so")).unwrap();
        symlink("libcloudhsm_pkcs11.so", path("libcloudhsm_pkcs11_standard.so")).unwrap();
        symlink("libcloudhsm_pkcs11_standard.so", path("link.so")).unwrap();
        std::fs::write(path("cluster.toml"), cluster).unwrap();
        let mut command = command_in(print_token_label, home.path(), variable);
        let output = command.env("MODULE", path(file)).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.contains(&format!("label: {label} ")), "{file} {variable}: {output:?}");
    }
}

fn print_token_label() {
    let library = Library::load_from(Path::new(&std::env::var_os("MODULE").unwrap()));
    assert_eq!(library.initialize(), CKR_OK);
    let (slot, mut info) = (library.slots()[0], CK_TOKEN_INFO::default());
    assert_eq!(call!(library, C_GetTokenInfo(slot, &mut info)), CKR_OK);
    println!("label: {}", String::from_utf8_lossy(&info.label));
}

#[test]
fn unconfigured_sdk_3_recommends_its_own_configure_tool() {
    for (variable, cluster, tool) in [
        ("aws-3", "", "configure"),
        ("", "pkcs11 = 'aws-3'", "configure"),
        ("", "", "configure-pkcs11"),
    ] {
        let home = tempfile::tempdir().unwrap();
        let file =
            r#"{"clusters": [{"cluster": {"servers": [{"hostname": "%%HSM_IP_ADDRESS%%"}]}}]}"#;
        std::fs::write(home.path().join("cloudhsm-pkcs11.cfg"), file).unwrap();
        std::fs::write(home.path().join("cluster.toml"), cluster).unwrap();
        let log = home.path().join("log");
        let mut command = command_in(fail_to_initialize, home.path(), variable);
        assert!(command.env("KMU_PKCS11_LOG", &log).output().unwrap().status.success());
        let log = std::fs::read_to_string(log).unwrap();
        assert!(log.contains(&format!("with {tool} -a 10.0.0.1")), "{log}");
    }
}

fn fail_to_initialize() {
    assert_eq!(Library::load().initialize(), CKR_GENERAL_ERROR);
}

#[test]
fn sdk_3_hashes_a_long_message_only_if_it_is_sent_in_parts() {
    run_with_both_sdks(hash_long_messages);
}

fn hash_long_messages() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let rsa = token.generate_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, RSA, &[(CKA_SIGN, YES)]).unwrap();
    let ec = token.generate_ec_pair(&[(CKA_SIGN, YES)]).unwrap().1;
    let (mut output, mut message) = ([0; 256], vec![7; 100_000]);
    let (output, data) = (output.as_mut_ptr(), message.as_mut_ptr());
    for (digest, pkcs1, limit) in [
        (CKM_SHA_1, CKM_SHA1_RSA_PKCS, 16_296),
        (CKM_SHA224, CKM_SHA224_RSA_PKCS, 16_264),
        (CKM_SHA256, CKM_SHA256_RSA_PKCS, 16_296),
        (CKM_SHA384, CKM_SHA384_RSA_PKCS, 16_232),
        (CKM_SHA512, CKM_SHA512_RSA_PKCS, 16_232),
    ] {
        for (length, code) in [(limit, CKR_OK), (limit + 1, CKR_DATA_LEN_RANGE)] {
            let (message, codes) = (vec![7; usize::try_from(length).unwrap()], [code, CKR_OK]);
            assert_eq!(call!(library, C_DigestInit(session, &mut bare(digest))), CKR_OK);
            assert_code_per_sdk(
                checked(call!(library, C_Digest(session, data, length, output, &mut 64))),
                codes,
            );
            assert_code_per_sdk(library.sign_data(session, bare(pkcs1), rsa.1, &message), codes);
            if digest == CKM_SHA512 {
                assert_code_per_sdk(
                    library.sign_data(session, bare(CKM_ECDSA_SHA512), ec, &message),
                    codes,
                );
            }

            let mut signature = [0; 256];
            assert_eq!(call!(library, C_SignInit(session, &mut bare(pkcs1), rsa.1)), CKR_OK);
            assert_eq!(call!(library, C_SignUpdate(session, data, length)), CKR_OK);
            let out = signature.as_mut_ptr();
            assert_eq!(call!(library, C_SignFinal(session, out, &mut 256)), CKR_OK);
            let verified = library.verify(session, bare(pkcs1), rsa.0, &message, &signature);
            assert_code_per_sdk(checked(verified), codes);
        }
        assert_eq!(call!(library, C_DigestInit(session, &mut bare(digest))), CKR_OK);
        assert_eq!(call!(library, C_DigestUpdate(session, data, 100_000)), CKR_OK);
        assert_eq!(call!(library, C_DigestFinal(session, output, &mut 64)), CKR_OK);
    }
}

#[test]
fn sdk_3_limits_generated_secrets_to_64_bytes_but_imports_longer_ones() {
    run_with_both_sdks(create_long_secrets);
}

fn create_long_secrets() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let invalid = CKR_ATTRIBUTE_VALUE_INVALID;
    for (length, codes) in [(64, [CKR_OK; 2]), (65, [invalid, CKR_OK]), (801, [invalid; 2])] {
        let length = CK_ULONG::to_ne_bytes(length);
        let mut template = attributes(&[(CKA_VALUE_LEN, &length)]);
        let (mut how, template) = (bare(CKM_GENERIC_SECRET_KEY_GEN), template.as_mut_ptr());
        assert_code_per_sdk(
            checked(call!(library, C_GenerateKey(session, &mut how, template, 1, &mut 0))),
            codes,
        );
    }
    let imported = token.create(&[&[
        (CKA_CLASS, &CKO_SECRET_KEY.to_ne_bytes()),
        (CKA_KEY_TYPE, &CKK_GENERIC_SECRET.to_ne_bytes()),
        (CKA_VALUE, &[7; 128]),
        (CKA_SIGN, YES),
    ]]);
    library.sign_data(session, bare(CKM_SHA256_HMAC), imported.unwrap(), b"data").unwrap();
}

#[test]
fn sdk_3_supports_neither_p521_ecdh_nor_aes_cmac() {
    run_with_both_sdks(use_cmac_and_p521_ecdh);
}

fn use_cmac_and_p521_ecdh() {
    let token = Token::begin();
    let aes = token.import_aes_key(&[(CKA_SIGN, YES)]).unwrap();
    let signed = token.library.sign_data(token.session, bare(CKM_AES_CMAC), aes, b"data");
    assert_code_per_sdk(signed, [CKR_MECHANISM_INVALID, CKR_OK]);
    let p521: Template<'_> = &[(CKA_EC_PARAMS, &[0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x23])];
    let key = token.generate_pair(CKM_EC_KEY_PAIR_GEN, p521, &[(CKA_DERIVE, YES)]).unwrap().1;
    assert_code_per_sdk(
        derive_with_ecdh(&token, CKD_SHA256_KDF, key, &[]),
        [CKR_KEY_SIZE_RANGE, CKR_OK],
    );
}

/// Derives an AES key from a private key and its own public point.
pub fn derive_with_ecdh(
    token: &Token,
    kdf: CK_EC_KDF_TYPE,
    key: CK_OBJECT_HANDLE,
    template: Template<'_>,
) -> Result<CK_OBJECT_HANDLE, CK_RV> {
    let mut point = token.get(key, CKA_EC_POINT).unwrap();
    let mut parameter = CK_ECDH1_DERIVE_PARAMS {
        kdf,
        ulPublicDataLen: point.len().try_into().unwrap(),
        pPublicData: point.as_mut_ptr(),
        ..CK_ECDH1_DERIVE_PARAMS::default()
    };
    let length = CK_ULONG::to_ne_bytes(16);
    let template = [AES, &[(CKA_VALUE_LEN, &length)], template].concat();
    let how = mechanism(CKM_ECDH1_DERIVE, &mut parameter);
    token.library.derive(token.session, how, key, &template)
}

#[test]
fn sdk_3_and_sdk_5_accept_different_template_attributes() {
    run_with_both_sdks(create_keys_from_templates);
}

fn create_keys_from_templates() {
    let token = Token::begin();
    let (value, unknown) = (CKR_ATTRIBUTE_VALUE_INVALID, CKR_ATTRIBUTE_TYPE_INVALID);
    let base = token.generate_ec_pair(&[(CKA_DERIVE, YES)]).unwrap().1;
    let derive = |attribute| derive_with_ecdh(&token, CKD_SHA256_KDF, base, &[attribute]);
    let derived = derive((CKA_EXTRACTABLE, NO));
    assert_code_per_sdk(
        derived.inspect(|key| token.expect(*key, &[(CKA_EXTRACTABLE, NO)])),
        [CKR_OK, value],
    );
    assert_code_per_sdk(derive((CKA_DESTROYABLE, NO)), [value, CKR_OK]);
    assert_code_per_sdk(derive((CKA_ALWAYS_SENSITIVE, YES)), [CKR_ATTRIBUTE_READ_ONLY, unknown]);

    let rsa = |public, private| {
        token.generate_pair(
            CKM_RSA_PKCS_KEY_PAIR_GEN,
            &[RSA, &[(CKA_VERIFY_RECOVER, public)]].concat(),
            private,
        )
    };
    assert_code_per_sdk(rsa(YES, &[(CKA_SIGN_RECOVER, YES), (CKA_SIGN, YES)]), [CKR_OK, unknown]);
    assert_code_per_sdk(rsa(YES, &[(CKA_SIGN_RECOVER, YES)]), [CKR_TEMPLATE_INCONSISTENT, unknown]);
    assert_code_per_sdk(rsa(NO, &[]), [CKR_TEMPLATE_INCONSISTENT, CKR_OK]);
}

#[test]
fn sdk_3_key_wrap_accepts_any_8_byte_iv() {
    assert_eq!(run(wrap_with_ivs, tempfile::tempdir().unwrap().path(), "aws-3"), "done");
}

fn wrap_with_ivs() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let key = token.import_aes_key(&[(CKA_WRAP, YES), (CKA_UNWRAP, YES)]).unwrap();
    let wrap = |iv: &mut [u8]| library.wrap(session, mechanism(CKM_AES_KEY_WRAP, iv), key, key);
    assert_eq!(wrap(&mut []).unwrap(), wrap(&mut [0xa6; 8]).unwrap());
    assert_eq!(wrap(&mut [1; 4]), Err(CKR_MECHANISM_PARAM_INVALID));
    assert_eq!(wrap(&mut [1; 16]), Err(CKR_MECHANISM_PARAM_INVALID));
    let wrapped = wrap(&mut [1; 8]).unwrap();
    let unwrap = |iv: &mut [u8]| {
        library.unwrap(session, mechanism(CKM_AES_KEY_WRAP, iv), key, &wrapped, AES)
    };
    assert_eq!(unwrap(&mut []), Err(CKR_WRAPPED_KEY_INVALID));
    let copy = unwrap(&mut [1; 8]).unwrap();
    token.expect(copy, &[(CKA_CHECK_VALUE, &token.get(key, CKA_CHECK_VALUE).unwrap())]);
}

#[test]
fn sdk_3_returns_ckr_operation_active_when_the_hsm_is_busy() {
    for behavior in ["aws-3", "aws-5"] {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join("faults"), "").unwrap();
        assert_eq!(run(call_a_busy_hsm, home.path(), behavior), "done");
    }
}

fn call_a_busy_hsm() {
    let token = Token::begin();
    let key = token.generate_ec_pair(&[(CKA_SIGN, YES)]).unwrap().1;
    let sign = || token.library.sign_data(token.session, bare(CKM_ECDSA), key, &[7; 32]);
    let faults = "use: code 0xbb\ncreate: code 0xbb\nuse: code 0x8c\n";
    std::fs::write(home().join("faults"), faults).unwrap();
    assert_code_per_sdk(sign(), [CKR_OPERATION_ACTIVE, CKR_FUNCTION_FAILED]);
    assert_code_per_sdk(token.import_aes_key(&[]), [CKR_OPERATION_ACTIVE, CKR_FUNCTION_FAILED]);
    assert_code_per_sdk(sign(), [CKR_ARGUMENTS_BAD, CKR_FUNCTION_FAILED]);
    // The faults are used up. A failed signature must not leave its operation active, so a new one
    // can start.
    sign().unwrap();
}
