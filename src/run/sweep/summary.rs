//! The findings of a sweep, as text and as JSON.

use serde_json::{Value, json};

use super::finding::{Finding, TrialResult};
use super::judge::{Judgment, TrialVerdict};
use super::options::SweepOptions;
use super::trial::Trial;
use crate::run::calls::{Calls, PARALLEL};
use crate::run::{Error, Scenario};
use crate::shell::output::escape::{escape_controls, escape_json, escape_output};
use crate::shell::output::workflow_commands::{escape_commands, escape_commands_in_json};
use crate::shell::presentation::Format;
use crate::tools::common::differences::{DIFFERENCES, Severity};
use crate::tools::key_mgmt_util::output::json::failure_object;
use kmu_cluster_setup::run::journal::RequestKind;

/// How many groups of each verdict to print in full. A mistake in a loop has one per iteration.
const FULL_GROUPS: usize = 2;

/// How much of its damage the note about a half-done job lists.
const NOTED_DAMAGE: usize = 4;

pub struct Summary<'a> {
    pub options: &'a SweepOptions,
    pub scenario: &'a Scenario,
    /// The results, in the order of their trials.
    pub results: Vec<TrialResult>,
    /// How many HSMs are up in a normal run.
    pub hsm_count: usize,
    /// The calls of a normal run.
    pub normal: &'a Calls,
    pub normal_runs: usize,
    /// Whether calls overlapped in any run.
    pub is_parallel: bool,
    /// What ended the sweep early.
    pub interruption: Option<Error>,
}

/// Findings with the same verdict and damage, which the text shows as one. It is never empty.
type Group<'a> = Vec<Finding<'a>>;

