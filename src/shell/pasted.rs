//! Strips the prompt from lines that were pasted from a guide or a transcript.

use super::input::words::Word;
use super::journal::note_convenience;
use super::presentation::Presentation;
use super::tool::Tool;
use kmu_cluster_setup::run::journal::Difference;

/// Strips the tool's prompt from the start of a line, if present.
pub fn without_prompt(line: Word, tool: &dyn Tool, presentation: Presentation) -> Word {
    match strip_pasted_prompt(&line, tool) {
        Some(typed) => {
            note_convenience(tool.name(), presentation, Difference::PastedPrompt);
            Word::new(typed.to_owned())
        }
        None => line,
    }
}

/// Whether `line` would still start with a prompt after [`without_prompt`].
pub fn has_two_prompts(line: &str, tool: &dyn Tool) -> bool {
    let Some(rest) = strip_pasted_prompt(line, tool) else { return false };
    strip_pasted_prompt(rest, tool).is_some()
}

/// Returns the text after the tool's prompt, or `None` if `line` doesn't start with the prompt.
pub fn strip_pasted_prompt<'l>(line: &'l str, tool: &dyn Tool) -> Option<&'l str> {
    let line = line.trim_start_matches([' ', '\t']);
    let strip_exact_prompt = tool.after_prompt();
    if let Some(command) = strip_exact_prompt(line) {
        return Some(command);
    }

    // Also match the prompt with different spacing around `>`, which varies between guides.
    let (name, command) = line.split_once('>')?;
    if !is_prompt_name(name.trim_end_matches(' '), tool) {
        return None;
    }
    Some(command.trim_start_matches([' ', '\t']))
}

/// Whether `name` is the part of one of the tool's prompts before the `>`.
fn is_prompt_name(name: &str, tool: &dyn Tool) -> bool {
    // A bare `>` counts only while it is the current prompt, in the middle of a multi-line command.
    if name.is_empty() && tool.prompt().trim() == ">" {
        return true;
    }

    let after_prompt = tool.after_prompt();
    let spellings = [format!("{name}>"), format!("{name} > ")];
    spellings.iter().any(|prompt| after_prompt(prompt) == Some(""))
}
