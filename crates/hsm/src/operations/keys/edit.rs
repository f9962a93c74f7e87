//! The read-modify-write cycle behind every key update: the key is written back only if nobody else
//! has changed it in the meantime.

use zeroize::Zeroizing;

use crate::operations::keys::capacity::check_capacity;
use crate::session::logged_in::LoggedIn;
use crate::session::{Admitted, keys, public_keys, tokens};
use crate::store::{Change, KeyRow, Query, Store, View};
use crate::types::event::Action;
use crate::types::{Handle, Key, NodeStatus, OpenKey, Outcome, ReturnCode, Service};

/// A key before and after an edit.
struct Edit {
    /// The key's row as originally read, used to detect concurrent changes.
    seen: Option<KeyRow>,
    before: Key,
    key: Key,
    material: Zeroizing<Vec<u8>>,
    nodes: Vec<NodeStatus>,
}

impl Admitted<'_> {
    /// Edits a key, retrying if it is modified concurrently. `check` runs under the database lock,
    /// right before a token key is written.
    ///
    /// If `edit` sets `token`, a session key becomes a token key with the same handle. It is
    /// written to the cluster's database before it is removed from the session's key store, so it
    /// is never missing from both.
    pub(super) fn edit(
        &mut self,
        action: Action,
        handle: Handle,
        open: impl Fn(&Self, Handle) -> Outcome<OpenKey>,
        edit: impl Fn(&mut Key) -> Outcome<()>,
        check: impl Fn(&View<'_>, &Key) -> Outcome<()>,
    ) -> Outcome<((), Vec<NodeStatus>)> {
        loop {
            let edit = self.prepare_edit(action, handle, &open, &edit)?;
            // Skip the write if the edit changed nothing. This happens when a request is sent to
            // each node in turn, and an earlier node has already made the change.
            if edit.key == edit.before || self.write_edit(&edit, &check)? {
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
        edit: impl Fn(&mut Key) -> Outcome<()>,
    ) -> Outcome<Edit> {
        self.prepare_audit_event(action, [handle, Handle(0)]);
        // Discard cached query results, which may be stale.
        self.session.state().forget();
        let seen = self.session.key_row(handle)?.map(|(row, _)| row);
        let OpenKey { key: before, material } = open(self, handle)?;
        let mut key = before.clone();
        let edited = edit(&mut key);
        if !key.token {
            self.pending_event.withdraw();
        }
        edited?;
        if key.token {
            self.nodes.check_writable()?;
        }
        if key.token && !before.token {
            key.created = self.nodes.now();
        }
        let nodes = match before.token {
            true => self.nodes.changed_on(handle, true),
            false => self.nodes.stored_on(&key),
        };
        Ok(Edit { seen, before, key, material, nodes })
    }

    /// Stores an edited key. Returns false if somebody else has changed it since it was read.
    fn write_edit(
        &mut self,
        Edit { seen, before, key, material, nodes }: &Edit,
        check: impl Fn(&View<'_>, &Key) -> Outcome<()>,
    ) -> Outcome<bool> {
        let (handle, node, now) = (before.handle, self.nodes.session_node(), self.nodes.now());
        let needs_unique_id = key.token && !before.token && self.session.needs_unique_ids([key])?;
        let mut permit = self.permit();
        permit.require(before, Service::ManageKey);
        let LoggedIn { login, stores, random } = self.session.logged_in()?;
        let row = keys::to_row(key, material, &login.cluster_key, random)?;
        let write = |in_cluster: Option<Change<'_>>, session_keys: &mut Store| -> Outcome<bool> {
            let in_session = (!before.token).then(|| session_keys.change()).transpose()?;
            let holder = in_session.as_ref().or(in_cluster.as_ref()).map(Change::read);
            if holder.map(|holder| holder.key(handle.0)).transpose()?.flatten() != *seen {
                return Ok(false);
            }
            if let Some(change) = in_cluster {
                let state = change.read();
                login.check(&state, node)?;
                if !before.token {
                    check_capacity(
                        &state,
                        &state,
                        std::iter::once(key),
                        self.nodes.settings().max_keys,
                    )?;
                    // Another process may have given the same ID to a different key in the
                    // meantime.
                    if needs_unique_id && keys::id_is_taken(&state, key)? {
                        return Err(ReturnCode::DUPLICATE_KEY_ID.into());
                    }
                    // The key is becoming a token key, so it is copied to the other HSMs. The audit
                    // log shows this by having the handle in both of the event's handle fields.
                    self.pending_event.set_key_handles(&[(handle, true); 2]);
                }
                if key.shared_with != before.shared_with && !tokens::has_approvers(&state, key)? {
                    return Err(ReturnCode::INVALID_PARAMETERS.into());
                }
                check(&state, key)?;
                permit.clone().redeem(&change, login, now)?;
                change.delete_key(handle.0)?;
                change.insert_key(&row)?;
                public_keys::update(&change, key, material, &row)?;
                self.pending_event.write(&change, now, nodes)?;
                change.commit()?;
            }
            if let Some(change) = in_session {
                change.delete_key(handle.0)?;
                if !key.token {
                    change.insert_key(&row)?;
                }
                change.commit()?;
            }
            Ok(true)
        };
        if !key.token {
            return write(None, stores.session_keys_mut());
        }
        stores.state().prefetch(&[login.query(node), Query::Key(handle.0)]);
        stores.transact(|change, session_keys| write(Some(change), session_keys))
    }
}
