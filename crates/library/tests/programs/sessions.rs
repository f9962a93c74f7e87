//! Tests `C_OpenSession` failures.

use std::path::Path;
use std::ptr::null_mut;

use cryptoki_sys::*;

use crate::child::run;
use crate::library::{Library, call};
use crate::plain_attributes::Token;

crate::child::programs![open_session_during_outage, open_session_with_faults, exhaust_sessions];

fn run_with_each_library(program: impl Fn() + Copy) {
    for behavior in ["aws-5", "aws-3", "azure", "standard"] {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join("faults"), "").unwrap();
        assert_eq!(run(program, home.path(), behavior), "done", "{behavior}");
    }
}

fn behavior() -> String {
    std::env::var("KMU_PKCS11").unwrap()
}

fn set_faults(lines: &str) {
    std::fs::write(Path::new(&std::env::var_os("KMU_FAULTS").unwrap()), lines).unwrap();
}

fn try_open_session(library: Library) -> CK_RV {
    let slot = library.slots()[0];
    call!(library, C_OpenSession(slot, CKF_SERIAL_SESSION, null_mut(), None, &mut 0))
}

/// The other libraries can.
#[test]
fn sdk_3_and_azure_cannot_open_a_session_during_an_outage() {
    run_with_each_library(open_session_during_outage);
}

fn open_session_during_outage() {
    let token = Token::anonymous();
    let code = if matches!(&*behavior(), "aws-3" | "azure") { CKR_DEVICE_ERROR } else { CKR_OK };
    for faults in ["unreachable", "unreachable\nC_OpenSession: pass"] {
        set_faults(faults);
        assert_eq!(try_open_session(token.library), code, "{faults}");
    }
    set_faults("");
    assert_eq!(try_open_session(token.library), CKR_OK);
}

#[test]
fn c_open_session_ignores_injected_faults_unless_they_name_c_open_session() {
    run_with_each_library(open_session_with_faults);
}

fn open_session_with_faults() {
    let token = Token::begin();
    set_faults("any: down\nread: down\nC_OpenSession: pass\nC_OpenSession: code CKR_HOST_MEMORY");
    assert_eq!(
        [(); 3].map(|()| try_open_session(token.library)),
        [CKR_OK, CKR_HOST_MEMORY, CKR_OK]
    );
    assert_eq!(token.import_aes_key(&[]), Err(CKR_DEVICE_ERROR));

    set_faults("C_OpenSession: session lost");
    assert_eq!(try_open_session(token.library), CKR_SESSION_HANDLE_INVALID);
    let (library, session) = (token.library, token.library.log_in());
    assert_eq!(token.import_aes_key(&[]), Err(CKR_SESSION_HANDLE_INVALID));
    library.make_pair(session).unwrap();
}

#[test]
fn exceeding_the_session_limit_returns_the_library_specific_error() {
    run_with_each_library(exhaust_sessions);
}

fn exhaust_sessions() {
    let token = Token::anonymous();
    assert!((1..1024).all(|_| try_open_session(token.library) == CKR_OK));
    let code = if behavior() == "aws-3" { CKR_ARGUMENTS_BAD } else { CKR_SESSION_COUNT };
    assert_eq!(try_open_session(token.library), code);
    assert_eq!(call!(token.library, C_CloseSession(token.session)), CKR_OK);
    assert_eq!(try_open_session(token.library), CKR_OK);
}
