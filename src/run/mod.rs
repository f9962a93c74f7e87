//! `kmu run` and `kmu sweep`, which test the user's own program.
//!
//! A `Testbed` prepares a cluster once, and the program runs on a `ClusterCopy` of it. The program's
//! processes share faults and a clock through [`kmu_cluster_setup::run`], and note what they do in
//! its journal. `kmu run` turns one run into a report, and `kmu sweep` compares many.

mod calls;
mod expected;
mod explanation;
mod item;
mod journal_reader;
mod key_state;
mod options;
mod process;
mod report;
mod report_file;
mod setup;
mod single_run;
mod snapshot;
mod stderr;
pub mod sudo;
pub mod sweep;
mod testbed;
mod untriggered;

use std::io;
use std::path::{Path, PathBuf};

pub use options::{ClusterOptions, RunOptions, Scenario};
pub use process::Status;
pub use single_run::run;
pub use sweep::SweepOptions;

/// Why a run or a sweep couldn't be carried out.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An option, or the file that it names, is invalid.
    #[error("{0}")]
    Invalid(String),
    #[error("{}: {cause}", path.display())]
    File { path: PathBuf, cause: io::Error },
    #[error("can't copy {} to {}: {cause}", from.display(), to.display())]
    Copy { from: PathBuf, to: PathBuf, cause: io::Error },
    /// The program couldn't be started.
    #[error("can't run {}: {cause}{}", program.display(), process::advice(program, cause))]
    Start { program: PathBuf, cause: io::Error },
    /// A signal stopped kmu itself.
    #[error("interrupted")]
    Interrupted(i32),
    #[error(transparent)]
    Installation(#[from] crate::installation::Conflict),
    #[error(transparent)]
    Cluster(#[from] crate::administration::Error),
    #[error(transparent)]
    Store(#[from] kmu_hsm::store::Error),
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl Error {
    /// The exit status of `kmu run` for its own errors, other than a program that can't be started.
    pub const STATUS: u8 = 125;

    /// The exit status of `kmu run`, which follows `timeout` and `env`.
    pub fn status(&self) -> Status {
        match self {
            Self::Start { cause, .. } if cause.kind() == io::ErrorKind::NotFound => {
                Status::Exited(127)
            }
            Self::Start { .. } => Status::Exited(126),
            Self::Interrupted(signal) => Status::Killed(*signal),
            _ => Status::Exited(Self::STATUS),
        }
    }

    fn in_file(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |cause| Self::File { path: path.to_owned(), cause }
    }
}
