//! How a flag is declared: its name, value, help text and error messages.

use std::any::Any;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use super::key_name::{ALL_CLASSES, KeyName};
use super::valid::Valid;
use super::value::{FlagValue, ValueHint};
use crate::shell::completion::Choice;
use crate::tools::value_names;
use kmu_hsm::key::Class;
use kmu_hsm::names::Handle;
use kmu_hsm::settings::Vendor;

/// A message about a line that is not run. The variants differ in how it begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// Indented, after `Error: `.
    Error(String),
    /// Indented, without a prefix.
    Plain(String),
    /// At the margin, after `Error: `.
    AtMargin(String),
    /// As [`Message::Error`], but without the end of the line.
    Open(String),
    /// At the margin, without a prefix or an empty line before it.
    Remark(String),
    /// A [`Message::Remark`] about a value that only FIPS mode forbids.
    FipsRemark(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnreadableFile {
    pub path: PathBuf,
    /// Whether it can be read, but is empty.
    pub empty: bool,
    /// The reason, for the person at the terminal. The client doesn't print it.
    pub reason: String,
}

impl UnreadableFile {
    /// The file and the reason, for the person at the terminal.
    pub fn detail(&self) -> String {
        format!("{}: {}", self.path.display(), self.reason)
    }
}

/// The consequence of an unreadable file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IfUnreadable {
    /// The flag counts as missing if it is required; otherwise the help is shown.
    CountAsMissing,
    ShowHelp,
    /// The command runs, and refuses the request itself ([`super::Arguments::is_unreadable`]).
    Continue,
}

/// The reason why a reader refuses a value, and the consequence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rejection {
    /// The flag counts as missing. For a required flag, only its absence is reported; the
    /// value of an optional one is called invalid.
    CountsAsMissing,
    /// This message is shown (after `Error: `), and the flag counts as missing.
    ErrorAndMissing(String),
    /// A file can't be read, which is reported.
    UnreadableFile(UnreadableFile, IfUnreadable),
    /// The command's help is shown without a message.
    ShowHelp,
    /// This message is shown, then the command's help.
    Message(Message),
    /// The message about an unknown curve and the list of curves are shown. The words after the
    /// flag are ignored.
    UnknownCurve,
}

impl Rejection {
    /// Shows this text after `Error: `, and then the help.
    pub fn error(text: impl Into<String>) -> Self {
        Self::Message(Message::Error(text.into()))
    }
}

/// A flag whose value becomes a `T`. A flag without a value has `T = ()`.
pub struct Flag<T: 'static> {
    /// The part of the declaration that doesn't depend on the type.
    pub declaration: Declaration,
    /// Reads the value, once for each time that the flag is given.
    pub read: fn(&str) -> Result<T, Rejection>,
}

// Deriving these would demand them of the value, too.
impl<T> Copy for Flag<T> {}

impl<T> Clone for Flag<T> {
    fn clone(&self) -> Self {
        *self
    }
}

/// The part of a flag's declaration that doesn't depend on its type.
#[derive(Clone, Copy, Debug)]
pub struct Declaration {
    /// The flag, with its dash.
    pub name: &'static str,
    /// The placeholder of the value in the syntax, with its angle brackets and spaces; empty for a
    /// flag without a value.
    pub placeholder: &'static str,
    pub optional: bool,
    /// The message if the flag is required and missing. If it is empty, the help is shown without a
    /// message.
    pub missing: &'static str,
    /// Whether that message lacks the prefix `Error: `.
    pub missing_plainly: bool,
    /// For a flag that is only sometimes required, the whole rule in words. The command enforces it.
    pub requirement: Option<&'static str>,
    /// The lines of the explanation in the help, without the choices.
    pub description: &'static [&'static str],
    /// Whether the help omits the flag.
    hidden: bool,
    /// The only valid values, each with its name.
    pub choices: Choices,
    /// Formats a choice at the end of the explanation, beginning with the separator from the one
    /// before.
    choice_text: fn(&str, &str) -> String,
    /// The values that the help names. The client leaves it to the HSM to reject some others.
    pub valid: Valid,
    /// The template that describes them.
    takes: &'static str,
    /// The default value, in words; empty for a flag that is required or takes no value.
    pub default: &'static str,
    /// Whether the flag may be given again: the last one counts.
    pub repeats: bool,
    /// Whether the value is a password, which must not be stored or shown.
    pub secret: bool,
    /// Lists the files that the flag's own file names. The command reads them as well.
    pub files_in: fn(&Path) -> Vec<PathBuf>,
    /// The kind of values that completion offers beside the choices.
    pub hint: ValueHint,
    /// The classes of keys that can work with this flag. `@LABEL` and completion ignore the others.
    pub classes: &'static [Class],
    /// The only vendor whose client has the flag; `None` if all have it.
    pub only_for: Option<Vendor>,
    /// Advice on how to get a value, if the flag was left out; may be empty.
    pub advice: &'static str,
}

