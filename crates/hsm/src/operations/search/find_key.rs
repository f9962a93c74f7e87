//! Searches for keys by attribute, handle or user.

use crate::cluster::users;
use crate::session::Admitted;
use crate::session::keys::{self, hidden_check_value};
use crate::session::login::CryptoUser;
use crate::store::{KeyFilter, KeyRow, View};
use crate::types::key::ML_DSA;
use crate::types::{
    Answer, Class, ClientSdk, Handle, Key, KeyType, NodeStatus, Outcome, ReturnCode, UserId,
    UserType,
};
use sha2::{Digest, Sha256};
use std::collections::{HashMap, HashSet};

/// The most keys that a cluster has.
const ALL: usize = i32::MAX as usize;

/// The criteria of a search. `None` matches every key.
#[derive(Clone, Debug, Default)]
pub struct FindKey {
    /// The number of the class. An unknown number matches no key.
    pub class: Option<u32>,
    /// The number of the key type. An unknown number matches no key.
    pub key_type: Option<u32>,
    /// Only session keys (true) or only token keys (false).
    pub session: Option<bool>,
    /// The complete label.
    pub label: Option<String>,
    /// The complete id.
    pub id: Option<Vec<u8>>,
    /// Crypto users who can all use the key: as its owner, because it is shared with them, or because
    /// it is a public key. The ID of anybody else matches no key.
    pub shared_with: Vec<UserId>,
    /// The modulus or point, big endian, without leading zero bytes.
    pub modulus: Option<Vec<u8>>,
    /// The key check value.
    pub check_value: Option<Vec<u8>>,
}

/// The keys of a user, as shown to officers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundKeys {
    /// The keys, each with whether the user owns it. Otherwise, it is shared with the user.
    pub keys: Vec<(Handle, bool)>,
    /// A hash of the owners and users of all keys on the node.
    pub hash: [u8; 32],
}

/// The filters for the store when this user searches: one for each user who must be able to use the
/// keys. A key must match all of them.
fn filters(request: &FindKey, user: &CryptoUser<'_>) -> Vec<KeyFilter> {
    let check_value = request.check_value.as_ref();
    let filter = |user_id: UserId| KeyFilter {
        visible_to: Some((user_id, Class::Public.number())),
        class: request.class,
        key_type: request.key_type,
        label: request.label.clone(),
        id: request.id.clone(),
        shared_with: Vec::new(),
        modulus: request.modulus.clone(),
        check_value: check_value.map(|value| hidden_check_value(value, user.cluster_key)),
    };
    let others = request.shared_with.iter().copied().filter(|other| *other != user.id);
    std::iter::once(user.id).chain(others).map(filter).collect()
}

/// The keys that match all filters, ascending by serial number, without those of some types.
fn find(state: &View<'_>, filters: &[KeyFilter], hidden: &[u8]) -> Outcome<Vec<u64>> {
    let Some((first, others)) = filters.split_first() else { return Ok(Vec::new()) };
    let mut handles = state.find_other_keys(first, hidden)?;
    for filter in others {
        let found: HashSet<_> = state.find_other_keys(filter, hidden)?.into_iter().collect();
        handles.retain(|handle| found.contains(handle));
    }
    Ok(handles)
}

