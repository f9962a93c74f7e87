//! Strips the prompt from lines that were pasted from a guide or a transcript.

use super::input::words::Word;
use super::journal::forgive_convenience;
use super::presentation::Presentation;
use super::tool::Tool;
use kmu_cluster_setup::run::journal::Difference;

/// Strips the tool's prompt from the start of a line, if present.
pub fn without_prompt(line: Word, tool: &dyn Tool, presentation: Presentation) -> Word {
    match strip_pasted_prompt(&line, tool) {
        Some(typed) => {
            forgive_convenience(tool.name(), presentation, Difference::PastedPrompt);
            Word::new(typed.to_owned())
        }
        None => line,
    }
}

fn strip_pasted_prompt<'l>(line: &'l str, tool: &dyn Tool) -> Option<&'l str> {
    let line = line.trim_start_matches([' ', '\t']);
    let after_prompt = tool.after_prompt();
    if let Some(typed) = after_prompt(line) {
        return Some(typed);
    }
    // Also match the prompt with different spacing around `>`, which varies between guides.
    let (name, typed) = line.split_once('>')?;
    let name = name.trim_end_matches(' ');
    let is_prompt = |text: &str| after_prompt(text).is_some_and(str::is_empty);
    // Accept `name>` or `name > `. Accept a bare `>` too while that is the current prompt, as it is
    // in the middle of a multi-line command.
    let is_known = is_prompt(&format!("{name}>"))
        || is_prompt(&format!("{name} > "))
        || (name.is_empty() && tool.prompt().trim() == ">");
    is_known.then(|| typed.trim_start_matches([' ', '\t']))
}
