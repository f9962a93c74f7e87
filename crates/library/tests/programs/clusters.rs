//! Tests how the library reads its configuration file, including files that list several clusters.

use std::path::Path;
use std::ptr::null_mut;

use crate::child::run;
use crate::library::{self, Library, call};
use cryptoki_sys::*;

crate::child::programs![
    use_two_clusters,
    count_keys,
    initialize,
    call_sign_init,
    wrap_with_ckm_aes_key_wrap,
    sign_with_weak_hashes,
    initialize_installed_library,
    initialize_through_symlink,
    load_two_copies
];

fn write_config(home: &Path, clusters: &str) {
    let log = home.join("log");
    let text = format!(
        r#"{{ "clusters": [{clusters}],
            "logging": {{ "log_type": "file", "log_file": {log:?}, "log_level": "info" }} }}"#
    );
    std::fs::write(home.join("cloudhsm-pkcs11.cfg"), text).unwrap();
}

/// A cluster's entry in the configuration file.
fn cluster_entry(id: &str) -> String {
    format!(r#"{{ "type": "hsm1", "cluster": {{ "cluster_id": "{id}" }} }}"#)
}

#[test]
fn each_cluster_is_a_slot_with_its_own_keys_and_users() {
    let home = tempfile::tempdir().unwrap();
    let (one, two) = (cluster_entry("cluster-1"), cluster_entry("cluster-2"));
    write_config(home.path(), &format!("{one}, {two}"));
    assert_eq!(run(use_two_clusters, home.path(), ""), "done");
    assert!(home.path().join(".local/share/kmu/clusters/cluster-2/cluster.sqlite").exists());
    // Configure one cluster at a time to check where the keys were stored. The first cluster, which
    // is also the default one, has one pair (2 keys). The second has two pairs (4 keys).
    for (clusters, keys) in [(&one, "2"), (&two, "4")] {
        write_config(home.path(), clusters);
        assert_eq!(run(count_keys, home.path(), ""), keys, "{clusters}");
    }
    std::fs::remove_file(home.path().join("cloudhsm-pkcs11.cfg")).unwrap();
    assert_eq!(run(count_keys, home.path(), ""), "2");
}

fn use_two_clusters() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let slots = library.slots();
    assert_eq!(slots, [0x2000_0000_0000_0001, 0x2000_0000_0000_0002]);
    let serials = slots.iter().map(|slot| {
        let mut token = CK_TOKEN_INFO::default();
        assert_eq!(call!(library, C_GetTokenInfo(*slot, &mut token)), CKR_OK);
        String::from_utf8(token.serialNumber.to_vec()).unwrap().trim().to_owned()
    });
    assert_eq!(serials.collect::<Vec<_>>(), ["1", "2"]);
    let first = library.log_in_to(slots[0]);
    let second = library.open_session_in(slots[1]);
    assert_eq!(library.make_pair(second), Err(CKR_USER_NOT_LOGGED_IN));
    let other = library.log_in_to(slots[1]);
    let key = library.make_pair(first).unwrap();
    let keys = [second, other].map(|session| library.make_pair(session).unwrap());
    library.sign(first, key);
    library.sign(second, keys[1]);
    // Check that signing fails if the key handle comes from the other slot.
    let mut mechanism = CK_MECHANISM { mechanism: CKM_ECDSA, ..CK_MECHANISM::default() };
    for (session, key) in [(first, keys[0]), (second, key)] {
        let code = call!(library, C_SignInit(session, &mut mechanism, key));
        assert_eq!(code, CKR_KEY_HANDLE_INVALID);
    }
    assert_eq!(call!(library, C_CloseAllSessions(slots[0])), CKR_OK);
    assert_eq!(call!(library, C_Logout(first)), CKR_SESSION_HANDLE_INVALID);
    library.sign(second, keys[1]);
    let none = CK_SESSION_HANDLE::MAX;
    assert_eq!(call!(library, C_Logout(none)), CKR_SESSION_HANDLE_INVALID);
    let (flags, mut session) = (CKF_SERIAL_SESSION, 0);
    let opened = call!(library, C_OpenSession(3, flags, null_mut(), None, &mut session));
    assert_eq!(opened, CKR_SLOT_ID_INVALID);
    assert_eq!(call!(library, C_Finalize(null_mut())), CKR_OK);
    println!("\nhost: done");
}

