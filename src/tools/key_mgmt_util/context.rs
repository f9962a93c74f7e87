//! The context that a command runs in: its HSM session, the console and the output formatter.

use std::fmt::Display;

use super::language::arguments::Usage;
use super::reply::Reply;
use crate::shell::input::words::Word;
use crate::shell::journal::note_difference;
use crate::shell::tool::{Console, NoAnswer};
use crate::tools::common::question::Question;
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::fault::{Operation, RequestInfo};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Admitted, AttributeDump, Session};

/// Formats a command's replies as text or JSON. This keeps the commands independent of the output
/// format.
pub trait Presenter {
    fn show(&mut self, reply: &Reply, console: &mut dyn Console);

    /// Renders a reply that prompts for input.
    fn question(&self, reply: &Reply) -> String;

    fn attribute_file(&self, dump: &AttributeDump) -> Vec<u8>;
}

pub struct Context<'a> {
    pub session: &'a mut Session,
    /// Describes the command's request for fault matching.
    pub request: RequestInfo<'static>,
    pub console: &'a mut dyn Console,
    pub presenter: &'a mut dyn Presenter,
    /// Finds the command that a word resembles.
    pub nearest_name: fn(&str) -> Option<&'static str>,
}

impl Context<'_> {
    /// Begins an HSM request of the operation type that the command declares. Use `begin_another`
    /// for follow-up requests of a different type.
    pub fn begin(&mut self) -> Admitted<'_> {
        self.session.begin(self.request)
    }

    pub fn begin_another(&mut self, operation: Operation) -> Admitted<'_> {
        self.session.begin(RequestInfo { operation, ..self.request })
    }

    /// Prompts for 0 or 1, and reads it from the same input as the commands.
    pub fn ask_boolean(&mut self) -> Result<bool, NoAnswer> {
        self.sync();
        let question = self.presenter.question(&Reply::AskBoolean);
        let mut answer = self.console.ask_skipping_comments(&question)?;
        // Skip blank lines without repeating the prompt, as the real client does.
        while !Question::Boolean.is_answered_by(&answer) {
            answer = self.console.ask_skipping_comments("")?;
        }

        let Some(value) = Question::Boolean.is_yes(&answer) else {
            Question::Boolean.report_lost_command(&answer, self.nearest_name, self.console);
            return Err(NoAnswer::Unusable);
        };
        Ok(value)
    }

    /// Reads a password from the terminal with echo off.
    pub fn ask_password(&mut self) -> Result<Word, NoAnswer> {
        self.sync();
        self.console.ask_hidden(&self.presenter.question(&Reply::AskPassword))
    }

    /// Flushes all acknowledged changes to disk. Called before waiting for user input.
    fn sync(&mut self) {
        // A sync error can be ignored here. The shell syncs again before it waits for the next
        // command or exits, and reports any error at that point.
        let _ = self.session.sync();
    }

    /// Tells the shell and `kmu run` how the real tool would have run this command differently.
    pub(super) fn note_difference(&mut self, difference: Difference) {
        note_difference(super::NAME, difference);
        self.console.note_difference(difference);
    }

    pub fn show(&mut self, reply: &Reply) {
        self.presenter.show(reply, self.console);
    }

    /// Shows a [`Reply::Error`], with `values` substituted into `template`.
    pub fn error(&mut self, template: &'static str, values: &[&dyn Display]) {
        self.show(&Reply::Error(template, values.iter().map(ToString::to_string).collect()));
    }

    /// Shows a [`Reply::Warn`], with `values` substituted into `template`.
    pub fn warn(&mut self, template: &'static str, values: &[&dyn Display]) {
        self.show(&Reply::Warn(template, values.iter().map(ToString::to_string).collect()));
    }

    /// Shows a command's final reply and returns its code. If `Reply::status` returns `None`, the
    /// code is `SUCCESS`.
    pub fn end(&mut self, reply: &Reply) -> Result<ReturnCode, Usage> {
        self.show(reply);
        Ok(reply.status().map_or(ReturnCode::SUCCESS, |status| status.code))
    }
}
