//! Reads keys from PEM files. If a file has no usable key, the error names the cause and, where a
//! simple one exists, suggests a command that converts the file.

mod conversion;
mod format;
mod layout;

use std::fmt;
use std::path::Path;

use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::diagnosis::{self, Cause};
use kmu_hsm::crypto::{Error, pem};

use crate::text::utf8;
use crate::typography;
use conversion::{Conversion, KeyKind, Problem};

/// The error for a file without a usable key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct Unusable {
    /// The underlying parse error.
    pub error: Error,
    explanation: String,
    command: Option<String>,
    refines_error: bool,
}

impl Unusable {
    /// Splits the message into the explanation and the suggested conversion command, if any.
    #[must_use]
    pub fn split_command(&self) -> (&str, Option<&str>) {
        (&self.explanation, self.command.as_deref())
    }

    /// Whether a PEM key was found, and the message says more about it than `error` does.
    #[doc(hidden)]
    #[must_use]
    pub fn refines_error(&self) -> bool {
        self.refines_error
    }
}

impl fmt::Display for Unusable {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.command {
            Some(command) => write!(formatter, "{}: {command}", self.explanation),
            None => formatter.write_str(&self.explanation),
        }
    }
}

impl From<Error> for Unusable {
    fn from(error: Error) -> Self {
        Self { error, explanation: error.to_string(), command: None, refines_error: false }
    }
}

/// Parses a PEM public key from `content`. `file` is used only in error messages.
///
/// # Errors
/// If there is no valid public key. The message says what the file contains instead, if known. A
/// command that it suggests writes to a new file in the current directory.
pub fn read_public_key(file: &Path, content: &[u8]) -> Result<PublicKey, Unusable> {
    pem::read_public_key(&utf8(content))
        .map_err(|error| explain(error, file, content, KeyKind::Public))
}

/// Parses a PEM private key from `content`. `file` is used only in error messages.
///
/// # Errors
/// As [`read_public_key`].
pub fn read_private_key(file: &Path, content: &[u8]) -> Result<PrivateKey, Unusable> {
    pem::read_private_key(&utf8(content))
        .map_err(|error| explain(error, file, content, KeyKind::Private))
}

/// Adds an explanation to a parse error, and a conversion command if one is known.
fn explain(error: Error, file: &Path, content: &[u8], wanted: KeyKind) -> Unusable {
    let text = utf8(content);
    if text.len() > pem::MAX_LENGTH {
        let limit = pem::MAX_LENGTH;
        let explanation =
            format!("it is longer than {limit} bytes: put the key in a file of its own");
        return Unusable { explanation, ..error.into() };
    }

    // Blame the key if the file has a well-formed one, and otherwise the file.
    let problem_in_key = key_problem(error, &text, wanted);
    let refines_error = problem_in_key.is_some();
    let problem = problem_in_key.unwrap_or_else(|| file_problem(error, content, wanted));
    let command = problem.conversion.and_then(|conversion| conversion.command(file, content));

    // Point out characters such as typographic dashes, unless the file is binary.
    let valid_text = std::str::from_utf8(&text).unwrap_or_default();
    let mut explanation = typography::explain(&problem.description, valid_text);
    if command.is_some() {
        explanation += "; this gets its key out";
    }
    Unusable { error, explanation, command, refines_error }
}

/// Explains why the well-formed PEM key in `text`, if there is one, was rejected with `error`.
fn key_problem(error: Error, text: &[u8], wanted: KeyKind) -> Option<Problem> {
    if error == Error::ExplicitCurve {
        return Some(Problem::solved_by(error, Conversion::name_curve(wanted)));
    }

    let cause = match wanted {
        KeyKind::Public => diagnosis::of_public_pem(text)?,
        KeyKind::Private => diagnosis::of_private_pem(text)?,
    };
    match cause {
        Cause::NotDer => Some(Problem::solved_by(cause, Conversion::reencode(wanted))),
        _ => Some(Problem::new(cause)),
    }
}

/// Says what the file holds instead of a PEM key. For a corrupt key, repeats `error`.
fn file_problem(error: Error, content: &[u8], wanted: KeyKind) -> Problem {
    if !matches!(error, Error::NoKey | Error::Encrypted) {
        return Problem::new(error);
    }
    layout::problem(content, wanted).unwrap_or_else(|| format::problem(content, wanted))
}
