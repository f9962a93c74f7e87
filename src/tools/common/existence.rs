//! Checks whether key handles and user IDs exist.
//!
//! When a command fails, the HSM reports only the first missing key or user. These checks let a
//! hint list the rest too. They bypass fault injection.

use kmu_hsm::Session;
use kmu_hsm::names::{Handle, KEY_ENCRYPTION_KEY, UserId};
use kmu_hsm::return_code::ReturnCode;

/// What an invalid handle means. A crypto user gets the same return code in both cases.
pub const UNKNOWN_KEY: &str = "there is no such key, or it isn't shared with you";

/// Returns true if `key` doesn't exist or is hidden from the logged-in user. The built-in wrapping
/// key counts as known.
pub fn is_unknown_key(session: &mut Session, key: Handle) -> bool {
    let code = session.begin_without_fault().describe_key(key).status.code;
    code == ReturnCode::INVALID_HANDLE && key != KEY_ENCRYPTION_KEY
}

pub fn is_unknown_user(session: &mut Session, id: UserId) -> bool {
    let users = session.begin_without_fault().list_users().value;
    users.is_some_and(|users| users.iter().all(|user| user.id != id))
}
