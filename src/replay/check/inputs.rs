//! Compares a script's settings and commands with those of a recording. The answers to questions
//! are part of a command's output, and are compared with it.

use similar::DiffTag;

use super::script::ScriptRun;
use crate::harness::difference::{Difference, DifferenceKind, operations};
use crate::recording::{Recording, line};
use crate::replay::files::split;
use crate::replay::plan::{Plan, Setting};
use crate::replay::step::StepAction;
use crate::shell::input::secrets::{self, MASK};
use crate::shell::input::words::quoted;
use crate::shell::inspect;
use crate::tools::{cloudhsm_mgmt_util, key_mgmt_util};

pub struct CommandComparison {
    /// How many of the script's steps precede the first difference, including the banner.
    pub same_steps: usize,
    /// Whether the recording starts with a login, but the script doesn't.
    pub lacks_login: bool,
    pub differences: Vec<Difference>,
}

/// A setting or a command.
struct Input {
    line: usize,
    /// The text to compare, in the form that `record` writes.
    text: String,
    /// The line to show in a diff.
    shown: String,
}

impl Input {
    fn first_word(&self) -> Option<&str> {
        self.text.split(' ').next()
    }
}

pub fn compare_settings(plan: &Plan, script_plan: &Plan) -> Vec<Difference> {
    let old = settings(plan);
    let end_line = old.last().map_or(1, |last| last.line + 1);
    differences(DifferenceKind::Setting, &old, &settings(script_plan), end_line)
}

pub fn compare_commands(recording: &Recording, plan: &Plan, run: &ScriptRun) -> CommandComparison {
    let old = commands(recording, plan);
    let new = commands(&run.recording, &run.plan);
    let starts_with_login =
        |commands: &[Input]| commands.first().and_then(Input::first_word) == Some("loginHSM");
    let lacks_login = starts_with_login(&old) && !starts_with_login(&new);

    let same = old.iter().zip(&new).take_while(|(old, new)| old.text == new.text).count();
    let (old, new) = (&old[same..], &new[same..]);

    // If the script stopped, the commands that it didn't reach aren't missing from it.
    let reached = if run.stop.is_some() { count_reached(old, new) } else { old.len() };
    let end_line = old.get(reached).map_or(recording.lines().len(), |next| next.line);
    CommandComparison {
        same_steps: same + 1,
        lacks_login,
        differences: differences(DifferenceKind::Command, &old[..reached], new, end_line),
    }
}

/// Returns how many of the `old` commands correspond to `new`, which is only the start of a script.
fn count_reached(old: &[Input], new: &[Input]) -> usize {
    let Some(last) = operations(&texts(old), &texts(new)).pop() else { return 0 };
    let pairs = old[last.old_range()].iter().zip(&new[last.new_range()]);
    last.old_range().start
        + pairs.take_while(|(old, new)| old.first_word() == new.first_word()).count()
}

/// Returns one difference for each changed line. Lines added after `old` are reported at `end_line`.
fn differences(
    kind: DifferenceKind,
    old: &[Input],
    new: &[Input],
    end_line: usize,
) -> Vec<Difference> {
    let mut differences = Vec::new();
    for operation in operations(&texts(old), &texts(new)) {
        if operation.tag() == DiffTag::Equal {
            continue;
        }

        let removed = &old[operation.old_range()];
        let added = &new[operation.new_range()];
        let next_line = old.get(operation.old_range().end).map_or(end_line, |next| next.line);
        for index in 0..removed.len().max(added.len()) {
            let line = removed.get(index).map_or(next_line, |input| input.line);
            let before = removed.get(index).map(|input| input.shown.as_str());
            let after = added.get(index).map(|input| input.shown.as_str());
            differences.push(Difference::of_input(kind, line, before, after));
        }
    }
    differences
}

fn texts(inputs: &[Input]) -> Vec<&str> {
    inputs.iter().map(|input| input.text.as_str()).collect()
}

/// Lists the settings other than `# copy:`, which follows from the commands.
fn settings(plan: &Plan) -> Vec<Input> {
    let mut inputs = Vec::new();
    for Setting { line, name, value } in &plan.settings {
        // Older recordings lack the `--program` line of `cloudhsm_mgmt_util`, and must still pass.
        if name == "copy" || (name == "kmu" && value == cloudhsm_mgmt_util::PROGRAM_OPTION) {
            continue;
        }

        let text = line::setting(name, value).trim_end().to_owned();
        // A `# cluster:` line that was written by hand may have a real password.
        let shown = match text.to_ascii_lowercase().find("password") {
            Some(at) if name == "cluster" => format!("{}password = \"{MASK}\"", &text[..at]),
            _ => text.clone(),
        };
        inputs.push(Input { line: *line, text, shown });
    }
    inputs
}

/// Lists the commands and `$` lines.
fn commands(recording: &Recording, plan: &Plan) -> Vec<Input> {
    let secrecy = match plan.mgmt_util {
        Some(_) => cloudhsm_mgmt_util::secrets::secrecy,
        None => key_mgmt_util::secrets::secrecy,
    };

    let mut inputs = Vec::new();
    for step in plan.steps.iter().filter(|step| !step.is_empty_prompt()) {
        let text = match &step.action {
            StepAction::Begin => continue,
            StepAction::Command(typed) => secrets::masked(typed, secrecy).unwrap_or(typed.clone()),
            StepAction::Inspect(typed) => {
                let words: Vec<_> = split(typed).iter().map(|word| quoted(word)).collect();
                format!("{} {}", inspect::PREFIX, words.join(" "))
            }
        };
        let shown = recording.lines()[step.line - 1].trim_matches([' ', '\t']).to_owned();
        inputs.push(Input { line: step.line, text, shown });
    }
    inputs
}
