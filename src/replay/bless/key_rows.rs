//! Rewrites a whole `$ keys` table, because one changed row can change the width of a column.

use crate::recording::{EditedLine, LineKind, Recording};
use crate::replay::compare::has_differences;
use crate::replay::compare::match_mode::MatchMode;
use crate::replay::compare::roles::RoleMap;
use crate::replay::playback::StepResult;
use crate::replay::step::ReplayStep;
use crate::tools::common::key_table;
use crate::tools::key_mgmt_util::output::Item;

/// If a step printed a key table that differs from the recording, returns that table with the
/// recording's handles in its first column.
pub fn changed_table(
    step: &ReplayStep,
    result: &StepResult,
    roles: &RoleMap,
) -> Option<Vec<String>> {
    if !has_differences(&result.hunks) || !key_table::is_header(result.printed.first()?) {
        return None;
    }

    let is_exact = step.modes.mode_for(Item::Handles) == MatchMode::Exact;
    let mut rows = Vec::new();
    for line in &result.printed {
        let (actual, rest) = line.split_once(' ')?;
        let handle = match roles.recorded(Item::Handles, actual) {
            Some(recorded) if !is_exact => recorded,
            _ => actual,
        };
        rows.push((handle, rest.trim_start()));
    }

    let width = rows.iter().map(|(handle, _)| handle.len()).max()?;
    Some(rows.iter().map(|(handle, rest)| format!("{handle:width$}  {rest}")).collect())
}

/// Replaces each row among the updated `lines` of a step with the row of `table` at the same
/// position. Comments and empty lines stay where they are.
pub fn replace<'a>(lines: &mut [EditedLine<'a>], table: &'a [String], recording: &Recording) {
    let mut rows = table.iter();
    for line in lines {
        let text = match *line {
            EditedLine::Kept(index) => recording.lines()[index].as_str(),
            EditedLine::Output(text) => text,
        };
        if text.trim().is_empty() || matches!(LineKind::classify(text), LineKind::Comment(..)) {
            continue;
        }

        if let Some(row) = rows.next()
            && row != text
        {
            *line = EditedLine::Output(row);
        }
    }
}
