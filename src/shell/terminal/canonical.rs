//! Reads lines from a terminal in its normal line mode, where the kernel edits and echoes them.

use std::fs::File;
use std::io::{self, Read, Write};

use rustix::termios::{LocalModes, tcgetattr};
use zeroize::Zeroizing;

use super::keyboard::{CANONICAL_LIMIT, PASTE_END, PASTE_START};
use super::raw_mode::RawMode;
use crate::files::blocking::Blocking;
use crate::files::readiness::{TICK, is_readable};
use crate::shell::input::line::{self, Line, MAX_LINE_LENGTH, Unreadable};
use crate::shell::signals::interrupt::Interrupts;
use crate::shell::signals::saved_terminal;

/// Prints a prompt and reads a line. The echo is off meanwhile if `is_hidden`.
pub fn read_line(
    terminal: &File,
    output: &mut dyn Write,
    prompt: &str,
    is_hidden: bool,
    interrupts: &Interrupts,
) -> io::Result<Line> {
    let mut echo_guard = None;
    if is_hidden {
        let guard = RawMode::new(terminal.try_clone()?)?;
        guard.hide_input()?;
        echo_guard = Some(guard);
    }

    output.write_all(prompt.as_bytes())?;
    let line = read_to_line_end(terminal, echo_guard.as_ref(), interrupts)?;
    drop(echo_guard);

    // The terminal shows no newline for Ctrl-C, or for Enter while the echo is off.
    let needs_newline = match line {
        Line::Interrupted => true,
        Line::Text(_) | Line::Unreadable(_) => is_hidden,
        Line::End => false,
    };
    if needs_newline {
        output.write_all(b"\n")?;
    }
    Ok(line)
}

/// Reads a line one byte at a time, so that the input after it stays in the terminal.
fn read_to_line_end(
    terminal: &File,
    echo_guard: Option<&RawMode>,
    interrupts: &Interrupts,
) -> io::Result<Line> {
    let mut bytes = Zeroizing::new(Vec::new());
    // Unlike `bytes.len()`, this includes paste markers and the excess of a long line.
    let mut bytes_received = 0;
    loop {
        if wait_for_input(terminal, echo_guard, interrupts)? == Wakeup::Interrupt {
            return Ok(Line::Interrupted);
        }

        let byte = match read_byte(terminal)? {
            None if bytes.is_empty() => return Ok(Line::End),
            None | Some(b'\n' | b'\r') => break,
            Some(byte) => byte,
        };
        bytes_received += 1;
        // Keep one byte more than the limit, so that `from_bytes` sees that the line is too long.
        if bytes.len() <= MAX_LINE_LENGTH {
            bytes.push(byte);
        }
        remove_trailing_paste_marker(&mut bytes);
    }

    // The terminal truncates long lines, unless the user has run `stty -icanon`.
    let is_limited = tcgetattr(terminal)?.local_modes.contains(LocalModes::ICANON);
    if is_limited && bytes_received >= CANONICAL_LIMIT {
        return Ok(Line::Unreadable(Unreadable::Truncated));
    }
    Ok(line::from_bytes(std::mem::take(&mut bytes)))
}

/// What ended a wait for input.
#[derive(PartialEq)]
enum Wakeup {
    Input,
    Interrupt,
}

/// Waits for input or Ctrl-C. With an `echo_guard`, keeps the echo off meanwhile.
fn wait_for_input(
    terminal: &File,
    echo_guard: Option<&RawMode>,
    interrupts: &Interrupts,
) -> io::Result<Wakeup> {
    loop {
        // Suspending the process turned the echo back on.
        if saved_terminal::take_backgrounded()
            && let Some(guard) = echo_guard
        {
            guard.hide_input()?;
        }

        let has_input = is_readable(terminal, TICK)?;
        if interrupts.pressed() {
            return Ok(Wakeup::Interrupt);
        }
        if has_input {
            return Ok(Wakeup::Input);
        }
    }
}

/// Returns `None` at the end of the input.
fn read_byte(terminal: &File) -> io::Result<Option<u8>> {
    let mut buffer = [0];
    match Blocking(terminal).read(&mut buffer)? {
        0 => Ok(None),
        _ => Ok(Some(buffer[0])),
    }
}

fn remove_trailing_paste_marker(bytes: &mut Vec<u8>) {
    if let Some(marker) = [PASTE_START, PASTE_END].iter().find(|marker| bytes.ends_with(marker)) {
        bytes.truncate(bytes.len() - marker.len());
    }
}
