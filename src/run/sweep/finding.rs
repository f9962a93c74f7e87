//! The findings of a sweep, as text and as JSON.

use std::ffi::{OsStr, OsString};

use serde_json::{Value, json};

use super::outcome::Flaw;
use crate::shell::output::escape::{escape_controls, escape_json};
use crate::shell::output::messages::without_passwords;
use crate::shell::output::workflow_commands::{escape_commands, escape_commands_in_json};
use crate::shell::presentation::Format;
use crate::shell::quoting::quoted;
use kmu_cluster_setup::run::journal::SentRequest;

/// A way for a request to fail.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    StopBefore,
    SessionLost,
    StopAfter,
}

#[derive(PartialEq, Eq)]
pub enum Verdict {
    FalseSuccess(Vec<Flaw>),
    LostKey(Vec<Flaw>),
    Hang,
    /// Only a warning: the program reported the failure, but can't safely be run again.
    UnsafeRerun(Vec<Flaw>),
}

pub struct Finding {
    pub request: SentRequest,
    /// The command or function that sent the request.
    pub call: String,
    pub failure: Failure,
    pub verdict: Verdict,
    /// The `kmu run` command that shows the finding.
    pub reproduction: String,
}

pub struct Summary {
    /// The findings, in the order of their requests.
    pub findings: Vec<Finding>,
    pub requests: usize,
    pub runs: usize,
}

impl Failure {
    /// The ways in which a request can fail. If it has no effect, it doesn't matter when it stops.
    pub fn ways(has_effect: bool) -> &'static [Self] {
        match has_effect {
            true => &[Self::StopBefore, Self::SessionLost, Self::StopAfter],
            false => &[Self::StopBefore, Self::SessionLost],
        }
    }

    /// The action of the fault that causes this failure.
    pub fn action(self) -> &'static str {
        match self {
            Self::StopBefore => "stop before",
            Self::SessionLost => "session lost",
            Self::StopAfter => "stop after",
        }
    }
}

impl Verdict {
    fn is_failure(&self) -> bool {
        !matches!(self, Self::UnsafeRerun(_))
    }

    fn flaws(&self) -> &[Flaw] {
        match self {
            Self::FalseSuccess(flaws) | Self::LostKey(flaws) | Self::UnsafeRerun(flaws) => flaws,
            Self::Hang => &[],
        }
    }

    /// The verdict's name in JSON, and the end of the sentence that introduces it in text.
    fn wording(&self) -> (&'static str, &'static str) {
        match self {
            Self::FalseSuccess(_) => ("false success", "but the program exits with 0"),
            Self::LostKey(_) => ("lost key", "and the program deletes a key that it should keep"),
            Self::Hang => ("hang", "and the program hangs"),
            Self::UnsafeRerun(_) => {
                ("unsafe rerun", "and a second run exits with 0 but goes wrong")
            }
        }
    }
}

impl Summary {
    pub fn failures(&self) -> usize {
        self.findings.iter().filter(|finding| finding.verdict.is_failure()).count()
    }

    pub fn warnings(&self) -> usize {
        self.findings.len() - self.failures()
    }

    pub fn render(&self, format: Format) -> String {
        match format {
            Format::Text => {
                let lines = self.lines().into_iter().map(|line| escape_controls(&line) + "\n");
                escape_commands(&lines.collect::<String>())
            }
            Format::Json => {
                escape_commands_in_json(&escape_json(&self.to_json().to_string())) + "\n"
            }
        }
    }

    fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let is_same = |first: &Finding, second: &Finding| {
            first.request.number == second.request.number && first.verdict == second.verdict
        };
        for group in self.findings.chunk_by(is_same) {
            let Finding { request: SentRequest { name, number, .. }, call, verdict, .. } =
                &group[0];
            let event = match group {
                [Finding { failure: Failure::StopAfter, .. }] => "loses its response",
                [Finding { failure: Failure::SessionLost, .. }] => "loses its session",
                _ => "fails",
            };
            let (label, (_, consequence)) =
                (if verdict.is_failure() { "FAIL" } else { "WARN" }, verdict.wording());
            lines.push(format!("{label}  {name} (request {number}) {event}, {consequence}"));
            let command = (call != name).then(|| format!("command: {call}"));
            let flaws = verdict.flaws().iter().map(ToString::to_string);
            let reproductions = group.iter().map(|finding| finding.reproduction.clone());
            let details = command.into_iter().chain(flaws).chain(reproductions);
            lines.extend(details.map(|detail| format!("      {detail}")));
            lines.push(String::new());
        }
        let count =
            |count: usize, noun| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        lines.push(format!(
            "{}, {}: {}, {}",
            count(self.requests, "request"),
            count(self.runs, "run"),
            count(self.failures(), "failure"),
            count(self.warnings(), "warning"),
        ));
        lines
    }

    fn to_json(&self) -> Value {
        let finding = |finding: &Finding| {
            let details: Vec<_> = finding.verdict.flaws().iter().map(ToString::to_string).collect();
            json!({
                "request": finding.request.number,
                "name": finding.request.name,
                "command": finding.call,
                "fault": finding.failure.action(),
                "verdict": finding.verdict.wording().0,
                "details": details,
                "reproduce": finding.reproduction,
            })
        };
        json!({
            "requests": self.requests,
            "runs": self.runs,
            "failures": self.failures(),
            "warnings": self.warnings(),
            "findings": self.findings.iter().map(finding).collect::<Vec<_>>(),
        })
    }
}

/// The `kmu run` command line for `options` and `program`. With `is_rerun`, it runs the program twice.
pub fn command(options: &[&OsStr], program: &[OsString], is_rerun: bool) -> String {
    let options: Vec<_> =
        options.iter().map(|it| quoted(&without_passwords(&it.to_string_lossy()))).collect();
    let program: Vec<_> = program.iter().map(|word| quoted(&word.to_string_lossy())).collect();
    let (options, mut program) = (options.join(" "), program.join(" "));
    if is_rerun {
        program = format!("sh -c {}", quoted(&format!("{program}; {program}")));
    }
    format!("kmu run {options} -- {program}")
}
