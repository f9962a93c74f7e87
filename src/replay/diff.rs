//! Builds the diff between a recording and its replay.

use std::collections::BTreeSet;

use super::compare::{Hunk, has_differences};
use super::plan::Plan;
use super::run::StepResult;
use super::step::ReplayStep;
use crate::recording::Recording;

/// The diff for one step of a recording, such as a command, that didn't print the expected output.
pub struct Difference {
    /// The step's 1-based line number.
    pub line: usize,
    /// The step's line as it appears in the recording; empty for the output before the first
    /// prompt.
    pub title: String,
    pub rows: Vec<DiffLine>,
}

/// A recorded line with its 1-based number, or a line that only the run printed.
pub enum DiffLine {
    Kept(usize, String),
    Missing(usize, String),
    Added(String),
}

/// Like [`DiffLine`], but with a 0-based line index instead of a copy of the text.
pub enum Row<'a> {
    Kept(usize),
    Missing(usize),
    Added(&'a str),
}

impl Difference {
    /// The lines that were expected but not printed.
    pub fn missing(&self) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(|row| match row {
            DiffLine::Missing(_, line) => Some(line.as_str()),
            DiffLine::Kept(..) | DiffLine::Added(_) => None,
        })
    }

    /// The lines that were printed but not expected.
    pub fn added(&self) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(|row| match row {
            DiffLine::Added(line) => Some(line.as_str()),
            DiffLine::Kept(..) | DiffLine::Missing(..) => None,
        })
    }
}

pub fn differences(recording: &Recording, plan: &Plan, results: &[StepResult]) -> Vec<Difference> {
    let differing =
        plan.steps.iter().zip(results).filter(|(_, result)| has_differences(&result.hunks));
    differing
        .map(|(step, result)| {
            let title = step.line.checked_sub(1).map_or("", |at| recording.lines()[at].trim());
            let text = |at: usize| recording.lines()[at].clone();
            let rows = rows(step, &result.hunks).into_iter().map(|row| match row {
                Row::Kept(at) => DiffLine::Kept(at + 1, text(at)),
                Row::Missing(at) => DiffLine::Missing(at + 1, text(at)),
                Row::Added(line) => DiffLine::Added(line.to_owned()),
            });
            Difference { line: step.line.max(1), title: title.to_owned(), rows: rows.collect() }
        })
        .collect()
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
    let mut missing: BTreeSet<usize> = BTreeSet::new();
    // Work out where each added line goes: before the recorded line at index `next`. Hunks can be
    // out of order with `# free: node-order`, so `next` is only allowed to grow.
    let mut added: Vec<(usize, &str)> = Vec::new();
    let mut next = step.region.start;
    for hunk in hunks {
        match hunk {
            Hunk::Added(lines) => added.extend(lines.iter().map(|line| (next, line.as_str()))),
            Hunk::Same(lines) | Hunk::Missing(lines) => {
                next = lines.iter().map(|at| at + 1).fold(next, usize::max);
                if matches!(hunk, Hunk::Missing(_)) {
                    missing.extend(lines);
                }
            }
        }
    }
    let mut added = added.into_iter().peekable();
    let mut rows = Vec::new();
    for at in step.region.clone() {
        while let Some((_, line)) = added.next_if(|(before, _)| *before <= at) {
            rows.push(Row::Added(line));
        }
        rows.push(if missing.contains(&at) { Row::Missing(at) } else { Row::Kept(at) });
    }
    rows.extend(added.map(|(_, line)| Row::Added(line)));
    rows
}
