//! Tests of user management, including concurrent changes by several officers.

use super::*;
use crate::cluster::Cluster;
use crate::cluster::fault::Operation;
use crate::cluster::settings::{Settings, Vendor};
use crate::crypto::asymmetric::PublicKey;
use crate::crypto::{random, rsa};
use crate::store::Store;
use crate::store::races::{self, Hook};
use crate::test_support::{cluster_with, on_disk};
use crate::types::{Class, Clock, KeyTemplate, KeyType, Service};
use std::sync::Arc;

/// Returns a three-node cluster and one session per node, each logged in as `admin`.
fn cluster_with_officer_sessions() -> (Arc<Cluster>, Vec<Session>) {
    let store = Store::in_memory().unwrap();
    let cluster = Cluster::open(Settings::default(), store, Clock::new_virtual(), Some(1));
    let cluster = cluster.unwrap();
    let sessions = (0..3).map(|node| {
        let mut session = cluster.session_on(node).unwrap();
        let answer =
            session.begin(Operation::Login).log_in(LoginType::CryptoOfficer, "admin", "admin_pwd");
        assert!(answer.status.code.is_success());
        session
    });
    let sessions = sessions.collect();
    (cluster, sessions)
}

fn credentials(session: &mut Session, password: &str) -> Credentials {
    session.new_credentials(password, None).value.unwrap()
}

fn log_in(cluster: &Arc<Cluster>, node: NodeId, name: &str, password: &str) -> ReturnCode {
    let mut session = cluster.session_on(node).unwrap();
    let request = &mut session.begin(Operation::Login);
    request.log_in(LoginType::CryptoUser, name, password).status.code
}

fn create(session: &mut Session, name: &str, credentials: &Credentials) -> ReturnCode {
    let mut request = session.begin(Operation::Create);
    request.create_user(UserType::CryptoUser, name, credentials).status.code
}

fn rows(session: &Session) -> Vec<(UserId, Option<NodeId>)> {
    let rows = session.state().read().user_rows().unwrap();
    rows.into_iter().filter(|row| row.id > 6).map(|row| (row.id, row.node)).collect()
}

/// Also checks that a node that missed the creation of a user lacks that user until it is copied
/// there.
#[test]
fn node_that_missed_a_password_change_still_accepts_the_old_password() {
    let (cluster, mut officer) = cluster_with_officer_sessions();
    let first = credentials(&mut officer[0], "first_pwd");
    for node in [0, 2] {
        assert_eq!(create(&mut officer[node], "Carol", &first), ReturnCode::SUCCESS);
    }
    assert_eq!(rows(&officer[0]), [(7, None), (7, Some(1))]);
    assert_eq!(log_in(&cluster, 0, "carol", "first_pwd"), ReturnCode::SUCCESS);
    assert_eq!(log_in(&cluster, 1, "carol", "first_pwd"), ReturnCode::UNKNOWN_USER_NAME);

    // A separate row records that node 1 lacks the user. Copying the user there removes that row.
    let copied = officer[0].begin(Operation::Create).copy_user(7, 1).status.code;
    assert_eq!((copied, rows(&officer[0])), (ReturnCode::SUCCESS, vec![(7, None)]));
    let again = officer[0].begin(Operation::Create).copy_user(7, 1).status.code;
    assert_eq!(again, ReturnCode::USER_EXISTS);

    let second = credentials(&mut officer[0], "second_pwd");
    for node in [1, 2] {
        let mut request = officer[node].begin(Operation::Set);
        let changed = request.change_password(LoginType::CryptoUser, "CAROL", &second);
        assert_eq!(changed.status.code, ReturnCode::SUCCESS);
    }
    assert_eq!(log_in(&cluster, 0, "Carol", "first_pwd"), ReturnCode::SUCCESS);
    assert_eq!(log_in(&cluster, 1, "Carol", "second_pwd"), ReturnCode::SUCCESS);
    assert_eq!(log_in(&cluster, 1, "Carol", "first_pwd"), ReturnCode::LOGIN_FAILURE);
}

