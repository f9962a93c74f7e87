//! Wrappers that look up a call's slot or session, catch panics and log the result.

use cryptoki_sys::*;
use kmu_client::lock;

use super::initialization::{slots, slots_if_open};
use crate::pkcs11::call::Call;
use crate::pkcs11::error::{Error, Result};
use crate::pkcs11::log;
use crate::pkcs11::session::SessionState;
use crate::pkcs11::slot::{OpenSession, Slot};
use crate::pkcs11::slots::Slots;

/// Runs the body of a PKCS#11 function, catching any panic, and returns its `CK_RV`. The result is
/// logged along with the reason for an error, which the return code can't carry. `run` takes `()`
/// because the `function!` macro gives every body one context argument.
pub fn call(name: &str, run: impl FnOnce(()) -> Result<()>) -> CK_RV {
    let result = kmu_client::call(|| run(()));
    let (code, reason) = match &result {
        Ok(()) => (CKR_OK, ""),
        Err(error) => (error.code, &*error.reason),
    };

    log::write_result(name, code, reason);
    if code != CKR_OK {
        log::note_failure(name, code, reason);
    }
    log::end_call("PKCS#11", code);
    code
}

/// Runs a function that needs the slot list, and so requires `C_Initialize`.
pub fn with_slots(name: &str, run: impl FnOnce(&Slots) -> Result<()>) -> CK_RV {
    call(name, |()| run(&*slots()?))
}

/// Looks up the slot with this ID and passes it to `run`.
pub fn with_slot(name: &str, id: CK_SLOT_ID, run: impl FnOnce(&Slot) -> Result<()>) -> CK_RV {
    with_slots(name, |slots| {
        let slot = slots.find_by_id(id)?;
        run(slot).map_err(|error| slot.token.rules.translate(error))
    })
}

/// Looks up the session with this handle and passes it to `body`. If `body` fails, the return
/// code is changed to the one that the emulated library would use.
fn run_in_session(
    name: &'static str,
    handle: CK_SESSION_HANDLE,
    body: impl FnOnce(&Slot, Call<'_>, &OpenSession) -> Result<()>,
) -> CK_RV {
    call(name, |()| {
        let slots = slots_if_open()?.ok_or(Error::CKR_SESSION_HANDLE_INVALID)?;
        let slot = slots.find_by_session(handle)?;
        let result = slot.run(name, handle, |context, session| body(slot, context, session));
        result.map_err(|error| slot.token.rules.translate(error))
    })
}

/// Looks up a session and calls `run` without locking the session or the login. This is for
/// functions such as `C_CloseSession` and `C_Login`, which take the locks that they need
/// themselves.
pub fn with_all_sessions(
    name: &'static str,
    number: CK_SESSION_HANDLE,
    run: impl FnOnce((&Slot, Call<'_>)) -> Result<()>,
) -> CK_RV {
    run_in_session(name, number, |slot, call, _| run((slot, call)))
}

/// Looks up and locks the session with handle `number`, and passes its state to `run`.
pub fn with_session(
    name: &'static str,
    number: CK_SESSION_HANDLE,
    run: impl FnOnce((Call<'_>, &mut SessionState)) -> Result<()>,
) -> CK_RV {
    run_in_session(name, number, |slot, call, session| {
        let _login_guard = slot.hold_login();
        let mut state = lock(session);
        // Another thread may have closed the session while this thread waited for the lock.
        run((call, state.as_mut().ok_or(Error::CKR_SESSION_HANDLE_INVALID)?))
    })
}

/// Runs a function that continues an operation. Any error except `CKR_BUFFER_TOO_SMALL` ends the
/// operation.
pub fn with_operation(
    name: &'static str,
    number: CK_SESSION_HANDLE,
    end: fn(&mut SessionState),
    run: impl FnOnce((Call<'_>, &mut SessionState)) -> Result<()>,
) -> CK_RV {
    with_session(name, number, |(call, session)| {
        let result = run((call, session));
        if let Err(error) = &result
            && error.code != CKR_BUFFER_TOO_SMALL
        {
            end(session);
        }
        result
    })
}
