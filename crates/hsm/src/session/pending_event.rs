//! The audit event of the current request, held until it is written to the log.

use std::cell::{Cell, RefCell};

use crate::store::Change;
use crate::types::event::Event;
use crate::types::{Handle, Milliseconds, NodeStatus, Outcome, ReturnCode};

/// The event of a request.
#[derive(Default)]
pub(crate) struct PendingEvent {
    pub(super) event: RefCell<Option<Event>>,
    /// Whether a change has taken it along.
    pub(super) is_written: Cell<bool>,
}

impl PendingEvent {
    /// Writes the event together with the request's change. Call this right before the commit.
    pub fn write(
        &self,
        change: &Change<'_>,
        now: Milliseconds,
        nodes: &[NodeStatus],
    ) -> Outcome<()> {
        if let Some(event) = &*self.event.borrow() {
            change.add_event(now, &event.answered(ReturnCode::SUCCESS, nodes).encode())?;
            self.is_written.set(true);
        }
        Ok(())
    }

    /// Sets the handles of new keys. A pair has the public key first.
    pub fn name_keys(&self, keys: &[(Handle, bool)]) {
        if let Some(event) = &mut *self.event.borrow_mut() {
            let number = |(handle, token): &(Handle, bool)| if *token { handle.0 } else { 0 };
            match keys {
                [public, private] => event.numbers = [number(private), number(public)],
                [key] => event.numbers[0] = number(key),
                _ => {}
            }
        }
    }

    /// Takes the event back, because requests about session keys aren't logged.
    pub fn withdraw(&self) {
        self.event.take();
    }
}
