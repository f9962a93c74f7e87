//! Recognizes prompts that were pasted along with commands: those of the SDK 3 tools, and informal
//! ones such as `> `, `cloudhsm> ` and `* Command: `.

use super::command_names;
use crate::recording::{LineKind, Recording, prompt};
use crate::tools::question::Question;
use kmu_cluster_setup::typography::as_typed;

/// The text after the prompt, or `None` if the line has no prompt. A bullet before a known command
/// counts as a prompt.
pub fn after_prompt(line: &str) -> Option<&str> {
    prompt::strip_any_prompt(line).or_else(|| after_other_prompt(line))
}

/// Classifies a line of a session. Besides the SDK 3 tools' own prompts, this recognizes ones that
/// people write by hand, such as `> ` and `cloudhsm> `.
pub fn classify(line: &str) -> LineKind {
    match LineKind::classify(line) {
        LineKind::Output(text) if !line.starts_with('\\') => match after_prompt(&text) {
            Some(typed) => LineKind::Prompt(typed.to_owned()),
            // Word processors substitute characters such as curly quotes, which can hide a prompt
            // or command name. Check again with their plain equivalents.
            None if after_prompt(&as_typed(&text)).is_some() => LineKind::Prompt(text),
            None => LineKind::Output(text),
        },
        kind => kind,
    }
}

pub fn contains_prompt(source: &Recording) -> bool {
    source.lines().iter().any(|line| matches!(classify(line), LineKind::Prompt(_)))
}

/// The answer that a handwritten line gives to a question: a lone `y` or `n`, or whatever follows
/// the question.
pub fn answer(line: &str) -> Option<&str> {
    let alone = Some(line.trim()).filter(|text| ["y", "n"].contains(text));
    Question::find_in(line).map(|(_, answer)| answer.trim()).or(alone)
}

/// The text of a list item, without its bullet or number.
pub fn after_bullet(line: &str) -> Option<&str> {
    let number = line.trim_start_matches(|it: char| it.is_ascii_digit());
    let number = Some(number).filter(|rest| rest.len() < line.len());
    let after = |text: &str, bullets: [&str; 2]| {
        let found = bullets.iter().find(|bullet| text.starts_with(**bullet))?;
        Some(text.len() - found.len())
    };
    let length = number.map_or_else(|| after(line, ["* ", "- "]), |it| after(it, [". ", ") "]))?;
    Some(line[line.len() - length..].trim_start())
}

fn after_other_prompt(line: &str) -> Option<&str> {
    let line = line.trim_matches([' ', '\t']);
    let item = after_bullet(line);
    let line = item.unwrap_or(line);
    let is_letter = |it: char| it.is_ascii_alphanumeric() || "-_@.".contains(it);
    let is_prompt = |prompt: &str| match prompt.strip_suffix('>') {
        Some(name) => name.chars().all(is_letter),
        None => prompt.eq_ignore_ascii_case("command:"),
    };
    let (prompt, typed) = line.split_at(line.find(['>', ':']).map_or(0, |end| end + 1));
    let typed = if is_prompt(prompt) { typed.trim_start() } else { item? };
    let first = typed.split(' ').next().unwrap_or_default();
    // Output can look like a prompt too, so require a known command, `y` or `n`.
    (command_names::is_known(first) || ["y", "n"].contains(&first)).then_some(typed)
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
