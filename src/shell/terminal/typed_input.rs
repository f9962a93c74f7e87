//! Reads lines from a terminal in a session that isn't interactive. This happens in
//! `kmu | tee log`, or when a `singlecmd` command prompts for an answer.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::os::fd::AsFd;

use rustix::fs::{OFlags, fcntl_getfl};
use zeroize::Zeroizing;

use super::keyboard::Keyboard;
use super::plain::{self, Echo};
use super::raw_mode::SpecialKeys;
use crate::shell::input::line::{Line, MAX_LINE_LENGTH, Unreadable};

/// A reader that presents lines typed at the terminal as if they came from a pipe.
pub struct TypedInput {
    /// Created lazily, so that `kmu listUsers | less` leaves the terminal alone.
    keyboard: Option<Keyboard>,
    echo: File,
    line: io::Cursor<Zeroizing<Vec<u8>>>,
}

impl TypedInput {
    /// Opens standard input for reading typed lines. Returns `None` if it isn't a terminal, or if
    /// the terminal can't be opened for echoing.
    pub fn open() -> Option<Self> {
        let stdin = Some(io::stdin()).filter(IsTerminal::is_terminal)?;
        let echo = match fcntl_getfl(&stdin).ok()?.contains(OFlags::RDWR) {
            true => stdin.as_fd().try_clone_to_owned().ok()?.into(),
            false => File::options().write(true).open("/dev/tty").ok()?,
        };
        Some(Self { keyboard: None, echo, line: io::Cursor::default() })
    }

    /// Prepares this reader for a session that prompts for commands, by entering raw mode now
    /// rather than on the first read. Otherwise, the terminal could truncate a long line that is
    /// sent right after the first prompt.
    pub fn for_prompt(self) -> io::Result<Self> {
        Ok(Self { keyboard: Some(Keyboard::new(io::stdin())?), ..self })
    }

    fn next_line(&mut self) -> io::Result<Vec<u8>> {
        let keyboard = match &mut self.keyboard {
            Some(keyboard) => keyboard,
            missing => missing.insert(Keyboard::new(io::stdin())?),
        };
        keyboard.enter_raw_mode(SpecialKeys::Kernel)?;
        // The caller parses these bytes like piped input. So replace an invalid line with bytes
        // that cause the same error there, e.g. `0x80` for bad UTF-8. Truncation has no equivalent
        // in piped input, so it becomes an I/O error.
        let mut bytes = match plain::read_line(keyboard, &mut self.echo, "", Echo::Text, || false)?
        {
            Line::End => return Ok(Vec::new()),
            Line::Interrupted => Vec::new(),
            Line::Text(text) => {
                keyboard.leave_raw_mode_if_named_in(&text);
                text.as_bytes().to_vec()
            }
            Line::Unreadable(Unreadable::Nul) => vec![0],
            Line::Unreadable(Unreadable::NotUtf8) => vec![0x80],
            Line::Unreadable(Unreadable::TooLong) => vec![b' '; MAX_LINE_LENGTH + 1],
            Line::Unreadable(reason @ Unreadable::Truncated) => {
                return Err(io::Error::other(reason));
            }
        };
        bytes.push(b'\n');
        Ok(bytes)
    }
}

impl Read for TypedInput {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        if self.line.get_ref().is_empty() {
            self.line = io::Cursor::new(self.next_line()?.into());
        }
        let length = self.line.read(target)?;
        if self.line.position() == self.line.get_ref().len() as u64 {
            self.line = io::Cursor::default();
        }
        Ok(length)
    }
}
