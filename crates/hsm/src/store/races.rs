//! Test hooks that let another session interfere at the point where a race would cause harm.

use std::cell::Cell;

use super::watch_changes;

/// When the hook runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hook {
    /// Just before a transaction takes the lock.
    Begin,
    /// Just after a transaction ends.
    End,
}

type Interference = Box<dyn FnOnce()>;

thread_local! {
    static NEXT: Cell<Option<(Hook, Interference)>> = const { Cell::new(None) };
}

/// Runs `action` at `moment` in this thread's next transaction on a persistent state.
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
