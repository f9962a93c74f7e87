//! The types that declare a command: its arguments, its questions, its modes and its handler.

use std::ops::RangeInclusive;

use super::context::Context;
use super::parameter::{Form, HIDDEN, Parameter, ValueKind};
use crate::shell::input::words::Word;
use crate::shell::tool::LineOutcome;
use crate::tools::common::question::Question;
use kmu_hsm::fault::Operation;

/// The modes in which a command can be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandMode {
    /// Available in both global mode and server mode.
    Both,
    /// Available only in global mode, where commands are sent to all servers.
    Global,
    /// Available only in server mode, after the `server` command has selected one server.
    Server,
}

/// Runs a command, given one value for each of its parameters, without their flags. Only optional
/// values at the end can be missing.
pub type Handler = fn(&mut Context<'_>, &[Word]) -> LineOutcome;

pub struct Command {
    pub name: &'static str,
    pub parameters: &'static [Parameter],
    /// The questions that the command may ask, in order. See [`Command::questions_for`].
    pub questions: &'static [Question],
    pub mode: CommandMode,
    /// Whether the command works without the cluster owner's certificate.
    pub needs_no_certificate: bool,
    /// The request type, for fault matching.
    pub operation: Operation,
    pub run: Handler,
}

/// How a command reads one of the words after its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Value(&'static Parameter),
    /// The word in the position of this parameter's flag. If it isn't that flag, the words after it
    /// are extra.
    Flag(&'static Parameter),
    Extra,
}

impl Command {
    /// Declares a read-only command that asks no questions and works in global and server mode.
    pub const fn new(name: &'static str, parameters: &'static [Parameter], run: Handler) -> Self {
        Self {
            name,
            parameters,
            questions: &[],
            mode: CommandMode::Both,
            needs_no_certificate: false,
            operation: Operation::Read,
            run,
        }
    }

    /// Returns the usage line: the command name followed by its argument syntax.
    pub fn usage(&self) -> String {
        let mut words = vec![self.name.to_owned()];
        words.extend(self.parameters.iter().map(Parameter::syntax));
        words.join(" ")
    }

    /// The allowed number of words after the name.
    pub fn word_counts(&self) -> RangeInclusive<usize> {
        let mut minimum = 0;
        let mut maximum = 0;
        for parameter in self.parameters {
            let words = match parameter.form {
                Form::Required => 1..=1,
                Form::Optional => 0..=1,
                Form::AfterKeyword(_) => 2..=2,
                Form::AfterOptionalFlag(_) => 1..=2,
                Form::Flagged(_) => 0..=2,
            };
            minimum += words.start();
            maximum += words.end();
        }
        minimum..=maximum
    }

    pub fn takes_password(&self) -> bool {
        self.parameters.iter().any(|parameter| parameter.kind == ValueKind::Password)
    }

    /// Returns the role of each of `words`, which follow the command's name.
    pub fn walk(&self, words: &[impl AsRef<str>]) -> Vec<Role> {
        let mut roles = Vec::new();
        for parameter in self.parameters {
            // Each role stands for one word. A parameter adds its flag, if any, and then its value.
            let next_word = words.get(roles.len()).map(AsRef::as_ref);
            match parameter.form {
                Form::Required | Form::Optional => {}
                Form::AfterOptionalFlag(flag) => {
                    if next_word == Some(flag) {
                        roles.push(Role::Flag(parameter));
                    }
                }
                Form::AfterKeyword(flag) | Form::Flagged(flag) => {
                    roles.push(Role::Flag(parameter));
                    // After the wrong flag, the remaining words have no meaning.
                    if next_word != Some(flag) {
                        break;
                    }
                }
            }
            roles.push(Role::Value(parameter));
        }

        // Drop the roles of missing words, or mark the surplus words as extra.
        roles.resize(words.len(), Role::Extra);
        roles
    }

    /// Yields the index in `words` and the parameter of each value.
    pub fn values<W: AsRef<str>>(
        &self,
        words: &[W],
    ) -> impl Iterator<Item = (usize, &'static Parameter)> + use<W> {
        self.walk(words).into_iter().enumerate().filter_map(|(at, role)| match role {
            Role::Value(parameter) => Some((at, parameter)),
            Role::Flag(_) | Role::Extra => None,
        })
    }

    /// Returns the words after the last value, such as a misspelled flag or one without its value.
    pub fn unused_words<'w>(&self, words: &'w [Word]) -> &'w [Word] {
        match self.values(words).last() {
            Some((at, _)) => &words[at + 1..],
            None => words,
        }
    }

    /// Returns the index in `words` of the first value of this kind.
    pub fn position(&self, kind: ValueKind, words: &[impl AsRef<str>]) -> Option<usize> {
        self.values(words).find(|(_, parameter)| parameter.kind == kind).map(|(at, _)| at)
    }

    /// Returns the index in `words` of the password, unless the command will prompt for it.
    pub fn password_in(&self, words: &[impl AsRef<str>]) -> Option<usize> {
        self.position(ValueKind::Password, words).filter(|at| words[*at].as_ref() != HIDDEN)
    }

    /// Whether `words` has every required value, and not too many words.
    pub fn accepts(&self, words: &[impl AsRef<str>]) -> bool {
        let first_omitted = self.parameters.get(self.values(words).count());
        let lacks_value = first_omitted.is_some_and(Parameter::is_required);
        self.word_counts().contains(&words.len()) && !lacks_value
    }

    /// Returns the questions that the command asks, in order, if the values in `words` are valid.
    pub fn questions_for(&self, words: &[impl AsRef<str>]) -> Vec<Question> {
        if !self.accepts(words) {
            return Vec::new();
        }

        self.questions
            .iter()
            .copied()
            .filter(|question| self.needs_answer(*question, words))
            .collect()
    }

    /// Whether `question`, one of the command's questions, is asked for these `words`.
    fn needs_answer(&self, question: Question, words: &[impl AsRef<str>]) -> bool {
        match question {
            Question::Password(_) => self.password_in(words).is_none(),
            // This is asked only with `-2fa`, whose value is an output file.
            Question::SignedFile => self.position(ValueKind::OutputFile, words).is_some(),
            _ => true,
        }
    }
}
