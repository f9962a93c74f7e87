//! Stores new keys and key pairs atomically: checks them, assigns their handles, encrypts them, and
//! reports which nodes hold them.

use crate::cluster::coordinator::Coordinator;
use crate::cluster::handle_allocator::HandleAllocator;
use crate::cluster::record_mac::MacKey;
use crate::cluster::{hsm_type, users};
use crate::crypto::random::Random;
use crate::operations::keys::capacity::{check_capacity, check_token_capacity};
use crate::session::logged_in::LoggedIn;
use crate::session::login::Login;
use crate::session::{Admitted, keys, public_keys, tokens};
use crate::store::{self, Change, KeyRow, Query, Store, View};
use crate::types::{
    Attribute, ClientSdk, Handle, Key, KeyPair, KeyTemplate, MAX_KEYS_OF_TYPE, Milliseconds,
    NodeId, NodeStatus, OpenKey, Outcome, Reason, Refusal, ReturnCode, UserId, UserType,
};

/// Whether the key's algorithm requires hsm2m.medium.
fn needs_hsm2m(key: &Key) -> bool {
    key.is_edwards() || key.parameter_set().is_some()
}

/// A caller-supplied precondition for storing keys, checked while the database is locked.
type StateCheck<'c> = &'c dyn Fn(&View<'_>) -> Outcome<()>;

/// Keys that are about to be stored, with the rules that apply to them.
struct NewKeys {
    keys: Vec<OpenKey>,
    node: NodeId,
    now: Milliseconds,
    max_keys: u64,
    minimum_nodes: usize,
    needs_unique_ids: bool,
    /// Whether using a key and managing it have separate quorums.
    separates_management: bool,
}

/// New keys with their handles assigned, and their encrypted database rows.
#[derive(Default)]
struct Sealed {
    keys: Vec<Key>,
    token_rows: Vec<KeyRow>,
    session_rows: Vec<KeyRow>,
    /// Unencrypted copies of the new public keys, so that sessions can read them without logging
    /// in. Session keys and keys marked private get no copy.
    copies: Vec<(Handle, Vec<u8>)>,
}

impl Sealed {
    /// Writes the token keys, and the unencrypted copies of public keys, to the cluster's database.
    fn insert_token_keys(&self, change: &Change<'_>) -> Outcome<()> {
        change.insert_keys(&self.token_rows)?;
        for (handle, copy) in &self.copies {
            change.set_copy(handle.0, copy)?;
        }
        Ok(())
    }

    /// Commits `change` to the cluster's database. Only token keys must survive a power failure.
    fn commit(&self, change: Change<'_>) -> Outcome<()> {
        let result =
            if self.token_rows.is_empty() { change.commit_for_session() } else { change.commit() };
        result.map_err(|error| commit_error_to_refusal(error, &self.keys))
    }
}

impl NewKeys {
    /// Runs the checks on new keys that don't need the database lock. For example, the HSM type
    /// must support their algorithm, and the session key store must have room for any session keys.
    fn check(request: &Admitted<'_>, keys: Vec<OpenKey>) -> Outcome<Self> {
        let session = &*request.session;
        let nodes = &request.nodes;
        nodes.check_writable()?;
        let needs_unique_ids = session.needs_unique_ids(keys.iter().map(|open| &open.key))?;
        // Fails unless a user is logged in.
        session.login()?;
        if keys.iter().any(|open| needs_hsm2m(&open.key))
            && hsm_type::is_hsm1(&session.state().read())?
        {
            return Err(Reason::FirstType.into());
        }

        let new_keys = Self {
            keys,
            node: nodes.session_node(),
            now: nodes.now(),
            max_keys: nodes.settings().max_keys,
            minimum_nodes: session.minimum_nodes(),
            needs_unique_ids,
            separates_management: session.client() == ClientSdk::Five,
        };

        check_capacity(
            &session.session_keys().read(),
            &session.state().read(),
            new_keys.session_keys(),
            new_keys.max_keys,
        )?;
        Ok(new_keys)
    }

    fn token_keys(&self) -> impl Iterator<Item = &Key> {
        self.keys.iter().map(|new| &new.key).filter(|key| key.token)
    }

    fn session_keys(&self) -> impl Iterator<Item = &Key> {
        self.keys.iter().map(|new| &new.key).filter(|key| !key.token)
    }

    fn are_session_keys(&self) -> bool {
        self.token_keys().next().is_none()
    }

    /// Returns true if the new keys can use the session's preallocated handles, which avoids
    /// locking the database. They must all be session keys, and must not require unique IDs,
    /// because checking for duplicates needs the lock.
    fn can_use_reserve(&self) -> bool {
        self.are_session_keys() && !self.needs_unique_ids
    }

    /// If IDs must be unique, checks that no key in `store` has the ID of a new key.
    fn check_ids(&self, store: &View<'_>) -> Outcome<()> {
        if !self.needs_unique_ids {
            return Ok(());
        }

        for OpenKey { key, .. } in &self.keys {
            if keys::id_is_taken(store, key)? {
                return Err(ReturnCode::DUPLICATE_KEY_ID.into());
            }
        }
        Ok(())
    }

    /// Checks that a token key reaches enough nodes, given each node's status after storing it.
    fn check_durability(&self, nodes: &[NodeStatus]) -> Outcome<()> {
        let reached = nodes.iter().filter(|status| status.code.is_success()).count();
        if reached >= self.minimum_nodes {
            return Ok(());
        }

        let reason = format!(
            "the key was not kept: it reached {reached} HSM(s), but create_object_minimum_nodes \
             is {}",
            self.minimum_nodes
        );
        Err(Refusal::explained(ReturnCode::INCOMPLETE, reason))
    }

    /// Prefetches the queries that [`NewKeys::check_and_load_allocator`] runs.
    fn prefetch_checks(&self, state: &Store, login: &Login) {
        state.prefetch(HandleAllocator::QUERIES);
        state.prefetch(&[login.query(self.node), hsm_type::QUERY]);
        if !self.are_session_keys() {
            state.prefetch(&[Query::KeysByClass]);
        }

        for OpenKey { key, .. } in &self.keys {
            if self.needs_unique_ids
                && let Some(filter) = keys::same_id(key)
            {
                state.prefetch(&[Query::FindKeys(&filter)]);
            }
            if key.highest_m_value() > 1 {
                state.prefetch(&[Query::Users]);
            }
        }
    }

    /// Runs the final checks on the new keys, including the caller's `check`, and returns the
    /// allocator for their handles. Call this while the database is locked.
    fn check_and_load_allocator(
        &self,
        state: &View<'_>,
        session_keys: &View<'_>,
        login: &Login,
        mac_key: &MacKey,
        check: StateCheck<'_>,
    ) -> Outcome<HandleAllocator> {
        check_token_capacity(state, self.token_keys(), self.max_keys)?;
        self.check_ids(state)?;
        self.check_ids(session_keys)?;

        // An officer may have deleted users while the keys were being generated, so check again
        // that each key has enough users to reach its quorum.
        for OpenKey { key, .. } in &self.keys {
            if !tokens::has_approvers(state, key)? {
                return Err(ReturnCode::M_VALUE_TOO_LARGE.into());
            }
        }

        check(state)?;
        login.check(state, self.node)?;
        HandleAllocator::load(state, mac_key)
    }

    /// Assigns handles to the keys, and encrypts them under the cluster key.
    fn seal(&self, handles: Vec<Handle>, login: &Login, random: &mut Random) -> Outcome<Sealed> {
        let mut sealed = Sealed::default();
        let mut check_value_mac = Vec::new();
        for (OpenKey { key, material }, handle) in self.keys.iter().zip(handles) {
            let key = self.finalize(key, handle);

            // Both halves of a key pair have the same check value, so compute its MAC once.
            let previous_check_value = sealed.keys.last().map(|previous| previous.check_value);
            if previous_check_value != Some(key.check_value) {
                check_value_mac = keys::check_value_mac(&key.check_value, &login.cluster_key);
            }
            let row = keys::to_row_with(
                check_value_mac.clone(),
                &key,
                material,
                &login.cluster_key,
                random,
            )?;

            if let Some(unencrypted_copy) = public_keys::copy(&key, material, &row) {
                sealed.copies.push((handle, unencrypted_copy));
            }
            if key.token {
                sealed.token_rows.push(row);
            } else {
                sealed.session_rows.push(row);
            }
            sealed.keys.push(key);
        }
        Ok(sealed)
    }

    /// Returns `key` as it will be stored, with its handle and creation time.
    fn finalize(&self, key: &Key, handle: Handle) -> Key {
        let mut key = Key { handle, created: self.now, ..key.clone() };
        let has_quorum = key.highest_m_value() > 1;
        if self.separates_management && has_quorum {
            key.separate_management();
        }

        // A new key is never trusted. An officer has to set TRUSTED on it afterward.
        key.booleans = key.booleans.with(Attribute::Trusted, false);
        key
    }

    /// Commits `cluster_change` to the cluster's database, and stores any session keys in `sealed`.
    /// Those are committed last, so that they are discarded if `cluster_change` fails.
    fn commit(
        &self,
        sealed: &Sealed,
        cluster_change: Change<'_>,
        session_keys: &mut Store,
    ) -> Outcome<()> {
        if sealed.session_rows.is_empty() {
            return sealed.commit(cluster_change);
        }

        let session_change = session_keys.change()?;
        check_capacity(
            &session_change.read(),
            &cluster_change.read(),
            self.session_keys(),
            self.max_keys,
        )?;
        self.check_ids(&session_change.read())?;
        session_change.insert_keys(&sealed.session_rows)?;

        sealed.commit(cluster_change)?;
        Ok(session_change.commit()?)
    }
}

/// Converts a database commit error to the request's error. If it is unknown whether the commit
/// took effect, the message lists the new token keys' handles, so that the user can look for them.
fn commit_error_to_refusal(error: store::Error, keys: &[Key]) -> Refusal {
    let tokens = keys.iter().filter(|key| key.token);
    let handles: Vec<_> = tokens.map(|key| key.handle.to_string()).collect();
    let is_uncertain = matches!(error, store::Error::Uncertain(_)) && !handles.is_empty();
    let mut refusal = Refusal::from(error);
    if is_uncertain && let Some(detail) = &mut refusal.detail {
        *detail = format!("{detail}; look for key {}", handles.join(" and key "));
    }
    refusal
}

impl Admitted<'_> {
    /// Checks that a crypto user is logged in.
    pub(crate) fn check_crypto_user(&self) -> Outcome<()> {
        // Prefetch the user list, in case the template shares the key with other users.
        self.session.state().prefetch(&[Query::Users]);
        self.require_crypto_user().map(|_| ())
    }

    /// Validates a template's sharing and quorum settings, and returns the new key's owner.
    pub(crate) fn check_template(&self, template: &KeyTemplate) -> Outcome<UserId> {
        self.check_users(&template.shared_with, template.m_value.max(template.manage_m_value))
    }

    /// Validates a new key's sharing list and quorum size, and returns the logged-in user, who will
    /// own the key. `shared_with` must name other crypto users, and `m_value` must not exceed their
    /// number plus one for the owner.
    pub(crate) fn check_users(&self, shared_with: &[UserId], m_value: u8) -> Outcome<UserId> {
        let owner = self.require_crypto_user()?.id;
        // Skip the query if the key isn't shared.
        let users = match shared_with {
            [] => Vec::new(),
            _ => self.session.state().read().users()?,
        };

        for user_id in shared_with {
            let row =
                users.iter().find(|row| row.id == *user_id).ok_or(ReturnCode::UNKNOWN_USER)?;
            if users::user_type(row) != Some(UserType::CryptoUser) {
                return Err(ReturnCode::INVALID_USER_TYPE.into());
            }
            if *user_id == owner {
                return Err(ReturnCode::SHARED_WITH_OWNER.into());
            }
        }

        if usize::from(m_value) > shared_with.len() + 1 {
            return Err(ReturnCode::M_VALUE_TOO_LARGE.into());
        }
        Ok(owner)
    }

    /// Stores a new pair. The public key is assigned its handle first.
    pub(crate) fn create_pair(
        &mut self,
        public: OpenKey,
        private: OpenKey,
    ) -> Outcome<(KeyPair, Vec<NodeStatus>)> {
        let no_precondition: StateCheck<'_> = &|_| Ok(());
        let created = self.create_keys(vec![public, private], no_precondition)?;
        let [public, private] = created.as_slice() else {
            return Err(ReturnCode::INVALID_STATE.into());
        };
        let nodes = self.nodes.stored_on(private);
        Ok((KeyPair { public: public.handle, private: private.handle }, nodes))
    }

    pub(crate) fn create_key(&mut self, new: OpenKey) -> Outcome<(Handle, Vec<NodeStatus>)> {
        self.create_key_if(new, &|_| Ok(()))
    }

    /// Stores a new key, provided that `check` passes. `check` runs under the database lock.
    ///
    /// A session key is stored without the lock, and so without `check`, if it gets a preallocated
    /// handle or the database is read-only.
    pub(crate) fn create_key_if(
        &mut self,
        new: OpenKey,
        check: StateCheck<'_>,
    ) -> Outcome<(Handle, Vec<NodeStatus>)> {
        let created = self.create_keys(vec![new], check)?;
        let key = created.first().ok_or(ReturnCode::INVALID_STATE)?;
        Ok((key.handle, self.nodes.stored_on(key)))
    }

    /// Stores new keys, either all or none, and returns them with their handles.
    fn create_keys(&mut self, keys: Vec<OpenKey>, check: StateCheck<'_>) -> Outcome<Vec<Key>> {
        let new_keys = NewKeys::check(self, keys)?;
        let created = match self.handles_without_lock(&new_keys) {
            Some(handles) => self.store_in_session(&new_keys, handles)?,
            None => self.store_in_cluster(&new_keys, check)?,
        };

        if let Some(coordinator) = self.session.coordinator() {
            for key in &created {
                coordinator.note_creation(key.handle, key.label.as_str());
            }
        }
        Ok(created)
    }

    /// Assigns handles to session keys without locking the database, if possible.
    fn handles_without_lock(&mut self, new_keys: &NewKeys) -> Option<Vec<Handle>> {
        if !new_keys.are_session_keys() {
            return None;
        }

        let count = new_keys.keys.len();
        if new_keys.can_use_reserve()
            && let Some(handles) = self.session.take_reserved(new_keys.node, count)
        {
            return Some(handles);
        }
        // This returns handles only if the database is read-only.
        self.session.read_only_handles(new_keys.node, count)
    }

    /// Adds `new_keys` to the session key store under the given `handles`, and returns them.
    fn store_in_session(&mut self, new_keys: &NewKeys, handles: Vec<Handle>) -> Outcome<Vec<Key>> {
        let LoggedIn { login, stores, random } = self.session.logged_in()?;
        new_keys.check_ids(&stores.state().read())?;
        let sealed = new_keys.seal(handles, login, random)?;

        // Other threads may be adding keys, so check again under the lock.
        let change = stores.session_keys_mut().change()?;
        new_keys.check_ids(&change.read())?;

        // Other threads may have filled the store since `NewKeys::check` ran. Recheck only a
        // configured limit, because the default one depends on the HSM type, which can't be read
        // from the cluster's database here.
        if new_keys.max_keys != MAX_KEYS_OF_TYPE {
            // With a configured limit, the second view is never read.
            let view = change.read();
            check_capacity(&view, &view, new_keys.session_keys(), new_keys.max_keys)?;
        }

        change.insert_keys(&sealed.session_rows)?;
        change.commit()?;
        Ok(sealed.keys)
    }

    /// Locks the database, assigns handles and stores the keys. A cluster has a single handle
    /// allocator, so even session keys briefly take the lock, unless their handles are
    /// preallocated.
    fn store_in_cluster(&mut self, new_keys: &NewKeys, check: StateCheck<'_>) -> Outcome<Vec<Key>> {
        let reserve_size = self.session.reserve_size();
        let scatters_handles =
            self.session.coordinator().is_some_and(Coordinator::scatters_handles);
        let LoggedIn { login, stores, random } = self.session.logged_in()?;
        let mac_key = MacKey::new(&login.cluster_key);
        new_keys.prefetch_checks(stores.state(), login);

        let (keys, reserved_handles) = stores.transact(|change, session_keys| {
            let mut allocator = new_keys.check_and_load_allocator(
                &change.read(),
                &session_keys.read(),
                login,
                &mac_key,
                check,
            )?;
            if scatters_handles {
                allocator.scatter(new_keys.node);
            }
            let handles = new_keys.keys.iter().map(|_| allocator.take(new_keys.node)).collect();
            let sealed = new_keys.seal(handles, login, random)?;

            // Preallocate handles, so that the next session keys don't need the lock.
            let reserved_handles = if new_keys.can_use_reserve() {
                Some(allocator.reserve(new_keys.node, reserve_size))
            } else {
                None
            };
            allocator.save(&change, &mac_key)?;

            sealed.insert_token_keys(&change)?;
            // Only token keys are replicated and logged. The last one stands for a whole pair.
            if let Some(token_key) = sealed.keys.iter().rfind(|key| key.token) {
                let nodes = self.nodes.stored_on(token_key);
                new_keys.check_durability(&nodes)?;
                self.pending_event.set_new_keys(&sealed.keys);
                self.pending_event.write(&change, new_keys.now, &nodes)?;
            }

            new_keys.commit(&sealed, change, session_keys)?;
            Ok((sealed.keys, reserved_handles))
        })?;

        if let Some(reserved_handles) = reserved_handles {
            self.session.refill_reserve(reserved_handles);
        }
        Ok(keys)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::thread;

    use super::*;
    use crate::cluster::fault::Operation;
    use crate::cluster::settings::Settings;
    use crate::session::Session;
    use crate::test_support::{cluster_with, logged_in};
    use crate::types::{Class, KeyId, KeyType};

    /// Four threads each create a session key at once. If the keys have the same ID, only one
    /// thread must succeed. If they have no ID, two must succeed, because `max_keys` is 2.
    #[test]
    fn limits_on_session_keys_hold_when_threads_create_them_at_once() {
        for (client, id, most) in [(ClientSdk::Three, "same", 1), (ClientSdk::Five, "", 2)] {
            let cluster = cluster_with(Settings { max_keys: 2, ..Settings::default() });
            let mut first = logged_in(&cluster, "alice");
            first.set_client(client);
            first.reserve_handles(8);
            let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            (template.token, template.id) = (false, KeyId::new(id.as_bytes()).unwrap());
            let mut sessions = [(); 4].map(|()| first.another().unwrap());
            for round in 0..300 {
                let barrier = Barrier::new(sessions.len());
                let make = |session: &mut Session| {
                    barrier.wait();
                    let mut request = session.begin(Operation::Create);
                    request.generate_key(KeyType::Aes, 32, &template).value
                };
                let made: Vec<_> = thread::scope(|scope| {
                    let threads = sessions.each_mut().map(|it| scope.spawn(|| make(it)));
                    threads.into_iter().filter_map(|thread| thread.join().unwrap()).collect()
                });
                assert_eq!(made.len(), most, "{id:?}, round {round}");
                first.end_session_keys(&made);
            }
        }
    }
}
