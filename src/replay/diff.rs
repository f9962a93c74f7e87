//! Builds the diff between a recording and its replay.

use similar::ChangeTag;

use super::compare::{Hunk, has_differences, operations};
use super::plan::Plan;
use super::run::StepResult;
use super::step::ReplayStep;
use crate::recording::Recording;
use crate::tools::passwords::TranscriptMask;

/// The diff for one step of a recording, such as a command, that didn't print the expected output.
#[derive(Default)]
pub struct Difference {
    /// The step's 1-based line number.
    pub line: usize,
    /// The step's line in the recording, with passwords masked; empty for the output before the
    /// first prompt.
    pub title: String,
    /// The number of lines above the first row.
    pub offset: usize,
    /// Whether each row is kept, removed or added.
    pub changes: Vec<ChangeTag>,
    /// The rows, one per line. A string for each would take many times the recording's size.
    text: String,
    /// Hides the passwords in the rows, if they are from a transcript.
    mask: Option<TranscriptMask>,
}

/// A row of a step's diff: a recorded line by its 0-based index, or a line that only the run printed.
pub enum Row<'a> {
    Kept(usize),
    Missing(usize),
    Added(&'a str),
}

impl Difference {
    fn at(step: &ReplayStep, recording: &Recording) -> Self {
        let title = step.line.checked_sub(1).map_or("", |at| recording.lines()[at].trim());
        let mut mask = TranscriptMask::default();
        let title = mask.apply(title);
        Self {
            line: step.line.max(1),
            title,
            offset: step.line,
            mask: Some(mask),
            ..Self::default()
        }
    }

    pub fn rows(&self) -> impl Iterator<Item = (ChangeTag, &str)> {
        self.changes.iter().copied().zip(self.text.split('\n'))
    }

    /// The lines that were expected but not printed.
    pub fn missing(&self) -> impl Iterator<Item = &str> {
        self.rows().filter_map(|(change, line)| (change == ChangeTag::Delete).then_some(line))
    }

    /// The lines that were printed but not expected.
    pub fn added(&self) -> impl Iterator<Item = &str> {
        self.rows().filter_map(|(change, line)| (change == ChangeTag::Insert).then_some(line))
    }

    fn push(&mut self, change: ChangeTag, line: &str) {
        self.changes.push(change);
        let line = self.mask.as_mut().map_or_else(|| line.to_owned(), |mask| mask.apply(line));
        self.text.extend([&line, "\n"]);
    }

    pub fn with_changes(mut self, old: &[&str], new: &[&str]) -> Self {
        for change in operations(old, new).iter().flat_map(|it| it.iter_changes(old, new)) {
            self.push(change.tag(), change.value());
        }
        self
    }
}

/// Returns the diff of each step whose output doesn't match the recording.
pub fn differences(recording: &Recording, plan: &Plan, results: &[StepResult]) -> Vec<Difference> {
    let differing =
        plan.steps.iter().zip(results).filter(|(_, result)| has_differences(&result.hunks));
    let difference = |(step, result): (&ReplayStep, &StepResult)| {
        let mut difference = Difference::at(step, recording);
        for row in rows(step, &result.hunks) {
            match row {
                Row::Kept(at) => difference.push(ChangeTag::Equal, &recording.lines()[at]),
                Row::Missing(at) => difference.push(ChangeTag::Delete, &recording.lines()[at]),
                Row::Added(line) => difference.push(ChangeTag::Insert, line),
            }
        }
        difference
    };
    differing.map(difference).collect()
}

/// Returns the diff of each step that differs between two versions of a recording with the same
/// steps.
pub fn edits(old: (&Recording, &Plan), new: (&Recording, &Plan)) -> Vec<Difference> {
    let difference = |(step, new_step): (&ReplayStep, &ReplayStep)| {
        let [before, after] = [(old.0, step), (new.0, new_step)].map(|(recording, step)| {
            Vec::from_iter(recording.lines()[step.region.clone()].iter().map(String::as_str))
        });
        (before != after).then(|| Difference::at(step, old.0).with_changes(&before, &after))
    };
    old.1.steps.iter().zip(&new.1.steps).filter_map(difference).collect()
}

/// Returns the number of the last line if the recording appears to be truncated mid-line.
pub fn truncated_line(recording: &Recording, plan: &Plan, results: &[StepResult]) -> Option<usize> {
    let (step, result) = (plan.steps.last()?, &results.last()?.hunks);
    let last = recording.lines().last()?;
    let number = recording.lines().len();
    let begun = |hunk: &Hunk| hunk.added().iter().any(|line| line.starts_with(last));
    let within = step.line == number || result.iter().any(begun);
    (recording.lacks_end() && has_differences(result) && within).then_some(number)
}

/// Returns the rows of a step's diff: its recorded lines in order, with each unexpected line of
/// output inserted where it belongs.
pub fn rows<'a>(step: &ReplayStep, hunks: &'a [Hunk]) -> Vec<Row<'a>> {
    let mut missing: Vec<usize> = hunks.iter().flat_map(Hunk::missing).copied().collect();
    missing.sort_unstable();
    // Work out where each added line goes: before the recorded line at index `next`. Hunks can be
    // out of order with `# free: node-order`, so `next` is only allowed to grow.
    let mut added: Vec<(usize, &str)> = Vec::new();
    let mut next = step.region.start;
    for hunk in hunks {
        match hunk {
            Hunk::Added(lines) => added.extend(lines.iter().map(|line| (next, line.as_str()))),
            Hunk::Same(lines) | Hunk::Missing(lines) => {
                next = lines.iter().map(|at| at + 1).fold(next, usize::max);
            }
        }
    }
    let mut added = added.into_iter().peekable();
    let mut rows = Vec::new();
    for at in step.region.clone() {
        while let Some((_, line)) = added.next_if(|(before, _)| *before <= at) {
            rows.push(Row::Added(line));
        }
        rows.push(if missing.binary_search(&at).is_ok() {
            Row::Missing(at)
        } else {
            Row::Kept(at)
        });
    }
    rows.extend(added.map(|(_, line)| Row::Added(line)));
    rows
}
