//! Fork safety for multithreaded programs. A fork waits until no other thread is using a cluster,
//! so that the child doesn't inherit a held lock. Threads that sleep or block inside `waiting`
//! don't delay it.
//!
//! A library that is loaded into other programs registers [`prepare`], [`in_parent`] and
//! [`in_child`] with `pthread_atfork`, and holds a [`Work`] guard during each call. Programs that
//! never fork can ignore this module.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering};
use std::sync::{LockResult, Mutex, MutexGuard, PoisonError, TryLockError, TryLockResult};
use std::thread;
use std::time::Duration;

/// The number of threads that hold a `Work` guard and aren't waiting.
static WORKING: AtomicUsize = AtomicUsize::new(0);

/// The number of threads that are about to fork.
static FORKING: AtomicUsize = AtomicUsize::new(0);

/// The cached process ID, which saves a system call, or 0 until it is first needed.
static CACHED_PID: AtomicU32 = AtomicU32::new(0);

/// Whether `watch` has been called, so that the process ID may be cached.
static HAS_FORK_HANDLERS: AtomicBool = AtomicBool::new(false);

/// Whether this process was forked by a thread that was using a cluster.
static IS_TORN: AtomicBool = AtomicBool::new(false);

/// How often to poll while a thread waits for a fork to finish, or a fork waits for a thread.
const POLL_INTERVAL: Duration = Duration::from_micros(100);

#[derive(Clone, Copy, PartialEq, Eq)]
enum ThreadState {
    Idle,
    Working,
    Waiting,
}

thread_local! {
    static THREAD: Cell<ThreadState> = const { Cell::new(ThreadState::Idle) };
}

/// A guard that marks this thread as using a cluster. Forks wait until it is dropped.
pub struct Work {
    /// The thread's previous state, so that nested guards count once.
    before: ThreadState,
}

impl Work {
    /// Acquires the guard, after waiting for any forks in progress.
    #[must_use]
    pub fn begin() -> Self {
        let before = THREAD.get();
        if before != ThreadState::Working {
            enter();
        }
        Self { before }
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        if self.before != ThreadState::Working {
            leave(self.before);
        }
    }
}

/// Counts this thread in `WORKING` once no fork is in progress. A signal handler may fork at any
/// moment, so `THREAD` is set before the count is incremented, and [`leave`] resets it after the
/// count is decremented.
fn enter() {
    THREAD.set(ThreadState::Working);
    loop {
        WORKING.fetch_add(1, Ordering::SeqCst);
        if FORKING.load(Ordering::SeqCst) == 0 {
            return;
        }
        WORKING.fetch_sub(1, Ordering::SeqCst);
        thread::sleep(POLL_INTERVAL);
    }
}

fn leave(state: ThreadState) {
    WORKING.fetch_sub(1, Ordering::SeqCst);
    THREAD.set(state);
}

/// Runs the blocking call `wait`, and lets other threads fork meanwhile. The thread must not be
/// inside a database call or hold a lock that a child needs.
pub fn waiting<T>(wait: impl FnOnce() -> T) -> T {
    /// A guard that marks the thread as working again when dropped, even if `wait` panics.
    struct Resume;
    impl Drop for Resume {
        fn drop(&mut self) {
            enter();
        }
    }
    if THREAD.get() != ThreadState::Working {
        return wait();
    }
    leave(ThreadState::Waiting);
    let _resume = Resume;
    wait()
}

/// Locks a mutex without delaying forks while blocked, because its holder may itself be waiting.
/// Ignores poisoning: no code leaves the value in an inconsistent state.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    guard(mutex.try_lock(), || mutex.lock())
}

/// Like [`lock`], for any kind of lock. Returns the guard from `attempt`, the result of a
/// non-blocking call such as `try_lock`, or blocks in `wait` if the lock was held.
pub fn guard<G>(attempt: TryLockResult<G>, wait: impl FnOnce() -> LockResult<G>) -> G {
    match attempt {
        Ok(guard) => guard,
        Err(TryLockError::Poisoned(error)) => error.into_inner(),
        Err(TryLockError::WouldBlock) => waiting(|| wait().unwrap_or_else(PoisonError::into_inner)),
    }
}

/// The handler to run before a fork: waits until no other thread is using a cluster. If a signal
/// handler forks while its own thread is using one, this can't wait, and [`is_torn`] is true in the
/// child.
pub fn prepare() {
    if THREAD.get() != ThreadState::Working {
        FORKING.fetch_add(1, Ordering::SeqCst);
        while WORKING.load(Ordering::SeqCst) > 0 {
            thread::sleep(POLL_INTERVAL);
        }
    }
}

/// The handler to run in the parent after a fork.
pub fn in_parent() {
    if THREAD.get() != ThreadState::Working {
        FORKING.fetch_sub(1, Ordering::SeqCst);
    }
}

/// The handler to run in the child after a fork, where only this thread exists.
pub fn in_child() {
    let is_torn = THREAD.get() == ThreadState::Working;
    FORKING.store(0, Ordering::SeqCst);
    WORKING.store(usize::from(is_torn), Ordering::SeqCst);
    CACHED_PID.store(0, Ordering::SeqCst);
    IS_TORN.fetch_or(is_torn, Ordering::SeqCst);
}

/// Whether a signal handler forked this process while its thread was using a cluster. If so, locks
/// may be held forever, and no cluster can be opened.
#[must_use]
pub fn is_torn() -> bool {
    IS_TORN.load(Ordering::Relaxed)
}

/// Enables caching of the process ID. Call this only if this module's fork handlers are registered
/// with `pthread_atfork`, or if the program never forks without `exec`.
pub fn watch() {
    HAS_FORK_HANDLERS.store(true, Ordering::Relaxed);
}

/// Returns the current process ID, which is cached once `watch` has been called.
#[must_use]
pub fn process() -> u32 {
    match CACHED_PID.load(Ordering::Relaxed) {
        0 if !HAS_FORK_HANDLERS.load(Ordering::Relaxed) => std::process::id(),
        0 => {
            let process = std::process::id();
            CACHED_PID.store(process, Ordering::Relaxed);
            process
        }
        process => process,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    /// These scenarios share one test, because the fork state is global to the process.
    #[test]
    fn fork_ignores_blocked_threads_and_pauses_new_work() {
        let (wake, sleeper) = mpsc::channel::<()>();
        let (ready, is_waiting) = mpsc::channel();
        let waiter = thread::spawn(move || {
            let _work = Work::begin();
            waiting(|| {
                ready.send(()).unwrap();
                sleeper.recv().unwrap();
            });
            // The thread can resume only after the fork has finished, so this must be 0.
            FORKING.load(Ordering::SeqCst)
        });
        is_waiting.recv().unwrap();
        prepare();
        wake.send(()).unwrap();
        let worker = thread::spawn(|| drop(Work::begin()));
        thread::sleep(20 * POLL_INTERVAL);
        assert!(!waiter.is_finished() && !worker.is_finished());
        in_parent();
        assert_eq!(waiter.join().unwrap(), 0);
        worker.join().unwrap();

        // A signal handler forks while its own thread holds a guard.
        let work = Work::begin();
        prepare();
        in_parent();
        assert_eq!(WORKING.load(Ordering::SeqCst), 1);
        drop(work);
        assert_eq!(WORKING.load(Ordering::SeqCst), 0);
    }
}
