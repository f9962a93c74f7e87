//! Searches for keys by attribute, handle or user.

use crate::cluster::users;
use crate::session::Admitted;
use crate::session::keys::{self, Persistence, check_value_mac};
use crate::session::login::Login;
use crate::session::own_keys::owned_or_shared;
use crate::store::{KeyFilter, KeySearch, KeyUsers, Query};
use crate::types::key::ML_DSA;
use crate::types::{
    Answer, Class, ClientSdk, Handle, Key, KeyType, LoginType, Outcome, ReturnCode, UserId,
    UserType,
};
use sha2::{Digest, Sha256};
use std::collections::{HashMap, HashSet};
use std::ops::Range;

/// A result limit that is effectively unlimited.
const ALL: usize = i32::MAX as usize;

/// The user ID that selects the keys of all users.
const ALL_USERS: UserId = 0;

/// For a search that leaves out no key types.
const NO_HIDDEN_TYPES: &[KeyType] = &[];

/// The users who may run a search.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OpenTo {
    CryptoUsers,
    CryptoUsersAndOfficers,
}

/// Key search criteria. A field set to `None` matches every key.
#[derive(Clone, Debug, Default)]
pub struct FindKey {
    /// The numeric key class. An unknown value matches no key.
    pub class: Option<u32>,
    /// The numeric key type. An unknown value matches no key.
    pub key_type: Option<u32>,
    /// Restricts the search to session keys if true, or to token keys if false.
    pub session: Option<bool>,
    /// The label, which must match in full.
    pub label: Option<String>,
    /// The key ID, which must match in full.
    pub id: Option<Vec<u8>>,
    /// Matches keys that all of these crypto users can use, because they own the key, it is shared
    /// with them, or it is public. An ID that isn't a crypto user's matches no key.
    pub shared_with: Vec<UserId>,
    /// The modulus or point, big endian, without leading zero bytes.
    pub modulus: Option<Vec<u8>>,
    /// The key check value (KCV) to match.
    pub check_value: Option<Vec<u8>>,
}

impl FindKey {
    /// The stores to search. Session keys come first, so that a key that is persisted during the
    /// search is seen at least once.
    fn stores(&self) -> &'static [Persistence] {
        match self.session {
            None => &[Persistence::Session, Persistence::Token],
            Some(true) => &[Persistence::Session],
            Some(false) => &[Persistence::Token],
        }
    }
}

/// The result of listing a user's token keys with `Admitted::find_all_keys`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundKeys {
    /// The keys, as `(handle, is_owner)` pairs. `is_owner` is false for a key that someone else has
    /// shared with the user.
    pub keys: Vec<(Handle, bool)>,
    /// A single SHA-256 hash over the handles, owners and sharing lists of all users' token keys. A
    /// key is included if at least one responding node holds it.
    pub hash: [u8; 32],
}

/// One page of a search's results.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct KeyPage {
    /// The handles in this page of results, sorted by `Handle::serial`.
    pub handles: Vec<Handle>,
    /// The number of matching keys on all pages.
    pub total: usize,
}

