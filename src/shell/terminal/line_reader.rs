//! Reads lines from a terminal without the line editor, in either of the terminal's modes.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::time::Duration;

use super::canonical;
use super::keyboard::Keyboard;
use super::plain::{self, Echo};
use super::raw_mode::SpecialKeys;
use crate::files::readiness::is_readable;
use crate::shell::input::line::Line;
use crate::shell::signals::interrupt::Interrupts;

/// Who edits and echoes the lines that are typed at a terminal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TerminalMode {
    /// kmu does, so a line can be as long as in a pipe.
    #[default]
    Raw,
    /// The kernel does, as for the real `key_mgmt_util` and `cloudhsm_mgmt_util`.
    Canonical,
}

pub enum LineReader {
    Canonical(File),
    /// The terminal stays in raw mode until this is dropped.
    Raw(Keyboard),
}

impl LineReader {
    pub fn new(terminal: impl AsFd, mode: TerminalMode) -> io::Result<Self> {
        Ok(match mode {
            TerminalMode::Canonical => {
                Self::Canonical(terminal.as_fd().try_clone_to_owned()?.into())
            }
            TerminalMode::Raw => Self::Raw(Keyboard::new(terminal)?),
        })
    }

    /// Prints a prompt to `output`, which must be unbuffered, and reads a line.
    pub fn read(
        &mut self,
        output: &mut dyn Write,
        prompt: &str,
        echo: Echo,
        interrupts: &Interrupts,
    ) -> io::Result<Line> {
        let is_hidden = echo != Echo::Text;
        match self {
            Self::Canonical(terminal) => {
                canonical::read_line(terminal, output, prompt, is_hidden, interrupts)
            }
            Self::Raw(keyboard) => {
                // In a password, keys such as Ctrl-C arrive as input instead of raising signals.
                let keys = if is_hidden { SpecialKeys::Reader } else { SpecialKeys::Kernel };
                keyboard.enter_raw_mode(keys)?;
                let line =
                    plain::read_line(keyboard, output, prompt, echo, || interrupts.pressed())?;
                keyboard.end_input(&line)?;
                Ok(line)
            }
        }
    }

    /// Whether input for the next line has been typed or pasted already.
    pub fn has_typeahead(&mut self) -> io::Result<bool> {
        match self {
            Self::Canonical(terminal) => is_readable(terminal, Duration::ZERO),
            Self::Raw(keyboard) => keyboard.has_queued_key(),
        }
    }

    /// See [`Keyboard::leave_raw_mode_if_named_in`].
    pub fn leave_raw_mode_if_named_in(&self, command: &str) {
        if let Self::Raw(keyboard) = self {
            keyboard.leave_raw_mode_if_named_in(command);
        }
    }
}
