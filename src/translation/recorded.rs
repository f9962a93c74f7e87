//! Translates a transcript of an SDK 3 session into a `cloudhsm-cli` script. The output in the
//! transcript shows which command created each key handle.

use std::collections::HashMap;
use std::path::Path;

use super::legacy_tool::LegacyTool;
use super::line::LineSyntax;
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
    new_keys: Vec<NewKey>,
}

/// A key that a command created.
struct NewKey {
    /// The key's handle in the transcript.
    handle: String,
    /// The key's JSON path in `cloudhsm-cli` output, such as `.data.key`.
    path: &'static str,
}

impl Command {
    /// `line` is what was typed, and `prompted_line` is the same with its prompt.
    fn new(line: String, prompted_line: &str) -> Self {
        let tool = if prompt::after_key_mgmt_util(prompted_line).is_some() {
            Some(LegacyTool::Keys)
        } else if prompt::after_mgmt_util(prompted_line).is_some() {
            Some(LegacyTool::Users)
        } else {
            LegacyTool::of(&line)
        };
        Self { line, tool, answers: Vec::new(), new_keys: Vec::new() }
    }

    /// Translates the command. Starts a new `session` if that has ended or is the other tool's.
    fn translate<'a>(
        &'a self,
        script: &mut ScriptWriter<'_>,
        session: &mut Session<'a>,
    ) -> NewCommand {
        let tool = self.tool.unwrap_or(session.tool);
        if session.has_exited || tool != session.tool {
            *session = Session::new(tool, [], LineSyntax::Literal);
        }

        session.input = self.answers.iter().map(String::as_str).collect();
        // People often leave the confirmation out when they write a session down.
        let lacks_answer = self.answers.iter().all(String::is_empty);
        if script.is_handwritten && lacks_answer && asks_to_confirm(&self.line) {
            session.input.push_back("y");
        }

        let translation = session.translate(script, &self.line);
        script.or_todo(translation, &self.line)
    }
}

/// Translates the commands of a recorded session into `script`. If a later command uses a newly
/// created key, the script saves that key's `key-reference` in a shell variable.
pub fn translate(script: &mut ScriptWriter<'_>, file: &Path, source: &Recording) {
    // `kmu record` writes a `# kmu:` line.
    let is_recording =
        source.kinds().any(|line| matches!(line, LineKind::Comment(name, _) if name == "kmu"));
    script.is_handwritten = !is_recording;
    let text = source.lines().join("\n");
    let lines = if is_recording {
        markdown::script_lines(&text)
    } else {
        let markdown::Document { lines, has_todo } = markdown::read(&text);
        script.needs_attention |= has_todo;
        lines
    };

    let steps = split_into_steps(&lines, is_recording);
    let has_shell_commands = steps.iter().any(|step| matches!(step, Step::Shell(_)));
    script.begin(if has_shell_commands { SHEBANG } else { "#!/bin/sh" }, file);
    write_steps(script, &steps);
}