impl Summary<'_> {
    pub fn has_passed(&self) -> bool {
        if self.options.deny_warnings {
            self.findings().next().is_none() && self.differences().is_empty()
        } else {
            !self.findings().any(|finding| finding.is_failure())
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
        self.results.iter().filter_map(TrialResult::finding)
    }

    fn groups(&self) -> Vec<Group<'_>> {
        let mut groups: Vec<Group<'_>> = Vec::new();
        for finding in self.findings() {
            let judgment = &finding.result.judgment;
            match groups.iter_mut().find(|group| group[0].result.judgment == *judgment) {
                Some(group) => group.push(finding),
                None => groups.push(vec![finding]),
            }
        }
        groups
    }

    fn lines(&self) -> Vec<String> {
        let groups = self.groups();
        let mut lines = self.finding_lines(&groups);
        for difference in self.differences() {
            lines.push(format!("warning: {}", escape_controls(&difference)));
        }
        for note in self.notes() {
            lines.push(format!("note: {}", escape_controls(&note)));
        }
        lines.push(self.totals(&groups));
        lines
    }

    fn finding_lines(&self, groups: &[Group<'_>]) -> Vec<String> {
        let mut lines = Vec::new();
        let mut brief_lines = Vec::new();
        let mut shown_verdicts: Vec<TrialVerdict> = Vec::new();
        for group in groups {
            let verdict = example(group).verdict;
            let times_shown = shown_verdicts.iter().filter(|shown| **shown == verdict).count();
            if times_shown < FULL_GROUPS {
                shown_verdicts.push(verdict);
                lines.extend(self.group_lines(group));
            } else {
                brief_lines.push(example(group).brief());
            }
        }

        if !brief_lines.is_empty() {
            lines.extend(brief_lines);
            lines.push(String::new());
        }
        lines
    }

    fn totals(&self, groups: &[Group<'_>]) -> String {
        let failures = groups.iter().filter(|group| group.iter().any(Finding::is_failure)).count();
        let warnings = groups.len() - failures + self.differences().len();
        format!(
            "{}, {}: {}, {}{}",
            count(self.normal.requests().len(), "request"),
            count(self.runs(), "run"),
            count(failures, "failure"),
            count(warnings, "warning"),
            if self.interruption.is_some() { " so far" } else { "" }
        )
    }

    /// A group's headline, its indented details, and the command that reproduces it.
    fn group_lines(&self, group: &Group<'_>) -> Vec<String> {
        let example = example(group);
        let mut lines = vec![example.headline()];
        for command in self.failed_commands(group) {
            lines.push(format!("      command: {}", escape_controls(command)));
        }
        for detail in example.details() {
            lines.push(format!("      {}", escape_controls(&detail)));
        }
        if let Some(advice) = example.advice(self.hsm_count) {
            lines.push(format!("      hint: {advice}"));
        }

        // Line breaks and tabs in an argument must survive, so that this can be pasted.
        let reproduction = self.options.command_for(example.result.trial, self.scenario);
        lines.push(format!("      {}\n", escape_output(&reproduction)));
        lines
    }

    /// The distinct commands whose failure leads to this group.
    fn failed_commands<'a>(&'a self, group: &'a Group<'_>) -> Vec<&'a String> {
        let mut commands = Vec::new();
        for finding in group {
            let Some(failed) = &finding.result.failed else { continue };
            // With `--varying`, each trial has other names in its commands, so use the normal run's.
            let prefers_normal_run =
                !self.options.varying.is_empty() && !finding.result.trial.is_second_run();
            let mut command = &failed.command;
            if prefers_normal_run && let Some(call) = self.normal.sender(failed.request.number) {
                command = &call.text;
            }

            if !commands.contains(&command) {
                commands.push(command);
            }
        }
        commands
    }

    /// The differences from AWS that `kmu run` would warn about, in a normal run or else in a trial.
    fn differences(&self) -> Vec<String> {
        let mut messages = self.normal.difference_messages(Severity::Warning);
        for known in &DIFFERENCES {
            if known.severity != Severity::Warning || self.normal.relies_on(known.difference) {
                continue;
            }
            let first =
                self.results.iter().find(|result| result.differences.contains(&known.difference));
            if let Some(result) = first {
                messages.push(format!("in '{}': {}", result.trial, known.text));
            }
        }
        messages
    }

    fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if let Some(note) = self.half_done_note() {
            notes.push(note);
        }
        notes.extend(self.coverage_notes());
        if let Some(note) = self.rejection_note() {
            notes.push(note);
        }
        if self.is_parallel {
            notes.push(PARALLEL.to_owned());
        }
        notes
    }

    fn half_done_note(&self) -> Option<String> {
        let mut half_done = Vec::new();
        for result in &self.results {
            if let Judgment::HalfDone(damage) = &result.judgment {
                half_done.push((result.trial, damage));
            }
        }
        let (trial, damage) = half_done.first()?;

        let mut details: Vec<_> =
            damage.iter().take(NOTED_DAMAGE).map(ToString::to_string).collect();
        if damage.len() > NOTED_DAMAGE {
            details.push(format!("and {} more", damage.len() - NOTED_DAMAGE));
        }
        Some(format!(
            "in {}, the job is left half done and a rerun fails too; see --only '{trial}' ({})",
            count(half_done.len(), "trial"),
            details.join("; ")
        ))
    }

    /// Says which trials were skipped, or tested nothing.
    fn coverage_notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        let unrepeatable = self.trials_judged(&Judgment::NotRepeatable);
        if let Some(first) = unrepeatable.first() {
            notes.push(format!(
                "in {}, the program didn't repeat its requests, so nothing was tested; see \
                 --only '{first}'",
                count(unrepeatable.len(), "trial")
            ));
        }

        for trial in self.trials_judged(&Judgment::StillWaiting) {
            let skipped =
                if trial.is_second_run() { "faults in that run" } else { "later outages" };
            notes.push(format!(
                "in '{trial}', the program didn't exit within {} s, so {skipped} weren't tried",
                self.options.timeout
            ));
        }
        for trial in self.trials_judged(&Judgment::FailsCheck) {
            notes.push(format!(
                "in '{trial}', the check failed, so faults in that run weren't tried"
            ));
        }
        notes
    }

    /// The first command that is rejected only in a trial. It may be a typo in an error handler, or
    /// just an empty handle after a failure.
    fn rejection_note(&self) -> Option<String> {
        let usual = self.normal.rejections();
        for result in &self.results {
            for rejection in &result.rejections {
                if !usual.contains(rejection) {
                    return Some(format!("in '{}': {rejection}", result.trial));
                }
            }
        }
        None
    }

    fn trials_judged(&self, judgment: &Judgment) -> Vec<Trial> {
        let results = self.results.iter().filter(|result| result.judgment == *judgment);
        results.map(|result| result.trial).collect()
    }

    fn runs(&self) -> usize {
        self.normal_runs + self.results.len()
    }

    fn to_json(&self) -> Value {
        let mut findings = Vec::new();
        for finding in self.findings() {
            let command = self.options.command_for(finding.result.trial, self.scenario);
            findings.push(finding.to_json(&command));
        }

        let failures = self.findings().filter(Finding::is_failure).count();
        let mut json = json!({
            "requests": self.normal.requests().len(),
            "runs": self.runs(),
            "failures": failures,
            "warnings": findings.len() - failures,
            "findings": findings,
        });

        for (name, list) in [("differences", self.differences()), ("notes", self.notes())] {
            if !list.is_empty() {
                json[name] = list.into();
            }
        }
        if let Some(error) = &self.interruption
            && let Value::Object(members) = json!(failure_object(None, &error.to_string()))
        {
            for (name, value) in members {
                json[name] = value;
            }
        }
        json
    }
}

/// The finding that stands for its group. A login rarely points to the mistake, so any other request
/// is preferred.
fn example<'a>(group: &'a Group<'_>) -> &'a Finding<'a> {
    for finding in group {
        if let Some(failed) = &finding.result.failed
            && failed.request.kind != RequestKind::Login
        {
            return finding;
        }
    }
    &group[0]
}

fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
