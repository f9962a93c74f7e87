//! Reads from a terminal without a line editor. Ctrl-C interrupts the read.

use std::fs::File;
use std::io::{self, BufReader};
use std::os::fd::AsFd;

use super::interrupt::Interrupts;
use super::line::{self, Line};

/// Reads lines as the system gives them.
pub struct PlainReader {
    input: BufReader<File>,
}

impl PlainReader {
    pub fn new() -> io::Result<Self> {
        let input = io::stdin().as_fd().try_clone_to_owned()?;
        // One byte at a time: a password after the line is left for its own reader.
        Ok(Self { input: BufReader::with_capacity(1, input.into()) })
    }

    pub fn read_line(&mut self, interrupts: &Interrupts) -> io::Result<Line> {
        if !wait_for_line(self.input.get_ref(), interrupts)? {
            return Ok(Line::Interrupted);
        }
        line::read(&mut self.input)
    }
}

/// Waits for input. Returns false if Ctrl-C came first.
fn wait_for_line(input: &File, interrupts: &Interrupts) -> io::Result<bool> {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    use rustix::io::Errno;

    // A Ctrl-C just before the wait is noticed after this time.
    let time = Timespec { tv_sec: 0, tv_nsec: 200_000_000 };
    while !interrupts.pressed() {
        match poll(&mut [PollFd::new(input, PollFlags::IN)], Some(&time)) {
            Ok(0) | Err(Errno::INTR) => {}
            Ok(_) => return Ok(true),
            Err(error) => return Err(error.into()),
        }
    }
    Ok(false)
}
