//! Converts the interactive sessions in a runbook to here-documents. A session is a line that
//! starts an SDK 3 tool, followed by the lines to type at the tool's prompt.

use super::invocations::session_tool;
use super::markdown::{Line, Place};
use crate::tools::cloudhsm_mgmt_util::commands::{self, Lookup};
use crate::tools::common::question::Question;
use crate::translation::legacy_tool::LegacyTool;
use crate::translation::placeholders::{Variables, escaped};
use crate::translation::session::asks_to_confirm;
use crate::translation::{command_names, prompts, prose};

const QUESTION: &str = Question::Confirmation.prompt();

pub struct TypedSession<'a> {
    tool: LegacyTool,
    /// The shell command that starts the tool.
    launch: &'a str,
    entries: Vec<Entry<'a>>,
}

/// A runbook line inside an interactive tool session.
#[derive(Clone, Copy)]
enum Entry<'a> {
    Blank,
    /// Explanatory text that isn't typed into the tool.
    Comment(&'a str),
    /// A line to type into the tool, without its prompt. It isn't necessarily a valid command: that
    /// is checked when the here-document is translated.
    Typed(&'a str),
}

/// Finds the interactive session that starts on the first line, if any.
pub fn find(lines: &[Line]) -> Option<TypedSession<'_>> {
    let (first, rest) = lines.split_first()?;
    let (launch, tool) = launched_tool(first)?;
    // The session can't extend past the line that starts the next one.
    let entries = rest.iter().take_while(|line| launched_tool(line).is_none()).map(Entry::parse);

    let first_command = entries.clone().find_map(Entry::name)?;
    if !is_clearly_tool_command(first_command) {
        return None;
    }

    let length = session_length(entries.clone(), tool);
    Some(TypedSession { tool, launch, entries: entries.take(length).collect() })
}

/// Whether `name` can only be an SDK 3 command. Names such as `exit` and `sign` could be shell
/// commands, so this requires an underscore or an uppercase letter, as in `loginHSM`.
fn is_clearly_tool_command(name: &str) -> bool {
    let is_distinctive = name.contains(|c: char| c == '_' || c.is_uppercase());
    is_distinctive && command_names::is_known(name)
}

/// Counts the entries through the tool's exit or, without one, through the last command or answer.
fn session_length<'a>(entries: impl Iterator<Item = Entry<'a>>, tool: LegacyTool) -> usize {
    let mut length = 0;
    let mut in_server_mode = false;
    for (index, entry) in entries.enumerate() {
        let Some(name) = entry.name() else { continue };
        match name {
            // After `server`, the first `exit` only leaves server mode.
            "server" if tool == LegacyTool::Users => in_server_mode = true,
            "exit" | "quit" if in_server_mode => in_server_mode = false,
            "exit" | "quit" => return index + 1,
            _ => {}
        }
        if command_names::is_known(name) || entry.answer().is_some() {
            length = index + 1;
        }
    }
    length
}

/// If `line` starts a tool's prompt, returns the shell command and the tool.
fn launched_tool(line: &Line) -> Option<(&str, LegacyTool)> {
    if !matches!(line.place, Place::Plain | Place::Code) {
        return None;
    }
    let launch = after_shell_prompt(line.trimmed());
    Some((launch, session_tool(launch)?))
}

/// A trimmed line without its bullet and its shell prompt.
pub fn after_shell_prompt(line: &str) -> &str {
    let line = prompts::after_bullet(line).unwrap_or(line);
    ["$ ", "# "].iter().find_map(|prompt| line.strip_prefix(prompt)).map_or(line, str::trim_start)
}

impl TypedSession<'_> {
    /// Returns the number of lines in the session, including the shell command that starts the
    /// tool.
    pub fn length(&self) -> usize {
        1 + self.entries.len()
    }

    /// Formats the session as a shell command with a here-document. Each command that asks for
    /// confirmation is followed directly by its answer.
    pub fn to_heredoc(&self, variables: &mut Variables) -> String {
        let mut lines = Vec::new();
        let mut entries = self.entries.clone();
        for at in 0..entries.len() {
            lines.push(entries[at].to_heredoc_line(variables));
            if self.tool == LegacyTool::Users && entries[at].name().is_some_and(asks_to_confirm) {
                lines.push(take_answer(&mut entries[at + 1..]).to_owned());
            }
        }

        // Choose a delimiter that none of the lines is equal to.
        let mut delimiter = String::from("END");
        while lines.contains(&delimiter) {
            delimiter.push('_');
        }
        format!("{} <<{delimiter}\n{}\n{delimiter}\n", self.launch, lines.join("\n"))
    }
}

