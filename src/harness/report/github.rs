//! GitHub Actions workflow commands that annotate the failing lines of a file.

use std::path::Path;

use super::text::{self, TextStyle};
use super::{Report, Status};
use crate::harness::difference::DifferenceKind;
use crate::harness::{Diagnostic, Outcome};
use crate::shell::output::escape::escape_controls;
use crate::shell::output::messages::without_passwords;
use crate::shell::output::workflow_commands::escape_commands;
use kmu_cluster_setup::own::directory;

/// Returns one annotation per mismatched command, error and warning, in that order.
pub fn annotations(report: &Report) -> Vec<String> {
    let file = file_property(report);
    let is_new_test = matches!(report.status, Status::GoldenMissing { .. });

    let mut lines = Vec::new();
    if report.status.outcome() == Outcome::Different && !is_new_test {
        for difference in report.status.differences() {
            let heading = match difference.kind {
                DifferenceKind::Output => "The output differs",
                DifferenceKind::Command => "The script differs",
                DifferenceKind::Setting => "The settings differ",
            };
            let message =
                format!("{heading}:\n{}", text::explained_diff(difference, TextStyle::PLAIN));
            lines.push(annotation("error", &file, difference.line, message.trim_end()));
        }
    }
    if let Some(failure) = report.status.cause() {
        lines.push(annotate_diagnostic("error", &file, failure));
    }
    for warning in report.shown_warnings() {
        let level = if report.denies(warning) { "error" } else { "warning" };
        lines.push(annotate_diagnostic(level, &file, &warning.diagnostic));
    }
    lines
}

/// Returns the file's path, escaped for the `file` property of an annotation.
fn file_property(report: &Report) -> String {
    let path = path_in_workspace(&report.file).unwrap_or_else(|| report.name());
    escaped(&escape_controls(path.trim_start_matches("./"))).replace(':', "%3A").replace(',', "%2C")
}

fn annotate_diagnostic(level: &str, file: &str, diagnostic: &Diagnostic) -> String {
    annotation(level, file, diagnostic.line.unwrap_or(1), &without_passwords(&diagnostic.reason))
}

fn annotation(level: &str, file: &str, line: usize, message: &str) -> String {
    format!("::{level} file={file},line={line}::{}\n", escaped(&escape_commands(message)))
}

/// Formats a GitHub Actions error annotation for the run as a whole, with no file or line.
pub fn run_error(message: &str) -> String {
    format!("::error::{}\n", escaped(&escape_commands(&without_passwords(message))))
}

/// Returns the path of `file` relative to `GITHUB_WORKSPACE`, which is what GitHub expects in
/// annotations, or its absolute path if it is outside the workspace. Returns `None` if the
/// workspace or the file's directory can't be resolved.
fn path_in_workspace(file: &Path) -> Option<String> {
    let workspace = Path::new(&std::env::var_os("GITHUB_WORKSPACE")?).canonicalize().ok()?;
    let path = match file.canonicalize() {
        Ok(target) if target.starts_with(&workspace) => target,
        _ => directory(file).canonicalize().ok()?.join(file.file_name()?),
    };
    Some(path.strip_prefix(&workspace).unwrap_or(&path).to_string_lossy().into_owned())
}

fn escaped(text: &str) -> String {
    let lines: Vec<_> = text.split('\n').map(text::printable).collect();
    lines.join("\n").replace('%', "%25").replace('\n', "%0A")
}
