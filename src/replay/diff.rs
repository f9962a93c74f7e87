//! Builds the diff between a recording and its replay.

use similar::ChangeTag;

use super::compare::roles::RoleMap;
use super::compare::{Hunk, compare_step, has_differences, operations};
use super::plan::Plan;
use super::playback::StepResult;
use super::step::ReplayStep;
use crate::recording::Recording;
use crate::tools::passwords::TranscriptMask;

/// The diff for one step of a recording, such as a command, that didn't print the expected output.
#[derive(Default)]
pub struct Difference {
    pub kind: DifferenceKind,
    /// The step's 1-based line number.
    pub line: usize,
    /// The step's line in the recording, with passwords masked; empty for the output before the
    /// first prompt.
    pub title: String,
    /// The number of lines above the first row.
    pub offset: usize,
    /// Whether each row is kept, removed or added.
    pub changes: Vec<ChangeTag>,
    /// Why the command fails, if it didn't fail this way in the recording.
    pub explanations: Vec<String>,
    /// The same diff with one row in place of the failed command's usage text.
    pub folded: Option<Box<Self>>,
    /// The rows, one per line. A string for each would take many times the recording's size.
    text: String,
    /// Hides the passwords in the rows, if they are from a transcript.
    mask: Option<TranscriptMask>,
}

/// What differs. Only `record --check` compares commands and settings.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum DifferenceKind {
    #[default]
    Output,
    Command,
    Setting,
}

/// A row of a step's diff: a recorded line by its 0-based index, or a line that only the run printed.
pub enum Row<'a> {
    Kept(usize),
    Missing(usize),
    Added(&'a str),
}

impl Difference {
    /// Starts a diff with no rows yet, which hides the passwords in its title and rows.
    pub fn masked(line: usize, title: &str, offset: usize) -> Self {
        let mut mask = TranscriptMask::default();
        Self { line, title: mask.apply(title), offset, mask: Some(mask), ..Self::default() }
    }

    /// The diff of a command or setting that was removed, added or changed at this `line`.
    pub fn of_input(
        kind: DifferenceKind,
        line: usize,
        old: Option<&str>,
        new: Option<&str>,
    ) -> Self {
        let empty = Self { kind, ..Self::masked(line, old.or(new).unwrap_or_default(), line - 1) };
        empty.with_changes(old.as_slice(), new.as_slice())
    }

    /// The diff of a `command` and its output in a golden file, where `offset` lines precede it.
    /// `line` is the command's line in the script.
    pub fn of_golden(
        line: usize,
        command: &str,
        offset: usize,
        old: &[&str],
        new: &[&str],
    ) -> Self {
        let mut mask = TranscriptMask::default();
        let mut difference = Self { line, title: mask.apply(command), offset, ..Self::default() };
        for change in operations(old, new).iter().flat_map(|edit| edit.iter_changes(old, new)) {
            match change.tag() {
                // Only a line that was edited by hand can hold a password.
                ChangeTag::Delete => difference.push(change.tag(), &mask.apply(change.value())),
                ChangeTag::Equal | ChangeTag::Insert => {
                    difference.push(change.tag(), change.value())
                }
            }
        }
        difference
    }

    /// The diff to show to people, in which any usage text is folded.
    pub fn folded(&self) -> &Self {
        self.folded.as_deref().unwrap_or(self)
    }

    pub fn rows(&self) -> impl Iterator<Item = (ChangeTag, &str)> {
        self.changes.iter().copied().zip(self.text.split('\n'))
    }

    /// The lines that were expected but not printed.
    pub fn missing(&self) -> impl Iterator<Item = &str> {
        self.rows().filter(|(change, _)| *change == ChangeTag::Delete).map(|(_, line)| line)
    }

    /// The lines that were printed but not expected.
    pub fn added(&self) -> impl Iterator<Item = &str> {
        self.rows().filter(|(change, _)| *change == ChangeTag::Insert).map(|(_, line)| line)
    }

    pub fn push(&mut self, change: ChangeTag, line: &str) {
        self.changes.push(change);
        match &mut self.mask {
            Some(mask) => self.text += &mask.apply(line),
            None => self.text += line,
        }
        self.text.push('\n');
    }

    pub fn with_changes(mut self, old: &[&str], new: &[&str]) -> Self {
        for change in operations(old, new).iter().flat_map(|edit| edit.iter_changes(old, new)) {
            self.push(change.tag(), change.value());
        }
        self
    }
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
