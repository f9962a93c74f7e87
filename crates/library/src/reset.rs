//! The entry point that the pytest fixture calls to isolate tests that share a process.

use std::ffi::c_int;

/// Drops all sessions and logins, closes all clusters, and discards the cached configuration. The
/// next call that needs a cluster reads the environment again. Returns 0 on success.
#[unsafe(no_mangle)]
extern "C" fn kmu_reset() -> c_int {
    let result = kmu_client::call(|| {
        crate::pkcs11::ffi::reset();
        crate::openssl::reset();
        #[cfg(feature = "java")]
        crate::java::reset();
        kmu_client::reset_faults();
        Ok::<_, kmu_client::Error>(())
    });
    if result.is_ok() { 0 } else { 1 }
}
