//! The read-modify-write cycle behind every key update: the key is written back only if nobody else
//! has changed it in the meantime.

use zeroize::Zeroizing;

use crate::operations::keys::capacity::check_token_capacity;
use crate::session::logged_in::LoggedIn;
use crate::session::{Admitted, keys, public_keys, tokens};
use crate::store::{Change, KeyRow, Query, View};
use crate::types::event::Action;
use crate::types::{Handle, Key, NodeStatus, OpenKey, Outcome, ReturnCode, Service};

/// A key before and after an edit.
struct Edit {
    /// The key's row as originally read, used to detect concurrent changes.
    original_row: Option<KeyRow>,
    before: Key,
    after: Key,
    material: Zeroizing<Vec<u8>>,
    nodes: Vec<NodeStatus>,
}

impl Edit {
    /// Whether somebody else has changed the key in `store` since it was read.
    fn is_outdated(&self, store: &View<'_>) -> Outcome<bool> {
        Ok(store.key(self.before.handle.0)? != self.original_row)
    }

    /// Checks that the key can still reach its quorum, if the edit changes its users.
    fn check_approvers(&self, state: &View<'_>) -> Outcome<()> {
        let changes_users = self.after.shared_with != self.before.shared_with;
        if changes_users && !tokens::has_approvers(state, &self.after)? {
            return Err(ReturnCode::INVALID_PARAMETERS.into());
        }
        Ok(())
    }

    /// Writes `row` to the cluster's database, and updates the key's unencrypted copy.
    fn write_token_row(&self, change: &Change<'_>, row: &KeyRow) -> Outcome<()> {
        change.delete_key(self.before.handle.0)?;
        change.insert_key(row)?;
        Ok(public_keys::update(change, &self.after, &self.material, row)?)
    }
}