impl<'a> Entry<'a> {
    fn parse(line: &'a Line) -> Self {
        let text = line.trimmed();
        let content = prompts::after_prompt(text).map_or(text, str::trim);
        let has_prompt = content != text;

        // Don't mistake a mistyped command, or the tool's confirmation prompt, for prose.
        let belongs_to_tool = has_prompt || prose::has_option(text) || text.contains(QUESTION);
        let is_comment = content.starts_with('#') || (!belongs_to_tool && prose::is_prose(text));

        if content.is_empty() {
            Self::Blank
        } else if is_comment {
            Self::Comment(content)
        } else {
            Self::Typed(content)
        }
    }

    fn to_heredoc_line(self, variables: &mut Variables) -> String {
        match self {
            Self::Blank => String::new(),
            Self::Comment(text) => escaped(&prose::comment(text)),
            Self::Typed(text) if has_no_effect(text) => escaped(&prose::comment(text)),
            // A sentence that quotes a command remains input, but without its password.
            Self::Typed(text) if !self.is_command() && prose::quotes_command(text) => {
                escaped(&prose::masked(text))
            }
            Self::Typed(text) => variables.heredoc_line(text),
        }
    }

    fn is_question(self) -> bool {
        matches!(self, Self::Typed(text) if text.starts_with(QUESTION))
    }

    fn name(self) -> Option<&'a str> {
        if let Self::Typed(text) = self { text.split(' ').next() } else { None }
    }

    fn is_command(self) -> bool {
        let is_abbreviation = |name| matches!(commands::find(name), Lookup::Command(_));
        self.name().is_some_and(|name| command_names::is_known(name) || is_abbreviation(name))
    }

    /// Returns the `y` or `n` if this line is a reply to `cloudhsm_mgmt_util`'s confirmation
    /// prompt. The reply may stand alone or follow the prompt's text.
    fn answer(self) -> Option<&'a str> {
        let Self::Typed(text) = self else { return None };
        prompts::answer(text).filter(|answer| Question::Confirmation.is_answered_by(answer))
    }
}

/// Returns whether a line can be commented out because it does nothing on the HSM. That covers
/// requests for help, and instructions such as "exit the tool".
fn has_no_effect(text: &str) -> bool {
    let words: Vec<_> = text.split(' ').collect();
    matches!(words[..], ["help", ..] | ["exit" | "quit", _, ..]) || words.contains(&"-h")
}

/// Removes and returns the reply to a confirmation prompt, and turns the prompt itself into
/// comments. Defaults to `y`, because runbooks often leave the reply out.
fn take_answer<'a>(entries: &mut [Entry<'a>]) -> &'a str {
    let next_command = entries.iter().position(|entry| entry.is_command()).unwrap_or(entries.len());
    let dialog = &mut entries[..next_command];
    // Look for the reply first, because it may be on the prompt's line.
    let reply = dialog.iter().enumerate().find_map(|(index, entry)| Some((index, entry.answer()?)));
    comment_out_question(dialog);

    let Some((index, answer)) = reply else { return "y" };
    let is_commented_out = matches!(dialog[index], Entry::Comment(_));
    if !is_commented_out {
        dialog[index] = Entry::Blank;
    }
    answer
}

/// Comments out the output copied from `cloudhsm_mgmt_util`, through its confirmation prompt.
fn comment_out_question(entries: &mut [Entry<'_>]) {
    let Some(question) = entries.iter().position(|entry| entry.is_question()) else { return };
    for entry in &mut entries[..=question] {
        let Entry::Typed(text) = *entry else { continue };
        // Keep a prompt with a reply such as "no", so that it gets a TODO later.
        let has_invalid_reply = entry.is_question() && text != QUESTION && entry.answer().is_none();
        if !has_invalid_reply && !prose::may_be_command(text) {
            *entry = Entry::Comment(text);
        }
    }
}
