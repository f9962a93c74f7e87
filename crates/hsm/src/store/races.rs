//! Test hooks that let another session interfere at the point where a race would cause harm.

use std::cell::Cell;

use super::watch_changes;

/// The moment of an interruption.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hook {
    /// Right before a change gets the lock.
    Begin,
    /// Right after a change has ended.
    End,
}

type Interference = Box<dyn FnOnce()>;

thread_local! {
    static NEXT: Cell<Option<(Hook, Interference)>> = const { Cell::new(None) };
}

/// Interrupts the next change that this thread makes to a state on disk.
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
