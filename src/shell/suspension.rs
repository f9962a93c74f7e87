//! Ctrl-Z. A process that stopped during a change would keep the cluster locked for all others, so
//! it stops only after the change.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use signal_hook::consts::SIGTSTP;
use signal_hook::{flag, low_level};

use super::interrupt::ignored_from_the_start;

/// Whether the process may stop at once.
static IS_IDLE: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| Arc::new(true.into()));

/// Whether Ctrl-Z was pressed.
static IS_ASKED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Makes Ctrl-Z wait for the end of a change.
pub fn wait_for_changes() -> io::Result<()> {
    if !ignored_from_the_start(SIGTSTP) {
        // A Ctrl-Z that stops the process at once also sets the second flag. The next change resets
        // it.
        flag::register_conditional_default(SIGTSTP, Arc::clone(&IS_IDLE))?;
        flag::register(SIGTSTP, Arc::clone(&IS_ASKED))?;
        kmu_hsm::store::watch_changes(watch);
    }
    Ok(())
}

fn watch(is_changing: bool) {
    if is_changing {
        IS_ASKED.store(false, Ordering::Relaxed);
        IS_IDLE.store(false, Ordering::Relaxed);
        return;
    }
    let is_asked = IS_ASKED.swap(false, Ordering::Relaxed);
    IS_IDLE.store(true, Ordering::Relaxed);
    if is_asked {
        // This returns when the process continues.
        let _ = low_level::emulate_default_handler(SIGTSTP);
    }
}
