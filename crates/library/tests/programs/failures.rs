//! Tests how the library reports failures such as a damaged key, a missing quorum approval or an
//! outage. An error must not be mistaken for a missing key, a sensitive key or a success.

use std::ffi::{CStr, c_int, c_void};
use std::ptr::{null, null_mut};

use cryptoki_sys::*;
use kmu_cluster_setup::Options;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::user::LoginType;
use kmu_hsm::{KeyTemplate, PairKind};

use crate::child::{command_in, run};
use crate::library::{Library, call, mechanism};
use crate::lost_sessions::add_fault;
use crate::plain_attributes::{CERTIFICATE, NO, READABLE, Token, YES, non_fips_home};

crate::child::programs![
    create_token_key,
    search_with_damaged_key,
    search_with_wide_booleans,
    generate_quorum_keys,
    read_without_approval,
    digest_key_with_fault,
    close_session_during_outage,
    load_without_libcrypto
];

/// Runs `program` in a child process with `KMU_PKCS11=standard` and an empty faults file.
fn run_with_empty_faults_file(program: impl Fn()) {
    let home = non_fips_home();
    std::fs::write(home.path().join("faults"), "").unwrap();
    assert_eq!(run(program, home.path(), "standard"), "done");
}

#[test]
fn search_skips_a_damaged_key_with_a_warning() {
    let home = non_fips_home();
    assert_eq!(run(create_token_key, home.path(), "aws-5"), "done");
    let database = rusqlite::Connection::open(home.path().join(".local/share/kmu/cluster.sqlite"));
    assert_eq!(database.unwrap().execute("UPDATE keys SET sealed = zeroblob(200)", []), Ok(1));
    let output = command_in(search_with_damaged_key, home.path(), "aws-5").output().unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{log}");
    assert!(log.contains("the search skipped key 6, which is damaged"), "{log}");
}

fn create_token_key() {
    Token::begin().import_aes_key(&[(CKA_TOKEN, YES), (CKA_ENCRYPT, YES)]).unwrap();
}

fn search_with_damaged_key() {
    let token = Token::begin();
    let intact = token.import_aes_key(&[(CKA_ENCRYPT, YES)]).unwrap();
    assert_eq!(token.find(&[(CKA_ENCRYPT, YES)]), [intact]);
}

/// An empty value matches nothing.
#[test]
fn search_accepts_a_wider_integer_in_place_of_a_boolean() {
    run_with_empty_faults_file(search_with_wide_booleans);
}

fn search_with_wide_booleans() {
    let token = Token::begin();
    let objects = [YES, NO].map(|value| {
        let with = &[(CKA_TOKEN, value)];
        [token.import_aes_key(with).unwrap(), token.create(&[CERTIFICATE, with]).unwrap()]
    });
    let find = |value: &[u8]| token.find(&[(CKA_TOKEN, value)]);
    assert_eq!([YES, NO].map(find), objects);
    assert_eq!([1_u32, 0].map(|value| find(&value.to_ne_bytes())), objects);
    assert_eq!([1_u64, 0].map(|value| find(&value.to_ne_bytes())), objects);
    assert_eq!(find(&[]), [0; 0]);
}

/// It can't be digested either.
#[test]
fn key_that_requires_a_quorum_cannot_be_read_without_approval() {
    let home = non_fips_home();
    let users = ["example_user", "bob"]
        .map(|name| format!("[[user]]\nname = '{name}'\ntype = 'CU'\npassword = 'example_pwd'\n"));
    std::fs::write(home.path().join("cluster.toml"), users.concat()).unwrap();
    assert_eq!(run(generate_quorum_keys, home.path(), "standard"), "done");
    assert_eq!(run(read_without_approval, home.path(), "standard"), "done");
}

fn generate_quorum_keys() {
    let opened = kmu_cluster_setup::open(Options::from_environment().unwrap()).unwrap();
    let mut session = opened.cluster.session().unwrap();
    let login = session.begin(Operation::Login).log_in(
        LoginType::CryptoUser,
        "example_user",
        "example_pwd",
    );
    login.into_result().unwrap();
    let bob = session.begin(Operation::Read).find_user("bob").into_result().unwrap().id;
    let readable = |class, key_type| {
        let mut template = KeyTemplate::initial(class, key_type);
        template.booleans = template.booleans.with(Attribute::Sensitive, false);
        (template.m_value, template.manage_m_value, template.shared_with) = (2, 2, vec![bob]);
        template
    };
    let secret = readable(Class::Secret, KeyType::Aes);
    session.begin(Operation::Create).generate_key(KeyType::Aes, 16, &secret).into_result().unwrap();
    let kind = PairKind::Ec(kmu_hsm::crypto::curve::by_id(2).unwrap());
    let public = KeyTemplate::initial(Class::Public, KeyType::Ec);
    let private = readable(Class::Private, KeyType::Ec);
    session
        .begin(Operation::Create)
        .generate_key_pair(kind, &public, &private)
        .into_result()
        .unwrap();
    println!("\nhost: done");
}

