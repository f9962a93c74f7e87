//! The types that declare a command: its arguments, its questions, its modes and its handler.

use std::ops::RangeInclusive;

use super::context::Context;
use super::parameter::{Form, HIDDEN, Parameter, ValueKind};
use crate::shell::input::words::Word;
use crate::shell::tool::Outcome;
use crate::tools::question::Question;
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
pub type Handler = fn(&mut Context<'_>, &[Word]) -> Outcome;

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
        let (mode, operation) = (CommandMode::Both, Operation::Read);
        Self { name, parameters, questions: &[], mode, needs_no_certificate: false, operation, run }
    }

    /// Returns the usage line: the command name followed by its argument syntax.
    pub fn usage(&self) -> String {
        self.parameters.iter().fold(self.name.to_owned(), |line, it| line + " " + &it.syntax())
    }

    /// The allowed number of words after the name.
    pub fn word_counts(&self) -> RangeInclusive<usize> {
        let count = |is_so: fn(&&Parameter) -> bool| self.parameters.iter().filter(is_so).count();
        let keywords = count(|it| matches!(it.form, Form::AfterKeyword(_)));
        let flags = count(|it| it.flag().is_some());
        count(|it| it.is_required()) + keywords..=self.parameters.len() + flags
    }

    pub fn takes_password(&self) -> bool {
        self.parameters.iter().any(|parameter| parameter.kind == ValueKind::Password)
    }

    /// Returns the role of each of `words`, which follow the command's name.
    pub fn walk(&self, words: &[impl AsRef<str>]) -> Vec<Role> {
        let mut roles = Vec::new();
        for parameter in self.parameters {
            let word = words.get(roles.len()).map(AsRef::as_ref);
            match parameter.form {
                Form::Required | Form::Optional => {}
                _ if word == parameter.flag() => roles.push(Role::Flag(parameter)),
                Form::AfterOptionalFlag(_) => {}
                Form::AfterKeyword(_) | Form::Flagged(_) => {
                    roles.push(Role::Flag(parameter));
                    break;
                }
            }
            roles.push(Role::Value(parameter));
        }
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
        let missing = self.parameters.get(self.values(words).count());
        self.word_counts().contains(&words.len()) && !missing.is_some_and(Parameter::is_required)
    }

    /// Returns the questions that the command asks, in order, if the values in `words` are valid.
    pub fn questions_for(&self, words: &[impl AsRef<str>]) -> Vec<Question> {
        let is_asked = |question: &Question| match question {
            Question::Password(_) => self.password_in(words).is_none(),
            Question::SignedFile => self.position(ValueKind::OutputFile, words).is_some(),
            _ => true,
        };
        self.questions.iter().copied().filter(|it| self.accepts(words) && is_asked(it)).collect()
    }
}
