//! The response to a request: a return code, a status per node, and a value.

use std::fmt;

use crate::crypto;
use crate::types::names::NodeId;
use crate::types::return_code::ReturnCode;

/// The status of a request on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeStatus {
    /// The node that this status applies to.
    pub node: NodeId,
    /// The request's return code on that node.
    pub code: ReturnCode,
}

/// A request's overall return code, per-node return codes and error details.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The overall return code.
    pub code: ReturnCode,
    /// The per-node return codes, sorted by node ID. `None` if the request doesn't report per-node
    /// results, and empty if no node was contacted.
    pub nodes: Option<Vec<NodeStatus>>,
    /// Details about a failure. [`Status::reason`] parses them into a typed value.
    pub detail: Option<String>,
}

/// The response to a request: its status and, unless it was refused, a value.
#[derive(Clone, PartialEq, Eq)]
pub struct Answer<T> {
    /// The return codes and any error details.
    pub status: Status,
    /// The result, or `None` if the request was refused.
    pub value: Option<T>,
}

impl<T> fmt::Debug for Answer<T> {
    /// Shows whether there is a value, but hides it because it may be a key.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.value.as_ref().map(|_| "not shown");
        formatter
            .debug_struct("Answer")
            .field("status", &self.status)
            .field("value", &value)
            .finish()
    }
}

impl Status {
    /// Creates a status with no per-node return codes.
    #[must_use]
    pub fn local(code: ReturnCode) -> Self {
        Self { code, nodes: None, detail: None }
    }

    /// The number of nodes that succeeded.
    #[must_use]
    pub fn successes(&self) -> usize {
        self.nodes.iter().flatten().filter(|status| status.code.is_success()).count()
    }
}

impl fmt::Display for Status {
    /// Writes the return code's message, followed by any details in parentheses.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.code.text())?;
        if let Some(detail) = &self.detail {
            write!(formatter, " ({detail})")?;
        }
        Ok(())
    }
}

/// The error that rejects a request: a return code and optional details.
#[derive(Clone, Debug)]
pub struct Refusal {
    pub(crate) code: ReturnCode,
    pub(crate) detail: Option<String>,
}

impl Refusal {
    pub(crate) fn is(&self, code: ReturnCode) -> bool {
        self.code == code
    }

    pub(crate) fn explained(code: ReturnCode, detail: String) -> Self {
        Self { code, detail: Some(detail) }
    }

    /// An `ARGUMENTS_BAD` error with an explanation.
    pub(crate) fn arguments(reason: impl Into<String>) -> Self {
        Self::explained(ReturnCode::ARGUMENTS_BAD, reason.into())
    }
}

impl From<ReturnCode> for Refusal {
    fn from(code: ReturnCode) -> Self {
        Self { code, detail: None }
    }
}

impl From<crypto::seal::Unsealable> for Refusal {
    fn from(error: crypto::seal::Unsealable) -> Self {
        Self { code: ReturnCode::RECORD_DAMAGED, detail: Some(error.to_string()) }
    }
}

impl From<crypto::Error> for Refusal {
    fn from(error: crypto::Error) -> Self {
        let code = match error {
            crypto::Error::Unwrap => ReturnCode::UNWRAP_FAILED,
            _ => ReturnCode::ARGUMENTS_BAD,
        };
        Self { code, detail: Some(error.to_string()) }
    }
}

/// The result of an internal step in handling a request.
pub type Outcome<T> = Result<T, Refusal>;

impl std::error::Error for Status {}

impl<T> Answer<T> {
    /// Converts the response to a `Result`.
    ///
    /// # Errors
    /// Returns the status if the request was refused.
    pub fn into_result(self) -> Result<T, Status> {
        self.value.ok_or(self.status)
    }

    /// Runs `operation` and passes its result to [`Answer::local`], so that the closure can use
    /// `?`.
    pub(crate) fn of(operation: impl FnOnce() -> Outcome<T>) -> Self {
        Self::local(operation())
    }

    /// Converts `outcome` to a local response: one that has a single return code, instead of a
    /// status from each node in the cluster.
    pub(crate) fn local(outcome: Outcome<T>) -> Self {
        match outcome {
            Ok(value) => Self { status: Status::local(ReturnCode::SUCCESS), value: Some(value) },
            Err(Refusal { code, detail }) => {
                Self { status: Status { code, nodes: None, detail }, value: None }
            }
        }
    }
}
