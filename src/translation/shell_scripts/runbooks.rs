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
    let is_numbered = |rest: &str| rest.starts_with(|it: char| it.is_ascii_digit());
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
            let lines;
            (lines, runbook.has_todo) = markdown::lines(source);
            runbook.is_converted = (0..lines.len()).any(|at| match lines[at].place {
                Place::Code | Place::Outside => true,
                Place::Plain => {
                    is_prompted(&lines[at]) || typed_sessions::find(&lines[at..]).is_some()
                }
                Place::Heredoc => false,
            });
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
            let length = self.add_session(lines).unwrap_or_else(|| {
                self.add_command(&line.text);
                1
            });
            lines = &lines[length..];
        }
    }

    fn add_runbook(&mut self, mut lines: &[Line]) {
        let has_root_prompt = lines.iter().any(|line| {
            let command = line.trimmed().strip_prefix("# ");
            line.place != Place::Outside && command.and_then(session_tool).is_some()
        });
        let mut previous = Previous::Other;
        while !lines.is_empty() {
            let length;
            (length, previous) = match self.add_session(lines) {
                Some(length) => (length, Previous::Other),
                None => self.add_line(lines, previous, has_root_prompt),
            };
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
        let (line, text) = (&lines[0], lines[0].trimmed());
        // Outside a code block, an empty line ends the previous command's output.
        let is_output = previous == Previous::Prompted
            && line.place != Place::Outside
            && (line.place == Place::Code || !text.is_empty());
        let next = if is_output { Previous::Prompted } else { Previous::Other };
        if text.is_empty() || text == "$" {
            self.text.push('\n');
            return (1, next);
        }
        let is_prose = line.place != Place::Code && prose::is_prose(text);
        let is_comment = match text.strip_prefix('#') {
            Some(_) if line.place == Place::Outside => true,
            Some(rest) => !(has_root_prompt && prose::is_shell_command(rest)),
            None if is_prompted(line) => false,
            None => is_prose || is_output && !prose::may_be_command(text),
        };
        if is_comment {
            self.text += &(prose::comment(text) + "\n");
            return (1, next);
        }
        let is_command = is_prompted(line) || !is_output && is_bare_command(text);
        let command = if is_command { shell_command(lines) } else { None };
        let (length, todo) = match command {
            Some((length, command)) if placeholders::contains_placeholder(&command) => {
                (length, placeholders::UNRESOLVED)
            }
            Some((length, command)) => {
                self.add_command(&command);
                return (length, if is_prompted(line) { Previous::Prompted } else { next });
            }
            None => (1, prose::UNCLEAR),
        };
        if previous != Previous::Marked(todo) {
            self.text += &comment_lines(&format!("TODO: {todo}"), "");
        }
        self.text.extend(lines[..length].iter().map(|it| prose::comment(it.trimmed()) + "\n"));
        self.has_todo = true;
        (length, Previous::Marked(todo))
    }

    fn add_command(&mut self, command: &str) {
        self.variables.add_shell_command(command);
        self.text += command;
        self.text.push('\n');
    }
}

fn is_prompted(line: &Line) -> bool {
    let text = line.trimmed();
    let item = prompts::after_bullet(text).unwrap_or(text);
    item.starts_with("$ ")
}

fn is_bare_command(text: &str) -> bool {
    let program = text.split(' ').next().unwrap_or_default();
    prose::is_shell_command(text) || names_tool(program) && !text.starts_with('#')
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
    let mut rest = lines[1..].iter().take(MAX_COMMAND_LINES).take_while(|line| {
        let is_break = line.trimmed().is_empty() || is_prompted(line);
        line.place != Place::Outside && (has_heredoc || !is_break)
    });
    let (mut length, mut command) = (1, first.to_owned());
    while !is_complete(&command) && !placeholders::contains_placeholder(&command) {
        let text = rest.next()?.text.as_str();
        // Strip the shell's continuation prompt.
        let continued =
            text.strip_prefix("> ").or(text.strip_prefix('>').filter(|it| it.is_empty()));
        command = format!("{command}\n{}", continued.filter(|_| has_prompt).unwrap_or(text));
        length += 1;
    }
    Some((length, command))
}
