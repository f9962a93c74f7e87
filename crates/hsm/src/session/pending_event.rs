//! The audit event of the current request, held until it is written to the log.

use std::cell::{Cell, RefCell};

use crate::store::Change;
use crate::types::event::Event;
use crate::types::{Handle, Key, Milliseconds, NodeStatus, Outcome, ReturnCode};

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

    /// Fills in the event's handles, once the new keys have them. A session key is recorded as 0.
    /// For a key pair, pass the public key first.
    pub fn set_new_keys(&self, keys: &[Key]) {
        let logged_handle = |key: &Key| if key.token { key.handle } else { Handle(0) };
        match keys {
            [public, private] => self.set_handles(logged_handle(private), logged_handle(public)),
            [key] => self.set_handle(logged_handle(key)),
            _ => {}
        }
    }

    /// Sets the first of the event's two handle fields.
    pub fn set_handle(&self, handle: Handle) {
        if let Some(event) = &mut *self.event.borrow_mut() {
            event.numbers[0] = handle.0;
        }
    }

    /// Sets both of the event's handle fields.
    pub fn set_handles(&self, first: Handle, second: Handle) {
        if let Some(event) = &mut *self.event.borrow_mut() {
            event.numbers = [first.0, second.0];
        }
    }

    /// Discards the current request's audit event. This is for requests that the audit log omits,
    /// such as those on session keys.
    pub fn withdraw(&self) {
        self.event.take();
    }

    /// Discards the audit event if `key` is a session key, because those aren't logged.
    pub fn withdraw_if_session_key(&self, key: &Key) {
        if !key.token {
            self.withdraw();
        }
    }
}
