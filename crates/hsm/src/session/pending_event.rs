//! The audit event of the current request, held until it is written to the log.

use std::cell::{Cell, RefCell};

use crate::store::Change;
use crate::types::event::Event;
use crate::types::{Handle, Milliseconds, NodeStatus, Outcome, ReturnCode};

#[derive(Default)]
pub(crate) struct PendingEvent {
    pub(super) event: RefCell<Option<Event>>,
    /// True if the event was already written in the request's transaction.
    pub(super) is_written: Cell<bool>,
}

impl PendingEvent {
    /// Adds the pending event, if any, to the audit log as part of the transaction `change`. Call
    /// this right before the commit.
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

    /// Fills in the pending audit event's key handles, once the new keys have them. `keys` holds
    /// `(handle, is_token_key)` pairs, and a session key is recorded as 0. For a key pair, pass the
    /// public key first.
    pub fn set_key_handles(&self, keys: &[(Handle, bool)]) {
        if let Some(event) = &mut *self.event.borrow_mut() {
            let number = |(handle, token): &(Handle, bool)| if *token { handle.0 } else { 0 };
            match keys {
                [public, private] => event.numbers = [number(private), number(public)],
                [key] => event.numbers[0] = number(key),
                _ => {}
            }
        }
    }

    /// Discards the current request's audit event. This is for requests that the audit log omits,
    /// such as those on session keys.
    pub fn withdraw(&self) {
        self.event.take();
    }
}
