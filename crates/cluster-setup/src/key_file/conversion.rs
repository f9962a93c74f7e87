//! The shell commands that convert a file to a PEM key without overwriting anything.

use std::path::Path;

use kmu_hsm::crypto::diagnosis::{self, Cause};
use kmu_hsm::crypto::{Error, pem};

use crate::suggestion::{quoted_path, unused_name};
use crate::text::{Encoding, utf8};

/// How many characters of the input's name are repeated in the output's name.
const MAX_STEM_LENGTH: usize = 64;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum KeyKind {
    Public,
    Private,
}

impl KeyKind {
    /// Checks that `text` has a usable PEM key of this kind.
    pub fn check(self, text: &[u8]) -> Result<(), Error> {
        match self {
            Self::Public => pem::read_public_key(text).map(drop),
            Self::Private => pem::read_private_key(text).map(drop),
        }
    }

    /// Explains why [`Self::check`] rejects `text`, if its key is well-formed.
    pub fn diagnose(self, text: &[u8]) -> Option<Cause> {
        match self {
            Self::Public => diagnosis::of_public_pem(text),
            Self::Private => diagnosis::of_private_pem(text),
        }
    }
}

/// Why a file has no usable key, and how to get one.
pub struct Problem {
    pub description: String,
    /// Replaces `description` in output that scripts may match.
    pub stable_description: Option<String>,
    pub conversion: Option<Conversion>,
}

impl Problem {
    pub fn new(description: impl ToString) -> Self {
        Self { description: description.to_string(), stable_description: None, conversion: None }
    }

    pub fn solved_by(description: impl ToString, conversion: Conversion) -> Self {
        Self { conversion: Some(conversion), ..Self::new(description) }
    }

    /// Sets the caveat of the conversion, if there are both.
    pub fn with_caveat(mut self, caveat: Option<Caveat>) -> Self {
        if caveat.is_some()
            && let Some(conversion) = &mut self.conversion
        {
            conversion.caveat = caveat;
        }
        self
    }

    /// Describes the problem more precisely, except in output that scripts may match.
    pub fn refined(self, description: &str) -> Self {
        Self {
            description: description.to_owned(),
            stable_description: Some(self.description),
            conversion: self.conversion,
        }
    }
}

/// A command that writes a PEM key to a new file.
pub struct Conversion {
    /// The command, in which `FILE` stands for the input's path, `INPUT` for OpenSSL's `-inform`
    /// and `-in` options, and `OUTPUT` for the new file, which must be created with `>`.
    ///
    /// A command that asks for a password should hold its output in a variable, so that a typo
    /// leaves no empty file in the way of a retry.
    pub template: &'static str,
    pub input: Input,
    pub output: Output,
    pub caveat: Option<Caveat>,
}

/// A limit of a conversion, which only the message for standard error mentions.
pub enum Caveat {
    /// The command may fail with OpenSSL 1.1.1 or LibreSSL.
    NeedsOpenSsl3,
    /// The command fails on this file, for the given reason.
    Fails(String),
}

/// A conversion as shell commands, which differ only in the output file's name.
pub struct Commands {
    /// Writes to the default name, and fails if that is taken.
    pub stable: String,
    /// Writes to a name that is unused in the current directory.
    pub working: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Input {
    Text,
    Der,
}

pub enum Output {
    /// A file without secrets, whose name starts with `stem`.
    Public { stem: &'static str },
    /// A file of mode 600, which is named after the input.
    Private,
}

impl From<KeyKind> for Output {
    fn from(kind: KeyKind) -> Self {
        match kind {
            KeyKind::Public => Self::Public { stem: "public" },
            KeyKind::Private => Self::Private,
        }
    }
}

pub const REWRITE_PUBLIC_KEY: &str = "openssl pkey -pubin INPUT > OUTPUT";
pub const REWRITE_PRIVATE_KEY: &str = "openssl pkey INPUT > OUTPUT";

impl Conversion {
    /// Writes a PEM key again, in strict DER.
    pub fn reencode(kind: KeyKind) -> Self {
        let template = match kind {
            KeyKind::Public => REWRITE_PUBLIC_KEY,
            KeyKind::Private => REWRITE_PRIVATE_KEY,
        };
        Self { template, input: Input::Text, output: kind.into(), caveat: None }
    }

    /// Gets the `wanted` key from a `source` key, and replaces its explicit curve parameters with
    /// the curve's name.
    pub fn name_curve(source: KeyKind, input: Input, wanted: KeyKind) -> Self {
        let template = match (source, wanted) {
            (KeyKind::Public, _) => "openssl ec -pubin INPUT -param_enc named_curve > OUTPUT",
            (KeyKind::Private, KeyKind::Public) => {
                "openssl ec INPUT -pubout -param_enc named_curve > OUTPUT"
            }
            (KeyKind::Private, KeyKind::Private) => {
                "openssl ec INPUT -param_enc named_curve > OUTPUT"
            }
        };
        Self { template, input, output: wanted.into(), caveat: Some(Caveat::NeedsOpenSsl3) }
    }

    /// The commands that convert `file`, or `None` if they wouldn't work when pasted.
    pub fn commands(&self, file: &Path, content: &[u8]) -> Option<Commands> {
        let path = pasteable_path(file)?;
        if self.input == Input::Text && !is_plain_text(content) {
            return None;
        }

        let stem = match self.output {
            Output::Public { stem } => stem.to_owned(),
            Output::Private => converted_stem(file),
        };
        Some(Commands {
            stable: self.command(&path, &format!("{stem}.pem")),
            working: self.command(&path, &unused_name(&stem, "pem")),
        })
    }

    fn command(&self, path: &str, output_name: &str) -> String {
        let input_options = match self.input {
            Input::Text => "-in FILE",
            Input::Der => "-inform DER -in FILE",
        };
        // Insert the path last, because it may contain a placeholder.
        let command = self
            .template
            .replace("INPUT", input_options)
            .replace("OUTPUT", output_name)
            .replace("FILE", path);

        // If the name is taken by the time the command runs, `set -C` makes `>` fail.
        match self.output {
            Output::Public { .. } => format!("(set -C; {command})"),
            Output::Private => format!("(umask 077; set -C; {command})"),
        }
    }
}

/// `file` as a shell word. Returns `None` if a message can't show its name exactly, or if it can be
/// read only once.
fn pasteable_path(file: &Path) -> Option<String> {
    let name = file.to_str()?;
    let is_descriptor = name == "/dev/stdin" || file.starts_with("/dev/fd");
    let is_special = file.metadata().is_ok_and(|metadata| !metadata.is_file());
    if is_descriptor || is_special || name.contains(char::is_control) {
        return None;
    }
    Some(quoted_path(name))
}

/// Whether other programs can read the text. Unlike kmu, they don't accept UTF-16, or lines that
/// end with a bare CR.
fn is_plain_text(content: &[u8]) -> bool {
    let (_, byte_order_mark) = Encoding::detect(content);
    utf8(content)[..] == content[byte_order_mark.len()..]
}

/// Derives a lowercase name that needs no quotes, such as `converted-server` from `Server.pfx`.
fn converted_stem(file: &Path) -> String {
    let mut stem = file.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
    stem.retain(|character| character.is_ascii_alphanumeric() || "-_".contains(character));
    stem.truncate(MAX_STEM_LENGTH);
    if stem.is_empty() { String::from("converted") } else { format!("converted-{stem}") }
}
