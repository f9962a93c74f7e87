//! GitHub Actions workflow commands that annotate the failing lines of a recording.

use sha2::{Digest, Sha256};

use super::{ReplayReport, ReplayStatus, text};
use crate::replay::Diagnostic;
use crate::shell::escape::escape_controls;
use crate::shell::messages::without_passwords;
use crate::tools::hexadecimal;

/// The start of a workflow command in the older syntax, which counts anywhere in a line.
const OLDER_COMMAND: &str = "##[";

/// An annotation for each warning, error and differing command.
pub fn annotations(report: &ReplayReport) -> String {
    let file = report.name();
    // GitHub matches the path with those in the repository.
    let file = escaped(&escape_controls(file.trim_start_matches("./")))
        .replace(':', "%3A")
        .replace(',', "%2C");
    let annotation = |level: &str, line: usize, message: &str| {
        format!("::{level} file={file},line={line}::{}\n", escaped(message))
    };
    let of_diagnostic = |level: &str, diagnostic: &Diagnostic| {
        annotation(level, diagnostic.line.unwrap_or(1), &without_passwords(&diagnostic.reason))
    };
    let mut lines: String = report.warnings.iter().map(|it| of_diagnostic("warning", it)).collect();
    lines.extend(report.error().map(|diagnostic| of_diagnostic("error", diagnostic)));
    if let ReplayStatus::Different(differences) = &report.status {
        for difference in differences {
            let message = format!("The output differs:\n{}", text::diff(difference, false));
            lines += &annotation("error", difference.line, message.trim_end());
        }
    }
    lines
}

/// Keeps GitHub from running workflow commands that a label puts into these lines.
pub fn inert(text: &str) -> String {
    let is_command =
        |line: &str| line.trim_start().starts_with("::") || line.contains(OLDER_COMMAND);
    if !text.lines().any(is_command) {
        return text.to_owned();
    }
    // No text contains its own hash.
    let token = hexadecimal::encode(&Sha256::digest(text));
    format!("::stop-commands::{token}\n{text}::{token}::\n")
}

/// The same for a line of JSON.
pub fn inert_json(json: &str) -> String {
    json.replace(OLDER_COMMAND, "#\\u0023[")
}

fn escaped(text: &str) -> String {
    let lines: Vec<_> = text.split('\n').map(text::printable).collect();
    lines.join("\n").replace('%', "%25").replace('\n', "%0A")
}