fn read_without_approval() {
    let token = Token::begin();
    let find = |class: CK_OBJECT_CLASS| token.find(&[(CKA_CLASS, &class.to_ne_bytes())])[0];
    let (secret, private) = (find(CKO_SECRET_KEY), find(CKO_PRIVATE_KEY));
    assert_eq!(token.get(secret, CKA_VALUE), Err(CKR_ATTRIBUTE_SENSITIVE));
    assert_eq!(token.get(private, CKA_VALUE), Err(CKR_ATTRIBUTE_SENSITIVE));
    assert_eq!(digest_key(&token, secret), CKR_KEY_INDIGESTIBLE);
    let hidden = token.import_aes_key(&[(CKA_SENSITIVE, NO), (CKA_EXTRACTABLE, NO)]).unwrap();
    assert_eq!(token.get(hidden, CKA_VALUE), Err(CKR_ATTRIBUTE_SENSITIVE));
    assert_eq!(digest_key(&token, hidden), CKR_KEY_INDIGESTIBLE);
}

/// Starts a digest, and returns the result of `C_DigestKey`.
fn digest_key(token: &Token, key: CK_OBJECT_HANDLE) -> CK_RV {
    let mut sha_256 = mechanism(CKM_SHA256, &mut [0_u8; 0]);
    assert_eq!(call!(token.library, C_DigestInit(token.session, &mut sha_256)), CKR_OK);
    call!(token.library, C_DigestKey(token.session, key))
}

#[test]
fn injected_fault_makes_digesting_a_key_fail() {
    let home = non_fips_home();
    std::fs::write(home.path().join("faults"), "C_DigestKey: code CKR_DEVICE_ERROR").unwrap();
    assert_eq!(run(digest_key_with_fault, home.path(), "standard"), "done");
}

fn digest_key_with_fault() {
    let token = Token::begin();
    let key = token.import_aes_key(READABLE).unwrap();
    assert_eq!([digest_key(&token, key), digest_key(&token, key)], [CKR_DEVICE_ERROR, CKR_OK]);
}

#[test]
fn closing_the_last_session_destroys_session_keys_even_during_an_outage() {
    run_with_empty_faults_file(close_session_during_outage);
}

fn close_session_during_outage() {
    let token = Token::anonymous();
    let library = token.library;
    // This fault lets the HSM create the key, but makes the call return an error. That leaves a key
    // that no PKCS#11 session tracks.
    add_fault("C_CreateObject: stop after");
    assert_eq!(token.import_aes_key(&[(CKA_TOKEN, NO), (CKA_PRIVATE, NO)]), Err(CKR_DEVICE_ERROR));
    assert_eq!(library.count(token.session), 1);
    add_fault("unreachable");
    assert_eq!(call!(library, C_CloseSession(token.session)), CKR_OK);
    add_fault("reachable");
    assert_eq!(library.count(library.open_session()), 0);
}

#[test]
fn engine_and_provider_say_which_function_is_missing_if_libcrypto_is_not_loaded() {
    let home = non_fips_home();
    let mut command = command_in(load_without_libcrypto, home.path(), "");
    let output = command.env_remove("KMU_OPENSSL_LOG").output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    for function in ["ENGINE_set_id", "OSSL_PARAM_locate"] {
        assert!(errors.contains(&format!("libcrypto has no function {function}")), "{errors}");
    }
}

/// Checks that the OpenSSL engine and provider fail to initialize if they can't find libcrypto's
/// functions.
fn load_without_libcrypto() {
    type Pointer = *const c_void;
    type Bind = unsafe extern "C" fn(Pointer, Pointer, *const Pointer) -> c_int;
    type Start = unsafe extern "C" fn(Pointer, *const Pointer, *mut Pointer, *mut Pointer) -> c_int;
    let library = Library::load();
    let find = |name: &CStr| {
        // SAFETY: the library stays loaded.
        let symbol = unsafe { libc::dlsym(library.handle, name.as_ptr()) };
        assert!(!symbol.is_null(), "{name:?}");
        symbol
    };
    // `bind_engine` and `OSSL_provider_init` locate libcrypto through an address in the table that
    // OpenSSL passes them (its first and second field, respectively). Fill the table with an
    // address in libc, so that their search for libcrypto's functions fails.
    let host = [libc::getpid as Pointer; 4];
    // SAFETY: `Bind` and `Start` match the signatures of the two entry points. Neither uses its
    // NULL arguments, because each returns early when its libcrypto symbol lookup fails.
    unsafe {
        let bind = std::mem::transmute::<*mut c_void, Bind>(find(c"bind_engine"));
        assert_eq!(bind(null(), null(), host.as_ptr()), 0);
        let start = std::mem::transmute::<*mut c_void, Start>(find(c"OSSL_provider_init"));
        assert_eq!(start(null(), host.as_ptr(), null_mut(), null_mut()), 0);
    }
}
