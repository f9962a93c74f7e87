//! The questions that the SDK 3 tools ask while a command runs, and the lines that answer them.

use crate::shell::input::words::is_comment;
use crate::shell::tool::{Console, TRAILING_COMMENT_HINT};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// Asks for a password with this prompt. The answer is read from the terminal if there is one,
    /// and is never shown.
    Password(&'static str),
    /// Asks whether to make a change.
    Confirmation,
    /// Asks for the file with the signatures of a second factor.
    SignedFile,
    /// Asks what to do after a failure on one server. Commands don't declare it, because
    /// `cloudhsm_mgmt_util` asks it after any request that fails in global mode.
    Recovery,
    /// Asks for the value of an attribute, in `key_mgmt_util`.
    Boolean,
}

impl Question {
    /// The questions whose answers appear in a transcript.
    pub const VISIBLE: [Self; 4] =
        [Self::Confirmation, Self::SignedFile, Self::Recovery, Self::Boolean];

    /// The text that the answer follows on the same line.
    pub const fn prompt(self) -> &'static str {
        match self {
            Self::Password(prompt) => prompt,
            Self::Confirmation => "Do you want to continue(y/n)?",
            Self::SignedFile => "Enter filename:",
            Self::Recovery => "Retry/Ignore/Abort?(R/I/A):",
            Self::Boolean => "Enter the boolean attribute value (0 or 1):",
        }
    }

    /// Finds a question in a line of a transcript, and returns it with the text after its prompt.
    pub fn find_in(line: &str) -> Option<(Self, &str)> {
        for question in Self::VISIBLE {
            if let Some((_, answer)) = line.split_once(question.prompt()) {
                return Some((question, answer));
            }
        }
        None
    }

    /// Whether the tool takes `line` as the answer. Otherwise, it discards the line, even if that
    /// is a command, and reads the next one.
    pub fn is_answered_by(self, line: &str) -> bool {
        match self {
            Self::Password(_) | Self::SignedFile => true,
            Self::Confirmation => self.is_yes(line).is_some(),
            Self::Recovery => matches!(line.trim(), "R" | "r" | "I" | "i" | "A" | "a"),
            // The real client's scanf skips empty lines.
            Self::Boolean => !line.trim().is_empty(),
        }
    }

    /// Warns and fails `--strict` if `line`, an invalid answer, may be a command, and returns
    /// whether it did. Blank lines, comments and words such as `yes` aren't commands. `nearest`
    /// finds the command that a word resembles.
    pub fn report_lost_command(
        self,
        line: &str,
        nearest: fn(&str) -> Option<&'static str>,
        console: &mut dyn Console,
    ) -> bool {
        let line = line.trim();
        let name = line.split_whitespace().next().and_then(nearest);
        let is_plain_word = name.is_none() && line.chars().all(char::is_alphanumeric);
        if is_comment(line) || is_plain_word {
            return false;
        }

        // The line itself may contain a password.
        console.warn(&format!(
            "a line is read as an invalid answer and doesn't run; first answer {:?}",
            self.prompt()
        ));
        if name.is_none() && line.split_whitespace().nth(1).is_some_and(is_comment) {
            console.warn(TRAILING_COMMENT_HINT);
        }

        note_unanswered(console);
        if let Some(recorder) = console.recorder() {
            recorder.has_lost_command = true;
        }
        true
    }

    /// Reads the answer to a `Confirmation` or a `Boolean`. Returns `None` if it is invalid.
    pub fn is_yes(self, answer: &str) -> Option<bool> {
        match (self, answer.trim()) {
            (Self::Confirmation, "y") => Some(true),
            (Self::Confirmation, "n") => Some(false),
            (Self::Boolean, number) => number.parse().ok().map(|number: i64| number != 0),
            _ => None,
        }
    }
}

/// Makes `--strict` fail the running command, because its question wasn't answered.
pub(crate) fn note_unanswered(console: &mut dyn Console) {
    let failure = "its question wasn't answered";
    console.note_unmet(failure);
    console.note_error(failure);
}
