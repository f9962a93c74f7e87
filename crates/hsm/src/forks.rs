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

/// The number of threads that a fork must wait for: those that hold a `Work` guard and aren't
/// blocked inside `waiting`.
static WORKING_THREADS: AtomicUsize = AtomicUsize::new(0);

/// The number of threads that are about to fork.
static FORKING: AtomicUsize = AtomicUsize::new(0);

/// The process ID, cached to save a system call. It is 0 if it hasn't been cached yet.
static CACHED_PID: AtomicU32 = AtomicU32::new(0);

/// Whether it is safe to cache the process ID. It is safe if a fork handler clears the cache in the
/// child, or if the program never forks without `exec`. Set by `watch`.
static HAS_FORK_HANDLERS: AtomicBool = AtomicBool::new(false);

/// Whether this process was forked in the middle of a cluster operation, by the thread that was
/// running it. If so, it may have inherited locks that will never be released.
static WAS_FORKED_MID_OPERATION: AtomicBool = AtomicBool::new(false);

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

/// A guard that marks this thread as working with a cluster. A `fork` in another thread waits until
/// the guard is dropped, or until this thread blocks in `waiting`.
pub struct Work {
    /// The thread's state before this guard was created. If that was already `Working`, this guard
    /// is nested in another, and leaves the `WORKING_THREADS` count alone.
    before: ThreadState,
}

impl Work {
    /// Marks this thread as using a cluster until the returned guard is dropped. If a fork is in
    /// progress, waits for it to finish first, unless this thread is already marked.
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

/// Waits until no fork is in progress, then adds this thread to the `WORKING_THREADS` count.
///
/// This sets `THREAD` before incrementing the count, and [`leave`] resets it after decrementing. If
/// the thread were counted without being `Working`, a signal handler that forks on it would wait
/// for itself in `prepare` forever.
fn enter() {
    THREAD.set(ThreadState::Working);
    loop {
        // Count this thread before checking for a fork, so that `prepare` can't overlook it.
        WORKING_THREADS.fetch_add(1, Ordering::SeqCst);
        if FORKING.load(Ordering::SeqCst) == 0 {
            return;
        }

        WORKING_THREADS.fetch_sub(1, Ordering::SeqCst);
        thread::sleep(POLL_INTERVAL);
    }
}

fn leave(state: ThreadState) {
    WORKING_THREADS.fetch_sub(1, Ordering::SeqCst);
    THREAD.set(state);
}

/// Runs the blocking call `wait`, and lets other threads fork meanwhile. The thread must not be
/// inside a database call or hold a lock that a child needs.
pub fn waiting<T>(wait: impl FnOnce() -> T) -> T {
    /// Adds the thread back to `WORKING_THREADS` when dropped, even if `wait` panics.
    struct Resume;
    impl Drop for Resume {
        fn drop(&mut self) {
            enter();
        }
    }

    // Only a working thread holds up forks, so any other can simply wait.
    if THREAD.get() != ThreadState::Working {
        return wait();
    }

    leave(ThreadState::Waiting);
    let _resume = Resume;
    wait()
}

/// Locks a mutex, and lets other threads fork while this one is blocked. Otherwise, there could be
/// a deadlock: the fork would wait for this thread, while the mutex's holder waits for the fork.
///
/// Poisoning is ignored, because no code leaves the value in an inconsistent state.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    guard(mutex.try_lock(), || mutex.lock())
}

/// Like [`lock`], for any kind of lock. `attempt` is the result of a non-blocking call such as
/// `try_lock`. If the lock was busy, this calls `wait` to block until it is acquired.
pub fn guard<G>(attempt: TryLockResult<G>, wait: impl FnOnce() -> LockResult<G>) -> G {
    match attempt {
        Ok(guard) => guard,
        Err(TryLockError::Poisoned(error)) => error.into_inner(),
        Err(TryLockError::WouldBlock) => waiting(|| wait().unwrap_or_else(PoisonError::into_inner)),
    }
}

/// The handler to run before a fork. It blocks until no other thread is using a cluster. Threads
/// that are blocked in `waiting` don't count.
///
/// A signal handler may fork while its own thread is using a cluster. In that case, this function
/// doesn't block, and [`is_torn`] is true in the child.
pub fn prepare() {
    if THREAD.get() != ThreadState::Working {
        FORKING.fetch_add(1, Ordering::SeqCst);
        while WORKING_THREADS.load(Ordering::SeqCst) > 0 {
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
    let working_threads = if is_torn { 1 } else { 0 };

    FORKING.store(0, Ordering::SeqCst);
    WORKING_THREADS.store(working_threads, Ordering::SeqCst);
    CACHED_PID.store(0, Ordering::SeqCst);
    WAS_FORKED_MID_OPERATION.fetch_or(is_torn, Ordering::SeqCst);
}

/// Returns true if this process was forked by a signal handler that interrupted a cluster
/// operation. Inherited locks may then never be released, so no cluster can be opened.
#[must_use]
pub fn is_torn() -> bool {
    WAS_FORKED_MID_OPERATION.load(Ordering::Relaxed)
}

/// Enables caching of the process ID. Call this only if this module's fork handlers are registered
/// with `pthread_atfork`, or if the program never forks without `exec`.
pub fn watch() {
    HAS_FORK_HANDLERS.store(true, Ordering::Relaxed);
}

/// Returns the current process ID, which is cached once `watch` has been called.
#[must_use]
pub fn process() -> u32 {
    // 0 means that nothing is cached.
    let cached_pid = CACHED_PID.load(Ordering::Relaxed);
    if cached_pid != 0 {
        return cached_pid;
    }

    // Don't cache without the fork handlers, because a child would keep its parent's ID.
    if !HAS_FORK_HANDLERS.load(Ordering::Relaxed) {
        return std::process::id();
    }

    let pid = std::process::id();
    CACHED_PID.store(pid, Ordering::Relaxed);
    pid
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    /// These scenarios share one test, because the fork state is global to the process.
    #[test]
    fn threads_cannot_start_or_resume_using_a_cluster_during_a_fork() {
        let (wake, sleeper) = mpsc::channel::<()>();
        let (ready, is_waiting) = mpsc::channel();
        let waiter = thread::spawn(move || {
            let _work = Work::begin();
            waiting(|| {
                ready.send(()).unwrap();
                sleeper.recv().unwrap();
            });
            // `waiting` must not return until the fork is over, so `FORKING` must be 0 by now.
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

        // Simulate a signal handler that forks while its thread holds a `Work` guard. `prepare`
        // must not block, and the thread must still be counted afterward.
        let work = Work::begin();
        prepare();
        in_parent();
        assert_eq!(WORKING_THREADS.load(Ordering::SeqCst), 1);
        drop(work);
        assert_eq!(WORKING_THREADS.load(Ordering::SeqCst), 0);
    }
}
