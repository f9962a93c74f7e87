//! Compares a command's actual output with the output in the recording.

use std::time::{Duration, Instant};

use similar::{Algorithm, DiffOp, DiffTag, capture_diff_slices_deadline};

use super::match_mode::{MatchMode, MatchModes};
use super::roles::RoleMap;
use super::step::{ReplayStep, abridged};
use super::tokenize::{Segment, tokenize};
use super::{corrections, shape};
use crate::tools::key_mgmt_util::output::Item;

/// How long to search for a minimal diff before settling for an approximate one.
const TIMEOUT: Duration = Duration::from_secs(1);

/// A group of consecutive lines in a diff.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hunk {
    /// Indexes of expected lines that match the actual output. Optional empty lines count as
    /// matching even if they are absent.
    Same(Vec<usize>),
    /// Indexes of expected lines that weren't printed.
    Missing(Vec<usize>),
    /// Lines that were printed but not expected. Values such as key handles are usually rewritten
    /// to the numbers that the recording uses (see `with_recorded_values`).
    Added(Vec<String>),
}

impl Hunk {
    pub fn missing(&self) -> &[usize] {
        if let Self::Missing(lines) = self { lines } else { &[] }
    }

    pub fn added(&self) -> &[String] {
        if let Self::Added(lines) = self { lines } else { &[] }
    }
}

pub fn has_differences(hunks: &[Hunk]) -> bool {
    hunks.iter().any(|hunk| !matches!(hunk, Hunk::Same(_)))
}

/// Returns the edits that turn `old` into `new`.
pub fn operations(old: &[&str], new: &[&str]) -> Vec<DiffOp> {
    capture_diff_slices_deadline(Algorithm::Myers, old, new, Some(Instant::now() + TIMEOUT))
}

/// Compares a step's output with its expected output. The hunks index into the recording's lines.
pub fn compare_step(
    step: &ReplayStep,
    mut printed: &[String],
    modes: &MatchModes,
    roles: &mut RoleMap,
) -> Vec<Hunk> {
    let is_trimmed = modes.mode_for(Item::Layout) == MatchMode::Trimmed;
    let empty = printed.iter().rev().take_while(|line| line.trim().is_empty()).count();
    let (expected, mut surplus) = abridged(step.trimmed(empty), printed.len(), modes);
    let (lines, texts): (Vec<usize>, Vec<String>) = expected.into_iter().unzip();
    if is_trimmed && step.is_last() {
        // Tolerate missing empty lines at the end of the file, because editors strip them.
        let kept = texts.iter().rev().take_while(|line| line.trim().is_empty()).count();
        printed = &printed[..printed.len() - empty.saturating_sub(kept)];
    }
    let is_optional = |at: &usize| is_trimmed && step.around_comments.contains(at);
    let numbered = |at: Vec<usize>| -> Vec<usize> { at.into_iter().map(|at| lines[at]).collect() };
    surplus.retain(|at| !is_optional(at));
    let hunks = compare(&texts, printed, modes, roles).into_iter();
    hunks
        .map(|hunk| match hunk {
            Hunk::Same(at) => Hunk::Same(numbered(at)),
            Hunk::Missing(at) => match numbered(at) {
                at if at.iter().all(is_optional) => Hunk::Same(at),
                at => Hunk::Missing(at),
            },
            added => added,
        })
        .chain((!surplus.is_empty()).then_some(Hunk::Missing(surplus)))
        .collect()
}

/// Diffs the `expected` lines against the `printed` ones. Along the way, `roles` is updated with
/// which actual value, such as a key handle, corresponds to each recorded one.
fn compare(
    expected: &[String],
    printed: &[String],
    modes: &MatchModes,
    roles: &mut RoleMap,
) -> Vec<Hunk> {
    let printed = &corrections::undo(printed, expected);
    let wanted = tokenize(expected, modes);
    let got = if printed == expected { wanted.clone() } else { tokenize(printed, modes) };
    let mut parts = Vec::new();
    for operation in operations(&skeletons(&wanted), &skeletons(&got)) {
        let (old, new) = (operation.old_range(), operation.new_range());
        if operation.tag() == DiffTag::Equal {
            for (wanted, got) in wanted[old].iter().zip(&got[new]) {
                let is_alike = shape::are_alike(wanted.key_length, got.key_length);
                parts.push((Some(wanted), Some(got), is_alike && bind(wanted, got, roles)));
            }
            continue;
        }
        // The text differs here, but probably still describes the same keys. Map the recorded
        // handles to the actual ones anyway, so that later commands use the right keys.
        bind_loosely(&wanted[old.clone()], &got[new.clone()], roles);
        parts.extend(wanted[old].iter().map(|segment| (Some(segment), None, false)));
        parts.extend(got[new].iter().map(|segment| (None, Some(segment), false)));
    }
    let mut hunks = Vec::new();
    for (wanted, got, same) in parts {
        if same {
            hunks.extend(wanted.map(|segment| Hunk::Same(segment.lines.clone())));
            continue;
        }
        hunks.extend(wanted.map(|segment| Hunk::Missing(segment.lines.clone())));
        hunks.extend(
            got.map(|segment| Hunk::Added(with_recorded_values(segment, printed, modes, roles))),
        );
    }
    hunks
}

