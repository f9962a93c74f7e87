//! Extracts the commands that a script feeds to an SDK 3 tool through a here-document, a
//! here-string, or a pipe from echo, printf or cat.

use std::ops::Range;

use crate::translation::line::is_literal;
use crate::translation::syntax::{BLOCKS, Tree};
use crate::translation::values::unescaped;

/// The commands that a script feeds to a tool.
pub struct SessionInput {
    /// The commands, escaped as in a here-document: the shell expands each unescaped `$`.
    text: String,
    /// The syntax tree index of the redirection, such as `<<END`, or `None` if the commands are
    /// piped in.
    pub redirection: Option<usize>,
    /// The byte ranges to delete from the script once these commands are translated, such as the
    /// body of a here-document or the `echo … |` in front of `key_mgmt_util`.
    pub positions: Vec<Range<usize>>,
    /// Whether the tool call is a statement of its own, with no redirection except for its standard
    /// input.
    pub is_alone: bool,
}

impl SessionInput {
    /// The input of `command`, or `None` if it isn't known statically or has several sources.
    pub fn from_command(tree: &Tree<'_>, command: usize) -> Option<Self> {
        let mut redirections: Vec<_> = tree.redirections(command).collect();
        let (mut statement, mut feeder, mut is_alone) = (command, None, true);
        // tree-sitter attaches the `<<END` in `a && tool <<END` to the whole list, and likewise for
        // a pipeline. Walk up from the command to collect such redirections, and to find any
        // command that pipes into it.
        loop {
            let parent = tree.parent(statement);
            let mut before = tree.parts(parent).take_while(|part| *part != statement);
            match tree.kind(parent) {
                "redirected_statement" => redirections.extend(tree.redirections(parent)),
                "pipeline" => match (before.next(), before.next()) {
                    (None, _) => {}
                    (first, None) if feeder.is_none() => feeder = first,
                    _ => return None,
                },
                "list" | "negated_command" => is_alone = false,
                _ => break,
            }
            if tree.following_siblings(statement).any(|it| tree.nodes[it].role != "redirect") {
                break;
            }
            statement = parent;
        }
        is_alone &= BLOCKS.contains(&tree.kind(tree.parent(statement)));
        let mut inputs = redirections.iter().copied().filter(|it| redirects_stdin(tree, *it));
        let redirection = inputs.next();
        if inputs.next().is_some() || redirection.is_some() == feeder.is_some() {
            return None;
        }
        is_alone &= redirections.len() == usize::from(redirection.is_some());
        let mut positions = Vec::new();
        let text = if let Some(feeder) = feeder {
            let range = tree.start(feeder)..tree.start(command);
            // Give up if there is a comment between the two sides of the pipe, because it would be
            // lost.
            let between = tree.source.get(tree.nodes[feeder].range.end..range.end)?;
            positions.push(range);
            printed(tree, feeder, &mut positions).filter(|_| !between.contains('#'))?
        } else {
            let range = tree.nodes[redirection?].range.clone();
            positions.push(tree.source[..range.start].trim_end_matches(' ').len()..range.end);
            redirected(tree, redirection?, &mut positions)?
        };
        Some(Self { text, redirection, positions, is_alone })
    }

    /// Returns the commands, and whether they contain shell expansions such as `$key`. Commands
    /// without expansions are returned unescaped, exactly as the tool would read them.
    pub fn text(&self) -> (String, bool) {
        if !is_literal(&self.text) {
            return (self.text.clone(), true);
        }
        (unescaped(&self.text, |it| "$`\\\n".contains(it)), false)
    }
}

/// Whether a redirection applies to standard input.
fn redirects_stdin(tree: &Tree<'_>, redirection: usize) -> bool {
    tree.text(redirection).trim_start_matches('0').starts_with('<')
}

fn redirected(
    tree: &Tree<'_>,
    redirection: usize,
    positions: &mut Vec<Range<usize>>,
) -> Option<String> {
    let target = tree.parts(redirection).last()?;
    if let Some(heredoc) = tree.heredoc(redirection) {
        positions.push(heredoc.text.start..heredoc.end);
        let text = &tree.source[heredoc.text.clone()];
        let text = match heredoc.strips_tabs {
            true => text.split_inclusive('\n').map(|line| line.trim_start_matches('\t')).collect(),
            false => text.to_owned(),
        };
        return Some(if heredoc.is_expanded { text } else { literal(&text) });
    }
    match tree.kind(redirection) {
        "herestring_redirect" => Some(word(tree, target)? + "\n"),
        _ if tree.kind(target) == "process_substitution" => printed(tree, target, positions),
        _ => None,
    }
}

