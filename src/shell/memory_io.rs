//! In-memory input and output for a shell. A replay feeds it lines and collects what it prints.

use std::cell::RefCell;
use std::io::{self, Read, Write};
use std::rc::Rc;

use zeroize::Zeroizing;

use super::input::line::Line;
use super::input::words::Word;
use super::signals::interrupt::Interrupts;

/// The output limit for one command, in bytes. Only a runaway command should reach it.
pub const MAX_OUTPUT_LENGTH: usize = 16 * 1024 * 1024;

/// The answer that ends a password prompt without a password.
pub const CTRL_D: &str = "\x04";

/// An in-memory replacement for a shell's standard input and output. It also holds the passwords to
/// enter at password prompts.
#[derive(Clone, Default)]
pub struct MemoryIo {
    buffers: Rc<RefCell<Buffers>>,
    interrupts: Interrupts,
}

#[derive(Default)]
struct Buffers {
    input: Zeroizing<Vec<u8>>,
    /// Whether the last read stopped before the end of its line.
    is_mid_line: bool,
    output: Zeroizing<Vec<u8>>,
    passwords: Vec<Word>,
    overflowed: bool,
}

impl MemoryIo {
    /// Replaces any unread input with `lines`, and sets the answers to password prompts.
    pub fn feed(&self, lines: &str, passwords: Vec<Word>) {
        let mut buffers = self.buffers.borrow_mut();
        // The shell skips a rejected line up to its newline, so that newline must not be discarded.
        let line_end = if buffers.is_mid_line { "\n" } else { "" };
        buffers.input = Zeroizing::new([line_end, lines].concat().into_bytes());
        buffers.passwords = passwords;
    }

    pub fn take_output(&self) -> Zeroizing<Vec<u8>> {
        std::mem::take(&mut self.buffers.borrow_mut().output)
    }

    pub fn overflowed(&self) -> bool {
        self.buffers.borrow().overflowed
    }

    pub(super) fn interrupts(&self) -> Interrupts {
        self.interrupts.clone()
    }

    /// Removes and returns the next queued password, to answer a password prompt.
    pub(super) fn password(&self) -> Option<Line> {
        let passwords = &mut self.buffers.borrow_mut().passwords;
        if passwords.is_empty() {
            return None;
        }
        let password = passwords.remove(0);
        Some(if *password == CTRL_D { Line::End } else { Line::Text(password) })
    }
}

impl Read for MemoryIo {
    /// Reads at most one line, so that later lines stay in the input buffer, where
    /// [`MemoryIo::feed`] can replace them.
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let mut buffers = self.buffers.borrow_mut();
        let line_length = match buffers.input.iter().position(|byte| *byte == b'\n') {
            Some(newline) => newline + 1,
            None => buffers.input.len(),
        };

        let length = line_length.min(target.len());
        target[..length].copy_from_slice(&buffers.input[..length]);
        buffers.input.drain(..length);
        buffers.is_mid_line = length < line_length;
        Ok(length)
    }
}

impl Write for MemoryIo {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        let mut buffers = self.buffers.borrow_mut();
        if buffers.output.len() + text.len() > MAX_OUTPUT_LENGTH {
            buffers.overflowed = true;
            // Simulate Ctrl-C to stop the running command. It may be printing in an endless loop,
            // and the write error alone wouldn't stop it.
            self.interrupts.press();
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        buffers.output.extend_from_slice(text);
        Ok(text.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Feeding new input discards whatever is still unread.
    #[test]
    fn input_is_read_one_line_at_a_time() {
        let mut memory = MemoryIo::default();
        memory.feed("one\ntwo\n", Vec::new());
        let mut target = [0; 16];
        let length = memory.read(&mut target).unwrap();
        assert_eq!(&target[..length], b"one\n");
        memory.feed("three\n", Vec::new());
        let length = memory.read(&mut target).unwrap();
        assert_eq!(&target[..length], b"three\n");
        assert_eq!(memory.read(&mut target).unwrap(), 0);
    }

    #[test]
    fn exceeding_the_output_limit_fails_the_write_and_interrupts_the_command() {
        let mut memory = MemoryIo::default();
        memory.write_all(&vec![b'x'; MAX_OUTPUT_LENGTH]).unwrap();
        assert!(!memory.overflowed() && !memory.interrupts().pressed());
        assert!(memory.write_all(b"x").is_err());
        assert!(memory.overflowed() && memory.interrupts().pressed());
    }
}
