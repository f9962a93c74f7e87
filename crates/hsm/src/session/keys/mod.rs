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
use crate::store::{self, KeyFilter, KeyIndex, KeyRow, Query, Store, View};
use crate::types::record;
use crate::types::{Class, Handle, Key, KeyId, OpenKey, Outcome, ReturnCode, UserId};

/// The encryption context for key records.
const CONTEXT: &[u8] = b"kmu key 1";

/// The context for deriving the MAC key of `check_value_mac` from the cluster key.
const CHECK_VALUE_CONTEXT: &[u8] = b"kmu check values 1";

/// The length in bytes of the truncated MAC that `check_value_mac` returns.
const CHECK_VALUE_MAC_LENGTH: usize = 8;

/// Which of a session's two stores holds a key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Persistence {
    /// A session key, which is held in memory.
    Session,
    /// A token key, which is in the cluster's database.
    Token,
}

impl Persistence {
    pub fn of(key: &Key) -> Self {
        if key.token { Self::Token } else { Self::Session }
    }

    pub fn is_token(self) -> bool {
        self == Self::Token
    }
}

/// The user who asks for a key.
#[derive(Clone, Copy)]
enum Viewer {
    Officer,
    CryptoUser(UserId),
}

impl Viewer {
    /// Whether this user may see a key with the given class, owner and sharing list.
    fn can_see(self, class: u8, owner: UserId, shared_with: &[UserId]) -> bool {
        match self {
            Self::Officer => true,
            Self::CryptoUser(user) => {
                class == Class::Public.number() || owner == user || shared_with.contains(&user)
            }
        }
    }
}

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
    if key.id == KeyId::default() {
        return None;
    }
    Some(KeyFilter { id: Some(key.id.as_bytes().to_vec()), ..KeyFilter::default() })
}

/// Whether a stored key already uses `key`'s ID. The other half of the same pair doesn't count, and
/// empty IDs never conflict.
pub(crate) fn id_is_taken(view: &View<'_>, key: &Key) -> Outcome<bool> {
    let Some(filter) = same_id(key) else { return Ok(false) };
    for handle in view.find_keys(&filter)? {
        let Some(KeyRow { index, .. }) = view.key(handle)? else { continue };
        let is_same_pair = !index.modulus.is_empty() && index.modulus == key.modulus;
        let is_other_half = is_same_pair && index.class != key.class.number();
        if !is_other_half {
            return Ok(true);
        }
    }
    Ok(false)
}

impl Session {
    pub(crate) fn store(&self, persistence: Persistence) -> &Store {
        match persistence {
            Persistence::Session => self.session_keys(),
            Persistence::Token => self.state(),
        }
    }

    /// Looks up a key among the session keys, then among the token keys.
    pub(crate) fn key_row(
        &self,
        handle: Handle,
    ) -> Result<Option<(KeyRow, Persistence)>, store::Error> {
        for persistence in [Persistence::Session, Persistence::Token] {
            if let Some(row) = self.store(persistence).read().key(handle.0)? {
                return Ok(Some((row, persistence)));
            }
        }
        Ok(None)
    }

    fn placement(&self, handle: u64) -> Result<Option<KeyPlacement>, store::Error> {
        let row = self.key_row(Handle(handle))?;
        Ok(row.map(|(row, persistence)| placement(&row.index, persistence)))
    }

    /// Deletes the session keys whose nodes have gone down since the keys were created.
    pub(super) fn forget_lost_keys(&mut self, nodes: &Nodes) {
        if nodes.has_no_outages() {
            return;
        }

        // Ignore storage errors. The lost keys are unusable even if deleting them fails, and the
        // next request tries again.
        let handles = self.session_keys().read().find_keys(&KeyFilter::default());

        let mut lost_keys = Vec::new();
        for handle in handles.unwrap_or_default() {
            if let Ok(Some(placement)) = self.placement(handle)
                && nodes.have_lost(placement)
            {
                lost_keys.push(Handle(handle));
            }
        }
        let _ = self.delete_session_keys(&lost_keys);
    }

