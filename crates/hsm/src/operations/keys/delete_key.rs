//! Deleting keys.

use crate::session::keys::Persistence;
use crate::session::logged_in::LoggedIn;
use crate::session::{Admitted, tokens};
use crate::store::{self, KeyRow, Query, View};
use crate::types::event::Action;
use crate::types::{Answer, Attribute, Handle, NodeStatus, Outcome, Reason, ReturnCode};

/// What a store has under a handle. Comparing two snapshots reveals a concurrent change.
#[derive(PartialEq)]
enum RowSnapshot {
    Missing,
    /// A damaged row isn't an error here, because the owner may delete a damaged key.
    Damaged,
    Intact(KeyRow),
}

impl RowSnapshot {
    fn read(view: &View<'_>, handle: Handle) -> Outcome<Self> {
        match view.key(handle.0) {
            Ok(Some(row)) => Ok(Self::Intact(row)),
            Ok(None) => Ok(Self::Missing),
            Err(store::Error::Record) => Ok(Self::Damaged),
            Err(error) => Err(error.into()),
        }
    }
}

impl Admitted<'_> {
    /// Deletes a key and its quorum tokens from every node. The handle is never reused. No
    /// approvals are needed, so that the owner can delete a key that has become unusable.
    ///
    /// Fails with 0xa8 (invalid handle) if the user can't see the key, 0xc6 (access denied) if
    /// another user owns it, or 0xb8 (use not permitted) if its DESTROYABLE attribute is false.
    pub fn delete_key(&mut self, handle: Handle) -> Answer<()> {
        self.answering(|hsm| {
            loop {
                if let Some(nodes) = hsm.try_delete_key(handle)? {
                    return Ok(((), nodes));
                }
            }
        })
    }

    /// Deletes a key, or returns `None` if it changed between the check and the deletion.
    fn try_delete_key(&mut self, handle: Handle) -> Outcome<Option<Vec<NodeStatus>>> {
        self.prepare_audit_event(Action::Delete, handle);
        // Discard cached query results, which may be stale.
        self.session.state().forget();
        self.session.state().prefetch(&[Query::Key(handle.0)]);
        self.require_crypto_user()?;

        // Take the snapshots before the check, so that any change after it is noticed. Only the
        // snapshot of the store that holds the key is used.
        let session_row = RowSnapshot::read(&self.session.session_keys().read(), handle);
        let token_row = RowSnapshot::read(&self.session.state().read(), handle);
        let persistence = self.check_deletion(handle)?;

        let nodes = self.nodes.changed_on(handle, persistence.is_token());
        let is_deleted = match persistence {
            Persistence::Token => self.delete_token_key(handle, &token_row?, &nodes)?,
            Persistence::Session => self.delete_session_key(handle, &session_row?)?,
        };
        if is_deleted { Ok(Some(nodes)) } else { Ok(None) }
    }

    /// Deletes a token key. Returns false if its row is no longer the `expected` one.
    fn delete_token_key(
        &mut self,
        handle: Handle,
        expected: &RowSnapshot,
        nodes: &[NodeStatus],
    ) -> Outcome<bool> {
        self.nodes.check_writable()?;
        let now = self.nodes.now();
        let LoggedIn { login, stores, .. } = self.session.logged_in()?;
        login.signing_keys.forget(handle);

        stores.state().prefetch(&[Query::Key(handle.0), Query::Tokens]);
        let is_deleted = stores.state_mut().transact(|change| {
            if RowSnapshot::read(&change.read(), handle)? != *expected {
                return Ok(false);
            }

            tokens::forget_key(&change, &login.cluster_key, handle)?;
            change.delete_key(handle.0)?;
            change.delete_copy(handle.0)?;
            self.pending_event.write(&change, now, nodes)?;
            change.commit()?;
            Ok(true)
        })?;

        if is_deleted && let Some(coordinator) = self.session.coordinator() {
            coordinator.note_deletion(handle);
        }
        Ok(is_deleted)
    }

    /// Deletes a session key. Returns false if its row is no longer the `expected` one.
    fn delete_session_key(&mut self, handle: Handle, expected: &RowSnapshot) -> Outcome<bool> {
        // Requests on session keys aren't logged.
        self.pending_event.withdraw();
        self.nodes.check_writable()?;
        let LoggedIn { login, stores, .. } = self.session.logged_in()?;
        login.signing_keys.forget(handle);

        let has_quorum_tokens =
            tokens::has_token(&stores.state().read(), &login.cluster_key, handle)?;
        if !has_quorum_tokens {
            let change = stores.session_keys_mut().change()?;
            if RowSnapshot::read(&change.read(), handle)? != *expected {
                return Ok(false);
            }

            change.delete_key(handle.0)?;
            change.commit()?;
            return Ok(true);
        }

        // The key's quorum tokens are in the cluster's database, so that needs a transaction too.
        stores.state().prefetch(&[Query::Key(handle.0), Query::Tokens]);
        stores.transact(|cluster_change, session_keys| {
            let session_change = session_keys.change()?;
            if RowSnapshot::read(&session_change.read(), handle)? != *expected {
                return Ok(false);
            }

            tokens::forget_key(&cluster_change, &login.cluster_key, handle)?;
            cluster_change.commit()?;

            session_change.delete_key(handle.0)?;
            session_change.commit()?;
            Ok(true)
        })
    }

    /// Checks that the user may delete a key, and returns which store holds it.
    fn check_deletion(&self, handle: Handle) -> Outcome<Persistence> {
        let open = match self.open_own_key(handle) {
            Ok(open) => open,
            Err(refusal) => {
                // The owner may delete a key whose record is damaged, because the key is unusable.
                if refusal.is(ReturnCode::RECORD_DAMAGED) && self.owns_token_key(handle)? {
                    return Ok(Persistence::Token);
                }
                return Err(refusal);
            }
        };

        if !open.key.booleans.has(Attribute::Destroyable) {
            return Err(Reason::NotDestroyable.into());
        }
        Ok(Persistence::of(&open.key))
    }

    /// Whether the logged-in user owns a token key. This doesn't decrypt the key's record.
    fn owns_token_key(&self, handle: Handle) -> Outcome<bool> {
        let owner = self.session.state().read().key_owner(handle.0)?;
        Ok(owner == Some(self.require_crypto_user()?.id.into()))
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::cluster::fault::Operation;
    use crate::store::races::{self, Hook};
    use crate::test_support::{logged_in, on_disk};
    use crate::types::{Class, KeyTemplate, KeyType};

    #[test]
    fn delete_fails_if_key_concurrently_becomes_non_destroyable() {
        let (_directory, cluster) = on_disk(None);
        let [mut session, mut other] = ["alice"; 2].map(|name| logged_in(&cluster, name));
        let mut request = session.begin(Operation::Delete);
        let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        let key = request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
        races::interrupt(Hook::Begin, move || {
            let mut request = other.begin(Operation::Set);
            let number = Attribute::Destroyable.number();
            request.change_attribute(key, number, "0").into_result().unwrap();
        });
        let refused = request.delete_key(key).into_result().unwrap_err();
        assert_eq!(refused.reason(), Some(Reason::NotDestroyable));
        request.describe_key(key).into_result().unwrap();
    }

    #[test]
    fn delete_fails_if_the_key_cannot_be_read() {
        let (_directory, cluster) = on_disk(None);
        let mut session = logged_in(&cluster, "alice");
        let mut request = session.begin(Operation::Delete);
        let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        // `delete_key` reads the token key's row before locking the database, and again under the
        // lock. Make each of these reads fail in turn. Counting from 0, they are key lookups 1 and
        // 4; lookups 2 and 3 belong to the permission check.
        for skipped in [1, 4] {
            let key = request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
            races::fail_query("FROM keys WHERE handle", skipped);
            assert_eq!(
                request.delete_key(key).status.code,
                ReturnCode::STORAGE_FAILURE,
                "{skipped}"
            );
            request.describe_key(key).into_result().unwrap();
        }
    }
}
