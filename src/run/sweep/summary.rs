//! The findings of a sweep, as text and as JSON.

use serde_json::{Value, json};

use super::judge::{Judgment, Verdict};
use super::observation::Observation;
use super::options::SweepOptions;
use super::outcome::Damage;
use super::trial::{Failure, Trial};
use crate::run::calls::{Calls, PARALLEL};
use crate::run::differences::{DIFFERENCES, KnownDifference, Severity};
use crate::run::{Error, Scenario};
use crate::shell::output::escape::{escape_controls, escape_json, escape_output};
use crate::shell::output::workflow_commands::{escape_commands, escape_commands_in_json};
use crate::shell::presentation::Format;
use crate::tools::key_mgmt_util::output::json::failure_object;
use kmu_cluster_setup::run::journal::{RequestKind, SentRequest};

pub struct TrialResult {
    pub trial: Trial,
    pub judgment: Judgment,
    /// The request that failed first, and the command or function that sent it.
    failed: Option<(SentRequest, String)>,
    /// The command that was running when the program ended or timed out.
    unfinished: Option<String>,
    last_line: Option<String>,
    /// The differences from AWS that the trial's runs relied on.
    differences: Vec<&'static KnownDifference>,
    /// The commands that a tool rejected in each run.
    rejections: Vec<String>,
}

pub struct Summary<'a> {
    pub options: &'a SweepOptions,
    pub scenario: &'a Scenario,
    /// The results, in the order of their trials.
    pub results: Vec<TrialResult>,
    /// The calls of a normal run.
    pub normal: &'a Calls,
    pub normal_runs: usize,
    /// Whether calls overlapped in any run.
    pub is_parallel: bool,
    /// What ended the sweep early.
    pub interruption: Option<Error>,
}

struct Finding<'a> {
    result: &'a TrialResult,
    verdict: Verdict,
    damage: &'a [Damage],
}

impl TrialResult {
    pub fn new(
        trial: Trial,
        judgment: Judgment,
        run: &Observation,
        rerun: Option<&Observation>,
    ) -> Self {
        let number = trial.fault().map(|(number, _)| number);
        let failed = run.calls.requests().into_iter().find(|(it, _)| Some(it.number) == number);
        let last = rerun.unwrap_or(run);
        let unfinished = last.calls.list.iter().rfind(|call| call.result.is_none());
        let calls = || [run].into_iter().chain(rerun).map(|run| &run.calls);
        Self {
            trial,
            judgment,
            failed: failed.map(|(request, call)| (request.clone(), call.text.clone())),
            unfinished: unfinished.map(|call| call.text.clone()),
            last_line: last.output.last().cloned(),
            differences: calls().flat_map(|it| &it.differences).map(|(known, _)| *known).collect(),
            rejections: calls().flat_map(Calls::rejections).collect(),
        }
    }
}

