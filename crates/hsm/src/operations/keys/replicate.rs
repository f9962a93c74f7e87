//! Replicating keys to a clone of this cluster.

use std::cell::Cell;

use crate::crypto::seal::SealingKey;
use crate::operations::users::replicate::has_name;
use crate::session::{Admitted, keys};
use crate::store::{KeyFilter, Query, UserRow};
use crate::types::event::Action;
use crate::types::{
    Answer, Attribute, Handle, Key, NodeStatus, OpenKey, Outcome, Reason, Refusal, ReturnCode,
    UserId,
};

/// The errors that `find_replica` ignores when it reads a candidate key: the key is missing, owned
/// by another user, or damaged.
const UNREADABLE_KEY_CODES: [ReturnCode; 3] =
    [ReturnCode::INVALID_HANDLE, ReturnCode::ACCESS_DENIED, ReturnCode::RECORD_DAMAGED];

impl Admitted<'_> {
    /// Copies a token key to another cluster with its attributes, owner and sharing, and returns
    /// the copy's handle. The copy isn't trusted until an officer sets TRUSTED on it. Only the
    /// key's owner and officers may do this. Does nothing if the destination already has the key.
    ///
    /// Fails with 0xce (unknown user) if the destination lacks the owner or a user that the key is
    /// shared with. Fails with 0xa8 (invalid handle) if the caller can't see the key, or 0xc6
    /// (access denied) if the caller can see it but doesn't own it. Fails with 0x82 (invalid
    /// state) if the clusters aren't clones, a source HSM lacks the key, or the destination has the
    /// key with different attributes.
    pub fn replicate_key(&mut self, key: Handle, destination: &mut Admitted<'_>) -> Answer<Handle> {
        destination.prepare_creation_event(Action::Insert);
        self.prepare_audit_event(Action::Extract, key);
        let original = self.key_for_copy(key, destination);
        self.end_event_locally(&original);
        let copied = original.and_then(|key| destination.create_once(&key));
        destination.answer_created(copied, 0)
    }

    /// Reads the key to replicate, with its user IDs mapped to those in the destination cluster.
    fn key_for_copy(&self, handle: Handle, destination: &Admitted<'_>) -> Outcome<OpenKey> {
        self.check_same_cluster_key(destination)?;
        let mut replica = self.open_as_owner_or_officer(handle)?;
        if !replica.key.token {
            return Err(Refusal::arguments("a session key can't be replicated"));
        }

        // Every node of the source cluster must hold the key.
        let nodes = self.nodes.held_on(&replica.key, ReturnCode::INVALID_HANDLE);
        if !nodes.iter().all(|node| node.code.is_success()) {
            return Err(Reason::NotEverywhere.into());
        }

        self.drop_deleted_users(&mut replica.key)?;
        let source_users = self.session.state().read().users()?;
        let destination_users = destination.session.state().read().users()?;
        map_users(&mut replica.key, &source_users, &destination_users)?;

        if !destination.is_officer()? && destination.require_crypto_user()?.id != replica.key.owner
        {
            return Err(ReturnCode::ACCESS_DENIED.into());
        }
        Ok(replica)
    }

    /// Copies `original`, a key from another cluster, into this cluster. If it has been copied
    /// before, returns the existing copy instead, or fails if that copy's attributes differ.
    fn create_once(&mut self, original: &OpenKey) -> Outcome<(Handle, Vec<NodeStatus>)> {
        let filter = replica_filter(&original.key, &self.login()?.cluster_key);

        loop {
            // Discard cached query results, which may be stale.
            self.session.state().forget();
            let candidates = self.session.state().read().find_keys(&filter)?;
            if let Some(copy) = self.find_replica(original, &candidates)? {
                return Ok((copy.handle, self.nodes.stored_on(&copy)));
            }

            // If the search results change before the database is locked, another process may have
            // just replicated `original`. In that case, abandon the attempt and search again.
            let is_outdated = Cell::new(false);
            self.session.state().prefetch(&[Query::FindKeys(&filter)]);
            let outcome = self.create_key_if(original.duplicate(), &|view| {
                let has_changed = view.find_keys(&filter)? != candidates;
                is_outdated.set(has_changed);
                // The error only aborts the transaction, and never reaches the caller.
                if has_changed { Err(ReturnCode::IN_PROGRESS.into()) } else { Ok(()) }
            });
            if !is_outdated.get() {
                return outcome;
            }
        }
    }

    /// Looks for an existing copy of `original`: a key with the same class and material. Tries the
    /// original's own handle first, then the handles in `candidates`. Fails if the copy's
    /// attributes differ.
    fn find_replica(&self, original: &OpenKey, candidates: &[u64]) -> Outcome<Option<Key>> {
        let other_handles = candidates.iter().copied().map(Handle);
        for handle in std::iter::once(original.key.handle).chain(other_handles) {
            let mut candidate = match self.open_as_owner_or_officer(handle) {
                Err(refusal) if UNREADABLE_KEY_CODES.contains(&refusal.code) => continue,
                candidate => candidate?,
            };
            if candidate.key.class != original.key.class || candidate.material != original.material
            {
                continue;
            }

            self.drop_deleted_users(&mut candidate.key)?;
            if comparable(&candidate.key) != comparable(&original.key) {
                return Err(Reason::OtherVersion.into());
            }
            return Ok(Some(candidate.key));
        }
        Ok(None)
    }

    /// Removes the users who no longer exist on any node from the key's sharing list.
    fn drop_deleted_users(&self, key: &mut Key) -> Outcome<()> {
        let remaining = self.remaining_users()?;
        key.shared_with.retain(|id| remaining.contains_key(id));
        Ok(())
    }
}

