//! The saved report of `--expect`, and how a new report differs from it.

use std::io;
use std::path::Path;

use similar::{Algorithm, DiffOp, capture_diff_slices};

use super::Error;
use crate::harness::diff_texts;
use crate::recording;
use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::{own, text};

pub fn read(file: &Path) -> Result<String, Error> {
    let bytes = own::open(file).and_then(|file| read_whole(file, recording::MAX_LENGTH));
    match bytes.and_then(|bytes| text::text(&bytes)) {
        // Accept the line endings that Git or an editor may have given the file.
        Ok(text) => Ok(text.lines().flat_map(|line| [line, "\n"]).collect()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(Error::Invalid(format!(
            "{} does not exist; create it with --report instead of --expect",
            file.display()
        ))),
        Err(error) => Err(Error::in_file(file)(error)),
    }
}

/// Shows how two reports differ. One added request renumbers all later ones, so a line whose number
/// alone has changed appears as unchanged, unless there is no other difference.
pub fn diff(expected: &str, actual: &str) -> String {
    let renumbered = with_expected_numbers(expected, actual);
    let shown = if renumbered == expected { actual } else { &renumbered };
    diff_texts(expected, shown)
}

/// Returns `actual`, with the request numbers of `expected` in each line that is otherwise the same.
fn with_expected_numbers(expected: &str, actual: &str) -> String {
    let old: Vec<_> = expected.split_inclusive('\n').collect();
    let mut new: Vec<_> = actual.split_inclusive('\n').collect();
    let old_unnumbered: Vec<_> = old.iter().map(|line| without_number(line)).collect();
    let new_unnumbered: Vec<_> = new.iter().map(|line| without_number(line)).collect();

    for operation in capture_diff_slices(Algorithm::Myers, &old_unnumbered, &new_unnumbered) {
        if let DiffOp::Equal { .. } = operation {
            new[operation.new_range()].copy_from_slice(&old[operation.old_range()]);
        }
    }
    new.concat()
}

/// Removes a leading `4` or `4-6`. In both text and JSON, only request numbers start a line.
fn without_number(line: &str) -> &str {
    let unindented = line.trim_start();
    if !unindented.starts_with(|character: char| character.is_ascii_digit()) {
        return line;
    }
    unindented.trim_start_matches(|character: char| character.is_ascii_digit() || character == '-')
}
