//! Terminates or stops the process on a signal, after restoring the terminal's original settings.
#![allow(unsafe_code)]

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, SigmaskHow, Signal};
use nix::sys::signal::{raise, sigaction};
use signal_hook::consts::SIGTSTP;
use signal_hook::low_level;

use super::saved_terminal;

/// Makes a signal [take its default action](take_default_action) whenever `condition` is true.
pub fn register_default_action(signal: i32, condition: Arc<AtomicBool>) -> io::Result<()> {
    let handler = move || {
        if condition.load(Ordering::SeqCst) {
            take_default_action(signal);
        }
    };
    // SAFETY: the handler is async-signal-safe. It neither allocates, locks nor panics, and calls
    // only `tcgetattr`, `tcsetattr`, `tcgetpgrp`, `getpgrp`, `sigaction`, `pthread_sigmask`,
    // `raise` and `_exit`.
    unsafe { low_level::register(signal, handler) }.map(drop)
}

/// Terminates or stops the process as the signal would, but restores the terminal first. For
/// SIGTSTP, this returns when the process continues, or at once if there is no job control.
pub fn take_default_action(signal: i32) {
    saved_terminal::while_restored(|| {
        // This fails only for an unknown signal.
        let _ = raise_unhandled(signal);
        if signal != SIGTSTP {
            // Process 1 survives any signal that it doesn't handle, so exit with the status that a
            // shell would report for the signal.
            low_level::exit(128 + signal);
        }
    });
}

/// Raises `signal` as if it had no handler, so that the kernel decides what happens.
fn raise_unhandled(signal: i32) -> nix::Result<()> {
    let signal = Signal::try_from(signal)?;
    let default = SigAction::new(SigHandler::SigDfl, SaFlags::empty(), SigSet::empty());
    // SAFETY: the default action runs no code in this process.
    let previous_action = unsafe { sigaction(signal, &default) }?;

    // A signal is blocked while its handler runs.
    let previous_mask = SigSet::from(signal).thread_swap_mask(SigmaskHow::SIG_UNBLOCK)?;
    raise(signal)?;
    previous_mask.thread_set_mask()?;

    // SAFETY: this reinstalls the action that was in place, unchanged.
    unsafe { sigaction(signal, &previous_action) }.map(drop)
}
