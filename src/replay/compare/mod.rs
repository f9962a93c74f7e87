//! Compares a command's actual output with the recording, and tolerates what is random.

mod corrections;
pub mod key_length;
pub mod match_mode;
pub mod roles;
mod shape;
pub mod tokenize;

use similar::DiffTag;

use super::step::{Abridged, ReplayStep, abridged};
use crate::harness::difference::operations;
use crate::tools::key_mgmt_util::output::Item;
use match_mode::{MatchMode, MatchModes};
use roles::RoleMap;
use tokenize::{Segment, tokenize};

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

    /// Replaces each line index `i` with `indexes[i]`.
    fn renumbered(mut self, indexes: &[usize]) -> Self {
        if let Self::Same(lines) | Self::Missing(lines) = &mut self {
            for line in lines {
                *line = indexes[*line];
            }
        }
        self
    }
}

pub fn has_differences(hunks: &[Hunk]) -> bool {
    hunks.iter().any(|hunk| !matches!(hunk, Hunk::Same(_)))
}

/// Compares a step's output with its expected output. The hunks index into the recording's lines.
pub fn compare_step(
    step: &ReplayStep,
    mut printed: &[String],
    modes: &MatchModes,
    roles: &mut RoleMap,
) -> Vec<Hunk> {
    let is_layout_lenient = modes.mode_for(Item::Layout) == MatchMode::Trimmed;
    let expected_lines = step.trimmed(trailing_empty_lines(printed));
    let Abridged { lines: expected, indexes, mut surplus } =
        abridged(expected_lines, printed.len(), modes);
    if is_layout_lenient && step.is_last() {
        // Tolerate missing empty lines at the end of the file, because editors strip them.
        printed = without_extra_empty_lines(printed, &expected);
    }

    // The empty lines around a comment needn't be printed.
    let is_optional = |index: &usize| is_layout_lenient && step.around_comments.contains(index);
    let mut hunks = Vec::new();
    for hunk in compare(&expected, printed, modes, roles) {
        match hunk.renumbered(&indexes) {
            Hunk::Missing(lines) if lines.iter().all(is_optional) => hunks.push(Hunk::Same(lines)),
            hunk => hunks.push(hunk),
        }
    }

    // Expected lines that were too many to compare count as missing.
    surplus.retain(|index| !is_optional(index));
    if !surplus.is_empty() {
        hunks.push(Hunk::Missing(surplus));
    }
    hunks
}

/// Shortens `printed` so that it ends with no more empty lines than `expected` does.
fn without_extra_empty_lines<'a>(printed: &'a [String], expected: &[String]) -> &'a [String] {
    let extra = trailing_empty_lines(printed).saturating_sub(trailing_empty_lines(expected));
    &printed[..printed.len() - extra]
}

fn trailing_empty_lines(lines: &[String]) -> usize {
    lines.iter().rev().take_while(|line| line.trim().is_empty()).count()
}

/// A step in the alignment of the expected segments with the printed ones.
enum Alignment<'a> {
    Same(&'a Segment),
    Missing(&'a Segment),
    Added(&'a Segment),
}

/// Diffs the `expected` lines against the `printed` ones. Along the way, `roles` is updated with
/// which actual value, such as a key handle, corresponds to each recorded one.
fn compare(
    expected: &[String],
    printed: &[String],
    modes: &MatchModes,
    roles: &mut RoleMap,
) -> Vec<Hunk> {
    // Accept the known errors in recordings from earlier kmu versions.
    let printed = &corrections::undo(printed, expected);
    let expected_segments = tokenize(expected, modes);
    // Don't tokenize the same text twice.
    let printed_segments =
        if printed == expected { expected_segments.clone() } else { tokenize(printed, modes) };

    let mut hunks = Vec::new();
    for alignment in align(&expected_segments, &printed_segments, roles) {
        hunks.push(match alignment {
            Alignment::Same(segment) => Hunk::Same(segment.lines.clone()),
            Alignment::Missing(segment) => Hunk::Missing(segment.lines.clone()),
            Alignment::Added(segment) => {
                Hunk::Added(with_recorded_values(segment, printed, modes, roles))
            }
        });
    }
    hunks
}

/// Pairs up the segments whose fixed text is equal, and binds their values in `roles`.
fn align<'a>(
    expected: &'a [Segment],
    printed: &'a [Segment],
    roles: &mut RoleMap,
) -> Vec<Alignment<'a>> {
    let mut alignments = Vec::new();
    for operation in operations(&skeletons(expected), &skeletons(printed)) {
        let old_segments = &expected[operation.old_range()];
        let new_segments = &printed[operation.new_range()];
        if operation.tag() != DiffTag::Equal {
            // The text differs here, but probably still describes the same keys. Map the recorded
            // handles to the actual ones anyway, so that later commands use the right keys.
            bind_loosely(old_segments, new_segments, roles);
            alignments.extend(old_segments.iter().map(Alignment::Missing));
            alignments.extend(new_segments.iter().map(Alignment::Added));
            continue;
        }

        // The fixed text is equal, but the values must fit too.
        for (old, new) in old_segments.iter().zip(new_segments) {
            if shape::are_alike(old.key_length, new.key_length) && bind(old, new, roles) {
                alignments.push(Alignment::Same(old));
            } else {
                alignments.push(Alignment::Missing(old));
                alignments.push(Alignment::Added(new));
            }
        }
    }
    alignments
}

fn skeletons(segments: &[Segment]) -> Vec<&str> {
    segments.iter().map(|segment| segment.skeleton.as_str()).collect()
}

/// Maps each value in `expected`, such as a key handle, to the value at the same position in
/// `printed`, and stores the pairs in `roles`. Returns false if a value that must map one-to-one is
/// already paired with a different one.
fn bind(expected: &Segment, printed: &Segment, roles: &mut RoleMap) -> bool {
    let mut strict_pairs = Vec::new();
    for (recorded, actual) in expected.values.iter().zip(&printed.values) {
        if recorded.strict {
            strict_pairs.push((recorded.item, recorded.text.as_str(), actual.text.as_str()));
        } else {
            // For these values, a conflict isn't a mismatch.
            roles.bind(recorded.item, &recorded.text, &actual.text);
        }
    }
    roles.bind_all(strict_pairs.into_iter())
}

/// Maps recorded values to actual ones by position, for lines whose text doesn't match. Does
/// nothing unless both sides have the same kinds of values in the same order. A value that is
/// already mapped keeps its mapping.
fn bind_loosely(expected: &[Segment], printed: &[Segment], roles: &mut RoleMap) {
    let recorded_values = expected.iter().flat_map(|segment| &segment.values);
    let actual_values = printed.iter().flat_map(|segment| &segment.values);

    let recorded_kinds = recorded_values.clone().map(|value| value.item);
    let actual_kinds = actual_values.clone().map(|value| value.item);
    if recorded_kinds.eq(actual_kinds) {
        for (recorded, actual) in recorded_values.zip(actual_values) {
            roles.bind(recorded.item, &recorded.text, &actual.text);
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
    if *modes == MatchModes::exact() {
        return lines;
    }
    let [line] = lines.as_mut_slice() else { return lines };

    // Go from right to left, so that a replacement doesn't shift the remaining spans.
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