impl Summary<'_> {
    pub fn has_passed(&self) -> bool {
        match self.options.deny_warnings {
            true => self.findings().next().is_none() && self.differences().is_empty(),
            false => !self.findings().any(|finding| finding.is_failure()),
        }
    }

    pub fn render(&self, format: Format) -> String {
        match format {
            Format::Text => escape_commands(&(self.lines().join("\n") + "\n")),
            Format::Json => {
                escape_commands_in_json(&escape_json(&self.to_json().to_string())) + "\n"
            }
        }
    }

    fn findings(&self) -> impl Iterator<Item = Finding<'_>> {
        self.results.iter().filter_map(|result| match &result.judgment {
            Judgment::Found(verdict, damage) => Some(Finding { result, verdict: *verdict, damage }),
            _ => None,
        })
    }

    fn lines(&self) -> Vec<String> {
        let mut groups: Vec<Vec<Finding<'_>>> = Vec::new();
        for finding in self.findings() {
            match groups.iter_mut().find(|it| it[0].result.judgment == finding.result.judgment) {
                Some(group) => group.push(finding),
                None => groups.push(vec![finding]),
            }
        }
        let mut lines: Vec<_> = groups.iter().flat_map(|group| self.group_lines(group)).collect();
        lines.extend(
            self.differences()
                .iter()
                .map(|difference| format!("warning: {}", escape_controls(difference))),
        );
        lines.extend(self.notes().iter().map(|note| format!("note: {}", escape_controls(note))));
        let failures = groups.iter().filter(|it| it.iter().any(Finding::is_failure)).count();
        lines.push(format!(
            "{}, {}: {}, {}{}",
            count(self.normal.requests().len(), "request"),
            count(self.runs(), "run"),
            count(failures, "failure"),
            count(groups.len() - failures + self.differences().len(), "warning"),
            if self.interruption.is_some() { " so far" } else { "" },
        ));
        lines
    }

    /// Describes findings with the same verdict and damage as one.
    fn group_lines(&self, group: &[Finding<'_>]) -> Vec<String> {
        // A login rarely points to the mistake, so prefer another request as the example.
        let is_telling = |it: &&Finding<'_>| {
            it.result.failed.as_ref().is_some_and(|(request, _)| request.kind != RequestKind::Login)
        };
        let example = group.iter().find(is_telling).unwrap_or(&group[0]);
        let mut details = Vec::new();
        for (_, call) in group.iter().filter_map(|finding| finding.result.failed.as_ref()) {
            let line = format!("command: {call}");
            if !details.contains(&line) {
                details.push(line);
            }
        }
        details.extend(example.details());
        details.extend(example.advice().map(|advice| format!("hint: {advice}")));
        let label = if example.is_failure() { "FAIL" } else { "WARN" };
        let mut lines = vec![format!("{label}  {}, {}", example.cause(), example.wording().1)];
        lines.extend(details.iter().map(|detail| format!("      {}", escape_controls(detail))));
        // Line breaks and tabs in an argument must survive, so that the command can be pasted.
        let command = self.options.command_for(example.result.trial, self.scenario);
        lines.push(format!("      {}\n", escape_output(&command)));
        lines
    }

    /// The differences from AWS that `kmu run` would warn about, in a normal run or else in a trial.
    fn differences(&self) -> Vec<String> {
        let only_in_trial = |known: &KnownDifference| {
            let is_same = |other: &&KnownDifference| other.difference == known.difference;
            let result = self.results.iter().find(|it| it.differences.iter().any(is_same))?;
            let is_usual = self.normal.differences.iter().any(|(it, _)| is_same(it));
            (!is_usual).then(|| format!("in '{}': {}", result.trial, known.text))
        };
        let warnings = DIFFERENCES.iter().filter(|known| known.severity == Severity::Warning);
        let usual = self.normal.difference_messages(Severity::Warning);
        usual.into_iter().chain(warnings.filter_map(only_in_trial)).collect()
    }

    fn notes(&self) -> Vec<String> {
        let with = |judgment: Judgment| -> Vec<_> {
            self.results.iter().filter(|it| it.judgment == judgment).map(|it| it.trial).collect()
        };
        let counted = |judgment, text: &str| {
            let trials = with(judgment);
            Some(format!(
                "in {}, {text}; see --only '{}'",
                count(trials.len(), "trial"),
                trials.first()?
            ))
        };
        let mut notes = Vec::new();
        notes
            .extend(counted(Judgment::HalfDone, "the job is left half done and a rerun fails too"));
        notes.extend(counted(
            Judgment::NotRepeatable,
            "the program didn't repeat its requests, so nothing was tested",
        ));
        notes.extend(with(Judgment::StillWaiting).iter().map(|trial| {
            let skipped = if trial.is_second_run() { "faults in that run" } else { "later outages" };
            let seconds = self.options.timeout;
            format!("in '{trial}', the program didn't exit within {seconds} s, so {skipped} weren't tried")
        }));
        notes.extend(with(Judgment::FailsCheck).iter().map(|trial| {
            format!("in '{trial}', the check failed, so faults in that run weren't tried")
        }));
        // This may be a typo in an error handler, or just an empty handle after a failure.
        let usual = self.normal.rejections();
        notes.extend(self.results.iter().find_map(|result| {
            let rejection = result.rejections.iter().find(|it| !usual.contains(it))?;
            Some(format!("in '{}': {rejection}", result.trial))
        }));
        notes.extend(self.is_parallel.then(|| PARALLEL.to_owned()));
        notes
    }

    fn runs(&self) -> usize {
        self.normal_runs + self.results.len()
    }

    fn to_json(&self) -> Value {
        let entry = |finding: Finding<'_>| {
            let TrialResult { trial, failed, .. } = finding.result;
            let (request, name, command) =
                failed.as_ref().map_or((0, "", ""), |(it, call)| (it.number, &it.name, call));
            json!({
                "trial": trial.to_string(),
                "request": request,
                "name": name,
                "command": command,
                "fault": trial.fault().map_or("", |(_, failure)| failure.action()),
                "verdict": finding.wording().0,
                "severity": if finding.is_failure() { "failure" } else { "warning" },
                "details": finding.details(),
                "reproduce": self.options.command_for(*trial, self.scenario),
            })
        };
        let failures = self.findings().filter(Finding::is_failure).count();
        let mut json = json!({
            "requests": self.normal.requests().len(),
            "runs": self.runs(),
            "failures": failures,
            "warnings": self.findings().count() - failures,
            "findings": self.findings().map(entry).collect::<Vec<_>>(),
        });
        for (name, list) in [("differences", self.differences()), ("notes", self.notes())] {
            if !list.is_empty() {
                json[name] = list.into();
            }
        }
        if let Some(error) = &self.interruption
            && let Value::Object(members) = json!(failure_object(None, &error.to_string()))
        {
            members.into_iter().for_each(|(name, value)| json[name] = value);
        }
        json
    }
}

