//! Explains why a request failed, for the tools and `kmu cluster`.

use std::path::Path;

use super::base64;
use crate::shell::Hint;
use kmu_cluster_setup::key_file::Unusable;
use kmu_cluster_setup::suggestion;
use kmu_hsm::names::KEY_ENCRYPTION_KEY;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Reason, Status};

const LOCKED: &str = "the account is locked";

/// Explains why a request was refused, and what to do about it.
pub fn explanation(status: &Status) -> Option<Hint> {
    Some(match status.reason() {
        Some(Reason::AccountLocked(_)) if !suggestion::has_stored_cluster() => {
            Hint::from(format!("{LOCKED}; the cluster is in memory, so restart kmu for a new one"))
                .with_cause(LOCKED)
        }
        Some(Reason::AccountLocked(user)) => Hint::with_command(
            format!("{LOCKED}; to unlock it"),
            format!("{} {}", suggestion::kmu(), suggestion::unlock_arguments(&user)),
        )
        .with_cause(LOCKED),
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
            format!("key {key} is not trusted; an officer must set its attribute 134 first").into()
        }
        Some(reason @ Reason::StateDeleted(_)) => {
            format!("{reason}; restart kmu to create a new one").into()
        }
        Some(reason @ Reason::TooFewApprovals { .. }) => {
            format!("{reason}; collect the missing signatures of the token, then run approveToken")
                .into()
        }
        Some(reason @ Reason::UnalignedKey) => {
            format!("{reason}; for zero padding, use -m 6").into()
        }
        Some(reason @ Reason::FipsMode(_)) => fips_mode(&reason.to_string()),
        _ => match &status.detail {
            Some(detail) => detail.into(),
            None => advice(status.code)?,
        },
    })
}

/// Appends instructions for turning off FIPS mode to `refusal`.
pub fn fips_mode(refusal: &str) -> Hint {
    let file = suggestion::unused_name("no-fips", "toml");
    Hint::with_command(
        format!(
            "{refusal}; to turn FIPS mode off, restart kmu with a cluster file such as this one"
        ),
        format!("echo 'fips_mode = false' > {file}; {} --cluster {file}", suggestion::kmu()),
    )
    .with_cause(refusal)
}

/// Explains why `file` has no usable key, with the command that converts it, if there is one.
pub fn unusable_key(file: &Path, unusable: &Unusable) -> Hint {
    let file = file.display();
    let hint = match unusable.split_command() {
        (reason, Some(command)) => Hint::with_command(format!("{file}: {reason}"), command),
        (reason, None) => format!("{file}: {reason}").into(),
    };
    hint.with_cause(format!("{file}: {}", unusable.bare_cause()))
        .with_stable_text(format!("{file}: {}", unusable.json_message()))
}

/// Explains a failure to unwrap the contents of a `file` that is base64 text, which no wrapping key
/// could open.
pub fn base64_wrapped_key(status: &Status, file: &[u8]) -> Option<&'static str> {
    if status.code != ReturnCode::UNWRAP_FAILED || !base64::is_encoded(file) {
        return None;
    }
    Some("the file is base64 text, but a wrapped key must be binary; decode it with base64 -d")
}

/// Formats the return code's message, followed by any explanation in parentheses.
pub fn text(status: &Status) -> String {
    let detail = explanation(status).map(|hint| hint.to_string());
    Status { detail, ..status.clone() }.to_string()
}

/// Advice common to both SDK 3 tools, for failures that have only a return code.
fn advice(code: ReturnCode) -> Option<Hint> {
    Some(match code {
        ReturnCode::QUORUM_NOT_MET => {
            "this command needs a quorum: run getToken, have the approvers \
            sign the token, then run approveToken"
                .into()
        }
        ReturnCode::TOKEN_TIMED_OUT => {
            "run getToken for a new token, and have it approved again".into()
        }
        _ => return None,
    })
}
