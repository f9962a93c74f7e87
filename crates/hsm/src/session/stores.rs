//! Holds a session's two stores, the cluster's database and the session key store, and ensures that
//! they are locked in that order.

use crate::store::{Change, Store};
use crate::types::Outcome;

/// The cluster's database and the session key store.
///
/// Threads can share both stores, and would deadlock if they locked them in different orders. The
/// borrow checker prevents that: locking either store mutably borrows `Stores`, so the only way to
/// lock both is [`Stores::transact`].
pub(crate) struct Stores {
    state: Store,
    session_keys: Store,
}

impl Stores {
    pub fn new(state: Store, session_keys: Store) -> Self {
        Self { state, session_keys }
    }

    /// The cluster's database, which holds the users and token keys.
    pub fn state(&self) -> &Store {
        &self.state
    }

    pub fn state_mut(&mut self) -> &mut Store {
        &mut self.state
    }

    /// The in-memory store for session keys, which are never written to disk.
    pub fn session_keys(&self) -> &Store {
        &self.session_keys
    }

    pub fn session_keys_mut(&mut self) -> &mut Store {
        &mut self.session_keys
    }

    /// Locks the cluster's database and runs `body`, which may then lock the session key store.
    /// Retries like [`Store::transact`].
    pub fn transact<T>(
        &mut self,
        mut body: impl FnMut(Change<'_>, &mut Store) -> Outcome<T>,
    ) -> Outcome<T> {
        self.state.transact(|change| body(change, &mut self.session_keys))
    }
}
