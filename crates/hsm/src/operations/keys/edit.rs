//! The one way to change a stored key: read it, edit it, and write it if it is still the same.

use crate::operations::keys::store_key::check_room;
use crate::session::{Admitted, Session, keys, public_keys, tokens};
use crate::store::{Change, View};
use crate::types::event::Action;
use crate::types::{Handle, Key, NodeStatus, OpenKey, Outcome, ReturnCode, Service};

impl Admitted<'_> {
    /// Edits a key. If others change it at the same time, it is read and edited again. `check` sees
    /// the state right before a token key is written there.
    ///
    /// A session key becomes a token key if `edit` says so. It keeps its handle, and there is no
    /// moment at which it is lost.
    pub(super) fn edit(
        &mut self,
        action: Action,
        handle: Handle,
        open: impl Fn(&Self, Handle) -> Outcome<OpenKey>,
        edit: impl Fn(&mut Key) -> Outcome<()>,
        check: impl Fn(&View<'_>, &Key) -> Outcome<()>,
    ) -> Outcome<((), Vec<NodeStatus>)> {
        loop {
            self.announce(action, [handle, Handle(0)]);
            // The values that this request has already read may be outdated.
            self.session.state.forget();
            let seen = self.session.key_row(handle)?.map(|(row, _)| row);
            let OpenKey { key: before, material } = open(self, handle)?;
            let mut key = before.clone();
            let edited = edit(&mut key);
            if !key.token {
                self.announced.withdraw();
            }
            edited?;
            if key.token {
                self.nodes.check_writable()?;
            }
            let (node, now) = (self.nodes.session_node(), self.nodes.now());
            if key.token && !before.token {
                key.created = now;
            }
            let nodes = match before.token {
                true => self.nodes.changed_on(handle, true),
                false => self.nodes.stored_on(&key),
            };
            // Every node gets the same request, but only the first one has something to change.
            if key == before {
                return Ok(((), nodes));
            }
            let max_keys = self.nodes.settings().max_keys;
            let is_unique = !self.session.allows_same_ids;
            let mut permit = self.permit();
            permit.ask(&before, Service::ManageKey);
            let Session { login, state, session_keys, random, .. } = &mut *self.session;
            let login = login.as_ref().ok_or(ReturnCode::NOT_LOGGED_IN)?;
            let row = keys::to_row(&key, &material, &login.cluster_key, random)?;
            let mut write = |change: Option<Change<'_>>| -> Outcome<bool> {
                let own = (!before.token).then(|| session_keys.change()).transpose()?;
                let place = own.as_ref().or(change.as_ref()).map(Change::read);
                if place.map(|place| place.key(handle.0)).transpose()?.flatten() != seen {
                    return Ok(false);
                }
                if let Some(change) = change {
                    let state = change.read();
                    login.check(&state, node)?;
                    if !before.token {
                        check_room(&state, &state, std::iter::once(&key), max_keys)?;
                        // Another process may have taken the id meanwhile.
                        if is_unique && keys::id_is_taken(&state, &key)? {
                            return Err(ReturnCode::DUPLICATE_KEY_ID.into());
                        }
                        // An event that names the key twice says that the other HSMs get it now.
                        self.announced.name_keys(&[(handle, true); 2]);
                    }
                    if key.shared_with != before.shared_with
                        && !tokens::has_approvers(&state, &key)?
                    {
                        return Err(ReturnCode::INVALID_PARAMETERS.into());
                    }
                    check(&state, &key)?;
                    permit.clone().redeem(&change, login, now)?;
                    change.delete_key(handle.0)?;
                    change.insert_key(&row)?;
                    public_keys::update(&change, &key, &material, &row)?;
                    self.announced.write(&change, now, &nodes)?;
                    change.commit()?;
                }
                if let Some(own) = own {
                    own.delete_key(handle.0)?;
                    if !key.token {
                        own.insert_key(&row)?;
                    }
                    own.commit()?;
                }
                Ok(true)
            };
            let is_written = if key.token {
                state.prefetch(|view| drop((login.check(view, node), view.key(handle.0))));
                state.make(|change| write(Some(change)))?
            } else {
                write(None)?
            };
            if is_written {
                return Ok(((), nodes));
            }
        }
    }
}
