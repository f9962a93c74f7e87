//! Diffs two golden files command by command. A plain diff would pair the output of unrelated
//! commands, because most of it is alike.

use crate::harness::difference::{Difference, operations};
use crate::recording::{LineKind, prompt};

/// A command with its output, or the text before the first command.
#[derive(Default)]
struct Section<'a> {
    /// The command's line, with its prompt.
    command: &'a str,
    name: String,
    /// The number of lines above it.
    offset: usize,
    lines: Vec<&'a str>,
}

/// Returns the differences that turn `old` into `new`. `script_lines` has the line number in the
/// script for each command of `new`.
pub fn differences(old: &str, new: &str, script_lines: &[usize]) -> Vec<Difference> {
    let (old, new) = (sections(old), sections(new));
    let section_lines = [&[1], script_lines].concat();
    let absent = Section::default();

    // Match identical commands first, and then the edited ones by name.
    let mut pairs = Vec::new();
    for (old, new) in aligned(&old, &new, |section| section.command) {
        for (old, new) in aligned(old, new, |section| &section.name) {
            pairs.extend((0..old.len().max(new.len())).map(|at| (old.get(at), new.get(at))));
        }
    }

    let mut differences = Vec::new();
    let mut next_section = 0;
    for (before, after) in pairs {
        // A deleted command is reported at the next one, or else at the last.
        let line = section_lines[next_section.min(script_lines.len())];
        if after.is_some() {
            next_section += 1;
        }

        let Section { offset, lines: old, .. } = before.unwrap_or(&absent);
        let new = &after.unwrap_or(&absent).lines;
        if old != new
            && let Some(Section { command, .. }) = after.or(before)
        {
            differences.push(Difference::of_golden(line, command, *offset, old, new));
        }
    }
    differences
}

/// Splits both lists into corresponding runs, according to a diff of their keys.
fn aligned<'a, T>(
    old: &'a [T],
    new: &'a [T],
    key: fn(&'a T) -> &'a str,
) -> Vec<(&'a [T], &'a [T])> {
    let [old_keys, new_keys] = [old, new].map(|list| Vec::from_iter(list.iter().map(key)));
    let runs = operations(&old_keys, &new_keys);
    runs.iter().map(|run| (&old[run.old_range()], &new[run.new_range()])).collect()
}

fn sections(text: &str) -> Vec<Section<'_>> {
    let mut sections = Vec::new();
    let mut current = Section { command: "before the first command", ..Section::default() };
    for (offset, line) in text.lines().enumerate() {
        if let LineKind::Prompt(typed) | LineKind::Inspect(typed) = LineKind::classify(line) {
            let name = typed.split(' ').next().unwrap_or_default().to_owned();
            let mut next = Section { command: line, name, offset, lines: Vec::new() };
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
