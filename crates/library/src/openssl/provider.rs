//! The OpenSSL 3 provider. It replaces the RSA and EC private-key methods that OpenSSL's default
//! provider calls, and registers no algorithms of its own.
//!
//! Registered algorithms could be bypassed: some OpenSSL versions try the default provider first,
//! and it can also load a reference PEM (a key file that refers to a key in the HSM).

use std::ffi::{CStr, c_int, c_void};
use std::ptr::null;
use std::sync::OnceLock;

use super::libcrypto::{Libcrypto, LoadError, OsslParam, ProviderFunctions, SharedObject};
use super::methods::{self, KeyGeneration};

/// OpenSSL's `OSSL_DISPATCH`: a function ID and pointer. ID 0 terminates a table.
#[repr(C)]
struct Dispatch {
    number: c_int,
    function: *const c_void,
}

struct DispatchTable([Dispatch; 2]);

// SAFETY: the table is never modified.
unsafe impl Sync for DispatchTable {}

/// OpenSSL's `OSSL_FUNC_PROVIDER_GET_PARAMS`.
const GET_PARAMETERS: c_int = 1026;

static DISPATCH_TABLE: DispatchTable = DispatchTable([
    Dispatch { number: GET_PARAMETERS, function: describe as *const c_void },
    Dispatch { number: 0, function: null() },
]);

/// The provider details that `openssl list -providers` prints.
const PROVIDER_INFO: [(&CStr, &CStr); 3] = [
    (c"name", c"AWS CloudHSM OpenSSL Provider"),
    (c"version", c"5.18.1"),
    (c"buildinfo", c"5.18.1"),
];

/// The `status` of a provider that is ready for use.
const STATUS_ACTIVE: c_int = 1;

static FUNCTIONS: OnceLock<ProviderFunctions> = OnceLock::new();

/// Initializes the provider. On success, fills in `provider_table` and `state`, and returns 1.
///
/// # Safety
/// `core_table` must be libcrypto's dispatch table, with at least one function. `provider_table`
/// and `state` must be valid for writes.
#[unsafe(no_mangle)]
unsafe extern "C" fn OSSL_provider_init(
    core: *mut c_void,
    core_table: *const Dispatch,
    provider_table: *mut *const Dispatch,
    state: *mut *mut c_void,
) -> c_int {
    // SAFETY: the arguments come from OpenSSL. The functions in `core_table` are in the libcrypto
    // that loaded this library.
    unsafe {
        let library = SharedObject::containing((*core_table).function);
        super::load(&super::PROVIDER);

        let result = install_methods(&library);
        if result.is_ok() {
            provider_table.write(DISPATCH_TABLE.0.as_ptr());
            // The provider has no state of its own, so OpenSSL's handle stands in for it.
            state.write(core);
        }
        super::report_loading(result)
    }
}

/// Makes kmu's RSA and EC methods OpenSSL's defaults.
///
/// # Safety
/// `library` must be libcrypto.
unsafe fn install_methods(library: &SharedObject) -> Result<(), LoadError> {
    // SAFETY: guaranteed by the caller. The methods are never freed.
    unsafe {
        let provider_functions = ProviderFunctions::find(library)?;
        FUNCTIONS.get_or_init(|| provider_functions);

        let methods = methods::load(library, KeyGeneration::InSoftware)?;
        let functions = &Libcrypto::load(library)?.functions;
        (functions.RSA_set_default_method)(methods.rsa);
        (functions.EC_KEY_set_default_method)(methods.ec);
        Ok(())
    }
}

/// The `get_params` callback, which reports the provider's name, version and status. It fills in
/// those that `wanted` asks for, and returns 1 on success and 0 on failure.
///
/// # Safety
/// `wanted` must be NULL or a terminated, writable array of `OSSL_PARAM`.
unsafe extern "C" fn describe(_: *mut c_void, wanted: *mut OsslParam) -> c_int {
    let Some(functions) = FUNCTIONS.get() else { return 0 };
    // SAFETY: the array comes from OpenSSL, and only OpenSSL's functions access it.
    unsafe {
        for (name, text) in PROVIDER_INFO {
            let parameter = (functions.OSSL_PARAM_locate)(wanted, name.as_ptr());
            if !parameter.is_null()
                && (functions.OSSL_PARAM_set_utf8_ptr)(parameter, text.as_ptr()) != 1
            {
                return 0;
            }
        }

        let parameter = (functions.OSSL_PARAM_locate)(wanted, c"status".as_ptr());
        if parameter.is_null() {
            1
        } else {
            (functions.OSSL_PARAM_set_int)(parameter, STATUS_ACTIVE)
        }
    }
}
