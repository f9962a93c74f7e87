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

/// An action that waits for a query. See `before_query`.
struct QueryHook {
    fragment: &'static str,
    skipped: usize,
    action: Box<dyn FnOnce() -> Result<(), Error>>,
}

thread_local! {
    static NEXT: Cell<Option<(Hook, Interference)>> = const { Cell::new(None) };
    static QUERY_HOOK: Cell<Option<QueryHook>> = const { Cell::new(None) };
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

/// Runs `action` before this thread's next SQLite query that contains `fragment`, after letting
/// `skipped` such queries pass. If `action` fails, so does the query.
pub(super) fn before_query(
    fragment: &'static str,
    skipped: usize,
    action: impl FnOnce() -> Result<(), Error> + 'static,
) {
    QUERY_HOOK.set(Some(QueryHook { fragment, skipped, action: Box::new(action) }));
}

/// Injects a failure into a query, which is selected as for `before_query`.
pub(crate) fn fail_query(fragment: &'static str, skipped: usize) {
    before_query(fragment, skipped, || Err(Error::Database(String::from("disk I/O error"))));
}

/// Removes the action of `before_query`, and returns whether it was still waiting.
pub(super) fn cancel_query_hook() -> bool {
    QUERY_HOOK.take().is_some()
}

/// Runs the action of `before_query` if `sql` is the selected query.
pub(super) fn check_query(sql: &str) -> Result<(), Error> {
    let Some(mut hook) = QUERY_HOOK.take() else { return Ok(()) };
    if sql.contains(hook.fragment) {
        if hook.skipped == 0 {
            return (hook.action)();
        }
        hook.skipped -= 1;
    }

    QUERY_HOOK.set(Some(hook));
    Ok(())
}
