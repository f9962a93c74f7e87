//! Reads keys from PEM files. If a file has no usable key, the error names the cause and, where a
//! simple one exists, suggests a command that converts the file.
//!
//! The full message is for standard error. Golden tests compare standard output, so the messages
//! for it keep their wording, and name the same output file even if that exists.

mod conversion;
mod format;
mod layout;

use std::fmt;
use std::path::Path;

use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::diagnosis::Cause;
use kmu_hsm::crypto::{Error, pem};

use crate::text::utf8;
use crate::typography;
use conversion::{Caveat, Conversion, Input, KeyKind, Problem};

/// The error for a file without a usable key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct Unusable {
    /// The underlying parse error.
    pub error: Error,
    cause: Box<str>,
    explanation: String,
    command: Option<String>,
    json_message: String,
    stable_message: String,
    is_refined: bool,
    has_better_advice: bool,
}

impl Unusable {
    /// Splits the message into the explanation and the suggested conversion command, if any.
    #[must_use]
    pub fn split_command(&self) -> (&str, Option<&str>) {
        (&self.explanation, self.command.as_deref())
    }

    /// What is wrong with the file, without any advice on converting it.
    #[doc(hidden)]
    #[must_use]
    pub fn bare_cause(&self) -> &str {
        &self.cause
    }

    /// The message for JSON on standard output.
    #[doc(hidden)]
    #[must_use]
    pub fn json_message(&self) -> &str {
        &self.json_message
    }

    /// Whether the full message has advice that those for standard output lack, such as an unused
    /// file name.
    #[doc(hidden)]
    #[must_use]
    pub fn has_better_advice(&self) -> bool {
        self.has_better_advice
    }

    /// The message for `cloudhsm_mgmt_util`'s standard output, whose wording scripts may match.
    #[doc(hidden)]
    #[must_use]
    pub fn stable_message(&self) -> &str {
        &self.stable_message
    }

    /// Whether the full message names the cause more precisely than [`Self::stable_message`].
    #[doc(hidden)]
    #[must_use]
    pub fn is_refined(&self) -> bool {
        self.is_refined
    }

    fn new(error: Error, explanation: String) -> Self {
        Self {
            error,
            cause: explanation.as_str().into(),
            json_message: explanation.clone(),
            stable_message: explanation.clone(),
            explanation,
            command: None,
            is_refined: false,
            has_better_advice: false,
        }
    }

    /// Puts the `problem` with `file` into words, with its command if that would work.
    fn from_problem(error: Error, problem: Problem, file: &Path, content: &[u8]) -> Self {
        let stable_description =
            problem.stable_description.as_ref().unwrap_or(&problem.description);

        // Point out characters such as typographic dashes, unless the file is binary.
        let text = utf8(content);
        let valid_text = std::str::from_utf8(&text).unwrap_or_default();
        let mut unusable = Self {
            stable_message: typography::explain(stable_description, valid_text),
            is_refined: problem.stable_description.is_some(),
            ..Self::new(error, typography::explain(&problem.description, valid_text))
        };

        let Some(conversion) = problem.conversion else { return unusable };
        let Some(commands) = conversion.commands(file, content) else { return unusable };
        unusable.stable_message += &format!("; this gets its key out: {}", commands.stable);
        unusable.json_message += &format!("; convert it with: {}", commands.stable);

        unusable.has_better_advice =
            conversion.caveat.is_some() || commands.working != commands.stable;
        match conversion.caveat {
            None => unusable.explanation += "; convert it with",
            Some(Caveat::NeedsOpenSsl3) => {
                unusable.explanation += "; using OpenSSL 3, convert it with"
            }
            Some(Caveat::Fails(reason)) => {
                unusable.explanation += &format!("; {reason}");
                return unusable;
            }
        }
        unusable.command = Some(commands.working);
        unusable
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
        Self::new(error, error.to_string())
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
        return Unusable::new(error, explanation);
    }

    // Blame the key if the file has a well-formed one, and otherwise the file.
    if let Some(problem) = key_problem(error, &text, wanted) {
        let unusable = Unusable::from_problem(error, problem, file, content);
        return Unusable { stable_message: error.to_string(), is_refined: true, ..unusable };
    }
    Unusable::from_problem(error, file_problem(error, content, wanted), file, content)
}

/// Explains why the well-formed PEM key in `text`, if there is one, was rejected with `error`.
fn key_problem(error: Error, text: &[u8], wanted: KeyKind) -> Option<Problem> {
    if error == Error::ExplicitCurve {
        return Some(Problem::solved_by(
            error,
            Conversion::name_curve(wanted, Input::Text, wanted),
        ));
    }

    let cause = wanted.diagnose(text)?;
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
