//! Parses a recording into a plan: the cluster's settings, followed by the steps to run.

use super::compare::match_mode::{MatchMode, MatchModes};
use super::error::SettingError;
use super::settings;
use super::step::{ReplayStep, StepAction, Terminator};
use crate::harness::Diagnostic;
use crate::recording::line::LEFT_OUT;
use crate::recording::settings::SETUP_SETTINGS;
use crate::recording::{LineKind, Recording};
use crate::tools::cloudhsm_mgmt_util::wording::{self, Wording};

const MODE_WITHIN_OUTPUT: &str = "the comparison mode changes within a command's output, so it \
    applies to all of that output; move the setting above the command";

/// A `# NAME: VALUE` line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The 1-based line number.
    pub line: usize,
    pub name: String,
    pub value: String,
}

#[derive(Clone, Debug, Default)]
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
        self.settings
            .iter()
            .filter(move |setting| setting.name == name)
            .map(|setting| (setting.line, setting.value.as_str()))
    }

    /// Whether anything was typed at any prompt.
    pub fn has_commands(&self) -> bool {
        self.commands().any(|(_, typed)| !typed.is_empty())
    }

    /// Yields each step that starts at a prompt, with the text after the prompt.
    fn commands(&self) -> impl Iterator<Item = (&ReplayStep, &str)> {
        self.steps.iter().filter_map(|step| match &step.action {
            StepAction::Command(typed) => Some((step, typed.as_str())),
            StepAction::Begin | StepAction::Inspect(_) => None,
        })
    }
}

/// Parses a recording into its settings and the steps to replay.
pub fn read(recording: &Recording) -> Result<Plan, Diagnostic> {
    let plan = read_unchecked(recording)?;
    check_commands(&plan, recording)?;
    Ok(plan)
}

/// Like [`read`], but accepts a recording without commands.
pub fn read_unchecked(recording: &Recording) -> Result<Plan, Diagnostic> {
    let mut builder = PlanBuilder::new(recording.lines());
    for (index, kind) in recording.kinds().enumerate() {
        match kind {
            LineKind::Output(text) => builder.add_output(index, text),
            LineKind::Comment(name, value) => builder
                .add_comment(index, name, value)
                .map_err(|error| Diagnostic::at(index + 1, error))?,
            LineKind::Prompt(typed) => {
                builder.start_step(index, StepAction::Command(typed), Terminator::Prompt);
            }
            LineKind::Inspect(words) => {
                builder.start_step(index, StepAction::Inspect(words), Terminator::Inspect);
            }
        }
    }
    Ok(builder.finish())
}

/// Builds a plan line by line. Each method takes the line's 0-based index.
struct PlanBuilder<'a> {
    lines: &'a [String],
    plan: Plan,
    /// The step being read, which isn't in `plan` yet.
    step: ReplayStep,
    step_has_output: bool,
    modes: MatchModes,
}

impl<'a> PlanBuilder<'a> {
    fn new(lines: &'a [String]) -> Self {
        let mgmt_util = lines.iter().find_map(|line| wording::from_prompt(line));
        Self {
            lines,
            plan: Plan { mgmt_util, ..Plan::default() },
            step: ReplayStep::new(0, StepAction::Begin, MatchModes::default()),
            step_has_output: false,
            modes: MatchModes::default(),
        }
    }

    /// Adds the recording's line at `index` to the current step's expected output.
    fn add_output(&mut self, index: usize, text: String) {
        // A setting such as `# exact:` changes `self.modes`. That applies to the whole current step
        // if some of its output follows, so warn if some has come before.
        if !text.trim().is_empty() {
            if self.step.modes != self.modes && self.step_has_output {
                self.warn(index, MODE_WITHIN_OUTPUT);
            }
            self.step.modes = self.modes.clone();
            self.step_has_output = true;
        }
        self.step.expected.push((index, text));
    }

    /// Processes a `#` line. `name` is empty unless the line has the form `# NAME: VALUE`.
    fn add_comment(
        &mut self,
        index: usize,
        name: String,
        value: String,
    ) -> Result<(), SettingError> {
        if let Some(warning) = settings::missing_value(&name, &value) {
            self.warn(index, &warning);
        }
        if let Some(mode) = MatchMode::from_name(&name) {
            return self.modes.set(&value, mode);
        }
        if SETUP_SETTINGS.contains(&name.as_str()) {
            // These settings must precede the first command, except for `# copy:`.
            if self.step.action != StepAction::Begin && name != "copy" {
                return Err(SettingError::AfterFirstPrompt(name));
            }
            self.plan.settings.push(Setting { line: index + 1, name, value });
            return Ok(());
        }
        if let Some(error) = settings::unknown(&name) {
            return Err(error);
        }

        let line = &self.lines[index];
        if let Some(warning) = comment_warning(line, &name, &value) {
            self.warn(index, &warning);
        }
        self.step.comments.push(line.clone());
        Ok(())
    }

    fn start_step(&mut self, index: usize, action: StepAction, terminator: Terminator) {
        self.step.close(index, terminator, self.lines);
        let next_step = ReplayStep::new(index + 1, action, self.modes.clone());
        self.plan.steps.push(std::mem::replace(&mut self.step, next_step));
        self.step_has_output = false;
    }

    fn warn(&mut self, index: usize, warning: &str) {
        self.plan.warnings.push(Diagnostic::at(index + 1, warning));
    }

    fn finish(mut self) -> Plan {
        self.step.close(self.lines.len(), Terminator::End, self.lines);
        self.plan.steps.push(self.step);
        self.plan
    }
}

/// Returns a warning if the comment in `line` stands for a line that wasn't recorded, or looks like
/// a mistyped setting. `name` is empty unless it has the form `# NAME: VALUE`.
fn comment_warning(line: &str, name: &str, value: &str) -> Option<String> {
    if let Some(reason) = line.strip_prefix(LEFT_OUT) {
        return Some(format!(
            "kmu record left out a line here: {}. Add the line, or delete this comment if the test \
             doesn't need it",
            reason.trim_end_matches('.')
        ));
    }
    if name.is_empty() { settings::near_miss(value) } else { None }
}

/// Checks that the file contains commands. Fails if it has no prompts, or if it holds just a
/// session's output, as when piped input was captured without `--echo`.
fn check_commands(plan: &Plan, recording: &Recording) -> Result<(), Diagnostic> {
    let Some((first_step, _)) = plan.commands().next() else {
        let first_nonblank = recording.lines().iter().position(|line| !line.trim().is_empty());
        let reason = "this isn't a recording: no line starts with a prompt such as \"Command:\"";
        return Err(Diagnostic::at(first_nonblank.unwrap_or(0) + 1, format!("{reason}. {ADVICE}")));
    };

    if has_only_output(plan) {
        let reason = "this is the output of a session without its commands";
        return Err(Diagnostic::at(first_step.line, format!("{reason}. {ADVICE}")));
    }
    Ok(())
}

/// Whether each prompt is followed directly by output. Bare prompts with no output at all don't count.
fn has_only_output(plan: &Plan) -> bool {
    let mut has_output = false;
    for (step, after_prompt) in plan.commands() {
        if !is_output(after_prompt) {
            return false;
        }
        if !after_prompt.is_empty() || step.expects_output() {
            has_output = true;
        }
    }
    has_output
}

const ADVICE: &str = "To create a recording, run the session with kmu record FILE";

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
        assert_eq!(
            plan.settings,
            [Setting { line: 1, name: "kmu".into(), value: "--seed 1".into() }]
        );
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
