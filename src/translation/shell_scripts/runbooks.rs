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

/// The classification of the previous runbook line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Previous {
    /// A command after a `$` prompt, or a line of its output. The current line may therefore be
    /// output too.
    Prompted,
    /// A line that was commented out with this TODO. Consecutive lines with the same problem share
    /// one TODO.
    Marked(&'static str),
    Other,
}

impl Runbook {
    pub fn read(source: &str) -> Self {
        let mut runbook = Self::default();
        if names_tool(source) && source.starts_with("#!") {
            runbook.add_script(&markdown::script_lines(source));
        } else if names_tool(source) {
            let (lines, has_todo) = markdown::lines(source);
            runbook.has_todo = has_todo;
            runbook.is_converted = needs_conversion(&lines);
            if runbook.is_converted {
                runbook.text = format!("{SHEBANG}\n");
                runbook.add_runbook(&lines);
            }
        }

        if !runbook.is_converted {
            source.clone_into(&mut runbook.text);
        }
        runbook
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

    fn add_runbook(&mut self, mut lines: &[Line]) {
        // If a line such as `# key_mgmt_util` starts a tool, `#` is root's prompt in this runbook.
        let has_root_prompt = lines.iter().any(|line| {
            let command = line.trimmed().strip_prefix("# ");
            line.place != Place::Outside && command.and_then(session_tool).is_some()
        });

        let mut previous = Previous::Other;
        while !lines.is_empty() {
            let (length, classification) = match self.add_session(lines) {
                Some(length) => (length, Previous::Other),
                None => self.add_line(lines, previous, has_root_prompt),
            };
            previous = classification;
            lines = &lines[length..];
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

    /// Appends `lines[0]` to `self.text` as a shell command or a comment, along with any
    /// continuation lines. Returns the number of lines consumed and their classification, which the
    /// next call takes as `previous`.
    fn add_line(
        &mut self,
        lines: &[Line],
        previous: Previous,
        has_root_prompt: bool,
    ) -> (usize, Previous) {
        let line = &lines[0];
        let text = line.trimmed();
        let is_output = previous == Previous::Prompted && can_continue_output(line);
        let next = if is_output { Previous::Prompted } else { Previous::Other };
        if text.is_empty() || text == "$" {
            self.text.push('\n');
            return (1, next);
        }
        if is_comment(line, is_output, has_root_prompt) {
            self.text += &(prose::comment(text) + "\n");
            return (1, next);
        }

        let is_command = is_prompted(line) || (!is_output && is_bare_command(text));
        let command = if is_command { shell_command(lines) } else { None };
        let Some((length, command)) = command else {
            return self.comment_out(&lines[..1], prose::UNCLEAR, previous);
        };
        if placeholders::contains_placeholder(&command) {
            return self.comment_out(&lines[..length], placeholders::UNRESOLVED, previous);
        }

        self.add_command(&command);
        (length, if is_prompted(line) { Previous::Prompted } else { next })
    }

    /// Appends `lines` as comments under a TODO. Returns the same as [`Runbook::add_line`].
    fn comment_out(
        &mut self,
        lines: &[Line],
        todo: &'static str,
        previous: Previous,
    ) -> (usize, Previous) {
        if previous != Previous::Marked(todo) {
            self.text += &comment_lines(&format!("TODO: {todo}"), "");
        }
        self.text.extend(lines.iter().map(|line| prose::comment(line.trimmed()) + "\n"));
        self.has_todo = true;
        (lines.len(), Previous::Marked(todo))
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

/// Reads the shell command that starts at `lines[0]` and may continue on later lines. Returns the
/// number of lines consumed, and the command without its shell prompts.
fn shell_command(lines: &[Line]) -> Option<(usize, String)> {
    let has_prompt = is_prompted(&lines[0]);
    let first = if has_prompt { after_shell_prompt(lines[0].trimmed()) } else { &lines[0].text };
    let program = first.split_whitespace().next().unwrap_or_default();
    if command_names::is_known(program) || KMU_ONLY.contains(&program) {
        return None;
    }

    let has_heredoc = first.contains("<<");
    let mut command = first.to_owned();
    let mut length = 1;
    while !is_complete(&command) && !placeholders::contains_placeholder(&command) {
        let line = lines.get(length)?;
        let is_break = !has_heredoc && (line.trimmed().is_empty() || is_prompted(line));
        if is_break || line.place == Place::Outside || length > MAX_COMMAND_LINES {
            return None;
        }
        command.push('\n');
        command += if has_prompt { after_continuation_prompt(&line.text) } else { &line.text };
        length += 1;
    }
    Some((length, command))
}

fn after_continuation_prompt(line: &str) -> &str {
    if line == ">" { "" } else { line.strip_prefix("> ").unwrap_or(line) }
}