impl Admitted<'_> {
    /// Edits a key, retrying if it is modified concurrently. `open` reads the key and checks that
    /// the user may change it.
    pub(super) fn edit(
        &mut self,
        action: Action,
        handle: Handle,
        open: impl Fn(&Self, Handle) -> Outcome<OpenKey>,
        modify: impl Fn(&mut Key) -> Outcome<()>,
    ) -> Outcome<((), Vec<NodeStatus>)> {
        self.edit_if(action, handle, open, modify, |_, _| Ok(()))
    }

    /// Like [`Admitted::edit`], but runs `check` under the database lock, right before a token key
    /// is written.
    ///
    /// If `modify` sets `token`, a session key becomes a token key with the same handle. It is
    /// written to the cluster's database before it is removed from the session's key store, so it
    /// is never missing from both.
    pub(super) fn edit_if(
        &mut self,
        action: Action,
        handle: Handle,
        open: impl Fn(&Self, Handle) -> Outcome<OpenKey>,
        modify: impl Fn(&mut Key) -> Outcome<()>,
        check: impl Fn(&View<'_>, &Key) -> Outcome<()>,
    ) -> Outcome<((), Vec<NodeStatus>)> {
        // Start over whenever someone else changes the key between the read and the write.
        loop {
            let edit = self.prepare_edit(action, handle, &open, &modify)?;
            // Skip the write if the edit changed nothing. This happens when a request is sent to
            // each node in turn, and an earlier node has already made the change.
            if edit.after == edit.before {
                return Ok(((), edit.nodes));
            }

            let is_written = if edit.before.token {
                self.update_token_key(&edit, &check)?
            } else if edit.after.token {
                self.persist_session_key(&edit, &check)?
            } else {
                self.update_session_key(&edit)?
            };
            if is_written {
                return Ok(((), edit.nodes));
            }
        }
    }

    /// Reads a key and edits it in memory.
    fn prepare_edit(
        &mut self,
        action: Action,
        handle: Handle,
        open: impl Fn(&Self, Handle) -> Outcome<OpenKey>,
        modify: impl Fn(&mut Key) -> Outcome<()>,
    ) -> Outcome<Edit> {
        self.prepare_audit_event(action, handle);
        // Discard cached query results, which may be stale.
        self.session.state().forget();
        let original_row = self.session.key_row(handle)?.map(|(row, _)| row);
        let OpenKey { key: before, material } = open(self, handle)?;

        let mut after = before.clone();
        let outcome = modify(&mut after);
        // Requests on session keys aren't logged even if they fail, so do this before returning.
        self.pending_event.withdraw_if_session_key(&after);
        outcome?;

        if after.token {
            self.nodes.check_writable()?;
        }
        let becomes_token_key = after.token && !before.token;
        if becomes_token_key {
            // It starts to synchronize to the other nodes now.
            after.created = self.nodes.now();
        }

        let nodes = if before.token {
            self.nodes.changed_on(handle, before.token)
        } else {
            self.nodes.stored_on(&after)
        };
        Ok(Edit { original_row, before, after, material, nodes })
    }

    /// Stores an edited session key. Returns false if it has changed since it was read.
    fn update_session_key(&mut self, edit: &Edit) -> Outcome<bool> {
        let LoggedIn { login, stores, random } = self.session.logged_in()?;
        let row = keys::to_row(&edit.after, &edit.material, &login.cluster_key, random)?;

        let change = stores.session_keys_mut().change()?;
        if edit.is_outdated(&change.read())? {
            return Ok(false);
        }

        change.delete_key(edit.before.handle.0)?;
        change.insert_key(&row)?;
        change.commit()?;
        Ok(true)
    }

    /// Stores an edited token key. Returns false if it has changed since it was read.
    fn update_token_key(
        &mut self,
        edit: &Edit,
        check: impl Fn(&View<'_>, &Key) -> Outcome<()>,
    ) -> Outcome<bool> {
        let node = self.nodes.session_node();
        let now = self.nodes.now();
        let mut permit = self.permit();
        permit.require(&edit.before, Service::ManageKey);

        let LoggedIn { login, stores, random } = self.session.logged_in()?;
        let row = keys::to_row(&edit.after, &edit.material, &login.cluster_key, random)?;

        stores.state().prefetch(&[login.query(node), Query::Key(edit.before.handle.0)]);
        stores.state_mut().transact(|change| {
            let state = change.read();
            if edit.is_outdated(&state)? {
                return Ok(false);
            }

            login.check(&state, node)?;
            edit.check_approvers(&state)?;
            check(&state, &edit.after)?;
            // Redeem a clone, because the transaction may be retried.
            permit.clone().redeem(&change, login, now)?;

            edit.write_token_row(&change, &row)?;
            self.pending_event.write(&change, now, &edit.nodes)?;
            change.commit()?;
            Ok(true)
        })
    }

    /// Moves a session key to the cluster's database. Returns false if it has changed since it was
    /// read.
    fn persist_session_key(
        &mut self,
        edit: &Edit,
        check: impl Fn(&View<'_>, &Key) -> Outcome<()>,
    ) -> Outcome<bool> {
        let key = &edit.after;
        let node = self.nodes.session_node();
        let now = self.nodes.now();
        let needs_unique_id = self.session.needs_unique_ids([key])?;
        let mut permit = self.permit();
        permit.require(&edit.before, Service::ManageKey);

        let LoggedIn { login, stores, random } = self.session.logged_in()?;
        let row = keys::to_row(key, &edit.material, &login.cluster_key, random)?;

        stores.state().prefetch(&[login.query(node), Query::Key(key.handle.0)]);
        stores.transact(|cluster_change, session_keys| {
            let session_change = session_keys.change()?;
            if edit.is_outdated(&session_change.read())? {
                return Ok(false);
            }

            let state = cluster_change.read();
            login.check(&state, node)?;
            check_token_capacity(&state, std::iter::once(key), self.nodes.settings().max_keys)?;
            // Another process may have given the same ID to a different key in the meantime.
            if needs_unique_id && keys::id_is_taken(&state, key)? {
                return Err(ReturnCode::DUPLICATE_KEY_ID.into());
            }

            // The key is copied to the other HSMs. The audit log shows this by having the handle in
            // both of the event's handle fields.
            self.pending_event.set_handles(key.handle, key.handle);

            edit.check_approvers(&state)?;
            check(&state, key)?;
            // Redeem a clone, because the transaction may be retried.
            permit.clone().redeem(&cluster_change, login, now)?;

            edit.write_token_row(&cluster_change, &row)?;
            self.pending_event.write(&cluster_change, now, &edit.nodes)?;
            cluster_change.commit()?;

            session_change.delete_key(key.handle.0)?;
            session_change.commit()?;
            Ok(true)
        })
    }
}
