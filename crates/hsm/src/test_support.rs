//! Cluster and session fixtures for this crate's tests.

use std::sync::Arc;
use std::time::Duration;

use crate::cluster::Cluster;
use crate::cluster::fault::Operation;
use crate::cluster::settings::Settings;
use crate::session::Session;
use crate::store::Store;
use crate::types::{ClientSdk, Clock, LoginType};

/// The default cluster, in memory.
pub fn cluster() -> Arc<Cluster> {
    cluster_with(Settings::default())
}

pub fn cluster_with(settings: Settings) -> Arc<Cluster> {
    Cluster::open(settings, Store::in_memory().unwrap(), Clock::new_virtual(), None).unwrap()
}

/// The default cluster on disk. Dropping the returned `TempDir` deletes it.
pub fn on_disk(seed: Option<u64>) -> (tempfile::TempDir, Arc<Cluster>) {
    let directory = tempfile::tempdir().unwrap();
    let store = Store::open(&directory.path().join("s"), Duration::from_secs(10)).unwrap();
    (directory, Cluster::open(Settings::default(), store, Clock::new_virtual(), seed).unwrap())
}

/// Opens a session and logs `name` in with the default password. Only `admin` is an officer.
pub fn logged_in(cluster: &Arc<Cluster>, name: &str) -> Session {
    let (login_type, password) = match name {
        "admin" => (LoginType::CryptoOfficer, "admin_pwd"),
        _ => (LoginType::CryptoUser, "example_pwd"),
    };
    let mut session = cluster.session().unwrap();
    session.begin(Operation::Login).log_in(login_type, name, password).into_result().unwrap();
    session
}

/// A Client SDK 5 session, logged in as alice.
pub fn with_client_5(cluster: &Arc<Cluster>) -> Session {
    let mut session = logged_in(cluster, "alice");
    session.set_client(ClientSdk::Five);
    session
}

/// Copies a cluster into an empty store.
pub fn copy_of(original: &Arc<Cluster>, mut store: Store) -> Arc<Cluster> {
    original.connect().unwrap().copy_to(&mut store).unwrap();
    Cluster::open(Settings::default(), store, Clock::new_virtual(), None).unwrap()
}

/// Decodes hexadecimal text, ignoring whitespace.
pub fn hex(text: &str) -> Vec<u8> {
    let digits: Vec<char> = text.chars().filter(|character| !character.is_whitespace()).collect();
    digits
        .chunks(2)
        .map(|pair| u8::from_str_radix(&pair.iter().collect::<String>(), 16).unwrap())
        .collect()
}
