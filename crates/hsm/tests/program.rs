//! Uses the public API to create a cluster, sign, and reopen the stored keys.
#![allow(clippy::unwrap_used)]

use std::time::Duration;

use kmu_hsm::crypto::asymmetric::PrivateKey;
use kmu_hsm::crypto::signature::{self, Mechanism, Verdict};
use kmu_hsm::crypto::{curve, pem, random};
use kmu_hsm::fault::Operation;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::{Location, Store};
use kmu_hsm::{
    Clock, Cluster, FindKey, GenerateEccKeyPair, GenerateSymmetricKey, KeyOptions, Label,
    LoginType, ReturnCode, UserType,
};

#[test]
fn public_api_generates_finds_uses_and_deletes_keys() {
    let state = Store::in_memory().unwrap();
    let cluster = Cluster::open(Settings::default(), state, Clock::new_virtual(), None).unwrap();
    let mut session = cluster.session().unwrap();
    let mut log_in = |password| {
        let request = &mut session.begin(Operation::Login);
        request.log_in(LoginType::CryptoUser, "example_user", password).status.code
    };
    assert_eq!(log_in("wrong_pwd"), ReturnCode::LOGIN_FAILURE);
    assert_eq!(log_in("example_pwd"), ReturnCode::SUCCESS);
    assert_eq!(session.user(), Some((UserType::CryptoUser, "example_user")));

    let options = KeyOptions { label: Label::new("a pair").unwrap(), ..KeyOptions::default() };
    let request = GenerateEccKeyPair { curve: curve::by_id(2).unwrap(), options };
    let made = session.begin(Operation::Create).generate_ecc_key_pair(&request);
    assert_eq!(made.status.successes(), cluster.nodes().len());
    let pair = made.value.unwrap();

    let ecdsa_sha256 = Mechanism::from_number(17);
    let mut request = session.begin(Operation::Use);
    let signature = request.sign(pair.private, ecdsa_sha256, b"a message").value.unwrap();
    let verify = |message| request.verify(pair.public, ecdsa_sha256, message, &signature).value;
    assert_eq!(verify(b"a message"), Some(Verdict::Valid));
    assert_eq!(verify(b"another"), Some(Verdict::Mismatch));
    let public = request.export_public_key(pair.public).value.unwrap();
    let verdict = signature::verify(&public, ecdsa_sha256.unwrap(), b"a message", &signature);
    assert_eq!(verdict, Ok(Verdict::Valid));

    let filter = FindKey { label: Some(String::from("a pair")), ..FindKey::default() };
    let found = session.begin(Operation::Find).find_key(&filter).value;
    assert_eq!(found, Some(vec![pair.public, pair.private]));
    let labels = session.begin(Operation::Find).find_labels().value.unwrap();
    assert_eq!(labels, ["a pair", "a pair"]);
    let deleted = session.begin(Operation::Delete).delete_key(pair.private);
    assert_eq!(deleted.status.code, ReturnCode::SUCCESS);
    let found = session.begin(Operation::Find).find_key(&filter).value;
    assert_eq!(found, Some(vec![pair.public]));
}

#[test]
fn keys_persist_when_a_state_directory_is_reopened() {
    let scratch = tempfile::tempdir().unwrap();
    let location = Location::parse(scratch.path().join("state").as_os_str()).unwrap();
    let limit = Duration::from_secs(10);
    assert_eq!(location.exists(limit).ok(), Some(false));
    let open = || {
        let state = location.open(limit).unwrap();
        let cluster = Cluster::open(Settings::default(), state, Clock::System, None).unwrap();
        let mut session = cluster.session().unwrap();
        let mut request = session.begin(Operation::Login);
        let answer = request.log_in(LoginType::CryptoUser, "alice", "example_pwd");
        assert_eq!(answer.status.code, ReturnCode::SUCCESS);
        session
    };
    let request = GenerateSymmetricKey { key_type: 31, length: 32, options: KeyOptions::default() };
    let made = open().begin(Operation::Create).generate_symmetric_key(&request).value.unwrap();
    let found = open().begin(Operation::Find).find_key(&FindKey::default()).value;
    assert_eq!(found, Some(vec![made]));
    assert_eq!(location.examine(limit).unwrap().keys, 1);
    location.delete(limit).unwrap();
    assert_eq!(location.exists(limit).ok(), Some(false));
}

#[test]
fn private_key_round_trips_through_pem_without_a_cluster() {
    let mut random = random::from_system().unwrap();
    let key = PrivateKey::generate_ec(curve::by_id(2).unwrap(), &mut random).unwrap();
    let text = pem::write_private_key(&key.der).unwrap();
    let read = pem::read_private_key(text.as_bytes()).unwrap();
    assert_eq!((read.public, read.der), (key.public, key.der));
}
