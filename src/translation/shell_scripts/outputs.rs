//! Translates the commands that parse an SDK 3 tool's output, whether they read it from a pipe or
//! from a variable.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use super::consumers::{Consumer, DataFlow, StatusConsumer};
use super::edits::Edits;
use super::filters::{self, ToolOutput};
use crate::translation::syntax::Tree;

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
        output: ToolOutput,
        consumer: &Consumer,
    ) -> bool {
        match consumer {
            Consumer::Nobody => true,
            Consumer::Filters(filters) => {
                let Some((position, new)) = self.translate_filters(edits, &output, filters) else {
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
                self.assignments.entry(variable).or_default().push((*assignment, output));
                true
            }
            Consumer::Other => false,
        }
    }

    /// Translates a command that reads a tool's output from a variable: `echo "$answer" | grep …`
    /// or `grep … <<< "$answer"`.
    pub fn translate_command(&mut self, edits: &mut Edits<'_>, at: usize) {
        let tree = self.tree;
        let text = tree.parts(at).find(|part| tree.kind(*part) == "herestring_redirect");
        let words = edits.words(at);
        let word = match (text.and_then(|text| tree.parts(text).next()), words.as_slice()) {
            (Some(text), _) => tree.word(text),
            // Match `echo "$var"` only with quotes, because `echo $var` joins the lines into one.
            (None, [echo, word]) if echo.is("echo") && word.written.starts_with('"') => {
                word.clone()
            }
            _ => return,
        };
        let Some(variable) = word.variable() else { return };
        let output = self
            .assignments
            .get(variable)
            .and_then(|assignments| self.find(at, assignments))
            .cloned();
        let Some(output) = output else { return };
        let mut filters = Vec::from_iter(text.map(|_| at));
        if let Consumer::Filters(others) = self.flow.consumers(at).output {
            filters.extend(others);
        }
        if let Some((position, new)) = self.translate_filters(edits, &output, &filters) {
            edits.replace(position, new);
            let range = tree.nodes[at].range.clone();
            let filter =
                text.map(|_| format!(" | {}", edits.text(range.clone()))).unwrap_or_default();
            edits.replace(range, format!("printf '%s\\n' \"${variable}\"{filter}"));
            self.translated.insert(at);
        }
    }

    /// Returns the output that a variable contains when the command at node `at` runs, or `None` if
    /// that is ambiguous. `assignments` lists the commands that store a tool's output in the
    /// variable. Other assignments to it are ignored.
    fn find<'h>(
        &self,
        at: usize,
        assignments: &'h [(usize, ToolOutput)],
    ) -> Option<&'h ToolOutput> {
        let (_, first) = assignments.first()?;
        if assignments.iter().all(|(_, output)| output == first) {
            return Some(first);
        }
        // The variable is reused for different kinds of output. The last assignment before `at`
        // applies, but that is certain only if it is in the same block as `at`.
        let (assignment, output) = assignments.iter().rfind(|(assignment, _)| *assignment < at)?;
        (self.tree.block(*assignment) == self.tree.block(at)).then_some(output)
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
        let values = |at: &usize| {
            let words = edits.words(*at).into_iter().map(|word| word.value);
            words.collect::<Option<Vec<_>>>().filter(|_| tree.kind(*at) == "command")
        };
        let texts: Vec<Vec<String>> = nodes.iter().take(MAX_FILTERS).map_while(values).collect();
        // Translate as many leading stages as possible. Their replacement prints the same text, so
        // the remaining stages can stay as they are.
        (1..=texts.len()).rev().find_map(|count| {
            let last = nodes[count - 1];
            let is_status_used = self.flow.consumers(last).status != StatusConsumer::Nothing;
            let new = filters::translate(output, &texts[..count], is_status_used)?;
            Some((tree.nodes[nodes[0]].range.start..tree.nodes[last].range.end, new))
        })
    }

    /// Adds `request` as a TODO wherever the script reads a variable that holds SDK 3 output. Skips
    /// uses that have been translated or that just print the variable.
    pub fn mark(&self, edits: &mut Edits<'_>, request: &str) {
        let tree = self.tree;
        for at in
            tree.all("variable_name").filter(|at| self.assignments.contains_key(tree.text(*at)))
        {
            let is_read = tree.kind(tree.parent(at)).ends_with("expansion");
            let command = tree.nearest_ancestor(at, &["command", "test_command", "file_redirect"]);
            let is_known = command.is_some_and(|command| {
                let shows = ["echo", "printf"].contains(&tree.name(command));
                self.translated.contains(&command)
                    || shows && self.flow.consumers(command).output == Consumer::Nobody
            });
            if is_read && !is_known {
                edits.add_todo(tree.start(at), request);
            }
        }
    }
}
