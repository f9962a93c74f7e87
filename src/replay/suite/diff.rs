//! Diffs two golden files command by command. A plain diff would pair the output of unrelated
//! commands, because most of it is alike.

use crate::recording::{LineKind, prompt};
use crate::replay::compare::operations;
use crate::replay::diff::Difference;

/// A command with its output, or the text before the first command.
#[derive(Default)]
struct Section<'a> {
    command: &'a str,
    /// The number of lines above it.
    offset: usize,
    lines: Vec<&'a str>,
}

/// Returns the differences that turn `old` into `new`. `script_lines` has the line number in the
/// script for each command of `new`.
pub fn differences(old: &str, new: &str, script_lines: &[usize]) -> Vec<Difference> {
    let (old, new) = (sections(old), sections(new));
    let old_commands: Vec<_> = old.iter().map(|section| section.command).collect();
    let new_commands: Vec<_> = new.iter().map(|section| section.command).collect();
    let section_lines = [&[1], script_lines].concat();
    let absent = Section::default();

    let mut differences = Vec::new();
    let mut next_section = 0;
    for operation in operations(&old_commands, &new_commands) {
        let (removed, added) = (&old[operation.old_range()], &new[operation.new_range()]);
        for index in 0..removed.len().max(added.len()) {
            // A deleted command is reported at the next one, or else at the last.
            let line = section_lines[next_section.min(script_lines.len())];
            if index < added.len() {
                next_section += 1;
            }

            let before = removed.get(index).unwrap_or(&absent);
            let after = added.get(index).unwrap_or(&absent);
            if before.lines != after.lines {
                let command = match added.get(index).unwrap_or(before).command {
                    "" => "before the first command",
                    command => command,
                };
                differences.push(Difference::of_golden(
                    line, command, before.offset, &before.lines, &after.lines,
                ));
            }
        }
    }
    differences
}

fn sections(text: &str) -> Vec<Section<'_>> {
    let mut sections = Vec::new();
    let mut current = Section::default();
    for (offset, line) in text.lines().enumerate() {
        if matches!(LineKind::classify(line), LineKind::Prompt(_) | LineKind::Inspect(_)) {
            let mut next = Section { command: line, offset, lines: Vec::new() };
            // The prompt of `key_mgmt_util` starts with an empty line.
            if prompt::after_key_mgmt_util(line).is_some()
                && let Some(empty) = current.lines.pop_if(|last| last.is_empty())
            {
                next.lines.push(empty);
                next.offset -= 1;
            }
            sections.push(std::mem::replace(&mut current, next));
        }
        current.lines.push(line);
    }
    sections.push(current);
    sections
}
