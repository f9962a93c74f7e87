//! Restores the terminal's settings if a signal kills the process in raw mode.
//!
//! Outside raw mode, fatal signals keep their default action. In raw mode, they wake a thread that
//! restores the terminal first.

use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Once};

use rustix::termios::{OptionalActions, tcgetattr, tcsetattr};
use signal_hook::flag;

use super::signals;

static IS_COOKED: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| Arc::new(true.into()));

/// Protects a terminal's settings until it is dropped. Create it before changing them.
pub struct RawModeGuard(());

impl RawModeGuard {
    pub fn new(terminal: impl AsFd) -> Self {
        static WATCH: Once = Once::new();
        // Without the thread, the prompt works all the same.
        WATCH.call_once(|| drop(watch(terminal)));
        set_raw(true);
        Self(())
    }
}

impl Drop for RawModeGuard {
    fn drop(&mut self) {
        set_raw(false);
    }
}

/// Records whether the terminal is in raw mode. It isn't while the line editor is suspended, and a
/// background process that changed it would be stopped instead of exiting.
pub fn set_raw(is_raw: bool) {
    IS_COOKED.store(!is_raw, Ordering::SeqCst);
}

fn watch(terminal: impl AsFd) -> io::Result<()> {
    let terminal = File::from(terminal.as_fd().try_clone_to_owned()?);
    let settings = tcgetattr(&terminal)?;
    let fatal = signals::fatal_and(&[]);
    for signal in &fatal {
        flag::register_conditional_default(*signal, Arc::clone(&IS_COOKED))?;
    }
    signals::before_exit(fatal, move |_| {
        // This fails only if the terminal is gone.
        let _ = tcsetattr(&terminal, OptionalActions::Now, &settings);
    })
}
