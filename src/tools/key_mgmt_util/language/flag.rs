//! How a flag is declared: its name, value, help text and error messages.

use std::any::Any;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use super::valid::Valid;
use super::value::{FlagValue, ValueHint};
use crate::shell::completion::Choice;
use crate::tools::common::key_name::{ALL_CLASSES, KeyName};
use crate::tools::common::value_names;
use kmu_hsm::key::Class;
use kmu_hsm::names::Handle;
use kmu_hsm::settings::Vendor;

/// A usage error message. The variants differ in indentation, prefix and line breaks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// An indented message prefixed with `Error: `.
    Error(String),
    /// An indented message without the `Error: ` prefix.
    Plain(String),
    /// Like `Error`, but not indented.
    Unindented(String),
    /// Like [`Message::Error`], but without a trailing newline.
    NoNewline(String),
    /// An unindented message with no prefix and no leading blank line.
    Remark(String),
    /// An error for a value that would be valid outside FIPS mode. It's printed as a bare line,
    /// like [`Message::Remark`], and kmu adds a hint about FIPS mode.
    FipsRemark(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnreadableFile {
    pub path: PathBuf,
    /// True if the file is readable but empty.
    pub empty: bool,
    /// The cause, which kmu reports but the real client doesn't.
    pub reason: String,
}

impl UnreadableFile {
    /// Formats the path and the cause as a diagnostic.
    pub fn detail(&self) -> String {
        format!("{}: {}", self.path.display(), self.reason)
    }
}

/// What happens when a flag's file can't be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IfUnreadable {
    /// The command doesn't run. A required flag is also reported as missing, while for an optional
    /// flag the help is shown with no further error.
    CountAsMissing,
    ShowHelp,
    /// The command runs anyway. It must call [`super::Arguments::is_unreadable`] to find out
    /// whether the flag's file was read.
    Continue,
}

/// Why a flag's parser rejected a value, which determines what is printed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rejection {
    /// The value is malformed, as in `-k abc`. A required flag then gets the same error as if it
    /// were omitted; an optional flag gets an "Invalid value" error.
    CountsAsMissing,
    /// The value is invalid for the given reason, which is printed after `Error: `. If the flag is
    /// required, it's also reported as missing.
    ErrorAndMissing(String),
    /// The flag's file can't be read. Holds the error to report and what to do next.
    UnreadableFile(UnreadableFile, IfUnreadable),
    /// The command's help is shown without a message.
    ShowHelp,
    /// The value is invalid for the given reason, which is printed before the command's help.
    Message(Message),
    /// The value isn't a known curve ID. An error and the list of curves replace the command's
    /// help. The real client stops parsing at this value, so kmu reports any later errors on
    /// standard error only.
    UnknownCurve,
}

impl Rejection {
    /// Creates a rejection that prints `Error: ` and `text`, followed by the command's help.
    pub fn error(text: impl Into<String>) -> Self {
        Self::Message(Message::Error(text.into()))
    }
}

/// A flag whose value is parsed into a `T`. A flag that takes no value has `T = ()`.
pub struct Flag<T: 'static> {
    /// The flag's metadata, which doesn't depend on `T`.
    pub declaration: Declaration,
    /// Parses the value. Called once per occurrence of the flag.
    pub read: fn(&str) -> Result<T, Rejection>,
}

// Implemented by hand because deriving would require `T: Copy` and `T: Clone`.
impl<T> Copy for Flag<T> {}

impl<T> Clone for Flag<T> {
    fn clone(&self) -> Self {
        *self
    }
}

