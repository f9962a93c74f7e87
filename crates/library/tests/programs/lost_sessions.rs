//! Tests how an application recovers from an injected `session lost` fault.

use std::io::Write;
use std::ptr::null_mut;
use std::thread;

use crate::child::run;
use crate::library::{self, Library, attributes, call, mechanism};
use cryptoki_sys::*;

crate::child::programs![
    check_state_after_session_loss,
    reinitialize_after_session_loss,
    reinitialize_after_one_shot_fault,
    inject_session_loss_per_function,
    reopen_lost_sessions_in_threads,
    generate_random_with_faults,
    generate_pair_during_session_loss
];

fn run_with_each_library(program: impl Fn() + Copy) {
    for behavior in ["aws-5", "aws-3", "azure", "standard"] {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join("faults"), "").unwrap();
        assert_eq!(run(program, home.path(), behavior), "done", "{behavior}");
    }
}

pub fn add_fault(line: &str) {
    let file = std::fs::File::options().append(true).open(std::env::var("KMU_FAULTS").unwrap());
    writeln!(file.unwrap(), "{line}").unwrap();
}

fn session_state(library: Library, session: CK_SESSION_HANDLE) -> Result<CK_STATE, CK_RV> {
    let mut info = CK_SESSION_INFO::default();
    library::checked(call!(library, C_GetSessionInfo(session, &mut info))).map(|()| info.state)
}

fn log_in(library: Library, session: CK_SESSION_HANDLE) -> CK_RV {
    let (pin, length) = (library::PIN.as_ptr().cast_mut(), library::PIN.len());
    call!(library, C_Login(session, CKU_USER, pin, length.try_into().unwrap()))
}

fn generate_session_key(library: Library, session: CK_SESSION_HANDLE, private: CK_BBOOL) -> CK_RV {
    let (length, private) = (CK_ULONG::to_ne_bytes(32), [private]);
    let template =
        [(CKA_VALUE_LEN, &length[..]), (CKA_TOKEN, &[CK_FALSE]), (CKA_PRIVATE, &private)];
    let (mut template, mut how) =
        (attributes(&template), mechanism(CKM_AES_KEY_GEN, &mut [0_u8; 0]));
    call!(library, C_GenerateKey(session, &mut how, template.as_mut_ptr(), 3, &mut 0))
}

fn sign(library: Library, session: CK_SESSION_HANDLE, key: CK_OBJECT_HANDLE) -> Result<(), CK_RV> {
    library.sign_data(session, mechanism(CKM_ECDSA, &mut [0_u8; 0]), key, &[7; 32]).map(drop)
}

/// Searches for the private key, and signs with it.
fn find_and_sign(library: Library, session: CK_SESSION_HANDLE) -> Result<(), CK_RV> {
    let class = CKO_PRIVATE_KEY.to_ne_bytes();
    let (mut wanted, mut key) = (attributes(&[(CKA_CLASS, &class)]), 0);
    library::checked(call!(library, C_FindObjectsInit(session, wanted.as_mut_ptr(), 1)))?;
    library::checked(call!(library, C_FindObjects(session, &mut key, 1, &mut 0)))?;
    library::checked(call!(library, C_FindObjectsFinal(session)))?;
    assert_ne!(key, 0, "a search that succeeds finds the key");
    sign(library, session, key)
}

#[test]
fn session_loss_discards_login_and_session_keys_but_a_new_login_works() {
    run_with_each_library(check_state_after_session_loss);
}

