//! Translates the commands that parse an SDK 3 tool's output, whether they read it from a pipe or
//! from a variable.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use super::consumers::{Consumer, DataFlow, StatusConsumer};
use super::edits::Edits;
use super::filters;
use super::samples::ToolOutput;
use super::variable_use::VariableUse;
use crate::translation::syntax::Tree;
use crate::translation::word::ShellWord;

/// The maximum number of pipeline stages to translate as one unit.
const MAX_FILTERS: usize = 8;

/// The length at which a generated `jq` command is moved to its own line.
const OWN_LINE_LENGTH: usize = 60;

/// Tracks which variables hold a tool's output.
pub struct OutputTracker<'a> {
    tree: &'a Tree<'a>,
    flow: &'a DataFlow<'a>,
    /// The assignments that capture output, such as `answer=$(key_mgmt_util …)`, keyed by variable
    /// name. Each has its index in the syntax tree and a description of the output.
    assignments: HashMap<&'a str, Vec<(usize, ToolOutput)>>,
    /// The node indexes of the commands that `translate_command` has rewritten, such as the `echo`
    /// in `echo "$answer" | grep …`.
    translated: HashSet<usize>,
}

impl<'a> OutputTracker<'a> {
    pub fn new(tree: &'a Tree<'a>, flow: &'a DataFlow<'a>) -> Self {
        Self { tree, flow, assignments: HashMap::new(), translated: HashSet::new() }
    }

    /// Translates the commands, such as `grep`, that `output` is piped into. If it is stored in a
    /// variable instead, records that for `translate_command`. Returns false if `consumer` can't be
    /// translated.
    pub fn translate_consumer(
        &mut self,
        edits: &mut Edits<'_>,
        output: &ToolOutput,
        consumer: &Consumer,
    ) -> bool {
        match consumer {
            Consumer::Nobody => true,
            Consumer::Filters(filters) => {
                let Some((position, new)) = self.translate_filters(edits, output, filters) else {
                    return false;
                };
                // `cloudhsm-cli` commands tend to be long, so put a line break before a long filter
                // if there isn't one already.
                let before = self.tree.source[..position.start].trim_end_matches(' ');
                if new.len() < OWN_LINE_LENGTH || before.ends_with('\n') {
                    edits.replace(position, new);
                } else {
                    let indent = self.tree.indent(position.start);
                    edits.replace(before.len()..position.end, format!("\n{indent}  {new}"));
                }
                true
            }
            Consumer::Variable(assignment) => {
                let variable = self.tree.name(*assignment);
                self.assignments.entry(variable).or_default().push((*assignment, output.clone()));
                true
            }
            Consumer::Other => false,
        }
    }

    /// Translates a command that reads a tool's output from a variable: `echo "$answer" | grep …`
    /// or `grep … <<< "$answer"`.
    pub fn translate_command(&mut self, edits: &mut Edits<'_>, at: usize) {
        let tree = self.tree;
        let here_string = tree.parts(at).find(|part| tree.kind(*part) == "herestring_redirect");
        let input = match here_string.and_then(|redirection| tree.parts(redirection).next()) {
            Some(word) => Some(tree.word(word)),
            None => echoed_word(&edits.words(at)),
        };
        let Some(variable) = input.as_ref().and_then(ShellWord::variable) else { return };
        let Some(output) = self.find(at, variable) else { return };

        // With a here-string, the command itself is the first filter.
        let mut filters = if here_string.is_some() { vec![at] } else { Vec::new() };
        if let Consumer::Filters(later_stages) = self.flow.consumers(at).output {
            filters.extend(later_stages);
        }
        let Some((range, new_filters)) = self.translate_filters(edits, output, &filters) else {
            return;
        };
        edits.replace(range, new_filters);

        let mut command = format!("printf '%s\\n' \"${variable}\"");
        if here_string.is_some() {
            command += &format!(" | {}", edits.text(tree.range(at)));
        }
        edits.replace(tree.range(at), command);
        self.translated.insert(at);
    }

    /// Returns the output that `variable` contains when the command at node `at` runs, or `None` if
    /// it may contain something else.
    fn find(&self, at: usize, variable: &str) -> Option<&ToolOutput> {
        let tree = self.tree;
        let assignments = self.assignments.get(variable)?;
        let (last, output) = assignments.iter().rfind(|(assignment, _)| *assignment < at)?;
        let variable_use = VariableUse::new(tree, variable, *last, at);

        for change in variable_use.changes() {
            let statement = tree.parent(change);
            let stores_same_output = assignments
                .binary_search_by_key(&statement, |(assignment, _)| *assignment)
                .is_ok_and(|index| assignments[index].1 == *output);
            // Calls below `at` aren't in `assignments` yet, so recognize a repetition by its text.
            let is_repetition = stores_same_output || tree.text(statement) == tree.text(*last);
            if !is_repetition && variable_use.may_see(change) {
                return None;
            }
        }
        Some(output)
    }

    /// Translates the pipeline stages in `nodes`, such as `grep … | awk …`. Returns the source
    /// range of the stages that could be translated, and the text to replace it with.
    fn translate_filters(
        &self,
        edits: &mut Edits<'_>,
        output: &ToolOutput,
        nodes: &[usize],
    ) -> Option<(Range<usize>, String)> {
        let tree = self.tree;
        let stages: Vec<_> = nodes
            .iter()
            .take(MAX_FILTERS)
            .map_while(|node| literal_words(tree, edits, *node))
            .collect();

        // Translate as many leading stages as possible. Their replacement prints the same text, so
        // the remaining stages can stay as they are.
        for count in (1..=stages.len()).rev() {
            let last = nodes[count - 1];
            let is_status_used = self.flow.consumers(last).status != StatusConsumer::Nothing;
            if let Some(new) = filters::translate(output, &stages[..count], is_status_used) {
                return Some((tree.start(nodes[0])..tree.range(last).end, new));
            }
        }
        None
    }

    /// Adds `request` as a TODO wherever the script reads a variable that holds SDK 3 output. Skips
    /// uses that have been translated or that just print the variable.
    pub fn mark(&self, edits: &mut Edits<'_>, request: &str) {
        let tree = self.tree;
        for name in tree.all("variable_name") {
            let holds_output = self.assignments.contains_key(tree.text(name));
            let is_read = tree.parent_kind(name).ends_with("expansion");
            if holds_output && is_read && !self.is_translated_or_shown(name) {
                edits.add_todo(tree.start(name), request);
            }
        }
    }

    fn is_translated_or_shown(&self, variable: usize) -> bool {
        let kinds = ["command", "test_command", "file_redirect"];
        let Some(command) = self.tree.nearest_ancestor(variable, &kinds) else { return false };
        if self.translated.contains(&command) {
            return true;
        }
        let prints = ["echo", "printf"].contains(&self.tree.name(command));
        prints && self.flow.consumers(command).output == Consumer::Nobody
    }
}

/// Returns the argument of `echo "…"`. It must be quoted, because `echo $var` joins the lines.
fn echoed_word(words: &[ShellWord]) -> Option<ShellWord> {
    match words {
        [echo, word] if echo.is("echo") && word.written.starts_with('"') => Some(word.clone()),
        _ => None,
    }
}

/// Returns the words of a simple command, if all of their values are known.
fn literal_words(tree: &Tree<'_>, edits: &Edits<'_>, node: usize) -> Option<Vec<String>> {
    if tree.kind(node) != "command" {
        return None;
    }
    edits.words(node).into_iter().map(|word| word.value).collect()
}
