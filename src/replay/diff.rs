//! Builds the diff between a recording and its replay, and the updated recording for `--bless`.

use std::collections::BTreeSet;

use super::compare::{Hunk, differ};
use super::plan::Plan;
use super::run::StepResult;
use crate::recording::Recording;
use crate::recording::line::escaped;

/// A command whose output differs.
pub struct Difference {
    /// The line of the command, from 1.
    pub line: usize,
    /// The text of that line; empty for the output before the first prompt.
    pub title: String,
    pub rows: Vec<DiffLine>,
}

/// A line of the recording with its number from 1, or a line that the recording lacks.
pub enum DiffLine {
    Kept(usize, String),
    Missing(usize, String),
    Added(String),
}

impl Difference {
    /// The lines that were expected, and not printed.
    pub fn missing(&self) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(|row| match row {
            DiffLine::Missing(_, line) => Some(line.as_str()),
            DiffLine::Kept(..) | DiffLine::Added(_) => None,
        })
    }

    /// The lines that were printed, and not expected.
    pub fn added(&self) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(|row| match row {
            DiffLine::Added(line) => Some(line.as_str()),
            DiffLine::Kept(..) | DiffLine::Missing(..) => None,
        })
    }
}

pub fn differences(recording: &Recording, plan: &Plan, results: &[StepResult]) -> Vec<Difference> {
    let differing = plan.steps.iter().zip(results).filter(|(_, result)| differ(&result.hunks));
    differing
        .map(|(step, result)| {
            let title = step.line.checked_sub(1).map_or("", |at| recording.lines()[at].trim());
            let rows = rows(recording, step.region.clone(), &result.hunks);
            Difference { line: step.line.max(1), title: title.to_owned(), rows }
        })
        .collect()
}

/// The recording with the printed output in place of the expected one.
pub fn blessed(recording: &Recording, plan: &Plan, results: &[StepResult]) -> String {
    let mut lines = Vec::new();
    for (step, result) in plan.steps.iter().zip(results) {
        lines.extend(step.line.checked_sub(1).map(|at| recording.lines()[at].clone()));
        for row in rows(recording, step.region.clone(), &result.hunks) {
            match row {
                DiffLine::Kept(_, line) => lines.push(line),
                DiffLine::Missing(..) => {}
                DiffLine::Added(line) => lines.push(escaped(&line).into_owned()),
            }
        }
    }
    lines.join("\n") + "\n"
}

/// The last line of the recording, from 1, if the file ends in the middle of a line's output.
pub fn cut_off(recording: &Recording, plan: &Plan, results: &[StepResult]) -> Option<usize> {
    let (step, result) = (plan.steps.last()?, &results.last()?.hunks);
    let last = recording.lines().last()?;
    let number = recording.lines().len();
    let begun = |hunk: &Hunk| matches!(hunk, Hunk::Added(lines) if lines.iter().any(|line| line.starts_with(last)));
    let within = step.line == number || result.iter().any(begun);
    (recording.lacks_end() && differ(result) && within).then_some(number)
}

/// Every line of a step, and every line that it lacks, in order.
fn rows(recording: &Recording, region: std::ops::Range<usize>, hunks: &[Hunk]) -> Vec<DiffLine> {
    let mut missing: BTreeSet<usize> = BTreeSet::new();
    // If the order of nodes is free, changes are not in the order of lines.
    let mut added: Vec<(usize, &str)> = Vec::new();
    let mut next = region.start;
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
    for at in region {
        while let Some((_, line)) = added.next_if(|(before, _)| *before <= at) {
            rows.push(DiffLine::Added(line.to_owned()));
        }
        let row = if missing.contains(&at) { DiffLine::Missing } else { DiffLine::Kept };
        rows.push(row(at + 1, recording.lines()[at].clone()));
    }
    rows.extend(added.map(|(_, line)| DiffLine::Added(line.to_owned())));
    rows
}
