//! Collects replacements and comments, and applies them to the source of a script.

use std::collections::{BTreeMap, HashSet};
use std::ops::Range;

use crate::translation::script::comment_lines;
use crate::translation::syntax::Tree;
use crate::translation::word::ShellWord;

const TODO: &str = "TODO";

pub struct EditedScript {
    pub text: String,
    /// Whether the edits added a TODO.
    pub has_todo: bool,
}

pub struct Edits<'a> {
    tree: &'a Tree<'a>,
    /// Maps the start of each replaced range to its end and its replacement.
    replaced: BTreeMap<usize, (usize, String)>,
    /// Maps the offset of a line to the comments to insert above it.
    comments: BTreeMap<usize, Vec<String>>,
    emitted: HashSet<(usize, String)>,
}

impl<'a> Edits<'a> {
    pub fn new(tree: &'a Tree<'a>) -> Self {
        Self { tree, replaced: BTreeMap::new(), comments: BTreeMap::new(), emitted: HashSet::new() }
    }

    /// Replaces a range, superseding any earlier replacements inside it.
    pub fn replace(&mut self, position: Range<usize>, text: String) {
        let inner: Vec<_> =
            self.replaced.range(position.clone()).map(|(begin, _)| *begin).collect();
        for begin in inner {
            self.replaced.remove(&begin);
        }
        self.replaced.insert(position.start, (position.end, text));
    }

    /// Whether the byte at this offset has been replaced.
    pub fn has(&self, byte: usize) -> bool {
        self.replaced.range(..=byte).next_back().is_some_and(|(_, (end, _))| *end > byte)
    }

    /// Adds comments above the line that contains byte offset `position`, or above the nearest
    /// earlier line where a comment can go. Skips comments that were already added there.
    pub fn explain(&mut self, position: usize, comments: impl IntoIterator<Item = String>) {
        let gap = self.tree.gap_before(position);
        for comment in comments {
            if self.emitted.insert((gap, comment.clone())) {
                self.comments.entry(gap).or_default().push(comment);
            }
        }
    }

    /// Adds a TODO comment above the line at `position`, or above the nearest earlier line where a
    /// comment can go.
    pub fn add_todo(&mut self, position: usize, request: &str) {
        self.explain(position, [format!("{TODO}: {request}")]);
    }

    /// Whether a TODO has already been added above the statement at `position`.
    pub fn has_todo(&self, position: usize) -> bool {
        let gap = self.tree.gap_before(position);
        self.comments.get(&gap).into_iter().flatten().any(|comment| comment.starts_with(TODO))
    }

    /// Returns the source text in the byte range `range`, with the replacements made so far.
    pub fn text(&self, range: Range<usize>) -> String {
        let source = self.tree.source;
        let mut text = String::new();
        let mut copied_up_to = range.start;
        for (begin, (end, replacement)) in self.replaced.range(range.clone()) {
            // Skip replacements inside a range that has already been replaced.
            let Some(kept) = source.get(copied_up_to..*begin) else { continue };
            text += kept;
            // `((` would start an arithmetic expression.
            if text.ends_with('(') && replacement.starts_with('(') {
                text.push(' ');
            }
            text += replacement;
            copied_up_to = *end;
        }
        // The last replacement may reach past the end of the range.
        text + &source[copied_up_to..range.end.max(copied_up_to)]
    }

    /// Returns a command's name and arguments, with the replacements made so far.
    pub fn words(&self, command: usize) -> Vec<ShellWord> {
        let text = |part: usize| self.text(self.tree.nodes[part].range.clone());
        let words = self.tree.words(command);
        words.map(|part| ShellWord { written: text(part), ..self.tree.word(part) }).collect()
    }

    /// Applies the replacements, and inserts the comments.
    pub fn finish(&self) -> EditedScript {
        let source = self.tree.source;
        let mut text = String::new();
        let mut copied_up_to = 0;
        for (line_start, comments) in &self.comments {
            text += &self.text(copied_up_to..*line_start);
            let indent = self.tree.indent(*line_start);
            text.extend(comments.iter().map(|comment| comment_lines(comment, indent)));
            copied_up_to = *line_start;
        }
        text += &self.text(copied_up_to..source.len());

        let has_todo = self.comments.values().flatten().any(|comment| comment.starts_with(TODO));
        EditedScript { text, has_todo }
    }
}
