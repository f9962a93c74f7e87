//! Handles Ctrl-C and Ctrl-Z, and runs cleanup code before a fatal signal terminates the process.

pub(super) mod default_action;
pub(super) mod interrupt;
pub(super) mod saved_terminal;
mod suspension;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io::{self, Read};
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use kmu_client::posix::is_ignored;
use signal_hook::consts::{SIGALRM, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
use signal_hook::{flag, low_level};

use default_action::register_default_action;
pub use default_action::take_default_action;

/// The usual termination signals, except SIGINT, which doesn't end an interactive session.
const FATAL: [i32; 6] = [SIGTERM, SIGHUP, SIGQUIT, SIGALRM, SIGUSR1, SIGUSR2];

/// For each signal that `exit_on` or `take_over` has seen, whether it ends the process right away.
static ENDS_PROCESS: Mutex<BTreeMap<i32, Arc<AtomicBool>>> = Mutex::new(BTreeMap::new());

/// Installs the handlers that every run of kmu needs.
pub fn install_handlers() -> io::Result<()> {
    // Process 1, as in a container, receives only the signals that it handles.
    if std::process::id() == 1 {
        exit_on(fatal_signals_with(&[SIGINT]))?;
    }
    suspension::defer_during_transactions()
}

/// Makes `signals` restore the terminal and end the process, except those that are
/// [taken over](take_over).
pub(super) fn exit_on(signals: Vec<i32>) -> io::Result<()> {
    let mut ends_process = ENDS_PROCESS.lock().unwrap_or_else(PoisonError::into_inner);
    for signal in signals {
        // A signal that has an entry is already registered, or has been taken over.
        if let Entry::Vacant(entry) = ends_process.entry(signal) {
            // `take_over` can clear this flag later, which disables the handler.
            let is_fatal = Arc::new(AtomicBool::new(true));
            entry.insert(Arc::clone(&is_fatal));
            register_default_action(signal, is_fatal)?;
        }
    }
    Ok(())
}

/// Leaves `signal` to the handler that the caller has registered. Without this call, the process
/// may exit before that handler runs.
pub fn take_over(signal: i32) {
    let mut ends_process = ENDS_PROCESS.lock().unwrap_or_else(PoisonError::into_inner);
    ends_process.entry(signal).or_default().store(false, Ordering::SeqCst);
}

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
    let (mut wake_reader, wake_writer) = UnixStream::pair()?;
    // The position in `signals` of the one that arrived.
    let signal_index = Arc::new(AtomicUsize::new(0));

    let index_for_thread = Arc::clone(&signal_index);
    let signals_for_thread = signals.clone();
    thread::Builder::new().name("signals".into()).spawn(move || {
        // Block until a signal handler writes a byte. The read fails only if no handler was
        // registered, in which case the thread just exits.
        if wake_reader.read_exact(&mut [0]).is_ok() {
            let signal = signals_for_thread[index_for_thread.load(Ordering::SeqCst)];
            clean_up(signal);
            take_default_action(signal);
        }
    })?;

    for (index, signal) in signals.into_iter().enumerate() {
        // Handlers run in registration order, so the index is stored before the thread wakes up.
        flag::register_usize(signal, Arc::clone(&signal_index), index)?;
        low_level::pipe::register(signal, wake_writer.try_clone()?)?;
        take_over(signal);
    }
    Ok(())
}