impl Admitted<'_> {
    /// Lists the token keys that are owned by or shared with `user`, sorted by `Handle::serial`.
    /// Only keys held by a node that is up are included. User 0 means all users. Requires an
    /// officer or appliance user.
    ///
    /// Also computes `FoundKeys::hash`, which means reading all users' keys. If you don't need the
    /// hash, [`Admitted::find_keys_of`] is faster.
    ///
    /// Fails with 0xce (unknown user) if the user doesn't exist on the session's node.
    pub fn find_all_keys(&self, user: UserId) -> Answer<FoundKeys> {
        self.answering_search(|| {
            self.check_listing(user)?;

            let mut hash = Sha256::new();
            let mut keys = Vec::new();
            for KeyUsers { handle, owner, shared_with } in self.users_of_held_keys(ALL_USERS)? {
                hash.update(handle.to_be_bytes());
                hash.update(owner.to_be_bytes());
                for id in &shared_with {
                    hash.update(id.to_be_bytes());
                }

                // A listing for all users reports every key as owned.
                let is_owner = user == ALL_USERS || owner == user;
                if is_owner || shared_with.contains(&user) {
                    keys.push((Handle(handle), is_owner));
                }
            }
            Ok(FoundKeys { keys, hash: hash.finalize().into() })
        })
    }

    /// Like [`Admitted::find_all_keys`], but returns only [`FoundKeys::keys`].
    pub fn find_keys_of(&self, user: UserId) -> Answer<Vec<(Handle, bool)>> {
        self.answering_search(|| {
            self.check_listing(user)?;

            let mut keys = Vec::new();
            for key in self.users_of_held_keys(user)? {
                let is_owner = user == ALL_USERS || key.owner == user;
                keys.push((Handle(key.handle), is_owner));
            }
            Ok(keys)
        })
    }

    /// Checks that a key exists and belongs to the user. Officers can check the keys of all users.
    ///
    /// Fails with 0xa8 (invalid handle) if the user can't see the key or no responding node holds
    /// it, or 0xc6 (access denied) if another user owns it.
    #[must_use]
    pub fn find_any_key(&self, handle: Handle) -> Answer<()> {
        self.answer_everywhere(self.open_as_owner_or_officer(handle).map(|_| ()))
    }

    /// Returns the handles of all matching keys that the user can see, sorted by `Handle::serial`.
    /// Only keys held by a node that is up are included. Client SDK 3 doesn't find ML-DSA keys.
    #[must_use]
    pub fn find_key(&self, request: &FindKey) -> Answer<Vec<Handle>> {
        self.find_other_keys(request, &[])
    }

    /// Like [`Admitted::find_key`], but finds only keys whose type isn't in `hidden`. Use this to
    /// leave out key types that a client doesn't support.
    #[must_use]
    pub fn find_other_keys(&self, request: &FindKey, hidden: &[KeyType]) -> Answer<Vec<Handle>> {
        self.answer_everywhere(self.matching_handles(request, hidden))
    }

    /// Returns one page of the results of [`Admitted::find_key`], such as results `0..10`. Where
    /// possible, later results are counted but not read. Officers may also call this, and see all
    /// users' token keys.
    #[must_use]
    pub fn find_key_page(&self, request: &FindKey, page: Range<usize>) -> Answer<KeyPage> {
        self.answering_search(|| {
            let matches =
                self.first_matches(request, &[], Some(page.end), OpenTo::CryptoUsersAndOfficers)?;
            let handles = matches.handles.into_iter().take(page.end).skip(page.start).collect();
            Ok(KeyPage { handles, total: matches.total })
        })
    }

    /// Returns the labels of all keys that [`Admitted::find_key`] finds, in the same order, without
    /// decrypting any key. Token keys are omitted if no user is logged in (see
    /// `Cluster::guest_session`).
    #[must_use]
    pub fn find_labels(&self) -> Answer<Vec<String>> {
        self.answering_search(|| {
            let request = FindKey::default();
            let handles = self.matching_handles(&request, NO_HIDDEN_TYPES)?;

            let filter = self.build_search(&request, NO_HIDDEN_TYPES, self.login()?).filter;
            let mut label_by_handle = HashMap::new();
            for store in [self.session.state(), self.session.session_keys()] {
                for (handle, _class, label) in store.read().newest_keys(&filter, ALL)? {
                    label_by_handle.insert(Handle(handle), label);
                }
            }

            Ok(handles.iter().filter_map(|handle| label_by_handle.remove(handle)).collect())
        })
    }

    /// Returns a key's attributes, and which nodes hold it. Officers can see all keys.
    ///
    /// Fails with 0xa8 (invalid handle) if the key doesn't exist or the user can't see it.
    #[must_use]
    pub fn describe_key(&self, handle: Handle) -> Answer<Key> {
        let outcome = self.open_key_in_any_role(handle).map(|open| {
            let nodes = self.nodes.held_on(&open.key, ReturnCode::NOT_SYNCHRONIZED);
            (open.key, nodes)
        });
        self.answer_lookup(outcome)
    }

    /// Like [`Admitted::find_key`], but returns each key's attributes, without its material. Token
    /// keys are omitted if no user is logged in (see `Cluster::guest_session`).
    #[must_use]
    pub fn describe_keys(&self, request: &FindKey) -> Answer<Vec<Key>> {
        self.answering_search(|| {
            let handles = self.matching_handles(request, NO_HIDDEN_TYPES)?;
            let user = self.require_crypto_user()?;

            // Read the rows with one query per store, instead of one per handle.
            let search = self.build_search(request, NO_HIDDEN_TYPES, self.login()?);
            let mut rows = HashMap::new();
            for &persistence in request.stores() {
                for row in self.session.store(persistence).read().rows_of_keys(&search)? {
                    rows.insert(Handle(row.index.handle), (row, persistence));
                }
            }

            let mut keys = Vec::new();
            for handle in handles {
                if let Some((row, persistence)) = rows.remove(&handle) {
                    keys.push(keys::open_row(&row, persistence, user.cluster_key)?.key);
                }
            }
            Ok(keys)
        })
    }

    /// Looks for a key on every node. Nodes that don't hold it report 0xa8 (invalid handle), which
    /// is also the overall return code if no node does.
    #[must_use]
    pub fn find_single_key(&self, handle: Handle) -> Answer<()> {
        let outcome = self
            .open_key(handle)
            .map(|open| ((), self.nodes.held_on(&open.key, ReturnCode::INVALID_HANDLE)));
        self.answer(outcome)
    }

    /// Like [`Admitted::answering_everywhere`], for a request that only reads.
    fn answering_search<T>(&self, search: impl FnOnce() -> Outcome<T>) -> Answer<T> {
        self.answer_everywhere(search())
    }

    fn matching_handles(&self, request: &FindKey, hidden: &[KeyType]) -> Outcome<Vec<Handle>> {
        Ok(self.first_matches(request, hidden, None, OpenTo::CryptoUsers)?.handles)
    }

    /// Returns the handles of the matching keys, and the total number of matches. With a `limit`,
    /// matches after the first `limit` may be left out of the list, but still count toward the
    /// total.
    fn first_matches(
        &self,
        request: &FindKey,
        hidden_types: &[KeyType],
        limit: Option<usize>,
        open_to: OpenTo,
    ) -> Outcome<KeyPage> {
        self.check()?;
        let login = self.session.login()?;
        let search = self.build_search(request, hidden_types, login);

        // With a `limit`, the total comes from a count in the database. That count can be wrong if
        // a node is missing keys or no user is logged in, so ignore `limit` in those cases and read
        // all matches.
        let stores_can_count = self.nodes.hold_everything() && !self.session.is_guest();
        let limit = if stores_can_count { limit } else { None };
        if request.stores().contains(&Persistence::Token) {
            self.session.state().prefetch(&[Query::FindMatches(&search, limit)]);
        }

        if open_to == OpenTo::CryptoUsers || !self.is_officer()? {
            self.require_crypto_user()?;
        }

        // Keys can be shared only with crypto users, so nothing matches any other user.
        if !self.are_crypto_users(&request.shared_with)? {
            return Ok(KeyPage { handles: Vec::new(), total: 0 });
        }
        self.run_search(request, &search, limit)
    }

    /// Reads up to `limit` matches from each store that `request` covers, and counts the rest.
    fn run_search(
        &self,
        request: &FindKey,
        search: &KeySearch,
        limit: Option<usize>,
    ) -> Outcome<KeyPage> {
        let mut handles = Vec::new();
        let mut unread_count = 0;
        for &persistence in request.stores() {
            let view = self.session.store(persistence).read();
            let matches = view.find_matches(search, limit)?;
            let may_have_more = limit == Some(matches.len());
            if may_have_more {
                let count = usize::try_from(view.count_matches(search)?).unwrap_or(ALL);
                unread_count += count.saturating_sub(matches.len());
            }
            handles.extend(matches);
        }
        // Keep only the keys that a responding node holds.
        handles = self.held(handles)?;

        // If no user is logged in, add the public keys that anyone can read. Skip them if the
        // search filters by user, because such a session has no access to users.
        if request.stores().contains(&Persistence::Token) && search.also_visible_to.is_empty() {
            handles.extend(self.public_keys_of_guest(search, request.check_value.as_deref())?);
        }

        // Merge the stores' results in serial number order.
        let mut handles: Vec<_> = handles.into_iter().map(Handle).collect();
        handles.sort_by_key(|handle| (handle.serial(), handle.0));
        handles.dedup();
        Ok(KeyPage { total: handles.len() + unread_count, handles })
    }

    /// Builds the database search for `request`, limited to the keys that `login` can see.
    fn build_search(&self, request: &FindKey, hidden: &[KeyType], login: &Login) -> KeySearch {
        // Besides owned and shared keys, a user can see all public keys.
        let visible_to = |user: UserId| (user, Class::Public.number());
        let is_officer = LoginType::of(login.user_type()) == LoginType::CryptoOfficer;
        let check_value = request.check_value.as_ref();
        let other_users = request.shared_with.iter().copied().filter(|other| *other != login.user);

        KeySearch {
            filter: KeyFilter {
                visible_to: if is_officer { None } else { Some(visible_to(login.user)) },
                class: request.class,
                key_type: request.key_type,
                label: request.label.clone(),
                id: request.id.clone(),
                // The request's `shared_with` is covered by `also_visible_to`.
                shared_with: Vec::new(),
                modulus: request.modulus.clone(),
                check_value: check_value.map(|value| check_value_mac(value, &login.cluster_key)),
            },
            also_visible_to: other_users.map(visible_to).collect(),
            hidden_types: self.hidden_type_numbers(hidden),
            owner: None,
        }
    }

    /// Returns the numbers of the key types to leave out of a search, which include `hidden`.
    fn hidden_type_numbers(&self, hidden: &[KeyType]) -> Vec<u8> {
        let mut numbers: Vec<_> = hidden.iter().map(|key_type| key_type.number()).collect();
        // Hide ML-DSA keys from the SDK 3 tools, which don't support them.
        if self.session.client() == ClientSdk::Three {
            numbers.push(ML_DSA);
        }
        numbers
    }

    /// Checks that the logged-in user may list the keys of `user`, and that `user` exists on the
    /// session's node.
    fn check_listing(&self, user: UserId) -> Outcome<()> {
        if self.login()?.user_type() == UserType::CryptoUser {
            return Err(ReturnCode::INVALID_USER_TYPE.into());
        }

        let node = self.nodes.session_node();
        if user != ALL_USERS && !self.session.state().read().knows_user(node, user)? {
            return Err(ReturnCode::UNKNOWN_USER.into());
        }
        Ok(())
    }

    /// Returns the handle, owner and sharing list of each token key that is owned by or shared with
    /// `user`. Only keys held by a node that is up are included. User 0 means all users.
    fn users_of_held_keys(&self, user: UserId) -> Outcome<Vec<KeyUsers>> {
        let filter = if user == ALL_USERS { KeyFilter::default() } else { owned_or_shared(user) };
        let mut keys = self.session.state().read().users_of_keys(&KeySearch::from(&filter))?;

        let handles = keys.iter().map(|key| key.handle).collect();
        let held_handles: HashSet<_> = self.held(handles)?.into_iter().collect();
        keys.retain(|key| held_handles.contains(&key.handle));
        Ok(keys)
    }

    fn are_crypto_users(&self, ids: &[UserId]) -> Outcome<bool> {
        if ids.is_empty() {
            return Ok(true);
        }

        let users = self.session.state().read().users()?;
        Ok(ids.iter().all(|id| {
            let user = users.iter().find(|row| row.id == *id);
            user.and_then(users::user_type) == Some(UserType::CryptoUser)
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::store::races;
    use crate::test_support::{cluster, logged_in};

    #[test]
    fn key_lookup_by_officer_fails_if_the_user_table_cannot_be_read() {
        let requests: [fn(&Admitted<'_>) -> ReturnCode; 3] = [
            |request| request.find_any_key(Handle(6)).status.code,
            |request| request.describe_key(Handle(6)).status.code,
            |request| request.find_key_page(&FindKey::default(), 0..1).status.code,
        ];
        for request in requests {
            let mut officer = logged_in(&cluster(), "admin");
            races::fail_query("FROM users", 0);
            assert_eq!(request(&officer.begin(Operation::Find)), ReturnCode::STORAGE_FAILURE);
        }
    }
}
