//! What the judge can conclude about a trial.

use crate::run::sweep::outcome::Damage;
use crate::run::sweep::trial::Trial;

#[derive(Debug, PartialEq, Eq)]
pub enum Judgment {
    /// The program exited with 0, and did its job.
    Survived,
    /// The program did no harm, although it may have reported a failure.
    Harmless,
    /// The rerun failed too, and the job is half done.
    HalfDone(Vec<Damage>),
    /// The program didn't exit in time, but may be right to wait.
    StillWaiting,
    /// The trial couldn't be carried out, because the program behaved differently this time.
    NotRepeatable,
    /// `--check` rejects a second run even without a fault.
    FailsCheck,
    Found(TrialVerdict, Vec<Damage>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TrialVerdict {
    FalseSuccess,
    LostKey,
    Hang,
    /// A key was deleted although an earlier step had failed.
    UnsafeDeletion,
    FixedHandles,
    UnhandledPadding,
    /// The program reported the failure, but can't safely be run again.
    UnsafeRerun,
    /// The failed run changed nothing in the cluster, but keeps the rerun from working.
    BlockedRerun,
    /// A key was deleted before a step that then failed.
    EarlyDeletion,
    Duplicate,
}

impl TrialVerdict {
    /// Whether the verdict is a failure in this trial, rather than a warning.
    pub fn is_failure(self, trial: Trial) -> bool {
        let is_risk = matches!(
            self,
            Self::UnsafeRerun | Self::BlockedRerun | Self::EarlyDeletion | Self::Duplicate
        );
        !is_risk && !matches!(trial, Trial::NodeDown(_))
    }
}
