//! Fork and panic safety for calls from the host program.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, Ordering};
use std::sync::{Mutex, MutexGuard, Once, RwLock, RwLockReadGuard, RwLockWriteGuard};

use kmu_hsm::forks::{self, Work};

use crate::error::Error;

/// Runs one call from the host program, guarding against forks and panics.
///
/// A `fork` in another thread waits until `run` returns or blocks, e.g. in `lock`. A panic becomes
/// `Error::Panicked`, and [`Logger::capture_panics`](crate::Logger::capture_panics) can log its
/// location.
pub fn call<T, E: From<Error>>(run: impl FnOnce() -> Result<T, E>) -> Result<T, E> {
    static FORK_HANDLERS: Once = Once::new();
    FORK_HANDLERS.call_once(register_fork_handlers);

    // While this guard lives, `fork` counts the call as running.
    let _work = Work::begin();
    // State stays usable after a panic, because the locks ignore poisoning.
    catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(|_| Err(Error::Panicked.into()))
}

fn register_fork_handlers() {
    // SAFETY: the handlers stay valid because the library is never unloaded. They only update
    // counters and wait for other threads' calls to finish.
    let status =
        unsafe { libc::pthread_atfork(Some(before_fork), Some(in_parent), Some(in_child)) };
    // `pthread_atfork` fails only if memory runs out. Carry on in that case, although `fork`
    // then won't wait for other threads' calls to finish.
    if status == 0 {
        forks::watch();
    }
}

extern "C" fn before_fork() {
    forks::prepare();
}

extern "C" fn in_parent() {
    forks::in_parent();
}

extern "C" fn in_child() {
    forks::in_child();
}

/// Locks a mutex, and lets other threads fork while this one is blocked on it.
///
/// Poisoning is ignored: the cluster changes its state in transactions, so a panic leaves no change
/// half done.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    forks::lock(mutex)
}

/// Like [`lock`], for a read lock. A thread must not take the same read lock twice.
pub fn read_lock<T>(lock: &RwLock<T>) -> RwLockReadGuard<'_, T> {
    forks::guard(lock.try_read(), || lock.read())
}

/// Locks an `RwLock` for writing. Like [`lock`], it ignores poisoning and lets other threads fork
/// while it is blocked.
pub fn write_lock<T>(lock: &RwLock<T>) -> RwLockWriteGuard<'_, T> {
    forks::guard(lock.try_write(), || lock.write())
}

/// A per-process value. A forked child gets a fresh one, because a thread of the parent may have
/// held a lock in the old one, which would never be released.
pub struct PerProcess<T> {
    value: AtomicPtr<ProcessValue<T>>,
}

struct ProcessValue<T> {
    process: u32,
    value: T,
}

impl<T: Default + Sync> PerProcess<T> {
    /// Creates an empty cell, usable in a `static`. Its value is initialized on first use.
    #[allow(clippy::new_without_default)]
    #[must_use]
    pub const fn new() -> Self {
        Self { value: AtomicPtr::new(null_mut()) }
    }

    /// Returns the current process's instance of `T`, creating a default one on first use. The
    /// instance is never dropped.
    pub fn get(&'static self) -> &'static T {
        let process = forks::process();
        let old_pointer = self.value.load(Ordering::Acquire);
        // SAFETY: the pointer is null, or points to a value that was leaked below.
        if let Some(existing) = unsafe { old_pointer.as_ref() }
            && existing.process == process
        {
            return &existing.value;
        }

        // There is no instance yet, or only the parent's from before a fork.
        let new_pointer = Box::into_raw(Box::new(ProcessValue { process, value: T::default() }));
        match self.value.compare_exchange(
            old_pointer,
            new_pointer,
            Ordering::AcqRel,
            Ordering::Acquire,
        ) {
            // SAFETY: the value was just leaked.
            Ok(_) => unsafe { &(*new_pointer).value },
            // SAFETY: another thread stored its pointer first. `new_pointer` was never shared, so
            // it can be freed. `winner` is never freed, so it is valid for `'static`.
            Err(winner) => unsafe {
                drop(Box::from_raw(new_pointer));
                &(*winner).value
            },
        }
    }
}
