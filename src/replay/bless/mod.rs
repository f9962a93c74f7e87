//! `--bless`: replaces a recording's expected output with the actual output.
//!
//! The file is left untouched unless the update changes nothing but expected output and the updated
//! recording replays successfully.

mod warnings;

use std::path::Path;

use super::compare::Hunk;
use super::diff::{self, Row};
use super::plan::{self, Plan};
use super::run::{self, RunContext, RunResult};
use super::{Diagnostic, hints};
use crate::files::write_file::{Readers, write_file};
use crate::recording::{EditedLine, Recording, line};

/// How many times to update and replay a recording before giving up. One pass may not be enough:
/// the answers to prompts are taken from the recorded output, so updating it can change the next
/// replay.
const MAX_PASSES: usize = 3;

/// An updated recording that hasn't been written yet.
pub struct Blessed {
    recording: Recording,
    /// Changes that need review, with the line numbers of the original file.
    pub warnings: Vec<Diagnostic>,
}

/// Returns a copy of `original` whose expected output is replaced with the actual output in `ran`.
/// The copy is replayed to check that it passes.
pub fn bless(
    original: &Recording,
    plan: &Plan,
    ran: &RunResult,
    context: &RunContext<'_>,
) -> Result<Blessed, Diagnostic> {
    if let Some(problem) = hints::misplaced_line(original, ran) {
        let reason = format!("{}. --bless has left the file unchanged", problem.reason);
        return Err(Diagnostic { reason, ..problem });
    }
    let mut recording = with_actual_output(original, plan, ran)?;
    let mut unstable_line = 0;
    for _ in 0..MAX_PASSES {
        let new_plan = plan::read(&recording)?;
        let rerun = run::run(&new_plan, context)?;
        let Some(step) = plan.steps.get(rerun.first_difference()) else {
            let warnings = warnings::collect(plan, ran, &new_plan, &rerun, &context.session);
            return Ok(Blessed { recording, warnings });
        };
        unstable_line = step.line;
        recording = with_actual_output(&recording, &new_plan, &rerun)?;
    }
    Err(Diagnostic::at(
        unstable_line.max(1),
        "this output is different in every run, so --bless has left the file unchanged; add \
         `# kmu: --seed 1` at the top, or compare less with a `# free:` line",
    ))
}

impl Blessed {
    /// Overwrites `file`, unless it has changed since `original` was read.
    pub fn write(&self, file: &Path, original: &Recording) -> Result<(), Diagnostic> {
        if Recording::read(file)? != *original {
            return Err(Diagnostic::without_line(
                "the file was changed during the replay, so --bless didn't write it; try again",
            ));
        }
        write_file(file, &self.recording.to_bytes(), Readers::Unrestricted).map_err(|error| {
            Diagnostic::without_line(format!("can't rewrite the recording: {error}"))
        })
    }
}

fn with_actual_output(
    recording: &Recording,
    plan: &Plan,
    ran: &RunResult,
) -> Result<Recording, Diagnostic> {
    let mut lines = Vec::new();
    for (step, result) in plan.steps.iter().zip(&ran.steps) {
        let mut added = result.hunks.iter().flat_map(Hunk::added);
        if added.any(|output| line::control_character(output).is_some()) {
            return Err(Diagnostic::at(
                step.line.max(1),
                "this output contains control characters, which a recording can't store, so \
                 --bless has left the file unchanged; to check a file's bytes, use $ hex",
            ));
        }
        lines.extend(step.line.checked_sub(1).map(EditedLine::Kept));
        lines.extend(diff::rows(step, &result.hunks).into_iter().filter_map(|row| match row {
            Row::Kept(index) => Some(EditedLine::Kept(index)),
            Row::Missing(_) => None,
            Row::Added(output) => Some(EditedLine::Output(output)),
        }));
    }
    let edited = recording.edited(lines.into_iter());
    edited.map_err(|error| Diagnostic::without_line(format!("can't store the new output: {error}")))
}
