//! The diff of one command's expected and actual output.

use std::time::{Duration, Instant};

use similar::{Algorithm, ChangeTag, DiffOp, capture_diff_slices_deadline};

use crate::tools::catalog::transcript_mask::TranscriptMask;

/// How long to search for a minimal diff before settling for an approximate one.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The diff for one step of a file, such as a command, that didn't print the expected output.
#[derive(Default)]
pub struct Difference {
    pub kind: DifferenceKind,
    /// The step's 1-based line number.
    pub line: usize,
    /// The step's line in the file, with passwords masked; empty for the output before the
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
    /// The rows, one per line. A string for each would take many times the file's size.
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

/// Returns the edits that turn `old` into `new`.
pub fn operations(old: &[&str], new: &[&str]) -> Vec<DiffOp> {
    capture_diff_slices_deadline(Algorithm::Myers, old, new, Some(Instant::now() + TIMEOUT))
}