/// The text that a statement prints.
fn printed(tree: &Tree<'_>, at: usize, positions: &mut Vec<Range<usize>>) -> Option<String> {
    match tree.kind(at) {
        "subshell" | "compound_statement" | "process_substitution" => {
            tree.parts(at).map(|part| printed(tree, part, positions)).collect()
        }
        "list" if !tree.text(at).contains("||") => {
            tree.parts(at).map(|part| printed(tree, part, positions)).collect()
        }
        "redirected_statement" | "command" => {
            let command = if tree.kind(at) == "command" { at } else { at + 1 };
            let mut redirections = tree.redirections(command).chain(tree.redirections(at));
            let words: Vec<_> = tree.words(command).collect();
            let has_others = tree.kind(command) != "command"
                || tree.parts(command).any(|part| tree.kind(part) == "variable_assignment");
            let (name, arguments) = words.split_first().filter(|_| !has_others)?;
            let name = tree.text(*name);
            if name == "cat" && arguments.is_empty() {
                let only = redirections.next().filter(|it| redirects_stdin(tree, *it))?;
                let is_only = redirections.all(|it| it == only);
                return redirected(tree, only, positions).filter(|_| is_only);
            }
            if redirections.next().is_some() {
                return None;
            }
            if ["sleep", "true", ":"].contains(&name) {
                return Some(String::new());
            }
            let texts: Option<Vec<_>> = arguments.iter().map(|it| word(tree, *it)).collect();
            match name {
                "echo" => echo(tree, &texts?),
                "printf" => printf(&texts?),
                _ => None,
            }
        }
        _ => None,
    }
}

fn echo(tree: &Tree<'_>, texts: &[String]) -> Option<String> {
    let is_option =
        |it: &&String| it.starts_with('-') && it[1..].chars().all(|it| "neE".contains(it));
    let options: String = texts.iter().take_while(is_option).map(String::as_str).collect();
    let texts = &texts[texts.iter().take_while(is_option).count()..];
    let end = if options.contains('n') { "" } else { "\n" };
    let text = texts.join(" ") + end;
    // Shells differ in how `echo` treats backslashes and `-e`, so support those only in bash
    // scripts.
    let is_bash = tree.is_bash();
    match text.contains("\\\\") || options.contains('e') {
        true if !is_bash => None,
        true if options.contains('e') => escapes(&text),
        _ => Some(text),
    }
}

fn printf(texts: &[String]) -> Option<String> {
    let (format, mut values) = texts.split_first()?;
    let format = escapes(format)?;
    let mut text = String::new();
    loop {
        let before = values.len();
        let mut characters = format.chars();
        while let Some(character) = characters.next() {
            match (character, if character == '%' { characters.next() } else { None }) {
                ('%', Some('%')) => text.push('%'),
                ('%', Some('s' | 'd')) => {
                    text += values.first().map_or("", String::as_str);
                    values = values.get(1..).unwrap_or_default();
                }
                ('%', _) => return None,
                _ => text.push(character),
            }
        }
        if values.is_empty() || values.len() == before {
            return Some(text);
        }
    }
}

/// Interprets escape sequences such as `\n`, as `printf` and `echo -e` do.
fn escapes(text: &str) -> Option<String> {
    let mut new = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('\\') {
        new += before;
        // `text` is escaped for a here-document, so its literal backslashes are doubled.
        let (length, character) = match after.as_bytes() {
            [b'\\', b'n', ..] => (2, "\n"),
            [b'\\', b't', ..] => (2, "\t"),
            [b'\\', b'"', ..] => (2, "\""),
            [b'\\', b'\\', b'\\', ..] => (3, "\\\\"),
            [b'$', ..] => (1, "\\$"),
            [b'`', ..] => (1, "\\`"),
            _ => return None,
        };
        new += character;
        rest = &after[length..];
    }
    Some(new + rest)
}

/// Escapes literal text for a here-document.
fn literal(text: &str) -> String {
    let character = |it: char| if "$`\\".contains(it) { format!("\\{it}") } else { it.to_string() };
    text.chars().map(character).collect()
}

/// Returns the shell word at node `at` as it would be written in a here-document. Literal text is
/// escaped, and expansions such as `$key` are kept.
fn word(tree: &Tree<'_>, at: usize) -> Option<String> {
    let text = tree.text(at);
    match tree.kind(at) {
        "simple_expansion" | "expansion" => Some(text.to_owned()),
        "ansi_c_string" => escapes(&literal(text.strip_prefix("$'")?.strip_suffix('\'')?)),
        "concatenation" => tree.parts(at).map(|part| word(tree, part)).collect(),
        "string" => tree.string(at, &|part| Some(tree.text(part).to_owned()), &literal),
        _ => tree.word(at).value.map(|value| literal(&value)),
    }
}
