//! Ctrl-C handling.
//!
//! In an interactive session, Ctrl-C cancels whatever is in progress: a prompt, a wait, or a long
//! operation. The shell exits only if Ctrl-C is pressed again before the first press takes effect.
//!
//! In a non-interactive run, Ctrl-C exits immediately. During a wait or a password prompt, the
//! command gets to clean up first.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use kmu_client::posix::is_ignored;
use signal_hook::consts::SIGINT;
use signal_hook::flag;

use super::default_action::{register_default_action, take_default_action};

/// Tracks whether Ctrl-C was pressed, and controls whether it terminates the process.
#[derive(Clone, Default)]
pub struct Interrupts {
    pressed: Arc<AtomicBool>,
    /// Whether Ctrl-C was pressed in an interactive session since the last call to `pressed` or
    /// `clear`. If so, a second Ctrl-C terminates the process.
    unchecked: Arc<AtomicBool>,
    /// Whether the command has reacted to Ctrl-C.
    handled: Arc<AtomicBool>,
    /// Whether Ctrl-C terminates the process immediately.
    fatal: Arc<AtomicBool>,
    /// The value that `end_wait` resets `fatal` to. True in a non-interactive run.
    fatal_by_default: bool,
}

impl Interrupts {
    /// Installs Ctrl-C handlers for an interactive shell, and returns their shared state.
    ///
    /// The first Ctrl-C only sets a flag. A second one terminates the process if the command hasn't
    /// called [`Interrupts::pressed`] in between, for example because it is blocked on a pipe.
    pub fn caught() -> io::Result<Self> {
        // Signal handlers are never unregistered, so register them once and share the state. If
        // each call registered its own, nothing would clear an earlier call's `unchecked` flag, and
        // the second Ctrl-C would terminate the process.
        static CAUGHT: OnceLock<Interrupts> = OnceLock::new();
        if let Some(interrupts) = CAUGHT.get() {
            interrupts.clear();
            return Ok(interrupts.clone());
        }

        let interrupts = Self::default();
        if !is_ignored(SIGINT) {
            // Handlers run in registration order. Register the one that terminates the process if
            // `unchecked` is set before the one that sets it, or a single Ctrl-C would be fatal.
            register_default_action(SIGINT, Arc::clone(&interrupts.unchecked))?;
            flag::register(SIGINT, Arc::clone(&interrupts.unchecked))?;
        }
        interrupts.register_handlers()?;
        Ok(CAUGHT.get_or_init(|| interrupts).clone())
    }

    /// Installs Ctrl-C handlers for a non-interactive run, and returns their shared state. Ctrl-C
    /// terminates the process immediately, except between [`Interrupts::begin_wait`] and
    /// [`Interrupts::end_wait`].
    pub fn fatal() -> io::Result<Self> {
        let fatal = Arc::new(AtomicBool::new(true));
        let interrupts = Self { fatal, fatal_by_default: true, ..Self::default() };
        interrupts.register_handlers()?;
        Ok(interrupts)
    }

    fn register_handlers(&self) -> io::Result<()> {
        if !is_ignored(SIGINT) {
            // Handlers run in the order they were registered. If `fatal` is set, the first one
            // terminates the process before the second can set `pressed`.
            register_default_action(SIGINT, Arc::clone(&self.fatal))?;
            flag::register(SIGINT, Arc::clone(&self.pressed))?;
            super::take_over(SIGINT);
        }
        Ok(())
    }

    /// Whether Ctrl-C was pressed since [`Interrupts::clear`].
    pub fn pressed(&self) -> bool {
        self.unchecked.store(false, Ordering::Relaxed);
        self.pressed.load(Ordering::Relaxed)
    }

    /// Whether Ctrl-C was pressed and the command has not reacted yet.
    pub fn is_pending(&self) -> bool {
        self.pressed() && !self.handled.load(Ordering::Relaxed)
    }

    /// Marks Ctrl-C as handled, so that it doesn't also cancel the command's cleanup.
    pub fn mark_handled(&self) {
        self.handled.store(true, Ordering::Relaxed);
    }

    /// Simulates Ctrl-C for the running command.
    pub fn press(&self) {
        self.pressed.store(true, Ordering::Relaxed);
    }

    pub fn clear(&self) {
        for flag in [&self.unchecked, &self.pressed, &self.handled] {
            flag.store(false, Ordering::Relaxed);
        }
    }

    /// Defers termination: until `end_wait`, Ctrl-C only sets a flag.
    pub fn begin_wait(&self) {
        self.fatal.store(false, Ordering::Relaxed);
    }

    /// Restores normal Ctrl-C handling. In a non-interactive run, a deferred Ctrl-C terminates the
    /// process now.
    pub fn end_wait(&self) {
        self.fatal.store(self.fatal_by_default, Ordering::Relaxed);
        if self.fatal_by_default && self.pressed() {
            take_default_action(SIGINT);
        }
    }
}
