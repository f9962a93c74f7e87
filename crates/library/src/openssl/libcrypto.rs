//! Bindings to libcrypto, OpenSSL's cryptography library.
//!
//! The functions are looked up at run time, in whichever libcrypto loaded kmu's engine or provider.
//! One build of kmu therefore works with OpenSSL 1.1.1 and later, even when OpenSSL is statically
//! linked into a program that exports its functions.

use std::ffi::{CStr, CString, c_char, c_int, c_ulong, c_void};
use std::fmt;
use std::ptr::null;
use std::sync::OnceLock;

/// Declares opaque OpenSSL types.
macro_rules! opaque {
    ($($name:ident)*) => { $(pub enum $name {})* };
}

opaque! { BigNum Rsa RsaMethod EcKey EcMethod EcGroup EcPoint EcdsaSig Engine Callback OsslParam }

/// An RSA sign or decrypt callback. Takes the input length, input, output buffer, key and padding
/// mode. Returns the output length, or -1.
pub type Transform = unsafe extern "C" fn(c_int, *const u8, *mut u8, *mut Rsa, c_int) -> c_int;
/// An RSA key generation callback. Takes the key, its size in bits and the public exponent.
pub type Generate = unsafe extern "C" fn(*mut Rsa, c_int, *mut BigNum, *mut Callback) -> c_int;
/// An ECDSA signing callback. The two `BIGNUM`s are the optional precomputed `kinv` and `r`.
pub type SignHash = unsafe extern "C" fn(
    *const u8,
    c_int,
    *const BigNum,
    *const BigNum,
    *mut EcKey,
) -> *mut EcdsaSig;
/// An ECDH callback. It returns the shared secret and its length through the first two arguments.
/// The other two are the peer's point and the private key.
pub type Derive =
    unsafe extern "C" fn(*mut *mut u8, *mut usize, *const EcPoint, *const EcKey) -> c_int;

/// An error that prevents the engine or provider from loading.
#[derive(Clone, Copy)]
pub enum LoadError {
    /// libcrypto lacks the function with this name.
    Missing(&'static str),
    /// A libcrypto function failed.
    Failed,
}

impl fmt::Display for LoadError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the OpenSSL engine or provider can't be loaded: ")?;
        match self {
            Self::Missing(name) => write!(
                formatter,
                "libcrypto has no function {name}. Use an OpenSSL build that exports it, including \
                 deprecated functions: 1.1.1 or 3 for the engine, or 3 or later for the provider"
            ),
            Self::Failed => formatter.write_str(
                "libcrypto couldn't set up the key methods. Check that the program has enough \
                 memory",
            ),
        }
    }
}

