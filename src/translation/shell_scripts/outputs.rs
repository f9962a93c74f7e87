//! Translates the commands that parse an SDK 3 tool's output, whether they read it from a pipe or
//! from a variable.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use super::consumers::{Consumer, DataFlow, StatusConsumer};
use super::edits::Edits;
use super::filters;
use super::samples::ToolOutput;
use crate::translation::syntax::Tree;

/// The maximum number of pipeline stages to translate as one unit.
const MAX_FILTERS: usize = 8;

/// The length at which a generated `jq` command is moved to its own line.
const OWN_LINE_LENGTH: usize = 60;

/// The kinds of node whose commands can run more than once.
const REPEATED: [&str; 4] =
    ["for_statement", "c_style_for_statement", "while_statement", "function_definition"];

/// The commands that set the variables named in their arguments.
const SETTERS: [&str; 5] = ["read", "readarray", "mapfile", "printf", "getopts"];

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
        let Some(output) = self.find(at, variable).cloned() else { return };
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

    /// Returns the output that `variable` contains when the command at node `at` runs, or `None` if
    /// it may contain something else.
    fn find(&self, at: usize, variable: &str) -> Option<&ToolOutput> {
        let tree = self.tree;
        let assignments = self.assignments.get(variable)?;
        let (last, output) = assignments.iter().rfind(|(assignment, _)| *assignment < at)?;
        let is_certain = self.always_precedes(*last, at);
        // A change below `at` can still run first if `at` is in a loop or a function, unless `last`
        // then runs again too.
        let repeated = |it: &usize| tree.nearest_ancestor(*it, &REPEATED);
        let repeated = std::iter::successors(repeated(&at), repeated);
        let ends = repeated.filter(|it| !is_certain || it > last).map(|it| match tree.kind(it) {
            "function_definition" => usize::MAX,
            _ => tree.nodes[it].end,
        });
        let end = ends.max().unwrap_or(at);
        let function = |it| tree.nearest_ancestor(it, &["function_definition"]);
        let is_harmless = |change: usize| {
            let holder = tree.parent(change);
            // Calls below `at` aren't in `assignments` yet, so recognize a repetition by its text.
            let index = assignments.binary_search_by_key(&holder, |(it, _)| *it);
            if tree.text(holder) == tree.text(*last)
                || index.is_ok_and(|index| assignments[index].1 == *output)
            {
                return true;
            }
            // Another function may be called at any time, so it must have its own variable.
            if function(change).is_some() && function(change) != function(at) {
                return tree.assignments_to(variable).any(|it| {
                    let declaration = tree.nearest_ancestor(it, &["declaration_command"]);
                    function(it) == function(change)
                        && declaration.is_some_and(|it| tree.text(it).starts_with("local "))
                });
            }
            // An assignment takes effect after the commands in its value have run.
            let is_assignment = tree.kind(holder) == "variable_assignment";
            let done = if is_assignment { tree.nodes[holder].end } else { change + 1 };
            let is_empty = tree.kind(holder) == "declaration_command"
                || tree.text(holder).trim_end_matches(['"', '\'']) == format!("{variable}=");
            done > end || done <= tree.nodes[*last].end && (is_certain || is_empty)
        };
        let arguments = SETTERS.iter().flat_map(|name| tree.commands(name));
        let arguments = arguments.flat_map(|command| tree.words(command));
        let read = arguments.filter(|it| tree.text(*it).trim_matches(['"', '\'']) == variable);
        tree.assignments_to(variable).chain(read).all(is_harmless).then_some(output)
    }

    /// Whether the script can reach node `at` only by way of `assignment`.
    fn always_precedes(&self, assignment: usize, at: usize) -> bool {
        let tree = self.tree;
        let mut statement = assignment;
        while tree.kind(tree.parent(statement)) == "declaration_command"
            || tree.kind(tree.parent(statement)) == "list"
                && tree.parent(statement) + 1 == statement
        {
            statement = tree.parent(statement);
        }
        let rest = tree.following_siblings(statement);
        let rest = rest.filter(|it| !["elif_clause", "else_clause"].contains(&tree.kind(*it)));
        rest.chain([statement]).any(|it| (it..tree.nodes[it].end).contains(&at))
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
