//! Maps the result of a run to an exit status. Invalid options never get this far: clap exits with
//! 2.

use crate::replay::ReplayResult;
use crate::shell::Ended;

/// The result of a run, which decides the exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Shell(Ended),
    /// An I/O error ended the run.
    IoError,
    /// `kmu cluster` succeeded.
    Succeeded,
    /// `kmu cluster` failed.
    Failed,
    Replayed(ReplayResult),
    Translated {
        /// Whether the translation needs manual changes.
        needs_attention: bool,
    },
    NotTranslated,
}

impl Exit {
    /// As in the real client, the exit status is 0 regardless of what commands returned, and 255 if
    /// startup or the `singlecmd` login failed. kmu adds 1 for a failed operation or a difference,
    /// and 2 for an invalid command line or a file that can't be replayed or translated.
    pub fn status(self) -> u8 {
        match self {
            Self::Shell(Ended::Normally)
            | Self::Succeeded
            | Self::Translated { needs_attention: false }
            | Self::Replayed(ReplayResult::Same) => 0,
            Self::Shell(Ended::CommandFailed)
            | Self::IoError
            | Self::Failed
            | Self::Translated { needs_attention: true }
            | Self::Replayed(ReplayResult::Different) => 1,
            Self::Shell(Ended::Refused)
            | Self::Replayed(ReplayResult::Unreadable)
            | Self::NotTranslated => 2,
            Self::Shell(Ended::LoginFailed | Ended::NotStarted) => 255,
        }
    }
}
