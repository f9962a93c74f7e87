//! Adds TODOs where a translated script still refers to the SDK 3 tools.

use regex::{Match, Regex};

use super::consumers::{Consumer, DataFlow};
use super::edits::Edits;
use super::invocations::tool_named;
use crate::translation::prose;
use crate::translation::syntax::Tree;

/// Patterns that match references to the SDK 3 tools, each with the TODO comment to add.
///
/// Order matters, because a line gets only the first TODO that applies: a tool's name must come
/// before the patterns that could match its arguments. Each TODO's advice must preserve everything
/// that the original command did.
const MENTIONS: [(&str, &str); 6] = [
    (r"(?-u)\b(key_mgmt_util|cloudhsm_mgmt_util|Cfm3Util|singlecmd|loginHSM)\b", OLD_TOOL),
    (
        r"(?-u)\bcloudhsm_mgmt_util\.cfg\b",
        "cloudhsm-cli has its own configuration file. Write it with configure-cli -a ADDRESS.",
    ),
    (
        r"(?-u)\bcloudhsm-client-(pkcs11|dyn|jce)\b",
        "The libraries have new packages: cloudhsm-pkcs11, cloudhsm-dyn and cloudhsm-jce.",
    ),
    (
        r"(?-u)\bcloudhsm[-_]client\b",
        "cloudhsm-cli comes in its own package and doesn't need a client daemon.",
    ),
    (
        r"(?-u)\bcloudhsm/bin/configure(\s|$)",
        "Use configure-cli instead, plus configure-pkcs11, configure-dyn or configure-jce for \
         applications that use a library.",
    ),
    (r"(?-u)Cfm3\w+ returned|HSM Return:|HSM Error|Key Handle|(public|private) key handle", OUTPUT),
];

pub const OLD_TOOL: &str = "This still uses an old tool. Put the tool's commands in a separate \
    file, translate that file, and run the result here. If the tool runs on another machine or in \
    a container, run the result there.";

const OUTPUT: &str = "This parses an old tool's output, but the output is now JSON.";

/// Commands that only print text.
const PRINTERS: [&str; 4] = ["cat", "echo", "logger", "printf"];

/// Commands that look up a program.
pub const FINDERS: [&str; 4] = ["command", "which", "type", "hash"];

/// The operators of `[` that test whether a file exists.
const FILE_TESTS: [&str; 3] = ["-e ", "-f ", "-x "];

/// The kinds of syntax node to look for when finding the command that contains a match.
const COMMAND_KINDS: [&str; 3] = ["command", "test_command", "redirected_statement"];

const SECRET: &str = "This comment may contain a password. Remove it.";

/// Adds a TODO at each remaining reference to an SDK 3 tool, except in ordinary comments and
/// printed messages. In an existence check such as `which key_mgmt_util`, replaces the tool's name
/// with `cloudhsm-cli` instead.
pub fn mark(tree: &Tree<'_>, flow: &DataFlow<'_>, edits: &mut Edits<'_>) {
    for (pattern, advice) in MENTIONS {
        // The `else` branch is unreachable, because the patterns are valid constants.
        let Ok(pattern) = Regex::new(pattern) else { continue };
        for mention in pattern.find_iter(tree.source) {
            if needs_attention(tree, flow, edits, mention, advice) {
                mark_one(tree, edits, mention, advice);
            }
        }
    }
}

/// Whether a match of the pattern for `advice` is a reference that hasn't been dealt with yet.
fn needs_attention(
    tree: &Tree<'_>,
    flow: &DataFlow<'_>,
    edits: &Edits<'_>,
    mention: Match<'_>,
    advice: &str,
) -> bool {
    let position = mention.start();
    // The file name `cloudhsm_mgmt_util.cfg` has its own pattern in `MENTIONS`.
    let is_file_name = tree.source[mention.end()..].starts_with(".cfg");
    let is_handled = edits.has(position) || edits.has_todo(position);
    if is_file_name || is_handled || is_shown(tree, flow, position) {
        return false;
    }

    // `echo "Key Handle: $h"` only imitates the old output, and doesn't parse it.
    let imitates_output = advice == OUTPUT && is_in_print_command(tree, position);
    !imitates_output
}

/// Adds a TODO for one reference, or updates the tool's name in an existence check.
fn mark_one(tree: &Tree<'_>, edits: &mut Edits<'_>, mention: Match<'_>, advice: &str) {
    let position = mention.start();
    let is_tool = tool_named(mention.as_str()).is_some();
    if tree.kind(tree.node_at(position)) == "comment" {
        // A comment needs attention only if it may contain a password.
        edits.add_todo(position, SECRET);
    } else if is_tool && is_existence_check(tree, position) {
        edits.replace(mention.range(), String::from("cloudhsm-cli"));
    } else {
        edits.add_todo(position, advice);
    }
}

/// Returns whether `position` is in a comment or in a message that is just displayed or logged. The
/// exception is a comment with `loginHSM` and `-p`, which may contain a password and needs a TODO.
fn is_shown(tree: &Tree<'_>, flow: &DataFlow<'_>, position: usize) -> bool {
    let at = tree.node_at(position);
    if tree.kind(at) == "comment" {
        let text = tree.text(at);
        let has_password =
            text.contains("loginHSM") && text.contains("-p ") && prose::masked(text) != text;
        return !has_password;
    }

    let Some(enclosing) = tree.nearest_ancestor(at, &COMMAND_KINDS) else { return false };
    // Text in a here-document belongs to a `redirected_statement` node, not to a command. In that
    // case, the command that receives the text is the node's first child.
    let is_statement = tree.kind(enclosing) == "redirected_statement";
    let command = if is_statement { tree.first_child(enclosing) } else { enclosing };
    let name = tree.name(command);
    let only_prints = PRINTERS.contains(&name) || flow.only_shows(name);
    only_prints && flow.consumers(command).output == Consumer::Nobody
}

/// Returns whether `position` is in a command that prints text, such as `echo "Key Handle: $h"`.
/// This tells it apart from one that parses SDK 3 output, such as `grep "Key Handle"`.
fn is_in_print_command(tree: &Tree<'_>, position: usize) -> bool {
    let Some(command) = tree.nearest_ancestor(tree.node_at(position), &["command"]) else {
        return false;
    };
    let words: Vec<_> = tree.words(command).map(|word| tree.text(word)).collect();
    match words[0] {
        "xargs" => words.contains(&"printf"),
        program => PRINTERS.contains(&program),
    }
}

/// Returns whether `position` is in a command such as `which PROGRAM` or `[ -x PROGRAM ]`.
fn is_existence_check(tree: &Tree<'_>, position: usize) -> bool {
    let Some(command) = tree.nearest_ancestor(tree.node_at(position), &COMMAND_KINDS) else {
        return false;
    };
    let is_file_test = tree.kind(command) == "test_command"
        && FILE_TESTS.iter().any(|test| tree.text(command).contains(test));
    is_file_test || FINDERS.contains(&tree.name(command))
}
