//! Command responses: JSON with an error code, and either the data or an error message.

use serde::Serialize;

use crate::shell::Hint;
use crate::shell::output::escape::escape_json;
use crate::shell::tool::Console;
use crate::tools::common::key_name::reference;
use kmu_client::Error;
use kmu_cluster_setup::run::journal::{self, Cause, Event};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Reason, Status};

/// The result of a command: its JSON response, or a failure.
pub type CommandResult = Result<String, Failure>;

#[derive(Debug)]
pub struct Failure {
    reason: String,
    /// What kmu's own messages and reports show, if `reason` may quote a password.
    masked_reason: Option<String>,
    /// A hint printed on standard error, so that `reason` can keep the real tool's wording.
    advice: Option<Box<Hint>>,
    /// Lets `kmu run` suggest one of its options.
    cause: Option<Cause>,
}

#[derive(Serialize)]
struct Envelope<T> {
    error_code: u8,
    data: T,
}

impl<T: Serialize> Envelope<T> {
    fn text(&self) -> String {
        // Serializing a response can't fail.
        escape_json(&serde_json::to_string_pretty(self).unwrap_or_default()) + "\n"
    }
}

/// A successful response with `data`.
pub fn success(data: impl Serialize) -> CommandResult {
    Ok(Envelope { error_code: 0, data }.text())
}

/// A successful response that contains only a message.
pub fn done(message: &str) -> CommandResult {
    success(serde_json::json!({ "message": message }))
}

impl Failure {
    pub fn new(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), masked_reason: None, advice: None, cause: None }
    }

    /// Creates a failure with `advice`, a hint that is printed separately on standard error.
    pub fn with_advice(reason: impl Into<String>, advice: impl Into<Hint>) -> Self {
        Self::new(reason).advising(advice)
    }

    /// Replaces the failure's advice.
    pub fn advising(self, advice: impl Into<Hint>) -> Self {
        Self { advice: Some(Box::new(advice.into())), ..self }
    }

    /// Sets the reason to show everywhere but in the response.
    pub fn masked_as(self, masked_reason: String) -> Self {
        Self { masked_reason: Some(masked_reason), ..self }
    }

    pub fn caused_by(self, cause: Cause) -> Self {
        Self { cause: Some(cause), ..self }
    }

    /// Prints the JSON error response. If the failure has `advice`, prints that to standard error.
    pub fn print(&self, console: &mut dyn Console) {
        if let Some(cause) = self.cause {
            journal::note(|| Event::Cause(cause));
        }
        console.note_error(self.masked_reason.as_ref().unwrap_or(&self.reason));

        console.print_failure(&self.text());
        if let Some(advice) = &self.advice {
            console.advise(advice);
        }
    }

    pub fn reason(self) -> String {
        self.reason
    }

    pub fn text(&self) -> String {
        Envelope { error_code: 1, data: &self.reason }.text()
    }
}

