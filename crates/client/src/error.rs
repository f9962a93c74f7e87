//! Client errors. Each front end converts them to its own return codes or exceptions.

use kmu_hsm::{Reason, StartError, Status, crypto, store};

/// Why a request failed.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub enum Error {
    /// The cluster rejected the request.
    Refused(Status),
    /// The cluster can't be opened.
    OpenFailed(String),
    /// The HSMs require mutual TLS, and the client has no certificate that they trust.
    MutualTls(String),
    /// A database operation failed outside of any HSM request. If it was the sync to disk after a
    /// change, the change was made but might not survive a power failure.
    SyncFailed(String),
    /// One of the client's own checks rejected the request.
    Forbidden(String),
    /// A value isn't valid for a CloudHSM key.
    Invalid(String),
    /// A required key attribute is missing.
    #[error("{0} is missing")]
    Missing(&'static str),
    /// The call panicked.
    #[error("internal error in kmu: please report this bug")]
    Panicked,
}

impl Error {
    pub(crate) fn invalid(reason: &str) -> Self {
        Self::Invalid(reason.to_owned())
    }
}

/// Explains why FIPS mode rejected a request and how to disable FIPS mode. Returns `None` for any
/// other status.
#[must_use]
pub fn fips_mode_hint(status: &Status) -> Option<String> {
    let reason = status.reason().filter(|reason| matches!(reason, Reason::FipsMode(_)))?;
    Some(format!("{reason}; fips_mode = false in a cluster file turns it off"))
}

/// Formats a failure for the log, adding a hint if FIPS mode caused it.
#[must_use]
pub fn explain(status: &Status) -> String {
    fips_mode_hint(status).unwrap_or_else(|| status.to_string())
}

impl From<Status> for Error {
    fn from(status: Status) -> Self {
        Self::Refused(status)
    }
}

impl From<StartError> for Error {
    fn from(error: StartError) -> Self {
        Self::OpenFailed(error.to_string())
    }
}

impl From<store::Error> for Error {
    fn from(error: store::Error) -> Self {
        Self::SyncFailed(error.to_string())
    }
}

impl From<crypto::Error> for Error {
    fn from(error: crypto::Error) -> Self {
        Self::Invalid(error.to_string())
    }
}
