//! Translates a transcript of an SDK 3 session into a `cloudhsm-cli` script. The output in the
//! transcript shows which command created each key handle.

use std::collections::HashMap;
use std::iter::repeat;
use std::path::Path;

use super::legacy_tool::LegacyTool;
use super::new_command::{CommandKind, NewCommand};
use super::script::ScriptWriter;
use super::session::{Session, asks_to_confirm};
use super::shell_scripts::markdown::{self, Line, Place};
use super::shell_scripts::{self, KMU_ONLY, SHEBANG, TODO_GUARD, session_tool};
use super::syntax::is_complete;
use super::{command_names, placeholders, prompts, prose, table};
use crate::recording::{LineKind, Recording, prompt};

const PREPARATION: &str =
    "This setting prepared the replay. Do the same before the commands below.";

/// The text that precedes a new key's handle in `key_mgmt_util` output, and the JSON path of that
/// key in `cloudhsm-cli` output.
const HANDLE_PREFIXES: [(&str, &str); 3] = [
    ("Key Handle: ", ".data.key"),
    ("public key handle: ", ".data.public_key"),
    ("private key handle: ", ".data.private_key"),
];

/// The `# NAME:` settings that set things up before a recording is replayed, such as `# file:`.
/// Each gets a TODO, because the translated script needs the same setup.
const PREPARATIONS: [&str; 3] = ["before", "file", "hex"];

/// A recording's `# NAME:` settings that only affect how the session is replayed.
const REPLAY_SETTINGS: [&str; 4] = ["kmu", "cluster", "exact", "copy"];

/// One command or comment from a transcript.
enum Step {
    Command(Command),
    Shell(String),
    /// A comment for the new script, including its leading `#`.
    Comment(String),
    /// A TODO message, and the commented-out line that it refers to.
    Todo(String, String),
}

