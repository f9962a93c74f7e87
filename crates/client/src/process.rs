//! Fork and panic safety for calls from the host program.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, Ordering};
use std::sync::{Mutex, MutexGuard, Once, RwLock, RwLockReadGuard, RwLockWriteGuard};

use kmu_hsm::forks::{self, Work};

use crate::error::Error;

/// Runs a call of the program. The process forks only while no call works. A panic ends only the call;
/// [`Logger::capture_panics`](crate::Logger::capture_panics) writes where it was.
pub fn call<T, E: From<Error>>(run: impl FnOnce() -> Result<T, E>) -> Result<T, E> {
    static WATCHED: Once = Once::new();
    WATCHED.call_once(|| {
        // SAFETY: the three functions live as long as the library, which is never unloaded, and they
        // only count and wait.
        let failure =
            unsafe { libc::pthread_atfork(Some(before_fork), Some(in_parent), Some(in_child)) };
        // Without memory for the handlers, forks don't wait.
        if failure == 0 {
            forks::watch();
        }
    });
    let _work = Work::begin();
    // State that a panic leaves behind stays usable: the next call locks it again.
    catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(|_| Err(Error::Panicked.into()))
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

/// Locks a mutex, also after a panic: the cluster makes the changes, so none is left unfinished.
/// Meanwhile, other threads may fork.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    forks::lock(mutex)
}

/// Shares a lock with others that share it, in the way of [`lock`]. A thread must not share it twice.
pub fn read_lock<T>(lock: &RwLock<T>) -> RwLockReadGuard<'_, T> {
    forks::guard(lock.try_read(), || lock.read())
}

/// Takes a lock that others share, in the way of [`lock`].
pub fn write_lock<T>(lock: &RwLock<T>) -> RwLockWriteGuard<'_, T> {
    forks::guard(lock.try_write(), || lock.write())
}

/// A value that each process has for itself. A child made by `fork` gets a new one, because threads
/// of its parent may have locked the old one for ever.
pub struct PerProcess<T> {
    value: AtomicPtr<ProcessValue<T>>,
}

struct ProcessValue<T> {
    process: u32,
    value: T,
}

impl<T: Default + Sync> PerProcess<T> {
    /// A value that is made when it is first needed. Only statics have one.
    #[allow(clippy::new_without_default)]
    #[must_use]
    pub const fn new() -> Self {
        Self { value: AtomicPtr::new(null_mut()) }
    }

    /// The value of this process. It lives as long as the process.
    pub fn get(&'static self) -> &'static T {
        let process = forks::process();
        let found = self.value.load(Ordering::Acquire);
        // SAFETY: the pointer is null, or leads to a value that was leaked below.
        match unsafe { found.as_ref() } {
            Some(owned) if owned.process == process => return &owned.value,
            _ => {}
        }
        let new = Box::into_raw(Box::new(ProcessValue { process, value: T::default() }));
        match self.value.compare_exchange(found, new, Ordering::AcqRel, Ordering::Acquire) {
            // SAFETY: the value was just leaked.
            Ok(_) => unsafe { &(*new).value },
            // SAFETY: another thread was faster, so nobody else knows the new value, and the other
            // one was leaked.
            Err(first) => unsafe {
                drop(Box::from_raw(new));
                &(*first).value
            },
        }
    }
}
