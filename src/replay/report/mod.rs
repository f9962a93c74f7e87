//! Reports replay results as text, JSON, GitHub annotations or JUnit XML.

mod github;
mod json;
mod junit;
mod text;

use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;

use super::diff::Difference;
use super::{Diagnostic, Recording, ReplayOptions, ReplayResult, plan};
use crate::files::write_file::{Readers, write_file};
use crate::session_options::SessionOptions;
use crate::shell::escape::escape_controls;
use crate::shell::messages::without_passwords;
use crate::shell::{color, warn};

/// The format of the results on standard output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReportStyle {
    is_json: bool,
    is_colored: bool,
    /// Whether failures are also printed as annotations for GitHub Actions.
    is_annotated: bool,
}

impl ReportStyle {
    /// The style that suits this process's standard output and environment.
    pub fn from_process(is_json: bool) -> Self {
        let variable = |name| std::env::var_os(name).unwrap_or_default();
        let is_colored = color::is_wanted();
        Self { is_json, is_colored, is_annotated: variable("GITHUB_ACTIONS") == "true" }
    }
}

/// The result of one recording.
pub struct ReplayReport {
    pub file: PathBuf,
    pub status: ReplayStatus,
    pub warnings: Vec<Diagnostic>,
    pub hints: Vec<String>,
    /// The session as it ran, if that was asked for.
    pub session: String,
    pub duration: Duration,
}

pub enum ReplayStatus {
    Same,
    Rewritten(Vec<Difference>),
    Different(Vec<Difference>),
    Error(Diagnostic),
}

impl ReplayReport {
    pub fn new(file: PathBuf) -> Self {
        let (warnings, hints, session, duration) = Default::default();
        Self { file, status: ReplayStatus::Same, warnings, hints, session, duration }
    }

    /// The path of the recording. An argument in the wrong place may be a URL with a password.
    fn name(&self) -> String {
        without_passwords(&self.file.to_string_lossy())
    }

    fn result(&self) -> ReplayResult {
        match self.status {
            ReplayStatus::Same | ReplayStatus::Rewritten(_) => ReplayResult::Same,
            ReplayStatus::Different(_) => ReplayResult::Different,
            ReplayStatus::Error(_) => ReplayResult::Unreadable,
        }
    }

    fn error(&self) -> Option<&Diagnostic> {
        if let ReplayStatus::Error(diagnostic) = &self.status { Some(diagnostic) } else { None }
    }
}

/// Prints each report as it arrives, and the summary of all of them.
pub struct Reporter<'a> {
    options: &'a ReplayOptions,
    session: &'a SessionOptions,
    sink: &'a mut dyn Write,
    reports: Vec<ReplayReport>,
}

impl<'a> Reporter<'a> {
    /// Fails if the JUnit file would replace a recording, as with `--junit *.txt`.
    pub fn new(
        options: &'a ReplayOptions,
        session: &'a SessionOptions,
        sink: &'a mut dyn Write,
    ) -> io::Result<Self> {
        if let Some(file) = &options.junit
            && Recording::read(file).is_ok_and(|recording| plan::read(&recording).is_ok())
        {
            let reason = format!("--junit would overwrite the recording {}", file.display());
            return Err(io::Error::other(reason));
        }
        Ok(Self { options, session, sink, reports: Vec::new() })
    }

    pub fn add(&mut self, mut report: ReplayReport) -> io::Result<()> {
        let name = escape_controls(&report.name());
        for diagnostic in report.warnings.iter().chain(report.error()) {
            let separator = if diagnostic.line.is_some() { "," } else { ":" };
            warn(&format_args!("{name}{separator} {diagnostic}"));
        }
        let ReplayOptions { style, quiet, .. } = *self.options;
        let printed = match &report.status {
            ReplayStatus::Same if quiet => String::new(),
            _ if style.is_json => json::object(&report),
            _ => text::report(&report, style.is_colored),
        };
        self.print(&printed)?;
        if style.is_annotated {
            // GitHub also reads standard error, which leaves standard output to JSON.
            let sink = if style.is_json { &mut io::stderr() } else { &mut *self.sink };
            sink.write_all(github::annotations(&report).as_bytes())?;
        }
        report.session = String::new();
        self.reports.push(report);
        Ok(())
    }

    /// Ends the run, and returns its worst result.
    pub fn finish(mut self) -> io::Result<ReplayResult> {
        let result =
            self.reports.iter().map(ReplayReport::result).max().unwrap_or(ReplayResult::Same);
        if let Some(file) = &self.options.junit {
            write_file(file, junit::document(&self.reports).as_bytes(), Readers::Anybody).map_err(
                |error| io::Error::other(format!("--junit {}: {error}", file.display())),
            )?;
        }
        let is_silent = self.options.quiet && result == ReplayResult::Same;
        if !self.options.style.is_json && !is_silent {
            self.print(&text::summary(&self.reports, self.options, self.session))?;
        }
        self.sink.flush()?;
        Ok(result)
    }

    fn print(&mut self, text: &str) -> io::Result<()> {
        let text = match self.options.style {
            ReportStyle { is_annotated: true, is_json: true, .. } => github::inert_json(text),
            ReportStyle { is_annotated: true, .. } => github::inert(text),
            _ => text.to_owned(),
        };
        self.sink.write_all(text.as_bytes())
    }
}
