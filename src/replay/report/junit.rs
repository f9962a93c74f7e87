//! A JUnit XML report with one test case per recording.

use super::{ReplayReport, ReplayStatus, text};
use crate::replay::ReplayResult;
use crate::shell::escape::escape_controls;
use crate::shell::messages::without_passwords;

pub fn document(reports: &[ReplayReport]) -> String {
    let count = |result| reports.iter().filter(|report| report.result() == result).count();
    let attributes = format!(
        r#"name="kmu replay" tests="{}" failures="{}" errors="{}" time="{:.3}""#,
        reports.len(),
        count(ReplayResult::Different),
        count(ReplayResult::Unreadable),
        reports.iter().map(|report| report.duration.as_secs_f64()).sum::<f64>()
    );
    let cases: String = reports.iter().map(test_case).collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {attributes}>\n  \
         <testsuite {attributes}>\n{cases}  </testsuite>\n</testsuites>\n"
    )
}

fn test_case(report: &ReplayReport) -> String {
    let (name, time) = (escaped(&escape_controls(&report.name())), report.duration.as_secs_f64());
    let start = format!(
        r#"    <testcase classname="kmu replay" name="{name}" file="{name}" time="{time:.3}""#
    );
    let (element, message, details) = match &report.status {
        ReplayStatus::Same | ReplayStatus::Rewritten(_) => return start + "/>\n",
        ReplayStatus::Different(differences) => {
            ("failure", text::count(differences), text::details(report, differences, false))
        }
        ReplayStatus::Error(diagnostic) => {
            let details = without_passwords(&diagnostic.to_string());
            ("error", details.lines().next().unwrap_or_default().to_owned(), details)
        }
    };
    let (message, details) = (escaped(&message), escaped(&details));
    format!(
        "{start}>\n      <{element} message=\"{message}\">{details}</{element}>\n    </testcase>\n"
    )
}

/// Text for an attribute or an element, without the characters that XML forbids.
fn escaped(text: &str) -> String {
    let lines: Vec<_> = text.split('\n').map(text::printable).collect();
    let text = lines.join("\n").replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}");
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
