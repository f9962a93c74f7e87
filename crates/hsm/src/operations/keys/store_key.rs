//! Storing new keys and key pairs: checks them, gives them handles, seals them, stores all or none
//! of them, and distributes them to the nodes.

use crate::cluster::handle_plan::HandlePlan;
use crate::cluster::{hsm_type, users};
use crate::session::{Admitted, Session, keys, public_keys, tokens};
use crate::store::{self, Change, KeyRow, Store, View};
use crate::types::{
    Attribute, Class, ClientSdk, Handle, Key, KeyId, KeyPair, KeyTemplate, MAX_KEYS,
    MAX_KEYS_OF_TYPE, NodeStatus, OpenKey, Outcome, Reason, Refusal, ReturnCode, UserId, UserType,
};

/// Checks that more keys fit into a store. If the settings have no limit, the type of the HSMs
/// decides, which is in the cluster's `state`.
pub(crate) fn check_room<'a>(
    stored: &View<'_>,
    state: &View<'_>,
    new: impl Iterator<Item = &'a Key>,
    max_keys: u64,
) -> Outcome<()> {
    let is_asymmetric = |class| class != Class::Secret.number();
    let (mut more, mut more_asymmetric) = (0, 0);
    for key in new {
        more += 1;
        more_asymmetric += u64::from(is_asymmetric(key.class.number()));
    }
    if more == 0 {
        return Ok(());
    }
    // Serial numbers are unique, so there can't be more keys than the highest one, and reading it
    // is faster than counting.
    let highest = stored.highest_serial()?;
    let fits = |more: u64, most: u64, count: &dyn Fn() -> Outcome<u64>| -> Outcome<bool> {
        Ok(highest.saturating_add(more) <= most || count()?.saturating_add(more) <= most)
    };
    let count = || Ok(stored.count_keys()?);
    let count_asymmetric = || {
        let classes = stored.keys_by_class()?.into_iter();
        Ok(classes.filter(|(class, _)| is_asymmetric(*class)).map(|(_, count)| count).sum())
    };
    let has_room = if max_keys != MAX_KEYS_OF_TYPE {
        fits(more, max_keys, &count)?
    } else if highest.saturating_add(more) <= MAX_KEYS {
        // HSMs of every type have this room.
        true
    } else {
        let (all, asymmetric) = hsm_type::read(state)?.room_for_keys();
        fits(more, all, &count)?
            && (more_asymmetric == 0 || fits(more_asymmetric, asymmetric, &count_asymmetric)?)
    };
    if has_room { Ok(()) } else { Err(ReturnCode::KEY_STORE_FULL.into()) }
}

/// Whether only HSMs of the type hsm2m.medium can have such a key.
fn needs_second_type(key: &Key) -> bool {
    key.is_edwards() || key.parameter_set().is_some()
}

/// New keys with their handles, and their rows.
#[derive(Default)]
struct New {
    keys: Vec<Key>,
    token_rows: Vec<KeyRow>,
    session_rows: Vec<KeyRow>,
    /// The unencrypted copies of the public token keys.
    copies: Vec<(Handle, Vec<u8>)>,
}

/// Adds session keys to their store, if it still passes a check when it is locked. Other threads may
/// be adding keys, too.
fn add<'s>(
    session_keys: &'s mut Store,
    rows: &[KeyRow],
    check: impl Fn(&View<'_>) -> Outcome<()>,
) -> Outcome<Change<'s>> {
    let change = session_keys.change()?;
    check(&change.read())?;
    for row in rows {
        change.insert_key(row)?;
    }
    Ok(change)
}

/// Adds the handles of the new keys to an error that leaves open whether they were stored.
fn name_handles(error: store::Error, keys: &[Key]) -> Refusal {
    let tokens = keys.iter().filter(|key| key.token);
    let handles: Vec<_> = tokens.map(|key| key.handle.to_string()).collect();
    let is_uncertain = matches!(error, store::Error::Uncertain(_)) && !handles.is_empty();
    let mut refusal = Refusal::from(error);
    if let Some(detail) = refusal.detail.as_mut().filter(|_| is_uncertain) {
        *detail = format!("{detail}; look for key {}", handles.join(" and key "));
    }
    refusal
}

