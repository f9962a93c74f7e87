//! Ctrl-C handling. In an interactive session, Ctrl-C cancels the current question, wait or long
//! operation, and exits the shell only if it is pressed again before the first press takes effect.
//! In a non-interactive run, it exits immediately, except during a wait or a password prompt, where
//! the command gets to clean up first.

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
    /// Whether Ctrl-C was pressed at a terminal and hasn't been polled since. If so, a second
    /// Ctrl-C terminates the process.
    unchecked: Arc<AtomicBool>,
    /// Whether the command has reacted to Ctrl-C.
    handled: Arc<AtomicBool>,
    /// Whether Ctrl-C terminates the process immediately.
    fatal: Arc<AtomicBool>,
    /// The value that `end_wait` restores `fatal` to.
    fatal_by_default: bool,
}

impl Interrupts {
    /// For a shell at a terminal: Ctrl-C only sets a flag. If the command never checks
    /// [`Interrupts::pressed`], as when it is blocked on a pipe, a second Ctrl-C terminates the
    /// process.
    pub fn caught() -> io::Result<Self> {
        // Handlers stay registered for good, so all callers share one set of flags. Otherwise, the
        // second Ctrl-C would terminate the process through a flag that nobody polls any more.
        static CAUGHT: OnceLock<Interrupts> = OnceLock::new();
        if let Some(interrupts) = CAUGHT.get() {
            interrupts.clear();
            return Ok(interrupts.clone());
        }
        let interrupts = Self::default();
        if !is_ignored(SIGINT) {
            // Order matters: the first handler must test the flag before the second one sets it.
            register_default_action(SIGINT, Arc::clone(&interrupts.unchecked))?;
            flag::register(SIGINT, Arc::clone(&interrupts.unchecked))?;
        }
        let interrupts = interrupts.registered()?;
        Ok(CAUGHT.get_or_init(|| interrupts).clone())
    }

    /// For a non-interactive run: Ctrl-C ends the process, except between
    /// [`Interrupts::begin_wait`] and [`Interrupts::end_wait`].
    pub fn fatal() -> io::Result<Self> {
        Self { fatal: Arc::new(true.into()), fatal_by_default: true, ..Self::default() }
            .registered()
    }

    fn registered(self) -> io::Result<Self> {
        if !is_ignored(SIGINT) {
            // Handlers run in order, so a fatal Ctrl-C terminates the process before the flag is
            // set.
            register_default_action(SIGINT, Arc::clone(&self.fatal))?;
            flag::register(SIGINT, Arc::clone(&self.pressed))?;
        }
        Ok(self)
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

    /// Marks Ctrl-C as handled, so that the rollback is not interrupted.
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
