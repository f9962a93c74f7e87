//! A user's session. It tracks who is logged in, holds the session keys, and runs the checks that
//! precede a request, including quorum checks. The requests themselves are implemented in
//! `operations`.

mod admitted;
pub(crate) mod audit;
mod cache;
mod companion;
mod completion;
mod guest;
pub(crate) mod keys;
pub(crate) mod logged_in;
pub(crate) mod login;
mod loss;
pub(crate) mod own_keys;
mod pending_event;
pub(crate) mod permit;
mod progress;
pub(crate) mod public_keys;
mod reserve;
mod signing_keys;
pub(crate) mod stores;
pub(crate) mod tokens;
pub(crate) mod upgrade;

use std::cell::RefMut;
use std::sync::Arc;

use rand_core::Rng;
use sha2::{Digest, Sha256};

use crate::cluster::nodes::Nodes;
use crate::cluster::settings::{Firmware, Vendor};
use crate::cluster::{Cluster, StartError, hsm_type};
use crate::crypto::engine::Engine;
use crate::crypto::random::{self, Random};
use crate::store::{self, Store};
use crate::types::{
    ClientSdk, Clock, FipsState, HsmType, Key, KeyId, Milliseconds, NodeId, ReturnCode, Status,
    UserType,
};
use audit::AuditSession;
use cache::{ReadCache, Versions};
use login::Login;
use loss::LossCount;
use reserve::Reserve;
use stores::Stores;

pub use admitted::Admitted;
pub use completion::CompletionData;
pub use own_keys::OwnKey;
pub use progress::ProgressHook;

/// A user's connection to a cluster. Several sessions of one cluster may run on different threads,
/// and see each other's changes at once.
pub struct Session {
    cluster: Arc<Cluster>,
    stores: Stores,
    /// A connection to the cluster's database for reading public keys without a login. `None`
    /// unless the session comes from `guest_session`.
    public_keys: Option<Store>,
    random: Random,
    login: Option<Login>,
    /// The node that receives this session's requests. It changes if the session fails over.
    node: NodeId,
    /// If true, the session doesn't fail over when its node goes down.
    is_pinned: bool,
    /// The client SDK whose validation rules apply to this session.
    client: ClientSdk,
    /// Whether the client allows duplicate key IDs. The HSM type may still forbid them.
    allows_same_ids: bool,
    reserve: Reserve,
    /// How long the client keeps retrying a busy HSM.
    retry_limit: Milliseconds,
    /// The number of nodes that a new token key must reach.
    minimum_nodes: usize,
    progress: Option<ProgressHook>,
    audit: AuditSession,
    losses: LossCount,
}

impl Cluster {
    /// Begins a session without a login.
    ///
    /// # Errors
    /// If the database can't be reopened, or the system's random number generator fails.
    pub fn session(self: &Arc<Self>) -> Result<Session, StartError> {
        self.session_with(self.snapshot().settings.session_node, false)
    }

    /// Begins a session that is pinned to `node`. Changes to users then affect only that node.
    ///
    /// # Errors
    /// Same as [`Cluster::session`].
    pub fn session_on(self: &Arc<Self>, node: NodeId) -> Result<Session, StartError> {
        self.session_with(node, true)
    }

    /// Begins a session on `node`, without a login. A pinned session never fails over to another
    /// node.
    fn session_with(
        self: &Arc<Self>,
        node: NodeId,
        is_pinned: bool,
    ) -> Result<Session, StartError> {
        let audit = AuditSession::new(self)?;
        let mut state = self.connect()?;
        state.is_audited = audit.number.is_some();
        Ok(Session {
            cluster: Arc::clone(self),
            stores: Stores::new(state, Store::in_memory()?),
            public_keys: None,
            random: self.generator()?,
            login: None,
            node,
            is_pinned,
            client: ClientSdk::default(),
            allows_same_ids: false,
            reserve: Reserve::default(),
            retry_limit: 0,
            minimum_nodes: 0,
            progress: None,
            audit,
            losses: LossCount::default(),
        })
    }
}

impl Session {
    /// Returns the cluster's real or simulated clock, which all of its sessions share.
    #[must_use]
    pub fn clock(&self) -> &Clock {
        self.cluster.clock()
    }