impl Admitted<'_> {
    /// The token keys that a user owns or shares, ascending by serial number, if a node that is up
    /// holds them. For user 0, the keys of all users. Only for officers and appliance users.
    ///
    /// 0xce if the node doesn't know the user.
    pub fn find_all_keys(&self, user: UserId) -> Answer<FoundKeys> {
        let find_all = || {
            let login = self.login()?;
            if login.user_type() == UserType::CryptoUser {
                return Err(ReturnCode::INVALID_USER_TYPE.into());
            }
            let view = self.session.state.read();
            if user != 0 && !view.knows_user(self.nodes.session_node(), user)? {
                return Err(ReturnCode::UNKNOWN_USER.into());
            }
            let mut found = FoundKeys { keys: Vec::new(), hash: [0; 32] };
            let mut hash = Sha256::new();
            for handle in self.held(view.find_keys(&KeyFilter::default())?)? {
                // Another process may have deleted it.
                let Some(KeyRow { index: key, .. }) = view.key(handle)? else { continue };
                hash.update(handle.to_be_bytes());
                let users = std::iter::once(key.owner).chain(key.shared_with.iter().copied());
                users.for_each(|user| hash.update(user.to_be_bytes()));
                let is_owner = user == 0 || key.owner == user;
                if is_owner || key.shared_with.contains(&user) {
                    found.keys.push((Handle(handle), is_owner));
                }
            }
            found.hash = hash.finalize().into();
            Ok(found)
        };
        self.answer_everywhere(find_all())
    }

    /// Checks that a token key exists and belongs to the user. Officers can check the keys of all
    /// users.
    ///
    /// 0xa8 if the session's node doesn't hold such a key.
    #[must_use]
    pub fn find_any_key(&self, handle: Handle) -> Answer<()> {
        let found = match self.officer() {
            Ok(_) => self.open_key_as_officer(handle),
            Err(_) => self.open_own_key(handle),
        };
        self.answer_everywhere(found.map(|_| ()))
    }

    /// The handles of all matching keys that the user may see, ascending by serial number, if a
    /// node that is up holds them.
    #[must_use]
    pub fn find_key(&self, request: &FindKey) -> Answer<Vec<Handle>> {
        self.find_other_keys(request, &[])
    }

    /// Like [`Admitted::find_key`], without the keys of some types, which a client doesn't know.
    #[must_use]
    pub fn find_other_keys(&self, request: &FindKey, hidden: &[KeyType]) -> Answer<Vec<Handle>> {
        self.answer(self.matching_handles(request, hidden))
    }

    /// The labels of all keys that [`Admitted::find_key`] finds, in its order. No key is opened.
    #[must_use]
    pub fn find_labels(&self) -> Answer<Vec<String>> {
        let find_labels = || {
            let request = FindKey::default();
            let (handles, nodes) = self.matching_handles(&request, &[])?;
            let mut labels = HashMap::new();
            for filter in filters(&request, &self.user()?) {
                let mut keys = self.session.state.read().newest_keys(&filter, ALL)?;
                keys.extend(self.session.session_keys.read().newest_keys(&filter, ALL)?);
                labels.extend(keys.into_iter().map(|(handle, _, label)| (handle, label)));
            }
            let found = handles.iter().filter_map(|handle| labels.remove(&handle.0)).collect();
            Ok((found, nodes))
        };
        self.answer(find_labels())
    }

    /// A key that the user may see, and the nodes that hold it. Officers may see all keys.
    ///
    /// 0xa8 if there is no such key.
    #[must_use]
    pub fn describe_key(&self, handle: Handle) -> Answer<Key> {
        let describe = || {
            let open = match self.officer() {
                Ok(_) => self.open_key_as_officer(handle),
                Err(_) => self.open_key(handle),
            };
            let key = open?.key;
            let nodes = self.nodes.held_on(&key, ReturnCode::NOT_SYNCHRONIZED);
            Ok((key, nodes))
        };
        self.answer(describe())
    }

    /// The keys that [`Admitted::find_key`] finds, in its order, with everything but their secrets.
    #[must_use]
    pub fn describe_keys(&self, request: &FindKey) -> Answer<Vec<Key>> {
        let describe_keys = || {
            let (handles, nodes) = self.matching_handles(request, &[])?;
            let user = self.user()?;
            let mut rows = HashMap::new();
            // Each key matches all filters.
            if let Some(filter) = filters(request, &user).first() {
                for (store, token) in
                    [(&self.session.session_keys, false), (&self.session.state, true)]
                {
                    let found = store.read().rows_of_keys(filter)?.into_iter();
                    rows.extend(found.map(|row| (row.index.handle, (row, token))));
                }
            }
            let rows = handles.iter().filter_map(|handle| rows.remove(&handle.0));
            let open = |(row, token)| Ok(keys::open_row(&row, token, user.cluster_key)?.key);
            Ok((rows.map(open).collect::<Outcome<_>>()?, nodes))
        };
        self.answer(describe_keys())
    }

    /// Looks for a key on every node. The status is 0xa8 on nodes that don't hold it, and as a
    /// whole if none does.
    #[must_use]
    pub fn find_single_key(&self, handle: Handle) -> Answer<()> {
        let find_single = || {
            let found = self.open_key(handle)?;
            Ok(((), self.nodes.held_on(&found.key, ReturnCode::INVALID_HANDLE)))
        };
        self.answer(find_single())
    }

    fn matching_handles(
        &self,
        request: &FindKey,
        hidden: &[KeyType],
    ) -> Outcome<(Vec<Handle>, Vec<NodeStatus>)> {
        // The SDK 3 tools don't support ML-DSA.
        let ml_dsa = (self.session.client == ClientSdk::Three).then_some(ML_DSA);
        let hidden: Vec<u8> = hidden.iter().map(|it| it.number()).chain(ml_dsa).collect();
        if let Some(login) = &self.session.login {
            let filters = filters(request, &login.as_crypto_user());
            self.session.state.prefetch(|view| drop(find(view, &filters, &hidden)));
        }
        let filters = filters(request, &self.user()?);
        let mut handles = Vec::new();
        if self.are_crypto_users(&request.shared_with)? {
            // A session key that becomes permanent meanwhile is in one of the two, or in both.
            if request.session != Some(false) {
                handles.extend(find(&self.session.session_keys.read(), &filters, &hidden)?);
            }
            if request.session != Some(true) {
                handles.extend(find(&self.session.state.read(), &filters, &hidden)?);
            }
        }
        let mut handles = self.held(handles)?;
        // Further filters name other users, whom a guest doesn't know.
        if let [filter] = filters.as_slice()
            && request.session != Some(true)
        {
            handles.extend(self.public_keys_of_guest(filter, &hidden)?);
        }
        let mut handles: Vec<_> = handles.into_iter().map(Handle).collect();
        handles.sort_by_key(|handle| (handle.serial(), handle.0));
        handles.dedup();
        Ok((handles, self.nodes.everywhere(ReturnCode::SUCCESS)))
    }

    fn are_crypto_users(&self, ids: &[UserId]) -> Outcome<bool> {
        if ids.is_empty() {
            return Ok(true);
        }
        let users = self.session.state.read().users()?;
        let is_crypto_user = |id: &UserId| {
            let user = users.iter().find(|row| row.id == *id);
            user.and_then(users::user_type) == Some(UserType::CryptoUser)
        };
        Ok(ids.iter().all(is_crypto_user))
    }
}
