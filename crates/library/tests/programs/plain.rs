//! Tests logins, concurrent edits and access to private and non-private objects with
//! `KMU_PKCS11=standard`.

use std::thread;

use crate::child::{command_in, run};
use crate::library::{self, CURVE, Library, Template, attributes, call};
use cryptoki_sys::*;
use kmu_cluster_setup::Options;
use kmu_hsm::fault::Operation;

crate::child::programs![
    use_keys_without_login,
    log_in_with_lost_response,
    close_the_last_session,
    set_attributes_in_two_threads,
    access_private_data_as_two_users,
    store_ownerless_private_object,
    find_object_as_another_user,
    read_all_objects
];

const YES: &[u8] = &[CK_TRUE];
const NO: &[u8] = &[CK_FALSE];

fn log_in(library: Library, session: CK_SESSION_HANDLE, pin: &[u8]) {
    let (pin, length) = (pin.as_ptr().cast_mut(), pin.len().try_into().unwrap());
    assert_eq!(call!(library, C_Login(session, CKU_USER, pin, length)), CKR_OK);
}

/// Reads an object's label, and returns the return code.
fn read_label(library: Library, session: CK_SESSION_HANDLE, object: CK_OBJECT_HANDLE) -> CK_RV {
    let mut label = attributes(&[(CKA_LABEL, &[0; 32])]);
    call!(library, C_GetAttributeValue(session, object, label.as_mut_ptr(), 1))
}

#[test]
fn session_keys_with_cka_private_false_work_before_login_and_after_logout() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(use_keys_without_login, home.path(), "standard"), "done");
}

fn import_aes_key(
    library: Library,
    session: CK_SESSION_HANDLE,
    token: &[u8],
    private: &[u8],
) -> Result<CK_OBJECT_HANDLE, CK_RV> {
    let (class, kind) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_AES.to_ne_bytes());
    library.create(
        session,
        &[
            (CKA_CLASS, &class),
            (CKA_KEY_TYPE, &kind),
            (CKA_VALUE, &[7; 16]),
            (CKA_TOKEN, token),
            (CKA_PRIVATE, private),
        ],
    )
}

fn use_keys_without_login() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let (session, other) = (library.open_session(), library.open_session());
    for (token, private) in [(NO, YES), (YES, NO), (YES, YES)] {
        assert_eq!(import_aes_key(library, session, token, private), Err(CKR_USER_NOT_LOGGED_IN));
    }
    let encrypt = |key| {
        let ecb = library::mechanism(CKM_AES_ECB, &mut [0_u8; 0]);
        library.encrypt(session, ecb, key, &[1; 16])
    };
    let first = import_aes_key(library, session, NO, NO).unwrap();
    let block = encrypt(first).unwrap();
    assert_eq!(library.count(session), 1);

    log_in(library, session, library::PIN);
    assert_eq!(encrypt(first), Ok(block.clone()));
    let second = import_aes_key(library, other, NO, NO).unwrap();
    let private = import_aes_key(library, session, NO, YES).unwrap();
    let curve = [(CKA_EC_PARAMS, &CURVE[..]), (CKA_TOKEN, YES)];
    let pair = library.generate_both(session, CKM_EC_KEY_PAIR_GEN, &curve, &[(CKA_TOKEN, YES)]);
    let (public, hidden) = pair.unwrap();
    assert_eq!(library.count(session), 5);

    assert_eq!(call!(library, C_Logout(session)), CKR_OK);
    assert_eq!(library.count(session), 3);
    assert_eq!((encrypt(first), encrypt(second)), (Ok(block.clone()), Ok(block)));
    assert_eq!(encrypt(private), Err(CKR_KEY_HANDLE_INVALID));
    assert_eq!(read_label(library, session, public), CKR_OK);

    log_in(library, session, library::PIN);
    assert_eq!(read_label(library, session, public), CKR_OK);
    assert_eq!(read_label(library, session, hidden), CKR_OBJECT_HANDLE_INVALID);
    assert_eq!(call!(library, C_CloseSession(other)), CKR_OK);
    assert_eq!(encrypt(second), Err(CKR_KEY_HANDLE_INVALID), "it ends with its session");
    assert_eq!(call!(library, C_CloseSession(session)), CKR_OK);
    assert_eq!(library.count(library.open_session()), 1, "only the public token key is left");
    println!("\nhost: done");
}

