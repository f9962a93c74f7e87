//! Blocking I/O on the standard streams. Any process that shares a stream can make it non-blocking
//! at any time, as Node.js does.

use std::io::{self, Read, Write};
use std::os::fd::AsFd;

use super::readiness::{Direction, TICK, is_ready};

/// A stream that waits instead of failing with [`io::ErrorKind::WouldBlock`].
pub struct Blocking<S>(pub S);

impl<S: AsFd> Blocking<S> {
    /// Repeats `operation` until it no longer would block.
    pub fn retry<T>(
        &mut self,
        direction: Direction,
        mut operation: impl FnMut(&mut S) -> io::Result<T>,
    ) -> io::Result<T> {
        loop {
            match operation(&mut self.0) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    // Wait for the stream, but try again after `TICK` even if it isn't ready.
                    is_ready(self.0.as_fd(), direction, TICK)?;
                }
                result => return result,
            }
        }
    }
}

impl<S: AsFd + Read> Read for Blocking<S> {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        self.retry(Direction::Read, |stream| stream.read(target))
    }
}

impl<S: AsFd + Write> Write for Blocking<S> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.retry(Direction::Write, |stream| stream.write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.retry(Direction::Write, Write::flush)
    }
}
