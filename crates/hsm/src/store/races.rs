//! Test hooks for provoking races between sessions and for injecting query failures.

use std::cell::Cell;

use super::{Error, watch_changes};

/// The point in a transaction at which `interrupt` runs its action.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hook {
    /// Run the action just before the transaction takes the lock.
    Begin,
    /// Run the action just after the transaction ends.
    End,
}

type Interference = Box<dyn FnOnce()>;

thread_local! {
    static NEXT: Cell<Option<(Hook, Interference)>> = const { Cell::new(None) };
    static FAILING: Cell<Option<(&'static str, usize)>> = const { Cell::new(None) };
}

/// Runs `action` at `moment` in this thread's next transaction on a persistent store.
pub(crate) fn interrupt(moment: Hook, action: impl FnOnce() + 'static) {
    watch_changes(|is_changing| {
        let now = if is_changing { Hook::Begin } else { Hook::End };
        match NEXT.take() {
            Some((moment, action)) if moment == now => action(),
            later => NEXT.set(later),
        }
    });
    NEXT.set(Some((moment, Box::new(action))));
}

/// Injects a failure into this thread's next SQLite query that contains `fragment`, after letting
/// `skipped` such queries succeed.
pub(crate) fn fail_query(fragment: &'static str, skipped: usize) {
    FAILING.set(Some((fragment, skipped)));
}

/// Fails if `sql` is the query that `fail_query` selected.
pub(super) fn check_query(sql: &str) -> Result<(), Error> {
    let Some((fragment, skipped)) = FAILING.get() else { return Ok(()) };
    if !sql.contains(fragment) {
        return Ok(());
    }
    if skipped > 0 {
        FAILING.set(Some((fragment, skipped - 1)));
        return Ok(());
    }

    FAILING.set(None);
    Err(Error::Database(String::from("disk I/O error")))
}
