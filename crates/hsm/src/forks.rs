//! Fork safety for multithreaded programs. A fork waits until no other thread is using a cluster,
//! so that the child doesn't inherit a held lock. Threads that are sleeping or blocked don't delay
//! it.
//!
//! A library that is loaded into other programs registers [`prepare`], [`in_parent`] and
//! [`in_child`] with `pthread_atfork`, and holds a [`Work`] guard during each call. Programs that
//! never fork can ignore this module.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering};
use std::sync::{LockResult, Mutex, MutexGuard, PoisonError, TryLockError, TryLockResult};
use std::thread;
use std::time::Duration;

/// The number of threads that work.
static WORKING: AtomicUsize = AtomicUsize::new(0);

/// The number of threads that are about to fork.
static FORKING: AtomicUsize = AtomicUsize::new(0);

/// The process, or 0 as long as nobody has asked for it. The system needs longer to answer.
static PROCESS: AtomicU32 = AtomicU32::new(0);

/// Whether [`in_child`] is called in each child.
static IS_WATCHED: AtomicBool = AtomicBool::new(false);

/// Whether this process was forked in the middle of its own thread's work.
static IS_TORN: AtomicBool = AtomicBool::new(false);

/// The interval between two checks whether a thread can go on.
const PAUSE: Duration = Duration::from_micros(100);

#[derive(Clone, Copy, PartialEq, Eq)]
enum ThreadState {
    Idle,
    Working,
    Waiting,
}

thread_local! {
    static THREAD: Cell<ThreadState> = const { Cell::new(ThreadState::Idle) };
}

/// Work with a cluster, until it is dropped.
pub struct Work {
    /// The thread's state before. Work within work counts once.
    before: ThreadState,
}

impl Work {
    /// Begins to work, after the forks that are under way.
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

/// Counts this thread, once no fork is under way. A signal handler may fork at any moment, so the
/// thread is marked first, and [`leave`] unmarks it last.
fn enter() {
    THREAD.set(ThreadState::Working);
    loop {
        WORKING.fetch_add(1, Ordering::SeqCst);
        if FORKING.load(Ordering::SeqCst) == 0 {
            return;
        }
        WORKING.fetch_sub(1, Ordering::SeqCst);
        thread::sleep(PAUSE);
    }
}

fn leave(state: ThreadState) {
    WORKING.fetch_sub(1, Ordering::SeqCst);
    THREAD.set(state);
}

/// Waits for something while other threads may fork. The thread must not be inside a database or
/// hold a lock that a child needs.
pub fn waiting<T>(wait: impl FnOnce() -> T) -> T {
    /// Goes back to work, also after a panic.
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

/// Locks a mutex that other threads may hold while they wait. No code leaves its value half
/// changed, so it is usable after a panic, too.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    guard(mutex.try_lock(), || mutex.lock())
}

/// The guard of a lock, in the way of [`lock`]: the first attempt to take it, or else a wait for it.
pub fn guard<G>(attempt: TryLockResult<G>, wait: impl FnOnce() -> LockResult<G>) -> G {
    match attempt {
        Ok(guard) => guard,
        Err(TryLockError::Poisoned(error)) => error.into_inner(),
        Err(TryLockError::WouldBlock) => waiting(|| wait().unwrap_or_else(PoisonError::into_inner)),
    }
}

/// Before a fork: waits until no other thread works. A signal handler that forks during the work of
/// its own thread can't wait for it, and [`is_torn`] is true in its child.
pub fn prepare() {
    if THREAD.get() != ThreadState::Working {
        FORKING.fetch_add(1, Ordering::SeqCst);
        while WORKING.load(Ordering::SeqCst) > 0 {
            thread::sleep(PAUSE);
        }
    }
}

/// After a fork, in the parent.
pub fn in_parent() {
    if THREAD.get() != ThreadState::Working {
        FORKING.fetch_sub(1, Ordering::SeqCst);
    }
}

/// After a fork, in the child, which has only this thread.
pub fn in_child() {
    let is_torn = THREAD.get() == ThreadState::Working;
    FORKING.store(0, Ordering::SeqCst);
    WORKING.store(usize::from(is_torn), Ordering::SeqCst);
    PROCESS.store(0, Ordering::SeqCst);
    IS_TORN.fetch_or(is_torn, Ordering::SeqCst);
}

/// Whether a signal handler has made this process in the middle of its thread's work. Then locks may
/// be held for ever, and no cluster can be opened.
#[must_use]
pub fn is_torn() -> bool {
    IS_TORN.load(Ordering::Relaxed)
}

/// Declares that the functions of this module are registered with `pthread_atfork`, or that the
/// program never forks without `exec`. The process ID is then cached.
pub fn watch() {
    IS_WATCHED.store(true, Ordering::Relaxed);
}

/// The number of this process.
#[must_use]
pub fn process() -> u32 {
    match PROCESS.load(Ordering::Relaxed) {
        0 if !IS_WATCHED.load(Ordering::Relaxed) => std::process::id(),
        0 => {
            let process = std::process::id();
            PROCESS.store(process, Ordering::Relaxed);
            process
        }
        process => process,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    /// One test, because forks concern the whole process.
    #[test]
    fn a_fork_waits_for_work_but_not_for_threads_that_wait() {
        let (wake, sleeper) = mpsc::channel::<()>();
        let (ready, is_waiting) = mpsc::channel();
        let waiter = thread::spawn(move || {
            let _work = Work::begin();
            waiting(|| {
                ready.send(()).unwrap();
                sleeper.recv().unwrap();
            });
            // The fork is over, or this would still be waiting.
            FORKING.load(Ordering::SeqCst)
        });
        is_waiting.recv().unwrap();
        prepare();
        wake.send(()).unwrap();
        let worker = thread::spawn(|| drop(Work::begin()));
        thread::sleep(20 * PAUSE);
        assert!(!waiter.is_finished() && !worker.is_finished());
        in_parent();
        assert_eq!(waiter.join().unwrap(), 0);
        worker.join().unwrap();

        // A signal handler that forks during its thread's work.
        let work = Work::begin();
        prepare();
        in_parent();
        assert_eq!(WORKING.load(Ordering::SeqCst), 1);
        drop(work);
        assert_eq!(WORKING.load(Ordering::SeqCst), 0);
    }
}
