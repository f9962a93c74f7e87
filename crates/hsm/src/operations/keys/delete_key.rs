//! Deleting keys.

use crate::session::logged_in::LoggedIn;
use crate::session::{Admitted, tokens};
use crate::store::{Change, Query, Store, View, unless_damaged};
use crate::types::event::Action;
use crate::types::{Answer, Attribute, Handle, NodeStatus, OpenKey, Outcome, Reason, ReturnCode};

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
        self.prepare_audit_event(Action::Delete, [handle, Handle(0)]);
        // Discard cached query results, which may be stale.
        self.session.state().forget();
        self.session.state().prefetch(&[Query::Key(handle.0)]);
        self.user()?;
        // A damaged database row isn't an error here, because the owner may delete a damaged key.
        let read = |view: View<'_>| unless_damaged(view.key(handle.0));
        let [session_row, token_row] =
            [self.session.session_keys(), self.session.state()].map(|store| read(store.read()));
        let token = self.check_deletion(handle)?;
        let seen = if token { token_row? } else { session_row? };
        if !token {
            self.pending_event.withdraw();
        }
        self.nodes.check_writable()?;
        let now = self.nodes.now();
        let nodes = self.nodes.changed_on(handle, token);
        let LoggedIn { login, stores, .. } = self.session.logged_in()?;
        login.signing_keys.forget(handle);
        let cluster_key = &login.cluster_key;
        let delete = |in_cluster: Option<Change<'_>>, session_keys: &mut Store| -> Outcome<bool> {
            let in_session = (!token).then(|| session_keys.change()).transpose()?;
            let holder = in_session.as_ref().or(in_cluster.as_ref());
            if holder.map(|change| read(change.read())).transpose()?.flatten() != seen {
                return Ok(false);
            }
            if let Some(change) = in_cluster {
                tokens::forget_key(&change, cluster_key, handle)?;
                if token {
                    change.delete_key(handle.0)?;
                    change.delete_copy(handle.0)?;
                    self.pending_event.write(&change, now, &nodes)?;
                }
                change.commit()?;
            }
            if let Some(change) = in_session {
                change.delete_key(handle.0)?;
                change.commit()?;
            }
            Ok(true)
        };
        // Deleting a key also deletes its quorum tokens, which are in the cluster's database. So
        // even a session key needs a transaction there if it has quorum tokens.
        let is_deleted = if token || tokens::has_token(&stores.state().read(), cluster_key, handle)?
        {
            stores.state().prefetch(&[Query::Key(handle.0), Query::Tokens]);
            stores.transact(|change, session_keys| delete(Some(change), session_keys))?
        } else {
            delete(None, stores.session_keys_mut())?
        };
        if let Some(coordinator) = self.session.coordinator()
            && is_deleted
            && token
        {
            coordinator.note_deletion(handle);
        }
        Ok(is_deleted.then_some(nodes))
    }

    /// Checks that the user may delete a key, and returns whether it is a token key.
    fn check_deletion(&self, handle: Handle) -> Outcome<bool> {
        match self.open_own_key(handle) {
            Ok(OpenKey { key, .. }) if !key.booleans.has(Attribute::Destroyable) => {
                Err(Reason::NotDestroyable.into())
            }
            Ok(open) => Ok(open.key.token),
            // The owner may delete a key whose record is damaged, because the key is unusable.
            Err(refusal) if refusal.is(ReturnCode::RECORD_DAMAGED) => {
                let owner = self.session.state().read().key_owner(handle.0)?;
                if owner == Some(self.user()?.id.into()) { Ok(true) } else { Err(refusal) }
            }
            Err(refusal) => Err(refusal),
        }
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
