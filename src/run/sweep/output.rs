//! Keeps the end of a program's output. It stays in memory, because it may contain passwords.

use std::io::{self, PipeReader, PipeWriter, Read, Write};
use std::sync::mpsc::{self, Receiver};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

const TAIL_BYTES: usize = 4096;
const TAIL_LINES: usize = 20;

/// How long to wait for the end of the output, which a daemon may keep open.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);

pub struct Output {
    tail: Arc<Mutex<Vec<u8>>>,
    /// Disconnects at the end of the output.
    end: Receiver<()>,
}

impl Output {
    /// Starts reading from a new pipe. With `is_shown`, the output also goes to standard error.
    pub fn capture(is_shown: bool) -> io::Result<(Self, PipeWriter)> {
        let (reader, writer) = io::pipe()?;
        let (sender, end) = mpsc::channel();
        let output = Self { tail: Arc::default(), end };

        let tail = Arc::clone(&output.tail);
        thread::Builder::new().spawn(move || {
            read_tail(reader, &tail, is_shown);
            drop(sender);
        })?;
        Ok((output, writer))
    }

    /// Waits for the output to end, and returns its last lines that aren't blank.
    pub fn last_lines(self) -> Vec<String> {
        let _ = self.end.recv_timeout(DRAIN_TIMEOUT);
        let tail = self.tail.lock().unwrap_or_else(PoisonError::into_inner);
        let text = String::from_utf8_lossy(&tail);
        let lines: Vec<_> = text.lines().filter(|line| !line.trim().is_empty()).collect();
        let last = &lines[lines.len().saturating_sub(TAIL_LINES)..];
        last.iter().map(|line| line.replace('\t', "    ")).collect()
    }
}

/// Reads until the pipe closes, and keeps the last [`TAIL_BYTES`] in `tail`.
fn read_tail(mut reader: PipeReader, tail: &Mutex<Vec<u8>>, is_shown: bool) {
    let mut buffer = [0; TAIL_BYTES];
    while let Ok(length) = reader.read(&mut buffer)
        && length > 0
    {
        if is_shown {
            // There is nowhere left to report a failed write to standard error.
            let _ = io::stderr().write_all(&buffer[..length]);
        }

        let mut tail = tail.lock().unwrap_or_else(PoisonError::into_inner);
        let excess = (tail.len() + length).saturating_sub(TAIL_BYTES);
        tail.drain(..excess);
        tail.extend_from_slice(&buffer[..length]);
    }
}
