//! Reads keys from storage, and converts them to and from encrypted database rows.
//!
//! Session keys are in the session's own store, and token keys are in the cluster's database. A key
//! is available only while a responding node holds it.

pub(crate) mod reader;

use crate::cluster::nodes::{KeyPlacement, Nodes};
use crate::crypto::mac;
use crate::crypto::random::Random;
use crate::crypto::seal::{self, SealingKey};
use crate::session::login::GUEST;
use crate::session::{Admitted, Session};
use crate::store::{self, KeyFilter, KeyIndex, KeyRow, Query, View};
use crate::types::record;
use crate::types::{Class, Handle, Key, KeyId, OpenKey, Outcome, ReturnCode, UserId};

/// The encryption context for key records.
const CONTEXT: &[u8] = b"kmu key 1";

/// The context for deriving the MAC key of `check_value_mac` from the cluster key.
const CHECK_VALUE_CONTEXT: &[u8] = b"kmu check values 1";

/// The length in bytes of the truncated MAC that `check_value_mac` returns.
const CHECK_VALUE_MAC_LENGTH: usize = 8;

/// Builds a key's database row, with its record encrypted under the cluster key.
pub(crate) fn to_row(
    key: &Key,
    material: &[u8],
    cluster_key: &SealingKey,
    random: &mut Random,
) -> Outcome<KeyRow> {
    let kcv_mac = check_value_mac(&key.check_value, cluster_key);
    to_row_with(kcv_mac, key, material, cluster_key, random)
}

/// Builds a key's database row like [`to_row`], using a precomputed [`check_value_mac`].
pub(crate) fn to_row_with(
    kcv_mac: Vec<u8>,
    key: &Key,
    material: &[u8],
    cluster_key: &SealingKey,
    random: &mut Random,
) -> Outcome<KeyRow> {
    let sealed = seal::seal(cluster_key, &record::encode(key, material), CONTEXT, random)?;
    Ok(KeyRow { index: index(key, kcv_mac), sealed })
}

/// Builds a key's searchable columns. `check_value` must come from `check_value_mac`.
pub(super) fn index(key: &Key, check_value: Vec<u8>) -> KeyIndex {
    KeyIndex {
        handle: key.handle.0,
        serial: key.handle.serial(),
        class: key.class.number(),
        key_type: key.type_number(),
        label: key.label.as_str().to_owned(),
        id: key.id.as_bytes().to_vec(),
        owner: key.owner,
        shared_with: key.shared_with.clone(),
        check_value,
        modulus: key.modulus.clone(),
        created: key.created,
    }
}

/// Returns a MAC of a key check value (KCV), for use in the database's searchable columns. Storing
/// the KCV itself there would help an attacker guess a short secret.
pub(crate) fn check_value_mac(value: &[u8], cluster_key: &SealingKey) -> Vec<u8> {
    let key = seal::derived_key(CHECK_VALUE_CONTEXT, cluster_key);
    mac::authenticate(&key, value)[..CHECK_VALUE_MAC_LENGTH].to_vec()
}

/// Returns a filter for keys with the same ID as `key`, or `None` if `key` has no ID.
pub(crate) fn same_id(key: &Key) -> Option<KeyFilter> {
    let id = (key.id != KeyId::default()).then(|| key.id.as_bytes().to_vec())?;
    Some(KeyFilter { id: Some(id), ..KeyFilter::default() })
}

/// Whether a stored key already uses `key`'s ID. The other half of the same pair doesn't count, and
/// empty IDs never conflict.
pub(crate) fn id_is_taken(view: &View<'_>, key: &Key) -> Outcome<bool> {
    let Some(filter) = same_id(key) else { return Ok(false) };
    for handle in view.find_keys(&filter)? {
        let other_half = view.key(handle)?.is_none_or(|KeyRow { index, .. }| {
            !index.modulus.is_empty()
                && index.modulus == key.modulus
                && index.class != key.class.number()
        });
        if !other_half {
            return Ok(true);
        }
    }
    Ok(false)
}

impl Session {
    /// Looks up a key among the session keys, then among the token keys. Returns
    /// `(row, is_token_key)`.
    pub(crate) fn key_row(&self, handle: Handle) -> Result<Option<(KeyRow, bool)>, store::Error> {
        let in_session = self.session_keys().read().key(handle.0)?.map(|row| (row, false));
        let stored = || Ok(self.state().read().key(handle.0)?.map(|row| (row, true)));
        in_session.map_or_else(stored, |in_session| Ok(Some(in_session)))
    }

    fn placement(&self, handle: u64) -> Result<Option<KeyPlacement>, store::Error> {
        let row = self.key_row(Handle(handle))?;
        Ok(row.map(|(row, token)| placement(&row.index, token)))
    }

