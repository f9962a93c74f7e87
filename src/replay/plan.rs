//! Parses a recording into a plan: the cluster's settings, followed by the steps to run.

use std::collections::BTreeSet;
use std::ops::Range;

use super::match_mode::{MatchMode, MatchModes};
use super::recording::{LineKind, Recording};
use super::{Diagnostic, input, settings};
use crate::tools::cloudhsm_mgmt_util::wording::{self, Wording};
use crate::tools::key_mgmt_util::output::Item;
use crate::tools::key_mgmt_util::output::varying::{KEY_MATERIAL, is_bytes};

/// A comment before the first prompt: its line, from 1, its name and its value.
pub type Setting = (usize, String, String);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepAction {
    Begin,
    Command(String),
    /// Look at the files that the session left.
    Inspect(String),
}

/// An action with its expected output.
#[derive(Clone, Debug)]
pub struct ReplayStep {
    /// The line of the action, from 1; 0 for [`StepAction::Begin`].
    pub line: usize,
    pub action: StepAction,
    /// The lines of the recording, from 0, that hold the expected output and comments.
    pub region: Range<usize>,
    /// The expected output: the number of each line, from 0, and its text.
    pub expected: Vec<(usize, String)>,
    pub modes: MatchModes,
    /// The comments among and after the output that are no settings.
    pub comments: Vec<String>,
    /// The empty lines, from 0, that only other empty lines separate from a comment.
    pub around_comments: BTreeSet<usize>,
    next: Terminator,
}

/// What follows a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Terminator {
    /// A prompt, which begins with an empty line of its own.
    Prompt,
    Inspect,
    End,
}

impl ReplayStep {
    /// A step without output so far.
    pub fn new(line: usize, action: StepAction, modes: MatchModes) -> Self {
        let (expected, comments, around_comments) = Default::default();
        let (region, next) = (line..line, Terminator::End);
        Self { line, action, region, expected, modes, comments, around_comments, next }
    }

    /// The lines of the expected output.
    pub fn texts(&self) -> Vec<String> {
        self.expected.iter().map(|(_, line)| line.clone()).collect()
    }

    /// Whether a line of the expected output contains this text.
    pub fn expects(&self, text: &str) -> bool {
        self.expected.iter().any(|(_, line)| line.contains(text))
    }

    /// Whether the recording has the bytes of a wrapped or unwrapped key, or asks for every byte.
    pub fn shows_key_material(&self) -> bool {
        !self.expects(KEY_MATERIAL)
            && (self.modes == MatchModes::exact()
                || self.expected.iter().any(|(_, line)| is_bytes(line)))
    }

    pub fn is_last(&self) -> bool {
        self.next == Terminator::End
    }

    /// The expected output without the empty lines at its end that the run didn't print. Before a
    /// prompt, at most one is left out.
    pub fn trimmed(&self, empty_at_end: usize) -> &[(usize, String)] {
        let empty = self.expected.iter().rev().take_while(|(_, line)| line.trim().is_empty());
        let spare = empty.count().saturating_sub(empty_at_end);
        let spare = if self.next == Terminator::Prompt { spare.min(1) } else { spare };
        &self.expected[..self.expected.len() - spare]
    }

    /// Ends the step before the line `end`, from 0.
    fn close(&mut self, end: usize, next: Terminator, lines: &[String]) {
        (self.region.end, self.next) = (end, next);
        let is_empty = |at: &usize| lines[*at].trim().is_empty();
        for comment in self.region.clone().filter(|at| lines[*at].starts_with('#')) {
            self.around_comments.extend((self.region.start..comment).rev().take_while(is_empty));
            self.around_comments.extend((comment + 1..end).take_while(is_empty));
        }
    }
}

#[derive(Clone, Debug)]
pub struct Plan {
    /// The settings of the cluster and its files.
    pub settings: Vec<Setting>,
    pub steps: Vec<ReplayStep>,
    /// The wording of `cloudhsm_mgmt_util`; `None` for a session of `key_mgmt_util`.
    pub mgmt_util: Option<Wording>,
    /// The comments that were probably meant to be settings.
    pub warnings: Vec<Diagnostic>,
}

impl Plan {
    /// The line and the value of each setting with this name.
    pub fn values_of(&self, name: &str) -> impl Iterator<Item = (usize, &str)> {
        let named = self.settings.iter().filter(move |(_, known, _)| known == name);
        named.map(|(line, _, value)| (*line, value.as_str()))
    }

    /// Adds a setting or another comment. `name` is empty unless it has the form of a setting.
    fn add_comment(
        &mut self,
        step: &mut ReplayStep,
        (line, name, value): Setting,
        text: &str,
    ) -> Result<(), String> {
        if let Some(mode) = MatchMode::from_name(&name) {
            return step.modes.set(&value, mode);
        }
        if settings::SETUP.contains(&name.as_str()) {
            if step.line > 0 && name != "copy" {
                return Err(format!("the {name} setting must come before the first prompt"));
            }
            self.settings.push((line, name, value));
            return Ok(());
        }
        if name.is_empty() {
            self.warnings.extend(settings::near_miss(&value).map(|it| Diagnostic::at(line, it)));
        }
        step.comments.push(text.to_owned());
        settings::unknown(&name).map_or(Ok(()), Err)
    }
}