impl Finding<'_> {
    fn is_failure(&self) -> bool {
        self.verdict.is_failure(self.result.trial)
    }

    /// The start of the sentence that introduces the finding.
    fn cause(&self) -> String {
        let name = self.result.failed.as_ref().map_or("", |(request, _)| &request.name);
        let fails = |failure| match failure {
            Failure::StopBefore => "fails",
            Failure::SessionLost => "loses its session",
            Failure::StopAfter => "loses its response",
        };
        match self.result.trial {
            Trial::Request(number, how) => format!("{name} (request {number}) {}", fails(how)),
            Trial::Outage(number) => {
                format!("{name} (request {number}) and all later requests fail")
            }
            Trial::SecondRun => String::from("a second run follows a successful one"),
            Trial::SecondRunRequest(number, how) => {
                format!("{name} (request {number} of a second run) {}", fails(how))
            }
            Trial::Handles => String::from("new keys get unpredictable handles, as on AWS"),
            Trial::Padding => String::from("sign pads its ECDSA signatures with zeros, as on AWS"),
            Trial::NodeDown(id) => format!("node {id} is down"),
        }
    }

    /// The verdict's name in JSON, and the end of the sentence that introduces it in text.
    fn wording(&self) -> (&'static str, &'static str) {
        match self.verdict {
            Verdict::FalseSuccess => ("false success", "but the program exits with 0"),
            Verdict::LostKey => ("lost key", "and a key is lost"),
            Verdict::Hang => ("hang", "and the program doesn't exit within --timeout"),
            Verdict::UnsafeDeletion => {
                ("unsafe deletion", "but the program goes on to delete a key")
            }
            Verdict::FixedHandles => ("fixed handles", "and the program stops working"),
            Verdict::UnhandledPadding => ("unhandled padding", "and the program stops working"),
            Verdict::UnsafeRerun => ("unsafe rerun", "and a rerun exits with 0 but goes wrong"),
            Verdict::EarlyDeletion => {
                ("early deletion", "and a key is gone although a rerun can't finish the job")
            }
            Verdict::Duplicate => ("duplicate", "and a duplicate key remains after a failed rerun"),
        }
    }

    /// What to do about a finding, unless its failed command makes that clear.
    fn advice(&self) -> Option<&'static str> {
        match (self.result.trial, self.verdict) {
            (Trial::Handles, _) => {
                Some("read each handle from the output, or find the key by class and label")
            }
            (_, Verdict::UnsafeDeletion | Verdict::EarlyDeletion)
                if matches!(self.damage, [Damage::Deleted(_), ..]) =>
            {
                Some(
                    "delete keys last, and only if all else worked; if the steps are independent, use --check",
                )
            }
            (Trial::Padding, _) => Some("strip the padding; kmu run shows how"),
            (Trial::NodeDown(_), Verdict::FalseSuccess) => {
                Some("check that all HSMs respond, as with cloudhsm-cli cluster hsm-info")
            }
            _ if matches!(self.damage, [Damage::MissingFile(_), ..]) => {
                Some("if a file is optional, judge the runs with --check instead")
            }
            _ => None,
        }
    }

    fn details(&self) -> Vec<String> {
        let mut details: Vec<_> = self.damage.iter().map(ToString::to_string).collect();
        if self.verdict == Verdict::Hang || matches!(self.damage, [Damage::Status(_)]) {
            let TrialResult { unfinished, last_line, .. } = self.result;
            details.extend(unfinished.iter().map(|call| format!("unfinished: {call}")));
            details.extend(last_line.iter().map(|line| format!("last line: {}", line.trim())));
        }
        details
    }
}

fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
