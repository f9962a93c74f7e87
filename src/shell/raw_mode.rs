//! Restores the terminal if a signal ends the process while echo and line buffering are off.
//!
//! Outside raw mode, these signals keep their default action. In raw mode they wake a thread, which
//! restores the terminal and then takes that action.

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, Once};
use std::thread;

use rustix::termios::{OptionalActions, tcgetattr, tcsetattr};
use signal_hook::consts::{SIGALRM, SIGHUP, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use signal_hook::{flag, low_level};

use super::interrupt::ignored_from_the_start;

/// The signals that are sent to end a process. SIGINT only cancels the line.
const FATAL: [i32; 6] = [SIGTERM, SIGHUP, SIGQUIT, SIGALRM, SIGUSR1, SIGUSR2];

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
    let (mut wakeups, waker) = UnixStream::pair()?;
    let received = Arc::new(AtomicUsize::new(0));
    let index = Arc::clone(&received);
    thread::Builder::new().name("signals".into()).spawn(move || {
        if wakeups.read_exact(&mut [0]).is_ok() {
            // This fails only if the terminal is gone.
            let _ = tcsetattr(&terminal, OptionalActions::Now, &settings);
            let _ = low_level::emulate_default_handler(FATAL[index.load(Ordering::SeqCst)]);
        }
    })?;
    for (index, signal) in FATAL.into_iter().enumerate() {
        if !ignored_from_the_start(signal) {
            // Handlers run in the order of their registration.
            flag::register_conditional_default(signal, Arc::clone(&IS_COOKED))?;
            flag::register_usize(signal, Arc::clone(&received), index)?;
            low_level::pipe::register(signal, waker.try_clone()?)?;
        }
    }
    Ok(())
}
