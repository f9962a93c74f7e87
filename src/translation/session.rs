//! Reads the input of an SDK 3 tool as the tool does: a command, then the answers to the questions
//! that it declares. Command files, here-documents, runbooks and transcripts all go through here.

use std::collections::VecDeque;

use super::legacy_tool::LegacyTool;
use super::line::{self, LineSyntax};
use super::new_command::NewCommand;
use super::script::ScriptWriter;
use super::table;
use super::word::ShellWord;
use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};
use crate::tools::common::question::Question;
use crate::tools::key_mgmt_util::commands;

/// Whether `line` is a `cloudhsm_mgmt_util` command that asks for confirmation.
pub fn asks_to_confirm(line: &str) -> bool {
    match find(line.split_whitespace().next().unwrap_or_default()) {
        Lookup::Command(command) => command.questions.contains(&Question::Confirmation),
        _ => false,
    }
}

pub struct Session<'a> {
    pub tool: LegacyTool,
    /// The lines that the tool hasn't read yet.
    pub input: VecDeque<&'a str>,
    pub has_exited: bool,
    syntax: LineSyntax,
    is_logged_in: bool,
}

impl<'a> Session<'a> {
    pub fn new(
        tool: LegacyTool,
        input: impl IntoIterator<Item = &'a str>,
        syntax: LineSyntax,
    ) -> Self {
        let input = input.into_iter().collect();
        Self { tool, input, has_exited: false, syntax, is_logged_in: false }
    }

    pub fn next_line(&mut self) -> Option<&'a str> {
        if self.has_exited { None } else { self.input.pop_front() }
    }

    /// Translates the command in `line`, and consumes its answers from the input. The result is
    /// empty if the command needs no translation or was declined.
    pub fn translate(
        &mut self,
        script: &mut ScriptWriter<'_>,
        line: &str,
    ) -> Result<NewCommand, String> {
        let mut words = self.split(line).map_err(|reason| script.with_location(&reason))?;
        let Some((first_word, arguments)) = words.split_first_mut() else {
            return Ok(NewCommand::default());
        };
        if self.tool == LegacyTool::Users {
            expand_abbreviation(first_word);
        }
        let name = first_word.value_or_empty().to_owned();
        self.update_state(&name, arguments)?;

        let questions = self.questions(&name, arguments);
        let is_confirmed =
            self.read_answers(&questions).map_err(|reason| format!("{name}: {reason}"))?;
        if !is_confirmed {
            script.keep_comment(&format!(
                "# {name}: Skipped, because the confirmation was answered with n."
            ));
            return Ok(NewCommand::default());
        }

        // A login becomes variable assignments, whose expansions stay quoted.
        if self.tool == LegacyTool::Keys && name != "loginHSM" {
            restore_unquoted_expansions(&mut words, line);
        }
        table::translate_words(script, self.tool, &words)
    }

    /// Tracks logins and the tool's exit. Fails on a second login.
    fn update_state(&mut self, name: &str, arguments: &[ShellWord]) -> Result<(), &'static str> {
        match name {
            "exit" | "quit" if self.tool == LegacyTool::Keys => self.has_exited = true,
            // Only a bare `quit` ends a `cloudhsm_mgmt_util` session.
            "quit" => self.has_exited = arguments.is_empty(),
            "loginHSM" if self.is_logged_in => {
                return Err("loginHSM: The old tool rejected a second login without logoutHSM.");
            }
            "loginHSM" => self.is_logged_in = true,
            "logoutHSM" => self.is_logged_in = false,
            _ => {}
        }
        Ok(())
    }

    /// The questions that the tool asks when it runs this command.
    fn questions(&self, name: &str, arguments: &[ShellWord]) -> Vec<Question> {
        let asks_for_help = arguments.iter().any(|word| word.is("-h"));
        match self.tool {
            LegacyTool::Keys => match commands::find(name) {
                Some(command) if !asks_for_help => command.questions.to_vec(),
                _ => Vec::new(),
            },
            LegacyTool::Users => match find(name) {
                Lookup::Command(command) => command.questions_for(arguments),
                _ => Vec::new(),
            },
        }
    }

    /// Splits a line into words. An error has no subject, so that the line's location can go first.
    fn split(&self, line: &str) -> Result<Vec<ShellWord>, String> {
        if line.contains('\t') {
            return Err(String::from("contains tabs, which the old tool rejected. Use spaces."));
        }
        if line.starts_with("shell ") {
            return Err(String::from("runs another program. Translate it by hand."));
        }
        line::split(line, self.syntax).map_err(|reason| format!("can't be parsed: {reason}"))
    }

    /// Consumes the answer to a command's yes-or-no question, and returns whether the command runs.
    fn read_answers(&mut self, questions: &[Question]) -> Result<bool, &'static str> {
        let yes_or_no = questions
            .iter()
            .find(|question| matches!(question, Question::Confirmation | Question::Boolean));
        let Some(&question) = yes_or_no else { return Ok(true) };

        // Passwords are part of the input only if the tool has no terminal to read them from.
        let max_passwords =
            questions.iter().filter(|question| matches!(question, Question::Password(_))).count();
        let answer = self.take_answer(question, max_passwords);

        let is_yes = answer.and_then(|text| question.is_yes(text));
        if question == Question::Boolean && is_yes != Some(true) {
            return Err("The old tool prompted for the value, which must be 1.");
        }
        is_yes.ok_or("The old tool asked for confirmation, and ran nothing until it read y or n.")
    }

    /// Consumes the input through the answer to `question`. Consumes nothing if more than
    /// `max_passwords` lines come first, not counting comments and empty lines.
    fn take_answer(&mut self, question: Question, max_passwords: usize) -> Option<&'a str> {
        let position = self.input.iter().position(|line| question.is_answered_by(line))?;
        let skipped = self
            .input
            .range(..position)
            .map(|line| line.trim())
            .filter(|line| !line.is_empty() && !line.starts_with('#'))
            .count();
        if skipped > max_passwords {
            return None;
        }

        self.input.drain(..position);
        self.input.pop_front()
    }
}

/// Replaces an abbreviated `cloudhsm_mgmt_util` command with its full name.
fn expand_abbreviation(name: &mut ShellWord) {
    if let Lookup::Command(command) = find(name.value.as_deref().unwrap_or_default()) {
        *name = ShellWord::literal(command.name);
    }
}

/// Removes the quotes from the expansions that have none in `line`. A value with spaces then splits
/// into several words and is rejected, as it is by `key_mgmt_util`.
fn restore_unquoted_expansions(words: &mut [ShellWord], line: &str) {
    for word in words.iter_mut().filter(|word| word.value.is_none()) {
        let single_quoted = word.written.replace('"', "'");
        if !line.contains(&word.written) && !line.contains(&single_quoted) {
            word.written = word.text().to_owned();
        }
    }
}
