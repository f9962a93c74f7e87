//! The result of one trial, and how a finding is worded.

use serde_json::{Value, json};

use super::judge::{Judgment, TrialVerdict};
use super::observation::Observation;
use super::outcome::Damage;
use super::trial::{Failure, Trial};
use kmu_cluster_setup::run::journal::{Difference, SentRequest};

pub struct TrialResult {
    pub trial: Trial,
    pub judgment: Judgment,
    pub failed: Option<FailedRequest>,
    /// The command that was running when the program ended or timed out.
    unfinished: Option<String>,
    last_line: Option<String>,
    has_rerun: bool,
    /// The differences from AWS that the trial's runs relied on.
    pub differences: Vec<Difference>,
    /// The commands that a tool rejected in each run.
    pub rejections: Vec<String>,
}

/// The first request that a trial failed.
pub struct FailedRequest {
    pub request: SentRequest,
    /// The command or function that sent it.
    pub command: String,
    /// The program's own name for it, such as `key list` for a `findKey` request.
    name: String,
}

/// A trial that ended with a verdict.
pub struct Finding<'a> {
    pub result: &'a TrialResult,
    pub verdict: TrialVerdict,
    damage: &'a [Damage],
}

impl TrialResult {
    pub fn new(
        trial: Trial,
        judgment: Judgment,
        run: &Observation,
        rerun: Option<&Observation>,
    ) -> Self {
        let mut differences = Vec::new();
        let mut rejections = Vec::new();
        for Observation { calls, .. } in [run].into_iter().chain(rerun) {
            differences.extend(calls.differences.iter().map(|reliance| reliance.known.difference));
            rejections.extend(calls.rejections());
        }

        let last = rerun.unwrap_or(run);
        let unfinished = last.calls.list.iter().rfind(|call| call.result.is_none());
        Self {
            trial,
            judgment,
            failed: FailedRequest::find(trial, run),
            unfinished: unfinished.map(|call| call.text.clone()),
            last_line: last.output.last().cloned(),
            has_rerun: rerun.is_some(),
            differences,
            rejections,
        }
    }

    pub fn finding(&self) -> Option<Finding<'_>> {
        let Judgment::Found(verdict, damage) = &self.judgment else { return None };
        Some(Finding { result: self, verdict: *verdict, damage })
    }
}

impl FailedRequest {
    fn find(trial: Trial, run: &Observation) -> Option<Self> {
        let (number, _) = trial.fault()?;
        let requests = run.calls.requests();
        let (request, call) = requests.into_iter().find(|(request, _)| request.number == number)?;
        let name = if call.name.is_empty() { &request.name } else { &call.name };
        Some(Self { request: request.clone(), command: call.text.clone(), name: name.clone() })
    }
}

