//! However users are deleted and recreated, only a key's owner and the users that it is shared with
//! can use it, and the owner can always revoke a share.

use std::collections::BTreeSet;
use std::sync::Arc;

use kmu_hsm::clock::Clock;
use kmu_hsm::crypto::curve;
use kmu_hsm::crypto::signature::Mechanism;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::names::{Handle, MAX_USERS_SHARED, NodeId, UserId};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;
use kmu_hsm::user::{LoginType, UserType};
use kmu_hsm::{Cluster, KeyTemplate, PairKind, Session};

use crate::support::rng::{Rng, repetitions};

const NODES: [NodeId; 3] = [0, 1, 2];
const OWNER: &str = "example_user";
const PASSWORD: &str = "example_pwd";

/// Enough users to exceed a key's limit.
const NAMES: [&str; 12] = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"];

#[test]
fn only_current_users_can_use_a_key_and_every_share_can_be_revoked() {
    let mut covered = BTreeSet::new();
    for seed in 0..repetitions(4) {
        println!("seed {seed}");
        let mut rng = Rng::new(seed);
        let mut model = Model::new();

        for _ in 0..150 {
            let index = rng.below(model.users.len() as u64) as usize;
            match rng.below(12) {
                0 => model.delete(index, &[*rng.pick(&NODES)]),
                1 => model.delete(index, &NODES),
                2..=4 => model.create(model.users[index].name),
                5 => model.unshare(index),
                _ => model.share(index),
            }
            model.check_access(*rng.pick(&NODES));
        }

        for index in 0..model.users.len() {
            model.unshare(index);
        }
        for node in NODES {
            model.check_access(node);
        }
        covered.append(&mut model.covered);
    }

    let expected = [
        Case::LimitReached,
        Case::SharedInPlaceOfDeletedUser,
        Case::UnsharedDeletedUser,
        Case::UnsharedPartlyDeletedUser,
        Case::ReusedNameOfKeyUser,
    ];
    assert_eq!(covered, BTreeSet::from(expected));
}

/// The situations that the random steps must reach.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Case {
    LimitReached,
    SharedInPlaceOfDeletedUser,
    UnsharedDeletedUser,
    UnsharedPartlyDeletedUser,
    ReusedNameOfKeyUser,
}

/// A cluster with one key pair, and the expected state of every user who ever existed.
struct Model {
    cluster: Arc<Cluster>,
    key: Handle,
    users: Vec<User>,
    covered: BTreeSet<Case>,
}

struct User {
    id: UserId,
    name: &'static str,
    nodes: Vec<NodeId>,
    /// Whether the user was deleted on any node.
    is_deleted: bool,
    has_share: bool,
}

impl Model {
    fn new() -> Self {
        let store = Store::in_memory().unwrap();
        let cluster =
            Cluster::open(Settings::default(), store, Clock::new_virtual(), None).unwrap();

        let kind = PairKind::Ec(curve::by_id(2).unwrap());
        let public = KeyTemplate::initial(Class::Public, KeyType::Ec);
        let private = KeyTemplate::initial(Class::Private, KeyType::Ec);
        let mut owner = log_in(&cluster, 0, OWNER);
        let pair = owner.begin(Operation::Create).generate_key_pair(kind, &public, &private);
        let key = pair.into_result().unwrap().private;

        let mut model = Self { cluster, key, users: Vec::new(), covered: BTreeSet::new() };
        for name in NAMES {
            model.create(name);
        }
        model
    }