#[test]
fn login_takes_effect_even_if_its_response_is_lost() {
    for behavior in ["standard", "aws-5"] {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join("faults"), "C_Login: stop after\n").unwrap();
        assert_eq!(run(log_in_with_lost_response, home.path(), behavior), "done", "{behavior}");
    }
}

fn log_in_with_lost_response() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let session = library.open_session();
    // Creating a key before the login succeeds only with `KMU_PKCS11=standard`.
    let public = import_aes_key(library, session, NO, NO);
    // With `KMU_PKCS11=aws-5`, this call leaves a connection in the pool that isn't logged in. The
    // first `C_Login` below takes effect but returns an injected error, and `make_pair` must then
    // work despite that stale connection.
    assert_eq!(call!(library, C_GenerateRandom(session, [0; 8].as_mut_ptr(), 8)), CKR_OK);
    let log_in = || {
        let (pin, length) = (library::PIN.as_ptr().cast_mut(), library::PIN.len());
        call!(library, C_Login(session, CKU_USER, pin, length.try_into().unwrap()))
    };
    assert_eq!((log_in(), log_in()), (CKR_DEVICE_ERROR, CKR_USER_ALREADY_LOGGED_IN));
    library.make_pair(session).unwrap();
    if let Ok(public) = public {
        assert_eq!(read_label(library, session, public), CKR_OK);
    }
    println!("\nhost: done");
}

#[test]
fn closing_the_last_session_logs_out_even_if_no_hsm_responds() {
    let home = tempfile::tempdir().unwrap();
    for fault in ["C_CloseSession: down", "C_CloseSession: stop after", "node 0 down"] {
        for behavior in ["standard", "aws-5"] {
            std::fs::write(home.path().join("cluster.toml"), "[[node]]\nid = 0\n").unwrap();
            std::fs::write(home.path().join("faults"), "").unwrap();
            std::fs::write(home.path().join("next faults"), fault).unwrap();
            assert_eq!(
                run(close_the_last_session, home.path(), behavior),
                "done",
                "{behavior}: {fault}"
            );
        }
    }
}

fn close_the_last_session() {
    let home = std::path::PathBuf::from(std::env::var_os("HOME").unwrap());
    let (library, session) = Library::begin();
    std::fs::copy(home.join("next faults"), home.join("faults")).unwrap();
    assert_eq!(call!(library, C_CloseSession(session)), CKR_DEVICE_ERROR);
    std::fs::write(home.join("faults"), "").unwrap();
    let (session, mut info) = (library.open_session(), CK_SESSION_INFO::default());
    assert_eq!(call!(library, C_GetSessionInfo(session, &mut info)), CKR_OK);
    assert_eq!(info.state, CKS_RW_PUBLIC_SESSION);
    log_in(library, session, library::PIN);
    println!("\nhost: done");
}

#[test]
fn concurrent_attribute_updates_do_not_overwrite_each_other() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(set_attributes_in_two_threads, home.path(), "standard"), "done");
}

fn set_attributes_in_two_threads() {
    let (library, session) = Library::begin();
    let key = import_aes_key(library, session, YES, YES).unwrap();
    for round in 0..50_u8 {
        let value = [b'a' + round % 26; 4];
        thread::scope(|scope| {
            for attribute in [CKA_LABEL, CKA_ID] {
                scope.spawn(move || {
                    let (library, session) = (library, library.open_session());
                    let mut edit = attributes(&[(attribute, &value)]);
                    let edit = edit.as_mut_ptr();
                    assert_eq!(call!(library, C_SetAttributeValue(session, key, edit, 1)), CKR_OK);
                    assert_eq!(call!(library, C_CloseSession(session)), CKR_OK);
                });
            }
        });
        for attribute in [CKA_LABEL, CKA_ID] {
            let mut read = [0; 4];
            let place = read.as_mut_ptr().cast();
            let mut asked = CK_ATTRIBUTE { type_: attribute, pValue: place, ulValueLen: 4 };
            assert_eq!(call!(library, C_GetAttributeValue(session, key, &mut asked, 1)), CKR_OK);
            assert_eq!(read, value, "{attribute:#x} in round {round}");
        }
    }
    println!("\nhost: done");
}

