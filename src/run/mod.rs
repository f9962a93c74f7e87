//! `kmu run` and `kmu sweep`, which test the user's own program.
//!
//! A `Testbed` prepares a cluster once, and the program runs on a `ClusterCopy` of it. The program's
//! processes share faults and a clock through [`kmu_cluster_setup::run`], and note what they do in
//! its journal. `kmu run` turns one run into a report, and `kmu sweep` compares many.

mod calls;
pub mod differences;
mod item;
mod journal_reader;
mod key_state;
mod options;
mod process;
mod report;
mod setup;
mod snapshot;
pub mod sudo;
pub mod sweep;
mod testbed;
mod untriggered;

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use signal_hook::consts::SIGINT;

use crate::files::write_file::{Readers, is_same_file, write_file};
use crate::recording;
use crate::replay::diff_texts;
use crate::shell::output::workflow_commands::escape_commands;
use crate::shell::presentation::Format;
use crate::shell::warn;
use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::{own, text};
pub use options::{ClusterOptions, RunOptions, Scenario};
pub use process::Status;
use report::Report;
pub use sweep::SweepOptions;
use testbed::Testbed;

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

/// Runs the program on a temporary cluster, reports what it did, and returns kmu's exit status.
pub fn run(options: &RunOptions, scenario: Scenario, format: Format) -> Result<Status, Error> {
    let expected = options.expect.as_deref().map(read_expected).transpose()?;
    if let Some(file) = &options.report {
        check_destination(file)?;
        check_inputs_survive(file, options, &scenario)?;
    }
    let testbed = Testbed::prepare(scenario)?;
    let copy = testbed.copy_cluster()?;
    let (status, received) =
        testbed.signals.run_in_foreground(&options.program, &|command| copy.configure(command))?;
    let progress = copy.run.progress()?;
    copy.run.end()?;
    let report = Report::new(&testbed, &copy, &testbed.working_directory, &progress, Some(status))?;
    let text = report.render(format);
    // Compare numbers, because a trap may clean up and then exit with 128 plus the signal.
    let is_interrupted = received.iter().any(|it| Status::Killed(*it).number() == status.number());
    if let Some(file) = options.report.as_ref().filter(|file| is_interrupted && file.is_file()) {
        print_to_stderr(&text);
        warn(&format_args!("the program was interrupted, so {} is unchanged", file.display()));
    } else if let Some(file) = &options.report {
        write_file(file, text.as_bytes(), Readers::Unrestricted).map_err(Error::in_file(file))?;
    }
    let is_denied = options.deny_warnings && !report.warnings.is_empty();
    let number = match options.expect.as_ref().zip(expected) {
        Some((file, expected)) if expected != text => {
            let diff = diff_texts(&expected, &text, false);
            print_to_stderr(&format!("The report differs from {}:\n{diff}", file.display()));
            if report.calls.overlapped {
                warn(&calls::PARALLEL);
            }
            1
        }
        Some(_) => 0,
        None => status.number(),
    };
    if options.report.is_none() && options.expect.is_none() {
        print_to_stderr(&format!("{}{text}", if format == Format::Text { "\n" } else { "" }));
    } else if is_denied {
        report.warnings.iter().for_each(|warning| warn(warning));
    }
    Ok(match status {
        Status::Killed(SIGINT) if is_interrupted => status,
        _ => Status::Exited(if number == 0 && is_denied { 1 } else { number }),
    })
}

fn read_expected(file: &Path) -> Result<String, Error> {
    let bytes = own::open(file).and_then(|file| read_whole(file, recording::MAX_LENGTH));
    match bytes.and_then(|bytes| text::text(&bytes)) {
        // Accept the line endings that Git or an editor may have given the file.
        Ok(text) => Ok(text.lines().flat_map(|line| [line, "\n"]).collect()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(Error::Invalid(format!(
            "{} does not exist; create it with --report instead of --expect",
            file.display()
        ))),
        Err(error) => Err(Error::in_file(file)(error)),
    }
}

/// Rejects a report file that clearly can't be written, before the program runs in vain.
fn check_destination(file: &Path) -> Result<(), Error> {
    if file.is_dir() {
        return Err(Error::in_file(file)(io::ErrorKind::IsADirectory.into()));
    }
    let directory = file.parent().filter(|directory| !directory.as_os_str().is_empty());
    directory.map_or(Ok(()), |it| it.metadata().map(drop).map_err(Error::in_file(it)))
}

/// Rejects a report file that is also one of the run's inputs.
fn check_inputs_survive(
    file: &Path,
    options: &RunOptions,
    scenario: &Scenario,
) -> Result<(), Error> {
    let inputs = [
        ("--expect reads", options.expect.as_deref()),
        ("--setup reads", scenario.setup.as_deref()),
        ("--cluster reads", scenario.session.cluster.as_deref()),
        ("--faults reads", scenario.session.faults.as_deref()),
        (
            "is the program",
            options.program.first().map(Path::new).filter(|it| it.iter().count() > 1),
        ),
        (
            "is the program's first argument",
            options.program.get(1).map(Path::new).filter(|it| it.is_file()),
        ),
    ];
    match inputs.iter().find(|(_, input)| input.is_some_and(|input| is_same_file(input, file))) {
        Some((role, _)) => Err(Error::Invalid(format!(
            "--report would overwrite {}, which {role}; give it another file",
            file.display()
        ))),
        None => Ok(()),
    }
}

fn print_to_stderr(text: &str) {
    // There is nowhere left to report a failed write to standard error.
    let _ = io::stderr().write_all(escape_commands(text).as_bytes());
}
