//! Defers Ctrl-Z until the current transaction ends. A process that was suspended in the middle of
//! one would lock every other process out of the cluster.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use signal_hook::consts::SIGTSTP;
use signal_hook::{flag, low_level};

use super::interrupt::is_ignored;

/// Whether the process may stop at once.
static IS_IDLE: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| Arc::new(true.into()));

/// Whether Ctrl-Z was pressed.
static IS_REQUESTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Makes Ctrl-Z wait for the end of a change.
pub fn defer_during_transactions() -> io::Result<()> {
    if !is_ignored(SIGTSTP) {
        // A Ctrl-Z that stops the process at once also sets the second flag. The next change resets
        // it.
        flag::register_conditional_default(SIGTSTP, Arc::clone(&IS_IDLE))?;
        flag::register(SIGTSTP, Arc::clone(&IS_REQUESTED))?;
        kmu_hsm::store::watch_changes(watch);
    }
    Ok(())
}

fn watch(in_transaction: bool) {
    if in_transaction {
        IS_REQUESTED.store(false, Ordering::Relaxed);
        IS_IDLE.store(false, Ordering::Relaxed);
        return;
    }
    let is_requested = IS_REQUESTED.swap(false, Ordering::Relaxed);
    IS_IDLE.store(true, Ordering::Relaxed);
    if is_requested {
        // This returns when the process continues.
        let _ = low_level::emulate_default_handler(SIGTSTP);
    }
}
