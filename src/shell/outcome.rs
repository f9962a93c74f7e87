//! The result of running one line.

use kmu_hsm::return_code::ReturnCode;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineOutcome {
    /// The command ran and returned this code.
    Ran(ReturnCode),
    /// Help was requested and shown.
    Helped,
    /// The line didn't fail and has no return code. Examples are an empty line, a comment, a
    /// built-in such as `$ ls`, and a command whose confirmation prompt was answered with "n".
    Nothing,
    /// The line was rejected: it can't be parsed, its command is unknown or not allowed, or its
    /// arguments are invalid.
    Refused,
    /// The line ran and failed, without a return code.
    Failed,
    Exit,
}

impl LineOutcome {
    /// Whether the input line ran successfully. `--strict` may still count a successful line as a
    /// failure, for example if `-min_srv` wasn't met.
    pub fn is_success(self) -> bool {
        match self {
            Self::Ran(code) => code.is_success(),
            Self::Helped | Self::Nothing | Self::Exit => true,
            Self::Refused | Self::Failed => false,
        }
    }
}
