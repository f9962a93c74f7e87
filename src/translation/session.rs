//! Reads the input of an SDK 3 tool as the tool does: a command, then the answers to the questions
//! that it declares. Command files, here-documents, runbooks and transcripts all go through here.

use std::collections::VecDeque;

use super::legacy_tool::LegacyTool;
use super::new_command::NewCommand;
use super::script::ScriptWriter;
use super::word::ShellWord;
use super::{line, table};
use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};
use crate::tools::key_mgmt_util::commands;
use crate::tools::question::Question;

/// Whether `line` is a `cloudhsm_mgmt_util` command that asks for confirmation.
pub fn asks_to_confirm(line: &str) -> bool {
    let command = find(line.split_whitespace().next().unwrap_or_default());
    matches!(command, Lookup::Command(it) if it.questions.contains(&Question::Confirmation))
}

pub struct Session<'a> {
    pub tool: LegacyTool,
    /// The lines that the tool hasn't read yet.
    pub input: VecDeque<&'a str>,
    pub has_exited: bool,
    /// Whether the shell expands the lines first, as in a here-document.
    in_shell: bool,
    is_logged_in: bool,
}

impl<'a> Session<'a> {
    pub fn new(tool: LegacyTool, input: impl IntoIterator<Item = &'a str>, in_shell: bool) -> Self {
        let input = input.into_iter().collect();
        Self { tool, input, has_exited: false, in_shell, is_logged_in: false }
    }

    pub fn next_line(&mut self) -> Option<&'a str> {
        if self.has_exited { None } else { self.input.pop_front() }
    }

    /// Translates the command in `line`, and consumes its answers from the input. The result is empty
    /// if the command needs no translation or was declined.
    pub fn translate(
        &mut self,
        script: &mut ScriptWriter<'_>,
        line: &str,
    ) -> Result<NewCommand, String> {
        let mut words = self.split(line).map_err(|reason| script.with_location(&reason))?;
        let Some(first) = words.first() else { return Ok(NewCommand::default()) };
        let mut name = first.value.clone().unwrap_or_default();
        let mut questions = Vec::new();
        match (self.tool, commands::find(&name), find(&name)) {
            (LegacyTool::Keys, Some(command), _) if !words.iter().any(|word| word.is("-h")) => {
                questions.extend(command.questions);
            }
            (LegacyTool::Users, _, Lookup::Command(command)) => {
                questions = command.questions_for(&words[1..]);
                command.name.clone_into(&mut name);
                words[0] = ShellWord::literal(&name);
            }
            _ => {}
        }
        match (self.tool, name.as_str()) {
            (LegacyTool::Keys, "exit" | "quit") => self.has_exited = true,
            (LegacyTool::Users, "quit") => self.has_exited = words.len() == 1,
            (_, "loginHSM") if std::mem::replace(&mut self.is_logged_in, true) => {
                return Err(
                    "loginHSM: The old tool rejected a second login without logoutHSM.".into()
                );
            }
            (_, "logoutHSM") => self.is_logged_in = false,
            _ => {}
        }
        if !self.read_answers(&questions).map_err(|reason| format!("{name}: {reason}"))? {
            script.keep_comment(&format!(
                "# {name}: Skipped, because the confirmation was answered with n."
            ));
            return Ok(NewCommand::default());
        }
        if self.tool == LegacyTool::Keys && name != "loginHSM" {
            // Keep an unquoted variable unquoted. A value with spaces then splits into several
            // words and is rejected, as it is by `key_mgmt_util`.
            for word in words.iter_mut().filter(|word| word.value.is_none()) {
                let is_quoted =
                    [r#"""#, "'"].iter().any(|it| line.contains(&word.written.replace('"', it)));
                word.written = word.written.trim_matches(|it| !is_quoted && it == '"').to_owned();
            }
        }
        table::translate_words(script, self.tool, &words)
    }

    /// Splits a line into words. An error has no subject, so that the line's location can go first.
    fn split(&self, line: &str) -> Result<Vec<ShellWord>, String> {
        if line.contains('\t') {
            return Err(String::from("contains tabs, which the old tool rejected. Use spaces."));
        }
        if line.starts_with("shell ") {
            return Err(String::from("runs another program. Translate it by hand."));
        }
        line::split(line, self.in_shell).map_err(|reason| format!("can't be parsed: {reason}"))
    }

    /// Consumes the answer to a command's yes-or-no question, and returns whether the command runs.
    fn read_answers(&mut self, questions: &[Question]) -> Result<bool, &'static str> {
        let is_yes_or_no =
            |it: &&Question| matches!(it, Question::Confirmation | Question::Boolean);
        let Some(&question) = questions.iter().find(is_yes_or_no) else { return Ok(true) };
        // Passwords are part of the input only if the tool has no terminal to read them from.
        let passwords = questions.iter().filter(|it| matches!(it, Question::Password(_))).count();
        let end = self.input.iter().position(|line| question.is_answered_by(line));
        let is_text = |line: &&&str| !line.trim().is_empty() && !line.trim().starts_with('#');
        let end = end.filter(|end| self.input.range(..*end).filter(is_text).count() <= passwords);
        let answer = end.and_then(|end| self.input.drain(..=end).next_back());
        match (question, answer.and_then(|answer| question.is_yes(answer))) {
            (Question::Confirmation, Some(is_confirmed)) => Ok(is_confirmed),
            (Question::Confirmation, None) => {
                Err("The old tool asked for confirmation, and ran nothing until it read y or n.")
            }
            (_, Some(true)) => Ok(true),
            _ => Err("The old tool prompted for the value, which must be 1."),
        }
    }
}
