//! Prompts for a password at the terminal, even if standard input or output is redirected.

use std::fs::File;
use std::io::{self, IsTerminal};
use std::os::fd::AsFd;

use signal_hook::consts::SIGINT;

use super::line_reader::LineReader;
use super::plain::Echo;
use super::typed_input::echo_stream;
use crate::files::blocking::Blocking;
use crate::shell::input::line::Line;
use crate::shell::input::words::Word;
use crate::shell::presentation::Presentation;
use crate::shell::signals::interrupt::Interrupts;

/// Asks for a password.
///
/// # Errors
/// [`io::ErrorKind::NotFound`] if there is no terminal, [`io::ErrorKind::UnexpectedEof`] after
/// Ctrl-D, and [`io::ErrorKind::Interrupted`] after Ctrl-C, which also raises SIGINT.
pub fn ask(
    question: &str,
    presentation: Presentation,
    interrupts: &Interrupts,
) -> io::Result<Word> {
    let (input, output) = open_terminal()?;
    let echo = Echo::for_password(presentation.shows_password_length());
    let mut reader = LineReader::new(input, presentation.terminal_mode)?;
    let line = reader.read(&mut Blocking(output), question, echo, interrupts)?;
    // Restore the terminal's settings before SIGINT can end the process.
    drop(reader);

    match line {
        Line::Text(password) => Ok(password),
        Line::Unreadable(reason) => Err(io::Error::new(io::ErrorKind::InvalidData, reason)),
        Line::End => Err(io::Error::new(io::ErrorKind::UnexpectedEof, "no password was entered")),
        Line::Interrupted => {
            // In raw mode, Ctrl-C arrived as a key.
            if !interrupts.pressed() {
                signal_hook::low_level::raise(SIGINT)?;
            }
            Err(io::ErrorKind::Interrupted.into())
        }
    }
}

pub fn has_terminal() -> bool {
    open_terminal().is_ok()
}

/// Opens the controlling terminal for input and output. Without one, as under `setsid` or `su -c`,
/// falls back to a terminal on standard input.
fn open_terminal() -> io::Result<(File, File)> {
    match File::options().read(true).write(true).open("/dev/tty") {
        Ok(terminal) => Ok((terminal.try_clone()?, terminal)),
        Err(_) if io::stdin().is_terminal() => {
            Ok((io::stdin().as_fd().try_clone_to_owned()?.into(), echo_stream()?))
        }
        Err(error) => Err(io::Error::new(io::ErrorKind::NotFound, error)),
    }
}