fn check_state_after_session_loss() {
    let (library, session) = Library::begin();
    let behavior = std::env::var("KMU_PKCS11").unwrap();
    let (other, key) = (library.open_session(), library.make_pair(session).unwrap());
    assert_eq!((generate_session_key(library, other, CK_TRUE), library.count(other)), (CKR_OK, 3));
    add_fault("C_Sign: session lost");
    assert_eq!(sign(library, session, key), Err(CKR_SESSION_HANDLE_INVALID));
    for old in [session, other] {
        assert_eq!(session_state(library, old), Err(CKR_SESSION_HANDLE_INVALID));
        assert_eq!(log_in(library, old), CKR_SESSION_HANDLE_INVALID);
        assert_eq!(call!(library, C_CloseSession(old)), CKR_SESSION_HANDLE_INVALID);
    }
    let new = library.open_session();
    assert_eq!(
        (session_state(library, new), log_in(library, new)),
        (Ok(CKS_RW_PUBLIC_SESSION), CKR_OK)
    );
    // With Client SDK 3 and Azure, the old key handle still works after the session loss, because
    // those libraries use the HSM's own key handles.
    let lasts = behavior == "aws-3" || behavior == "azure";
    assert_eq!(sign(library, new, key), if lasts { Ok(()) } else { Err(CKR_KEY_HANDLE_INVALID) });
    assert_eq!((find_and_sign(library, new), library.count(new)), (Ok(()), 2));

    add_fault("use: session lost user bob");
    add_fault("C_SignInit: session lost code CKR_USER_NOT_LOGGED_IN");
    assert_eq!(find_and_sign(library, new), Err(CKR_USER_NOT_LOGGED_IN));
    assert_eq!(session_state(library, new), Err(CKR_SESSION_HANDLE_INVALID));

    if behavior == "standard" {
        add_fault("C_CreateObject: session lost code CKR_DEVICE_REMOVED");
        let data = [(CKA_CLASS, &CKO_DATA.to_ne_bytes()[..]), (CKA_TOKEN, &[CK_TRUE])];
        assert_eq!(library.create(library.log_in(), &data), Err(CKR_DEVICE_REMOVED));
        let guest = library.open_session();
        assert_eq!(generate_session_key(library, guest, CK_FALSE), CKR_OK);
        add_fault("C_GenerateKey: session lost");
        assert_eq!(generate_session_key(library, guest, CK_FALSE), CKR_SESSION_HANDLE_INVALID);
        let guest = library.open_session();
        // The two visible objects are the new session key and the key pair's public key.
        assert_eq!(
            (generate_session_key(library, guest, CK_FALSE), library.count(guest)),
            (CKR_OK, 2)
        );
    }
    println!("host: done");
}

#[test]
fn reinitializing_the_library_does_not_reset_how_often_a_fault_has_occurred() {
    run_with_each_library(reinitialize_after_session_loss);
}

fn reinitialize_after_session_loss() {
    let (library, mut session) = Library::begin();
    library.make_pair(session).unwrap();
    add_fault("C_Sign: session lost times 2");
    let lost = Err(CKR_SESSION_HANDLE_INVALID);
    for expected in [lost, lost, Ok(()), Ok(())] {
        assert_eq!(find_and_sign(library, session), expected);
        assert_eq!(
            (call!(library, C_Finalize(null_mut())), library.initialize()),
            (CKR_OK, CKR_OK)
        );
        session = library.log_in();
    }
    add_fault("C_Sign: session lost times 2");
    assert_eq!(find_and_sign(library, session), lost);
    println!("host: done");
}

#[test]
fn one_shot_fault_does_not_fire_again_until_the_cluster_is_recreated() {
    run_with_each_library(reinitialize_after_one_shot_fault);
}

fn reinitialize_after_one_shot_fault() {
    add_fault("C_GenerateKey: code CKR_DEVICE_ERROR user Example_User");
    let library = Library::load();
    let generate = || {
        assert_eq!(library.initialize(), CKR_OK);
        let code = generate_session_key(library, library.log_in(), CK_TRUE);
        assert_eq!(call!(library, C_Finalize(null_mut())), CKR_OK);
        code
    };
    assert_eq!([generate(), generate()], [CKR_DEVICE_ERROR, CKR_OK]);
    std::fs::remove_dir_all(std::env::var("HOME").unwrap() + "/.local/share/kmu").unwrap();
    assert_eq!([generate(), generate()], [CKR_DEVICE_ERROR, CKR_OK]);
    println!("host: done");
}

#[test]
fn session_can_be_lost_during_calls_such_as_login_and_search() {
    run_with_each_library(inject_session_loss_per_function);
}

