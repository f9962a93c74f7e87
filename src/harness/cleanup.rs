//! Deletes a session's scratch directory, even on a fatal signal, because it may contain exported
//! keys.

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use signal_hook::consts::SIGINT;
use signal_hook::low_level;

use crate::files::private_dir::PrivateDir;
use crate::shell::output::messages::report_error;
use crate::shell::signals;

pub struct Cleanup {
    is_watching: bool,
    /// The current scratch directory, if a session is running.
    pub directory: Option<PrivateDir>,
}

static CLEANUP: Mutex<Cleanup> = Mutex::new(Cleanup { is_watching: false, directory: None });

/// Locks the global `Cleanup` state. After a fatal signal or Ctrl-C, the handler waits for this
/// lock before it deletes the scratch directory and the process exits.
pub fn lock() -> MutexGuard<'static, Cleanup> {
    CLEANUP.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Cleanup {
    /// Installs the signal handlers on the first call.
    pub fn watch_signals(&mut self) -> io::Result<()> {
        if self.is_watching {
            return Ok(());
        }
        self.is_watching = true;
        signals::before_exit(signals::fatal_signals_with(&[SIGINT]), clean_up)
    }
}

/// Deletes the scratch directory when a signal is about to end the process.
fn clean_up(signal: i32) {
    let mut cleanup = lock();
    drop(cleanup.directory.take());
    // Never release the lock, so that no other session can start.
    std::mem::forget(cleanup);
    if signal == SIGINT {
        // On Ctrl-C, report the interruption and exit with status 1, as when a session's output
        // differs.
        report_error(&"operation interrupted");
        low_level::exit(1);
    }
}