#[test]
fn private_objects_are_only_visible_to_their_owner() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(access_private_data_as_two_users, home.path(), "standard"), "done");
}

fn access_private_data_as_two_users() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let session = library.open_session();
    let class = CKO_DATA.to_ne_bytes();
    let note: Template<'_> = &[(CKA_CLASS, &class), (CKA_PRIVATE, YES), (CKA_VALUE, b"secret")];
    assert_eq!(library.create(session, note), Err(CKR_USER_NOT_LOGGED_IN));
    log_in(library, session, b"alice:example_pwd");
    library.create(session, note).unwrap();
    let kept = library.create(session, &[note, &[(CKA_TOKEN, YES)]].concat()).unwrap();
    assert_eq!(library.count(session), 2);
    assert_eq!(call!(library, C_Logout(session)), CKR_OK);
    assert_eq!(library.count(session), 0);

    log_in(library, session, b"bob:example_pwd");
    assert_eq!(library.count(session), 0);
    assert_eq!(read_label(library, session, kept), CKR_OBJECT_HANDLE_INVALID);
    assert_eq!(call!(library, C_DestroyObject(session, kept)), CKR_OBJECT_HANDLE_INVALID);
    assert_eq!(call!(library, C_Logout(session)), CKR_OK);

    log_in(library, session, b"alice:example_pwd");
    assert_eq!(library.count(session), 1, "session objects end with the login");
    assert_eq!(call!(library, C_DestroyObject(session, kept)), CKR_OK);
    assert_eq!(library.count(session), 0);
    println!("\nhost: done");
}

/// Older versions of kmu stored these objects without an owner.
#[test]
fn private_object_from_an_older_version_is_visible_to_another_user() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(store_ownerless_private_object, home.path(), "standard"), "done");
    assert_eq!(run(find_object_as_another_user, home.path(), "standard"), "done");
}

#[test]
fn only_a_private_object_from_an_older_version_gets_a_warning() {
    let home = tempfile::tempdir().unwrap();
    let warnings = || {
        let output = command_in(read_all_objects, home.path(), "standard").output().unwrap();
        let log = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{log}");
        log.matches("stored by an earlier version").count()
    };

    assert_eq!(warnings(), 0);
    assert_eq!(run(store_ownerless_private_object, home.path(), "standard"), "done");
    assert_eq!(warnings(), 1);
}

/// Creates a private session object and a private token object, and then reads every object.
fn read_all_objects() {
    let (library, session) = Library::begin();
    let class = CKO_DATA.to_ne_bytes();
    for is_token in [NO, YES] {
        let note = [(CKA_CLASS, &class[..]), (CKA_PRIVATE, YES), (CKA_TOKEN, is_token)];
        library.create(session, &note).unwrap();
    }

    let objects = library.objects(session);
    assert!(objects.len() >= 2);
    for object in objects {
        assert_eq!(read_label(library, session, object), CKR_OK);
    }
}

/// Stores a data object with `CKA_PRIVATE` set but no owner, as earlier versions of kmu did. It
/// goes in the certificate storage, which the cluster's users share.
fn store_ownerless_private_object() {
    let opened = kmu_cluster_setup::open(Options::from_environment().unwrap()).unwrap();
    let mut session = opened.cluster.session().unwrap();
    let class = CKO_DATA.to_ne_bytes();
    let attributes = [(CKA_CLASS, &class[..]), (CKA_PRIVATE, YES), (CKA_TOKEN, YES)];
    let attributes = attributes.map(|(attribute, value)| (attribute.try_into().unwrap(), value));
    session.begin(Operation::Create).add_certificate(&attributes).into_result().unwrap();
    println!("\nhost: done");
}

fn find_object_as_another_user() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let session = library.open_session();
    assert_eq!(library.count(session), 0);
    log_in(library, session, b"bob:example_pwd");
    assert_eq!(library.count(session), 1);
    println!("\nhost: done");
}
