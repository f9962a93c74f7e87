//! The result of running one line.

use kmu_hsm::return_code::ReturnCode;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The command ran and ended with this code.
    Ran(ReturnCode),
    /// Help was shown because it was asked for.
    Helped,
    /// Nothing reached the HSM, and nothing failed: an empty line, a comment, a declined question.
    Nothing,
    /// There is no such command, or its words are wrong.
    Refused,
    /// The line ran and failed, without a return code.
    Failed,
    Exit,
}

impl Outcome {
    /// Whether a strict run goes on after it.
    pub fn is_success(self) -> bool {
        match self {
            Self::Ran(code) => code.is_success(),
            Self::Helped | Self::Nothing | Self::Exit => true,
            Self::Refused | Self::Failed => false,
        }
    }
}
