//! Formats a result as one line of JSON, as described in docs/reference/json.md.

use serde_json::{Value, json};

use super::{Report, Status};
use crate::harness::difference::Difference;
use crate::harness::{Diagnostic, Outcome};
use crate::shell::output::escape::escape_json;
use crate::shell::output::messages::without_passwords;

/// Formats a file's result as one line of JSON.
pub fn object(report: &Report) -> String {
    let status = match report.status {
        Status::Same => "same",
        Status::Blessed { .. } | Status::Rewritten(_) => "rewritten",
        Status::Different(_)
        | Status::Failed { .. }
        | Status::GoldenMissing { .. }
        | Status::OtherOptions { .. } => "different",
        Status::Skipped => "skipped",
        Status::Error(_) => "error",
    };
    let warnings = report.warnings.iter().map(|warning| &warning.diagnostic);
    let mut object = json!({
        "schema": 1,
        "file": report.name(),
        "ok": report.result() == Outcome::Same,
        "status": status,
        "differences": report.status.differences().iter().map(difference).collect::<Value>(),
        "errors": report.status.cause().into_iter().map(diagnostic).collect::<Value>(),
        "warnings": warnings.map(diagnostic).collect::<Value>(),
        "hints": report.hints,
    });
    if let Status::Failed { output, .. } = &report.status
        && !output.is_empty()
    {
        object["output"] = output.as_slice().into();
    }
    if !report.session.is_empty() {
        object["session"] = report.session.as_str().into();
    }
    escape_json(&object.to_string()) + "\n"
}

fn difference(difference: &Difference) -> Value {
    let mut object = json!({
        "line": difference.line,
        "input": difference.title,
        "expected": difference.missing().collect::<Value>(),
        "actual": difference.added().collect::<Value>(),
    });
    if !difference.explanations.is_empty() {
        object["explanations"] = difference.explanations.as_slice().into();
    }
    object
}

fn diagnostic(diagnostic: &Diagnostic) -> Value {
    json!({ "line": diagnostic.line, "message": without_passwords(&diagnostic.reason) })
}