pub type Choices = &'static [(&'static str, &'static str)];

impl Declaration {
    /// The lines of the explanation; none if the help leaves the flag out.
    pub fn explanation(&self) -> Vec<String> {
        if self.hidden {
            return Vec::new();
        }
        let mut text = self.description.join("\n");
        if !self.choices.is_empty() {
            text.extend(self.choices.iter().map(|(value, name)| (self.choice_text)(value, name)));
            text.truncate(text.trim_end_matches([',', ';']).len());
        }
        text.split('\n').map(str::to_owned).collect()
    }

    /// The valid values in words; empty for a flag without a value.
    pub fn takes(&self) -> String {
        self.valid.describe(self.takes)
    }

    /// The values that have names, in the client of this vendor.
    pub fn named_values(&self, vendor: Vendor) -> Vec<Choice> {
        match self.hint {
            ValueHint::Curve => value_names::curves(vendor),
            ValueHint::Attribute => value_names::attributes(),
            _ => self.choices.iter().map(|(value, name)| value_names::named(value, name)).collect(),
        }
    }

    /// Parses `@LABEL`, if this flag takes the handle of a key.
    pub fn key_name<'w>(&self, word: &'w str) -> Option<KeyName<'w>> {
        KeyName::parse(word).filter(|_| self.hint == ValueHint::Handle)
    }

    /// Explains a refusal: names the valid values, and the refused word unless it may be a
    /// password.
    pub(super) fn explain_rejection(&self, word: &str, vendor: Vendor) -> String {
        let (name, takes) = (self.name, self.takes());
        if self.secret {
            return format!("{name}: must be {takes}");
        }
        let shown = word.escape_debug();
        if self.hint == ValueHint::Handle {
            return format!(
                "{name} {shown}: must be a key handle (a decimal number); to look one up, run \
                 findKey -l LABEL"
            );
        }
        let suggestion = value_names::suggestion(&self.named_values(vendor), word);
        format!("{name} {shown}: must be {takes}{suggestion}")
    }
}

/// A flag of any type, for tables.
pub trait AnyFlag: Sync {
    /// The part of the declaration that doesn't depend on the type.
    fn declaration(&self) -> &Declaration;

    fn read(&self, word: &str) -> Result<Box<dyn Any>, Rejection>;
}

impl<T: FlagValue> AnyFlag for Flag<T> {
    fn declaration(&self) -> &Declaration {
        &self.declaration
    }

    fn read(&self, word: &str) -> Result<Box<dyn Any>, Rejection> {
        let value = (self.read)(word)?;
        Ok(Box::new(value))
    }
}

impl<T: FlagValue> Flag<T> {
    pub const fn optional(
        name: &'static str,
        placeholder: &'static str,
        explanation: &'static [&'static str],
        read: fn(&str) -> Result<T, Rejection>,
    ) -> Self {
        let mut flag = Self::required(name, placeholder, "", explanation, read);
        flag.declaration.optional = true;
        flag
    }

    /// A required flag, with the message for when it is missing.
    pub const fn required(
        name: &'static str,
        placeholder: &'static str,
        missing: &'static str,
        explanation: &'static [&'static str],
        read: fn(&str) -> Result<T, Rejection>,
    ) -> Self {
        let declaration = Declaration {
            name,
            placeholder,
            optional: false,
            missing,
            missing_plainly: false,
            requirement: None,
            description: explanation,
            hidden: false,
            choices: &[],
            choice_text: |_, _| String::new(),
            valid: T::VALID,
            takes: T::TAKES,
            default: "",
            repeats: false,
            secret: false,
            files_in: |_| Vec::new(),
            hint: T::HINT,
            classes: &ALL_CLASSES,
            only_for: None,
            advice: "",
        };
        Self { declaration, read }
    }
}