/// A flag's name, help text and other metadata that is independent of its value type.
#[derive(Clone, Copy, Debug)]
pub struct Declaration {
    /// The flag's name, including the leading dash.
    pub name: &'static str,
    /// The value's placeholder in the syntax line, including angle brackets and spaces. Empty if
    /// the flag takes no value.
    pub placeholder: &'static str,
    pub optional: bool,
    /// The error message when a required flag is missing. If empty, only the help is printed.
    pub missing: &'static str,
    /// True if the message for a missing flag is printed without the `Error: ` prefix.
    pub missing_plainly: bool,
    /// Describes when a conditionally required flag is needed. The command itself enforces the
    /// rule.
    pub requirement: Option<&'static str>,
    /// The flag's help text, line by line, excluding the list of choices.
    pub description: &'static [&'static str],
    /// Whether the help omits the flag.
    hidden: bool,
    /// The (value, name) pairs listed in the help and offered by completion.
    pub choices: Choices,
    /// Formats one choice for the help text, including its leading separator.
    choice_text: fn(&str, &str) -> String,
    /// The values that the help lists as valid for this flag. The parser may accept more, and leave
    /// them for the command or the HSM to reject.
    pub valid: Valid,
    /// A template that describes the valid values, such as `name of {} bytes`. Each `{}` is
    /// replaced with a range or value from `valid`.
    takes: &'static str,
    /// Describes the default value. Empty if the flag is required or takes no value.
    pub default: &'static str,
    /// Whether the flag can be repeated. The last value wins.
    pub repeats: bool,
    /// Whether the value is a password, which must not be stored or shown.
    pub secret: bool,
    /// Whether the value names a file that the command writes, and doesn't read.
    pub is_output: bool,
    /// Given the file passed to this flag, returns the other files that the command will read. For
    /// example, an `approveToken` template names the token and approval files.
    pub files_in: fn(&Path) -> Vec<PathBuf>,
    /// The kind of value that the flag takes, such as a file or a key handle. Tab completion uses
    /// it to suggest values.
    pub hint: ValueHint,
    /// The classes of key that this flag takes. Tab completion and selecting a key by label
    /// (`-k @LABEL`) skip keys of other classes.
    pub classes: &'static [Class],
    /// The only vendor whose client has the flag; `None` if all have it.
    pub only_for: Option<Vendor>,
    /// Advice on how to find a value, shown if the flag is omitted. May be empty.
    pub advice: &'static str,
}

pub type Choices = &'static [(&'static str, &'static str)];

impl Declaration {
    /// Whether the flag takes no value.
    pub fn is_switch(&self) -> bool {
        self.placeholder.is_empty()
    }

    /// The flag's help text, line by line. Empty for a hidden flag.
    pub fn explanation(&self) -> Vec<String> {
        if self.hidden {
            return Vec::new();
        }

        let mut text = self.description.join("\n");
        if !self.choices.is_empty() {
            for (value, name) in self.choices {
                text += &(self.choice_text)(value, name);
            }
            // No separator follows the last choice.
            text.truncate(text.trim_end_matches([',', ';']).len());
        }
        text.split('\n').map(str::to_owned).collect()
    }

    /// Describes the valid values. Empty for a flag that takes no value.
    pub fn takes(&self) -> String {
        self.valid.describe(self.takes)
    }

    /// Returns this flag's values that have symbolic names, such as 31 for `AES`. The list of
    /// curves depends on `vendor`.
    pub fn named_values(&self, vendor: Vendor) -> Vec<Choice> {
        match self.hint {
            ValueHint::Curve => value_names::curves(vendor),
            ValueHint::Attribute => value_names::attributes(),
            _ => self.choices.iter().map(|(value, name)| value_names::named(value, name)).collect(),
        }
    }