pub fn read(recording: &Recording) -> Result<Plan, Diagnostic> {
    let lines = recording.lines();
    let mgmt_util = lines.iter().find_map(|line| wording::of_prompt(line));
    let (settings, steps, warnings) = Default::default();
    let mut plan = Plan { settings, steps, mgmt_util, warnings };
    let mut step = ReplayStep::new(0, StepAction::Begin, MatchModes::default());
    for (at, kind) in recording.kinds().enumerate() {
        let mut modes = step.modes.clone();
        let (action, next) = match kind {
            LineKind::Output(line) => {
                step.expected.push((at, line));
                continue;
            }
            LineKind::Comment(name, value) => {
                plan.add_comment(&mut step, (at + 1, name, value), &lines[at])
                    .map_err(|reason| Diagnostic::at(at + 1, reason))?;
                continue;
            }
            LineKind::Prompt(typed) => {
                if input::derives_key_from_mask(&typed) {
                    modes.relax(Item::CheckValues);
                }
                (StepAction::Command(typed), Terminator::Prompt)
            }
            LineKind::Inspect(words) => (StepAction::Inspect(words), Terminator::Inspect),
        };
        step.close(at, next, lines);
        plan.steps.push(std::mem::replace(&mut step, ReplayStep::new(at + 1, action, modes)));
    }
    step.close(lines.len(), Terminator::End, lines);
    plan.steps.push(step);
    check_commands(&plan, recording)?;
    Ok(plan)
}

/// Checks that a text is a session with its commands.
fn check_commands(plan: &Plan, recording: &Recording) -> Result<(), Diagnostic> {
    let mut commands = plan.steps.iter().filter_map(|step| match &step.action {
        StepAction::Command(typed) => Some((step, typed)),
        StepAction::Begin | StepAction::Inspect(_) => None,
    });
    let Some((first, _)) = commands.clone().next() else {
        let line = recording.lines().iter().position(|line| !line.trim().is_empty());
        let reason = "this isn't a recording: no line starts with a prompt such as \"Command:\"";
        return Err(Diagnostic::at(line.unwrap_or(0) + 1, format!("{reason}. {ADVICE}")));
    };
    let has_output = commands.clone().any(|(step, typed)| {
        !typed.is_empty() || step.expected.iter().any(|(_, line)| !line.trim().is_empty())
    });
    if has_output && commands.all(|(_, typed)| is_output(typed)) {
        let reason = "this is the output of a session without its commands";
        return Err(Diagnostic::at(first.line, format!("{reason}. {ADVICE}")));
    }
    Ok(())
}

/// The ways to make a recording.
const ADVICE: &str =
    "To create a recording, run the session with kmu record FILE or kmu --echo > FILE";

/// Whether a text behind a prompt was printed and not typed. `cloudhsm_mgmt_util` ends no line
/// between its prompt and its output if commands come from a pipe.
fn is_output(text: &str) -> bool {
    text.is_empty() || text.contains(" on server ") || text.starts_with('*')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(text: &str) -> Result<Plan, Diagnostic> {
        read(&Recording::parse(text.as_bytes()).unwrap())
    }

    #[test]
    fn a_session_is_its_steps() {
        let text = "# kmu: --seed 1\n\nCommand: a\n x\n# A note\n\n\nCommand:  b\n$ cat f\ny\n\n";
        let plan = plan(text).unwrap();
        assert_eq!(plan.settings, [(1, "kmu".into(), "--seed 1".into())]);
        let lines = |step: &ReplayStep| step.trimmed(0).iter().map(|it| it.0).collect::<Vec<_>>();
        let steps: Vec<_> = plan.steps.iter().map(|step| (step.line, lines(step))).collect();
        assert_eq!(steps, [(0, vec![]), (3, vec![3, 5]), (8, vec![]), (9, vec![9])]);
    }

    #[test]
    fn what_cannot_be_is_told_with_its_line() {
        let reason = |text: &str| plan(text).unwrap_err().to_string();
        for (text, expected) in [
            ("\n$ ls\nfile\n", "line 2: this isn't a recording"),
            ("", "line 1: this isn't a recording"),
            ("# cluter: x\nCommand: a\n", "line 1: unknown setting \"cluter\""),
            (
                "Command: a\n# fault: x\n",
                "line 2: the fault setting must come before the first prompt",
            ),
            ("# free: sun\nCommand: a\n", "line 1: unknown item \"sun\""),
        ] {
            assert!(reason(text).starts_with(expected), "{}", reason(text));
        }
    }
}
