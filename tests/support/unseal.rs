//! Decrypts a state directory from a password alone, independently of the cluster's login code.

use std::path::Path;
use std::time::Duration;

use kmu_hsm::crypto::password::{self, Cost};
use kmu_hsm::crypto::seal::{self, SealingKey};
use kmu_hsm::key::Key;
use kmu_hsm::record;
use kmu_hsm::store::{KeyFilter, Store, UserRow};
use zeroize::Zeroizing;

/// The decrypted secrets of a state directory, recovered with one user's password.
pub struct Unsealed {
    pub cluster_key: SealingKey,
    /// The key derived from the user's password. It encrypts that user's copy of the cluster key.
    pub slot_key: SealingKey,
    /// Every key in the cluster, with its decrypted key material.
    pub keys: Vec<(Key, Zeroizing<Vec<u8>>)>,
}

/// Decrypts the state directory with the password of the user `name`.
pub fn open(directory: &Path, name: &str, password: &str) -> Unsealed {
    let store = Store::open(directory, Duration::from_secs(10)).unwrap();
    let users = store.read().users().unwrap();
    let user = users.iter().find(|user| user.name == name).unwrap();
    let (slot_key, cluster_key) = open_slot(user, password);
    let handles = store.read().find_keys(&KeyFilter::default()).unwrap();
    let keys = handles.into_iter().map(|handle| {
        let row = store.read().key(handle).unwrap().unwrap();
        let record = seal::unseal(&cluster_key, &row.sealed, b"kmu key 1").unwrap();
        let open = record::decode(&record).unwrap();
        (open.key, open.material)
    });
    let keys = keys.collect();
    Unsealed { cluster_key, slot_key, keys }
}

fn open_slot(user: &UserRow, password: &str) -> (SealingKey, SealingKey) {
    let cost = Cost { memory: user.memory, passes: user.passes };
    let slot_key = password::derive_key(password, &user.salt, cost).unwrap();
    let number = user.id.to_be_bytes();
    let context = [&b"kmu user 1"[..], &number, &[user.user_type], user.name.as_bytes()].concat();
    let cluster_key = seal::unseal(&slot_key, &user.sealed, &context).unwrap();
    (*slot_key, Zeroizing::new(cluster_key.as_slice().try_into().unwrap()))
}
