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
    let hidden = is_hidden.then(|| RawMode::new(terminal.try_clone()?)).transpose()?;
    hidden.iter().try_for_each(RawMode::hide_input)?;
    output.write_all(prompt.as_bytes())?;
    let (mut bytes, mut length) = (Zeroizing::new(Vec::new()), 0);
    let line = loop {
        if saved_terminal::take_backgrounded() {
            hidden.iter().try_for_each(RawMode::hide_input)?;
        }
        let has_input = is_readable(terminal, TICK)?;
        if interrupts.pressed() {
            break Line::Interrupted;
        }
        if !has_input {
            continue;
        }
        // Read one byte at a time, so that the input after this line stays in the terminal.
        let mut byte = [0];
        let is_end = Blocking(terminal).read(&mut byte)? == 0;
        if is_end && bytes.is_empty() {
            break Line::End;
        }
        if is_end || matches!(byte, [b'\n' | b'\r']) {
            // The user may have lifted the limit with `stty -icanon`.
            let is_limited = tcgetattr(terminal)?.local_modes.contains(LocalModes::ICANON);
            break match is_limited && length >= CANONICAL_LIMIT {
                true => Line::Unreadable(Unreadable::Truncated),
                false => line::from_bytes(std::mem::take(&mut bytes)),
            };
        }
        length += 1;
        if bytes.len() <= MAX_LINE_LENGTH {
            bytes.extend(byte);
        }
        let text = bytes.strip_suffix(PASTE_START).or(bytes.strip_suffix(PASTE_END));
        let kept = text.unwrap_or(&bytes).len();
        bytes.truncate(kept);
    };
    drop(hidden);
    if line == Line::Interrupted || (is_hidden && line != Line::End) {
        output.write_all(b"\n")?;
    }
    Ok(line)
}
