//! Tells a refusal to export a key from a failure.

use kmu_hsm::return_code::ReturnCode;

/// Whether `code` means that the HSM won't reveal a key: its attributes forbid it, another user owns
/// it, or its quorum hasn't approved. Programs expect such a key to look sensitive.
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
