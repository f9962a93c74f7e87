//! The state that all sessions share: nodes and their outage history, settings, faults, users, the
//! cluster key, handles and the audit log. Login state belongs to the sessions.

pub mod audit_log;
pub mod coordinator;
pub mod fault;
pub(crate) mod handle_allocator;
pub(crate) mod hsm_type;
pub(crate) mod nodes;
pub(crate) mod record_mac;
pub(crate) mod set_up;
pub mod settings;
pub(crate) mod timeline;
pub(crate) mod users;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::crypto::random::{self, Random};
use crate::store::{self, Endpoint, Store};
use crate::types::clock::instant;
use crate::types::{Clock, FipsState, Handle, Milliseconds, NodeId};
use audit_log::AuditStatus;
use coordinator::{Coordinated, Coordinator, Request};
use fault::{Fault, FaultQueue, LostSessions};
use settings::Settings;
use timeline::Timeline;

pub use set_up::set_up;

/// The reasons why a cluster can't be opened.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// No node is up, so the client can't connect.
    #[error("no node of the cluster is up")]
    Unreachable,
    /// The cluster's database can't be read or written.
    #[error(transparent)]
    Store(#[from] store::Error),
    /// The operating system's random number generator failed.
    #[error("the system gives no random bytes: {0}")]
    Randomness(#[from] getrandom::Error),
    /// A user named in the settings is missing from the existing database.
    #[error("the state was set up without user {0}: users are created with the state")]
    UnknownUser(String),
    /// A seed was given for a cluster that was created without one.
    #[error("the state was set up without a seed, and a seed would endanger its keys")]
    NotSeeded,
    /// Password hashing failed, for example for lack of memory.
    #[error("a password cannot be hashed: {0}")]
    Hashing(String),
    /// A database record is corrupt or was modified outside kmu.
    #[error("the cluster state is damaged: {0}")]
    Damaged(&'static str),
}

/// A callback that returns the new settings if they have changed since the last call.
pub type Watch = Box<dyn FnMut() -> Option<Settings> + Send>;

/// The first serial number for session key handles when the database is read-only. Ordinary handles
/// come from a counter in the database, which in practice never gets this high.
const FIRST_READ_ONLY_SERIAL: u64 = 1 << 38;

/// A cluster: opened once, and shared by its sessions, which may run on several threads.
pub struct Cluster {
    clock: Clock,
    coordinated: Option<Coordinated>,
    seeded: bool,
    /// The random number generator for the next session. `Cluster::generator` replaces it each time
    /// it is handed out.
    random: Mutex<Random>,
    endpoint: Endpoint,
    /// The connection that the database was opened with. The first session takes it over. For an
    /// in-memory database it stays here, because closing the last connection would destroy the
    /// data.
    pub(crate) initial_store: Mutex<Option<Store>>,
    live: Mutex<LiveState>,
    pub(crate) log: AuditStatus,
    /// The number of session key handles assigned while the database was read-only.
    read_only_handle_count: AtomicU64,
}

/// The cluster state that can change while the cluster is open.
struct LiveState {
    snapshot: Arc<Snapshot>,
    faults: FaultQueue,
    watch: Option<Watch>,
}

/// The current settings, plus one timeline per node, in the order of `settings.nodes`.
#[derive(Clone)]
pub(crate) struct Snapshot {
    pub settings: Settings,
    pub timelines: Vec<Timeline>,
}

/// Locks a mutex, ignoring poisoning: no code leaves the value in an inconsistent state.
pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Cluster {
    /// Opens a cluster, initializing its database on first use.
    ///
    /// With a `seed`, all random bytes are derived from the seed and the number of earlier runs
    /// against this database, so that no two runs create the same keys.
    ///
    /// # Errors
    /// Any [`StartError`]. An existing database is left unchanged, except that the count of seeded
    /// runs may already have been incremented.
    pub fn open(
        settings: Settings,
        state: Store,
        clock: Clock,
        seed: Option<u64>,
    ) -> Result<Arc<Self>, StartError> {
        Self::open_with(settings, state, clock, seed, None)
    }

    /// Like [`Cluster::open`], but shares the fault counts and the clock through `coordinator`.
    #[doc(hidden)]
    pub fn open_with(
        mut settings: Settings,
        mut state: Store,
        clock: Clock,
        seed: Option<u64>,
        coordinator: Option<Box<dyn Coordinator>>,
    ) -> Result<Arc<Self>, StartError> {
        let clock = follow_server_clock(clock, &state)?;
        let coordinated = coordinator.map(|coordinator| Coordinated::new(coordinator, &clock));

        let now = clock.now();
        let timelines = initial_timelines(&settings, coordinated.as_ref(), now);
        let any_node_is_up = timelines.iter().any(|timeline| timeline.is_up(now));
        if settings.unreachable || !any_node_is_up {
            return Err(StartError::Unreachable);
        }

        let (random, _did_initialize) = set_up(&settings, &mut state, seed)?;
        set_up::check_initial_users(&settings, &state)?;
        // The users are stored by now, so their passwords are no longer needed.
        settings.users.clear();

        let mut faults = FaultQueue::default();
        faults.replace(std::mem::take(&mut settings.faults));
        let snapshot = Arc::new(Snapshot { settings, timelines });

        Ok(Arc::new(Self {
            clock,
            coordinated,
            seeded: seed.is_some(),
            random: Mutex::new(random),
            endpoint: state.endpoint(),
            initial_store: Mutex::new(Some(state)),
            live: Mutex::new(LiveState { snapshot, faults, watch: None }),
            log: AuditStatus::default(),
            read_only_handle_count: AtomicU64::new(0),
        }))
    }

    /// Registers a callback that supplies updated settings. It is called for each request.
    pub fn watch(&self, watch: Watch) {
        locked(&self.live).watch = Some(watch);
    }

    /// The clock that all sessions share, which may be real or simulated.
    #[must_use]
    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    /// Whether all random bytes are derived from a seed.
    pub(crate) fn is_seeded(&self) -> bool {
        self.seeded
    }

    /// The node IDs in ascending order.
    #[must_use]
    pub fn nodes(&self) -> Vec<NodeId> {
        self.snapshot().settings.nodes.iter().map(|node| node.id).collect()
    }

    /// Whether the cluster runs in FIPS mode, in the form that the HSM reports.
    #[must_use]
    pub fn fips_state(&self) -> FipsState {
        self.snapshot().settings.fips_state()
    }

    /// Returns the cached snapshot. Unlike `current_snapshot`, this doesn't check for new settings.
    pub(crate) fn snapshot(&self) -> Arc<Snapshot> {
        Arc::clone(&locked(&self.live).snapshot)
    }

    /// Polls for changed settings, and returns an up-to-date snapshot.
    pub(crate) fn current_snapshot(&self) -> Arc<Snapshot> {
        self.synchronize_clock();

        let mut live = locked(&self.live);
        if let Some(watch) = &mut live.watch
            && let Some(settings) = watch()
        {
            live.apply(settings, &self.clock);
        }
        Arc::clone(&live.snapshot)
    }

    pub(crate) fn coordinator(&self) -> Option<&dyn Coordinator> {
        Some(&*self.coordinated.as_ref()?.coordinator)
    }

    /// Exchanges the time with the coordinator, if there is one.
    pub(crate) fn synchronize_clock(&self) {
        if let Some(coordinated) = &self.coordinated {
            coordinated.synchronize(&self.clock);
        }
    }

    /// Triggers the first fault that matches a request and isn't used up. Fails only if the
    /// coordinator does.
    pub(crate) fn take_fault(&self, request: Request<'_>) -> std::io::Result<Option<Fault>> {
        let live = locked(&self.live);
        let Some(coordinator) = self.coordinator() else {
            return Ok(live.faults.take(request.info, request.recipients));
        };

        // The coordinator counts triggers across processes, so it chooses the fault.
        let mut faults = live.faults.all();
        let Some(index) = coordinator.admit(&request, &faults)? else { return Ok(None) };
        live.faults.mark_used(index);
        Ok(Some(faults.swap_remove(index)))
    }

    /// Whether any fault has `command` as its target, even one that is used up.
    #[must_use]
    pub fn has_fault_for(&self, command: &str) -> bool {
        // Poll for new settings first, because the faults file may have changed.
        self.current_snapshot();
        locked(&self.live).faults.targets(command)
    }

    /// Records in `counts` how often each fault has been triggered. If the program reopens the
    /// cluster and passes the same `counts`, used-up faults don't trigger again.
    ///
    /// Call this before the first request.
    pub fn remember(&self, counts: &LostSessions) {
        locked(&self.live).faults.share_counts(counts.clone());
    }

    /// The faults that no request has triggered.
    #[must_use]
    pub fn unused_faults(&self) -> Vec<Fault> {
        locked(&self.live).faults.unused()
    }

    /// Opens a database connection for one session.
    pub(crate) fn connect(&self) -> Result<Store, store::Error> {
        let initial_store = locked(&self.initial_store).take_if(|store| store.is_on_disk());
        match initial_store {
            Some(store) => Ok(store),
            None => Store::connect(self.endpoint.clone()),
        }
    }

    /// Allocates `count` session key handles without writing to the database, for use when it is
    /// read-only. Their serial numbers start at `FIRST_READ_ONLY_SERIAL`, far above the ordinary
    /// ones.
    pub(crate) fn read_only_handles(&self, node: NodeId, count: usize) -> Vec<Handle> {
        let mut handles = Vec::with_capacity(count);
        for _ in 0..count {
            let offset = self.read_only_handle_count.fetch_add(1, Ordering::Relaxed);
            handles.push(Handle::new(node, FIRST_READ_ONLY_SERIAL + offset));
        }
        handles
    }

    /// A random number generator for one session. No other session gets the same bytes.
    pub(crate) fn generator(&self) -> Result<Random, getrandom::Error> {
        let mut random = locked(&self.random);
        let next = if self.seeded { random::beside(&random) } else { random::from_system()? };
        Ok(std::mem::replace(&mut random, next))
    }
}

/// Schedules each node's outages from `now`, or from the start of the run if there is a
/// coordinator.
fn initial_timelines(
    settings: &Settings,
    coordinated: Option<&Coordinated>,
    now: Milliseconds,
) -> Vec<Timeline> {
    settings
        .nodes
        .iter()
        .map(|node| match coordinated {
            // The node already holds every key that was created before the run.
            Some(coordinated) => Timeline::complete_at(node, coordinated.coordinator.start()),
            None => Timeline::new(node, now),
        })
        .collect()
}

/// Replaces the system clock with that of the database server, if any, so that all of its clients
/// agree on the time.
fn follow_server_clock(clock: Clock, state: &Store) -> Result<Clock, StartError> {
    if let Some(server_time) = state.time()?
        && matches!(clock, Clock::System)
    {
        return Ok(Clock::Shared(server_time, instant()));
    }
    Ok(clock)
}

impl LiveState {
    /// Applies new settings to the open cluster. This updates the existing nodes, the key limit,
    /// reachability and the faults. New nodes are ignored until the cluster is reopened.
    fn apply(&mut self, new_settings: Settings, clock: &Clock) {
        // Date the change later than every key that exists so far.
        clock.tick();
        let now = clock.now();

        let Snapshot { settings, timelines } = Arc::make_mut(&mut self.snapshot);
        for (node, timeline) in settings.nodes.iter_mut().zip(timelines) {
            let new_node = new_settings.nodes.iter().find(|candidate| candidate.id == node.id);
            let Some(new_node) = new_node else { continue };
            if new_node != node {
                timeline.apply(new_node, now);
                *node = new_node.clone();
            }
        }

        settings.max_keys = new_settings.max_keys;
        settings.unreachable = new_settings.unreachable;
        self.faults.replace(new_settings.faults);
    }
}
