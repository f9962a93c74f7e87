//! Reads the shell variables and functions that stand for the first words of an SDK 3 command.

use std::rc::Rc;

use super::invocations::{Invocation, tool_named};
use super::mentions::FINDERS;
use crate::translation::legacy_tool::LegacyTool;
use crate::translation::syntax::Tree;
use crate::translation::word::ShellWord;

/// Returns the tool whose path an assigned value looks up, as in `$(command -v key_mgmt_util)`.
pub fn looked_up_tool(tree: &Tree<'_>, value: usize) -> Option<LegacyTool> {
    if tree.kind(value) != "command_substitution" {
        return None;
    }
    let command = tree.text(value).trim_matches(['$', '(', ')', '`']);
    let (finder, program) = command.rsplit_once(' ')?;
    if FINDERS.iter().any(|name| finder.starts_with(name)) { tool_named(program) } else { None }
}

/// Parses an assigned value as a command. Returns `None` unless it is one command that consists
/// only of words.
pub fn words_in_value(tree: &Tree<'_>, value: usize) -> Option<Vec<ShellWord>> {
    let text = without_delimiters(tree, value)?;
    let mut inner = Tree::read(text);
    inner.known = Rc::clone(&tree.known);
    let command = inner.all("command").next()?;
    let words: Vec<_> = inner.words(command).map(|word| inner.word(word)).collect();

    let is_whole_value = inner.range(command).len() == text.trim().len();
    let has_only_words = words.len() == inner.parts(command).count();
    if is_whole_value && has_only_words { Some(words) } else { None }
}

/// Returns an assigned value without its quotes or parentheses, if it can be read as shell code.
fn without_delimiters<'a>(tree: &Tree<'a>, value: usize) -> Option<&'a str> {
    let range = tree.range(value);
    match tree.kind(value) {
        // Without the single quotes, a `$` would turn into an expansion.
        "raw_string" if tree.text(value).contains('$') => None,
        "array" | "string" | "raw_string" => tree.source.get(range.start + 1..range.end - 1),
        "word" | "concatenation" => Some(tree.text(value)),
        _ => None,
    }
}

/// Formats `invocation` as the value of a variable. `kind` is the old value's kind of node.
pub fn new_value(invocation: &Invocation, kind: &str) -> String {
    let Invocation { login, program, .. } = invocation;
    // The shell doesn't recognize assignments that come from an expansion, but `env` does.
    let env = if program.is_empty() || login.is_empty() { "" } else { "env " };
    let command = format!("{env}{login}{program}");
    match kind {
        "array" => format!("({})", command.trim_end()),
        "string" | "raw_string" => format!("\"{}\"", without_outer_quotes(command.trim_end())),
        _ => command,
    }
}

/// Removes the double quotes from `command`, except for those inside a substitution.
fn without_outer_quotes(command: &str) -> String {
    let tree = Tree::read(command);
    let mut unquoted = command.to_owned();
    for (offset, _) in command.rmatch_indices('"') {
        if tree.nearest_ancestor(tree.node_at(offset), &["command_substitution"]).is_none() {
            unquoted.remove(offset);
        }
    }
    unquoted
}

/// Returns the command that makes up a function's whole body. It may be followed by redirections of
/// standard error, such as `2>&1`.
pub fn sole_command(tree: &Tree<'_>, function: usize) -> Option<usize> {
    let body = tree.after_name(function)?;
    let mut statement = tree.parts(body).next()?;
    let is_only_statement = tree.subtree(statement).end == tree.subtree(body).end;
    if !is_only_statement {
        return None;
    }

    if tree.kind(statement) == "redirected_statement" {
        // The first part is the command. `2` is the file descriptor of standard error.
        let mut redirections = tree.parts(statement).skip(1);
        if !redirections.all(|redirection| tree.text(redirection).starts_with('2')) {
            return None;
        }
        statement = tree.first_child(statement);
    }
    if tree.kind(statement) == "command" { Some(statement) } else { None }
}
