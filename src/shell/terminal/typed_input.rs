//! Reads lines from a terminal in a session that isn't interactive. This happens in
//! `kmu | tee log`, or when a `singlecmd` command prompts for an answer.

use std::fs::File;
use std::io::{self, IsTerminal};
use std::os::fd::AsFd;

use rustix::fs::{OFlags, fcntl_getfl};

use super::line_reader::LineReader;
use super::line_reader::TerminalMode;
use super::plain::Echo;
use crate::files::blocking::Blocking;
use crate::shell::input::line::Line;
use crate::shell::presentation::{Input, Presentation};
use crate::shell::signals::interrupt::Interrupts;

/// Standard input, when it is a terminal.
pub struct TypedInput {
    /// Created lazily, so that `kmu listUsers | less` leaves the terminal alone.
    reader: Option<LineReader>,
    mode: TerminalMode,
    echo: Blocking<File>,
}

impl TypedInput {
    /// Opens standard input. Returns `None` if it isn't a terminal.
    pub fn open(presentation: Presentation) -> io::Result<Option<Self>> {
        if !io::stdin().is_terminal() {
            return Ok(None);
        }

        let echo = Blocking(echo_stream()?);
        let mut input = Self { reader: None, mode: presentation.terminal_mode, echo };
        // A session that prompts for commands needs its terminal mode before the first prompt.
        // Otherwise, the terminal could truncate a long line that is sent right after it.
        if presentation.input == Input::Keyboard {
            input.reader = Some(LineReader::new(io::stdin(), input.mode)?);
        }
        Ok(Some(input))
    }

    pub fn read_line(&mut self, interrupts: &Interrupts) -> io::Result<Line> {
        let reader = match &mut self.reader {
            Some(reader) => reader,
            None => self.reader.insert(LineReader::new(io::stdin(), self.mode)?),
        };

        let line = reader.read(&mut self.echo, "", Echo::Text, interrupts)?;
        if let Line::Text(text) = &line {
            reader.leave_raw_mode_if_named_in(text);
        }
        Ok(line)
    }

    /// Whether input for the next line has been typed or pasted already.
    pub fn has_typeahead(&mut self) -> io::Result<bool> {
        match &mut self.reader {
            Some(reader) => reader.has_typeahead(),
            None => Ok(false),
        }
    }
}

/// Opens the stream for the prompts and the echo of a terminal on standard input.
pub(super) fn echo_stream() -> io::Result<File> {
    if fcntl_getfl(io::stdin())?.contains(OFlags::RDWR) {
        return Ok(io::stdin().as_fd().try_clone_to_owned()?.into());
    }
    match File::options().write(true).open("/dev/tty") {
        Ok(terminal) => Ok(terminal),
        Err(_) => Ok(io::stderr().as_fd().try_clone_to_owned()?.into()),
    }
}