/// Replaces the IDs of the key's owner and other users with their IDs in the destination.
fn map_users(key: &mut Key, source: &[UserRow], destination: &[UserRow]) -> Outcome<()> {
    key.owner = map_user(key.owner, source, destination)?;
    for user in &mut key.shared_with {
        *user = map_user(*user, source, destination)?;
    }
    key.shared_with.sort_unstable();
    Ok(())
}

/// Maps the ID of a source user to that of the destination's user with the same name and type.
fn map_user(id: UserId, source: &[UserRow], destination: &[UserRow]) -> Outcome<UserId> {
    let Some(user) = source.iter().find(|row| row.id == id) else {
        let reason = "one of the key's users was deleted on only some HSMs: delete the user on the \
                      others, or unshare the key";
        return Err(Refusal::explained(ReturnCode::UNKNOWN_USER, reason.into()));
    };
    for row in destination {
        if has_name(row, &user.name) && row.user_type == user.user_type {
            return Ok(row.id);
        }
    }

    let reason = format!("the destination has no user {}: replicate the user", user.name);
    Err(Refusal::explained(ReturnCode::UNKNOWN_USER, reason))
}

/// A filter for the keys that may be replicas of `key`.
fn replica_filter(key: &Key, cluster_key: &SealingKey) -> KeyFilter {
    KeyFilter {
        class: Some(key.class.number().into()),
        label: Some(key.label.as_str().to_owned()),
        id: Some(key.id.as_bytes().to_vec()),
        modulus: if key.modulus.is_empty() { None } else { Some(key.modulus.clone()) },
        check_value: Some(keys::check_value_mac(&key.check_value, cluster_key)),
        ..KeyFilter::default()
    }
}

/// Clears what may differ between a key and its copy: the handle, creation time and TRUSTED.
fn comparable(key: &Key) -> Key {
    let booleans = key.booleans.with(Attribute::Trusted, false);
    let mut key = Key { handle: Handle(0), created: 0, booleans, ..key.clone() };
    // The management quorum size is either stored as an attribute or implied by `m_value`, so
    // convert it to the stored form.
    key.separate_management();
    key
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use crate::cluster::fault::Operation;
    use crate::operations::search::find_key::FindKey;
    use crate::store::Store;
    use crate::store::races::{self, Hook};
    use crate::test_support::{cluster, copy_of, logged_in};
    use crate::types::{Class, KeyTemplate, KeyType, ReturnCode};

    #[test]
    fn concurrent_replication_of_a_key_creates_one_copy() {
        let directory = tempfile::tempdir().unwrap();
        let store = Store::open(&directory.path().join("s"), Duration::from_secs(10)).unwrap();
        let original = cluster();
        let copy = copy_of(&original, store);
        let [mut here, mut other_here, mut there, mut other_there] =
            [&original, &original, &copy, &copy].map(|cluster| logged_in(cluster, "alice"));
        let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        let mut source = here.begin(Operation::Create);
        let key = source.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
        races::interrupt(Hook::Begin, move || {
            let mut destination = other_there.begin(Operation::Create);
            let mut source = other_here.begin(Operation::Create);
            source.replicate_key(key, &mut destination).into_result().unwrap();
        });
        let mut destination = there.begin(Operation::Create);
        let copied = source.replicate_key(key, &mut destination).into_result().unwrap();
        let found = destination.find_key(&FindKey::default()).into_result().unwrap();
        assert_eq!(found, [copied]);
    }

    #[test]
    fn replication_fails_if_an_existing_replica_cannot_be_read() {
        let original = cluster();
        let mut here = logged_in(&original, "alice");
        let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        let mut source = here.begin(Operation::Create);
        let key = source.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
        let mut there = logged_in(&copy_of(&original, Store::in_memory().unwrap()), "alice");
        // The injected failure must hit the destination's search for an existing copy. Read the key
        // first, so that the source session has it cached and doesn't query for it.
        source.describe_key(key).into_result().unwrap();
        races::fail_query("FROM keys WHERE handle", 0);
        let copied = source.replicate_key(key, &mut there.begin(Operation::Create));
        assert_eq!(copied.status.code, ReturnCode::STORAGE_FAILURE);
    }
}
