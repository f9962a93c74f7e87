//! How a command is declared: its flags, help and handler.

use super::arguments::{Arguments, Usage};
use super::example::Example;
use super::flag::{AnyFlag, Declaration, Message};
use crate::shell::input::words::Word;
use crate::tools::common::question::Question;
use crate::tools::key_mgmt_util::context::Context;
use kmu_hsm::fault::Operation;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::Vendor;

/// A section of the help table. The variants are in display order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    Administration,
    /// M of N quorum authentication.
    Quorum,
    AsymmetricGeneration,
    SymmetricGeneration,
    Transfer,
    KeyManagement,
    Certificates,
    Masked,
    Crypto,
    Helper,
}

/// Which arguments a command accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Words {
    Flags,
    /// Like `Flags`, but parsing stops at `-h`.
    FlagsUntilHelp,
    /// The command takes no arguments, and prints its help if given any.
    None,
    /// Any arguments are accepted and ignored.
    Ignored,
}

/// Selects what a command's help prints after the last flag, such as the list of curves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    Line,
    /// The help ends with a blank line.
    EmptyLine,
    Curves,
    TokenFlags,
    SettableAttributes,
    /// A note that says where to find the list of readable attributes.
    AttributesNote,
}

/// Validates the parsed arguments. Returns the error message, if any.
pub type Check = fn(&Arguments) -> Option<Message>;

/// Whether a command queries the partition's FIPS state even when its arguments are invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartitionQuery {
    Never,
    AfterChecks,
    /// The query comes before the validation in `Command::checks`. If the query fails, validation
    /// errors are therefore not printed.
    BeforeChecks,
}

pub type Handler = fn(&mut Context<'_>, &Arguments) -> Result<ReturnCode, Usage>;

pub struct Command {
    /// The canonical name, followed by any aliases.
    pub names: &'static [&'static str],
    pub group: Group,
    /// The request type, for fault matching.
    pub operation: Operation,
    pub needs_login: bool,
    pub partition_query: PartitionQuery,
    /// The lines that describe this command in the table that `help` prints.
    pub summary: &'static [&'static str],
    /// The description in the command's `-h` help, line by line.
    pub purpose: &'static [&'static str],
    pub words: Words,
    /// The flags, in the order in which the help lists them.
    pub flags: &'static [&'static dyn AnyFlag],
    /// The required flags, in the order in which missing ones are reported.
    pub required: &'static [&'static dyn AnyFlag],
    /// The syntax lines in the help, where a tab stands for the indent. If empty, the command uses
    /// the short help format.
    pub syntax: &'static [&'static str],
    /// The number of blank lines in the help between the syntax lines and the flag descriptions.
    pub gap: usize,
    /// The zero-based column where flag descriptions start in the help.
    pub column: usize,
    pub ending: Ending,
    /// Text appended to the first sentence of the short help, stating when the command can run.
    pub condition: &'static str,
    /// Extra checks on the parsed flags, such as that `-timeout` comes with `-min_srv`. They run
    /// even if parsing found errors, unless it stopped at an unknown curve ID.
    pub checks: &'static [Check],
    /// The questions that the command may ask once its arguments are valid.
    pub questions: &'static [Question],
    /// Given the arguments, returns the file that the command writes although no flag names it.
    pub default_output: fn(&[Word]) -> Option<&'static str>,
    pub example: Example,
    pub run: Handler,
}

/// A word in the position of a flag, with the word that it takes. See [`Command::walk`].
pub struct Argument<'w, W> {
    /// The index of `word`.
    pub at: usize,
    pub word: &'w W,
    /// The flag that `word` names in any vendor's client.
    pub flag: Option<&'static dyn AnyFlag>,
    /// The word at `at + 1`; `None` for a switch, and at the end of the line.
    pub value: Option<&'w W>,
}

impl Command {
    /// Creates a command with default field values, for use as `..Command::new(run)`. By default, a
    /// command has no flags and counts as a read operation.
    pub const fn new(run: Handler) -> Self {
        Self {
            names: &[],
            group: Group::Helper,
            operation: Operation::Read,
            needs_login: true,
            partition_query: PartitionQuery::Never,
            summary: &[],
            purpose: &[],
            words: Words::Flags,
            flags: &[],
            required: &[],
            syntax: &[],
            gap: 2,
            column: 0,
            ending: Ending::Line,
            condition: "",
            checks: &[],
            questions: &[],
            default_output: |_| None,
            example: Example::new(&[]),
            run,
        }
    }

    /// The canonical name, used in the help and in messages.
    pub fn name(&self) -> &'static str {
        self.names.first().copied().unwrap_or_default()
    }

    /// The flags that `vendor`'s client supports.
    pub fn flags_of(&self, vendor: Vendor) -> impl Iterator<Item = &'static dyn AnyFlag> {
        let flags = self.flags.iter().copied();
        flags.filter(move |flag| flag.declaration().only_for.is_none_or(|only| only == vendor))
    }

    /// Looks up a flag by name, regardless of vendor.
    pub fn flag(&self, name: &str) -> Option<&'static dyn AnyFlag> {
        self.flags.iter().find(|flag| flag.declaration().name == name).copied()
    }

    /// Whether `word` is `-h` or one of this command's flags.
    pub fn is_flag(&self, word: &str) -> bool {
        word == "-h" || self.flag(word).is_some()
    }

    /// Groups the words after the command's name as the real tool does: only a switch stands
    /// alone. Any other word takes the next one with it, even `-h`, an unknown word, or a switch
    /// that is repeated although it may not be.
    pub fn walk<'w, W: AsRef<str>>(&self, words: &'w [W]) -> Vec<Argument<'w, W>> {
        let mut arguments: Vec<Argument<'w, W>> = Vec::new();
        let mut words = words.iter().enumerate();
        while let Some((at, word)) = words.next() {
            let flag = self.flag(word.as_ref());
            let is_alone = flag.is_some_and(|flag| stands_alone(flag.declaration(), &arguments));
            let value = if is_alone { None } else { words.next().map(|(_, value)| value) };
            arguments.push(Argument { at, word, flag, value });
        }
        arguments
    }

    /// Yields the index in `words` of each flag's value, with the flag.
    pub fn values<'w, W: AsRef<str>>(
        &self,
        words: &'w [W],
    ) -> impl Iterator<Item = (usize, &'static dyn AnyFlag)> + use<'w, W> {
        self.walk(words)
            .into_iter()
            .filter(|argument| argument.value.is_some())
            .filter_map(|argument| Some((argument.at + 1, argument.flag?)))
    }

    /// Whether any flag takes a password.
    pub fn takes_secret(&self) -> bool {
        self.flags.iter().any(|flag| flag.declaration().secret)
    }
}

/// Whether `flag` is a switch that is allowed after the `earlier` arguments.
fn stands_alone<W: AsRef<str>>(flag: &Declaration, earlier: &[Argument<'_, W>]) -> bool {
    if !flag.is_switch() {
        return false;
    }
    flag.repeats || earlier.iter().all(|argument| argument.word.as_ref() != flag.name)
}
