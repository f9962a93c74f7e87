//! Maps the result of a run to an exit status. A command line that clap rejects never gets this
//! far, and exits with 2.

use super::mode::RunMode;
use crate::harness::Outcome;
use crate::run;
use crate::shell::Ended;

/// The result of a run, which decides the exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Shell(Ended),
    /// An I/O error ended the run.
    IoError,
    /// A subcommand such as `kmu cluster` or `kmu man` succeeded.
    Succeeded,
    /// `kmu cluster`, `kmu install` or `kmu library` failed.
    Failed,
    Compared(Outcome),
    Translated {
        /// Whether the translation needs manual changes.
        needs_attention: bool,
    },
    NotTranslated,
    /// `kmu run` or `kmu sweep` ended with this status.
    Ran(u8),
    /// `kmu sweep` couldn't test its program.
    NotSwept,
}

impl Exit {
    /// How the tool that `mode` selects exits if it can't start.
    pub(super) fn startup_failure(mode: &RunMode) -> Self {
        match mode {
            RunMode::CloudhsmCli(_) => Self::Shell(Ended::CommandFailed),
            _ => Self::Shell(Ended::NotStarted),
        }
    }

    pub(super) fn after_run(result: Result<run::Status, run::Error>) -> Self {
        let status = result.unwrap_or_else(|error| error.status());
        Self::Ran(status.pass_on())
    }

    pub(super) fn after_sweep(result: Result<run::Status, run::Error>) -> Self {
        match result {
            Ok(_) | Err(run::Error::Interrupted(_)) => Self::after_run(result),
            Err(_) => Self::NotSwept,
        }
    }

    /// Returns the process's exit status.
    ///
    /// Like the SDK 3 tools, kmu exits with 0 even if commands failed, and with 255 if startup or
    /// the `singlecmd` login failed.
    ///
    /// Status 1 means that a command failed under `--strict`, or that `cloudhsm-cli` or a kmu
    /// subcommand failed. For example, a replay's output differs from the recording, or a
    /// translation is incomplete. An I/O error also gives 1.
    ///
    /// Status 2 means an invalid command line, or a file that can't be replayed or translated. An
    /// unknown mode or command gives 1 under `--strict`, and otherwise 0 if kmu was invoked under
    /// an SDK 3 tool's name.
    pub fn status(self) -> u8 {
        match self {
            Self::Shell(Ended::Normally)
            | Self::Succeeded
            | Self::Translated { needs_attention: false }
            | Self::Compared(Outcome::Same) => 0,
            Self::Shell(Ended::CommandFailed)
            | Self::IoError
            | Self::Failed
            | Self::Translated { needs_attention: true }
            | Self::Compared(Outcome::Different) => 1,
            Self::Shell(Ended::Refused)
            | Self::Compared(Outcome::Unreadable)
            | Self::NotSwept
            | Self::NotTranslated => 2,
            Self::Ran(status) => status,
            Self::Shell(Ended::LoginFailed | Ended::NotStarted) => 255,
        }
    }
}
