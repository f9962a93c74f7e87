//! Advice that kmu adds to a warning or an error, optionally with a command for the user to run.

use std::fmt;

/// Advice, optionally with a command to run. It is displayed on one line, for JSON and logs. The
/// alternate form (`{:#}`), used on terminals, puts the command on its own indented line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hint {
    text: String,
    command: Option<String>,
    /// What a replay shows instead, if the advice doesn't apply there.
    cause: Option<String>,
    stable_text: Option<String>,
}

impl Hint {
    pub fn with_command(text: impl Into<String>, command: impl Into<String>) -> Self {
        Self { text: text.into(), command: Some(command.into()), cause: None, stable_text: None }
    }

    /// Sets the text that a replay shows in place of this hint.
    pub fn with_cause(self, cause: impl Into<String>) -> Self {
        Self { cause: Some(cause.into()), ..self }
    }

    /// The text to show in a replay. That never includes the command, which is meant for the
    /// user's own cluster and directory, and may contain a default password.
    pub(crate) fn in_replay(&self) -> Option<&str> {
        match (&self.cause, &self.command) {
            (Some(cause), _) => Some(cause),
            (None, Some(_)) => None,
            (None, None) => Some(&self.text),
        }
    }

    /// Sets what [`Hint::stable_text`] returns, for a hint that suggests an unused file name.
    pub(crate) fn with_stable_text(self, text: String) -> Self {
        Self { stable_text: Some(text), ..self }
    }

    /// The hint for standard output, which must not depend on unrelated files.
    pub(crate) fn stable_text(&self) -> String {
        self.stable_text.clone().unwrap_or_else(|| self.to_string())
    }

    /// Prefixes the hint with a script's line number.
    pub(crate) fn at_line(&self, number: usize) -> Self {
        Self { text: format!("line {number}: {}", self.text), ..self.clone() }
    }
}

impl<T: Into<String>> From<T> for Hint {
    fn from(text: T) -> Self {
        Self { text: text.into(), command: None, cause: None, stable_text: None }
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { text, command, .. } = self;
        match command {
            None => formatter.write_str(text),
            Some(command) if formatter.alternate() => write!(formatter, "{text}:\n  {command}"),
            Some(command) => write!(formatter, "{text}: {command}"),
        }
    }
}
