//! Errors returned to Java. An error's kind determines which exception the program gets.

use kmu_client::ConfigurationError;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{ClientSdk, Reason, Status};

/// Error kinds. The numbers must match the Java enum `Refusal`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// No user is logged in.
    Unauthenticated = 1,
    /// The name or the password is wrong.
    WrongPassword = 2,
    /// The account is locked.
    Locked = 3,
    /// A user is logged in already.
    LoggedIn = 4,
    /// The HSM is busy or has failed, or the provider can't operate, for example after a panic or
    /// because no address is configured.
    Internal = 5,
    /// The connection to the HSMs was lost.
    Lost = 6,
    /// The template lacks a required attribute.
    Incomplete = 7,
    /// Any other error. The Java classes choose an exception that suits the call.
    Other = 8,
    /// The data can't be encrypted or decrypted.
    Data = 9,
    /// The key's attributes forbid this use.
    Usage = 10,
}

/// The real provider's message for a lost connection.
const LOST: &str = "The underlying Provider connection was lost: Communication with the device \
                    was lost during the execution of the function.";

pub type Result<T, E = Error> = std::result::Result<T, E>;

/// A failed request.
#[derive(Debug)]
pub struct Error {
    pub kind: ErrorKind,
    pub reason: String,
    /// The HSM's return code, if the HSM rejected the request.
    pub code: Option<ReturnCode>,
    /// Whether `reason` replaces the HSM's own message, e.g. because it uses Client SDK 5's
    /// wording. If so, Client SDK 3 reports the standard message for `code` instead.
    pub is_reworded: bool,
    /// Whether this request triggered a `session lost` fault that specifies a return code. Java
    /// must then get that code, not the generic lost-connection error.
    pub ends_session: bool,
}

impl Error {
    pub fn new(kind: ErrorKind, reason: impl Into<String>) -> Self {
        Self { kind, reason: reason.into(), code: None, is_reworded: false, ends_session: false }
    }

    /// Creates an [`ErrorKind::Other`] error. The Java classes throw it as whichever exception
    /// suits the method that was called.
    pub fn other(reason: impl Into<String>) -> Self {
        Self::new(ErrorKind::Other, reason)
    }

    /// The error for a lost connection.
    pub fn lost() -> Self {
        Status::local(ReturnCode::DAEMON_UNREACHABLE).into()
    }

    /// Attaches the HSM's return code. Client SDK 3 reports that code's message instead of
    /// `reason`.
    pub fn with_code(self, code: ReturnCode) -> Self {
        Self { code: Some(code), is_reworded: true, ..self }
    }

    /// Converts a key search's "not logged in" error to a lost connection, which is how Client SDK
    /// 5 reports it. Other errors are unchanged.
    pub fn for_search(self, sdk: ClientSdk) -> Self {
        if self.kind != ErrorKind::Unauthenticated || sdk != ClientSdk::Five {
            return self;
        }
        let advice = "No user is logged in: call login, or set HSM_USER and HSM_PASSWORD";
        Self::new(ErrorKind::Lost, format!("{LOST} {advice}"))
    }

    /// The error for a template that lacks a required attribute.
    pub fn incomplete(missing: &str) -> Self {
        // Don't reword this prefix: users look up the error by its exact text.
        let text = "Attributes being specified are incomplete: Incomplete template";
        Self::new(ErrorKind::Incomplete, format!("{text}: {missing} is missing"))
    }
}

/// Maps HSM return codes to error kinds. All other codes are [`ErrorKind::Other`].
const KINDS: [(ReturnCode, ErrorKind); 10] = [
    (ReturnCode::NOT_LOGGED_IN, ErrorKind::Unauthenticated),
    (ReturnCode::LOGIN_FAILURE, ErrorKind::WrongPassword),
    (ReturnCode::UNKNOWN_USER, ErrorKind::WrongPassword),
    (ReturnCode::UNKNOWN_USER_NAME, ErrorKind::WrongPassword),
    (ReturnCode::USER_LOCKED, ErrorKind::Locked),
    (ReturnCode::ALREADY_LOGGED_IN, ErrorKind::LoggedIn),
    (ReturnCode::IN_PROGRESS, ErrorKind::Internal),
    (ReturnCode::TOO_MANY_SESSIONS, ErrorKind::Internal),
    (ReturnCode::STORAGE_FAILURE, ErrorKind::Internal),
    (ReturnCode::DAEMON_UNREACHABLE, ErrorKind::Lost),
];

impl From<Status> for Error {
    fn from(status: Status) -> Self {
        let ends_session = status.reason() == Some(Reason::SessionLost);
        // Both SDKs report a lost session as a lost connection.
        if ends_session && status.code == ReturnCode::INVALID_SESSION {
            return Self::lost();
        }

        let kind = kind_of(status.code);

        let provider_message = real_provider_message(status.code);
        let reason = match provider_message {
            Some(message) => message.to_owned(),
            None if kind == ErrorKind::Locked => format!("{status}; run kmu cluster unlock NAME"),
            None if status.reason() == Some(Reason::UnalignedKey) => {
                format!("{status}; for zero padding, use AESWrap/ECB/ZeroPadding")
            }
            None => kmu_client::explain(&status),
        };
        // `explain` also replaces the HSM's message if it has a hint about FIPS mode.
        let is_reworded =
            provider_message.is_some() || kmu_client::fips_mode_hint(&status).is_some();
        Self { kind, reason, code: Some(status.code), is_reworded, ends_session }
    }
}

fn kind_of(code: ReturnCode) -> ErrorKind {
    let row = KINDS.iter().find(|(listed_code, _)| *listed_code == code);
    row.map_or(ErrorKind::Other, |(_, kind)| *kind)
}

/// The real provider's message for a return code, if it is known. Don't reword these messages:
/// programs match on them, and users look them up.
fn real_provider_message(code: ReturnCode) -> Option<&'static str> {
    match code {
        ReturnCode::DAEMON_UNREACHABLE => Some(LOST),
        ReturnCode::IN_PROGRESS => Some(
            "Unexpected error with the Provider: The HSM could not queue the request for \
             processing.",
        ),
        ReturnCode::TOO_MANY_SESSIONS => Some(
            "There are too many operations happening at the same time: Reached max number of \
             sessions in session pool: 1000",
        ),
        _ => None,
    }
}

impl From<kmu_client::Error> for Error {
    fn from(error: kmu_client::Error) -> Self {
        match error {
            kmu_client::Error::Refused(status) => status.into(),
            kmu_client::Error::Forbidden(reason) | kmu_client::Error::Invalid(reason) => {
                Self::other(reason)
            }
            kmu_client::Error::Missing(name) => Self::incomplete(name),
            error => Self::new(ErrorKind::Internal, error.to_string()),
        }
    }
}

impl From<ConfigurationError> for Error {
    fn from(error: ConfigurationError) -> Self {
        match error {
            ConfigurationError::NoAddress { file, reason } => Self::new(
                ErrorKind::Internal,
                format!("Unexpected error with the Provider: {reason} ({})", file.display()),
            ),
            ConfigurationError::Invalid(reason) => Self::other(reason),
        }
    }
}

impl From<kmu_hsm::crypto::Error> for Error {
    fn from(error: kmu_hsm::crypto::Error) -> Self {
        kmu_client::Error::from(error).into()
    }
}
