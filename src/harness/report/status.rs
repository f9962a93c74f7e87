//! What happened to one test or recording.

use crate::harness::difference::{Difference, DifferenceKind};
use crate::harness::{Diagnostic, Outcome};

pub enum Status {
    Same,
    Different(Vec<Difference>),
    /// A script fails, whatever its `differences`. `output` is the command at fault, if any, and
    /// what it printed.
    Failed {
        reason: Diagnostic,
        output: Vec<String>,
        differences: Vec<Difference>,
    },
    /// The `differences` are the whole transcript. A dangling link can't be blessed.
    GoldenMissing {
        reason: Diagnostic,
        differences: Vec<Difference>,
        can_bless: bool,
    },
    /// `record --check` wasn't given the recording's options. Its script may have failed too.
    OtherOptions {
        differences: Vec<Difference>,
        failure: Option<Diagnostic>,
    },
    /// A golden file was created or updated, as the `summary` says.
    Blessed {
        summary: String,
        differences: Vec<Difference>,
    },
    /// A recording was updated.
    Rewritten(Vec<Difference>),
    /// A recording wasn't replayed. A warning explains why.
    Skipped,
    Error(Diagnostic),
}

impl Status {
    /// A failure with no command's output to show.
    pub fn failed(reason: Diagnostic, differences: Vec<Difference>) -> Self {
        Self::Failed { reason, output: Vec::new(), differences }
    }

    pub(super) fn outcome(&self) -> Outcome {
        match self {
            Self::Same | Self::Blessed { .. } | Self::Rewritten(_) | Self::Skipped => Outcome::Same,
            Self::Different(_)
            | Self::Failed { .. }
            | Self::GoldenMissing { .. }
            | Self::OtherOptions { .. } => Outcome::Different,
            Self::Error(_) => Outcome::Unreadable,
        }
    }

    pub(super) fn differences(&self) -> &[Difference] {
        match self {
            Self::Different(differences)
            | Self::Failed { differences, .. }
            | Self::GoldenMissing { differences, .. }
            | Self::OtherOptions { differences, .. }
            | Self::Blessed { differences, .. }
            | Self::Rewritten(differences) => differences,
            Self::Same | Self::Skipped | Self::Error(_) => &[],
        }
    }

    /// Why the file fails, apart from any differences.
    pub(super) fn cause(&self) -> Option<&Diagnostic> {
        match self {
            Self::Failed { reason, .. }
            | Self::GoldenMissing { reason, .. }
            | Self::Error(reason) => Some(reason),
            Self::OtherOptions { failure, .. } => failure.as_ref(),
            Self::Same
            | Self::Different(_)
            | Self::Blessed { .. }
            | Self::Rewritten(_)
            | Self::Skipped => None,
        }
    }

    /// Whether saving the new output may fix a failure.
    pub(super) fn is_outdated(&self) -> bool {
        match self {
            Self::Different(_) => true,
            Self::GoldenMissing { can_bless, .. } => *can_bless,
            // An unchanged script would fail again.
            Self::Failed { differences, .. } => {
                differences.iter().any(|difference| difference.kind != DifferenceKind::Output)
            }
            // Recording again would drop the options.
            Self::OtherOptions { .. } => false,
            Self::Same
            | Self::Blessed { .. }
            | Self::Rewritten(_)
            | Self::Skipped
            | Self::Error(_) => false,
        }
    }
}
