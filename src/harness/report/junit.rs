//! A JUnit XML report with one test case per file.

use std::time::Duration;

use super::text::{self, TextStyle};
use super::{Report, Status, Subcommand};
use crate::harness::{Diagnostic, Outcome};
use crate::shell::output::escape::escape_controls;
use crate::shell::output::messages::without_passwords;
use crate::shell::output::workflow_commands::{LEGACY_PREFIX, starts_with_command};

/// Builds the XML document. Each entry in `run_failures` becomes a failed test case with no file.
pub fn document(subcommand: Subcommand, reports: &[Report], run_failures: &[String]) -> String {
    let suite = subcommand.name();
    let mut cases: Vec<_> = reports.iter().map(TestCase::for_file).collect();
    for reason in run_failures {
        cases.push(TestCase::for_run(suite, TestStatus::Failure, reason));
    }
    test_suite(suite, &cases)
}

/// A placeholder report, which CI sees if the run ends before writing its results.
pub fn unfinished(subcommand: Subcommand) -> String {
    let suite = subcommand.name();
    let reason = format!("{suite} didn't finish; see the job's log");
    test_suite(suite, &[TestCase::for_run(suite, TestStatus::Error, &reason)])
}

#[derive(Default)]
struct TestCase {
    name: String,
    /// The value of the `line` attribute; `None` if the test case isn't for a file.
    line: Option<usize>,
    duration: Duration,
    /// Whether the test failed, had an error or was skipped; `None` if it passed.
    status: Option<TestStatus>,
    message: String,
    details: String,
    warnings: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TestStatus {
    Failure,
    Error,
    Skipped,
}

impl TestCase {
    fn for_run(suite: &str, status: TestStatus, reason: &str) -> Self {
        let details = without_passwords(reason);
        let name = suite.to_owned();
        let message = details.clone();
        Self { name, status: Some(status), message, details, ..Self::default() }
    }

    fn for_file(report: &Report) -> Self {
        let describe = |diagnostic: &Diagnostic| without_passwords(&diagnostic.to_string());
        let warnings: String = report
            .warnings
            .iter()
            .map(|warning| format!("warning: {}\n", describe(&warning.diagnostic)))
            .collect();

        let outcome = match &report.status {
            Status::Error(error) => Self::with_details(TestStatus::Error, describe(error)),
            status if status.outcome() == Outcome::Different => {
                let details = text::details(report, TextStyle::PLAIN);
                Self::with_details(
                    TestStatus::Failure,
                    format!("{}\n{details}", text::reason(status)),
                )
            }
            // With `--deny-warnings`, a warning is a failure.
            _ if report.is_denied() => Self::with_details(TestStatus::Failure, warnings.clone()),
            Status::Skipped => Self::with_details(TestStatus::Skipped, warnings.clone()),
            _ => Self::default(),
        };
        Self {
            name: escape_controls(&report.name()),
            line: Some(first_problem_line(report).unwrap_or(1)),
            duration: report.duration,
            warnings,
            ..outcome
        }
    }

    /// An unnamed test case whose message is the first line of `details`. GitLab ignores the
    /// message, so the details must include it.
    fn with_details(status: TestStatus, details: String) -> Self {
        let message = details.lines().next().unwrap_or_default().to_owned();
        Self { status: Some(status), message, details, ..Self::default() }
    }

    fn to_xml(&self, suite: &str) -> String {
        let name = escaped(&self.name);
        let mut start = format!(r#"    <testcase classname="{suite}" name="{name}""#);
        if let Some(line) = self.line {
            start += &format!(r#" file="{name}" line="{line}""#);
        }
        start += &format!(r#" time="{:.3}""#, self.duration.as_secs_f64());

        let mut children = String::new();
        if let Some(status) = self.status {
            let element = match status {
                TestStatus::Failure => "failure",
                TestStatus::Error => "error",
                TestStatus::Skipped => "skipped",
            };
            let message = escaped(&self.message);
            let details = escaped(&self.details);
            children += &format!("      <{element} message=\"{message}\">{details}</{element}>\n");
        }
        if !self.warnings.is_empty() {
            children += &format!("      <system-err>{}</system-err>\n", escaped(&self.warnings));
        }

        if children.is_empty() {
            start + "/>\n"
        } else {
            format!("{start}>\n{children}    </testcase>\n")
        }
    }
}

fn test_suite(suite: &str, cases: &[TestCase]) -> String {
    let count = |status| cases.iter().filter(|case| case.status == Some(status)).count();
    let attributes = format!(
        r#"name="{suite}" tests="{}" failures="{}" errors="{}" time="{:.3}""#,
        cases.len(),
        count(TestStatus::Failure),
        count(TestStatus::Error),
        cases.iter().map(|case| case.duration).sum::<Duration>().as_secs_f64()
    );

    let skipped = count(TestStatus::Skipped);
    let cases: String = cases.iter().map(|case| case.to_xml(suite)).collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {attributes}>\n  \
         <testsuite {attributes} skipped=\"{skipped}\">\n{cases}  </testsuite>\n</testsuites>\n"
    )
}

/// The line number of a file's error, first difference or first warning.
fn first_problem_line(report: &Report) -> Option<usize> {
    match &report.status {
        status if status.outcome() != Outcome::Same => match status.differences().first() {
            Some(first) => Some(first.line),
            None => status.cause()?.line,
        },
        Status::Skipped if !report.is_denied() => None,
        _ => report.warnings.iter().find_map(|warning| warning.diagnostic.line),
    }
}

/// Escapes text for an XML attribute or element, and replaces the characters that XML forbids. Also
/// escapes GitHub Actions workflow commands such as `::error::`, in case a CI job prints the
/// report.
fn escaped(text: &str) -> String {
    text.split('\n').map(escaped_line).collect::<Vec<_>>().join("\n")
}

fn escaped_line(line: &str) -> String {
    let line = text::printable(line).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}");
    let line = line.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    let line = line.replace('"', "&quot;").replace(LEGACY_PREFIX, "#&#35;[");
    if starts_with_command(&line) { line.replacen(':', "&#58;", 1) } else { line }
}