struct Command {
    line: String,
    /// The tool, if the prompt or the command shows which one it is.
    tool: Option<LegacyTool>,
    answers: Vec<String>,
    /// The keys that the command created. Each is a pair of its handle in the transcript and its
    /// JSON path in `cloudhsm-cli` output, such as `.data.key`.
    handles: Vec<(String, &'static str)>,
}

/// Translates the commands of a recorded session into `script`. If a later command uses a newly
/// created key, the script saves that key's `key-reference` in a shell variable.
pub fn translate(script: &mut ScriptWriter<'_>, file: &Path, source: &Recording) {
    let is_recording =
        source.kinds().any(|line| matches!(line, LineKind::Comment(name, _) if name == "kmu"));
    script.is_handwritten = !is_recording;
    let text = source.lines().join("\n");
    let (lines, has_todo) = match is_recording {
        true => (markdown::script_lines(&text), false),
        false => markdown::lines(&text),
    };
    script.needs_attention |= has_todo;
    let steps = steps(&lines, is_recording);
    let has_shell_commands = steps.iter().any(|step| matches!(step, Step::Shell(_)));
    script.begin(if has_shell_commands { SHEBANG } else { "#!/bin/sh" }, file);
    let mut last_uses = HashMap::new();
    for (at, step) in steps.iter().enumerate() {
        if let Step::Command(Command { line, .. }) | Step::Shell(line) = step {
            last_uses.extend(line.split(' ').zip(repeat(at)));
        }
    }
    let mut session = Session::new(LegacyTool::Keys, [], false);
    for (at, step) in steps.iter().enumerate() {
        match step {
            Step::Command(Command { line, tool, answers, handles }) => {
                if session.has_exited || tool.is_some_and(|tool| tool != session.tool) {
                    session = Session::new(tool.unwrap_or(session.tool), [], false);
                }
                session.input = answers.iter().map(String::as_str).collect();
                // People often leave the confirmation out when they write a session down.
                if !is_recording && answers.iter().all(String::is_empty) && asks_to_confirm(line) {
                    session.input.push_back("y");
                }
                let command = session.translate(script, line);
                let command = script.or_todo(command, line);
                let is_used = |handle: &str| last_uses.get(handle).is_some_and(|last| *last > at);
                let used: Vec<_> = handles.iter().filter(|(handle, _)| is_used(handle)).collect();
                write_command(script, command, &used);
            }
            Step::Shell(command) => translate_for_shell(script, command),
            Step::Comment(comment) => script.write(comment),
            Step::Todo(todo, comment) => {
                script.add_todo(todo);
                script.write(comment);
            }
        }
    }
}

/// Splits a transcript into steps. If it came from `kmu record` (`is_recording`), the output lines
/// are left out. Otherwise they may be prose or commands, so `text_step` classifies them.
fn steps(lines: &[Line], is_recording: bool) -> Vec<Step> {
    let mut steps = Vec::new();
    // The index of the most recent command.
    let mut latest = None;
    let starts_tool = |line: &Line| line.text.strip_prefix("$ ").and_then(session_tool).is_some();
    let shows_shell = lines.iter().any(starts_tool);
    // Whether a `$` line goes to the system's shell, not to kmu's prompt.
    let mut is_in_shell = shows_shell;
    for Line { text, place } in lines.iter().filter(|line| !line.trimmed().is_empty()) {
        match prompts::classify(text) {
            _ if *place == Place::Outside => steps.push(Step::Comment(text.clone())),
            LineKind::Prompt(line) if line.starts_with('#') => {
                steps.push(Step::Comment(prose::comment(&line)));
            }
            LineKind::Prompt(line) if prompts::answer(&line).is_some() => {
                add_output(&mut steps, latest, &line);
            }
            LineKind::Prompt(line) => {
                is_in_shell = shows_shell && ["exit", "quit"].contains(&line.trim());
                latest = Some(steps.len());
                let tool = prompt::after_key_mgmt_util(text).map(|_| LegacyTool::Keys);
                let tool = tool.or(prompt::after_mgmt_util(text).map(|_| LegacyTool::Users));
                let tool = tool.or_else(|| LegacyTool::of(&line));
                steps.push(Step::Command(Command {
                    line,
                    tool,
                    answers: Vec::new(),
                    handles: Vec::new(),
                }));
            }
            LineKind::Inspect(line) => steps.push(dollar_step(&line, is_in_shell)),
            LineKind::Comment(name, value) if name.is_empty() => {
                steps.push(Step::Comment(prose::comment(&format!("#{value}"))));
            }
            LineKind::Comment(name, _) if REPLAY_SETTINGS.contains(&&*name) => {}
            LineKind::Comment(name, value) => {
                let comment = prose::comment(&format!("{name}: {value}"));
                steps.push(match PREPARATIONS.contains(&&*name) {
                    true => Step::Todo(PREPARATION.to_owned(), comment),
                    false => Step::Comment(comment),
                });
            }
            LineKind::Output(line) => {
                add_output(&mut steps, latest, &line);
                steps.extend((!is_recording).then(|| text_step(&line, is_in_shell)));
            }
        }
    }
    steps
}

/// Adds the handles or the answer in `line` to the most recent command, `steps[latest]`.
fn add_output(steps: &mut [Step], latest: Option<usize>, line: &str) {
    if let Some(Step::Command(command)) = latest.and_then(|at| steps.get_mut(at)) {
        command.handles.extend(reported_handles(line));
        command.answers.extend(prompts::answer(line).map(str::to_owned));
    }
}

/// Converts the text after a `$` prompt into a step. If it can't be run as a shell command, e.g.
/// because it has a placeholder, it is commented out under a TODO.
fn dollar_step(command: &str, is_in_shell: bool) -> Step {
    let program = command.split(' ').next().unwrap_or_default();
    let todo =
        if KMU_ONLY.contains(&program) || !is_in_shell && ["cat", "cmp", "ls"].contains(&program) {
            format!("This line {}", table::DOLLAR_LINE_TODO)
        } else if placeholders::contains_placeholder(command) {
            placeholders::UNRESOLVED.to_owned()
        } else if command_names::is_known(program) || !is_complete(command) {
            prose::UNCLEAR.to_owned()
        } else {
            return Step::Shell(command.to_owned());
        };
    Step::Todo(todo, prose::comment(&format!("$ {command}")))
}

/// Classifies a line without a tool prompt.
fn text_step(line: &str, is_in_shell: bool) -> Step {
    let text = line.trim();
    let item = prompts::after_bullet(text).unwrap_or(text);
    if let Some(command) = item.strip_prefix("$ ") {
        return dollar_step(command.trim(), is_in_shell);
    }
    // The SDK 3 tools' usage messages contain example commands. They are indented, except for the
    // syntax line.
    let is_output = !is_in_shell && line.starts_with([' ', '\t']) || text.starts_with("Syntax:");
    let is_command = prose::is_tool_command(text) && text.contains(' ')
        || !is_output && (prose::may_be_command(text) || prose::quotes_command(text));
    let comment = prose::comment(line.trim_end());
    match is_command && session_tool(text).is_none() {
        true => Step::Todo(prose::UNCLEAR.to_owned(), comment),
        false => Step::Comment(comment),
    }
}

/// Writes a translated command, and saves the references of the `used` keys that it creates.
fn write_command(script: &mut ScriptWriter<'_>, command: NewCommand, used: &[&(String, &str)]) {
    if used.is_empty() || command.kind == CommandKind::Nothing {
        return script.write_command(&command);
    }
    script.write_command(&NewCommand { text: format!("answer=$({})", command.text), ..command });
    for (handle, position) in used {
        let variable = format!("key_{handle}");
        script.write(&format!(
            "{variable}=$(printf '%s\\n' \"$answer\" | jq -r '{position}[\"key-reference\"]')"
        ));
        script.references.insert(handle.clone(), variable);
    }
}

/// Translates a shell command. Skips one that only starts an SDK 3 tool's interactive prompt.
fn translate_for_shell(script: &mut ScriptWriter<'_>, command: &str) {
    if session_tool(command).is_none() {
        let mut own = ScriptWriter::new(script.users);
        let (text, has_todo) = shell_scripts::translate(&mut own, command.as_bytes());
        let text = String::from_utf8_lossy(&text);
        text.lines()
            .filter(|line| line.trim() != TODO_GUARD.trim())
            .for_each(|line| script.write(line));
        script.needs_attention |= has_todo;
    }
}

/// Finds the handles of new keys in a line of `key_mgmt_util` output. Each is paired with the key's
/// JSON path in `cloudhsm-cli` output, such as `.data.key`.
fn reported_handles(line: &str) -> impl Iterator<Item = (String, &'static str)> {
    HANDLE_PREFIXES.iter().filter_map(|(text, position)| {
        let (_, after) = line.split_once(text)?;
        let digits: String = after.chars().take_while(char::is_ascii_digit).collect();
        (!digits.is_empty()).then_some((digits, *position))
    })
}
