//! The result of running one line.

use kmu_hsm::return_code::ReturnCode;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The command ran and ended with this code.
    Ran(ReturnCode),
    /// Help was requested and shown.
    Helped,
    /// Nothing reached the HSM, and nothing failed: an empty line, a comment, a declined question.
    Nothing,
    /// The command is unknown, or its arguments are invalid.
    Refused,
    /// The line ran and failed, without a return code.
    Failed,
    Exit,
}

impl Outcome {
    /// Whether the line counts as a success for `--strict`.
    pub fn is_success(self) -> bool {
        match self {
            Self::Ran(code) => code.is_success(),
            Self::Helped | Self::Nothing | Self::Exit => true,
            Self::Refused | Self::Failed => false,
        }
    }
}