#[test]
fn password_change_promotes_preco_to_co_in_all_sessions() {
    let users = Vendor::default().first_users();
    let cluster = cluster_with(Settings { users, ..Settings::default() });
    let first = || {
        let mut session = cluster.session().unwrap();
        let mut request = session.begin(Operation::Login);
        let answer = request.log_in(LoginType::PrecryptoOfficer, "admin", "password");
        answer.into_result().unwrap();
        session
    };
    let (mut session, mut other) = (first(), first());
    let mut companion = session.companion(1).unwrap();
    let new = credentials(&mut session, "officer_pwd");
    assert_eq!(create(&mut session, "carol", &new), ReturnCode::INVALID_USER_TYPE);
    let mut request = session.begin(Operation::Set);
    request.change_password(LoginType::PrecryptoOfficer, "admin", &new).into_result().unwrap();
    assert_eq!(session.user(), Some((UserType::CryptoOfficer, "admin")));
    for (session, name) in [(&mut session, "carol"), (&mut other, "dave"), (&mut companion, "eve")]
    {
        assert_eq!(create(session, name, &new), ReturnCode::SUCCESS);
        assert_eq!(session.user(), Some((UserType::CryptoOfficer, "admin")));
    }
}

#[test]
fn private_objects_remain_until_their_owner_is_deleted_from_every_node() {
    let (cluster, mut officer) = cluster_with_officer_sessions();
    let mut alice = cluster.session().unwrap();
    let mut request = alice.begin(Operation::Login);
    request.log_in(LoginType::CryptoUser, "alice", "example_pwd").into_result().unwrap();
    request.add_private_object(&[(17, b"note")]).into_result().unwrap();
    let users = officer[0].state().read().users().unwrap();
    let id = users.iter().find(|user| user.name == "alice").unwrap().id;
    for (session, is_left) in officer.iter_mut().zip([true, true, false]) {
        let mut request = session.begin(Operation::Delete);
        request.delete_user(LoginType::CryptoUser, "alice").into_result().unwrap();
        let stored = session.state().read().blob(&format!("private objects of {id}")).unwrap();
        assert_eq!(stored.is_some(), is_left);
    }
}

#[test]
fn deleted_user_is_logged_out_and_id_is_not_reused() {
    let (cluster, mut officer) = cluster_with_officer_sessions();
    let password = credentials(&mut officer[0], "first_pwd");
    for session in &mut officer {
        assert_eq!(create(session, "carol", &password), ReturnCode::SUCCESS);
    }
    assert_eq!(create(&mut officer[1], "carol", &password), ReturnCode::USER_EXISTS);
    let mut carol = cluster.session().unwrap();
    let login = |session: &mut Session| {
        let mut request = session.begin(Operation::Login);
        request.log_in(LoginType::CryptoUser, "carol", "first_pwd").status.code
    };
    assert_eq!(login(&mut carol), ReturnCode::SUCCESS);
    for session in &mut officer {
        let mut request = session.begin(Operation::Delete);
        let deleted = request.delete_user(LoginType::CryptoUser, "carol").status.code;
        assert_eq!(deleted, ReturnCode::SUCCESS);
    }
    // Deleting the user also logged out her session.
    assert_eq!(carol.begin(Operation::Read).login_status().value, Some(None));
    assert_eq!(login(&mut carol), ReturnCode::UNKNOWN_USER_NAME);
    assert_eq!(create(&mut officer[0], "carol", &password), ReturnCode::SUCCESS);
    assert_eq!(rows(&officer[0]).last(), Some(&(8, Some(2))));
}

