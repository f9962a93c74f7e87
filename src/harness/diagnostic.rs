//! An error or a warning, with its line number.

use std::{fmt, io};

use crate::recording;

/// An error in a script or recording, or a warning about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The 1-based line number, or `None` if the diagnostic is about the whole file.
    pub line: Option<usize>,
    pub reason: String,
}

/// A diagnostic that doesn't fail its file by default.
pub struct Warning {
    pub diagnostic: Diagnostic,
    /// Whether `--deny-warnings` makes it a failure.
    pub is_deniable: bool,
}

impl Diagnostic {
    pub fn at(line: usize, reason: impl fmt::Display) -> Self {
        Self { line: Some(line), reason: reason.to_string() }
    }

    pub fn without_line(reason: impl fmt::Display) -> Self {
        Self { line: None, reason: reason.to_string() }
    }
}

impl From<recording::Error> for Diagnostic {
    fn from(error: recording::Error) -> Self {
        Self { line: error.line(), reason: error.to_string() }
    }
}

impl From<io::Error> for Diagnostic {
    fn from(error: io::Error) -> Self {
        Self::without_line(error)
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(formatter, "line {line}: ")?;
        }
        formatter.write_str(&self.reason)
    }
}
