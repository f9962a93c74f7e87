//! `kmu replay`: runs recorded `key_mgmt_util` and `cloudhsm_mgmt_util` sessions on a fresh
//! in-memory cluster, and compares their output with the recording. docs/reference/recordings.md
//! describes the format.
//!
//! `kmu record --check` (`check`) and `kmu test` (`suite`) run scripts instead, and share the
//! reports.

mod bless;
mod check;
mod cleanup;
mod compare;
mod confined_shell;
mod context;
mod diff;
mod discovery;
mod error;
mod faults;
mod files;
mod header;
mod hints;
mod input;
mod mgmt_input;
mod plan;
mod playback;
mod player;
mod prepared_keys;
mod report;
mod run;
mod scratch_dir;
mod script_runner;
mod settings;
mod setup;
mod step;
mod suite;
mod system_error;

use std::fmt;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Instant;

use crate::recording::{self, Recording};
use crate::session_options::{SessionOptions, option_words, with_absolute_paths};
pub use check::check;
use context::ReplayContext;
use discovery::Action;
pub use header::{ClusterAge, header};
pub use report::ReportStyle;
use report::text::argument;
pub use report::text::diff_texts;
use report::{ReplayReport, ReplayStatus, ReportOptions, Reporter};
pub use script_runner::ScriptTool;
pub use suite::TestOptions;
pub(crate) use suite::{SCRIPT_OPTIONS, test};

/// The options of a replay.
#[derive(Clone, Debug, Default, PartialEq, Eq, clap::Args)]
pub struct ReplayOptions {
    /// Update the recordings that differ with the new output
    #[arg(long)]
    pub bless: bool,

    /// Fail any recording that has a warning, and don't update it with --bless
    #[arg(long)]
    pub deny_warnings: bool,

    /// Print only failures and warnings
    #[arg(short, long, conflicts_with = "verbose")]
    pub quiet: bool,

    /// Also print the transcript of each session
    #[arg(long)]
    pub verbose: bool,

    /// Write a JUnit XML report
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,

    /// Where to find the files in `# copy:` lines [default: the recording's directory]
    #[arg(long, value_name = "DIR")]
    pub files: Option<PathBuf>,

    /// Whether a recording's `$` lines may run external programs during the replay
    /// (`--allow-shell`).
    #[arg(skip)]
    pub allow_shell: bool,

    /// Whether to fail if a `--fault` option isn't triggered by any recording (`--strict`).
    #[arg(skip)]
    pub strict: bool,

    /// The format of the results.
    #[arg(skip)]
    pub style: ReportStyle,
}

/// The command whose results are reported. It decides the wording of totals and advice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Subcommand {
    #[default]
    Replay,
    Check,
    Test,
}

impl Subcommand {
    fn name(self) -> &'static str {
        match self {
            Self::Replay => "kmu replay",
            Self::Check => "kmu record --check",
            Self::Test => "kmu test",
        }
    }
}

impl ReplayOptions {
    pub(crate) fn for_reports(&self, session: &SessionOptions) -> ReportOptions {
        ReportOptions {
            subcommand: Subcommand::Replay,
            style: self.style,
            quiet: self.quiet,
            junit: self.junit.clone(),
            bless: self.bless,
            deny_warnings: self.deny_warnings,
            required_faults: if self.strict { session.fault.clone() } else { Vec::new() },
            repeated_options: self.repeated_options(session),
        }
    }

    /// Returns the options that affect session output, which the suggested `--bless` command must
    /// repeat.
    fn repeated_options(&self, session: &SessionOptions) -> Vec<String> {
        let mut words = option_words(session);
        let files = [
            ("--files", &self.files),
            ("--cluster", &session.cluster),
            ("--faults", &session.faults),
        ];
        for (option, file) in files {
            if let Some(file) = file {
                words.extend([option.to_owned(), argument(file)]);
            }
        }
        for fault in &session.fault {
            words.extend([String::from("--fault"), fault.clone()]);
        }
        if self.allow_shell {
            words.push(String::from("--allow-shell"));
        }
        words
    }

    /// Returns the directory to read `# copy:` files from: `--files` if given, or else the
    /// directory that contains the recording.
    fn files_of<'a>(&'a self, recording: &'a Path) -> &'a Path {
        self.files.as_deref().unwrap_or_else(|| kmu_cluster_setup::own::directory(recording))
    }
}

/// An error in a recording, or a warning about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The 1-based line number, or `None` if the diagnostic is about the whole recording.
    line: Option<usize>,
    reason: String,
}

impl Diagnostic {
    fn at(line: usize, reason: impl fmt::Display) -> Self {
        Self { line: Some(line), reason: reason.to_string() }
    }

    fn without_line(reason: impl fmt::Display) -> Self {
        Self { line: None, reason: reason.to_string() }
    }
}

