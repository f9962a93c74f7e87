//! The types that declare a command's arguments, and the parameters that several commands share.

use crate::tools::common::key_name::{ALL_CLASSES, KeyName};
use kmu_hsm::key::Class;

/// What an argument stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueKind {
    UserType,
    UserName,
    /// A password, or [`HIDDEN`].
    Password,
    UserId,
    /// The ID of a user with whom a key can be shared.
    OtherCryptoUser,
    Handle,
    Attribute,
    Service,
    Server,
    Approvers,
    /// One of these numbers, which messages describe with this text.
    OneOf(&'static [u8], &'static str),
    Text,
    InputFile,
    /// A template that names the token and approval files to read.
    ApprovalFile,
    OutputFile,
}

/// How an argument is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    Required,
    /// May be left out at the end of the line.
    Optional,
    /// Required, and follows this word: `server <server ID>`.
    AfterKeyword(&'static str),
    /// Required, and may follow this flag: `[-k] <key-handle>`.
    AfterOptionalFlag(&'static str),
    /// May be left out together with this flag: `[-2fa <file>]`.
    Flagged(&'static str),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// The name in messages.
    pub name: &'static str,
    /// The text between the angle brackets of the usage line.
    label: &'static str,
    pub kind: ValueKind,
    pub form: Form,
    /// The classes of key that a name such as `@LABEL` can select.
    pub classes: &'static [Class],
}

/// The word that stands in for a password to have the command prompt for it.
pub const HIDDEN: &str = "-hpswd";

pub const USER_TYPE: Parameter = Parameter::new("user-type", ValueKind::UserType);
pub const USER_NAME: Parameter = Parameter::new("user-name", ValueKind::UserName);
pub const USER_ID: Parameter = Parameter::new("user id", ValueKind::UserId);
pub const PASSWORD: Parameter = Parameter::new("password", ValueKind::Password)
    .shown_as("password | -hpswd")
    .written(Form::Optional);
pub const SECOND_FACTOR: Parameter =
    Parameter::new("/path/to/authdata", ValueKind::OutputFile).written(Form::Flagged("-2fa"));
pub const HANDLE: Parameter = Parameter::new("key handle", ValueKind::Handle);
pub const ATTRIBUTE: Parameter = Parameter::new("attribute id", ValueKind::Attribute);
pub const SERVICE: Parameter = Parameter::new("service", ValueKind::Service);
pub const SERVER_ID: Parameter = Parameter::new("server ID", ValueKind::Server);
pub const FILE: Parameter = Parameter::new("file", ValueKind::OutputFile);
pub const OPTIONAL_FILE: Parameter = FILE.shown_as("output file").written(Form::Optional);

impl ValueKind {
    pub fn is_file(self) -> bool {
        matches!(self, Self::InputFile | Self::ApprovalFile | Self::OutputFile)
    }
}

impl Parameter {
    /// Declares a required argument.
    pub const fn new(name: &'static str, kind: ValueKind) -> Self {
        Self { name, label: name, kind, form: Form::Required, classes: &ALL_CLASSES }
    }

    /// Sets the text that the usage line shows in place of the name.
    pub const fn shown_as(self, label: &'static str) -> Self {
        Self { label, ..self }
    }

    pub const fn written(self, form: Form) -> Self {
        Self { form, ..self }
    }

    pub const fn for_classes(self, classes: &'static [Class]) -> Self {
        Self { classes, ..self }
    }

    /// Parses `word` as a key name. Returns `None` if it isn't one, or if this parameter doesn't
    /// take a key handle.
    pub fn key_name<'w>(&self, word: &'w str) -> Option<KeyName<'w>> {
        if self.kind == ValueKind::Handle { KeyName::parse(word) } else { None }
    }

    pub fn is_required(&self) -> bool {
        !matches!(self.form, Form::Optional | Form::Flagged(_))
    }

    /// The word that precedes the value, if any.
    pub fn flag(&self) -> Option<&'static str> {
        match self.form {
            Form::Required | Form::Optional => None,
            Form::AfterKeyword(flag) | Form::AfterOptionalFlag(flag) | Form::Flagged(flag) => {
                Some(flag)
            }
        }
    }

    pub fn placeholder(&self) -> String {
        format!("<{}>", self.label)
    }

    /// This parameter's part of the usage line.
    pub fn syntax(&self) -> String {
        let value = self.placeholder();
        match self.form {
            // The real tool shows the password as required, although it prompts for a missing one.
            Form::Optional if self.kind != ValueKind::Password => format!("[{value}]"),
            Form::Required | Form::Optional => value,
            Form::AfterKeyword(keyword) => format!("{keyword} {value}"),
            Form::AfterOptionalFlag(flag) => format!("[{flag}] {value}"),
            Form::Flagged(flag) => format!("[{flag} {value}]"),
        }
    }
}
