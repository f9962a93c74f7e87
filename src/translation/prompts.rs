//! Recognizes prompts that were pasted along with commands: those of the SDK 3 tools, and informal
//! ones such as `> `, `cloudhsm> ` and `* Command: `.

use super::command_names;
use crate::recording::{LineKind, Recording, prompt};
use crate::tools::common::question::Question;
use kmu_cluster_setup::typography::as_typed;

/// The text after the prompt, or `None` if the line has no prompt. A bullet before a known command
/// counts as a prompt.
pub fn after_prompt(line: &str) -> Option<&str> {
    prompt::strip_any_prompt(line).or_else(|| after_other_prompt(line))
}

/// Classifies a line of a session. Besides the SDK 3 tools' own prompts, this recognizes ones that
/// people write by hand, such as `> ` and `cloudhsm> `.
pub fn classify(line: &str) -> LineKind {
    let kind = LineKind::classify(line);
    // A leading backslash marks a line as output, whatever it looks like.
    if !matches!(kind, LineKind::Output(_)) || line.starts_with('\\') {
        return kind;
    }
    if let Some(command) = after_prompt(line) {
        return LineKind::Prompt(command.to_owned());
    }

    // Word processors substitute characters such as curly quotes, which can hide a prompt or a
    // command name. Such a line counts as input too, and is kept whole.
    let plain_line = as_typed(line);
    if after_prompt(&plain_line).is_some() {
        return LineKind::Prompt(line.to_owned());
    }
    kind
}

pub fn contains_prompt(source: &Recording) -> bool {
    source.lines().iter().any(|line| matches!(classify(line), LineKind::Prompt(_)))
}

/// The answer that a handwritten line gives to a question: a lone `y` or `n`, or whatever follows
/// the question.
pub fn answer(line: &str) -> Option<&str> {
    if let Some((_, answer)) = Question::find_in(line) {
        return Some(answer.trim());
    }
    let text = line.trim();
    if ["y", "n"].contains(&text) { Some(text) } else { None }
}

/// The text of a list item, without its bullet or number.
pub fn after_bullet(line: &str) -> Option<&str> {
    let after_number = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let is_numbered = after_number.len() < line.len();
    let markers = if is_numbered { [". ", ") "] } else { ["* ", "- "] };
    markers.iter().find_map(|marker| after_number.strip_prefix(marker)).map(str::trim_start)
}

/// Returns the input that follows a bullet, an informal prompt such as `>`, or both.
fn after_other_prompt(line: &str) -> Option<&str> {
    let line = line.trim_matches([' ', '\t']);
    let input = match after_bullet(line) {
        Some(item) => strip_informal_prompt(item).unwrap_or(item),
        None => strip_informal_prompt(line)?,
    };

    // Output can look like a prompt too, so require a known command, `y` or `n`.
    let first_word = input.split(' ').next().unwrap_or_default();
    if command_names::is_known(first_word) || ["y", "n"].contains(&first_word) {
        Some(input)
    } else {
        None
    }
}

/// Strips a prompt such as `>`, `cloudhsm>` or `command:`.
fn strip_informal_prompt(line: &str) -> Option<&str> {
    let (prompt, typed) = line.split_at(line.find(['>', ':'])? + 1);
    let is_prompt = match prompt.strip_suffix('>') {
        Some(name) => name.chars().all(|c| c.is_ascii_alphanumeric() || "-_@.".contains(c)),
        None => prompt.eq_ignore_ascii_case("command:"),
    };
    if is_prompt { Some(typed.trim_start()) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prompts_and_bullets_are_stripped_from_the_start_of_a_command() {
        for line in [
            "Command:  listUsers", "aws-cloudhsm>listUsers", "server 0>listUsers", "> listUsers",
            "cloudhsm> listUsers", "* Command: listUsers", "- command:  listUsers", "3. listUsers",
        ] {
            assert_eq!(after_prompt(line), Some("listUsers"), "{line}");
        }
        assert_eq!(after_bullet("12. Start the tool:"), Some("Start the tool:"));
        assert_eq!(after_bullet("12 users"), None);
        for line in ["listUsers", "-> see below", "Note: listUsers", "echo x > y", "<b>listUsers"] {
            assert_eq!(after_prompt(line), None, "{line}");
        }
    }
}
