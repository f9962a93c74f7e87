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
    Ok(SAVED.set((terminal.as_fd().try_clone_to_owned()?, settings.clone())).is_ok())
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
    let Some((terminal, original)) = SAVED.get().filter(|_| set_raw(false)) else {
        return action();
    };
    // A background process that changes the terminal's settings is stopped by SIGTTOU.
    let is_background = || tcgetpgrp(terminal).is_ok_and(|group| group != getpgrp());
    let raw = tcgetattr(terminal);
    // Errors from `tcsetattr`, here and below, are ignored: it fails only if the terminal is gone.
    if !is_background() {
        let _ = tcsetattr(terminal, OptionalActions::Now, original);
    }
    action();
    if is_background() {
        WAS_BACKGROUNDED.store(true, Ordering::SeqCst);
    } else if let Ok(raw) = raw {
        set_raw(true);
        let _ = tcsetattr(terminal, OptionalActions::Now, &raw);
    }
}
