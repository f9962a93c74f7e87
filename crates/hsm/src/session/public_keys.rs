//! Lets sessions read public token keys without logging in.
//!
//! Decrypting a key's record takes a password, so each public key not marked private also has an
//! unencrypted copy. Only guest sessions (those without a login) rely on the copies; after a login,
//! only the encrypted record is used.
//!
//! Each copy starts with a digest of its contents and the encrypted record, so it is valid only for
//! that exact record. Versions of kmu that don't know about copies can therefore share the
//! database: when they change or delete a key, its copy becomes invalid. The digest also detects
//! damage, but not forgery, because a guest has no secret to check it with.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use crate::cluster::nodes::KeyPlacement;
use crate::crypto::seal::SealingKey;
use crate::session::keys::Persistence;
use crate::session::logged_in::LoggedIn;
use crate::session::{Admitted, Session, keys};
use crate::store::{self, Change, KeyRow, KeySearch, Store, View};
use crate::types::{Answer, Attribute, Class, Handle, Key, OpenKey, Outcome, record};

/// The length of the SHA-256 digest that precedes each unencrypted public key in the database.
const DIGEST_LENGTH: usize = 32;

impl Session {
    /// Brings the unencrypted copies of public keys up to date with the encrypted originals. These
    /// copies are what a session sees before login.
    ///
    /// This repairs altered copies, and picks up keys that an older kmu created or changed. Does
    /// nothing if the database is read-only.
    ///
    /// Fails with 0xa0 (not logged in) if there is no login.
    pub fn refresh_public_keys(&mut self) -> Answer<()> {
        Answer::of(|| {
            let LoggedIn { login, stores, .. } = self.logged_in()?;
            refresh(stores.state_mut(), &login.cluster_key)
        })
    }

    /// Makes the existing public keys readable without a login, by storing unencrypted copies of
    /// them in one transaction. Does nothing if this database has already been migrated.
    pub(super) fn migrate_public_keys(&mut self) {
        if let Ok(false) = self.state().read().has_migrated_public_keys() {
            // Ignore errors. The login works without the copies, and the next login tries again.
            let _ = self.refresh_public_keys();
        }
    }
}

impl Admitted<'_> {
    /// Looks up a public token key for a session without a login. `None` for any other session, or
    /// if the key isn't visible.
    pub(crate) fn public_key_of_guest(&self, handle: Handle) -> Outcome<Option<OpenKey>> {
        let Some(state) = &self.session.public_keys else { return Ok(None) };
        let Some((row, copy)) = state.read().key_with_copy(handle.0)? else { return Ok(None) };
        Ok(self.open_copy(&row, &copy))
    }

    /// Searches the token keys that are readable without a login: public keys with `CKA_PRIVATE`
    /// false. Finds nothing unless the session comes from `guest_session`.
    ///
    /// `check_value` is compared here rather than in SQL. The database stores a MAC of each check
    /// value, and the MAC's key isn't available without a login.
    pub(crate) fn public_keys_of_guest(
        &self,
        search: &KeySearch,
        check_value: Option<&[u8]>,
    ) -> Outcome<Vec<u64>> {
        let Some(state) = &self.session.public_keys else { return Ok(Vec::new()) };
        let mut search = search.clone();
        search.filter.check_value = None;

        let mut handles = Vec::new();
        for (row, copy) in state.read().keys_with_copies(&search)? {
            let Some(OpenKey { key, .. }) = self.open_copy(&row, &copy) else { continue };
            if check_value.is_none_or(|wanted| wanted == key.check_value) {
                handles.push(key.handle.0);
            }
        }
        Ok(handles)
    }

    /// Decodes `copy`, the unencrypted form of the public key in `row`. Returns `None` if `copy` is
    /// damaged or out of date, or if no responding node holds the key.
    fn open_copy(&self, row: &KeyRow, copy: &[u8]) -> Option<OpenKey> {
        let (stored_digest, encoded_key) = copy.split_at_checked(DIGEST_LENGTH)?;
        if stored_digest != digest(row, encoded_key) {
            return None;
        }

        let open = record::decode(encoded_key)?;
        // The check value's MAC can't be recomputed without a login, so take it from the row.
        let matches_row = keys::index(&open.key, row.index.check_value.clone()) == row.index;
        if !is_public(&open.key) || !matches_row {
            return None;
        }

        if self.nodes.hold(KeyPlacement::from(&open.key)) { Some(open) } else { None }
    }
}

/// Encodes the key in `row` without encryption, for sessions that have no login. Returns `None`
/// unless it is a public token key with `CKA_PRIVATE` false.
pub(crate) fn copy(key: &Key, material: &[u8], row: &KeyRow) -> Option<Vec<u8>> {
    if !is_public(key) {
        return None;
    }
    let record = record::encode(key, material);
    Some([&digest(row, &record)[..], &record].concat())
}

/// Updates the unencrypted copy of `key` after the key has changed. Deletes the copy instead if the
/// key must not be readable without a login.
pub(crate) fn update(
    change: &Change<'_>,
    key: &Key,
    material: &[u8],
    row: &KeyRow,
) -> Result<(), store::Error> {
    match copy(key, material, row) {
        Some(bytes) => change.set_copy(key.handle.0, &bytes),
        None => change.delete_copy(key.handle.0),
    }
}

fn is_public(key: &Key) -> bool {
    key.class == Class::Public && key.token && !key.booleans.has(Attribute::Private)
}

fn digest(row: &KeyRow, record: &[u8]) -> [u8; DIGEST_LENGTH] {
    Sha256::new().chain_update(Sha256::digest(&row.sealed)).chain_update(record).finalize().into()
}

/// Rewrites the public key copies that are missing or out of date, and deletes leftover ones.
fn refresh(state: &mut Store, cluster_key: &SealingKey) -> Outcome<()> {
    if !state.is_writable() {
        return Ok(());
    }

    // Avoid taking the lock if there is nothing to do.
    let view = state.read();
    if view.has_migrated_public_keys()? && find_corrections(&view, cluster_key)?.is_empty() {
        return Ok(());
    }

    state.transact(|change| {
        for correction in find_corrections(&change.read(), cluster_key)? {
            match correction {
                Correction::Write { handle, copy } => change.set_copy(handle, &copy)?,
                Correction::Delete { handle } => change.delete_copy(handle)?,
            }
        }

        change.mark_public_keys_migrated()?;
        Ok(change.commit()?)
    })
}

/// A change to the unencrypted copy of a public key.
enum Correction {
    Write { handle: u64, copy: Vec<u8> },
    Delete { handle: u64 },
}

/// Finds the unencrypted public key copies that are missing, out of date or left over.
fn find_corrections(view: &View<'_>, cluster_key: &SealingKey) -> Outcome<Vec<Correction>> {
    let mut stored_copies: BTreeMap<_, _> = view.copies()?.into_iter().collect();
    let mut corrections = Vec::new();
    for row in view.readable_keys(Class::Public.number())? {
        // A damaged key shouldn't have an unencrypted copy, so treat a decryption error as `None`.
        let open = keys::open_row(&row, Persistence::Token, cluster_key).ok();
        let expected_copy = open.and_then(|open| copy(&open.key, &open.material, &row));
        let handle = row.index.handle;
        let stored_copy = stored_copies.remove(&handle);
        if stored_copy != expected_copy {
            corrections.push(match expected_copy {
                Some(copy) => Correction::Write { handle, copy },
                None => Correction::Delete { handle },
            });
        }
    }

    // The remaining copies belong to no key.
    corrections.extend(stored_copies.into_keys().map(|handle| Correction::Delete { handle }));
    Ok(corrections)
}
