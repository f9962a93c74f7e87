//! Distinguishes key exports that the HSM denied from those that failed for another reason.

use kmu_hsm::return_code::ReturnCode;

/// Returns true if `code` means that the HSM denied a key export: the key's attributes forbid it,
/// another user owns the key, or quorum approval is missing. The PKCS#11 library and the Java
/// provider then treat the key's value as unavailable instead of failing.
#[must_use]
pub fn is_withheld(code: ReturnCode) -> bool {
    matches!(
        code,
        ReturnCode::USE_NOT_PERMITTED
            | ReturnCode::ACCESS_DENIED
            | ReturnCode::QUORUM_NOT_MET
            | ReturnCode::TOKEN_TIMED_OUT
    )
}