/// This tool's error messages by return code. Other codes use their standard description.
const REASONS: [(ReturnCode, &str); 24] = [
    (
        ReturnCode::NOT_LOGGED_IN,
        "Login is required for this operation. Use the command login, or set CLOUDHSM_ROLE and \
         CLOUDHSM_PIN for a single command.",
    ),
    (ReturnCode::ALREADY_LOGGED_IN, "A user is already logged in. Use logout first."),
    (ReturnCode::LOGIN_FAILURE, WRONG_CREDENTIALS),
    (ReturnCode::UNKNOWN_USER_NAME, WRONG_CREDENTIALS),
    (ReturnCode::INVALID_PASSWORD, "A password has 8 to 32 characters."),
    (
        ReturnCode::INVALID_USER_TYPE,
        "The role of the user doesn't allow this operation. Crypto users manage keys, and admins \
         manage users.",
    ),
    (
        ReturnCode::ACCESS_DENIED,
        "The current user does not have adequate key permissions to perform the key operation",
    ),
    (ReturnCode::QUORUM_NOT_MET, "Quorum Failed"),
    (ReturnCode::TOKEN_UNKNOWN, "Invalid username-signature pair for quorum authorization"),
    (ReturnCode::USER_EXISTS, "User already exists"),
    (ReturnCode::UNKNOWN_USER, "Specified user does not exist"),
    (ReturnCode::USER_OWNS_KEYS, "The user owns keys. Delete them first."),
    (ReturnCode::NOT_EXTRACTABLE, "The key can't be wrapped: its attribute extractable is false."),
    (ReturnCode::ATTRIBUTE_READ_ONLY, "This attribute of the key can't be changed so."),
    (
        ReturnCode::POLICY_VIOLATION,
        "FIPS mode doesn't allow this algorithm, padding or key size. A cluster file with \
         fips_mode = false turns FIPS mode off.",
    ),
    (
        ReturnCode::UNWRAP_FAILED,
        "The data can't be unwrapped with this key, mechanism and options.",
    ),
    (ReturnCode::M_VALUE_TOO_LARGE, "Invalid quorum value provided."),
    (ReturnCode::QUORUM_NOT_ASKED, "No approvals are needed: the quorum value is below 2."),
    (ReturnCode::SHARED_WITH_OWNER, "A key can't be shared with its owner."),
    (ReturnCode::USE_NOT_PERMITTED, "The attributes of the key don't allow this."),
    (ReturnCode::INVALID_STATE, "This is not possible in the current state."),
    (ReturnCode::ARGUMENTS_BAD, "An option has an invalid value."),
    (ReturnCode::INVALID_PARAMETERS, "The cluster doesn't accept these values."),
    (ReturnCode::DAEMON_UNREACHABLE, "No HSM of the cluster can be reached."),
];

/// Hints printed after the error message for these return codes, unless the status already includes
/// an explanation.
const ADVICE: [(ReturnCode, &str); 5] = [
    (ReturnCode::POLICY_VIOLATION, FIPS_ADVICE),
    (
        ReturnCode::DUPLICATE_KEY_ID,
        "choose another ID, or look for the key that has it with key list --filter attr.id=ID",
    ),
    (ReturnCode::ACCESS_DENIED, "only the owner of the key can do this"),
    (ReturnCode::UNKNOWN_USER, "run user list to see the users and their roles"),
    (
        ReturnCode::M_VALUE_TOO_LARGE,
        "the quorum value is larger than the number of users who own or share the key",
    ),
];

const QUORUM_ADVICE: &str = "this command needs a quorum: run quorum token-sign generate, have the \
    approvers sign the token, then pass the token file with --approval";

const FIPS_ADVICE: &str = "to use a cluster file, set KMU_CLUSTER to its path";

const WRONG_CREDENTIALS: &str = "Incorrect credentials: no user has this name, role and password.";

impl From<Status> for Failure {
    fn from(status: Status) -> Self {
        if status.reason() == Some(Reason::SessionLost) {
            return Self::with_advice("HSM is disconnected", "an injected fault ended the session");
        }

        let reason = if let Some(explanation) = status.reason().and_then(explain) {
            explanation
        } else if let Some(hint) = kmu_client::fips_mode_hint(&status) {
            return Self::with_advice(sentence(&hint), FIPS_ADVICE);
        } else {
            message(&status)
        };
        let advice = advice(&status).map(|text| Box::new(Hint::from(text)));
        Self { advice, cause: Cause::of_code(status.code), ..Self::new(reason) }
    }
}

