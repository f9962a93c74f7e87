//! The result of parsing a command line: typed arguments, or a usage error.

use std::any::Any;

use super::flag::{Flag, Message, UnreadableFile};
use kmu_hsm::settings::Vendor;

/// The arguments of a command: the value of each given flag, read as soon as its word was reached.
/// No value is read twice, so that a file may be a pipe.
#[derive(Default)]
pub struct Arguments {
    values: Vec<(&'static str, Box<dyn Any>)>,
    /// The flags whose files can't be read, and the files.
    pub(super) unreadable: Vec<(&'static str, UnreadableFile)>,
    /// The properties of the cluster that the checks need.
    pub(super) fips_mode: bool,
    pub(super) vendor: Vendor,
    /// Whether the help is shown in any case, so that some checks add no message.
    pub(super) shows_help: bool,
    /// Explanations of values that are probably the reason if the command fails.
    pub(super) hints: Vec<String>,
}

/// The reasons why a command doesn't run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// The files that can't be read. They are reported first.
    pub unreadable_files: Vec<UnreadableFile>,
    pub messages: Vec<Message>,
    /// The number of messages that precede those of the command's checks.
    pub unchecked: usize,
    /// Whether the message about an unknown curve comes last, in place of the help.
    pub unknown_curve: bool,
    /// Whether the user asked for the help and made no mistake.
    pub help_requested: bool,
    /// The mistakes in the line, with the values that are right. The client doesn't print them, so
    /// they go to standard error.
    pub reasons: Vec<String>,
}

impl Usage {
    /// A refusal with one message, after `Error: `.
    pub fn error(message: impl Into<String>) -> Self {
        Self::with_message(Message::Error(message.into()))
    }

    /// A refusal for this reason. The client only shows its help.
    pub fn with_reason(reason: String) -> Self {
        Self { reasons: vec![reason], ..Self::default() }
    }

    pub fn with_message(message: Message) -> Self {
        Self { messages: vec![message], ..Self::default() }
    }
}

impl Arguments {
    /// The value of a flag, if it was given.
    pub fn get<T: Clone + 'static>(&self, flag: &Flag<T>) -> Option<T> {
        self.value(flag.declaration.name)?.downcast_ref().cloned()
    }

    pub fn required<T: Clone + 'static>(&self, flag: &Flag<T>) -> Result<T, Usage> {
        self.get(flag).ok_or_else(|| Usage::error(flag.declaration.missing))
    }

    pub fn has<T>(&self, flag: &Flag<T>) -> bool {
        self.value(flag.declaration.name).is_some()
    }

    /// Whether a flag named a file that can't be read.
    pub fn is_unreadable<T>(&self, flag: &Flag<T>) -> bool {
        self.unreadable.iter().any(|(name, _)| *name == flag.declaration.name)
    }

    /// The values that the client leaves to the HSM, although the help does not list them.
    pub fn hints(&self) -> &[String] {
        &self.hints
    }

    /// The files that can't be read, though the command runs.
    pub fn unreadable_files(&self) -> impl Iterator<Item = &UnreadableFile> {
        self.unreadable.iter().map(|(_, file)| file)
    }

    pub fn fips_mode(&self) -> bool {
        self.fips_mode
    }

    pub fn vendor(&self) -> Vendor {
        self.vendor
    }

    /// Whether the help is shown whatever the checks find.
    pub fn shows_help(&self) -> bool {
        self.shows_help
    }

    /// The flags that were given with a value of this type, and their values.
    pub fn all<T: 'static>(&self) -> impl Iterator<Item = (&'static str, &T)> {
        self.values.iter().filter_map(|(flag, value)| Some((*flag, value.downcast_ref()?)))
    }

    pub(super) fn value(&self, name: &str) -> Option<&dyn Any> {
        let flag = self.values.iter().find(|(flag, _)| *flag == name);
        flag.map(|(_, value)| value.as_ref())
    }

    pub(super) fn set(&mut self, name: &'static str, value: Box<dyn Any>) {
        self.values.retain(|(flag, _)| *flag != name);
        self.values.push((name, value));
    }
}
