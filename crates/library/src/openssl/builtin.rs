//! Provides digests and key methods to programs that request them from Azure's engine, as
//! `openssl dgst -engine_impl` does.
//!
//! The engine returns OpenSSL's built-in implementations, which call into the `methods` module for
//! private key operations. The engine's list of supported algorithms is empty, so it never becomes
//! OpenSSL's default for these algorithms.

use std::ffi::{CStr, c_int, c_void};
use std::ptr::null;
use std::sync::OnceLock;

use super::libcrypto::{BuiltinFunctions, Engine, LoadError, SharedObject};

/// The digests that the engine offers, as `(NID, name)` pairs.
const DIGESTS: [(c_int, &CStr); 5] =
    [(64, c"SHA1"), (675, c"SHA224"), (672, c"SHA256"), (673, c"SHA384"), (674, c"SHA512")];

/// A state size in bytes that is large enough for every digest. SHA-512 needs 216.
const STATE_SIZE: c_int = 512;

struct Builtin {
    functions: BuiltinFunctions,
    digests: Vec<(c_int, *const c_void)>,
}

impl Builtin {
    /// The digest with this NID, or NULL.
    fn digest(&self, nid: c_int) -> *const c_void {
        let entry = self.digests.iter().find(|(known, _)| *known == nid);
        entry.map_or(null(), |(_, digest)| *digest)
    }
}

// SAFETY: the digests are never modified or freed after they are created.
unsafe impl Send for Builtin {}
// SAFETY: the digests are never modified or freed, so threads can share them.
unsafe impl Sync for Builtin {}

static BUILTIN: OnceLock<Result<Builtin, LoadError>> = OnceLock::new();

/// Registers OpenSSL's own digests and key methods with `engine`.
///
/// # Safety
/// `library` must be libcrypto, and `engine` must be a live `ENGINE` that it created.
pub unsafe fn offer(library: &SharedObject, engine: *mut Engine) -> Result<(), LoadError> {
    // SAFETY: the caller guarantees that `library` is libcrypto and that `engine` belongs to it.
    unsafe {
        let builtin = BUILTIN.get_or_init(|| load(library));
        let functions = &builtin.as_ref().map_err(|error| *error)?.functions;
        let is_set = (functions.ENGINE_set_digests)(engine, digest) == 1
            && (functions.ENGINE_set_pkey_meths)(engine, key_method) == 1;
        if is_set { Ok(()) } else { Err(LoadError::Failed) }
    }
}

/// Resolves libcrypto's functions, and prepares the built-in digests that the engine offers.
///
/// # Safety
/// The library must be libcrypto.
unsafe fn load(library: &SharedObject) -> Result<Builtin, LoadError> {
    // SAFETY: the caller guarantees that `library` is libcrypto, and each pointer is checked before
    // it is used.
    unsafe {
        let functions = BuiltinFunctions::find(library)?;

        // Copy each built-in digest, because OpenSSL 3 allocates no digest state when an engine
        // returns the original. One that can't be copied is left out, so OpenSSL reports an error
        // if a program requests it.
        let mut digests = Vec::new();
        for (nid, name) in DIGESTS {
            let original = (functions.EVP_get_digestbyname)(name.as_ptr());
            if original.is_null() {
                continue;
            }
            let copy = (functions.EVP_MD_meth_dup)(original);
            if !copy.is_null() && (functions.EVP_MD_meth_set_app_datasize)(copy, STATE_SIZE) == 1 {
                digests.push((nid, copy.cast_const()));
            }
        }
        Ok(Builtin { functions, digests })
    }
}

/// The engine callback that looks up a digest by its NID, `number`.
///
/// # Safety
/// As for [`look_up`].
unsafe extern "C" fn digest(
    _: *mut Engine,
    out: *mut *const c_void,
    list: *mut *const c_int,
    number: c_int,
) -> c_int {
    // SAFETY: guaranteed by the caller.
    unsafe { look_up(out, list, |builtin| builtin.digest(number)) }
}

/// The engine callback that looks up an `EVP_PKEY` method by its NID, `number`.
///
/// # Safety
/// As for [`look_up`].
unsafe extern "C" fn key_method(
    _: *mut Engine,
    out: *mut *const c_void,
    list: *mut *const c_int,
    number: c_int,
) -> c_int {
    // SAFETY: guaranteed by the caller.
    unsafe { look_up(out, list, |builtin| (builtin.functions.EVP_PKEY_meth_find)(number)) }
}

/// Answers OpenSSL's request for an algorithm: writes the one that `find` returns to `out`, and
/// returns 1, or 0 if there is none.
///
/// # Safety
/// `out` must be NULL or writable. If it is NULL, `list` must be writable.
unsafe fn look_up(
    out: *mut *const c_void,
    list: *mut *const c_int,
    find: impl FnOnce(&Builtin) -> *const c_void,
) -> c_int {
    // A NULL `out` asks for the list of algorithms and its length instead. Report an empty list.
    if out.is_null() {
        // SAFETY: guaranteed by the caller.
        unsafe { list.write(null()) };
        return 0;
    }

    let algorithm = match BUILTIN.get() {
        Some(Ok(builtin)) => find(builtin),
        _ => null(),
    };
    // SAFETY: guaranteed by the caller.
    unsafe { out.write(algorithm) };
    if algorithm.is_null() { 0 } else { 1 }
}
