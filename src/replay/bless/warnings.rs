//! Warns about `--bless` updates that are easy to miss in a diff, such as a command that now fails
//! or a handle that now refers to another key.

use std::collections::HashMap;

use crate::harness::Diagnostic;
use crate::replay::compare::has_differences;
use crate::replay::compare::tokenize::created_handles;
use crate::replay::plan::Plan;
use crate::replay::playback::{HandleArgument, Playback};
use crate::replay::step::StepAction;
use crate::session_options::SessionOptions;

/// Identifies a key across runs.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Origin {
    /// The index of the step that creates the key.
    step: usize,
    /// The key's position among that step's keys.
    position: usize,
}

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
    for ((step, old_result), new_result) in old_run.results(old).zip(&new_run.steps) {
        let has_changed =
            has_differences(&old_result.hunks) || old_result.outcome != new_result.outcome;
        if has_changed && new_result.is_new_failure(step, old) {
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

/// Warns about handle arguments that refer to a different key after `--bless`. For example, `-k 7`
/// may have meant the first key created, and now mean the second.
fn retargeted_handles(old: &Plan, new: &Plan, new_run: &Playback) -> Vec<Diagnostic> {
    let mut warnings = Vec::new();
    let mut old_origins = HashMap::new();
    let mut new_origins = HashMap::new();
    for (index, (step, result)) in new_run.results(old).enumerate() {
        // A handle's origin is the place in the output that reported its key's creation.
        for HandleArgument { recorded, actual } in &result.handles {
            let old_origin = old_origins.get(recorded).copied();
            let new_origin = new_origins.get(actual).copied();
            if let Some(change) = describe_change(recorded, old_origin, new_origin, old, new) {
                let reason = format!("handle {recorded} {change}; name the key as @LABEL instead");
                warnings.push(Diagnostic::at(step.line, reason));
            }
        }

        if matches!(step.action, StepAction::Command(_)) {
            add_origins(&mut old_origins, index, &step.texts());
            add_origins(&mut new_origins, index, &result.printed);
        }
    }
    warnings.dedup();
    warnings
}

/// Records the origin of each key that `output` reports as created, by handle.
fn add_origins(origins: &mut HashMap<String, Origin>, step: usize, output: &[String]) {
    for (position, handle) in created_handles(output).into_iter().enumerate() {
        origins.insert(handle, Origin { step, position });
    }
}

/// Says how the meaning of `handle` has changed, if it has. An origin is `None` if no step created
/// the key.
fn describe_change(
    handle: &str,
    old_origin: Option<Origin>,
    new_origin: Option<Origin>,
    old: &Plan,
    new: &Plan,
) -> Option<String> {
    if old_origin == new_origin {
        return None;
    }

    if let Some(Origin { step, position }) = old_origin {
        let mut change = format!("no longer means the key from line {}", old.steps[step].line);
        if let Some(new_handle) = created_handles(&new.steps[step].texts()).get(position)
            && new_handle != handle
        {
            change += &format!(", whose new handle is {new_handle}");
        }
        return Some(change);
    }

    // If the old recording shows no handles for this step, it may have created the key all along.
    let creator = &old.steps[new_origin?.step];
    if created_handles(&creator.texts()).is_empty() {
        return None;
    }
    Some(format!("now means the key from line {}", creator.line))
}
