//! How a command is declared: its flags, help and handler.

use super::arguments::{Arguments, Usage};
use super::example::Example;
use super::flag::{AnyFlag, Declaration, Message};
use crate::shell::words::Word;
use crate::tools::key_mgmt_util::context::Context;
use kmu_hsm::fault::Operation;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::Vendor;

/// A group of the help table, in the table's order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    Administration,
    /// Approvals by m of the n users of a key.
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

/// The words that a command takes after its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Words {
    Flags,
    /// The declared flags. Words after `-h` are ignored.
    FlagsUntilHelp,
    /// None. Any word shows the help.
    None,
    /// Any words, which are ignored.
    Ignored,
}

/// The text after the last flag in a command's help.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    Line,
    /// The end of the line and an empty line.
    EmptyLine,
    Curves,
    TokenFlags,
    SettableAttributes,
    /// A note on where to find the attributes that can be read.
    AttributesNote,
}

/// Checks several arguments together. Returns the error, if there is one.
pub type Check = fn(&Arguments) -> Option<Message>;

/// Whether a command asks the partition for its FIPS state even if its words are wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartitionQuery {
    Never,
    AfterChecks,
    /// Yes, before the checks. They are made only if the partition answers.
    BeforeChecks,
}

pub type Handler = fn(&mut Context<'_>, &Arguments) -> Result<ReturnCode, Usage>;

pub struct Command {
    /// Its name, and other spellings that run it.
    pub names: &'static [&'static str],
    pub group: Group,
    /// The kind of its requests, as faults distinguish them.
    pub operation: Operation,
    /// Whether it asks the partition for its FIPS state even if its words are wrong.
    pub partition_query: PartitionQuery,
    /// Its description in the help table, line by line.
    pub summary: &'static [&'static str],
    /// The description in its own help, line by line.
    pub purpose: &'static [&'static str],
    pub words: Words,
    /// Its flags, in the order in which the help explains them.
    pub flags: &'static [&'static dyn AnyFlag],
    /// The required flags, in the order in which missing ones are reported.
    pub required: &'static [&'static dyn AnyFlag],
    /// The lines of its help that show the syntax. TABs are indents. A command without these lines has a
    /// short help.
    pub syntax: &'static [&'static str],
    /// The number of empty lines between the syntax and the flags.
    pub gap: usize,
    /// The column of its help at which explanations start, from 0.
    pub column: usize,
    /// The text after the last flag in its help.
    pub ending: Ending,
    /// The end of a sentence in a short help: the condition under which the command runs.
    pub condition: &'static str,
    /// Checks of several arguments together.
    pub checks: &'static [Check],
    pub example: Example,
    pub run: Handler,
}

impl Command {
    /// The defaults of a declaration: the command only reads, and has no flags yet.
    pub const fn new(run: Handler) -> Self {
        Self {
            names: &[],
            group: Group::Helper,
            operation: Operation::Read,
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
            example: Example::new(&[]),
            run,
        }
    }

    /// The name that the help and every message use.
    pub fn name(&self) -> &'static str {
        self.names.first().copied().unwrap_or_default()
    }

    /// Its flags in the client of this vendor.
    pub fn flags_of(&self, vendor: Vendor) -> impl Iterator<Item = &'static dyn AnyFlag> {
        let flags = self.flags.iter().copied();
        flags.filter(move |flag| flag.declaration().only_for.is_none_or(|only| only == vendor))
    }

    /// Finds its flag of this name, in the client of any vendor.
    pub fn flag(&self, name: &str) -> Option<&'static dyn AnyFlag> {
        self.flags.iter().find(|flag| flag.declaration().name == name).copied()
    }

    /// Its flags among these words, each with its value. Other words are skipped.
    pub fn flags_in<'w>(&self, words: &'w [Word]) -> Vec<(&'static Declaration, Option<&'w Word>)> {
        let (mut words, mut found) = (words.iter(), Vec::new());
        while let Some(word) = words.next() {
            if let Some(flag) = self.flag(word).map(|flag| flag.declaration()) {
                found.push((flag, if flag.placeholder.is_empty() { None } else { words.next() }));
            }
        }
        found
    }

    /// Whether one of its flags takes a secret.
    pub fn takes_secret(&self) -> bool {
        self.flags.iter().any(|flag| flag.declaration().secret)
    }
}
