//! Tracks the input line that the shell is running, so that error messages can report its line
//! number, its command, and why it failed.

use std::cell::RefCell;

use super::input::secrets::Secrecy;
use super::input::words::Word;
use super::outcome::LineOutcome;
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::names::Handle;

#[derive(Default)]
pub struct CurrentLine {
    /// The line number in a script; `None` at a terminal and for a single command.
    pub number: Option<usize>,
    /// The command's name, for `--strict` messages. It is `None` for an unrecognized command, so
    /// that a password typed in place of a command isn't printed.
    pub command: Option<String>,
    /// The error message for a failure that has no HSM return code.
    pub error: Option<String>,
    /// A message about a requirement that the command missed even though it succeeded, such as
    /// "-min_srv 2 wasn't met: the key is on 1 HSM(s)".
    pub unmet: Option<String>,
    /// Whether the command asked a question, but no answer could be read.
    pub lacks_answer: bool,
    /// The line with the carriage returns that may have hidden a flag, if it had any.
    pub(crate) text_with_crs: Option<Word>,
    /// Why `--strict` rejects the command, if one of its flags has become a value.
    pub(crate) strict_rejection: Option<String>,
    /// The key that the command wrapped.
    pub wrapped_key: Option<Handle>,
    /// Whether the line is `$ keys LABEL`, and found no key.
    pub(crate) has_empty_listing: bool,
    /// How the real tool would have run the command differently.
    pub(crate) differences: Vec<Difference>,
    /// Collected only if warnings aren't printed, as in a replay.
    pub explanation: RefCell<Explanation>,
}

/// What a replay needs to say why a command failed.
#[derive(Clone, Default)]
pub struct Explanation {
    /// The hints that a pipe would have shown on standard error.
    pub reasons: Vec<String>,
    /// How many lines at the end of the output are usage text.
    pub usage_lines: usize,
}

impl Explanation {
    /// Drops the reasons that may quote a password from the command's `words`.
    pub(super) fn withhold_secrets(&mut self, words: &[Word], secrecy: &[Secrecy]) {
        for (word, secrecy) in words.iter().zip(secrecy) {
            match secrecy {
                Secrecy::Plain => {}
                Secrecy::Secret => self.reasons.retain(|reason| !reason.contains(word.as_str())),
                // A hint may quote an unexpected word in part, or with escapes.
                Secrecy::Suspect => self.reasons.clear(),
            }
        }
    }
}

impl CurrentLine {
    /// Whether `--strict` treats this input line as a failure, given its `outcome`.
    pub fn has_failed(&self, outcome: LineOutcome) -> bool {
        !outcome.is_success() || self.unmet.is_some()
    }

    /// Describes the failure as `command: error`, omitting whichever part is unknown.
    pub fn failure(&self, outcome: LineOutcome) -> Option<String> {
        let Some(reason) = self.failure_reason(outcome) else { return self.command.clone() };
        match &self.command {
            Some(command) => Some(format!("{command}: {reason}")),
            None => Some(reason),
        }
    }

    /// Why `--strict` treats the line as failed, if that is known.
    fn failure_reason(&self, outcome: LineOutcome) -> Option<String> {
        if outcome.is_success() {
            // A successful command can still miss a requirement such as `-min_srv`.
            return self.unmet.clone();
        }
        if let LineOutcome::Ran(code) = outcome {
            return Some(format!("0x{:02x} ({})", code.0, code.text()));
        }
        if let Some(error) = &self.error {
            return Some(error.clone());
        }
        if outcome == LineOutcome::Refused {
            let reason =
                if self.command.is_some() { "invalid arguments" } else { "unknown command" };
            return Some(reason.to_owned());
        }
        None
    }
}