impl Admitted<'_> {
    /// Checks that a user is logged in who can create keys.
    pub(crate) fn check_maker(&self) -> Outcome<()> {
        // A template can name users, so read them in advance.
        self.session.state.prefetch(|view| drop(view.users()));
        self.user().map(|_| ())
    }

    /// Checks the users in a template, and returns the owner of the new key.
    pub(crate) fn check_template(&self, template: &KeyTemplate) -> Outcome<UserId> {
        self.check_users(&template.shared_with, template.m_value.max(template.manage_m_value))
    }

    /// Checks the users with whom a new key is shared, and the number of approvals that it needs.
    /// Returns the owner.
    pub(crate) fn check_users(&self, shared_with: &[UserId], m_value: u8) -> Outcome<UserId> {
        let owner = self.user()?.id;
        let users = match shared_with {
            [] => Vec::new(),
            _ => self.session.state.read().users()?,
        };
        for shared in shared_with {
            let row = users.iter().find(|row| row.id == *shared).ok_or(ReturnCode::UNKNOWN_USER)?;
            if users::user_type(row) != Some(UserType::CryptoUser) {
                return Err(ReturnCode::INVALID_USER_TYPE.into());
            }
            if *shared == owner {
                return Err(ReturnCode::SHARED_WITH_OWNER.into());
            }
        }
        if usize::from(m_value) > shared_with.len() + 1 {
            return Err(ReturnCode::M_VALUE_TOO_LARGE.into());
        }
        Ok(owner)
    }

    /// Stores a new pair. The public key comes first and gets the lower handle.
    pub(crate) fn create_pair(
        &mut self,
        public: OpenKey,
        private: OpenKey,
    ) -> Outcome<(KeyPair, Vec<NodeStatus>)> {
        let created = self.create_keys(vec![public, private], &|_| Ok(()))?;
        let [public, private] = created.as_slice() else {
            return Err(ReturnCode::INVALID_STATE.into());
        };
        let nodes = self.nodes.stored_on(private);
        Ok((KeyPair { public: public.handle, private: private.handle }, nodes))
    }

    pub(crate) fn create_key(&mut self, new: OpenKey) -> Outcome<(Handle, Vec<NodeStatus>)> {
        self.create_key_if(new, &|_| Ok(()))
    }

    /// Stores a new key if the state still passes a check when it is locked.
    pub(crate) fn create_key_if(
        &mut self,
        new: OpenKey,
        check: &dyn Fn(&View<'_>) -> Outcome<()>,
    ) -> Outcome<(Handle, Vec<NodeStatus>)> {
        let created = self.create_keys(vec![new], check)?;
        let key = created.first().ok_or(ReturnCode::INVALID_STATE)?;
        Ok((key.handle, self.nodes.stored_on(key)))
    }

    /// Stores new keys, either all or none, and returns them with their handles.
    fn create_keys(
        &mut self,
        new: Vec<OpenKey>,
        check: &dyn Fn(&View<'_>) -> Outcome<()>,
    ) -> Outcome<Vec<Key>> {
        self.nodes.check_writable()?;
        // The fields of the session are borrowed separately, so the usual methods can't be used
        // here.
        let node = self.nodes.session_node();
        let now = self.nodes.now();
        let max_keys = self.nodes.settings().max_keys;
        // Only HSMs of the first type refuse client 5 a second key with an id.
        let has_id = new.iter().any(|new| new.key.id != KeyId::default());
        let is_unique = !self.session.allows_same_ids
            || has_id && hsm_type::is_first(&self.session.state.read())?;
        let is_separate = self.session.client == ClientSdk::Five;
        let Session { login, state, session_keys, random, reserve, cluster, .. } =
            &mut *self.session;
        let login = login.as_ref().ok_or(ReturnCode::NOT_LOGGED_IN)?;
        let cluster_key = &login.cluster_key;
        if new.iter().any(|new| needs_second_type(&new.key)) && hsm_type::is_first(&state.read())? {
            return Err(Reason::FirstType.into());
        }
        let tokens = new.iter().filter(|new| new.key.token).count();
        let of_kind = |token| new.iter().map(|new| &new.key).filter(move |key| key.token == token);
        check_room(&session_keys.read(), &state.read(), of_kind(false), max_keys)?;

        // Gives the keys their handles, and seals them.
        let mut finish = |handles: Vec<Handle>| -> Outcome<New> {
            let mut made = New::default();
            for (OpenKey { key, material }, handle) in new.iter().zip(handles) {
                let mut key = Key { handle, created: now, ..key.clone() };
                if is_separate && key.highest_m_value() > 1 {
                    key.separate_management();
                }
                // A key can be trusted only by an officer, and only after it was created.
                key.booleans = key.booleans.with(Attribute::Trusted, false);
                let row = keys::to_row(&key, material, cluster_key, random)?;
                let copy = public_keys::copy(&key, material, &row);
                made.copies.extend(copy.map(|copy| (handle, copy)));
                if key.token { &mut made.token_rows } else { &mut made.session_rows }.push(row);
                made.keys.push(key);
            }
            Ok(made)
        };

        let check_ids = |view: &View<'_>| -> Outcome<()> {
            for OpenKey { key, .. } in new.iter().filter(|_| is_unique) {
                if keys::id_is_taken(view, key)? {
                    return Err(ReturnCode::DUPLICATE_KEY_ID.into());
                }
            }
            Ok(())
        };
        let plan = |stored: &View<'_>, own: &View<'_>| -> Outcome<HandlePlan> {
            check_room(stored, stored, of_kind(true), max_keys)?;
            check_ids(stored)?;
            check_ids(own)?;
            let plan = HandlePlan::load(stored, cluster_key);
            // Officers may have deleted users while the keys were made.
            let known = login.check(stored, node);
            for OpenKey { key, .. } in &new {
                if !tokens::has_approvers(stored, key)? {
                    return Err(ReturnCode::M_VALUE_TOO_LARGE.into());
                }
            }
            check(stored)?;
            known.and(plan)
        };
        reserve.handles.retain(|handle| handle.node() == node);
        // Only the state knows whether an id is unique.
        let can_reserve = tokens == 0 && !is_unique;
        let own = if can_reserve { reserve.take(new.len()) } else { None };
        // The plan of a read-only state can't advance.
        let is_unplanned = tokens == 0 && own.is_none() && !state.is_writable();
        let own = if is_unplanned { Some(cluster.unplanned_handles(node, new.len())) } else { own };
        let made = if let Some(handles) = own {
            check_ids(&state.read())?;
            let made = finish(handles)?;
            let own = add(session_keys, &made.session_rows, |own| {
                check_ids(own)?;
                // A thread that has locked the state may be waiting for this one. So don't read the
                // type of the HSMs again.
                let is_fixed = max_keys != MAX_KEYS_OF_TYPE;
                if is_fixed { check_room(own, own, of_kind(false), max_keys) } else { Ok(()) }
            })?;
            own.commit()?;
            made
        } else {
            state.prefetch(|view| drop(plan(view, &session_keys.read())));
            // All keys of the cluster get their handles from one plan, so even a session key briefly
            // locks the state.
            let (made, reserved) = state.make(|change| {
                let mut plan = plan(&change.read(), &session_keys.read())?;
                let made = finish(new.iter().map(|_| plan.take(node)).collect())?;
                let reserved = plan.reserve(node, if can_reserve { reserve.size } else { 0 });
                plan.save(&change, cluster_key)?;
                for row in &made.token_rows {
                    change.insert_key(row)?;
                }
                for (handle, copy) in &made.copies {
                    change.set_copy(handle.0, copy)?;
                }
                if let Some(key) = made.keys.iter().rfind(|key| key.token) {
                    let keys: Vec<_> =
                        made.keys.iter().map(|key| (key.handle, key.token)).collect();
                    self.announced.name_keys(&keys);
                    self.announced.write(&change, now, &self.nodes.stored_on(key))?;
                }
                let own = if made.session_rows.is_empty() {
                    None
                } else {
                    Some(add(session_keys, &made.session_rows, |own| {
                        check_room(own, &change.read(), of_kind(false), max_keys)?;
                        check_ids(own)
                    })?)
                };
                let committed =
                    if tokens == 0 { change.commit_for_session() } else { change.commit() };
                committed.map_err(|error| name_handles(error, &made.keys))?;
                own.map_or(Ok(()), Change::commit)?;
                Ok((made, reserved))
            })?;
            if can_reserve {
                reserve.handles = reserved;
            }
            made
        };
        Ok(made.keys)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::thread;

    use super::*;
    use crate::cluster::fault::Operation;
    use crate::cluster::settings::Settings;
    use crate::operations::keys::new_key::{self, Origin};
    use crate::store::KeyIndex;
    use crate::test_support::{cluster_with, logged_in};
    use crate::types::{HsmType, KeyId, KeyType};

    /// A state with this number of keys of each kind. They can't be opened.
    fn state(hsm_type: HsmType, secret: u64, public: u64) -> Store {
        let mut state = Store::in_memory().unwrap();
        let change = state.change().unwrap();
        hsm_type::write(&change, hsm_type).unwrap();
        for serial in 1..=secret + public {
            let class = if serial <= secret { Class::Secret } else { Class::Public };
            let index = KeyIndex {
                handle: serial,
                serial,
                class: class.number(),
                key_type: 31,
                label: String::new(),
                id: Vec::new(),
                owner: 3,
                shared_with: Vec::new(),
                check_value: Vec::new(),
                modulus: Vec::new(),
                created: 0,
            };
            change.insert_key(&KeyRow { index, sealed: Vec::new() }).unwrap();
        }
        change.commit().unwrap();
        state
    }

    /// Four threads make session keys with the same id, or more than fit.
    #[test]
    fn threads_that_make_session_keys_keep_to_the_limits() {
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

    #[test]
    fn the_type_of_hsm_decides_how_many_keys_fit() {
        let key = |class| {
            let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            let secret = new_key::secret(
                &template,
                3,
                Origin::Generated,
                KeyType::Aes,
                [0; 3],
                Vec::new().into(),
            );
            Key { class, ..secret.key }
        };
        let fits = |state: &Store, class, limit| {
            let stored = state.read();
            check_room(&stored, &stored, [key(class)].iter(), limit).is_ok()
        };
        let (secret, public) = (Class::Secret, Class::Public);
        let first = state(HsmType::Hsm1, 3_299, 0);
        assert!(fits(&first, secret, MAX_KEYS_OF_TYPE) && fits(&first, public, MAX_KEYS_OF_TYPE));
        let first = state(HsmType::Hsm1, 3_300, 0);
        assert!(!fits(&first, secret, MAX_KEYS_OF_TYPE) && fits(&first, secret, 3_301));
        let second = state(HsmType::Hsm2m, 1, 3_333);
        assert!(
            fits(&second, secret, MAX_KEYS_OF_TYPE) && !fits(&second, public, MAX_KEYS_OF_TYPE)
        );
        assert!(fits(&second, public, 3_335) && !fits(&second, secret, 3_334));
        let second = state(HsmType::Hsm2m, 16_666, 0);
        assert!(!fits(&second, secret, MAX_KEYS_OF_TYPE));
    }
}