/// Builds the error message from a status's return code and detail.
fn message(status: &Status) -> String {
    let code = status.code;
    // `BAD_PKCS_DATA` has a detail only when a quorum approval's signature is invalid.
    if code == ReturnCode::BAD_PKCS_DATA
        && let Some(detail) = &status.detail
    {
        return format!("InvalidQuorumSignature: {detail}");
    }

    // A detail replaces the code's fixed message, except that failed unwraps all read the same.
    if let Some((_, reason)) = REASONS.iter().find(|(known, _)| *known == code) {
        return match &status.detail {
            Some(detail) if code != ReturnCode::UNWRAP_FAILED => sentence(detail),
            _ => (*reason).to_owned(),
        };
    }

    // Other codes have the same description as in the SDK 3 tools.
    match &status.detail {
        Some(detail) => format!("{}: {detail}", code.description()),
        None => code.description().to_owned(),
    }
}

/// Returns the advice for a status's return code. A status that has its own detail gets none,
/// unless a quorum is missing.
fn advice(status: &Status) -> Option<String> {
    if status.code == ReturnCode::QUORUM_NOT_MET {
        return Some(QUORUM_ADVICE.to_owned());
    }
    if status.detail.is_some() {
        return None;
    }

    let (_, advice) = ADVICE.iter().find(|(code, _)| *code == status.code)?;
    Some((*advice).to_owned())
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Refused(status) => status.into(),
            Error::MutualTls(_) => Self::new("HSM is disconnected"),
            Error::Forbidden(reason) | Error::Invalid(reason) => Self::new(sentence(&reason)),
            error => Self::new(error.to_string()),
        }
    }
}

/// Returns `cloudhsm-cli`'s error message for `reason`. `None` means that the message is built from
/// the status's return code and detail instead.
fn explain(reason: Reason) -> Option<String> {
    Some(match reason {
        Reason::UnwrappedPem => sentence(&reason.to_string()),
        Reason::UnalignedKey => format!("{reason}. For zero padding, use key wrap aes-zero-pad."),
        Reason::AccountLocked(user) => format!(
            "The account of {user} is locked after too many wrong passwords. An admin unlocks it \
             with user change-password."
        ),
        Reason::SecondFactor => String::from(
            "The second factor is missing or wrong. Use login mfa-token-sign at the prompt, and \
             sign each token with the user's key.",
        ),
        Reason::NotDestroyable => {
            String::from("The key can't be deleted: its attribute destroyable is false.")
        }
        Reason::NotTrusted(key) => format!(
            "The key {} is not trusted, so it can't wrap this key. An admin changes that with key \
             set-attribute --name trusted.",
            reference(key)
        ),
        Reason::NoWrappingKey(key) => {
            format!("The key {} is of a type that can't wrap and unwrap keys.", reference(key))
        }
        Reason::PublicKey(key) => format!(
            "The key {} is a public key. Use key generate-file to export it.",
            reference(key)
        ),
        Reason::TooFewApprovals { given: 0, .. } => return None,
        Reason::TooFewApprovals { given, needed } => format!(
            "Too few quorum approvals: currently {given} approvals, but {needed} approvals required"
        ),
        Reason::FirstType => String::from(
            "The HSMs of this cluster are hsm1.medium, which don't have this. Set hsm_type in the \
             cluster file to hsm2m.medium.",
        ),
        Reason::TooManyTrustAnchors => String::from("Maximum number of certificates registered."),
        Reason::LongChain => String::from("Oversized Certificate: Certificate is too long"),
        Reason::NoMutualTls => String::from(
            "Failed to set the mtls enforcement. Current connection must be mtls to set this \
             enforcement.",
        ),
        Reason::UnrelatedCluster => String::from(
            "The clusters have different keys. One must be a copy of the other, made with kmu \
             cluster copy.",
        ),
        Reason::OtherOfficer => String::from("An Admin must be logged in to set policy on an HSM"),
        reason @ Reason::StateDeleted(_) => format!("{reason}: start kmu again for a new one."),
        _ => return None,
    })
}

/// Capitalizes `detail` and adds a period.
fn sentence(detail: &str) -> String {
    let mut letters = detail.chars();
    let first = letters.next().map(|letter| letter.to_uppercase().to_string());
    first.unwrap_or_default() + letters.as_str() + "."
}