    /// Parses `word` as a key name. Returns `None` if it isn't one, or if this flag doesn't take a
    /// key handle.
    pub fn key_name<'w>(&self, word: &'w str) -> Option<KeyName<'w>> {
        if self.hint != ValueHint::Handle {
            return None;
        }
        KeyName::parse(word)
    }

    /// The real tool's message when this flag is missing, if it prints one.
    pub(super) fn missing_message(&self) -> Option<Message> {
        if self.missing.is_empty() {
            return None;
        }
        let text = self.missing.to_owned();
        Some(if self.missing_plainly { Message::Plain(text) } else { Message::Error(text) })
    }

    /// kmu's explanation when this flag is omitted.
    pub(super) fn explain_omission(&self) -> String {
        if self.advice.is_empty() {
            format!("{} is missing", self.name)
        } else {
            self.advice.to_owned()
        }
    }

    /// Explains why `word` was rejected and lists the valid values. Omits `word` if the flag is
    /// secret.
    pub(super) fn explain_rejection(&self, word: &str, vendor: Vendor) -> String {
        let name = self.name;
        let takes = self.takes();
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

/// A type-erased flag, so that flags with different value types can share a list.
pub trait AnyFlag: Sync {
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

    /// Declares a required flag. `missing` is the error message if it's omitted.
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
            is_output: false,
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

impl Flag<PathBuf> {
    /// Marks the file as one that the command writes.
    pub const fn output(mut self) -> Self {
        self.declaration.is_output = true;
        self
    }
}

impl<T: FlagValue> Flag<T> {
    /// Sets the placeholder shown in the syntax line.
    pub const fn shown_as(mut self, placeholder: &'static str) -> Self {
        self.declaration.placeholder = placeholder;
        self
    }

    /// Sets the error message for when the flag is missing.
    pub const fn if_missing(mut self, message: &'static str) -> Self {
        self.declaration.missing = message;
        self
    }

    /// Sets the flag's help text.
    pub const fn explained(mut self, lines: &'static [&'static str]) -> Self {
        self.declaration.description = lines;
        self
    }

    /// Omits the flag from the help.
    pub const fn hidden(mut self) -> Self {
        self.declaration.hidden = true;
        self
    }

    /// Replaces the value parser.
    pub const fn read_by(self, read: fn(&str) -> Result<T, Rejection>) -> Self {
        Self { read, ..self }
    }

    /// Declares `choices` as the valid values, without making the parser enforce them. `text`
    /// formats each choice for the help text, including its leading separator.
    pub const fn choices(mut self, choices: Choices, text: fn(&str, &str) -> String) -> Self {
        self.declaration.choices = choices;
        self.declaration.choice_text = text;
        self.valid(Valid::Choices(choices))
    }

    pub const fn valid(mut self, values: Valid) -> Self {
        self.declaration.valid = values;
        self
    }

    /// Declares the numbers in `ranges` as the valid values.
    pub const fn numbers(self, ranges: &'static [RangeInclusive<u64>]) -> Self {
        self.valid(Valid::Numbers(ranges))
    }

    /// Sets the description of the valid values, such as `name of {} bytes`. [`Valid::describe`]
    /// fills in each `{}`.
    pub const fn takes(mut self, values: &'static str) -> Self {
        self.declaration.takes = values;
        self
    }

    /// Sets the default value shown in the help.
    pub const fn default(mut self, value: &'static str) -> Self {
        self.declaration.default = value;
        self
    }

    /// Omits the `Error: ` prefix from the message that is printed when this flag is missing.
    pub const fn plain_if_missing(mut self) -> Self {
        self.declaration.missing_plainly = true;
        self
    }

    /// Documents when the flag is required.
    pub const fn requirement(mut self, rule: &'static str) -> Self {
        self.declaration.requirement = Some(rule);
        self
    }

    /// Sets the advice shown if the flag is omitted.
    pub const fn advice(mut self, advice: &'static str) -> Self {
        self.declaration.advice = advice;
        self
    }

    /// Sets the kind of value that completion offers.
    pub const fn hint(mut self, hint: ValueHint) -> Self {
        self.declaration.hint = hint;
        self
    }

    /// Restricts the flag to one vendor's client.
    pub const fn only_for(mut self, vendor: Vendor) -> Self {
        self.declaration.only_for = Some(vendor);
        self
    }

    /// Marks the value as a password.
    pub const fn secret(mut self) -> Self {
        self.declaration.secret = true;
        self
    }

    /// Sets the function that lists the files referenced by this flag's file.
    pub const fn lists_files(mut self, files_in: fn(&Path) -> Vec<PathBuf>) -> Self {
        self.declaration.files_in = files_in;
        self
    }

    /// Allows the flag to be repeated. The last value wins.
    pub const fn repeatable(mut self) -> Self {
        self.declaration.repeats = true;
        self
    }
}

impl Flag<()> {
    /// Disallows repeating the flag.
    pub const fn once(mut self) -> Self {
        self.declaration.repeats = false;
        self
    }

    /// Declares a flag that takes no value. It may be repeated.
    pub const fn switch(name: &'static str, explanation: &'static [&'static str]) -> Self {
        let mut flag = Self::optional(name, "", explanation, |_| Ok(()));
        flag.declaration.repeats = true;
        flag
    }
}
