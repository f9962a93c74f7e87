//! Reports results as text, JSON, GitHub annotations or JUnit XML.

mod github;
mod json;
mod junit;
pub mod junit_file;
mod status;
pub mod text;

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;

use super::faults::UntriggeredFaults;
use super::{Diagnostic, Error, Outcome, Warning};
use crate::session_options::SessionOptions;
use crate::shell::output::escape::escape_controls;
use crate::shell::output::messages::{report_error, without_passwords};
use crate::shell::output::{color, workflow_commands, wrap};
use crate::tools::common::untriggered::Stage;
pub use status::Status;
use text::TextStyle;

#[derive(Default)]
pub struct ReportOptions {
    pub subcommand: Subcommand,
    pub style: ReportStyle,
    pub quiet: bool,
    pub junit: Option<PathBuf>,
    pub bless: bool,
    pub deny_warnings: bool,
    /// The `--fault` options that at least one file must trigger.
    pub required_faults: Vec<String>,
    /// The arguments that a suggested `--bless` command must repeat.
    pub repeated_options: Vec<String>,
}

impl ReportOptions {
    /// Overwrites any previous JUnit report with a placeholder that marks this run as unfinished.
    /// Call this before anything that can fail.
    pub fn reserve_report(&self) -> Result<(), Error> {
        match &self.junit {
            Some(file) => junit_file::reserve(file, self.subcommand),
            None => Ok(()),
        }
    }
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

/// The format of the results on standard output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReportStyle {
    is_json: bool,
    text: TextStyle,
    /// Whether failures and warnings are also printed as annotations for GitHub Actions.
    is_annotated: bool,
}

impl ReportStyle {
    /// Detects color support and GitHub Actions from standard output and the environment.
    pub fn from_process(is_json: bool) -> Self {
        let text =
            TextStyle { is_colored: color::is_wanted(), width: wrap::window_width(io::stdout()) };
        Self { is_json, text, is_annotated: workflow_commands::is_github_actions() }
    }
}

/// The result of one test or recording.
pub struct Report {
    pub file: PathBuf,
    pub status: Status,
    pub warnings: Vec<Warning>,
    pub hints: Vec<String>,
    /// The transcript of the replayed session. Empty unless `--verbose` was given.
    pub session: String,
    pub duration: Duration,
    /// The `--fault` options that are still pending, by index; `None` if no session ran.
    unused_faults: Option<BTreeMap<usize, Stage>>,
    denies_warnings: bool,
}

impl Report {
    pub fn new(file: PathBuf, options: &ReportOptions) -> Self {
        Self {
            file,
            status: Status::Same,
            warnings: Vec::new(),
            hints: Vec::new(),
            session: String::new(),
            duration: Duration::ZERO,
            unused_faults: None,
            denies_warnings: options.deny_warnings,
        }
    }

    /// Adds warnings that fail the file under `--deny-warnings`.
    pub fn add_warnings(&mut self, diagnostics: impl IntoIterator<Item = Diagnostic>) {
        for diagnostic in diagnostics {
            self.warnings.push(Warning { diagnostic, is_deniable: true });
        }
    }

    /// Adds the warnings about faults that had no effect.
    pub fn add_faults(&mut self, faults: &UntriggeredFaults, session: &SessionOptions) {
        self.add_warnings(faults.warnings.clone());
        self.unused_faults = Some(faults.unused_options.clone());

        if let Some(file) = &session.faults
            && !file.exists()
        {
            let warning = format!("the faults file {} does not exist", file.display());
            self.add_warnings([Diagnostic::without_line(warning)]);
        }
    }

    /// Whether `--deny-warnings` fails the file. If so, `--bless` doesn't update it.
    pub fn is_denied(&self) -> bool {
        self.warnings.iter().any(|warning| self.denies(warning))
    }

    fn denies(&self, warning: &Warning) -> bool {
        self.denies_warnings && warning.is_deniable
    }

    /// The warnings to print on standard error and in annotations. A test without a golden file has
    /// no diff to review, so it shows only those that `--deny-warnings` would reject.
    fn shown_warnings(&self) -> impl Iterator<Item = &Warning> {
        let shows_diff = !matches!(self.status, Status::GoldenMissing { .. });
        self.warnings.iter().filter(move |warning| shows_diff || warning.is_deniable)
    }

    /// Returns the file's path for display. A URL may have been passed as the path by mistake,
    /// so any password in it is masked.
    fn name(&self) -> String {
        without_passwords(&self.file.to_string_lossy())
    }

    fn result(&self) -> Outcome {
        let outcome = self.status.outcome();
        if self.is_denied() { outcome.max(Outcome::Different) } else { outcome }
    }
}

