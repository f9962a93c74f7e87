//! Stored users, and the cluster key that their passwords unlock.
//!
//! The cluster key is generated when the cluster is created, and it encrypts every key record. Each
//! user has a key slot: a copy of the cluster key, encrypted under a key that Argon2id derives from
//! the user's password. A password is correct if it decrypts the slot.

use std::collections::BTreeMap;

use rand_core::Rng;
use sha2::{Digest, Sha256};

use crate::cluster::record_mac::MacKey;
use crate::cluster::settings::Settings;
use crate::crypto::password::{self, Cost, SALT_LENGTH};
use crate::crypto::random::Random;
use crate::crypto::seal::{self, KEY_LENGTH, SealingKey, Unsealable};
use crate::store::{self, Change, UserList, UserRow, View};
use crate::types::{LoginType, NodeId, Outcome, QuorumKey, Refusal, ReturnCode, UserId, UserType};
use zeroize::Zeroizing;

/// Upper limit for Argon2 costs read from the database, far above those that kmu uses, so that a
/// tampered row can't exhaust memory or time.
const MAXIMUM_COST: Cost = Cost { memory: 1 << 20, passes: 64 };

/// Users' names, by ID.
pub type UserNames = BTreeMap<UserId, String>;

/// A newly hashed password. Hashing is deliberately slow, so it is done once for all nodes, before
/// the database is locked.
pub struct HashedPassword {
    cost: Cost,
    /// A random salt. No two hashes share one, so it also identifies the rows that have this
    /// password.
    salt: [u8; SALT_LENGTH],
    key: Box<Zeroizing<[u8; 32]>>,
}

impl HashedPassword {
    /// Derives a key from `password` with Argon2id and a fresh random salt.
    pub fn hash(password: &str, cost: Cost, random: &mut Random) -> Result<Self, argon2::Error> {
        let mut salt = [0; SALT_LENGTH];
        random.fill_bytes(&mut salt);
        Ok(Self { cost, salt, key: password::derive_key(password, &salt, cost)? })
    }

    /// Returns true if the password stored in `user` is this one. Each hash has a unique salt, so
    /// comparing the salts is enough.
    pub fn matches_row(&self, user: &UserRow) -> bool {
        user.salt == self.salt
    }

    /// Builds the database row for a user who logs in with this password. The row holds a copy of
    /// `cluster_key`, encrypted under the key derived from the password.
    pub fn row(
        &self,
        id: UserId,
        name: &str,
        user_type: UserType,
        cluster_key: &SealingKey,
        random: &mut Random,
    ) -> Result<UserRow, Unsealable> {
        let context = slot_context(id, name, user_type.number());
        Ok(UserRow {
            id,
            node: None,
            name: name.to_owned(),
            user_type: user_type.number(),
            login_failures: 0,
            memory: self.cost.memory,
            passes: self.cost.passes,
            salt: self.salt.to_vec(),
            sealed: seal::seal(&self.key, cluster_key.as_ref(), &context, random)?,
            quorum_key: None,
            second_factor: false,
        })
    }
}

/// Writes a new version of a user on one node. The other nodes keep their version until the same
/// change reaches them.
pub fn put_on(
    change: &Change<'_>,
    node: NodeId,
    cluster_nodes: impl Iterator<Item = NodeId>,
    new_version: &UserRow,
) -> Result<(), store::Error> {
    let mut rows = change.read().user_rows()?;
    rows.retain(|row| row.id == new_version.id);

    // The row with no node holds the user's latest version. This function runs once per node, and
    // only the first run should update that row. The salt shows whether it is up to date, because
    // each new password has a new salt and a deleted user has none.
    let latest = rows.iter().find(|row| row.node.is_none());
    let is_up_to_date = latest.is_some_and(|latest| latest.salt == new_version.salt);
    if !is_up_to_date {
        // Give each other node its own row with the previous version. For a new user, that is a
        // tombstone.
        let previous = match latest {
            Some(latest) => latest.clone(),
            None => deleted(new_version),
        };
        let other_nodes = cluster_nodes.filter(|other| *other != node);
        keep_version_on(change, other_nodes, &previous, &rows)?;
        change.put_user(&UserRow { node: None, ..new_version.clone() })?;
    }

    // Without a row of its own, this node uses the latest version.
    change.delete_user_row(new_version.id, Some(node))
}

/// Stores `version` for each of `nodes` that has no row of its own among the user's `rows`.
fn keep_version_on(
    change: &Change<'_>,
    nodes: impl Iterator<Item = NodeId>,
    version: &UserRow,
    rows: &[UserRow],
) -> Result<(), store::Error> {
    for node in nodes {
        let has_own_row = rows.iter().any(|row| row.node == Some(node));
        if !has_own_row {
            change.put_user(&UserRow { node: Some(node), ..version.clone() })?;
        }
    }
    Ok(())
}