#[test]
fn password_alone_cannot_replace_or_bypass_a_second_factor() {
    let (cluster, mut officer) = cluster_with_officer_sessions();
    let key = |seed| {
        let private = rsa::generate(2048, 65_537, &mut random::from_seed(seed, 0)).unwrap();
        let public = PublicKey::from_der(&rsa::public_key_of(&private).unwrap()).unwrap();
        QuorumKey::new(&public).unwrap()
    };
    let (factor, other) = (Some(key(1)), key(2));
    let credentials = officer[0].new_credentials("carol_pwd", factor).value.unwrap();
    for session in &mut officer {
        let mut request = session.begin(Operation::Create);
        let created = request.create_user(UserType::CryptoOfficer, "carol", &credentials);
        assert!(created.status.code.is_success());
    }
    let mut anybody = cluster.session().unwrap();
    let mut register = |name: &str, password: &str| {
        let mut request = anybody.begin(Operation::Set);
        request.register_quorum_key(name, password, &other).status.code
    };
    assert_eq!(register("carol", "carol_pwd"), ReturnCode::LOGIN_FAILURE);
    assert_eq!(register("trent", "example_pwd"), ReturnCode::SUCCESS);

    // A password change without a second factor removes the existing one. Do that on nodes 0 and 2,
    // and check that node 1 still requires the factor.
    let without = officer[0].new_credentials("other_pwd", None).value.unwrap();
    for node in [0, 2] {
        let mut request = officer[node].begin(Operation::Set);
        let changed = request.change_password(LoginType::CryptoOfficer, "carol", &without);
        assert!(changed.status.code.is_success());
    }
    let log_in = |node, password| {
        let mut session = cluster.session_on(node).unwrap();
        let mut request = session.begin(Operation::Login);
        request.log_in(LoginType::CryptoOfficer, "carol", password).status.code
    };
    assert_eq!(log_in(0, "other_pwd"), ReturnCode::SUCCESS);
    assert_eq!(log_in(1, "carol_pwd"), ReturnCode::LOGIN_FAILURE);
}

fn session(cluster: &Arc<Cluster>, login_type: LoginType, name: &str) -> Session {
    let mut session = cluster.session().unwrap();
    let password = if name == "admin" { "admin_pwd" } else { "example_pwd" };
    let mut request = session.begin(Operation::Login);
    request.log_in(login_type, name, password).into_result().unwrap();
    session
}

/// Arranges for a user to be deleted just as the next transaction begins.
fn delete_meanwhile(cluster: &Arc<Cluster>, login_type: LoginType, name: &'static str) {
    let mut admin = session(cluster, LoginType::CryptoOfficer, "admin");
    races::interrupt(Hook::Begin, move || {
        let mut request = admin.begin(Operation::Delete);
        request.delete_user(login_type, name).into_result().unwrap();
    });
}