impl From<recording::Error> for Diagnostic {
    fn from(error: recording::Error) -> Self {
        Self { line: error.line(), reason: error.to_string() }
    }
}

impl From<io::Error> for Diagnostic {
    fn from(error: io::Error) -> Self {
        Self::without_line(error)
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(formatter, "line {line}: ")?;
        }
        formatter.write_str(&self.reason)
    }
}

/// The result of a replay, ordered from best to worst. Combining results takes the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplayResult {
    Same,
    /// The output differs from the recording, there was a warning under `--deny-warnings`, or a
    /// `--fault` was never triggered under `--strict`.
    Different,
    Unreadable,
}

/// An error that ends the whole run.
#[derive(Debug)]
pub enum ReplayError {
    /// The results can't be printed.
    Output(io::Error),
    System(SystemError),
}

/// A file system error that isn't about any one recording.
#[derive(Debug, thiserror::Error)]
pub enum SystemError {
    #[error("can't access the current directory: {0}")]
    CurrentDirectory(io::Error),
    #[error("--junit {}: {cause}", file.display())]
    JunitReport { file: PathBuf, cause: io::Error },
}

/// Replays each recording in `paths` in turn, searching any directories, and reports to `sink`.
///
/// `session` supplies defaults for the options that a recording doesn't set. The process's current
/// directory changes while a recording is being replayed.
pub fn replay(
    paths: &[PathBuf],
    options: &ReplayOptions,
    session: &SessionOptions,
    sink: &mut dyn Write,
) -> Result<ReplayResult, ReplayError> {
    let start_dir = current_dir()?;

    let report_options = options.for_reports(session);
    let mut reporter = Reporter::new(&report_options, sink);
    for (file, action) in paths.iter().flat_map(|path| discovery::recordings(path, options)) {
        let start = Instant::now();
        let mut report = ReplayReport::new(file, &report_options);
        report.status = match action {
            Action::Replay => replay_one(&mut report, &start_dir, options, session)
                .unwrap_or_else(ReplayStatus::Error),
            Action::Skip(warning) => {
                report.warnings.push(warning);
                ReplayStatus::Skipped
            }
            Action::Fail(error) => ReplayStatus::Error(error),
        };
        report.duration = start.elapsed();
        reporter.add(report).map_err(ReplayError::Output)?;
    }
    reporter.finish()
}

fn current_dir() -> Result<PathBuf, ReplayError> {
    std::env::current_dir()
        .map_err(|error| ReplayError::System(SystemError::CurrentDirectory(error)))
}

/// Replays `report.file`, and adds the warnings, hints and transcript to `report`. With `--bless`,
/// also updates the file.
fn replay_one(
    report: &mut ReplayReport,
    start_dir: &Path,
    options: &ReplayOptions,
    session: &SessionOptions,
) -> Result<ReplayStatus, Diagnostic> {
    let recording = Recording::read(&report.file)?;
    let add_cause = |diagnostic| hints::with_cause(diagnostic, &recording, &report.file);
    let plan = plan::read(&recording).map_err(add_cause)?;
    report.warnings.clone_from(&plan.warnings);
    if !plan.has_commands() {
        report
            .warnings
            .push(Diagnostic::without_line("the recording has no commands, so it tests nothing"));
    }

    let context = ReplayContext {
        start_dir,
        recording: &start_dir.join(&report.file),
        files: &start_dir.join(options.files_of(&report.file)),
        session: with_absolute_paths(session, start_dir),
        allow_shell: options.allow_shell,
    };
    let playback = run::run(&plan, &context).map_err(add_cause)?;
    report.warnings.extend(playback.warnings.iter().map(Diagnostic::without_line));
    report.add_faults(&playback.faults, &context.session);
    if options.verbose {
        report.session = playback.transcript(&plan);
    }

    let mut differences = diff::differences(&recording, &plan, &playback.steps);
    if differences.is_empty() {
        return Ok(ReplayStatus::Same);
    }
    if options.verbose || options.bless {
        for difference in &mut differences {
            difference.folded = None;
        }
    }
    if options.bless {
        let blessed = bless::bless(&recording, &plan, &playback, &context)?;
        report.warnings.extend_from_slice(&blessed.warnings);
        // With `--deny-warnings`, any warning blocks the update.
        if report.is_denied() {
            return Ok(ReplayStatus::Different(differences));
        }
        blessed.write(&report.file, &recording)?;
        return Ok(ReplayStatus::Rewritten(blessed.differences));
    }

    if let Some(line) = diff::truncated_line(&recording, &plan, &playback.steps) {
        return Err(Diagnostic::at(line, "the recording is cut off here"));
    }
    report.hints = hints::hints(&recording, &plan, &playback);
    Ok(ReplayStatus::Different(differences))
}