    /// Creates a user on the nodes that lack `name`, if every earlier user of that name was deleted.
    fn create(&mut self, name: &'static str) {
        let namesakes = Vec::from_iter(self.users.iter().filter(|user| user.name == name));
        if namesakes.iter().any(|user| !user.is_deleted) {
            return;
        }
        if namesakes.iter().any(|user| user.has_share) {
            self.covered.insert(Case::ReusedNameOfKeyUser);
        }
        let mut nodes = NODES.to_vec();
        nodes.retain(|node| !namesakes.iter().any(|user| user.nodes.contains(node)));

        let mut first = log_in(&self.cluster, nodes[0], "admin");
        let credentials = first.new_credentials(PASSWORD, None).into_result().unwrap();
        for &node in &nodes {
            let mut officer = log_in(&self.cluster, node, "admin");
            let mut request = officer.begin(Operation::Create);
            request.create_user(UserType::CryptoUser, name, &credentials).into_result().unwrap();
        }

        let id = first.begin(Operation::Read).find_user(name).into_result().unwrap().id;
        self.users.push(User { id, name, nodes, is_deleted: false, has_share: false });
    }

    fn delete(&mut self, index: usize, nodes: &[NodeId]) {
        let user = &mut self.users[index];
        for node in user.nodes.extract_if(.., |node| nodes.contains(node)) {
            let mut officer = log_in(&self.cluster, node, "admin");
            let mut request = officer.begin(Operation::Delete);
            request.delete_user(LoginType::CryptoUser, user.name).into_result().unwrap();
            user.is_deleted = true;
        }
    }

    fn share(&mut self, index: usize) {
        let listed = Vec::from_iter(self.users.iter().filter(|user| user.has_share));
        let remaining = listed.iter().filter(|user| !user.nodes.is_empty()).count();

        let user = &self.users[index];
        let expected = if user.is_deleted {
            ReturnCode::UNKNOWN_USER
        } else if user.has_share || listed.len() < MAX_USERS_SHARED {
            ReturnCode::SUCCESS
        } else if remaining < MAX_USERS_SHARED {
            self.covered.insert(Case::SharedInPlaceOfDeletedUser);
            ReturnCode::SUCCESS
        } else {
            self.covered.insert(Case::LimitReached);
            ReturnCode::INVALID_PARAMETERS
        };

        assert_eq!(self.set_shared(user.id, true), [expected; 3]);
        self.users[index].has_share |= expected.is_success();
    }

    fn unshare(&mut self, index: usize) {
        let user = &self.users[index];
        if user.has_share && user.nodes.is_empty() {
            self.covered.insert(Case::UnsharedDeletedUser);
        } else if user.has_share && user.is_deleted {
            self.covered.insert(Case::UnsharedPartlyDeletedUser);
        }

        assert_eq!(self.set_shared(user.id, false), [ReturnCode::SUCCESS; 3]);
        self.users[index].has_share = false;
    }

    /// Sends the owner's request to each node in turn, as `cloudhsm_mgmt_util` does.
    fn set_shared(&self, user: UserId, is_shared: bool) -> [ReturnCode; 3] {
        NODES.map(|node| {
            let mut owner = log_in(&self.cluster, node, OWNER);
            owner.begin(Operation::Set).share_key(self.key, user, is_shared).status.code
        })
    }

    fn check_access(&self, node: NodeId) {
        let sign = |name| {
            let mut session = log_in(&self.cluster, node, name);
            let ecdsa = Mechanism::from_number(17);
            session.begin(Operation::Use).sign(self.key, ecdsa, b"hello").status.code
        };

        assert_eq!(sign(OWNER), ReturnCode::SUCCESS);
        for user in self.users.iter().filter(|user| user.nodes.contains(&node)) {
            let expected =
                if user.has_share { ReturnCode::SUCCESS } else { ReturnCode::INVALID_HANDLE };
            assert_eq!(sign(user.name), expected, "user {} on node {node}", user.id);
        }
    }
}

fn log_in(cluster: &Arc<Cluster>, node: NodeId, name: &str) -> Session {
    let (login_type, password) = match name {
        "admin" => (LoginType::CryptoOfficer, "admin_pwd"),
        _ => (LoginType::CryptoUser, PASSWORD),
    };
    let mut session = cluster.session_on(node).unwrap();
    session.begin(Operation::Login).log_in(login_type, name, password).into_result().unwrap();
    session
}
