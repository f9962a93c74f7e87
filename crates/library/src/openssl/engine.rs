//! The entry points that OpenSSL 1.1.1 and 3 call to load the engine.

use std::ffi::{CStr, c_char, c_int, c_ulong, c_void};

use super::libcrypto::{Engine, EngineFunctions, LoadError, SharedObject};
use super::methods::{self, KeyGeneration};
use super::{Product, builtin};
use crate::pkcs11::ffi::library_path;

/// The version of OpenSSL's dynamic engine interface.
const VERSION: c_ulong = 0x30000;

/// The ID and display name of a vendor's engine.
#[derive(PartialEq, Eq)]
struct EngineName {
    id: &'static CStr,
    display: &'static CStr,
}

const AWS: EngineName = EngineName { id: c"cloudhsm", display: c"CloudHSM OpenSSL Engine" };
const AZURE: EngineName =
    EngineName { id: c"azcloudhsm_openssl", display: c"CloudHSM hardware engine support" };

/// The start of OpenSSL's `dynamic_fns`, which it passes to `bind_engine`.
#[repr(C)]
struct LoaderInfo {
    /// A pointer to libcrypto's static state. Its address is used to find the loaded libcrypto.
    state: *const c_void,
    _memory: [*const c_void; 3],
}

/// Returns the engine's interface version, or 0 if OpenSSL's is too old.
#[unsafe(no_mangle)]
extern "C" fn v_check(version: c_ulong) -> c_ulong {
    if version >= VERSION { VERSION } else { 0 }
}

/// Sets the engine's ID, name and key methods. Returns 1 on success and 0 on failure.
///
/// # Safety
/// `engine` must be a live `ENGINE`, `id` must be NULL or a C string, and `host` must point to the
/// `dynamic_fns` of the libcrypto that created the engine.
#[unsafe(no_mangle)]
unsafe extern "C" fn bind_engine(
    engine: *mut Engine,
    id: *const c_char,
    host: *const LoaderInfo,
) -> c_int {
    // SAFETY: the arguments come from OpenSSL. `state` points into libcrypto, which stays loaded
    // while the program uses engines.
    unsafe {
        let id = if id.is_null() { None } else { Some(CStr::from_ptr(id)) };
        let Some(name) = select_engine(id) else { return 0 };
        super::load(product(&name));

        let library = SharedObject::containing((*host).state);
        super::report_loading(bind(&library, engine, &name))
    }
}

/// Returns the engine with the requested ID. Without an ID, the library's file name decides.
fn select_engine(id: Option<&CStr>) -> Option<EngineName> {
    match id {
        Some(id) => [AWS, AZURE].into_iter().find(|name| name.id == id),
        None if kmu_client::is_azure(library_path().as_deref()) => Some(AZURE),
        None => Some(AWS),
    }
}

fn product(name: &EngineName) -> &'static Product {
    if *name == AZURE {
        &super::AZURE_ENGINE
    } else if kmu_client::is_loaded_as(library_path().as_deref(), super::SDK_3_FILE) {
        &super::SDK_3_ENGINE
    } else {
        &super::ENGINE
    }
}

/// Fills in `engine` with its name and kmu's key methods.
///
/// # Safety
/// `library` must be libcrypto, and `engine` must be a live `ENGINE` that it created.
unsafe fn bind(
    library: &SharedObject,
    engine: *mut Engine,
    name: &EngineName,
) -> Result<(), LoadError> {
    // SAFETY: guaranteed by the caller. The ID and the name are static.
    unsafe {
        let functions = EngineFunctions::find(library)?;
        let methods = methods::load(library, KeyGeneration::InCluster)?;
        let is_set = (functions.ENGINE_set_id)(engine, name.id.as_ptr()) == 1
            && (functions.ENGINE_set_name)(engine, name.display.as_ptr()) == 1
            && (functions.ENGINE_set_RSA)(engine, methods.rsa) == 1
            && (functions.ENGINE_set_EC)(engine, methods.ec) == 1;
        if !is_set {
            return Err(LoadError::Failed);
        }

        // Azure's engine also offers OpenSSL's built-in algorithms as its own.
        if *name == AZURE {
            builtin::offer(library, engine)?;
        }
        Ok(())
    }
}
