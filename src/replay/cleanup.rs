//! Deletes a replay's scratch directory, even on a fatal signal, because it may contain exported
//! keys.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use signal_hook::consts::SIGINT;
use signal_hook::low_level;

use crate::shell::output::messages::{report_error, warn};
use crate::shell::signals;

/// How many times to try deleting a scratch directory. An attempt can fail if the replay is still
/// creating files in it.
const ATTEMPTS: usize = 100;

pub struct Cleanup {
    is_watching: bool,
    /// The current scratch directory, if a replay is running.
    pub directory: Option<PathBuf>,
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
        if std::mem::replace(&mut self.is_watching, true) {
            return Ok(());
        }
        signals::before_exit(signals::fatal_signals_with(&[SIGINT]), clean_up)
    }
}

/// Deletes a scratch directory, or warns that it is left behind.
pub fn delete(directory: &Path) {
    let attempt = || match std::fs::remove_dir_all(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        deleted => deleted,
    };
    if let Err(error) = (1..ATTEMPTS).fold(attempt(), |deleted, _| deleted.or_else(|_| attempt())) {
        warn(&format_args!(
            "can't delete {}: {error}; delete it yourself, because it may contain exported keys",
            directory.display()
        ));
    }
}

fn clean_up(signal: i32) {
    let cleanup = lock();
    if let Some(directory) = &cleanup.directory {
        delete(directory);
    }
    // Never release the lock, so that no other replay can start.
    std::mem::forget(cleanup);
    if signal == SIGINT {
        // On Ctrl-C, report the interruption and exit with status 1, as when a replay's output
        // differs.
        report_error(&"operation interrupted");
        low_level::exit(1);
    }
}
