//! The library's global state, which `C_Initialize` creates and `C_Finalize` destroys.

use std::ffi::{CStr, OsStr, c_void};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use cryptoki_sys::*;
use kmu_client::{PerProcess, lock, options_of};
use kmu_cluster_setup::{Library, Options, read_description};

use crate::pkcs11::error::{Error, Result};
use crate::pkcs11::log::FRONTEND;
use crate::pkcs11::slots::Slots;

#[derive(Default)]
enum LibraryState {
    #[default]
    Uninitialized,
    /// The library is initialized. The slots are in an `Arc` because calls in progress can outlive
    /// `C_Finalize`.
    Open(Arc<Slots>),
    /// `kmu_reset` has closed the slots. The program can continue with or without calling
    /// `C_Initialize` again. Reopened slots skip `sessions` handles, so that old session handles
    /// stay invalid.
    Reset { sessions: CK_ULONG },
}

static STATE: PerProcess<Mutex<LibraryState>> = PerProcess::new();

/// Returns the slots, reopening them after a [`reset`].
pub fn slots() -> Result<Arc<Slots>> {
    let mut state = lock(STATE.get());
    match *state {
        LibraryState::Uninitialized => Err(uninitialized()),
        LibraryState::Open(ref slots) => Ok(Arc::clone(slots)),
        LibraryState::Reset { sessions } => open(&mut state, sessions),
    }
}

/// Returns the slots if they are open, or `None` after a [`reset`]. Unlike `slots`, this doesn't
/// reopen them.
pub fn slots_if_open() -> Result<Option<Arc<Slots>>> {
    match &*lock(STATE.get()) {
        LibraryState::Uninitialized => Err(uninitialized()),
        LibraryState::Open(slots) => Ok(Some(Arc::clone(slots))),
        LibraryState::Reset { .. } => Ok(None),
    }
}

fn uninitialized() -> Error {
    if FRONTEND.is_inherited() {
        let reason = "C_Initialize was called only in the parent process: call it again after fork";
        return Error::new(CKR_CRYPTOKI_NOT_INITIALIZED, reason);
    }
    Error::CKR_CRYPTOKI_NOT_INITIALIZED
}

/// Validates the arguments of `C_Initialize`. Mutex callbacks are never called, because the library
/// always uses its own locks.
///
/// # Safety
/// `arguments` must be NULL, or aligned and valid for reads of a `CK_C_INITIALIZE_ARGS`.
pub unsafe fn check_arguments(arguments: *const c_void) -> Result<()> {
    if arguments.is_null() {
        return Ok(());
    }

    // SAFETY: `arguments` isn't NULL, so the caller guarantees that it is valid for reads.
    let arguments = unsafe { arguments.cast::<CK_C_INITIALIZE_ARGS>().read() };
    let CK_C_INITIALIZE_ARGS { CreateMutex, DestroyMutex, LockMutex, UnlockMutex, .. } = arguments;

    // PKCS#11 requires all four callbacks or none.
    let callbacks =
        [CreateMutex.is_some(), DestroyMutex.is_some(), LockMutex.is_some(), UnlockMutex.is_some()];
    let is_partial = callbacks.contains(&true) && callbacks.contains(&false);
    if is_partial || !arguments.pReserved.is_null() {
        Err(Error::CKR_ARGUMENTS_BAD)
    } else {
        Ok(())
    }
}

pub fn initialize() -> Result<()> {
    FRONTEND.log.capture_panics();
    let mut state = lock(STATE.get());
    match *state {
        LibraryState::Uninitialized => open(&mut state, 0).map(drop),
        LibraryState::Open(_) => Err(Error::CKR_CRYPTOKI_ALREADY_INITIALIZED),
        LibraryState::Reset { sessions } => open(&mut state, sessions).map(drop),
    }
}

/// Opens a slot for each configured cluster, and marks the library as initialized. `sessions` is
/// the number of session handles to skip, so that handles from before a `kmu_reset` stay invalid.
fn open(state: &mut LibraryState, sessions: CK_ULONG) -> Result<Arc<Slots>> {
    let clusters = FRONTEND.clusters(library_path().as_deref(), for_pkcs11).map_err(|error| {
        let library = configured_library().unwrap_or_default();
        Error::new(CKR_GENERAL_ERROR, error.message_for(library))
    })?;

    let slots = Arc::new(Slots::open(clusters)?);
    for slot in slots.all() {
        slot.skip_sessions(sessions);
    }
    *state = LibraryState::Open(Arc::clone(&slots));
    Ok(slots)
}

/// Sends warnings to the log, and ignores faults that target the command-line tools.
fn for_pkcs11(options: Options) -> Options {
    const TARGETS: &str = "PKCS#11 faults can target functions such as C_Sign";
    Options {
        warn: |text| FRONTEND.log.warn(text),
        find_command: |name| FRONTEND.ignore_command(name, TARGETS),
        ..options
    }
}

/// Returns the vendor library to emulate, according to the environment, the cluster file or this
/// library's file name. Errors are ignored, because the result only affects an error message in
/// `open`.
fn configured_library() -> Option<Library> {
    let options = options_of(library_path().as_deref()).ok()?;
    // The environment's choice.
    if let Some(library) = options.library {
        return Some(library);
    }
    if let Ok(cluster_file) = read_description(&options)
        && let Some(library) = cluster_file.clients.library
    {
        return Some(library);
    }
    // The default, which the file name implies.
    options.clients.library
}

pub fn finalize() -> Result<()> {
    if let Some(slots) = slots_if_open()? {
        // Skip slots whose login lock is held by a call in progress. `C_Finalize` may be running
        // from a signal handler that interrupted that call, in which case waiting would deadlock.
        // Errors from closing the sessions don't matter, because the slots are about to be dropped.
        for slot in slots.all() {
            if slot.is_idle() {
                let _ = slot.close_all_sessions();
            }
        }
    }

    *lock(STATE.get()) = LibraryState::Uninitialized;
    Ok(())
}

/// Closes the slots without contacting their clusters, and discards the cached configuration.
pub fn reset() {
    let mut state = lock(STATE.get());
    if let LibraryState::Open(slots) = &*state {
        *state = LibraryState::Reset { sessions: slots.opened_sessions() };
    }
    FRONTEND.reset();
}

/// The path that this library was loaded from.
pub fn library_path() -> Option<PathBuf> {
    let symbol: *const c_void = (library_path as *const ()).cast();
    // SAFETY: all zeros is a valid `Dl_info`, and `dli_fname` lives as long as the library, which
    // is never unloaded.
    let name = unsafe {
        let mut info: libc::Dl_info = std::mem::zeroed();
        if libc::dladdr(symbol, &mut info) == 0 || info.dli_fname.is_null() {
            return None;
        }
        CStr::from_ptr(info.dli_fname)
    };
    Some(PathBuf::from(OsStr::from_bytes(name.to_bytes())))
}
