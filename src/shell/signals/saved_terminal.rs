//! The terminal's original settings, kept where a signal handler can restore them.
//!
//! Except for [`save`], these functions only use atomics and async-signal-safe system calls.

use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::process::getpgrp;
use rustix::termios::{OptionalActions, Termios, tcgetattr, tcgetpgrp, tcsetattr};

static SAVED: OnceLock<(OwnedFd, Termios)> = OnceLock::new();
static IS_RAW: AtomicBool = AtomicBool::new(false);
static WAS_BACKGROUNDED: AtomicBool = AtomicBool::new(false);

/// Saves the terminal settings on the first call and returns true. Later calls return false.
pub fn save(terminal: impl AsFd, settings: &Termios) -> io::Result<bool> {
    let terminal = terminal.as_fd().try_clone_to_owned()?;
    Ok(SAVED.set((terminal, settings.clone())).is_ok())
}

/// Records whether the terminal is in raw mode, and returns the previous state.
pub fn set_raw(is_raw: bool) -> bool {
    IS_RAW.swap(is_raw, Ordering::SeqCst)
}

/// Returns whether the process has resumed in the background with raw mode off since the last call.
/// A background process can't change the terminal's settings, so reentering raw mode is left to the
/// caller.
pub fn take_backgrounded() -> bool {
    WAS_BACKGROUNDED.swap(false, Ordering::SeqCst)
}

/// Leaves raw mode for `action`, which stops or terminates the process. Reenters raw mode if the
/// process then resumes in the foreground.
pub fn while_restored(action: impl FnOnce()) {
    let Some((terminal, original_settings)) = SAVED.get() else { return action() };
    // `set_raw` only updates a flag. The terminal itself is changed below.
    let was_raw = set_raw(false);
    if !was_raw {
        return action();
    }

    let raw_settings = tcgetattr(terminal);
    // Errors from `tcsetattr`, here and below, are ignored: it fails only if the terminal is gone.
    if !is_in_background(terminal) {
        let _ = tcsetattr(terminal, OptionalActions::Now, original_settings);
    }

    action();

    if is_in_background(terminal) {
        // A background job can't change the terminal, so leave that to the next read.
        WAS_BACKGROUNDED.store(true, Ordering::SeqCst);
    } else if let Ok(raw_settings) = raw_settings {
        set_raw(true);
        let _ = tcsetattr(terminal, OptionalActions::Now, &raw_settings);
    }
}

/// Whether this process is a background job, which SIGTTOU would stop if it changed the terminal's
/// settings.
fn is_in_background(terminal: &OwnedFd) -> bool {
    tcgetpgrp(terminal).is_ok_and(|foreground_group| foreground_group != getpgrp())
}
