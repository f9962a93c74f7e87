//! The context in which commands run: the cluster and the console.

use std::fmt::Display;

use super::language::arguments::Usage;
use super::reply::Reply;
use crate::shell::tool::NoAnswer;
use crate::shell::words::Word;
use hsm::fault::{Operation, RequestInfo};
use hsm::return_code::ReturnCode;
use hsm::{Admitted, AttributeDump, Session};

/// The console, in front of which is a person or a script. Commands send it replies; the console
/// chooses their texts.
pub trait Console {
    fn show(&mut self, reply: &Reply);

    /// Asks a question and reads a decimal number from the same place as command lines.
    fn ask_number(&mut self, question: &Reply) -> Result<i64, NoAnswer>;

    /// Reads a password from the terminal, without showing it.
    fn ask_password(&mut self) -> Result<Word, NoAnswer>;

    /// From now to the end of the command, Ctrl-C does not end it. Instead, the command checks
    /// [`Console::interrupted`], so that it leaves nothing half done.
    fn begin_wait(&mut self);

    /// Whether Ctrl-C was pressed since the command began. After this has returned true, the
    /// command can roll back without being interrupted again.
    fn interrupted(&self) -> bool;

    fn attribute_file(&self, dump: &AttributeDump) -> Vec<u8>;
}

pub struct Context<'a> {
    pub session: &'a mut Session,
    /// The command's request, as faults see it.
    pub request: RequestInfo<'static>,
    pub console: &'a mut dyn Console,
}

impl Context<'_> {
    /// Begins the request of the command.
    pub fn begin(&mut self) -> Admitted<'_> {
        self.session.begin(self.request)
    }

    pub fn begin_another(&mut self, operation: Operation) -> Admitted<'_> {
        self.session.begin(RequestInfo { operation, ..self.request })
    }

    /// Like [`Console::ask_number`], but first ensures that all reported changes are on the disk.
    pub fn ask_number(&mut self, question: &Reply) -> Result<i64, NoAnswer> {
        self.sync();
        self.console.ask_number(question)
    }

    /// Like [`Console::ask_password`], but first ensures that all reported changes are on the disk.
    pub fn ask_password(&mut self) -> Result<Word, NoAnswer> {
        self.sync();
        self.console.ask_password()
    }

    fn sync(&mut self) {
        // A failure is reported before the next prompt, where the shell tries again.
        let _ = self.session.sync();
    }

    pub fn show(&mut self, reply: &Reply) {
        self.console.show(reply);
    }

    /// Shows a text, as [`Reply::Say`] describes it.
    pub fn say(&mut self, template: &'static str, values: &[&dyn Display]) {
        self.show(&Reply::Say(template, values.iter().map(ToString::to_string).collect()));
    }

    /// Shows a text, as [`Reply::Warn`] describes it.
    pub fn warn(&mut self, template: &'static str, values: &[&dyn Display]) {
        self.show(&Reply::Warn(template, values.iter().map(ToString::to_string).collect()));
    }

    /// Shows the last reply of a command, and returns its code as the command's result.
    pub fn end(&mut self, reply: &Reply) -> Result<ReturnCode, Usage> {
        self.show(reply);
        Ok(reply.status().map_or(ReturnCode::SUCCESS, |status| status.code))
    }
}
