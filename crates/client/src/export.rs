//! Distinguishes key exports that the HSM denied from those that failed for another reason.

use kmu_hsm::return_code::ReturnCode;

/// Whether `code` means that the HSM denied a key export: the key's attributes forbid it, another
/// user owns the key, or quorum approval is missing. Programs expect such a key to be reported as
/// sensitive.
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
