//! Maps the result of a run to an exit status. Invalid options never get this far: clap exits with
//! 2.

use crate::replay::ReplayResult;
use crate::shell::Ended;

/// The result of a run, which decides the exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Shell(Ended),
    /// Input or output failed on the way.
    IoError,
    /// `kmu cluster` succeeded.
    Succeeded,
    /// `kmu cluster` failed.
    Failed,
    Replayed(ReplayResult),
    Translated {
        /// Whether a person must look at it.
        needs_attention: bool,
    },
    NotTranslated,
}

impl Exit {
    /// As in the reference client, the exit status is 0 whatever a command returned, and 255 if the
    /// start or the login of singlecmd failed. kmu adds two: with 1, something was done and failed,
    /// or differs. With 2, the command line is wrong, or a file can't be replayed or translated.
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
