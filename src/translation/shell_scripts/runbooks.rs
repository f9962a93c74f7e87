//! Converts a runbook to a shell script. In a runbook, one line starts an SDK 3 tool, and the next
//! lines show what to type at its prompt; they become a here-document. Every other line becomes a
//! shell command or a comment, with a TODO if it isn't clear which it is.

use super::invocations::{names_tool, session_tool};
use super::markdown::{self, Line, Place};
use super::typed_sessions::{self, after_shell_prompt};
use crate::translation::placeholders::{self, Variables};
use crate::translation::script::comment_lines;
use crate::translation::syntax::is_complete;
use crate::translation::{command_names, prompts, prose};

/// The maximum number of continuation lines in one shell command.
const MAX_COMMAND_LINES: usize = 200;

/// The first line of a translated runbook. People type its commands into Bash, so they may use
/// extensions such as `source`.
pub const SHEBANG: &str = "#!/usr/bin/env bash";

/// `$` commands that exist at kmu's prompt but not in the shell.
pub const KMU_ONLY: [&str; 2] = ["hex", "keys"];

/// Returns whether `text` contains runbook instructions: a line that starts an SDK 3 tool
/// interactively. Text that also shows the tool's output doesn't count.
pub fn is_runbook(text: &str) -> bool {
    let mut lines = text.lines().map(|line| after_shell_prompt(line.trim()));
    lines.any(|line| session_tool(line).is_some()) && !has_tool_output(text)
}

/// Whether `text` has the status lines that the SDK 3 tools print after most commands.
fn has_tool_output(text: &str) -> bool {
    let is_numbered = |rest: &str| rest.starts_with(|c: char| c.is_ascii_digit());
    text.contains("HSM Return:") || text.split(" on server ").skip(1).any(is_numbered)
}

/// The result of converting a runbook to a shell script.
#[derive(Default)]
pub struct Runbook {
    pub text: String,
    pub variables: Variables,
    /// Whether the input was converted from a runbook, or from a script with an interactive tool
    /// session. If false, `text` is a copy of the input.
    pub is_converted: bool,
    pub has_todo: bool,
}

/// One or more lines of a runbook that are converted together.
struct Passage {
    kind: PassageKind,
    line_count: usize,
}

enum PassageKind {
    Blank,
    Comment,
    /// A shell command, without its prompts.
    Command(String),
    /// Lines to comment out under this TODO.
    Todo(&'static str),
}

/// What the lines so far mean for the next one.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Context {
    /// It follows a command with a `$` prompt, or that command's output, so it may be output too.
    AfterPrompt,
    /// It follows a line that was commented out under this TODO.
    UnderTodo(&'static str),
    Neutral,
}

impl Runbook {
    /// Converts `source` to a shell script. Text that needs no conversion is copied unchanged.
    pub fn read(source: &str) -> Self {
        let mut runbook = Self::default();
        if names_tool(source) {
            if source.starts_with("#!") {
                runbook.add_script(&markdown::script_lines(source));
            } else {
                runbook.add_document(&markdown::read(source));
            }
        }

        if !runbook.is_converted {
            source.clone_into(&mut runbook.text);
        }
        runbook
    }

    /// Converts a file without a shebang, unless a shell can already run it.
    fn add_document(&mut self, document: &markdown::Document) {
        self.has_todo = document.has_todo;
        if needs_conversion(&document.lines) {
            self.is_converted = true;
            self.text = format!("{SHEBANG}\n");
            self.add_runbook(&document.lines);
        }
    }

    /// Appends the lines of a shell script to `self.text`. Interactive tool sessions become
    /// here-documents, and other lines are copied unchanged.
    fn add_script(&mut self, mut lines: &[Line]) {
        while let Some(line) = lines.first() {
            if let Some(length) = self.add_session(lines) {
                lines = &lines[length..];
            } else {
                self.add_command(&line.text);
                lines = &lines[1..];
            }
        }
    }

    /// Appends the lines of a runbook as here-documents, shell commands and comments.
    fn add_runbook(&mut self, mut lines: &[Line]) {
        let has_root_prompt = lines.iter().any(starts_tool_as_root);
        let mut context = Context::Neutral;
        while let Some(line) = lines.first() {
            if let Some(line_count) = self.add_session(lines) {
                context = Context::Neutral;
                lines = &lines[line_count..];
                continue;
            }

            let is_output = context == Context::AfterPrompt && can_continue_output(line);
            let Passage { kind, line_count } = first_passage(lines, is_output, has_root_prompt);
            self.add_passage(&kind, &lines[..line_count], context);
            context = context_after(&kind, line, is_output);
            lines = &lines[line_count..];
        }
    }

    /// If an interactive tool session begins at `lines[0]`, appends it to `self.text` as a
    /// here-document. Returns the number of lines consumed.
    fn add_session(&mut self, lines: &[Line]) -> Option<usize> {
        let session = typed_sessions::find(lines)?;
        self.text += &session.to_heredoc(&mut self.variables);
        self.is_converted = true;
        Some(session.length())
    }

    /// Appends the passage that consists of `lines`.
    fn add_passage(&mut self, kind: &PassageKind, lines: &[Line], context: Context) {
        match kind {
            PassageKind::Blank => self.text.push('\n'),
            PassageKind::Comment => self.comment_out(lines),
            PassageKind::Command(command) => self.add_command(command),
            PassageKind::Todo(todo) => {
                // Consecutive passages with the same problem share one TODO.
                if context != Context::UnderTodo(todo) {
                    self.text += &comment_lines(&format!("TODO: {todo}"), "");
                }
                self.comment_out(lines);
                self.has_todo = true;
            }
        }
    }