fn count_keys() {
    let (library, session) = Library::begin();
    println!("\nhost: {}", library.count(session));
}

fn initialize() {
    println!("\nhost: {:#x}", Library::load().initialize());
}

#[test]
fn config_file_can_disable_the_key_availability_check() {
    let home = tempfile::tempdir().unwrap();
    std::fs::write(home.path().join("cluster.toml"), "[[node]]\nid = 0\n").unwrap();
    for (is_disabled, code) in [(false, CKR_FUNCTION_FAILED), (true, CKR_OK)] {
        let options = format!(r#"{{ "disable_key_availability_check": {is_disabled} }}"#);
        write_config(home.path(), &format!(r#"{{ "cluster": {{ "options": {options} }} }}"#));
        assert_eq!(run(call_sign_init, home.path(), ""), format!("{code:#x}"));
    }
}

fn call_sign_init() {
    let (library, session) = Library::begin();
    let key = library.make_pair(session).unwrap();
    let mut mechanism = CK_MECHANISM { mechanism: CKM_ECDSA, ..CK_MECHANISM::default() };
    println!("\nhost: {:#x}", call!(library, C_SignInit(session, &mut mechanism, key)));
}

#[test]
fn standard_aes_key_wrap_works_once_a_padding_is_configured() {
    let home = tempfile::tempdir().unwrap();
    for (options, length) in [("", "0x70"), (r#""aes_key_wrap_mapping": "PKCS5""#, "48")] {
        write_config(home.path(), &format!(r#"{{ "cluster": {{ "options": {{ {options} }} }} }}"#));
        assert_eq!(run(wrap_with_ckm_aes_key_wrap, home.path(), ""), length);
    }
}

/// Wraps a 32-byte key with `CKM_AES_KEY_WRAP`, and prints the output's length or the error code.
/// Client SDK 3 applies PKCS#5 padding, so its output has 48 bytes: the key, 8 bytes of padding and
/// an 8-byte integrity check.
fn wrap_with_ckm_aes_key_wrap() {
    let (library, session) = Library::begin();
    let length = CK_ULONG::to_ne_bytes(32);
    let template = library::attributes(&[
        (CKA_VALUE_LEN, &length),
        (CKA_PRIVATE, &[CK_TRUE]),
        (CKA_WRAP, &[CK_TRUE]),
        (CKA_EXTRACTABLE, &[CK_TRUE]),
    ]);
    let mut generate = library::mechanism(CKM_AES_KEY_GEN, &mut [0_u8; 0]);
    let (mut key, count) = (0, template.len() as CK_ULONG);
    let template = template.as_ptr().cast_mut();
    let made = call!(library, C_GenerateKey(session, &mut generate, template, count, &mut key));
    assert_eq!(made, CKR_OK);
    let how = library::mechanism(CKM_AES_KEY_WRAP, &mut [0_u8; 0]);
    match library.wrap(session, how, key, key) {
        Ok(wrapped) => println!("\nhost: {}", wrapped.len()),
        Err(code) => println!("\nhost: {code:#x}"),
    }
}

#[test]
fn fips_mode_rejects_ecdsa_with_a_weak_hash_unless_the_config_allows_it() {
    let home = tempfile::tempdir().unwrap();
    for (options, behavior, refused) in [
        ("", "aws-5", "P-256 with SHA-1\nP-384 with SHA-1\nP-384 with SHA-256"),
        ("", "aws-3", ""),
        (r#""enable_ecdsa_with_weak_hash": true"#, "aws-5", ""),
    ] {
        write_config(home.path(), &format!(r#"{{ "cluster": {{ "options": {{ {options} }} }} }}"#));
        assert_eq!(
            run(sign_with_weak_hashes, home.path(), behavior),
            refused,
            "{options} {behavior}"
        );
    }
}

/// Tries ECDSA signatures with several curves and hashes, and prints each combination that is
/// rejected.
fn sign_with_weak_hashes() {
    let (library, session) = Library::begin();
    println!();
    let p384 = [0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22];
    for (curve, parameters) in [("P-256", &library::CURVE[..]), ("P-384", &p384)] {
        let (public, private) = ([(CKA_EC_PARAMS, parameters)], [(CKA_SIGN, &[CK_TRUE][..])]);
        let key = library.generate_pair(session, CKM_EC_KEY_PAIR_GEN, &public, &private).unwrap();
        for (hash, number) in [
            ("SHA-1", CKM_ECDSA_SHA1),
            ("SHA-256", CKM_ECDSA_SHA256),
            ("SHA-384", CKM_ECDSA_SHA384),
        ] {
            let how = library::mechanism(number, &mut [0_u8; 0]);
            match library.sign_data(session, how, key, b"data") {
                Ok(_) => {}
                Err(code) => {
                    assert_eq!(code, CKR_FUNCTION_FAILED);
                    println!("host: {curve} with {hash}");
                }
            }
        }
    }
}

#[test]
fn invalid_config_file_fails_initialization_and_logs_the_reason() {
    let address =
        |address| format!(r#"{{ "cluster": {{ "servers": [{{ "hostname": "{address}" }}] }} }}"#);
    let own = address("10.0.0.1");
    for (clusters, code, reason) in [
        (address("%%HSM_IP_ADDRESS%%"), "0x5", "hostname has invalid value"),
        (format!("{own}, {own}"), "0x5", "lack a cluster_id"),
        (format!("{own}, {}", cluster_entry("../x")), "0x5", "can't be the name of a cluster"),
        (String::new(), "0x5", "names no cluster"),
        (own.clone(), "0x0", ""),
    ] {
        let home = tempfile::tempdir().unwrap();
        write_config(home.path(), &clusters);
        assert_eq!(run(initialize, home.path(), ""), code, "{clusters}");
        let log = std::fs::read_to_string(home.path().join("log")).unwrap_or_default();
        assert!(log.contains(reason), "{log}");
        let failure = "[cloudhsm_pkcs11] C_Initialize failed, returning 0x00000005: ";
        assert_eq!(log.contains(failure), code == "0x5", "{log}");
    }
    let home = tempfile::tempdir().unwrap();
    std::fs::write(home.path().join("cloudhsm-pkcs11.cfg"), "{").unwrap();
    assert_eq!(run(initialize, home.path(), ""), "0x5");
}

#[test]
fn installed_library_finds_its_config_file_relative_to_its_own_path() {
    let home = tempfile::tempdir().unwrap();
    for directory in ["lib", "etc"] {
        std::fs::create_dir(home.path().join(directory)).unwrap();
    }
    let original = kmu_test_support::library_path();
    std::fs::copy(original, home.path().join("lib/libcloudhsm_pkcs11.so")).unwrap();
    // Applications may load the library through a symlink in another directory.
    std::os::unix::fs::symlink("lib/libcloudhsm_pkcs11.so", home.path().join("link.so")).unwrap();
    let codes = || {
        [
            run(initialize_installed_library, home.path(), ""),
            run(initialize_through_symlink, home.path(), ""),
        ]
    };
    assert_eq!(codes(), ["0x0", "0x0"]);
    write_config(home.path(), "");
    std::fs::rename(
        home.path().join("cloudhsm-pkcs11.cfg"),
        home.path().join("etc/cloudhsm-pkcs11.cfg"),
    )
    .unwrap();
    assert_eq!(codes(), ["0x5", "0x5"]);
}

fn initialize_installed_library() {
    initialize_library_at("lib/libcloudhsm_pkcs11.so");
}

fn initialize_through_symlink() {
    initialize_library_at("link.so");
}

fn initialize_library_at(name: &str) {
    let home = std::env::var_os("HOME").unwrap();
    println!("\nhost: {:#x}", Library::load_from(&Path::new(&home).join(name)).initialize());
}

#[test]
fn only_one_of_two_library_copies_can_be_initialized_at_a_time() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(load_two_copies, home.path(), ""), "done");
}

fn load_two_copies() {
    let original = kmu_test_support::library_path();
    let copy = Path::new(&std::env::var_os("HOME").unwrap()).join("copy.so");
    std::fs::copy(original, &copy).unwrap();
    let (first, second) = (Library::load(), Library::load_from(&copy));
    assert_eq!((first.initialize(), second.initialize()), (CKR_OK, CKR_GENERAL_ERROR));
    first.make_pair(first.log_in()).unwrap();
    assert_eq!(call!(first, C_Finalize(null_mut())), CKR_OK);
    assert_eq!((second.initialize(), first.initialize()), (CKR_OK, CKR_GENERAL_ERROR));
    assert_eq!(second.count(second.log_in()), 2);
    println!("\nhost: done");
}
