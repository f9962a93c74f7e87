//! What a sweep sees of one run of the program.

use std::fmt;

use super::outcome::RunOutcome;
use crate::run::calls::Calls;
use crate::run::process::Status;
use kmu_cluster_setup::run::Progress;

pub struct Observation {
    /// `None` if the program didn't exit in time.
    pub status: Option<Status>,
    pub calls: Calls,
    pub progress: Progress,
    pub outcome: RunOutcome,
    /// The last lines of the program's output. They are only shown, and never judged.
    pub output: Vec<String>,
    /// Set if the `--check` command ran after the program, and failed.
    pub failed_check: Option<FailedCheck>,
}

pub struct FailedCheck {
    /// The last lines of the command's output.
    pub output: Vec<String>,
    /// The timeout in seconds, if the command exceeded it.
    pub exceeded: Option<u32>,
}

impl Observation {
    /// Whether the program exited with an error, rather than succeeding or hanging.
    pub fn has_failed(&self) -> bool {
        self.status.is_some() && !self.has_succeeded()
    }

    pub fn has_succeeded(&self) -> bool {
        self.status == Some(Status::SUCCESS)
    }
}

/// Why the check failed, in one line.
impl fmt::Display for FailedCheck {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.exceeded {
            Some(seconds) => write!(formatter, "no exit within {seconds} s"),
            None => formatter.write_str(self.output.last().map_or("", String::as_str)),
        }
    }
}