    /// Deletes the session keys whose nodes have gone down since the keys were created.
    pub(super) fn forget_lost_keys(&mut self, nodes: &Nodes) {
        if nodes.has_no_outages() {
            return;
        }
        let is_lost = |handle: &u64| {
            self.placement(*handle).ok().flatten().is_some_and(|key| nodes.have_lost(key))
        };
        let handles = self.session_keys().read().find_keys(&KeyFilter::default());
        let lost: Vec<_> = handles.unwrap_or_default().into_iter().filter(is_lost).collect();
        if let Some(login) = &mut self.login {
            lost.iter().for_each(|handle| login.signing_keys.forget(Handle(*handle)));
        }
        // Ignore storage errors. The lost keys are unusable even if deleting them fails, and the
        // next request tries again.
        if let Ok(change) = self.stores.session_keys_mut().change()
            && lost.into_iter().all(|handle| change.delete_key(handle).is_ok())
        {
            let _ = change.commit();
        }
    }
}

/// Decrypts a key's row, and checks that the record matches the unencrypted columns.
pub(crate) fn open_row(row: &KeyRow, token: bool, cluster_key: &SealingKey) -> Outcome<OpenKey> {
    let opened = record::decode(&seal::unseal(cluster_key, &row.sealed, CONTEXT)?);
    let is_intact = |OpenKey { key, .. }: &OpenKey| {
        let check_value = check_value_mac(&key.check_value, cluster_key);
        key.token == token && index(key, check_value) == row.index
    };
    Ok(opened.filter(is_intact).ok_or(ReturnCode::RECORD_DAMAGED)?)
}

fn placement(index: &KeyIndex, token: bool) -> KeyPlacement {
    KeyPlacement { handle: Handle(index.handle), token, created: index.created }
}

impl Admitted<'_> {
    /// Decrypts a key that the logged-in crypto user may see.
    pub(crate) fn open_key(&self, handle: Handle) -> Outcome<OpenKey> {
        self.session.state().prefetch(&[Query::Key(handle.0)]);
        let user = self.user()?;
        self.open_visible(handle, user.cluster_key, |class, owner, shared_with| {
            class == Class::Public.number() || owner == user.id || shared_with.contains(&user.id)
        })
    }

    /// Decrypts a key for a crypto officer, who may see all keys.
    pub(crate) fn open_key_as_officer(&self, handle: Handle) -> Outcome<OpenKey> {
        self.open_visible(handle, self.officer()?.cluster_key, |_, _, _| true)
    }

    fn open_visible(
        &self,
        handle: Handle,
        cluster_key: &SealingKey,
        is_visible: impl Fn(u8, UserId, &[UserId]) -> bool,
    ) -> Outcome<OpenKey> {
        let check = |class, owner, shared_with: &[UserId], key| {
            let is_available = is_visible(class, owner, shared_with) && self.nodes.hold(key);
            if is_available { Ok(()) } else { Err(ReturnCode::INVALID_HANDLE) }
        };
        let cache = self.session.cache()?;
        if let Some(open) = cache.as_ref().and_then(|cache| cache.key(handle)) {
            let Key { class, owner, shared_with, token, created, .. } = &open.key;
            let key = KeyPlacement { handle, token: *token, created: *created };
            check(class.number(), *owner, shared_with, key)?;
            return Ok(open.duplicate());
        }
        let Some((row, token)) = self.session.key_row(handle)? else {
            return Ok(self.public_key_of_guest(handle)?.ok_or(ReturnCode::INVALID_HANDLE)?);
        };
        let found = &row.index;
        check(found.class, found.owner, &found.shared_with, placement(found, token))?;
        let open = open_row(&row, token, cluster_key)?;
        if let Some(mut cache) = cache {
            cache.add_key(open.duplicate());
        }
        Ok(open)
    }

    /// Like `open_key`, but fails unless the user owns the key.
    pub(crate) fn open_own_key(&self, handle: Handle) -> Outcome<OpenKey> {
        let open = self.open_key(handle)?;
        match self.user()?.id {
            user if user == open.key.owner => Ok(open),
            GUEST => Err(ReturnCode::NOT_LOGGED_IN.into()),
            _ => Err(ReturnCode::ACCESS_DENIED.into()),
        }
    }

    /// Decrypts a key. Crypto officers can open any key; other users can open only their own.
    pub(crate) fn open_as_owner_or_officer(&self, handle: Handle) -> Outcome<OpenKey> {
        if self.is_officer()? {
            self.open_key_as_officer(handle)
        } else {
            self.open_own_key(handle)
        }
    }

    /// Filters out the keys that no responding node holds.
    pub(crate) fn held(&self, mut handles: Vec<u64>) -> Outcome<Vec<u64>> {
        if self.nodes.hold_everything() {
            return Ok(handles);
        }
        let mut failure = None;
        handles.retain(|handle| match self.session.placement(*handle) {
            Ok(key) => key.is_some_and(|key| self.nodes.hold(key)),
            Err(error) => {
                failure = Some(error);
                false
            }
        });
        failure.map_or(Ok(handles), |error| Err(error.into()))
    }
}
