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

/// The translation of some stages of a pipeline.
struct NewFilters {
    /// The byte range of the old stages.
    range: Range<usize>,
    text: String,
}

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
                let Some(new_filters) = self.translate_filters(edits, output, filters) else {
                    return false;
                };
                self.replace_filters(edits, new_filters);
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

    /// Replaces the filters that follow a `cloudhsm-cli` command. Such commands tend to be long, so
    /// long filters go on a line of their own.
    fn replace_filters(&self, edits: &mut Edits<'_>, filters: NewFilters) {
        let NewFilters { range, text } = filters;
        let before = self.tree.source[..range.start].trim_end_matches(' ');
        let is_on_own_line = before.ends_with('\n');
        if text.len() < OWN_LINE_LENGTH || is_on_own_line {
            edits.replace(range, text);
        } else {
            let indent = self.tree.indent(range.start);
            let with_leading_spaces = before.len()..range.end;
            edits.replace(with_leading_spaces, format!("\n{indent}  {text}"));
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
        let Some(output) = self.stored_output(at, variable) else { return };

        // With a here-string, the command itself is the first filter.
        let mut filters = if here_string.is_some() { vec![at] } else { Vec::new() };
        if let Consumer::Filters(later_stages) = self.flow.consumers(at).output {
            filters.extend(later_stages);
        }
        let Some(new_filters) = self.translate_filters(edits, output, &filters) else {
            return;
        };
        edits.replace(new_filters.range, new_filters.text);

        // Feed the variable to the new filters with `printf`. It replaces an `echo`, or goes in
        // front of the filter that had the here-string.
        let mut command = format!("printf '%s\\n' \"${variable}\"");
        if here_string.is_some() {
            command += &format!(" | {}", edits.text(tree.range(at)));
        }
        edits.replace(tree.range(at), command);
        self.translated.insert(at);
    }

    /// Returns the output that `variable` contains when the command at node `at` runs, or `None` if
    /// it may contain something else.
    fn stored_output(&self, at: usize, variable: &str) -> Option<&ToolOutput> {
        let tree = self.tree;
        let assignments = self.assignments.get(variable)?;
        let (latest_assignment, output) =
            assignments.iter().rfind(|(assignment, _)| *assignment < at)?;
        let variable_use = VariableUse::new(tree, variable, *latest_assignment, at);

        // Give up if another change to the variable may reach `at`, unless it repeats the call.
        for change in variable_use.changes() {
            let statement = tree.parent(change);
            let stores_same_output = self.output_assigned_by(statement, variable) == Some(output);
            // Calls below `at` aren't in `assignments` yet, so recognize a repetition by its text.
            let is_repetition =
                stores_same_output || tree.text(statement) == tree.text(*latest_assignment);
            if !is_repetition && variable_use.may_see(change) {
                return None;
            }
        }
        Some(output)
    }

    /// Returns the tool output that `statement` is known to store in `variable`.
    fn output_assigned_by(&self, statement: usize, variable: &str) -> Option<&ToolOutput> {
        let assignments = self.assignments.get(variable)?;
        let index = assignments.binary_search_by_key(&statement, |(node, _)| *node).ok()?;
        let (_, output) = &assignments[index];
        Some(output)
    }

    /// Translates the pipeline stages in `nodes`, such as `grep … | awk …`. Returns the source
    /// range of the stages that could be translated, and the text to replace it with.
    fn translate_filters(
        &self,
        edits: &mut Edits<'_>,
        output: &ToolOutput,
        nodes: &[usize],
    ) -> Option<NewFilters> {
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
            if let Some(text) = filters::translate(output, &stages[..count], is_status_used) {
                return Some(NewFilters {
                    range: tree.start(nodes[0])..tree.range(last).end,
                    text,
                });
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