impl Flag<Handle> {
    /// Limits the flag to keys of these classes.
    pub const fn classes(mut self, classes: &'static [Class]) -> Self {
        self.declaration.classes = classes;
        self
    }
}

impl<T: FlagValue> Flag<T> {
    /// The same flag, with this placeholder in the syntax.
    pub const fn shown_as(mut self, placeholder: &'static str) -> Self {
        self.declaration.placeholder = placeholder;
        self
    }

    /// The same flag, with this message for when it is missing.
    pub const fn if_missing(mut self, message: &'static str) -> Self {
        self.declaration.missing = message;
        self
    }

    /// The same flag, with these lines in the help.
    pub const fn explained(mut self, lines: &'static [&'static str]) -> Self {
        self.declaration.description = lines;
        self
    }

    /// The same flag, which the help omits.
    pub const fn hidden(mut self) -> Self {
        self.declaration.hidden = true;
        self
    }

    /// The same flag, with this reader of its value.
    pub const fn read_by(self, read: fn(&str) -> Result<T, Rejection>) -> Self {
        Self { read, ..self }
    }

    /// The same flag, limited to these values. `text` formats each of them for the end of the
    /// explanation, beginning with the separator from the one before.
    pub const fn choices(mut self, choices: Choices, text: fn(&str, &str) -> String) -> Self {
        self.declaration.choices = choices;
        self.declaration.choice_text = text;
        self.valid(Valid::Choices(choices))
    }

    pub const fn valid(mut self, values: Valid) -> Self {
        self.declaration.valid = values;
        self
    }

    /// The same flag, for the numbers in these ranges.
    pub const fn numbers(self, ranges: &'static [RangeInclusive<u64>]) -> Self {
        self.valid(Valid::Numbers(ranges))
    }

    /// The same flag, with a template for [`Valid::describe`].
    pub const fn takes(mut self, values: &'static str) -> Self {
        self.declaration.takes = values;
        self
    }

    /// The same flag, with this default.
    pub const fn default(mut self, value: &'static str) -> Self {
        self.declaration.default = value;
        self
    }

    /// The same flag, whose absence is reported without `Error: `.
    pub const fn plain_if_missing(mut self) -> Self {
        self.declaration.missing_plainly = true;
        self
    }

    /// The same flag, which is required only as this rule says.
    pub const fn requirement(mut self, rule: &'static str) -> Self {
        self.declaration.requirement = Some(rule);
        self
    }

    /// The same flag, with advice on how to get a value.
    pub const fn advice(mut self, advice: &'static str) -> Self {
        self.declaration.advice = advice;
        self
    }

    /// The same flag, for which completion offers these values.
    pub const fn hint(mut self, hint: ValueHint) -> Self {
        self.declaration.hint = hint;
        self
    }

    /// The same flag, which only this vendor's client has.
    pub const fn only_for(mut self, vendor: Vendor) -> Self {
        self.declaration.only_for = Some(vendor);
        self
    }

    /// The same flag, whose value is a password.
    pub const fn secret(mut self) -> Self {
        self.declaration.secret = true;
        self
    }

    /// The same flag, whose file names other files, listed by `files_in`.
    pub const fn lists_files(mut self, files_in: fn(&Path) -> Vec<PathBuf>) -> Self {
        self.declaration.files_in = files_in;
        self
    }

    /// The same flag, which may be given again: the last one counts.
    pub const fn repeatable(mut self) -> Self {
        self.declaration.repeats = true;
        self
    }
}

impl Flag<()> {
    /// The same flag, which may be given once only.
    pub const fn once(mut self) -> Self {
        self.declaration.repeats = false;
        self
    }

    /// A flag without a value; it may be repeated.
    pub const fn switch(name: &'static str, explanation: &'static [&'static str]) -> Self {
        let mut flag = Self::optional(name, "", explanation, |_| Ok(()));
        flag.declaration.repeats = true;
        flag
    }
}