    /// Appends `lines` as comments.
    fn comment_out(&mut self, lines: &[Line]) {
        self.text.extend(lines.iter().map(|line| prose::comment(line.trimmed()) + "\n"));
    }

    fn add_command(&mut self, command: &str) {
        self.variables.add_shell_command(command);
        self.text += command;
        self.text.push('\n');
    }
}

/// Whether the lines have markup, shell prompts or interactive sessions, which a shell can't run.
fn needs_conversion(lines: &[Line]) -> bool {
    lines.iter().enumerate().any(|(index, line)| match line.place {
        Place::Code | Place::Outside => true,
        Place::Plain => is_prompted(line) || typed_sessions::find(&lines[index..]).is_some(),
        Place::Heredoc => false,
    })
}

/// Matches a line such as `# key_mgmt_util`, which shows that `#` is root's prompt in a runbook.
fn starts_tool_as_root(line: &Line) -> bool {
    let command = line.trimmed().strip_prefix("# ");
    line.place != Place::Outside && command.and_then(session_tool).is_some()
}

/// Classifies the passage at the start of `lines`. `is_output` is true if it is where the output
/// of a command would be.
fn first_passage(lines: &[Line], is_output: bool, has_root_prompt: bool) -> Passage {
    let first_line = &lines[0];
    let text = first_line.trimmed();
    if text.is_empty() || text == "$" {
        return Passage { kind: PassageKind::Blank, line_count: 1 };
    }
    if is_comment(first_line, is_output, has_root_prompt) {
        return Passage { kind: PassageKind::Comment, line_count: 1 };
    }

    let looks_like_command = is_prompted(first_line) || (!is_output && is_bare_command(text));
    if looks_like_command && let Some(passage) = shell_command(lines) {
        return passage;
    }
    Passage { kind: PassageKind::Todo(prose::UNCLEAR), line_count: 1 }
}

fn context_after(passage: &PassageKind, first_line: &Line, is_output: bool) -> Context {
    match passage {
        PassageKind::Todo(todo) => Context::UnderTodo(todo),
        PassageKind::Command(_) if is_prompted(first_line) => Context::AfterPrompt,
        _ if is_output => Context::AfterPrompt,
        _ => Context::Neutral,
    }
}

fn can_continue_output(line: &Line) -> bool {
    match line.place {
        Place::Code => true,
        Place::Outside => false,
        // Outside a code block, an empty line ends the previous command's output.
        Place::Plain | Place::Heredoc => !line.trimmed().is_empty(),
    }
}

/// Whether a line can become a comment without a TODO: it is one already, or is prose or output.
fn is_comment(line: &Line, is_output: bool, has_root_prompt: bool) -> bool {
    let text = line.trimmed();
    if let Some(rest) = text.strip_prefix('#') {
        // If the runbook uses `#` as root's prompt, `# ls` is a command.
        let is_root_command =
            has_root_prompt && line.place != Place::Outside && prose::is_shell_command(rest);
        return !is_root_command;
    }
    if is_prompted(line) {
        return false;
    }

    let is_prose = line.place != Place::Code && prose::is_prose(text);
    is_prose || (is_output && !prose::may_be_command(text))
}

fn is_prompted(line: &Line) -> bool {
    let text = line.trimmed();
    let item = prompts::after_bullet(text).unwrap_or(text);
    item.starts_with("$ ")
}

fn is_bare_command(text: &str) -> bool {
    let program = text.split(' ').next().unwrap_or_default();
    prose::is_shell_command(text) || (names_tool(program) && !text.starts_with('#'))
}

/// Reads the shell command at the start of `lines`, with its continuation lines. Returns `None` if
/// it is meant for an SDK 3 tool or for kmu's prompt, or if it is never completed.
fn shell_command(lines: &[Line]) -> Option<Passage> {
    let first_line = lines.first()?;
    let has_prompt = is_prompted(first_line);
    let start =
        if has_prompt { after_shell_prompt(first_line.trimmed()) } else { &first_line.text };
    let program = start.split_whitespace().next().unwrap_or_default();
    if command_names::is_known(program) || KMU_ONLY.contains(&program) {
        return None;
    }

    complete_command(start, lines, has_prompt)
}

/// Adds continuation lines to `start`, the command on the first of `lines`, until it is complete.
fn complete_command(start: &str, lines: &[Line], has_prompt: bool) -> Option<Passage> {
    let mut command = start.to_owned();
    let mut line_count = 1;
    loop {
        if placeholders::contains_placeholder(&command) {
            return Some(Passage { kind: PassageKind::Todo(placeholders::UNRESOLVED), line_count });
        }
        if is_complete(&command) {
            return Some(Passage { kind: PassageKind::Command(command), line_count });
        }

        let line = lines.get(line_count)?;
        if !can_continue_command(start, line) || line_count > MAX_COMMAND_LINES {
            return None;
        }
        command.push('\n');
        command += if has_prompt { after_continuation_prompt(&line.text) } else { &line.text };
        line_count += 1;
    }
}

/// Whether `line` can be part of the command whose first line is `start`.
fn can_continue_command(start: &str, line: &Line) -> bool {
    let has_heredoc = start.contains("<<");
    let is_break = line.trimmed().is_empty() || is_prompted(line);
    line.place != Place::Outside && (has_heredoc || !is_break)
}

fn after_continuation_prompt(line: &str) -> &str {
    if line == ">" { "" } else { line.strip_prefix("> ").unwrap_or(line) }
}
