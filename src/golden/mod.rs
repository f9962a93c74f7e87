//! `kmu test`: runs each `NAME.kmu` script, and compares its transcript with `NAME.golden`.
//!
//! A seed and the virtual clock make a run repeatable, so the comparison is of plain text, and the
//! golden file is read only after the script has run. See docs/reference/test.md.

mod diff;
mod discovery;
mod files;
mod golden_file;
mod options;
mod run;
mod script;
mod verdict;
mod warnings;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Instant;

use crate::harness::report::{Report, ReportOptions, ReportStyle, Reporter, Status, Subcommand};
use crate::harness::{Diagnostic, Error, Outcome, current_dir};
use golden_file::GoldenFile;
pub(crate) use options::SCRIPT_OPTIONS;
use script::Script;
use verdict::Stop;

/// The arguments of `kmu test`.
#[derive(Clone, Debug, PartialEq, Eq, clap::Args)]
pub struct TestOptions {
    /// Scripts, or directories to search for *.kmu files
    #[arg(value_name = "PATH", default_value = "tests")]
    paths: Vec<PathBuf>,

    /// Write the golden files that are missing or differ
    #[arg(long)]
    bless: bool,

    /// Fail a test that has a warning about AWS
    #[arg(long)]
    deny_warnings: bool,

    /// Don't list the tests that pass
    #[arg(short, long)]
    quiet: bool,

    /// Write a JUnit XML report
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
}

impl TestOptions {
    pub(crate) fn for_reports(&self) -> ReportOptions {
        ReportOptions {
            subcommand: Subcommand::Test,
            quiet: self.quiet,
            deny_warnings: self.deny_warnings,
            junit: self.junit.clone(),
            ..ReportOptions::default()
        }
    }
}

/// Runs the tests, and reports to `sink`. The current directory changes while a script runs.
pub(crate) fn test(
    options: &TestOptions,
    style: ReportStyle,
    sink: &mut dyn Write,
) -> Result<Outcome, Error> {
    let start_dir = current_dir()?;
    let report_options = ReportOptions { style, ..options.for_reports() };

    let mut reporter = Reporter::new(&report_options, sink);
    for discovery::Found { path, error } in discovery::find(&options.paths) {
        let start = Instant::now();
        let mut report = Report::new(path, &report_options);
        let result = match error {
            Some(error) => Err(Stop::Error(error)),
            None => test_one(&mut report, options, &start_dir),
        };

        report.status = match result {
            Ok(status) => status,
            Err(Stop::Error(error)) => Status::Error(error),
            Err(Stop::Failure { reason, output, hints }) => {
                report.hints = hints;
                Status::Failed { reason, output, differences: Vec::new() }
            }
        };
        report.duration = start.elapsed();
        reporter.add(report).map_err(Error::Output)?;
    }
    reporter.finish()
}

/// Runs the script `report.file`, and compares or updates its golden file.
fn test_one(report: &mut Report, options: &TestOptions, start_dir: &Path) -> Result<Status, Stop> {
    let golden = GoldenFile::of(&report.file);
    if !report.file.is_symlink() && matches!(report.file.try_exists(), Ok(false)) {
        let reason = format!("the script is missing; restore it, or delete {golden}");
        return Err(Stop::failure(Diagnostic::without_line(reason), Vec::new()));
    }

    let script = Script::read(&report.file)?;
    let transcript = run::run(&script, &start_dir.join(&report.file), start_dir)?;
    let new = golden_file::normalized(&transcript.text);
    let old = golden.read()?;
    if old.as_ref() == Some(&new) {
        report.warnings = transcript.warnings.first_refusals();
        return Ok(Status::Same);
    }

    report.warnings = transcript.warnings.all();
    let differences =
        diff::differences(old.as_deref().unwrap_or_default(), &new, &transcript.script_lines);

    if options.bless && !report.is_denied() {
        golden.write(&new)?;
        let action = if old.is_some() { "updated" } else { "created" };
        return Ok(Status::Blessed { summary: format!("{action} {golden}"), differences });
    }

    // Don't suggest `--bless` if it would refuse.
    Ok(match (old, golden.check_replaceable()) {
        (Some(_), Ok(())) => Status::Different(differences),
        (Some(_), Err(reason)) => Status::failed(reason, differences),
        (None, Ok(())) => {
            let reason = Diagnostic::without_line(format!("{golden} is missing"));
            Status::GoldenMissing { reason, differences, can_bless: true }
        }
        (None, Err(reason)) => Status::GoldenMissing { reason, differences, can_bless: false },
    })
}