/// Declares a struct of function pointers and its loader. `; ...` marks a variadic function.
macro_rules! functions {
    (
        $(#[$about:meta])*
        $group:ident
        $($name:ident($($argument:ty),* $(; $more:tt)?) $(-> $result:ty)?;)*
    ) => {
        $(#[$about])*
        #[allow(non_snake_case)]
        pub struct $group {
            $(pub $name: unsafe extern "C" fn($($argument,)* $($more)?) $(-> $result)?,)*
        }

        impl $group {
            /// Resolves the functions. The error names the first missing one.
            ///
            /// # Safety
            /// The library must be libcrypto.
            pub unsafe fn find(library: &SharedObject) -> Result<Self, LoadError> {
                Ok(Self {
                    // SAFETY: the caller guarantees that `library` is libcrypto. Each declared type
                    // matches the C function of that name, and those prototypes are the same in
                    // OpenSSL 1.1.1 and later.
                    $($name: unsafe {
                        let symbol = library.find(concat!(stringify!($name), "\0"));
                        let symbol = symbol.ok_or(LoadError::Missing(stringify!($name)))?;
                        std::mem::transmute::<
                            *mut c_void,
                            unsafe extern "C" fn($($argument,)* $($more)?) $(-> $result)?,
                        >(symbol)
                    },)*
                })
            }
        }
    };
}

functions! {
    /// The libcrypto functions that kmu's RSA and EC key methods call.
    Functions
    BN_num_bits(*const BigNum) -> c_int;
    BN_bn2bin(*const BigNum, *mut u8) -> c_int;
    BN_bin2bn(*const u8, c_int, *mut BigNum) -> *mut BigNum;
    RSA_PKCS1_OpenSSL() -> *const RsaMethod;
    RSA_meth_dup(*const RsaMethod) -> *mut RsaMethod;
    RSA_meth_get_priv_enc(*const RsaMethod) -> Option<Transform>;
    RSA_meth_set_priv_enc(*mut RsaMethod, Transform) -> c_int;
    RSA_meth_get_priv_dec(*const RsaMethod) -> Option<Transform>;
    RSA_meth_set_priv_dec(*mut RsaMethod, Transform) -> c_int;
    RSA_meth_set_keygen(*mut RsaMethod, Generate) -> c_int;
    RSA_set_default_method(*const RsaMethod);
    RSA_get0_key(*const Rsa, *mut *const BigNum, *mut *const BigNum, *mut *const BigNum);
    RSA_set0_key(*mut Rsa, *mut BigNum, *mut BigNum, *mut BigNum) -> c_int;
    RSA_set0_factors(*mut Rsa, *mut BigNum, *mut BigNum) -> c_int;
    RSA_set0_crt_params(*mut Rsa, *mut BigNum, *mut BigNum, *mut BigNum) -> c_int;
    EC_KEY_OpenSSL() -> *const EcMethod;
    EC_KEY_METHOD_new(*const EcMethod) -> *mut EcMethod;
    EC_KEY_METHOD_get_sign(
        *const EcMethod, *mut *mut c_void, *mut *mut c_void, *mut Option<SignHash>
    );
    EC_KEY_METHOD_set_sign(*mut EcMethod, *mut c_void, *mut c_void, SignHash);
    EC_KEY_METHOD_get_compute_key(*const EcMethod, *mut Option<Derive>);
    EC_KEY_METHOD_set_compute_key(*mut EcMethod, Derive);
    EC_KEY_set_default_method(*const EcMethod);
    EC_KEY_get0_private_key(*const EcKey) -> *const BigNum;
    EC_KEY_get0_public_key(*const EcKey) -> *const EcPoint;
    EC_KEY_get0_group(*const EcKey) -> *const EcGroup;
    EC_POINT_point2oct(*const EcGroup, *const EcPoint, c_int, *mut u8, usize, *mut c_void) -> usize;
    ECDSA_SIG_new() -> *mut EcdsaSig;
    ECDSA_SIG_set0(*mut EcdsaSig, *mut BigNum, *mut BigNum) -> c_int;
    ERR_get_next_error_library() -> c_int;
    ERR_load_strings(c_int, *mut ErrorText) -> c_int;
    ERR_add_error_data(c_int; ...);
}

functions! {
    /// The functions that only engines need. Versions after OpenSSL 3 have no engines.
    EngineFunctions
    ENGINE_set_id(*mut Engine, *const c_char) -> c_int;
    ENGINE_set_name(*mut Engine, *const c_char) -> c_int;
    ENGINE_set_RSA(*mut Engine, *const RsaMethod) -> c_int;
    ENGINE_set_EC(*mut Engine, *const EcMethod) -> c_int;
}

/// An engine callback that looks up an algorithm by NID. If the output pointer is NULL, it lists
/// the supported NIDs instead and returns their count.
pub type Lookup =
    unsafe extern "C" fn(*mut Engine, *mut *const c_void, *mut *const c_int, c_int) -> c_int;

functions! {
    /// The functions that let an engine offer OpenSSL's own digests and `EVP_PKEY` methods.
    BuiltinFunctions
    ENGINE_set_digests(*mut Engine, Lookup) -> c_int;
    ENGINE_set_pkey_meths(*mut Engine, Lookup) -> c_int;
    EVP_PKEY_meth_find(c_int) -> *const c_void;
    EVP_get_digestbyname(*const c_char) -> *const c_void;
    EVP_MD_meth_dup(*const c_void) -> *mut c_void;
    EVP_MD_meth_set_app_datasize(*mut c_void, c_int) -> c_int;
}

functions! {
    /// The functions that only providers need, added in OpenSSL 3.
    ProviderFunctions
    OSSL_PARAM_locate(*mut OsslParam, *const c_char) -> *mut OsslParam;
    OSSL_PARAM_set_utf8_ptr(*mut OsslParam, *const c_char) -> c_int;
    OSSL_PARAM_set_int(*mut OsslParam, c_int) -> c_int;
}

functions! {
    /// The error API of OpenSSL 3 and later.
    NewErrors
    ERR_new();
    ERR_set_debug(*const c_char, c_int, *const c_char);
    ERR_set_error(c_int, c_int, *const c_char; ...);
}

functions! {
    /// The function that OpenSSL versions before 3 use to add an error to the error queue.
    OldErrors
    ERR_put_error(c_int, c_int, c_int, *const c_char, c_int);
}

/// OpenSSL's `ERR_STRING_DATA`: an error message or a library name.
#[repr(C)]
pub struct ErrorText {
    number: c_ulong,
    text: *const c_char,
}

/// A `dlopen` handle.
pub struct SharedObject(*mut c_void);

impl SharedObject {
    /// Returns the loaded library that contains `address`, or the program's global scope if there
    /// is none.
    ///
    /// # Safety
    /// `address` must point into a loaded library or executable, which must stay loaded.
    pub unsafe fn containing(address: *const c_void) -> Self {
        // SAFETY: all zeros is a valid `Dl_info`, and `dli_fname` lives as long as its library.
        // That library is already loaded, so `dlopen` runs none of its code.
        unsafe {
            let mut info: libc::Dl_info = std::mem::zeroed();
            if libc::dladdr(address, &mut info) != 0 && !info.dli_fname.is_null() {
                let library = libc::dlopen(info.dli_fname, libc::RTLD_LAZY | libc::RTLD_NOLOAD);
                if !library.is_null() {
                    return Self(library);
                }
            }
        }
        // No shared library was found, so assume that OpenSSL is statically linked into the
        // program.
        Self(libc::RTLD_DEFAULT)
    }

    /// Looks up a symbol. `name` must be NUL-terminated.
    fn find(&self, name: &str) -> Option<*mut c_void> {
        let name = CStr::from_bytes_with_nul(name.as_bytes()).ok()?;
        // SAFETY: the library stays open.
        let symbol = unsafe { libc::dlsym(self.0, name.as_ptr()) };
        if symbol.is_null() { None } else { Some(symbol) }
    }
}

/// The reason code of all of kmu's errors.
const REJECTED: c_int = 1;

/// The API for adding to OpenSSL's error queue, which depends on the version.
enum ErrorQueue {
    New(NewErrors),
    Old(OldErrors),
}

impl ErrorQueue {
    /// Packs a library's number into an error code, whose layout depends on the version.
    fn library_code(&self, number: c_int) -> c_ulong {
        let shift = match self {
            Self::New(_) => 23,
            Self::Old(_) => 24,
        };
        c_ulong::try_from(number).unwrap_or(0) << shift
    }
}

/// The resolved libcrypto functions, and the state for reporting errors.
pub struct Libcrypto {
    pub functions: Functions,
    errors: ErrorQueue,
    /// The library code that OpenSSL assigned to kmu's errors.
    library_number: c_int,
}

/// The process-wide libcrypto bindings, or the error from looking up the functions. The first call
/// to `Libcrypto::load` sets this, and later calls reuse it.
static LIBCRYPTO: OnceLock<Result<Libcrypto, LoadError>> = OnceLock::new();

impl Libcrypto {
    /// Looks up the libcrypto functions in `library` and registers kmu's error strings. This
    /// happens once per process, and later calls return the first result.
    ///
    /// # Safety
    /// The library must be libcrypto.
    pub unsafe fn load(library: &SharedObject) -> Result<&'static Self, LoadError> {
        // SAFETY: guaranteed by the caller.
        let result = LIBCRYPTO.get_or_init(|| unsafe { Self::new(library) });
        result.as_ref().map_err(|error| *error)
    }

    /// Resolves libcrypto's functions, and registers kmu as a source of errors.
    ///
    /// # Safety
    /// The library must be libcrypto.
    unsafe fn new(library: &SharedObject) -> Result<Self, LoadError> {
        // SAFETY: the caller guarantees that `library` is libcrypto.
        let libcrypto = unsafe {
            let functions = Functions::find(library)?;
            let errors = match NewErrors::find(library) {
                Ok(errors) => ErrorQueue::New(errors),
                // OpenSSL 1.1.1 lacks the new error API.
                Err(_) => ErrorQueue::Old(OldErrors::find(library)?),
            };
            let library_number = (functions.ERR_get_next_error_library)();
            Self { functions, errors, library_number }
        };

        let code = libcrypto.errors.library_code(libcrypto.library_number);
        libcrypto.register_text(code, c"CloudHSM");
        libcrypto.register_text(code | REJECTED as c_ulong, c"the cluster rejected the request");
        Ok(libcrypto)
    }

    /// Sets the text that OpenSSL prints for an error code.
    fn register_text(&self, code: c_ulong, text: &'static CStr) {
        let entry = ErrorText { number: code, text: text.as_ptr() };
        let terminator = ErrorText { number: 0, text: null() };
        let table = Box::leak(Box::new([entry, terminator]));
        // SAFETY: the table is leaked, because libcrypto modifies it and keeps pointers to it.
        unsafe { (self.functions.ERR_load_strings)(0, table.as_mut_ptr()) };
    }

    /// Returns the instance that `load` created, if any.
    pub fn get() -> Option<&'static Self> {
        LIBCRYPTO.get()?.as_ref().ok()
    }

    /// Adds an error to this thread's OpenSSL error queue.
    pub fn report(&self, text: &str) {
        let source_file = c"kmu".as_ptr();
        let no_line = 0;
        let no_function = 0;
        let text = CString::new(text.replace('\0', " ")).unwrap_or_default();

        // SAFETY: `source_file` is static, so libcrypto can keep the pointer. `ERR_add_error_data`
        // is told to expect one variadic argument, `text`, and copies it.
        unsafe {
            match &self.errors {
                ErrorQueue::New(errors) => {
                    (errors.ERR_new)();
                    (errors.ERR_set_debug)(source_file, no_line, null());
                    (errors.ERR_set_error)(self.library_number, REJECTED, null());
                }
                ErrorQueue::Old(errors) => (errors.ERR_put_error)(
                    self.library_number, no_function, REJECTED, source_file, no_line,
                ),
            }
            (self.functions.ERR_add_error_data)(1, text.as_ptr());
        }
    }
}