/// Translates each step, and writes it to `script`.
fn write_steps(script: &mut ScriptWriter<'_>, steps: &[Step]) {
    let last_uses = last_uses(steps);
    let mut session = Session::new(LegacyTool::Keys, [], LineSyntax::Literal);
    for (index, step) in steps.iter().enumerate() {
        match step {
            Step::Command(command) => {
                let translation = command.translate(script, &mut session);
                let is_used_later =
                    |handle: &str| last_uses.get(handle).is_some_and(|last_use| *last_use > index);
                let keys_used_later: Vec<_> =
                    command.new_keys.iter().filter(|key| is_used_later(&key.handle)).collect();
                write_command(script, translation, &keys_used_later);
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

/// Maps each word of a command, such as a handle, to the index of the last step that has it.
fn last_uses(steps: &[Step]) -> HashMap<&str, usize> {
    let mut last_uses = HashMap::new();
    for (index, step) in steps.iter().enumerate() {
        if let Step::Command(Command { line, .. }) | Step::Shell(line) = step {
            for word in line.split(' ') {
                last_uses.insert(word, index);
            }
        }
    }
    last_uses
}

/// Splits a transcript into steps. If it came from `kmu record` (`is_recording`), the output lines
/// are left out. Otherwise they may be prose or commands, so `text_step` classifies them.
fn split_into_steps(lines: &[Line], is_recording: bool) -> Vec<Step> {
    let mut steps = Vec::new();
    let mut last_command = None;
    // If the transcript shows a tool being started, a `$` line outside the tool's sessions goes to
    // the system's shell. Any other goes to kmu's prompt.
    let shows_tool_start = lines.iter().any(starts_tool_from_shell);
    let mut is_in_shell = shows_tool_start;

    for Line { text, place } in lines.iter().filter(|line| !line.trimmed().is_empty()) {
        // Text outside the code blocks has already been turned into comments.
        if *place == Place::Outside {
            steps.push(Step::Comment(text.clone()));
            continue;
        }
        match prompts::classify(text) {
            LineKind::Prompt(line) if line.starts_with('#') => {
                steps.push(Step::Comment(prose::comment(&line)));
            }
            LineKind::Prompt(line) if prompts::answer(&line).is_some() => {
                add_output(&mut steps, last_command, &line);
            }
            LineKind::Prompt(line) => {
                is_in_shell = shows_tool_start && ["exit", "quit"].contains(&line.trim());
                last_command = Some(steps.len());
                steps.push(Step::Command(Command::new(line, text)));
            }
            LineKind::Inspect(line) => steps.push(dollar_step(&line, is_in_shell)),
            LineKind::Comment(name, _) if REPLAY_SETTINGS.contains(&name.as_str()) => {}
            LineKind::Comment(name, value) => steps.push(comment_step(&name, &value)),
            LineKind::Output(line) => {
                add_output(&mut steps, last_command, &line);
                if !is_recording {
                    steps.push(text_step(&line, is_in_shell));
                }
            }
        }
    }
    steps
}

fn starts_tool_from_shell(line: &Line) -> bool {
    line.text.strip_prefix("$ ").and_then(session_tool).is_some()
}

/// Converts a `# NAME: VALUE` line, or an ordinary comment if `name` is empty.
fn comment_step(name: &str, value: &str) -> Step {
    if name.is_empty() {
        return Step::Comment(prose::comment(&format!("#{value}")));
    }
    let comment = prose::comment(&format!("{name}: {value}"));
    if PREPARATIONS.contains(&name) {
        Step::Todo(PREPARATION.to_owned(), comment)
    } else {
        Step::Comment(comment)
    }
}

/// Adds the handles or the answer in `line` to the most recent command, `steps[latest]`.
fn add_output(steps: &mut [Step], latest: Option<usize>, line: &str) {
    if let Some(Step::Command(command)) = latest.and_then(|at| steps.get_mut(at)) {
        command.new_keys.extend(reported_keys(line));
        if let Some(answer) = prompts::answer(line) {
            command.answers.push(answer.to_owned());
        }
    }
}

/// Converts the text after a `$` prompt into a step. If it can't be run as a shell command, e.g.
/// because it has a placeholder, it is commented out under a TODO.
fn dollar_step(command: &str, is_in_shell: bool) -> Step {
    let program = command.split(' ').next().unwrap_or_default();
    // Inside a session, these are kmu's own versions of the programs.
    let is_built_in = !is_in_shell && ["cat", "cmp", "ls"].contains(&program);
    let todo = if KMU_ONLY.contains(&program) || is_built_in {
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

    let comment = prose::comment(line.trim_end());
    if may_need_to_run(line, is_in_shell) {
        Step::Todo(prose::UNCLEAR.to_owned(), comment)
    } else {
        Step::Comment(comment)
    }
}

/// Whether a line without any prompt may be a command that the translated script needs.
fn may_need_to_run(line: &str, is_in_shell: bool) -> bool {
    let text = line.trim();
    let only_starts_tool = session_tool(text).is_some();
    if only_starts_tool {
        return false;
    }
    let has_arguments = text.contains(' ');
    if prose::is_tool_command(text) && has_arguments {
        return true;
    }

    // The SDK 3 tools' usage messages contain example commands. They are indented, except for the
    // syntax line.
    let is_indented_output = !is_in_shell && line.starts_with([' ', '\t']);
    if is_indented_output || text.starts_with("Syntax:") {
        return false;
    }
    prose::may_be_command(text) || prose::quotes_command(text)
}

/// Writes a translated command, and saves the references of the `used` keys that it creates.
fn write_command(script: &mut ScriptWriter<'_>, command: NewCommand, used: &[&NewKey]) {
    if used.is_empty() || command.kind == CommandKind::Nothing {
        return script.write_command(&command);
    }

    script.write_command(&NewCommand { text: format!("answer=$({})", command.text), ..command });
    for NewKey { handle, path } in used {
        let variable = format!("key_{handle}");
        script.write(&format!(
            "{variable}=$(printf '%s\\n' \"$answer\" | jq -r '{path}[\"key-reference\"]')"
        ));
        script.references.insert(handle.clone(), variable);
    }
}

/// Translates a shell command. Skips one that only starts an SDK 3 tool's interactive prompt.
fn translate_for_shell(script: &mut ScriptWriter<'_>, command: &str) {
    if session_tool(command).is_some() {
        return;
    }

    // Translate the command as a script of its own, and copy that without the line that stops an
    // unfinished script.
    let mut separate_script = ScriptWriter::new(script.users);
    let text = shell_scripts::translate(&mut separate_script, command.as_bytes());
    for line in String::from_utf8_lossy(&text).lines() {
        if line.trim() != TODO_GUARD.trim() {
            script.write(line);
        }
    }
    script.needs_attention |= separate_script.needs_attention;
}

/// Finds the new keys in a line of `key_mgmt_util` output.
fn reported_keys(line: &str) -> Vec<NewKey> {
    let mut keys = Vec::new();
    for (prefix, path) in HANDLE_PREFIXES {
        let Some((_, after)) = line.split_once(prefix) else { continue };
        let handle: String = after.chars().take_while(char::is_ascii_digit).collect();
        if !handle.is_empty() {
            keys.push(NewKey { handle, path });
        }
    }
    keys
}