#[test]
fn request_fails_if_its_user_is_deleted_concurrently() {
    type Request = fn(&mut Admitted<'_>) -> ReturnCode;
    let key = QuorumKey::from_checked(vec![1]);
    let of_officers: [Request; 7] = [
        |request| request.delete_user(LoginType::CryptoOfficer, "admin").status.code,
        |request| request.delete_user(LoginType::CryptoUser, "bob").status.code,
        |request| request.unlock_user("bob").status.code,
        |request| request.set_m_value(Service::ManageUsers, 2).status.code,
        |request| {
            let key = QuorumKey::from_checked(vec![1]);
            request.register_key_of(LoginType::CryptoUser, "bob", &key).status.code
        },
        |request| {
            let credentials = credentials(request.session, "example_pwd");
            request.change_password(LoginType::CryptoUser, "bob", &credentials).status.code
        },
        |request| {
            let credentials = credentials(request.session, "example_pwd");
            request.create_user(UserType::CryptoUser, "dave", &credentials).status.code
        },
    ];
    let of_users: [Request; 3] = [
        |request| {
            let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            request.generate_key(KeyType::Aes, 32, &template).status.code
        },
        |request| request.add_private_object(&[(17, b"note")]).status.code,
        |request| request.register_own_key(&QuorumKey::from_checked(vec![1])).status.code,
    ];
    let (_directory, cluster) = on_disk(Some(1));
    let mut admin = session(&cluster, LoginType::CryptoOfficer, "admin");
    let password = credentials(&mut admin, "example_pwd");
    let requests = of_officers.map(|request| (UserType::CryptoOfficer, request)).into_iter();
    let requests = requests.chain(of_users.map(|request| (UserType::CryptoUser, request)));
    for (number, (user_type, request)) in requests.enumerate() {
        let login_type = LoginType::of(user_type);
        let mut creation = admin.begin(Operation::Create);
        creation.create_user(user_type, "carol", &password).into_result().unwrap();
        let mut carol = session(&cluster, login_type, "carol");
        delete_meanwhile(&cluster, login_type, "carol");
        let code = request(&mut carol.begin(Operation::Set));
        assert_eq!(code, ReturnCode::NOT_LOGGED_IN, "{number}");
    }

    // `register_quorum_key` needs no login, because it checks the password itself. If the user is
    // deleted just after that check, it must report an unknown user.
    delete_meanwhile(&cluster, LoginType::CryptoUser, "bob");
    let mut anybody = cluster.session().unwrap();
    let mut request = anybody.begin(Operation::Set);
    let registered = request.register_quorum_key("bob", "example_pwd", &key).status.code;
    assert_eq!(registered, ReturnCode::UNKNOWN_USER_NAME);
}

#[test]
fn password_change_does_not_restore_concurrently_deleted_user() {
    let (_directory, cluster) = on_disk(Some(1));
    let mut admin = session(&cluster, LoginType::CryptoOfficer, "admin");
    let password = credentials(&mut admin, "example_pwd");
    delete_meanwhile(&cluster, LoginType::CryptoUser, "bob");
    let mut request = admin.begin(Operation::Set);
    let changed = request.change_password(LoginType::CryptoUser, "bob", &password).status.code;
    assert_eq!(changed, ReturnCode::UNKNOWN_USER);
    assert_eq!(request.find_user("bob").status.code, ReturnCode::UNKNOWN_USER);
}

#[test]
fn concurrent_deletion_cannot_leave_a_key_with_too_few_users_for_its_quorum() {
    let (_directory, cluster) = on_disk(Some(1));
    let mut alice = session(&cluster, LoginType::CryptoUser, "alice");
    let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
    (template.m_value, template.shared_with) = (2, vec![5, 6]);
    let mut request = alice.begin(Operation::Create);
    request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();

    let mut admin = session(&cluster, LoginType::CryptoOfficer, "admin");
    delete_meanwhile(&cluster, LoginType::CryptoUser, "bob");
    let mut request = admin.begin(Operation::Delete);
    let deleted = request.delete_user(LoginType::CryptoUser, "trent").status.code;
    assert_eq!(deleted, ReturnCode::M_VALUE_TOO_LARGE);

    // Check the same race for creating a key and for unsharing one. Each time, Carol is deleted
    // concurrently, which would leave the key with too few users for its quorum.
    let password = credentials(&mut admin, "example_pwd");
    let create = |admin: &mut Session| create(admin, "carol", &password);
    assert_eq!(create(&mut admin), ReturnCode::SUCCESS);
    delete_meanwhile(&cluster, LoginType::CryptoUser, "carol");
    let mut request = alice.begin(Operation::Create);
    template.shared_with = vec![7];
    let made = request.generate_key(KeyType::Aes, 32, &template).status.code;
    assert_eq!(made, ReturnCode::M_VALUE_TOO_LARGE);

    assert_eq!(create(&mut admin), ReturnCode::SUCCESS);
    template.shared_with = vec![6, 8];
    let mut request = alice.begin(Operation::Set);
    let key = request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
    delete_meanwhile(&cluster, LoginType::CryptoUser, "carol");
    let unshared = request.share_key(key, 6, false).status.code;
    assert_eq!(unshared, ReturnCode::INVALID_PARAMETERS);
}

#[test]
fn officer_cannot_delete_self_or_set_quorum_above_number_of_approvers() {
    let (_, mut officer) = cluster_with_officer_sessions();
    let mut request = officer[0].begin(Operation::Delete);
    let own = request.delete_user(LoginType::CryptoOfficer, "admin").status.code;
    assert_eq!(own, ReturnCode::INVALID_STATE);
    let quorum = request.set_m_value(Service::ManageUsers, 2).status.code;
    assert_eq!(quorum, ReturnCode::TOO_FEW_OFFICERS);
    assert_eq!(request.get_m_value(Service::ManageUsers).value, Some(1));
}

#[test]
fn user_deletion_fails_if_a_shared_key_cannot_be_read() {
    let (cluster, mut officer) = cluster_with_officer_sessions();
    let mut alice = session(&cluster, LoginType::CryptoUser, "alice");
    let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
    (template.m_value, template.shared_with) = (2, vec![5]);
    let mut request = alice.begin(Operation::Create);
    request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
    let mut request = officer[0].begin(Operation::Delete);
    races::fail_query("FROM keys WHERE handle", 0);
    let deleted = request.delete_user(LoginType::CryptoUser, "bob").status.code;
    assert_eq!(deleted, ReturnCode::STORAGE_FAILURE);
}