/// Returns true if the change to a user in `new` has already been stored for another node.
/// Comparing salts is enough, because each new password has a new salt and a deleted user has none.
pub fn is_latest(view: &View<'_>, new: &UserRow) -> Result<bool, store::Error> {
    let rows = view.user_rows()?;
    let latest = rows.iter().find(|row| row.id == new.id && row.node.is_none());
    Ok(latest.is_some_and(|latest| latest.salt == new.salt))
}

/// The users who exist on at least one of the cluster's nodes, and so can still log in.
pub fn on_any_node(rows: &[UserRow], settings: &Settings) -> UserNames {
    let mut users = UserNames::new();
    for row in rows {
        let is_in_cluster =
            row.node.is_none_or(|id| settings.nodes.iter().any(|node| node.id == id));
        let is_deleted = row.sealed.is_empty();
        if is_in_cluster && !is_deleted {
            users.insert(row.id, row.name.clone());
        }
    }
    users
}

/// The tombstone row for a deleted user.
pub fn deleted(user: &UserRow) -> UserRow {
    UserRow {
        salt: Vec::new(),
        sealed: Vec::new(),
        quorum_key: None,
        second_factor: false,
        ..user.clone()
    }
}

/// Decrypts a user's key slot. Returns the cluster key, or `None` if the password is wrong or the
/// row was altered so that the slot no longer decrypts.
pub fn open_slot(user: &UserRow, password: &str) -> Outcome<Option<Box<SealingKey>>> {
    // A corrupted hashing cost could exhaust memory, or take forever.
    if user.memory > MAXIMUM_COST.memory || user.passes > MAXIMUM_COST.passes {
        return Err(ReturnCode::RECORD_DAMAGED.into());
    }

    let cost = Cost { memory: user.memory, passes: user.passes };
    let key = password::derive_key(password, &user.salt, cost).map_err(unhashable)?;
    let context = slot_context(user.id, &user.name, user.user_type);
    let Ok(plaintext) = seal::unseal(&key, &user.sealed, &context) else { return Ok(None) };
    if plaintext.len() != KEY_LENGTH {
        return Err(ReturnCode::RECORD_DAMAGED.into());
    }

    // Write the cluster key directly into its box. Building it on the stack and then moving it
    // would leave the secret behind in stack memory.
    let mut cluster_key: Box<SealingKey> = Box::default();
    cluster_key.copy_from_slice(&plaintext);
    Ok(Some(cluster_key))
}

/// The error for a password that can't be hashed.
pub fn unhashable(error: argon2::Error) -> Refusal {
    let code = match error {
        argon2::Error::OutOfMemory => ReturnCode::STORAGE_FAILURE,
        _ => ReturnCode::RECORD_DAMAGED,
    };
    Refusal::explained(code, format!("the password cannot be hashed: {error}"))
}

/// The encryption context that binds a key slot to its user. Decryption fails if the slot is moved
/// to another user, or if the user's type is changed.
fn slot_context(id: UserId, name: &str, user_type: u8) -> Vec<u8> {
    [&b"kmu user 1"[..], &id.to_be_bytes(), &[user_type], name.as_bytes()].concat()
}

/// Encrypts a user's quorum public key for storage in their row.
pub fn seal_quorum_key(
    key: &QuorumKey,
    user: UserId,
    name: &str,
    cluster_key: &SealingKey,
    random: &mut Random,
) -> Result<Vec<u8>, Unsealable> {
    seal::seal(cluster_key, key.der(), &quorum_key_context(user, name), random)
}

/// Decrypts the quorum public key in a user's row.
pub fn quorum_key(user: &UserRow, cluster_key: &SealingKey) -> Outcome<QuorumKey> {
    let sealed = user.quorum_key.as_ref().ok_or(ReturnCode::NO_QUORUM_KEY)?;
    let opened = seal::unseal(cluster_key, sealed, &quorum_key_context(user.id, &user.name))?;
    Ok(QuorumKey::from_checked(opened.to_vec()))
}

/// Checks that no other user has this public key. Otherwise, one person could approve as two users.
pub fn check_key_is_unique(
    view: &View<'_>,
    key: &QuorumKey,
    user: UserId,
    cluster_key: &SealingKey,
) -> Outcome<()> {
    for row in view.user_rows()? {
        let is_deleted = row.sealed.is_empty();
        if row.id == user || is_deleted || row.quorum_key.is_none() {
            continue;
        }

        if quorum_key(&row, cluster_key)?.der() == key.der() {
            let reason = format!("{} has registered this key: each user needs another", row.name);
            return Err(Refusal::explained(ReturnCode::INVALID_PARAMETERS, reason));
        }
    }
    Ok(())
}

