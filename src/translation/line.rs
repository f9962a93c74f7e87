//! Splits a command line for an SDK 3 tool into words, allowing for shell expansions.

use super::syntax::Tree;
use super::values::unescaped;
use super::word::ShellWord;
use crate::shell::input::words;

/// Splits a line into words. `in_shell` means that the shell expands the line first, as in a
/// here-document.
pub fn split(line: &str, in_shell: bool) -> Result<Vec<ShellWord>, String> {
    // Temporarily replace `$(…)` substitutions with markers so that their spaces don't split words.
    let inner = if in_shell { substitutions(line) } else { Vec::new() };
    let mark = |at| format!("${{kmu_{at}}}");
    let marked = inner
        .iter()
        .enumerate()
        .fold(line.to_owned(), |line, (at, command)| line.replacen(command, &mark(at), 1));
    let words = words::split(&marked).map_err(|error| error.to_string())?;
    let is_plain = |it: char| it.is_ascii_alphanumeric() || " ${}_-.,:/=+@%".contains(it);
    let word = |word: &words::Word| {
        if !in_shell || !word.contains(['$', '`', '\\']) {
            return Ok(ShellWord::literal(word));
        }
        if is_literal(word) {
            return Ok(ShellWord::literal(&unescaped(word, |it| "$`\\".contains(it))));
        }
        if !word.chars().all(is_plain) {
            return Err(String::from("one of its arguments uses an unsupported shell expansion."));
        }
        let written = inner
            .iter()
            .enumerate()
            .fold(word.as_str().to_owned(), |word, (at, command)| word.replace(&mark(at), command));
        Ok(ShellWord { value: None, written: format!("\"{written}\"") })
    };
    words.iter().map(word).collect()
}

/// Whether every `$` and backtick in `word` is escaped, so that the shell expands nothing.
pub fn is_literal(word: &str) -> bool {
    let mut characters = word.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' => drop(characters.next()),
            '$' | '`' => return false,
            _ => {}
        }
    }
    true
}

/// The outermost `$(…)` and `$((…))` substitutions in a line of a here-document.
fn substitutions(line: &str) -> Vec<String> {
    if !line.contains("$(") {
        return Vec::new();
    }
    let script = format!("cat <<END\n{line}\nEND\n");
    let tree = Tree::read(&script);
    let kinds = ["command_substitution", "arithmetic_expansion"];
    let is_outer = |at: &usize| tree.nearest_ancestor(*at, &kinds).is_none();
    let found = kinds.iter().flat_map(|kind| tree.all(kind)).filter(is_outer);
    let texts = found.map(|at| tree.text(at).trim()).filter(|text| text.starts_with("$("));
    if tree.parsed_until < script.len() { Vec::new() } else { texts.map(str::to_owned).collect() }
}
