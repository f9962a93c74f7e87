//! The types that declare a command: its syntax, the modes it works in, and its handler.

use std::ops::RangeInclusive;

use super::context::Context;
use crate::shell::input::words::Word;
use crate::shell::tool::Outcome;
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

pub struct Command {
    pub name: &'static str,
    pub syntax: &'static str,
    /// The allowed number of arguments.
    pub words: RangeInclusive<usize>,
    pub mode: CommandMode,
    /// Whether the command works without the cluster owner's certificate.
    pub needs_no_certificate: bool,
    /// The request type, for fault matching.
    pub operation: Operation,
    /// The index of the password among the arguments.
    pub password: Option<usize>,
    pub run: fn(&mut Context<'_>, &[Word]) -> Outcome,
}

impl Command {
    /// Declares a read-only command that takes no password and works in global and server mode.
    pub const fn new(
        name: &'static str,
        syntax: &'static str,
        words: RangeInclusive<usize>,
        run: fn(&mut Context<'_>, &[Word]) -> Outcome,
    ) -> Self {
        let (mode, operation) = (CommandMode::Both, Operation::Read);
        let needs_no_certificate = false;
        Self { name, syntax, words, mode, needs_no_certificate, operation, password: None, run }
    }

    /// Returns the usage line: the command name followed by its argument syntax.
    pub fn usage(&self) -> String {
        format!("{} {}", self.name, self.syntax).trim_end().to_owned()
    }
}
