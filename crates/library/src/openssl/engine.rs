//! The entry points that OpenSSL 1.1.1 and 3 call to load the engine.

use std::ffi::{CStr, c_char, c_int, c_ulong, c_void};

use super::libcrypto::{Engine, EngineFunctions, LoadError, SharedObject};
use super::{builtin, methods};
use crate::pkcs11::ffi::library_path;

/// The version of OpenSSL's dynamic engine interface.
const VERSION: c_ulong = 0x30000;

/// The ID and display name of AWS's engine.
const AWS: (&CStr, &CStr) = (c"cloudhsm", c"CloudHSM OpenSSL Engine");
const AZURE: (&CStr, &CStr) = (c"azcloudhsm_openssl", c"CloudHSM hardware engine support");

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

/// Sets the engine's ID, name and key methods.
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
    // while the program uses engines. The ID and the name are static.
    unsafe {
        let known = match id.is_null() {
            true => Some(if kmu_client::is_azure(library_path().as_deref()) { AZURE } else { AWS }),
            false => [AWS, AZURE].into_iter().find(|(known, _)| *known == CStr::from_ptr(id)),
        };
        // Fail if `id` is neither AWS's nor Azure's engine ID.
        let Some((id, name)) = known else { return 0 };
        let is_azure = id == AZURE.0;
        super::load(if is_azure {
            &super::AZURE_ENGINE
        } else if kmu_client::is_loaded_as(library_path().as_deref(), super::SDK_3_FILE) {
            &super::SDK_3_ENGINE
        } else {
            &super::ENGINE
        });
        let library = SharedObject::containing((*host).state);
        let bind = || {
            let functions = EngineFunctions::find(&library)?;
            let methods = methods::load(&library, true)?;
            let is_set = (functions.ENGINE_set_id)(engine, id.as_ptr()) == 1
                && (functions.ENGINE_set_name)(engine, name.as_ptr()) == 1
                && (functions.ENGINE_set_RSA)(engine, methods.rsa) == 1
                && (functions.ENGINE_set_EC)(engine, methods.ec) == 1;
            if !is_set {
                return Err(LoadError::Failed);
            }
            if is_azure { builtin::offer(&library, engine) } else { Ok(()) }
        };
        super::report_loading(bind())
    }
}