/// Prints each file's result as it arrives, and a summary at the end.
pub struct Reporter<'a> {
    options: &'a ReportOptions,
    sink: &'a mut dyn Write,
    reports: Vec<Report>,
    /// GitHub Actions annotations to print at the end. GitHub shows only ten per severity level in
    /// a step, so each file's first annotation is printed right away and the rest wait here.
    deferred_annotations: String,
}

impl<'a> Reporter<'a> {
    pub fn new(options: &'a ReportOptions, sink: &'a mut dyn Write) -> Self {
        Self { options, sink, reports: Vec::new(), deferred_annotations: String::new() }
    }

    /// Prints one file's result, and keeps it for the summary.
    pub fn add(&mut self, mut report: Report) -> io::Result<()> {
        let name = escape_controls(&report.name());
        let mut diagnostics: Vec<_> =
            report.shown_warnings().map(|warning| &warning.diagnostic).collect();
        if let Status::Error(error) = &report.status {
            diagnostics.push(error);
        }
        for diagnostic in diagnostics {
            // Either "FILE, line 3: …" or "FILE: …".
            let separator = if diagnostic.line.is_some() { "," } else { ":" };
            report_error(&format_args!("{name}{separator} {diagnostic}"));
        }

        let ReportOptions { subcommand, style, quiet, .. } = *self.options;
        let has_passed =
            matches!(report.status, Status::Same | Status::Skipped) && !report.is_denied();
        let printed = if quiet && has_passed {
            String::new()
        } else if style.is_json {
            json::object(&report)
        } else {
            text::report(&report, subcommand, style.text)
        };
        self.print(&printed)?;

        if style.is_annotated {
            // GitHub shows only a few annotations, so each file's first one gets priority.
            let mut annotations = github::annotations(&report).into_iter();
            self.annotate(&annotations.next().unwrap_or_default())?;
            self.deferred_annotations.extend(annotations);
        }

        // The summary doesn't need the transcript, which can be large.
        report.session = String::new();
        self.reports.push(report);
        Ok(())
    }

    /// Prints the summary and writes the JUnit report, if requested. Returns the overall result,
    /// which is the worst of any file: `Unreadable`, then `Different`, then `Same`. With
    /// `--strict`, a `--fault` that no file triggered also counts as `Different`.
    pub fn finish(mut self) -> Result<Outcome, Error> {
        let failures = self.unused_fault_errors();
        let results = self.reports.iter().map(Report::result);
        let mut result = results.max().unwrap_or(Outcome::Same);
        if !failures.is_empty() {
            result = result.max(Outcome::Different);
        }

        // Write the JUnit report last, so that it doesn't show a pass if printing fails.
        self.print_end(result, &failures).map_err(Error::Output)?;
        if let Some(file) = &self.options.junit {
            let document = junit::document(self.options.subcommand, &self.reports, &failures);
            junit_file::write(file, &document)?;
        }
        Ok(result)
    }

    /// With `--strict`, one message for each `--fault` that no session triggered.
    fn unused_fault_errors(&self) -> Vec<String> {
        let unused_per_session: Vec<_> =
            self.reports.iter().filter_map(|report| report.unused_faults.as_ref()).collect();
        if unused_per_session.is_empty() {
            return Vec::new();
        }

        let mut errors = Vec::new();
        for (index, fault) in self.options.required_faults.iter().enumerate() {
            let stages: Vec<_> = unused_per_session
                .iter()
                .filter_map(|unused| unused.get(&index).copied())
                .collect();
            if stages.len() == unused_per_session.len() {
                let verb = if stages.contains(&Stage::OutageBegun) {
                    "reached the end of"
                } else {
                    "triggered"
                };
                errors.push(format!("no recording {verb} --fault {fault:?} (--strict)"));
            }
        }
        errors
    }

    /// Prints the remaining annotations, the summary and the `failures` of the run as a whole.
    fn print_end(&mut self, result: Outcome, failures: &[String]) -> io::Result<()> {
        if self.options.style.is_annotated {
            let mut annotations: String =
                failures.iter().map(|failure| github::run_error(failure)).collect();
            annotations += &self.deferred_annotations;
            self.annotate(&annotations)?;
        }

        let is_silent = self.options.quiet && result == Outcome::Same;
        if !self.options.style.is_json && !is_silent {
            self.print(&text::summary(&self.reports, self.options))?;
        }
        for failure in failures {
            report_error(failure);
        }
        self.sink.flush()
    }

    fn print(&mut self, text: &str) -> io::Result<()> {
        let text = if self.options.style.is_json {
            workflow_commands::escape_commands_in_json(text)
        } else {
            workflow_commands::fence_commands(text)
        };
        self.sink.write_all(text.as_bytes())
    }

    fn annotate(&mut self, lines: &str) -> io::Result<()> {
        // In JSON mode, keep standard output clean. GitHub reads annotations from standard error
        // too.
        let sink = if self.options.style.is_json { &mut io::stderr() } else { &mut *self.sink };
        sink.write_all(lines.as_bytes())
    }
}
