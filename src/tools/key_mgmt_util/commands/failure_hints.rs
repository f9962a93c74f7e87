//! Points out the arguments that may have made a command fail.

use super::new_key_flags;
use crate::tools::existence::{is_unknown_key, is_unknown_user};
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

    let mut hints = unknown_key_hints(session, arguments);
    hints.extend(unknown_user_hints(session, arguments));
    if code != ReturnCode::M_VALUE_TOO_LARGE
        && let Some(hint) = m_value_hint(arguments)
    {
        hints.push(hint);
    }
    hints
}

fn unknown_key_hints(session: &mut Session, arguments: &Arguments) -> Vec<String> {
    // Check the key handles only if a crypto user is logged in, since other users can't use keys.
    let is_crypto_user = session.user().is_some_and(|(kind, _)| kind == UserType::CryptoUser);
    if !is_crypto_user {
        return Vec::new();
    }

    let mut hints = Vec::new();
    for (flag, key) in arguments.all::<Handle>() {
        if is_unknown_key(session, *key) {
            hints.push(format!("{flag} {key}: there is no such key"));
        }
    }
    hints
}

fn unknown_user_hints(session: &mut Session, arguments: &Arguments) -> Vec<String> {
    let mut hints = Vec::new();
    for (flag, users) in arguments.all::<Vec<UserId>>() {
        for user in users.iter().filter(|user| is_unknown_user(session, **user)) {
            hints.push(format!(
                "{flag} {user}: there is no such user; listUsers shows the user IDs"
            ));
        }
    }
    hints
}

/// Returns a hint if `-m_value` asks for more approvers than the key has users.
fn m_value_hint(arguments: &Arguments) -> Option<String> {
    let m_value = arguments.get(&new_key_flags::M_VALUE)?;
    let shared_with = arguments.get(&new_key_flags::USERS).unwrap_or_default();
    let max_approvers = shared_with.len() + 1;
    if usize::from(m_value) <= max_approvers {
        return None;
    }
    Some(format!(
        "-m_value {m_value}: must be at most {max_approvers} (the owner plus the users in -u)"
    ))
}