/// Registers a user's quorum public key, replacing an earlier one, and recomputes the MAC of the
/// user list.
pub fn register_key(
    change: &Change<'_>,
    key: &QuorumKey,
    user: UserId,
    name: &str,
    cluster_key: &SealingKey,
    random: &mut Random,
) -> Outcome<()> {
    check_key_is_unique(&change.read(), key, user, cluster_key)?;
    change.set_quorum_key(user, &seal_quorum_key(key, user, name, cluster_key, random)?)?;
    Ok(update_mac(change, cluster_key)?)
}

/// Returns the associated data for encrypting a user's quorum key. It includes the user's ID and
/// name, so a key that is copied to another user fails to decrypt.
fn quorum_key_context(user: UserId, name: &str) -> Vec<u8> {
    [&b"kmu quorum key 1"[..], &user.to_be_bytes(), name.as_bytes()].concat()
}

/// The name of the record that stores the MAC of the user list.
const USERS_MAC: &str = "users";

/// The name of the record that stores the digest of the user list.
const USERS_DIGEST: &str = "users digest";

/// Reads all user rows, along with the list's digest and MAC.
pub fn list(view: &View<'_>) -> Result<UserList, store::Error> {
    view.users_with([USERS_DIGEST, USERS_MAC])
}

/// Recomputes the digest and the MAC of the user list after a change.
pub fn update_mac(change: &Change<'_>, cluster_key: &SealingKey) -> Result<(), store::Error> {
    let content = users_content(&change.read().user_rows()?);
    change.set_blob(USERS_DIGEST, &Sha256::digest(&content))?;
    change.set_blob(USERS_MAC, &MacKey::new(cluster_key).compute(&content))
}

/// Returns the users on `node`, after checking the user list against its SHA-256 digest. This
/// detects accidental corruption, which would otherwise look like a wrong password.
///
/// It doesn't detect tampering, because anyone can recompute the digest. [`check`] does, but it
/// needs the cluster key, which isn't available before login.
pub fn intact_rows(list: &UserList, node: NodeId) -> Outcome<Vec<UserRow>> {
    if list.rows.is_empty() {
        return Err(ReturnCode::RECORD_DAMAGED.into());
    }

    // A missing digest is accepted. This check is for accidental corruption, which wouldn't delete
    // the digest.
    let [stored_digest, _mac] = &list.records;
    if let Some(stored_digest) = stored_digest {
        let actual_digest = Sha256::digest(users_content(&list.rows));
        if stored_digest.as_slice() != actual_digest.as_slice() {
            return Err(ReturnCode::RECORD_DAMAGED.into());
        }
    }

    Ok(store::known_to(&list.rows, Some(node)))
}

/// Verifies the user list's MAC, which detects changes made outside kmu: a user added, removed or
/// renamed, or given another type, key slot or public key.
pub fn check(list: &UserList, cluster_key: &SealingKey) -> Outcome<()> {
    let [_digest, tag] = &list.records;
    MacKey::new(cluster_key).verify(&users_content(&list.rows), tag.as_deref())
}

/// Verifies the MAC of the user list. Call this before changing the list, because computing a new
/// MAC would hide any earlier tampering.
pub fn check_before_update(change: &Change<'_>, cluster_key: &SealingKey) -> Outcome<()> {
    check(&list(&change.read())?, cluster_key)
}

/// Serializes the user fields that the MAC covers. Failed login counts are excluded, because they
/// are updated while the cluster key isn't available.
fn users_content(users: &[UserRow]) -> Vec<u8> {
    let mut content = b"kmu users 1".to_vec();
    for user in users {
        serialize_user(user, &mut content);
    }
    content
}

fn serialize_user(user: &UserRow, content: &mut Vec<u8>) {
    let cost = [user.memory.to_be_bytes(), user.passes.to_be_bytes()].concat();
    let slot = slot_context(user.id, &user.name, user.user_type);
    let quorum_key = user.quorum_key.clone().unwrap_or_default();
    for part in [&slot, &cost, &user.salt, &user.sealed, &quorum_key] {
        content.extend_from_slice(&(part.len() as u64).to_be_bytes());
        content.extend_from_slice(part);
    }

    // Add `n` (node) and `s` (second factor) only if those fields are set, so that a row
    // without them serializes as in database format 1. This is unambiguous, because the next
    // row starts with a zero byte, the top byte of a length.
    if let Some(node) = user.node {
        content.extend_from_slice(&[b'n', node]);
    }
    if user.second_factor {
        content.push(b's');
    }
}

/// Whether a row belongs to the user with this name and type.
pub fn is_named(row: &UserRow, login_type: LoginType, name: &str) -> bool {
    row.name.eq_ignore_ascii_case(name)
        && user_type(row).is_some_and(|user_type| login_type.admits(user_type))
}

/// The user type in a row, or `None` if its number is unknown.
pub fn user_type(row: &UserRow) -> Option<UserType> {
    UserType::from_number(row.user_type)
}
