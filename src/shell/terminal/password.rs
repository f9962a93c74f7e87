//! Prompts for a password on the controlling terminal, even if standard input is redirected.

use std::fs::File;
use std::io::{self, Write};

use signal_hook::consts::SIGINT;

use super::keyboard::Keyboard;
use super::plain::{self, Echo};
use super::raw_mode::SpecialKeys;
use crate::shell::input::line::Line;
use crate::shell::input::words::Word;

/// Asks for a password, and shows an asterisk per character if `shows_length`. Ctrl-C raises
/// SIGINT, and the error is then [`io::ErrorKind::Interrupted`].
pub fn ask(question: &str, shows_length: bool) -> io::Result<Word> {
    let mut terminal = File::options().read(true).write(true).open("/dev/tty")?;
    let line = read(&mut Keyboard::new(&terminal)?, &mut terminal, question, shows_length)?;
    match line {
        Line::Text(password) => Ok(password),
        Line::Unreadable(reason) => Err(io::Error::new(io::ErrorKind::InvalidData, reason)),
        Line::End => Err(io::ErrorKind::UnexpectedEof.into()),
        Line::Interrupted => {
            signal_hook::low_level::raise(SIGINT)?;
            Err(io::ErrorKind::Interrupted.into())
        }
    }
}

/// Like [`ask`], but uses an already open terminal and doesn't raise SIGINT on Ctrl-C.
pub fn read(
    keyboard: &mut Keyboard,
    output: &mut dyn Write,
    question: &str,
    shows_length: bool,
) -> io::Result<Line> {
    let echo = if shows_length { Echo::Asterisks } else { Echo::Hidden };
    keyboard.enter_raw_mode(SpecialKeys::Reader)?;
    let line = plain::read_line(keyboard, output, question, echo, || false)?;
    keyboard.end_input(&line)?;
    Ok(line)
}

pub fn has_terminal() -> bool {
    File::open("/dev/tty").is_ok()
}
