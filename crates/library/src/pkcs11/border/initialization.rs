//! The library between `C_Initialize` and `C_Finalize`.

use std::ffi::{CStr, OsStr, c_void};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use client::{PerProcess, lock};
use cluster_setup::Options;
use cluster_setup::client_file::Level;
use cryptoki_sys::*;

use crate::pkcs11::log::FACE;
use crate::pkcs11::refusal::{Outcome, Refusal};
use crate::pkcs11::slots::Slots;

/// The slots between `C_Initialize` and `C_Finalize`. Running calls keep them for a while longer.
static SLOTS: PerProcess<Mutex<Option<Arc<Slots>>>> = PerProcess::new();

/// The slots.
pub fn slots() -> Outcome<Arc<Slots>> {
    let slots = lock(SLOTS.get()).clone();
    slots.ok_or_else(|| match FACE.is_inherited() {
        true => {
            let reason = "only the parent of this process has called C_Initialize";
            Refusal::new(CKR_CRYPTOKI_NOT_INITIALIZED, reason)
        }
        false => CKR_CRYPTOKI_NOT_INITIALIZED.into(),
    })
}

/// Checks the arguments of `C_Initialize`. The library has locks of its own, and always uses them.
///
/// # Safety
/// The caller must meet the standard's demands.
pub unsafe fn check_arguments(arguments: *const c_void) -> Outcome<()> {
    if arguments.is_null() {
        return Ok(());
    }
    // SAFETY: the caller gives this structure, or NULL.
    let arguments = unsafe { arguments.cast::<CK_C_INITIALIZE_ARGS>().read() };
    let CK_C_INITIALIZE_ARGS { CreateMutex, DestroyMutex, LockMutex, UnlockMutex, .. } = arguments;
    let given =
        [CreateMutex.is_some(), DestroyMutex.is_some(), LockMutex.is_some(), UnlockMutex.is_some()];
    let is_half = given.contains(&true) && given.contains(&false);
    if is_half || !arguments.pReserved.is_null() { Err(CKR_ARGUMENTS_BAD.into()) } else { Ok(()) }
}

pub fn initialize() -> Outcome<()> {
    FACE.log.take_panics();
    let mut slots = lock(SLOTS.get());
    if slots.is_some() {
        return Err(CKR_CRYPTOKI_ALREADY_INITIALIZED.into());
    }
    let clusters = FACE.clusters(own_file().as_deref(), |options| Options {
        warn: |text| FACE.log.warn(text),
        find_command: leave_to_tools,
        ..options
    });
    let clusters = clusters.map_err(|error| Refusal::new(CKR_GENERAL_ERROR, error.to_string()))?;
    *slots = Some(Arc::new(Slots::open(clusters)?));
    Ok(())
}

/// Forgets the slots.
pub fn finalize() {
    *lock(SLOTS.get()) = None;
}

/// The file that the program has loaded.
pub fn own_file() -> Option<PathBuf> {
    let symbol: *const c_void = (own_file as *const ()).cast();
    // SAFETY: the structure has only pointers and addresses, and the name in it lives as long as the
    // library, which is never unloaded.
    let name = unsafe {
        let mut found: libc::Dl_info = std::mem::zeroed();
        if libc::dladdr(symbol, &mut found) == 0 || found.dli_fname.is_null() {
            return None;
        }
        CStr::from_ptr(found.dli_fname)
    };
    Some(PathBuf::from(OsStr::from_bytes(name.to_bytes())))
}

/// Accepts every command in a fault line. Only the tools know whether it exists.
fn leave_to_tools(command: &str) -> Option<&'static str> {
    FACE.log.write(
        Level::Info,
        &format_args!(
            "the fault for {command} is for the command-line tools: programs obey functions such as \
         C_Sign, and groups such as use"
        ),
    );
    Some("a command")
}
