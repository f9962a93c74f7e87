//! Standard input with a buffer that is wiped as it is consumed, because lines may contain
//! passwords.

use std::fs::File;
use std::io::{self, BufRead, Read};
use std::os::fd::AsFd;
use std::time::Duration;

use kmu_cluster_setup::text::Utf8;
use zeroize::{Zeroize, Zeroizing};

use super::input::line::MAX_LINE_LENGTH;
use super::input::words::Word;
use crate::files::blocking::Blocking;
use crate::files::readiness::is_readable;

const BUFFER_LENGTH: usize = 8 * 1024;

/// Whether a read from standard input would return immediately, including at end of file.
pub fn is_ready() -> bool {
    is_readable(io::stdin(), Duration::ZERO).unwrap_or(false)
}

/// Opens standard input without the standard library's buffer, which isn't wiped. Falls back to
/// that buffer if `dup` fails.
pub fn unbuffered() -> Box<dyn Read> {
    match io::stdin().as_fd().try_clone_to_owned() {
        Ok(descriptor) => Box::new(Blocking(File::from(descriptor))),
        Err(_) => Box::new(Blocking(io::stdin())),
    }
}

/// Reads a password from the first line of standard input, through buffers that are wiped. Any
/// input after that line may be discarded.
///
/// # Errors
/// If there is no input, or the line is too long or isn't valid UTF-8.
pub fn read_password() -> io::Result<Word> {
    // The line may never end, so read only enough to tell that it's too long.
    let read_limit = MAX_LINE_LENGTH + 1;
    // Reserve space, because a buffer that grows leaves copies behind.
    let mut line = Zeroizing::new(Vec::with_capacity(read_limit));
    let mut input = WipingReader::new(Utf8::new(unbuffered())).take(read_limit as u64);
    if input.read_until(b'\n', &mut line)? == 0 {
        return Err(io::Error::other("expected a password on standard input"));
    }

    while matches!(line.last(), Some(b'\r' | b'\n')) {
        line.pop();
    }
    // Check the length first, because the limit may have split a character.
    if line.len() > MAX_LINE_LENGTH {
        let reason = format!("the password is longer than {MAX_LINE_LENGTH} bytes");
        return Err(io::Error::other(reason));
    }
    match str::from_utf8(&line) {
        Ok(password) => Ok(Word::new(password.to_owned())),
        Err(_) => Err(io::Error::other("the password is not valid UTF-8")),
    }
}

/// A buffered reader that zeroizes the bytes in its buffer as soon as they are consumed.
pub struct WipingReader<R> {
    source: R,
    buffer: Zeroizing<Vec<u8>>,
    /// The index of the first unread byte in `buffer`. The unread bytes are `buffer[start..end]`.
    start: usize,
    end: usize,
}

impl<R: Read> WipingReader<R> {
    pub fn new(source: R) -> Self {
        Self { source, buffer: Zeroizing::new(vec![0; BUFFER_LENGTH]), start: 0, end: 0 }
    }

    pub fn source(&self) -> &R {
        &self.source
    }

    pub fn has_waiting_line(&self) -> bool {
        self.buffer[self.start..self.end].contains(&b'\n')
    }
}

impl<R: Read> BufRead for WipingReader<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.start == self.end {
            self.end = self.source.read(&mut self.buffer)?;
            self.start = 0;
        }
        Ok(&self.buffer[self.start..self.end])
    }

    fn consume(&mut self, length: usize) {
        let new_start = (self.start + length).min(self.end);
        self.buffer[self.start..new_start].zeroize();
        self.start = new_start;
    }
}

impl<R: Read> Read for WipingReader<R> {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let available = self.fill_buf()?;
        let length = available.len().min(target.len());
        target[..length].copy_from_slice(&available[..length]);
        self.consume(length);
        Ok(length)
    }
}

/// Reads standard input, but ends instead of waiting for more.
pub struct ArrivedInput<'a, R>(pub &'a mut WipingReader<R>);

impl<R: Read> Read for ArrivedInput<'_, R> {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let Self(reader) = self;
        if reader.start < reader.end || is_ready() { reader.read(target) } else { Ok(0) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn reader_zeroizes_buffered_bytes_once_they_are_read() {
        let mut reader = WipingReader::new(&b"first line\nsecond line\n"[..]);
        let mut line = String::new();
        reader.read_line(&mut line).unwrap();
        assert_eq!(line, "first line\n");
        assert_eq!(reader.buffer[..11], [0; 11]);
        assert_eq!(reader.buffer[11..23], *b"second line\n");
        let mut rest = String::new();
        reader.read_to_string(&mut rest).unwrap();
        assert_eq!(rest, "second line\n");
        assert!(reader.buffer.iter().all(|byte| *byte == 0));
    }

    proptest! {
        #[test]
        fn reader_neither_drops_nor_repeats_bytes(
            length in 0..3 * BUFFER_LENGTH,
            step in 1..BUFFER_LENGTH * 2,
        ) {
            // Use a pattern whose period, 251, doesn't divide the buffer length. Otherwise,
            // consecutive buffers would be identical, and a mix-up could go unnoticed.
            let bytes = &Vec::from_iter(0..251).repeat(length / 251 + 1)[..length];
            let mut reader = WipingReader::new(bytes);
            let mut read = Vec::new();
            let mut part = vec![0; step];
            loop {
                match reader.read(&mut part).unwrap() {
                    0 => break,
                    length => read.extend_from_slice(&part[..length]),
                }
            }
            prop_assert_eq!(read, bytes);
        }
    }
}
