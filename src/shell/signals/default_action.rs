//! Terminates or stops the process on a signal, after restoring the terminal's original settings.
#![allow(unsafe_code)]

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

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
    // only `tcgetattr`, `tcsetattr`, `tcgetpgrp`, `getpgrp` and signal-hook's default handler.
    unsafe { low_level::register(signal, handler) }.map(drop)
}

/// Terminates or stops the process as the signal would, but restores the terminal first. After a
/// stop, this returns when the process continues.
pub fn take_default_action(signal: i32) {
    saved_terminal::while_restored(|| {
        // This fails only for an unknown signal.
        let _ = low_level::emulate_default_handler(signal);
    });
}
