//! The results of running a recording: what each step printed, and how that differs.

use super::compare::roles::RoleMap;
use super::compare::{Hunk, has_differences};
use super::plan::Plan;
use super::prepared_keys::Guesses;
use super::step::ReplayStep;
use crate::harness::faults::UntriggeredFaults;
use crate::shell::Explanation;
use crate::shell::tool::LineOutcome;
use crate::tools::catalog::transcript_mask::TranscriptMask;
use crate::tools::key_mgmt_util::output::varying::reports;
use kmu_hsm::key::Key;
use kmu_hsm::settings::InitialUser;

pub struct Playback {
    pub steps: Vec<StepResult>,
    pub users: Vec<InitialUser>,
    /// Warnings about the command-line options that had no effect.
    pub warnings: Vec<String>,
    pub faults: UntriggeredFaults,
    /// The recording's counterparts of this run's handles and other values.
    pub roles: RoleMap,
    pub guesses: Guesses,
}

#[derive(Default)]
pub struct StepResult {
    /// The prompt and command line to display. Key handles are the ones used in this run, while
    /// passwords appear as they do in the recording.
    pub heading: String,
    pub printed: Vec<String>,
    /// The command's outcome; `None` for the step that covers the output before the first prompt.
    pub outcome: Option<LineOutcome>,
    pub explanation: Explanation,
    pub handles: Vec<HandleArgument>,
    /// The attributes of the key that the command wrapped.
    pub wrapped_key: Option<Key>,
    /// The diff, with 0-based indexes into the recording's lines.
    pub hunks: Vec<Hunk>,
    /// The answers that the recording has for the command's questions, one per line.
    pub answers: String,
    /// Why a recording may not contain this output; `None` also if the output matched.
    pub unrecordable: Option<&'static str>,
}

/// A key handle in a command's arguments.
pub struct HandleArgument {
    pub recorded: String,
    /// The handle that was sent in this run.
    pub actual: String,
}

impl Playback {
    /// Pairs each step of `plan` with its result in this run.
    pub fn results<'a>(
        &'a self,
        plan: &'a Plan,
    ) -> impl Iterator<Item = (&'a ReplayStep, &'a StepResult)> {
        plan.steps.iter().zip(&self.steps)
    }

    /// Formats a transcript of this run, including the recording's comments, with passwords masked.
    pub fn transcript(&self, plan: &Plan) -> String {
        let mut text = String::new();
        // The comments that follow a step usually introduce the next command, so hold them back
        // until after the blank line that precedes that command's prompt.
        let mut pending_comments = String::new();
        for (step, result) in self.results(plan) {
            let starts_with_blank_line = result.heading.starts_with('\n');
            if starts_with_blank_line && !text.is_empty() {
                text.push('\n');
            }
            text += &pending_comments;
            text += result.heading.trim_start_matches('\n');
            text.extend(result.printed.iter().map(|line| format!("{line}\n")));
            pending_comments = step.comments.iter().map(|line| format!("{line}\n")).collect();
        }
        text += &pending_comments;

        let mut mask = TranscriptMask::default();
        text.split_terminator('\n').map(|line| mask.apply(line) + "\n").collect()
    }

    /// The index of the first mismatched step, or the number of steps if all of them match.
    pub fn first_difference(&self) -> usize {
        self.steps.iter().take_while(|step| !has_differences(&step.hunks)).count()
    }

    pub fn next_guesses(&self, plan: &Plan) -> Option<Guesses> {
        self.guesses.clone().after_difference(plan.steps.get(self.first_difference())?.line)
    }
}

impl StepResult {
    pub fn new(heading: String, printed: &str, outcome: Option<LineOutcome>) -> Self {
        let printed = printed.lines().map(|line| line.trim_end_matches('\r').to_owned()).collect();
        Self { heading, printed, outcome, ..Self::default() }
    }

    /// Whether a step failed in this run with an error that its recorded output doesn't contain.
    pub fn is_new_failure(&self, step: &ReplayStep, plan: &Plan) -> bool {
        let mut printed =
            self.printed.iter().map(|line| line.trim()).filter(|line| !line.is_empty());
        match self.outcome {
            Some(LineOutcome::Ran(code)) if !code.is_success() => {
                !step.expected.iter().any(|(_, line)| reports(line, code))
            }
            // `key_mgmt_util` prints the error on the first line, followed by the command's help.
            Some(LineOutcome::Refused) if plan.mgmt_util.is_none() => {
                printed.next().is_none_or(|error| !step.expects(error))
            }
            // For other failures, any line may be the error.
            Some(outcome) if !outcome.is_success() => printed.any(|line| !step.expects(line)),
            _ => false,
        }
    }
}