impl Finding<'_> {
    pub fn is_failure(&self) -> bool {
        self.verdict.is_failure(self.result.trial)
    }

    pub fn headline(&self) -> String {
        format!("{}  {}, {}", self.label(), self.cause(), self.effect())
    }

    /// The whole finding in one line.
    pub fn brief(&self) -> String {
        let mut line = format!("{}  {}", self.label(), self.verdict_name());
        if let Some(failed) = &self.result.failed {
            line += &format!(" at {}", failed.name);
        }
        if let Some(loss @ Damage::DeletedWithoutBackup(_)) = self.damage.first() {
            line += &format!(" ({loss})");
        }
        format!("{line}; see --only '{}'", self.result.trial)
    }

    fn label(&self) -> &'static str {
        if self.is_failure() { "FAIL" } else { "WARN" }
    }

    /// The start of the headline.
    fn cause(&self) -> String {
        let name = self.result.failed.as_ref().map_or("", |failed| &failed.name);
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

    /// The end of the headline.
    fn effect(&self) -> &'static str {
        match self.verdict {
            TrialVerdict::FalseSuccess => "but the program exits with 0",
            TrialVerdict::LostKey => "and a key is lost",
            TrialVerdict::Hang if self.result.has_rerun => {
                "and a rerun doesn't exit within --timeout"
            }
            TrialVerdict::Hang => "and the program doesn't exit within --timeout",
            TrialVerdict::UnsafeDeletion => "but the program goes on to delete a key",
            TrialVerdict::FixedHandles | TrialVerdict::UnhandledPadding => {
                "and the program stops working"
            }
            TrialVerdict::UnsafeRerun => "and a rerun exits with 0 but goes wrong",
            TrialVerdict::BlockedRerun => "and a rerun fails although the cluster is unchanged",
            TrialVerdict::EarlyDeletion => "but a key is already deleted, and a rerun fails",
            TrialVerdict::Duplicate => "and a duplicate key remains after a failed rerun",
        }
    }

    /// The verdict's name in JSON and in the manual.
    fn verdict_name(&self) -> &'static str {
        match self.verdict {
            TrialVerdict::FalseSuccess => "false success",
            TrialVerdict::LostKey => "lost key",
            TrialVerdict::Hang => "hang",
            TrialVerdict::UnsafeDeletion => "unsafe deletion",
            TrialVerdict::FixedHandles => "fixed handles",
            TrialVerdict::UnhandledPadding => "unhandled padding",
            TrialVerdict::UnsafeRerun | TrialVerdict::BlockedRerun => "unsafe rerun",
            TrialVerdict::EarlyDeletion => "early deletion",
            TrialVerdict::Duplicate => "duplicate",
        }
    }

    /// What to do about a finding, unless its failed command makes that clear.
    /// `hsm_count` is the number of HSMs that are normally up.
    pub fn advice(&self, hsm_count: usize) -> Option<String> {
        match self.result.trial {
            Trial::Handles => Some(String::from(
                "read each handle from the output, or find the key by class and label",
            )),
            Trial::Padding => Some(String::from("strip the padding; kmu run shows how")),
            Trial::NodeDown(_) if self.verdict == TrialVerdict::FalseSuccess => Some(format!(
                "stop unless all HSMs respond: \
                 [ \"$(cloudhsm-cli cluster hsm-info | grep -c serial-number)\" -eq {hsm_count} ]"
            )),
            _ => self.outcome_advice().map(str::to_owned),
        }
    }

    /// Advice that depends on what went wrong, and not on the kind of trial.
    fn outcome_advice(&self) -> Option<&'static str> {
        if self.verdict == TrialVerdict::BlockedRerun {
            return Some(
                "look for a stale lock or a deleted input; if the refusal is deliberate, --check \
                 accepts it",
            );
        }

        match self.damage.first()? {
            Damage::Deleted(_) => Some(
                "delete keys last, and only if all else worked; if the steps are independent, use \
                 --check",
            ),
            Damage::MissingFile(_) | Damage::FewerFiles(_) | Damage::StaleFile(_) => {
                Some("if a file is optional, judge the runs with --check instead")
            }
            _ => None,
        }
    }

    pub fn details(&self) -> Vec<String> {
        let mut details: Vec<_> = self.damage.iter().map(ToString::to_string).collect();
        let has_stopped =
            self.verdict == TrialVerdict::Hang || matches!(self.damage, [Damage::Status(_)]);
        if has_stopped {
            if let Some(call) = &self.result.unfinished {
                details.push(format!("unfinished: {call}"));
            }
            if let Some(line) = &self.result.last_line {
                details.push(format!("last line: {}", line.trim()));
            }
        }
        details
    }

    /// `reproduce` is the command that repeats the trial.
    pub fn to_json(&self, reproduce: &str) -> Value {
        let trial = self.result.trial;
        let failed = self.result.failed.as_ref();
        json!({
            "trial": trial.to_string(),
            "request": failed.map_or(0, |failed| failed.request.number),
            "name": failed.map_or("", |failed| &failed.request.name),
            "command": failed.map_or("", |failed| &failed.command),
            "fault": trial.fault().map_or("", |(_, failure)| failure.action()),
            "verdict": self.verdict_name(),
            "severity": if self.is_failure() { "failure" } else { "warning" },
            "details": self.details(),
            "reproduce": reproduce,
        })
    }
}

fn fails(failure: Failure) -> &'static str {
    match failure {
        Failure::StopBefore => "fails",
        Failure::SessionLost => "loses its session",
        Failure::StopAfter => "loses its response",
    }
}