fn inject_session_loss_per_function() {
    let (library, session) = Library::begin();
    library.make_pair(session).unwrap();
    let slot = library.slots()[0];
    assert_eq!(call!(library, C_CloseSession(session)), CKR_OK);
    let functions: [(&str, &dyn Fn(CK_SESSION_HANDLE) -> CK_RV); 5] = [
        ("C_Logout", &|session| call!(library, C_Logout(session))),
        ("C_CloseSession", &|session| call!(library, C_CloseSession(session))),
        ("C_CloseAllSessions", &|_| call!(library, C_CloseAllSessions(slot))),
        ("C_FindObjectsInit", &|session| call!(library, C_FindObjectsInit(session, null_mut(), 0))),
        ("C_GenerateKeyPair", &|session| library.make_pair(session).unwrap_err()),
    ];
    for (name, function) in functions {
        let session = library.log_in();
        assert_eq!(library.count(session), 2);
        add_fault(&format!("{name}: session lost"));
        assert_eq!(function(session), CKR_SESSION_HANDLE_INVALID, "{name}");
        assert_eq!(session_state(library, session), Err(CKR_SESSION_HANDLE_INVALID), "{name}");
    }
    add_fault("C_Login: session lost");
    let session = library.open_session();
    assert_eq!([(); 2].map(|()| log_in(library, session)), [CKR_SESSION_HANDLE_INVALID; 2]);
    assert_eq!(library.count(library.log_in()), 2);
    println!("host: done");
}

#[test]
fn concurrent_threads_resume_signing_after_their_sessions_are_lost() {
    run_with_each_library(reopen_lost_sessions_in_threads);
}

fn reopen_lost_sessions_in_threads() {
    const LOSSES: usize = 10;
    let (library, session) = Library::begin();
    library.make_pair(session).unwrap();
    add_fault(&["C_Sign: pass times 5\nC_Sign: session lost"; LOSSES].join("\n"));
    let work = move || {
        let (mut session, mut signed, mut repairs) = (library.open_session(), 0, 0);
        while signed < 100 {
            let result = match log_in(library, session) {
                CKR_OK | CKR_USER_ALREADY_LOGGED_IN => find_and_sign(library, session),
                code => Err(code),
            };
            match result {
                Ok(()) => signed += 1,
                Err(code) => {
                    assert_eq!(code, CKR_SESSION_HANDLE_INVALID);
                    (session, repairs) = (library.open_session(), repairs + 1);
                }
            }
        }
        repairs
    };
    let repairs = [(); 4].map(|()| thread::spawn(work)).map(|thread| thread.join().unwrap());
    assert!(repairs.iter().all(|repairs| *repairs <= LOSSES), "{repairs:?}");
    assert!(repairs.iter().sum::<usize>() >= LOSSES, "{repairs:?}");
    println!("host: done");
}

/// Faults on `any` or `read` don't affect it, but a fault on `C_GenerateRandom` does.
#[test]
fn generating_random_bytes_fails_during_an_outage() {
    run_with_each_library(generate_random_with_faults);
}

fn generate_random_with_faults() {
    let (library, session) = Library::begin();
    let random = || call!(library, C_GenerateRandom(session, [0; 32].as_mut_ptr(), 32));
    add_fault("unreachable");
    assert_eq!(random(), CKR_DEVICE_ERROR);
    add_fault("reachable\nany: down\nread: down\nC_GenerateRandom: code CKR_RANDOM_NO_RNG");
    assert_eq!([random(), random()], [CKR_RANDOM_NO_RNG, CKR_OK]);
    assert_eq!(generate_session_key(library, session, CK_TRUE), CKR_DEVICE_ERROR);
    add_fault("C_GenerateRandom: session lost");
    assert_eq!([random(), random()], [CKR_SESSION_HANDLE_INVALID; 2]);
    println!("host: done");
}

#[test]
fn no_key_is_created_if_the_session_is_lost_during_key_generation() {
    run_with_each_library(generate_pair_during_session_loss);
}

fn generate_pair_during_session_loss() {
    let (library, session) = Library::begin();
    let other = library.open_session();
    // Invalidate the sessions in the middle of `C_GenerateKeyPair`, which takes 400 ms:
    // `C_GenerateRandom` triggers the fault after 100 ms. The timing isn't guaranteed, so the
    // assertions also allow the key pair to be created first.
    add_fault("C_GenerateKeyPair: delay 400\nC_GenerateRandom: delay 100 session lost");
    let creating = thread::spawn(move || library.make_pair(session));
    let lost = call!(library, C_GenerateRandom(other, [0].as_mut_ptr(), 1));
    assert_eq!(lost, CKR_SESSION_HANDLE_INVALID);
    let created = creating.join().unwrap().map(drop);
    match library.count(library.log_in()) {
        0 => assert_eq!(created, Err(CKR_SESSION_HANDLE_INVALID)),
        count => assert_eq!((created, count), (Ok(()), 2)),
    }
    println!("host: done");
}
