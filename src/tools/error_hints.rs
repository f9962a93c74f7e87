//! Explains why a request failed, for the SDK 3 tools and `kmu cluster`.

use kmu_hsm::names::KEY_ENCRYPTION_KEY;
use kmu_hsm::{Reason, Status};

/// Explains why a request was refused, and what to do about it.
pub fn explanation(status: &Status) -> Option<String> {
    Some(match status.reason() {
        Some(Reason::AccountLocked(user)) => {
            format!("the account is locked; to unlock it: kmu cluster unlock {user}")
        }
        Some(Reason::SecondFactor) => {
            "this user needs a second factor: log in with cloudhsm_mgmt_util and -2fa".into()
        }
        Some(Reason::NotDestroyable) => {
            "the key is not destroyable; set its attribute 370 to 1 first".into()
        }
        Some(Reason::NotTrusted(KEY_ENCRYPTION_KEY)) => {
            "key 4 is not trusted; use a wrapping key on which an officer has set attribute 134"
                .into()
        }
        Some(Reason::NotTrusted(key)) => {
            format!("key {key} is not trusted; an officer must set its attribute 134 first")
        }
        Some(reason @ Reason::StateDeleted(_)) => {
            format!("{reason}; restart kmu to create a new one")
        }
        Some(Reason::FipsMode(_)) => return kmu_client::fips_mode_hint(status),
        _ => return status.detail.clone(),
    })
}

/// The text of the return code, with the explanation in parentheses.
pub fn text(status: &Status) -> String {
    Status { detail: explanation(status), ..status.clone() }.to_string()
}
