//! What `kmu test`, `kmu replay` and `kmu record --check` share: running a session in a temporary
//! directory, and reporting the results.

pub mod cleanup;
mod diagnostic;
pub mod difference;
pub mod faults;
pub mod paths;
pub mod report;
pub mod scratch_dir;
pub mod script_runner;
pub mod system_error;

use std::io;
use std::path::PathBuf;

pub use diagnostic::{Diagnostic, Warning};
pub use report::text::diff_texts;

/// The result of a run, ordered from best to worst. Combining results takes the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outcome {
    Same,
    /// The output differs, a script failed, there was a warning under `--deny-warnings`, or a
    /// `--fault` was never triggered under `--strict`.
    Different,
    Unreadable,
}

/// An error that ends the whole run.
#[derive(Debug)]
pub enum Error {
    /// The results can't be printed.
    Output(io::Error),
    System(SystemError),
}

/// A file system error that isn't about any one test or recording.
#[derive(Debug, thiserror::Error)]
pub enum SystemError {
    #[error("can't access the current directory: {0}")]
    CurrentDirectory(io::Error),
    #[error("--junit {}: {cause}", file.display())]
    JunitReport { file: PathBuf, cause: io::Error },
}

pub fn current_dir() -> Result<PathBuf, Error> {
    std::env::current_dir().map_err(|error| Error::System(SystemError::CurrentDirectory(error)))
}
