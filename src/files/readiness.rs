//! Waits until a terminal or a pipe can be read or written without blocking.

use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd};
use std::time::Duration;

use nix::sys::select::{FD_SETSIZE, FdSet, select};
use nix::sys::time::{TimeVal, TimeValLike};
use rustix::event::{PollFd, PollFlags, Timespec, poll};

/// How long a wait lasts before the caller checks for cancellation.
pub const TICK: Duration = Duration::from_millis(200);

#[derive(Clone, Copy)]
pub enum Direction {
    Read,
    Write,
}

/// Waits until a read wouldn't block. Returns false after a timeout or a signal.
pub fn is_readable(file: impl AsFd, timeout: Duration) -> io::Result<bool> {
    is_ready(file.as_fd(), Direction::Read, timeout)
}

/// Waits until a read or a write wouldn't block. Returns false after a timeout or a signal.
pub fn is_ready(file: BorrowedFd<'_>, direction: Direction, timeout: Duration) -> io::Result<bool> {
    // On macOS, `poll` doesn't work on /dev/tty. `select` does, but only for low descriptors.
    let result = if cfg!(target_os = "macos") && file.as_raw_fd() < FD_SETSIZE as i32 {
        wait_with_select(file, direction, timeout)
    } else {
        wait_with_poll(file, direction, timeout)
    };

    match result {
        Err(error) if error.kind() == io::ErrorKind::Interrupted => Ok(false),
        result => result,
    }
}

fn wait_with_poll(
    file: BorrowedFd<'_>,
    direction: Direction,
    timeout: Duration,
) -> io::Result<bool> {
    let event = match direction {
        Direction::Read => PollFlags::IN,
        Direction::Write => PollFlags::OUT,
    };
    let timeout = Timespec::try_from(timeout).map_err(io::Error::other)?;
    let ready_count = poll(&mut [PollFd::new(&file, event)], Some(&timeout))?;
    Ok(ready_count > 0)
}

fn wait_with_select(
    file: BorrowedFd<'_>,
    direction: Direction,
    timeout: Duration,
) -> io::Result<bool> {
    let mut set = FdSet::new();
    set.insert(file);
    let microseconds = timeout.as_micros().try_into().map_err(io::Error::other)?;
    let mut timeout = TimeVal::microseconds(microseconds);

    let ready_count = match direction {
        Direction::Read => select(None, Some(&mut set), None, None, &mut timeout)?,
        Direction::Write => select(None, None, Some(&mut set), None, &mut timeout)?,
    };
    Ok(ready_count > 0)
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn poll_and_select_report_the_same_readiness() {
        for wait in [wait_with_poll, wait_with_select] {
            let (reader, mut writer) = io::pipe().unwrap();
            let timeout = Duration::from_millis(1);
            assert!(!wait(reader.as_fd(), Direction::Read, timeout).unwrap());
            assert!(wait(writer.as_fd(), Direction::Write, timeout).unwrap());
            writer.write_all(b"x").unwrap();
            assert!(wait(reader.as_fd(), Direction::Read, timeout).unwrap());
        }
    }
}
