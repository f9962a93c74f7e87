//! Splits a command line for an SDK 3 tool into words, allowing for shell expansions.

use super::syntax::Tree;
use super::values::unescaped;
use super::word::ShellWord;
use crate::shell::input::words;

/// How a line gets to an SDK 3 tool.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum LineSyntax {
    /// The tool reads the line as it is.
    Literal,
    /// The shell expands the line first, as in a here-document.
    Expanded,
}

/// Splits a line into words.
pub fn split(line: &str, syntax: LineSyntax) -> Result<Vec<ShellWord>, String> {
    if syntax == LineSyntax::Literal {
        let words = words::split(line).map_err(|error| error.to_string())?;
        return Ok(words.iter().map(|word| ShellWord::literal(word)).collect());
    }

    // Temporarily replace `$(…)` substitutions with markers so that their spaces don't split words.
    let substitutions = substitutions(line);
    let mut marked = line.to_owned();
    for (index, substitution) in substitutions.iter().enumerate() {
        marked = marked.replacen(substitution, &marker(index), 1);
    }

    let words = words::split(&marked).map_err(|error| error.to_string())?;
    words.iter().map(|word| heredoc_word(word, &substitutions)).collect()
}

fn marker(index: usize) -> String {
    format!("${{kmu_{index}}}")
}

/// Converts a word of a here-document, in which markers stand for the line's `substitutions`.
fn heredoc_word(word: &str, substitutions: &[String]) -> Result<ShellWord, String> {
    if is_literal(word) {
        return Ok(ShellWord::literal(&unescaped(word, |c| "$`\\".contains(c))));
    }
    if !word.chars().all(|c| c.is_ascii_alphanumeric() || " ${}_-.,:/=+@%".contains(c)) {
        return Err(String::from("one of its arguments uses an unsupported shell expansion."));
    }

    let mut written = word.to_owned();
    for (index, substitution) in substitutions.iter().enumerate() {
        written = written.replace(&marker(index), substitution);
    }
    Ok(ShellWord { value: None, written: format!("\"{written}\"") })
}

/// Whether every `$` and backtick in `word` is escaped, so that the shell expands nothing.
pub fn is_literal(word: &str) -> bool {
    let mut characters = word.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => {
                characters.next();
            }
            '$' | '`' => return false,
            _ => {}
        }
    }
    true
}

/// The outermost `$(…)` and `$((…))` substitutions in a line of a here-document.
pub fn substitutions(line: &str) -> Vec<String> {
    if !line.contains("$(") {
        return Vec::new();
    }
    // Wrap the line in a here-document, so that it is parsed by the same rules.
    let script = format!("cat <<END\n{line}\nEND\n");
    let tree = Tree::read(&script);
    let has_syntax_error = tree.parsed_until < script.len();
    if has_syntax_error {
        return Vec::new();
    }

    let kinds = ["command_substitution", "arithmetic_expansion"];
    let mut substitutions = Vec::new();
    for node in kinds.iter().flat_map(|kind| tree.all(kind)) {
        let text = tree.text(node).trim();
        let is_outermost = tree.nearest_ancestor(node, &kinds).is_none();
        if is_outermost && text.starts_with("$(") {
            substitutions.push(text.to_owned());
        }
    }
    substitutions
}
