//! Translates recorded sessions, using their output to find out which command created each handle.

use std::collections::HashMap;
use std::iter::repeat;

use super::script::ScriptWriter;
use super::shell_scripts::{self, STOP, session_tool};
use super::{prompts, table};
use crate::recording::{LineKind, Recording};
use crate::tools::cloudhsm_mgmt_util::wording::QUESTION;

const SHELL_PROMPT: &str = "$ ";

/// The old tool's texts before the handles of new keys, and the places of these keys in the new
/// tool's answer.
const ANNOUNCEMENTS: [(&str, &str); 3] = [
    ("Key Handle: ", ".data.key"),
    ("public key handle: ", ".data.public_key"),
    ("private key handle: ", ".data.private_key"),
];

/// Translates the commands. Where a later command uses a new key, a variable holds its reference.
pub fn translate(script: &mut ScriptWriter<'_>, source: &Recording) {
    let is_question = |line: &str| line.ends_with(QUESTION);
    let mut commands: Vec<(String, Vec<(String, &str)>)> = Vec::new();
    for line in prompts::lines(source) {
        match line {
            LineKind::Prompt(line) => commands.push((line, Vec::new())),
            // The command was cancelled.
            LineKind::Output(line) if line.strip_suffix('n').is_some_and(is_question) => {
                commands.pop();
            }
            LineKind::Output(line) => {
                if let Some((_, handles)) = commands.last_mut() {
                    handles.extend(announced(&line));
                }
            }
            LineKind::Inspect(line) => commands.push((format!("{SHELL_PROMPT}{line}"), Vec::new())),
            LineKind::Comment(..) => {}
        }
    }
    let words =
        commands.iter().zip(0..).flat_map(|((line, _), at)| line.split(' ').zip(repeat(at)));
    let last_uses: HashMap<&str, usize> = words.collect();
    for (at, (line, handles)) in commands.iter().enumerate() {
        if let Some(command) = line.strip_prefix(SHELL_PROMPT) {
            translate_for_shell(script, command);
            continue;
        }
        let is_used = |handle: &str| last_uses.get(handle).is_some_and(|last| *last > at);
        let used: Vec<_> = handles.iter().filter(|(handle, _)| is_used(handle)).collect();
        if used.is_empty() {
            table::translate_line(script, line);
            continue;
        }
        let command = table::new_command(script, line);
        if command.is_empty() {
            script.write_command("");
            continue;
        }
        script.write_command(&format!("answer=$({command})"));
        for (handle, position) in used {
            let variable = format!("key_{handle}");
            script.write(&format!(
                "{variable}=$(printf '%s\\n' \"$answer\" | jq -r '{position}[\"key-reference\"]')"
            ));
            script.references.insert(handle.clone(), variable);
        }
    }
}

/// Translates a command of the session for the shell. Those that open a tool's prompt are over.
fn translate_for_shell(script: &mut ScriptWriter<'_>, command: &str) {
    if session_tool(command).is_none() {
        let mut own = ScriptWriter::new(script.users);
        let (text, has_todo) = shell_scripts::translate(&mut own, command.as_bytes());
        let text = String::from_utf8_lossy(&text);
        text.lines().filter(|line| line.trim() != STOP.trim()).for_each(|line| script.write(line));
        script.needs_attention |= has_todo;
    }
}

/// The handles that a line of output announces.
fn announced(line: &str) -> impl Iterator<Item = (String, &'static str)> {
    ANNOUNCEMENTS.iter().filter_map(|(text, position)| {
        let (_, after) = line.split_once(text)?;
        let digits: String = after.chars().take_while(char::is_ascii_digit).collect();
        (!digits.is_empty()).then_some((digits, *position))
    })
}