    /// Removes session keys from the signing key cache and from the session key store.
    pub(super) fn delete_session_keys(&mut self, handles: &[Handle]) -> Result<(), store::Error> {
        if let Some(login) = &mut self.login {
            for handle in handles {
                login.signing_keys.forget(*handle);
            }
        }

        let change = self.stores.session_keys_mut().change()?;
        for handle in handles {
            change.delete_key(handle.0)?;
        }
        change.commit()
    }
}

/// Decrypts a key's row, and checks that the record matches the unencrypted columns.
pub(crate) fn open_row(
    row: &KeyRow,
    persistence: Persistence,
    cluster_key: &SealingKey,
) -> Outcome<OpenKey> {
    let plaintext = seal::unseal(cluster_key, &row.sealed, CONTEXT)?;
    let open = record::decode(&plaintext).ok_or(ReturnCode::RECORD_DAMAGED)?;

    let kcv_mac = check_value_mac(&open.key.check_value, cluster_key);
    if Persistence::of(&open.key) != persistence || index(&open.key, kcv_mac) != row.index {
        return Err(ReturnCode::RECORD_DAMAGED.into());
    }
    Ok(open)
}

pub(super) fn placement(index: &KeyIndex, persistence: Persistence) -> KeyPlacement {
    KeyPlacement {
        handle: Handle(index.handle),
        token: persistence.is_token(),
        created: index.created,
    }
}

impl Admitted<'_> {
    /// Decrypts a key that the logged-in crypto user may see.
    pub(crate) fn open_key(&self, handle: Handle) -> Outcome<OpenKey> {
        self.session.state().prefetch(&[Query::Key(handle.0)]);
        let user = self.require_crypto_user()?;
        self.open_visible(handle, user.cluster_key, Viewer::CryptoUser(user.id))
    }

    /// Decrypts a key for a crypto officer, who may see all keys.
    pub(crate) fn open_key_as_officer(&self, handle: Handle) -> Outcome<OpenKey> {
        self.open_visible(handle, self.require_officer()?.cluster_key, Viewer::Officer)
    }

    /// Decrypts a key that the logged-in crypto user or officer may see.
    pub(crate) fn open_key_in_any_role(&self, handle: Handle) -> Outcome<OpenKey> {
        if self.is_officer()? { self.open_key_as_officer(handle) } else { self.open_key(handle) }
    }

    /// Decrypts a key, or takes it from the cache. Fails unless `viewer` can see the key and a
    /// responding node holds it.
    fn open_visible(
        &self,
        handle: Handle,
        cluster_key: &SealingKey,
        viewer: Viewer,
    ) -> Outcome<OpenKey> {
        let cache = self.session.cache()?;
        if let Some(cache) = &cache
            && let Some(open) = cache.key(handle)
        {
            let key = &open.key;
            let is_visible = viewer.can_see(key.class.number(), key.owner, &key.shared_with);
            if !is_visible || !self.nodes.hold(KeyPlacement::from(key)) {
                return Err(ReturnCode::INVALID_HANDLE.into());
            }
            return Ok(open.duplicate());
        }

        let Some((row, persistence)) = self.session.key_row(handle)? else {
            // A session without a login finds the cluster's public keys in a separate store.
            return Ok(self.public_key_of_guest(handle)?.ok_or(ReturnCode::INVALID_HANDLE)?);
        };
        let is_visible = viewer.can_see(row.index.class, row.index.owner, &row.index.shared_with);
        if !is_visible || !self.nodes.hold(placement(&row.index, persistence)) {
            return Err(ReturnCode::INVALID_HANDLE.into());
        }

        let open = open_row(&row, persistence, cluster_key)?;
        if let Some(mut cache) = cache {
            cache.add_key(open.duplicate());
        }
        Ok(open)
    }

    /// Like `open_key`, but fails unless the user owns the key.
    pub(crate) fn open_own_key(&self, handle: Handle) -> Outcome<OpenKey> {
        let open = self.open_key(handle)?;
        match self.require_crypto_user()?.id {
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
    pub(crate) fn held(&self, handles: Vec<u64>) -> Outcome<Vec<u64>> {
        if self.nodes.hold_everything() {
            return Ok(handles);
        }

        let mut held_keys = Vec::new();
        for handle in handles {
            if let Some(placement) = self.session.placement(handle)?
                && self.nodes.hold(placement)
            {
                held_keys.push(handle);
            }
        }
        Ok(held_keys)
    }
}
