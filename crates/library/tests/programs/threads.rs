//! Tests that closing a session, logging out and finalizing are safe while other threads use the
//! library.

use std::ptr::null_mut;
use std::thread;
use std::time::Duration;

use crate::child::run;
use crate::library::{self, Library, attributes, call, mechanism};
use cryptoki_sys::*;

crate::child::programs![
    close_session_while_another_opens,
    log_out_during_key_generation,
    finalize_during_key_generation
];

const YES: &[u8] = &[CK_TRUE];
const NO: &[u8] = &[CK_FALSE];

/// Logs in, unless another thread already has.
fn log_in(library: Library, session: CK_SESSION_HANDLE) {
    let (pin, length) = (library::PIN.as_ptr().cast_mut(), library::PIN.len());
    let code = call!(library, C_Login(session, CKU_USER, pin, length.try_into().unwrap()));
    assert!([CKR_OK, CKR_USER_ALREADY_LOGGED_IN].contains(&code), "{code:#x}");
}

/// Generates an AES key, and returns the return code and the handle.
fn generate_aes_key(
    library: Library,
    session: CK_SESSION_HANDLE,
    token: &[u8],
    private: &[u8],
) -> (CK_RV, CK_OBJECT_HANDLE) {
    let length = CK_ULONG::to_ne_bytes(32);
    let template = [(CKA_VALUE_LEN, &length[..]), (CKA_TOKEN, token), (CKA_PRIVATE, private)];
    let (mut template, mut key) = (attributes(&template), 0);
    let (mut how, template) = (mechanism(CKM_AES_KEY_GEN, &mut [0_u8; 0]), template.as_mut_ptr());
    (call!(library, C_GenerateKey(session, &mut how, template, 3, &mut key)), key)
}

/// True if `key` is a valid handle whose label can be read.
fn key_exists(library: Library, session: CK_SESSION_HANDLE, key: CK_OBJECT_HANDLE) -> bool {
    let mut label = attributes(&[(CKA_LABEL, &[])]);
    call!(library, C_GetAttributeValue(session, key, label.as_mut_ptr(), 1)) == CKR_OK
}

#[test]
fn closing_a_session_does_not_log_out_a_concurrently_opened_one() {
    for behavior in ["standard", "aws-5"] {
        let home = tempfile::tempdir().unwrap();
        assert_eq!(
            run(close_session_while_another_opens, home.path(), behavior),
            "done",
            "{behavior}"
        );
    }
}

fn close_session_while_another_opens() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let mut last = library.log_in();
    for round in 0..30 {
        last = thread::scope(|scope| {
            let new = scope.spawn(move || {
                let (library, session) = (library, library.open_session());
                log_in(library, session);
                let (code, key) = generate_aes_key(library, session, NO, YES);
                assert_eq!(code, CKR_OK, "round {round}");
                assert!(key_exists(library, session, key), "round {round}");
                session
            });
            assert_eq!(call!(library, C_CloseSession(last)), CKR_OK);
            new.join().unwrap()
        });
    }
    println!("\nhost: done");
}

#[test]
fn key_generation_racing_with_logout_succeeds_or_creates_nothing() {
    let home = tempfile::tempdir().unwrap();
    assert_eq!(run(log_out_during_key_generation, home.path(), "standard"), "done");
}

fn log_out_during_key_generation() {
    let library = Library::load();
    assert_eq!(library.initialize(), CKR_OK);
    let session = library.open_session();
    for round in 0..50 {
        log_in(library, session);
        let (token, private) = if round % 2 == 0 { (YES, YES) } else { (NO, NO) };
        let (code, key) = thread::scope(|scope| {
            let made = scope.spawn(move || {
                let (library, session) = (library, library.open_session());
                generate_aes_key(library, session, token, private)
            });
            assert_eq!(call!(library, C_Logout(session)), CKR_OK);
            made.join().unwrap()
        });
        if token == NO {
            assert_eq!((code, key_exists(library, session, key)), (CKR_OK, true), "round {round}");
            continue;
        }
        assert!(!key_exists(library, session, key), "round {round}");
        log_in(library, session);
        let expected = if code == CKR_OK { CKR_OK } else { CKR_USER_NOT_LOGGED_IN };
        let mut kept = attributes(&[(CKA_TOKEN, YES)]);
        assert_eq!(call!(library, C_FindObjectsInit(session, kept.as_mut_ptr(), 1)), CKR_OK);
        let (mut found, mut count) = ([0; 2], 0);
        call!(library, C_FindObjects(session, found.as_mut_ptr(), 2, &mut count));
        assert_eq!(call!(library, C_FindObjectsFinal(session)), CKR_OK);
        assert_eq!((code, count), (expected, u64::from(code == CKR_OK)), "round {round}");
        if count == 1 {
            assert_eq!(call!(library, C_DestroyObject(session, found[0])), CKR_OK);
        }
    }
    println!("\nhost: done");
}

/// A signal handler may call `C_Finalize` while its thread is inside another PKCS#11 call. Waiting
/// for that call to return would deadlock.
#[test]
fn c_finalize_does_not_wait_for_calls_in_progress() {
    let home = tempfile::tempdir().unwrap();
    std::fs::write(home.path().join("faults"), "C_GenerateKey: delay 3600000\n").unwrap();
    assert_eq!(run(finalize_during_key_generation, home.path(), ""), "done");
}

fn finalize_during_key_generation() {
    let (library, session) = Library::begin();
    thread::spawn(move || {
        let library = library;
        generate_aes_key(library, session, NO, YES)
    });
    // Give the other thread time to start its call. The test also passes if it starts later.
    thread::sleep(Duration::from_millis(100));
    assert_eq!(call!(library, C_Finalize(null_mut())), CKR_OK);
    println!("\nhost: done");
}
