//! Defers Ctrl-Z until the current transaction ends. A process that was suspended in the middle of
//! one would lock every other process out of the cluster.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use kmu_client::posix::is_ignored;
use signal_hook::consts::SIGTSTP;
use signal_hook::flag;

use super::default_action::{register_default_action, take_default_action};

/// Whether Ctrl-Z may suspend the process immediately. False during a write transaction, as
/// reported by `watch_changes`.
static IS_IDLE: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| Arc::new(true.into()));

/// Whether Ctrl-Z was pressed.
static IS_REQUESTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Installs signal handlers that defer Ctrl-Z until the current write transaction ends.
///
/// This doesn't cover in-memory stores, opening a store, or locking the source of a copy, because
/// `watch_changes` doesn't report those transactions.
pub fn defer_during_transactions() -> io::Result<()> {
    if !is_ignored(SIGTSTP) {
        // On Ctrl-Z, suspend right away if no transaction is running. Either way, set
        // `IS_REQUESTED`. The flag is stale after an immediate suspension, so `watch` clears it
        // when the next transaction begins.
        register_default_action(SIGTSTP, Arc::clone(&IS_IDLE))?;
        flag::register(SIGTSTP, Arc::clone(&IS_REQUESTED))?;
        kmu_hsm::store::watch_changes(watch);
    }
    Ok(())
}

/// Called when a write transaction begins or ends. At the end, carries out a deferred Ctrl-Z.
fn watch(in_transaction: bool) {
    if in_transaction {
        // Forget any earlier Ctrl-Z, which has already suspended the process.
        IS_REQUESTED.store(false, Ordering::Relaxed);
        IS_IDLE.store(false, Ordering::Relaxed);
        return;
    }

    let is_requested = IS_REQUESTED.swap(false, Ordering::Relaxed);
    IS_IDLE.store(true, Ordering::Relaxed);
    if is_requested {
        take_default_action(SIGTSTP);
    }
}
