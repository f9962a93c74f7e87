//! Points out the arguments that may have made a command fail.

use super::new_key_flags;
use crate::tools::common::existence::{UNKNOWN_KEY, is_unknown_key, is_unknown_user};
use crate::tools::key_mgmt_util::language::Arguments;
use kmu_hsm::Session;
use kmu_hsm::names::{Handle, UserId};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::UserType;

/// Returns hints about the arguments that may have made a command fail: key handles or user IDs
/// that don't exist, and an `-m_value` that is too large. Omits what `code` already makes clear.
pub(super) fn failure_hints(
    session: &mut Session,
    arguments: &Arguments,
    code: ReturnCode,
) -> Vec<String> {
    // With only one handle on the line, it's obvious which one is invalid.
    let is_obvious = code == ReturnCode::INVALID_HANDLE && arguments.all::<Handle>().count() == 1;
    if is_obvious || code.is_success() {
        return Vec::new();
    }

    let mut hints = Vec::new();

    // Check the key handles only if a crypto user is logged in, since other users can't use keys.
    if session.user().is_some_and(|(kind, _)| kind == UserType::CryptoUser) {
        for (flag, key) in arguments.all::<Handle>() {
            if is_unknown_key(session, *key) {
                hints.push(format!("{flag} {key}: {UNKNOWN_KEY}"));
            }
        }
    }

    for (flag, users) in arguments.all::<Vec<UserId>>() {
        for user in users.iter().filter(|user| is_unknown_user(session, **user)) {
            hints.push(format!(
                "{flag} {user}: there is no such user; listUsers shows the user IDs"
            ));
        }
    }

    if code != ReturnCode::M_VALUE_TOO_LARGE
        && let Some(m_value) = arguments.get(&new_key_flags::M_VALUE)
    {
        let shared_with = arguments.get(&new_key_flags::USERS).unwrap_or_default();
        let max_approvers = shared_with.len() + 1;
        if usize::from(m_value) > max_approvers {
            hints.push(format!(
                "-m_value {m_value}: must be at most {max_approvers} (the owner plus the users in \
                 -u)"
            ));
        }
    }
    hints
}
