//! Builds the diff between a recording and its replay.

use similar::ChangeTag;

use super::compare::roles::RoleMap;
use super::compare::{Hunk, compare_step, has_differences};
use super::plan::Plan;
use super::playback::StepResult;
use super::step::ReplayStep;
use crate::harness::difference::Difference;
use crate::recording::Recording;

/// A row of a step's diff: a recorded line by its 0-based index, or a line that only the run printed.
pub enum Row<'a> {
    Kept(usize),
    Missing(usize),
    Added(&'a str),
}

/// Returns the diff of each step whose output doesn't match the recording.
pub fn differences(recording: &Recording, plan: &Plan, results: &[StepResult]) -> Vec<Difference> {
    let mut differences = Vec::new();
    for (step, result) in plan.steps.iter().zip(results) {
        if !has_differences(&result.hunks) {
            continue;
        }

        let mut difference = with_hunks(step, &result.hunks, recording);
        if result.is_new_failure(step, plan) {
            difference.explanations.clone_from(&result.explanation.reasons);
            difference.folded = folded(step, result, recording).map(Box::new);
        }
        differences.push(difference);
    }
    differences
}

/// Returns the diff that a step would have if its usage text were one line.
fn folded(step: &ReplayStep, result: &StepResult, recording: &Recording) -> Option<Difference> {
    let count = result.explanation.usage_lines;
    let (errors, usage) = result.printed.split_at(result.printed.len().checked_sub(count)?);
    // Usage text that the recording has too isn't part of the diff.
    if usage.iter().all(|line| line.is_empty() || step.expects(line.trim())) {
        return None;
    }

    let mut printed = errors.to_vec();
    printed.push(format!("[{count} lines of usage text]"));
    let hunks = compare_step(step, &printed, &step.modes, &mut RoleMap::default());
    Some(with_hunks(step, &hunks, recording))
}

/// Returns the diff of each step that differs between two versions of a recording with the same
/// steps.
pub fn edits(
    old: &Recording,
    old_plan: &Plan,
    new: &Recording,
    new_plan: &Plan,
    results: &[StepResult],
) -> Vec<Difference> {
    let mut differences = Vec::new();
    for ((old_step, new_step), result) in old_plan.steps.iter().zip(&new_plan.steps).zip(results) {
        let before = lines_of(old_step, old);
        let after = lines_of(new_step, new);
        if before == after {
            continue;
        }

        let mut difference = for_step(old_step, old).with_changes(&before, &after);
        if result.is_new_failure(old_step, old_plan) {
            difference.explanations.clone_from(&result.explanation.reasons);
        }
        differences.push(difference);
    }
    differences
}

/// Starts a diff for `step`, with no rows yet.
fn for_step(step: &ReplayStep, recording: &Recording) -> Difference {
    let action_line = match step.action_index() {
        Some(index) => recording.lines()[index].trim(),
        None => "",
    };
    // The output before the first prompt is a step on line 0.
    Difference::masked(step.line.max(1), action_line, step.line)
}

fn with_hunks(step: &ReplayStep, hunks: &[Hunk], recording: &Recording) -> Difference {
    let mut difference = for_step(step, recording);
    for row in rows(step, hunks) {
        match row {
            Row::Kept(at) => difference.push(ChangeTag::Equal, &recording.lines()[at]),
            Row::Missing(at) => difference.push(ChangeTag::Delete, &recording.lines()[at]),
            Row::Added(line) => difference.push(ChangeTag::Insert, line),
        }
    }
    difference
}

fn lines_of<'a>(step: &ReplayStep, recording: &'a Recording) -> Vec<&'a str> {
    recording.lines()[step.region.clone()].iter().map(String::as_str).collect()
}

/// Returns the number of the last line if the recording appears to be truncated mid-line.
pub fn truncated_line(recording: &Recording, plan: &Plan, results: &[StepResult]) -> Option<usize> {
    let hunks = &results.last()?.hunks;
    if !recording.lacks_end() || !has_differences(hunks) {
        return None;
    }

    let last_line = recording.lines().last()?;
    let number = recording.lines().len();
    let ends_in_command = plan.steps.last()?.line == number;
    let ends_in_output = hunks.iter().flat_map(Hunk::added).any(|line| line.starts_with(last_line));
    if ends_in_command || ends_in_output { Some(number) } else { None }
}

/// Returns the rows of a step's diff: its recorded lines in order, with each unexpected line of
/// output inserted where it belongs.
pub fn rows<'a>(step: &ReplayStep, hunks: &'a [Hunk]) -> Vec<Row<'a>> {
    let mut missing: Vec<usize> = hunks.iter().flat_map(Hunk::missing).copied().collect();
    missing.sort_unstable();
    let mut added = place_added_lines(step, hunks).into_iter().peekable();

    let mut rows = Vec::new();
    for at in step.region.clone() {
        while let Some(line) = added.next_if(|line| line.goes_before <= at) {
            rows.push(Row::Added(line.text));
        }
        rows.push(if missing.binary_search(&at).is_ok() {
            Row::Missing(at)
        } else {
            Row::Kept(at)
        });
    }
    rows.extend(added.map(|line| Row::Added(line.text)));
    rows
}

struct AddedLine<'a> {
    text: &'a str,
    /// The index of the recorded line that follows it.
    goes_before: usize,
}

/// Returns each added line with the index of the recorded line that it goes before.
fn place_added_lines<'a>(step: &ReplayStep, hunks: &'a [Hunk]) -> Vec<AddedLine<'a>> {
    let mut added = Vec::new();
    let mut next_index = step.region.start;
    for hunk in hunks {
        match hunk {
            Hunk::Added(lines) => {
                added.extend(lines.iter().map(|text| AddedLine { text, goes_before: next_index }))
            }
            // Hunks can be out of order with `# free: node-order`, so `next_index` may only grow.
            Hunk::Same(indexes) | Hunk::Missing(indexes) => {
                for index in indexes {
                    next_index = next_index.max(index + 1);
                }
            }
        }
    }
    added
}
