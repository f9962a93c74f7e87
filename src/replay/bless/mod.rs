//! `--bless`: replaces a recording's expected output with the actual output.
//!
//! The file is left untouched unless the update changes nothing but expected output and the updated
//! recording replays successfully.

mod key_rows;
mod warnings;

use std::path::Path;

use super::compare::has_differences;
use super::context::ReplayContext;
use super::diff::{self, Row};
use super::plan::{self, Plan};
use super::playback::Playback;
use super::step::{ReplayStep, StepAction};
use super::{hints, run};
use crate::files::write_file::{Readers, write_file};
use crate::harness::Diagnostic;
use crate::harness::difference::Difference;
use crate::recording::{EditedLine, Recording};
use crate::shell::input::secrets::MASK;
use crate::tools::key_mgmt_util::output::varying::SUCCEEDED;

/// How many times to update and replay a recording before giving up. One pass may not be enough:
/// the answers to prompts are taken from the recorded output, so updating it can change the next
/// replay.
const MAX_PASSES: usize = 3;

/// An updated recording that hasn't been written yet.
pub struct Blessed {
    recording: Recording,
    pub differences: Vec<Difference>,
    /// Changes that need review, with the line numbers of the original file.
    pub warnings: Vec<Diagnostic>,
}

/// Returns a copy of `original` whose expected output is replaced with the actual output in
/// `playback`. The copy is replayed to check that it passes.
pub fn bless(
    original: &Recording,
    plan: &Plan,
    playback: &Playback,
    context: &ReplayContext<'_>,
) -> Result<Blessed, Diagnostic> {
    check_intact(original, playback)?;

    // Update the output and replay the result, until a replay matches.
    let mut recording = with_actual_output(original, plan, playback)?;
    let mut unstable_line = 0;
    for _ in 0..MAX_PASSES {
        let new_plan = plan::read(&recording)?;
        let rerun = run::run(&new_plan, context)?;
        check_input(plan, playback, &new_plan, &rerun)?;

        match plan.steps.get(rerun.first_difference()) {
            Some(differing_step) => {
                unstable_line = differing_step.line;
                recording = with_actual_output(&recording, &new_plan, &rerun)?;
            }
            None => {
                let warnings =
                    warnings::collect(plan, playback, &new_plan, &rerun, &context.session);
                let differences = diff::edits(original, plan, &recording, &new_plan, &rerun.steps);
                return Ok(Blessed { recording, differences, warnings });
            }
        }
    }

    let reason = "this output is different in every run; add `# kmu: --seed 1` at the top, or \
                  compare less with a `# free:` line";
    Err(refusal(unstable_line, reason))
}

/// Refuses a recording that seems to be mistyped or cut off, because an update would hide that.
fn check_intact(recording: &Recording, playback: &Playback) -> Result<(), Diagnostic> {
    if let Some(Diagnostic { line, reason }) = hints::misplaced_line(recording, playback) {
        return Err(refusal(line.unwrap_or(1), &reason));
    }

    let last_step_differs = playback.steps.last().is_some_and(|step| has_differences(&step.hunks));
    if recording.lacks_end() && last_step_differs {
        let reason = "the recording may be cut off here; record it again, or end this line with a \
                      line break if nothing is missing";
        return Err(refusal(recording.lines().len(), reason));
    }
    Ok(())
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

fn refusal(line: usize, reason: &str) -> Diagnostic {
    Diagnostic::at(line.max(1), format!("{reason}. --bless has left the file unchanged"))
}

/// Checks that the update keeps the input that a recording stores within its output: the answers to
/// questions, and the fact that a hidden password was wrong.
fn check_input(
    old: &Plan,
    old_run: &Playback,
    new: &Plan,
    new_run: &Playback,
) -> Result<(), Diagnostic> {
    for ((old_step, old_result), (new_step, new_result)) in
        old_run.results(old).zip(new_run.results(new))
    {
        let lost = if !new_result.answers.starts_with(old_result.answers.trim_end()) {
            "an answer to a question that this command no longer asks"
        } else if hides_wrong_password(old_step) && !new_step.shows_refused_login() {
            "the only sign that this command's password is wrong"
        } else {
            continue;
        };
        let reason =
            format!("the old output has {lost}; correct the command, or delete that output");
        return Err(refusal(old_step.line, &reason));
    }
    Ok(())
}

fn hides_wrong_password(step: &ReplayStep) -> bool {
    let StepAction::Command(line) = &step.action else { return false };
    let is_hidden = line.contains(MASK) || line.contains("-hpswd");
    let has_succeeded = step.expects(SUCCEEDED) || step.expects("success on server");
    is_hidden && step.shows_refused_login() && !has_succeeded
}

/// Returns a copy of `recording` in which each step expects what it printed in `playback`.
fn with_actual_output(
    recording: &Recording,
    plan: &Plan,
    playback: &Playback,
) -> Result<Recording, Diagnostic> {
    let tables: Vec<_> = playback
        .results(plan)
        .map(|(step, result)| key_rows::changed_table(step, result, &playback.roles))
        .collect();

    let mut lines = Vec::new();
    for ((step, result), table) in playback.results(plan).zip(&tables) {
        if let Some(reason) = result.unrecordable
            && result.hunks.iter().any(|hunk| !hunk.added().is_empty())
        {
            return Err(refusal(step.line, &format!("this output can't be recorded: {reason}")));
        }

        if let Some(index) = step.action_index() {
            lines.push(EditedLine::Kept(index));
        }
        let output_start = lines.len();
        for row in diff::rows(step, &result.hunks) {
            match row {
                Row::Kept(index) => lines.push(EditedLine::Kept(index)),
                Row::Added(output) => lines.push(EditedLine::Output(output)),
                Row::Missing(_) => {}
            }
        }
        if let Some(table) = table {
            key_rows::replace(&mut lines[output_start..], table, recording);
        }
    }

    let edited = recording.edited(lines.into_iter());
    edited.map_err(|error| Diagnostic::without_line(format!("can't store the new output: {error}")))
}
