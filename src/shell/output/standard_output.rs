//! Standard output that tolerates a closed pipe.
//!
//! When a reader such as `head` exits early, the remaining commands must still run and determine
//! the exit status, so further output is discarded.

use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use rustix::io::Errno;

use crate::files::blocking::Blocking;
use crate::files::readiness::Direction;

/// Roughly how many input lines may run after standard output is closed. A script keeps running
/// without output, so endless input would otherwise never stop.
const MAX_UNSEEN_LINES: u32 = 100_000;

static FAILS_WHEN_CLOSED: AtomicBool = AtomicBool::new(false);
static IS_CLOSED: AtomicBool = AtomicBool::new(false);
static UNSEEN_LINES: AtomicU32 = AtomicU32::new(0);

/// Unbuffered standard output. The standard library's line buffering would write a prompt, which
/// has no trailing newline, separately from the text before it.
pub struct StandardOutput;

impl StandardOutput {
    /// Makes writes fail if standard output is a closed pipe, instead of discarding the output.
    /// This is used for `--strict`.
    pub fn fail_when_closed() {
        FAILS_WHEN_CLOSED.store(true, Ordering::Relaxed);
    }

    /// Counts one input line if standard output is a closed pipe. Call this before running each
    /// line, so that endless input can't keep kmu running.
    ///
    /// # Errors
    /// If more than `MAX_UNSEEN_LINES` lines have already been counted.
    pub(crate) fn count_line() -> io::Result<()> {
        if !IS_CLOSED.load(Ordering::Relaxed) {
            return Ok(());
        }

        let unseen_lines = UNSEEN_LINES.fetch_add(1, Ordering::Relaxed);
        if unseen_lines > MAX_UNSEEN_LINES {
            return Err(io::Error::other(format!(
                "stopped {MAX_UNSEEN_LINES} lines after standard output was closed; to run a \
                 longer script without output, redirect it to /dev/null"
            )));
        }
        Ok(())
    }
}

impl Write for StandardOutput {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if IS_CLOSED.load(Ordering::Relaxed) {
            return Ok(bytes.len());
        }
        Blocking(io::stdout()).retry(Direction::Write, |output| write_or_discard(output, bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn write_or_discard(output: &io::Stdout, bytes: &[u8]) -> io::Result<usize> {
    match rustix::io::write(output, bytes) {
        Ok(length) => Ok(length),
        // Like `std::io::Stdout`, discard the output if the descriptor isn't open for writing.
        Err(Errno::BADF) => Ok(bytes.len()),
        Err(Errno::PIPE) if !FAILS_WHEN_CLOSED.load(Ordering::Relaxed) => {
            IS_CLOSED.store(true, Ordering::Relaxed);
            Ok(bytes.len())
        }
        Err(error) => Err(error.into()),
    }
}