fn skeletons(segments: &[Segment]) -> Vec<&str> {
    segments.iter().map(|segment| segment.skeleton.as_str()).collect()
}

/// Maps each value in `wanted`, such as a key handle, to the value at the same position in `got`,
/// and stores the pairs in `roles`. Returns false if a value that must map one-to-one is already
/// paired with a different one.
fn bind(wanted: &Segment, got: &Segment, roles: &mut RoleMap) -> bool {
    let pairs = || wanted.values.iter().zip(&got.values);
    for (wanted, got) in pairs().filter(|(wanted, _)| !wanted.strict) {
        roles.bind(wanted.item, &wanted.text, &got.text);
    }
    let strict = pairs().filter(|(wanted, _)| wanted.strict);
    roles.bind_all(strict.map(|(wanted, got)| (wanted.item, &*wanted.text, &*got.text)))
}

/// Maps recorded values to actual ones by position, for lines whose text doesn't match. Does
/// nothing unless both sides have the same kinds of values in the same order. A value that is
/// already mapped keeps its mapping.
fn bind_loosely(wanted: &[Segment], got: &[Segment], roles: &mut RoleMap) {
    let [wanted, got] = [wanted, got].map(|segments| segments.iter().flat_map(|it| &it.values));
    if wanted.clone().map(|it| it.item).eq(got.clone().map(|it| it.item)) {
        for (wanted, got) in wanted.zip(got) {
            roles.bind(wanted.item, &wanted.text, &got.text);
        }
    }
}

/// Returns the lines of `printed` that `segment` was built from. If there is just one, values such
/// as key handles in it are rewritten to the numbers that the recording uses. Values that must
/// match exactly are left as they are.
fn with_recorded_values(
    segment: &Segment,
    printed: &[String],
    modes: &MatchModes,
    roles: &mut RoleMap,
) -> Vec<String> {
    let mut lines: Vec<String> =
        segment.lines.iter().filter_map(|at| printed.get(*at)).cloned().collect();
    let ([line], true) = (lines.as_mut_slice(), modes != &MatchModes::exact()) else {
        return lines;
    };
    for value in segment.values.iter().rev() {
        if let Some(span) = value.span.clone()
            && modes.mode_for(value.item) != MatchMode::Exact
        {
            line.replace_range(span, &roles.recorded_or_assign(value.item, &value.text));
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<String> {
        text.lines().map(str::to_owned).collect()
    }

    fn compared(expected: &str, printed: &str, roles: &mut RoleMap) -> Vec<Hunk> {
        compare(&lines(expected), &lines(printed), &MatchModes::default(), roles)
    }

    #[test]
    fn recorded_handle_must_refer_to_the_same_key_throughout_a_replay() {
        let mut roles = RoleMap::default();
        assert!(!has_differences(&compared("Key Handle: 262177", "Key Handle: 6", &mut roles)));
        assert!(!has_differences(&compared("Key Handle: 262177", "Key Handle: 6", &mut roles)));
        assert!(has_differences(&compared("Key Handle: 262177", "Key Handle: 7", &mut roles)));
        assert!(has_differences(&compared("Key Handle: 9", "Key Handle: 6", &mut roles)));
    }

    #[test]
    fn diff_shows_new_output_using_the_handles_from_the_recording() {
        let mut roles = RoleMap::default();
        compared("Key Handle: 7", "Key Handle: 6", &mut roles);
        let expected = [
            Hunk::Missing(vec![0]),
            Hunk::Added(vec![String::from("some Key Handle: 7")]),
            Hunk::Same(vec![1]),
        ];
        assert_eq!(compared("other\nend", "some Key Handle: 6\nend", &mut roles), expected);
    }

    #[test]
    fn difference_in_wording_does_not_cause_a_later_handle_mismatch() {
        let mut roles = RoleMap::default();
        assert!(has_differences(&compared(
            "Made. Key Handle: 21", "Made!  Key Handle: 6", &mut roles
        )));
        assert!(!has_differences(&compared("Key Handle: 21", "Key Handle: 6", &mut roles)));
    }
}