    /// The FIPS state as the HSM reports it. For a simple on/off check, use `fips_mode`.
    #[must_use]
    pub fn fips_state(&self) -> FipsState {
        self.cluster.fips_state()
    }

    /// Whether FIPS mode is on.
    #[must_use]
    pub fn fips_mode(&self) -> bool {
        self.fips_state() != FipsState::Off
    }

    /// The cluster's HSM type. Defaults to hsm1.medium if the state doesn't record one.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn hsm_type(&self) -> Result<HsmType, store::Error> {
        hsm_type::read(&self.state().read())
    }

    /// Whether the cluster emulates AWS or Azure, which determines the available commands and
    /// curves.
    #[must_use]
    pub fn vendor(&self) -> Vendor {
        self.cluster.snapshot().settings.vendor
    }

    /// The cluster's firmware generation, which affects some key defaults and error codes.
    #[must_use]
    pub fn firmware(&self) -> Firmware {
        self.cluster.snapshot().settings.firmware
    }

    /// Returns the logged-in user's type and name, or `None` if nobody is logged in. A session from
    /// `guest_session`, which needs no login, reports a crypto user with an empty name.
    #[must_use]
    pub fn user(&self) -> Option<(UserType, &str)> {
        let login = self.login_unless_lost().ok()?;
        Some((login.user_type(), login.name()))
    }

    /// Fills `bytes` with random data from the session's generator. This bypasses the emulated HSM,
    /// so injected faults don't affect it.
    pub fn fill_random(&mut self, bytes: &mut [u8]) {
        self.random.fill_bytes(bytes);
    }

    /// Generates a random challenge for a user to sign. Returns it with its SHA-256 digest.
    pub fn challenge(&mut self) -> ([u8; 32], [u8; 32]) {
        let mut message = [0; 32];
        self.random.fill_bytes(&mut message);
        (message, Sha256::digest(message).into())
    }

    /// Selects which client SDK's rules apply to this session. The default is Client SDK 3.
    pub fn set_client(&mut self, client: ClientSdk) {
        self.client = client;
        self.set_allows_same_ids(client == ClientSdk::Five);
    }

    /// Sets how long the client retries when the HSM is busy (0xbb, operation in progress). By
    /// default, it doesn't retry.
    pub fn set_patience(&mut self, retry_limit: Milliseconds) {
        self.retry_limit = retry_limit;
    }

    /// Sets Client SDK 3's `create_object_minimum_nodes`. Creating a token key then fails, and
    /// stores nothing, unless the key reaches that many nodes at once.
    pub fn set_minimum_nodes(&mut self, minimum_nodes: usize) {
        self.minimum_nodes = minimum_nodes;
    }

    /// The error status that every request would get now, or `None` if any node is responding.
    #[must_use]
    pub fn unreachable(&self) -> Option<Status> {
        if self.nodes().any_responds() {
            return None;
        }
        Some(Status::local(ReturnCode::DAEMON_UNREACHABLE))
    }

    /// The time until all nodes are synchronized, if the cluster doesn't change meanwhile.
    #[must_use]
    pub fn time_to_settle(&self) -> Milliseconds {
        self.nodes().time_to_settle()
    }

    /// Writes all changes so far to disk, so that they survive a power failure.
    ///
    /// # Errors
    /// If the disk can't be written.
    pub fn sync(&mut self) -> Result<(), store::Error> {
        self.stores.state_mut().sync()
    }

    /// Wipes secrets left by earlier requests: drops cached keys, overwrites the stack, and rekeys
    /// the random generator. Call it after each request, no deeper in the call stack than the
    /// request itself. Wiping heap memory is left to the allocator.
    pub fn wipe_traces(&mut self) {
        if let Some(login) = &mut self.login {
            login.forget_keys();
        }

        // Don't rekey a seeded generator: its output isn't secret, and must be reproducible.
        if !self.cluster.is_seeded() {
            random::erase_past(&mut self.random);
        }
        overwrite_stack();
    }

    pub(crate) fn state(&self) -> &Store {
        self.stores.state()
    }

    pub(crate) fn session_keys(&self) -> &Store {
        self.stores.session_keys()
    }

    pub(crate) fn random(&mut self) -> &mut Random {
        &mut self.random
    }

    pub(crate) fn minimum_nodes(&self) -> usize {
        self.minimum_nodes
    }

    pub(crate) fn client(&self) -> ClientSdk {
        self.client
    }

    /// Returns true if `keys` must have unique IDs when they are created or become token keys.
    ///
    /// Client SDK 3 requires unique IDs by default. Client SDK 5 requires them only if the
    /// cluster's HSM type was explicitly set to hsm1.medium.
    pub(crate) fn needs_unique_ids<'k>(
        &self,
        keys: impl IntoIterator<Item = &'k Key>,
    ) -> Result<bool, store::Error> {
        if !self.allows_same_ids {
            return Ok(true);
        }

        // Keys without an ID can't conflict, so skip the HSM type query for them.
        let has_id = keys.into_iter().any(|key| key.id != KeyId::default());
        Ok(has_id && hsm_type::is_hsm1(&self.state().read())?)
    }

    pub(crate) fn set_allows_same_ids(&mut self, is_allowed: bool) {
        self.allows_same_ids = is_allowed;
    }

    /// Returns the read cache, after clearing it if the stored data has changed. `None` if nobody
    /// is logged in, or the database can't report changes.
    pub(crate) fn cache(&self) -> Result<Option<RefMut<'_, ReadCache>>, store::Error> {
        let Some(login) = &self.login else { return Ok(None) };
        let Some(state) = self.state().version()? else { return Ok(None) };
        let Some(session_keys) = self.session_keys().version()? else { return Ok(None) };

        let mut cache = login.cache.borrow_mut();
        cache.invalidate_if_changed(Versions { state, session_keys });
        Ok(Some(cache))
    }

    /// Selects the crypto backend. A seeded cluster uses the portable one, so that runs are
    /// reproducible.
    pub(crate) fn engine(&self) -> Engine {
        if self.cluster.is_seeded() { Engine::Portable } else { Engine::AwsLc }
    }

    /// Whether the session talks to one node only and never fails over.
    pub(crate) fn is_pinned(&self) -> bool {
        self.is_pinned
    }

    fn nodes(&self) -> Nodes {
        Nodes::new(&self.cluster, self.node, self.is_pinned)
    }

    /// Logs in a user whom `Session::authenticate` has accepted.
    pub(crate) fn start_login(&mut self, login: Login) {
        self.login = Some(login);
        self.migrate_public_keys();
    }

    /// Logs out, and deletes the session keys and any quorum tokens that don't outlive the login.
    pub(crate) fn end_login(&mut self) -> Result<(), store::Error> {
        let tokens_ended = self.end_login_tokens();
        self.login = None;
        *self.stores.session_keys_mut() = Store::in_memory()?;
        tokens_ended
    }
}

