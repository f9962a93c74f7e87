//! `kmu replay`: runs recorded `key_mgmt_util` and `cloudhsm_mgmt_util` sessions on a fresh
//! in-memory cluster, and compares their output with the recording. docs/reference/recordings.md
//! describes the format.
//!
//! `kmu record --check` (`check`) runs a script instead, and compares it in the same way.

mod bless;
mod check;
mod compare;
mod confined_shell;
mod context;
mod diff;
mod discovery;
mod error;
mod files;
mod header;
mod hints;
mod input;
mod mgmt_input;
mod plan;
mod playback;
mod player;
mod prepared_keys;
mod run;
mod settings;
mod setup;
mod step;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Instant;

use crate::harness::report::text::argument;
use crate::harness::report::{Report, ReportOptions, ReportStyle, Reporter, Status, Subcommand};
use crate::harness::{Diagnostic, Error, Outcome, current_dir};
use crate::recording::Recording;
use crate::session_options::{SessionOptions, option_words, with_absolute_paths};
pub use check::check;
use context::ReplayContext;
use discovery::Action;
pub use header::{ClusterAge, header};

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

/// Replays each recording in `paths` in turn, searching any directories, and reports to `sink`.
///
/// `session` supplies defaults for the options that a recording doesn't set. The process's current
/// directory changes while a recording is being replayed.
pub fn replay(
    paths: &[PathBuf],
    options: &ReplayOptions,
    session: &SessionOptions,
    sink: &mut dyn Write,
) -> Result<Outcome, Error> {
    let start_dir = current_dir()?;

    let report_options = options.for_reports(session);
    let mut reporter = Reporter::new(&report_options, sink);
    for (file, action) in paths.iter().flat_map(|path| discovery::recordings(path, options)) {
        let start = Instant::now();
        let mut report = Report::new(file, &report_options);
        report.status = match action {
            Action::Replay => {
                replay_one(&mut report, &start_dir, options, session).unwrap_or_else(Status::Error)
            }
            Action::Skip(warning) => {
                report.add_warnings([warning]);
                Status::Skipped
            }
            Action::Fail(error) => Status::Error(error),
        };
        report.duration = start.elapsed();
        reporter.add(report).map_err(Error::Output)?;
    }
    reporter.finish()
}

/// Replays `report.file`, and adds the warnings, hints and transcript to `report`. With `--bless`,
/// also updates the file.
fn replay_one(
    report: &mut Report,
    start_dir: &Path,
    options: &ReplayOptions,
    session: &SessionOptions,
) -> Result<Status, Diagnostic> {
    let recording = Recording::read(&report.file)?;
    let file = report.file.clone();
    let add_cause = |diagnostic| hints::with_cause(diagnostic, &recording, &file);
    let plan = plan::read(&recording).map_err(add_cause)?;
    report.add_warnings(plan.warnings.clone());
    if !plan.has_commands() {
        let warning = "the recording has no commands, so it tests nothing";
        report.add_warnings([Diagnostic::without_line(warning)]);
    }

    let context = ReplayContext {
        start_dir,
        recording: &start_dir.join(&report.file),
        files: &start_dir.join(options.files_of(&report.file)),
        session: with_absolute_paths(session, start_dir),
        allow_shell: options.allow_shell,
    };
    let playback = run::run(&plan, &context).map_err(add_cause)?;
    report.add_warnings(playback.warnings.iter().map(Diagnostic::without_line));
    report.add_faults(&playback.faults, &context.session);
    if options.verbose {
        report.session = playback.transcript(&plan);
    }

    let mut differences = diff::differences(&recording, &plan, &playback.steps);
    if differences.is_empty() {
        return Ok(Status::Same);
    }
    if options.verbose || options.bless {
        for difference in &mut differences {
            difference.folded = None;
        }
    }
    if options.bless {
        let blessed = bless::bless(&recording, &plan, &playback, &context)?;
        report.add_warnings(blessed.warnings.clone());
        // With `--deny-warnings`, any warning blocks the update.
        if report.is_denied() {
            return Ok(Status::Different(differences));
        }
        blessed.write(&report.file, &recording)?;
        return Ok(Status::Rewritten(blessed.differences));
    }

    if let Some(line) = diff::truncated_line(&recording, &plan, &playback.steps) {
        return Err(Diagnostic::at(line, "the recording is cut off here"));
    }
    report.hints = hints::hints(&recording, &plan, &playback);
    Ok(Status::Different(differences))
}
