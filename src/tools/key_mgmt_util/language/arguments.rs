//! The result of parsing a command line: typed arguments, or a usage error.

use std::any::Any;

use super::flag::{Flag, Message, UnreadableFile};
use kmu_hsm::settings::Vendor;

/// A command's parsed flag values. Each value is read exactly once, during parsing, so a file
/// argument can be a pipe.
#[derive(Default)]
pub struct Arguments {
    values: Vec<(&'static str, Box<dyn Any>)>,
    /// The files that couldn't be read but don't stop the command from running. Each is paired with
    /// the name of its command-line flag, such as `-wk`.
    pub(super) unreadable: Vec<(&'static str, UnreadableFile)>,
    /// Whether the cluster is in FIPS mode.
    pub(super) fips_mode: bool,
    pub(super) vendor: Vendor,
    /// True if parsing found an error or `-h`, so that the help will be shown. A `Check` can use
    /// this to omit its own message.
    pub(super) shows_help: bool,
    /// Hints about suspicious values, to show if the command fails.
    pub(super) hints: Vec<String>,
}

/// A usage error or help request: what to print instead of running the command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// The file arguments that can't be read. They are reported before `messages`.
    pub unreadable_files: Vec<UnreadableFile>,
    pub messages: Vec<Message>,
    /// The number of `messages` that came from parsing, before `Command::checks` added theirs. The
    /// rest are dropped for `PartitionQuery::BeforeChecks` if the cluster is unreachable.
    pub messages_before_checks: usize,
    /// True if a flag's value is an unknown elliptic curve ID. An error and the list of curves are
    /// then printed instead of the help.
    pub unknown_curve: bool,
    /// True if the user asked for help and the line has no errors.
    pub help_requested: bool,
    /// True if a `@LABEL` value failed to match exactly one key. The command then doesn't run, even
    /// if the same flag appears again with a valid value.
    pub has_unresolved_name: bool,
    /// Explanations of the errors, including the valid values. The real client doesn't print these,
    /// so they go to standard error.
    pub reasons: Vec<String>,
}

impl Usage {
    /// A usage error with one message, prefixed with `Error: `.
    pub fn error(message: impl Into<String>) -> Self {
        Self::with_message(Message::Error(message.into()))
    }

    /// Creates a usage error that prints the help with no message, as the real client does. kmu
    /// also prints `reason` on standard error.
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
        let name = flag.declaration.name;
        let value = self.value(name)?;
        // Values are stored by flag name, and commands use the same name for different types. Catch
        // a caller that passes the wrong `Flag`, which would otherwise silently get `None`.
        debug_assert!(value.is::<T>(), "the command declares {name} with another type");
        value.downcast_ref().cloned()
    }

    pub fn required<T: Clone + 'static>(&self, flag: &Flag<T>) -> Result<T, Usage> {
        self.get(flag).ok_or_else(|| Usage::error(flag.declaration.missing))
    }

    pub fn has<T>(&self, flag: &Flag<T>) -> bool {
        self.value(flag.declaration.name).is_some()
    }

    /// Returns true if the file passed to `flag` couldn't be read.
    pub fn is_unreadable<T>(&self, flag: &Flag<T>) -> bool {
        self.unreadable.iter().any(|(name, _)| *name == flag.declaration.name)
    }

    /// Returns the hints to show if the command fails. A hint explains that a value is outside its
    /// documented range, or that looking up a `@LABEL` failed.
    pub fn hints(&self) -> &[String] {
        &self.hints
    }

    /// Unreadable files that didn't prevent the command from running.
    pub fn unreadable_files(&self) -> impl Iterator<Item = &UnreadableFile> {
        self.unreadable.iter().map(|(_, file)| file)
    }

    pub fn fips_mode(&self) -> bool {
        self.fips_mode
    }

    pub fn vendor(&self) -> Vendor {
        self.vendor
    }

    /// Returns true if parsing found an error or `-h`, so that the help will be shown.
    pub fn shows_help(&self) -> bool {
        self.shows_help
    }

    /// Returns the name and value of each flag that was given and has type `T`.
    pub fn all<T: 'static>(&self) -> impl Iterator<Item = (&'static str, &T)> {
        self.values.iter().filter_map(|(flag, value)| Some((*flag, value.downcast_ref()?)))
    }

    pub(super) fn value(&self, name: &str) -> Option<&dyn Any> {
        let flag = self.values.iter().find(|(flag, _)| *flag == name);
        flag.map(|(_, value)| value.as_ref())
    }

    /// Stores a flag's value, replacing the result of any earlier occurrence of the flag.
    pub(super) fn set(&mut self, name: &'static str, value: Box<dyn Any>) {
        self.unreadable.retain(|(flag, _)| *flag != name);
        self.values.retain(|(flag, _)| *flag != name);
        self.values.push((name, value));
    }
}
