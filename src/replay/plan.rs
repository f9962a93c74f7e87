//! Parses a recording into a plan: the cluster's settings, followed by the steps to run.

use super::error::SettingError;
use super::match_mode::{MatchMode, MatchModes};
use super::step::{ReplayStep, StepAction, Terminator};
use super::{Diagnostic, settings};
use crate::recording::line::LEFT_OUT;
use crate::recording::settings::SETUP_SETTINGS;
use crate::recording::{LineKind, Recording};
use crate::tools::cloudhsm_mgmt_util::wording::{self, Wording};

const MODE_WITHIN_OUTPUT: &str = "the comparison mode changes within a command's output, so it \
    applies to all of that output; move the setting above the command";

/// A setting's 1-based line number, name and value.
pub type Setting = (usize, String, String);

#[derive(Clone, Debug)]
pub struct Plan {
    /// The settings that prepare the cluster and its files, such as `# cluster:` and `# copy:`, in
    /// the order they appear in the recording.
    pub settings: Vec<Setting>,
    pub steps: Vec<ReplayStep>,
    /// Which variant of `cloudhsm_mgmt_util` was recorded; `None` for a `key_mgmt_util` session.
    pub mgmt_util: Option<Wording>,
    /// Warnings about lines that `record` left out, and about comments that were probably meant to
    /// be settings.
    pub warnings: Vec<Diagnostic>,
}

impl Plan {
    /// Yields the line number and value of every setting called `name`.
    pub fn values_of(&self, name: &str) -> impl Iterator<Item = (usize, &str)> {
        let named = self.settings.iter().filter(move |(_, known, _)| known == name);
        named.map(|(line, _, value)| (*line, value.as_str()))
    }

    /// Processes a `#` line. `name` is empty unless the line has the form `# NAME: VALUE`.
    fn add_comment(
        &mut self,
        step: &mut ReplayStep,
        (line, name, value): Setting,
        text: &str,
    ) -> Result<(), SettingError> {
        if SETUP_SETTINGS.contains(&name.as_str()) {
            if step.line > 0 && name != "copy" {
                return Err(SettingError::AfterFirstPrompt(name));
            }
            self.settings.push((line, name, value));
            return Ok(());
        }
        if let Some(reason) = text.strip_prefix(LEFT_OUT) {
            let warning = format!(
                "kmu record left out a line here: {}. Add the line, or delete this comment if the \
                 test doesn't need it",
                reason.trim_end_matches('.')
            );
            self.warnings.push(Diagnostic::at(line, warning));
        } else if name.is_empty() {
            self.warnings.extend(settings::near_miss(&value).map(|it| Diagnostic::at(line, it)));
        }
        step.comments.push(text.to_owned());
        settings::unknown(&name).map_or(Ok(()), Err)
    }
}

pub fn read(recording: &Recording) -> Result<Plan, Diagnostic> {
    let lines = recording.lines();
    let mgmt_util = lines.iter().find_map(|line| wording::from_prompt(line));
    let (settings, steps, warnings) = Default::default();
    let mut plan = Plan { settings, steps, mgmt_util, warnings };
    let mut step = ReplayStep::new(0, StepAction::Begin, MatchModes::default());
    let (mut modes, mut has_output) = (MatchModes::default(), false);
    for (at, kind) in recording.kinds().enumerate() {
        let (action, next) = match kind {
            LineKind::Output(line) => {
                // A mode applies to a step only if some of the step's output follows it.
                if !line.trim().is_empty() {
                    if step.modes != modes && has_output {
                        plan.warnings.push(Diagnostic::at(at + 1, MODE_WITHIN_OUTPUT));
                    }
                    (step.modes, has_output) = (modes.clone(), true);
                }
                step.expected.push((at, line));
                continue;
            }
            LineKind::Comment(name, value) => {
                let warning = settings::missing_value(&name, &value);
                plan.warnings.extend(warning.map(|it| Diagnostic::at(at + 1, it)));
                match MatchMode::from_name(&name) {
                    Some(mode) => modes.set(&value, mode),
                    None => plan.add_comment(&mut step, (at + 1, name, value), &lines[at]),
                }
                .map_err(|reason| Diagnostic::at(at + 1, reason))?;
                continue;
            }
            LineKind::Prompt(typed) => (StepAction::Command(typed), Terminator::Prompt),
            LineKind::Inspect(words) => (StepAction::Inspect(words), Terminator::Inspect),
        };
        step.close(at, next, lines);
        plan.steps.push(step);
        (step, has_output) = (ReplayStep::new(at + 1, action, modes.clone()), false);
    }
    step.close(lines.len(), Terminator::End, lines);
    plan.steps.push(step);
    check_commands(&plan, recording)?;
    Ok(plan)
}

/// Checks that the file contains commands. Fails if it has no prompts, or if it holds just a
/// session's output, as when piped input was captured without `--echo`.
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

const ADVICE: &str =
    "To create a recording, run the session with kmu record FILE or kmu --echo > FILE";

/// Whether the text after a prompt is output rather than input. With piped input,
/// `cloudhsm_mgmt_util` prints its output on the same line as its prompt.
fn is_output(text: &str) -> bool {
    text.is_empty() || text.contains(" on server ") || text.starts_with('*')
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recording::settings::MODE_SETTINGS;

    fn plan(text: &str) -> Result<Plan, Diagnostic> {
        read(&Recording::parse(text.as_bytes()).unwrap())
    }

    #[test]
    fn recording_is_parsed_into_settings_and_steps() {
        let text = "# kmu: --seed 1\n\nCommand: a\n x\n# A note\n\n\nCommand:  b\n$ cat f\ny\n\n";
        let plan = plan(text).unwrap();
        assert_eq!(plan.settings, [(1, "kmu".into(), "--seed 1".into())]);
        let lines = |step: &ReplayStep| step.trimmed(0).iter().map(|it| it.0).collect::<Vec<_>>();
        let steps: Vec<_> = plan.steps.iter().map(|step| (step.line, lines(step))).collect();
        assert_eq!(steps, [(0, vec![]), (3, vec![3, 5]), (8, vec![]), (9, vec![9])]);
    }

    #[test]
    fn setting_without_a_value_gets_a_warning() {
        let warnings = |line: &str| plan(&format!("{line}\nCommand: a\n")).unwrap().warnings.len();
        for name in SETUP_SETTINGS.into_iter().chain(MODE_SETTINGS) {
            for blanks in ["", " ", "   "] {
                let expected = usize::from(name != "cluster");
                assert_eq!(warnings(&format!("# {name}:{blanks}")), expected, "{name}{blanks:?}");
            }
        }
        assert_eq!(warnings("# note:") + warnings("# fault: sign: down"), 0);
    }

    #[test]
    fn invalid_recording_is_rejected_with_its_line_number() {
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
