//! Warns about `--bless` updates that are easy to miss in a diff, such as a command that now fails
//! or a handle that now refers to another key.

use std::collections::HashMap;

use crate::replay::Diagnostic;
use crate::replay::compare::has_differences;
use crate::replay::plan::Plan;
use crate::replay::run::{Playback, StepResult};
use crate::replay::step::{ReplayStep, StepAction};
use crate::replay::tokenize::created_handles;
use crate::session_options::SessionOptions;
use crate::shell::tool::Outcome;
use crate::tools::key_mgmt_util::output::varying::reports;

/// Identifies a key across runs: the index of the step that creates it, and its position among
/// that step's keys.
type Origin = (usize, usize);

/// Returns warnings about an update by `--bless` that may be a mistake. They cover steps that now
/// fail, handles that now refer to a different key, and the use of `--fault`, `--faults` or
/// `--cluster`.
///
/// `old` and `new` are the recording before and after the update, and must have the same steps.
pub fn collect(
    old: &Plan,
    old_run: &Playback,
    new: &Plan,
    new_run: &Playback,
    session: &SessionOptions,
) -> Vec<Diagnostic> {
    let mut warnings = retargeted_handles(old, new, new_run);
    for ((step, first), result) in old.steps.iter().zip(&old_run.steps).zip(&new_run.steps) {
        let has_changed = has_differences(&first.hunks) || first.outcome != result.outcome;
        if has_changed && is_new_failure(step, result, old.mgmt_util.is_some()) {
            let subject =
                if matches!(step.action, StepAction::Inspect(_)) { "check" } else { "command" };
            let reason =
                format!("this {subject} fails, and --bless makes that the expected result");
            warnings.push(Diagnostic::at(step.line, reason));
        }
    }
    warnings.sort_by_key(|warning| warning.line);
    if !session.fault.is_empty() || session.faults.is_some() || session.cluster.is_some() {
        warnings.push(Diagnostic::without_line(
            "the new output depends on faults or a cluster file that the recording doesn't \
             include; pass the same options to every replay, or add them as `# fault:` and \
             `# cluster:` lines",
        ));
    }
    warnings
}

/// Whether a step failed in this run with an error that its recorded output doesn't contain.
fn is_new_failure(step: &ReplayStep, result: &StepResult, is_mgmt_util: bool) -> bool {
    let mut printed = result.printed.iter().map(|line| line.trim()).filter(|line| !line.is_empty());
    match result.outcome {
        Some(Outcome::Ran(code)) if !code.is_success() => {
            !step.expected.iter().any(|(_, line)| reports(line, code))
        }
        // `key_mgmt_util` prints the error on the first line, followed by the command's help.
        Some(Outcome::Refused) if !is_mgmt_util => {
            !printed.next().is_some_and(|it| step.expects(it))
        }
        Some(outcome) => !outcome.is_success() && !printed.all(|line| step.expects(line)),
        None => false,
    }
}

/// Warns about handle arguments that refer to a different key after `--bless`. For example, `-k 7`
/// may have meant the first key created, and now mean the second.
fn retargeted_handles(old: &Plan, new: &Plan, new_run: &Playback) -> Vec<Diagnostic> {
    let mut warnings = Vec::new();
    let mut recorded_origins: HashMap<String, Origin> = HashMap::new();
    let mut actual_origins: HashMap<String, Origin> = HashMap::new();
    for (index, (step, result)) in old.steps.iter().zip(&new_run.steps).enumerate() {
        for (written, sent) in &result.handles {
            let change = match (recorded_origins.get(written), actual_origins.get(sent)) {
                (Some(recorded), actual) if actual != Some(recorded) => {
                    let (creator, position) = *recorded;
                    let moved = created_handles(&new.steps[creator].texts());
                    let moved = moved.get(position).filter(|handle| *handle != written);
                    format!(
                        "no longer means the key from line {}{}",
                        old.steps[creator].line,
                        moved.map(|it| format!(", whose new handle is {it}")).unwrap_or_default()
                    )
                }
                // No step created this handle in the old recording, but step `creator` does in the
                // new run. Warn only if that step used to show other handles. Otherwise, it may
                // have created this key all along.
                (None, Some(&(creator, _)))
                    if !created_handles(&old.steps[creator].texts()).is_empty() =>
                {
                    format!("now means the key from line {}", old.steps[creator].line)
                }
                _ => continue,
            };
            let reason = format!("handle {written} {change}; name the key as @LABEL instead");
            warnings.push(Diagnostic::at(step.line, reason));
        }
        if matches!(step.action, StepAction::Command(_)) {
            let origins = |output: &[String]| {
                let handles = created_handles(output).into_iter().enumerate();
                handles.map(|(position, handle)| (handle, (index, position))).collect::<Vec<_>>()
            };
            recorded_origins.extend(origins(&step.texts()));
            actual_origins.extend(origins(&result.printed));
        }
    }
    warnings.dedup();
    warnings
}
