//! Handles Ctrl-C and Ctrl-Z, and runs cleanup code before a fatal signal terminates the process.

pub(super) mod default_action;
pub(super) mod interrupt;
pub(super) mod saved_terminal;
pub mod suspension;

use std::io::{self, Read};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use kmu_client::posix::is_ignored;
use signal_hook::consts::{SIGALRM, SIGHUP, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use signal_hook::{flag, low_level};

use default_action::take_default_action;

/// The usual termination signals, except SIGINT, which doesn't end an interactive session.
const FATAL: [i32; 6] = [SIGTERM, SIGHUP, SIGQUIT, SIGALRM, SIGUSR1, SIGUSR2];

/// Returns the signals in `FATAL` and `others`, excluding any that were ignored at startup.
pub fn fatal_signals_with(others: &[i32]) -> Vec<i32> {
    let signals = FATAL.iter().chain(others).copied();
    signals.filter(|signal| !is_ignored(*signal)).collect()
}

/// Runs `clean_up` when one of `signals` arrives, and then takes the signal's default action. It
/// uses a separate thread, so that it works even while a command is sleeping or busy.
pub fn before_exit(
    signals: Vec<i32>,
    clean_up: impl FnOnce(i32) + Send + 'static,
) -> io::Result<()> {
    let (mut wakeups, waker) = UnixStream::pair()?;
    let received = Arc::new(AtomicUsize::new(0));
    let (index, watched) = (Arc::clone(&received), signals.clone());
    thread::Builder::new().name("signals".into()).spawn(move || {
        // Block until a signal handler writes a byte to `waker`. The read fails only if no handler
        // was registered, in which case the thread just exits.
        if wakeups.read_exact(&mut [0]).is_ok() {
            let signal = watched[index.load(Ordering::SeqCst)];
            clean_up(signal);
            take_default_action(signal);
        }
    })?;
    for (index, signal) in signals.into_iter().enumerate() {
        // Handlers run in registration order, so `received` identifies the signal before the second
        // handler wakes the cleanup thread.
        flag::register_usize(signal, Arc::clone(&received), index)?;
        low_level::pipe::register(signal, waker.try_clone()?)?;
    }
    Ok(())
}