/// Zeroes 128 KiB of the stack below the caller, where operations may have left secrets.
#[inline(never)]
fn overwrite_stack() {
    std::hint::black_box(&mut [0u8; 128 * 1024]);
}

impl Drop for Session {
    fn drop(&mut self) {
        // Ignore errors, because any quorum tokens that are left behind will expire.
        let _ = self.end_session_tokens();
        self.log_end();
        // `drop` can't report errors. Callers that need them call `sync` first.
        let _ = self.sync();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::thread;

    use super::*;
    use crate::cluster::fault::{Fault, Operation, Target};
    use crate::cluster::settings::Settings;
    use crate::operations::search::find_key::FindKey;
    use crate::test_support::{cluster_with, logged_in};
    use crate::types::{Class, Handle, KeyTemplate, KeyType};

    const KEYS: usize = 25;

    fn make_key(session: &mut Session, shared_with: u16) -> Handle {
        let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        template.shared_with = vec![shared_with];
        let mut request = session.begin(Operation::Create);
        request.generate_key(KeyType::Aes, 16, &template).into_result().unwrap()
    }

    /// Two users on separate threads create keys and share them. Each must see the other's keys
    /// immediately.
    fn users_on_two_threads(state: Store) {
        let cluster = Cluster::open(Settings::default(), state, Clock::System, None).unwrap();
        let (to_alice, from_owner) = mpsc::channel();
        let (to_owner, from_alice) = mpsc::channel();
        let work = |name, other, sender: mpsc::Sender<Handle>, receiver: mpsc::Receiver<Handle>| {
            let mut session = logged_in(&cluster, name);
            move || {
                for _ in 0..KEYS {
                    sender.send(make_key(&mut session, other)).unwrap();
                    let shared = receiver.recv().unwrap();
                    let request = session.begin(Operation::Find);
                    assert!(request.find_single_key(shared).status.code.is_success());
                }
                session.begin(Operation::Find).find_key(&FindKey::default()).value.unwrap()
            }
        };
        let threads = [
            thread::spawn(work("example_user", 4, to_alice, from_alice)),
            thread::spawn(work("alice", 3, to_owner, from_owner)),
        ];
        for thread in threads {
            assert_eq!(thread.join().unwrap().len(), 2 * KEYS);
        }
    }

    #[test]
    fn threads_see_each_others_shared_keys_in_an_in_memory_store() {
        users_on_two_threads(Store::in_memory().unwrap());
    }

    #[test]
    fn keys_shared_in_an_on_disk_store_are_visible_to_other_threads() {
        let directory = tempfile::tempdir().unwrap();
        let state = Store::open(&directory.path().join("s"), std::time::Duration::from_secs(10));
        users_on_two_threads(state.unwrap());
    }

    #[test]
    fn preallocated_handles_are_never_assigned_twice() {
        let directory = tempfile::tempdir().unwrap();
        let state = Store::open(&directory.path().join("s"), std::time::Duration::from_secs(10));
        let cluster =
            Cluster::open(Settings::default(), state.unwrap(), Clock::System, None).unwrap();
        let mut sessions = ["alice", "bob"].map(|name| logged_in(&cluster, name));
        let mut handles = std::collections::HashSet::new();
        for session in &mut sessions {
            session.set_client(ClientSdk::Five);
            session.reserve_handles(3);
        }
        for token in [false, true, false, false, false, false, true, false].repeat(3) {
            for session in &mut sessions {
                let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
                template.token = token;
                let mut request = session.begin(Operation::Create);
                let made = request.generate_key(KeyType::Aes, 16, &template).into_result();
                assert!(handles.insert(made.unwrap()));
            }
        }
    }

    #[test]
    fn client_retries_busy_hsm_until_retry_limit() {
        let busy = |code| Fault {
            target: Target::Any,
            node: None,
            user: None,
            times: None,
            code: Some(code),
            delay: 5,
            down: false,
            stop: None,
        };
        for (code, retry_limit, expected) in [
            (ReturnCode::IN_PROGRESS, 0, 5),
            (ReturnCode::IN_PROGRESS, 700, 705),
            (ReturnCode::STORAGE_FAILURE, 700, 5),
        ] {
            let settings = Settings { faults: vec![busy(code)], ..Settings::default() };
            let cluster = cluster_with(settings);
            let mut session = cluster.session().unwrap();
            session.set_patience(retry_limit);
            let mut session = session.another().unwrap();
            let begun = session.clock().now();
            let refused = session.begin(Operation::Find).find_key(&FindKey::default());
            assert_eq!(refused.status.code, code);
            assert_eq!(session.clock().now() - begun, expected);
        }
    }

    #[test]
    fn one_shot_fault_fails_only_the_first_request_even_with_several_sessions() {
        let once = Fault {
            target: Target::Operation(Operation::Find),
            node: None,
            user: None,
            times: Some(1),
            code: Some(ReturnCode::STORAGE_FAILURE),
            delay: 0,
            down: false,
            stop: None,
        };
        let settings = Settings { faults: vec![once], ..Settings::default() };
        let cluster = cluster_with(settings);
        let mut sessions = [logged_in(&cluster, "alice"), logged_in(&cluster, "bob")];
        let codes = [0, 1, 0].map(|at| {
            let request = sessions[at].begin(Operation::Find);
            // Two searches within one request must get the same result.
            let codes = [0; 2].map(|_| request.find_key(&FindKey::default()).status.code);
            assert_eq!(codes[0], codes[1]);
            codes[0]
        });
        assert_eq!(codes, [ReturnCode::STORAGE_FAILURE, ReturnCode::SUCCESS, ReturnCode::SUCCESS]);
    }
}
