//! The hook through which the processes of one `kmu run` share a fault counter and a clock. It is
//! for `kmu-cluster-setup` only, and isn't part of this crate's stable interface.

use std::io;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Mutex;
use std::sync::atomic::Ordering;

use super::fault::{Fault, Recipients, RequestInfo};
use super::locked;
use crate::types::{Clock, Handle, Milliseconds};

/// The state that a cluster shares with other processes.
///
/// A `Cluster` holds one, and would lose any auto trait that is missing from these bounds.
pub trait Coordinator: Send + Sync + UnwindSafe + RefUnwindSafe {
    /// The time from which node outages are scheduled. Keys that exist by then are on every node.
    fn start(&self) -> Milliseconds;

    /// Adds the waits that this process has `skipped` to the shared clock, and returns its time.
    ///
    /// # Errors
    /// If the shared state is gone or can't be written.
    fn advance(&self, skipped: Milliseconds) -> io::Result<Milliseconds>;

    /// Counts a request, and returns the index in `faults` of the fault that it triggers.
    ///
    /// # Errors
    /// As [`Coordinator::advance`]. The request then fails.
    fn admit(&self, request: &Request<'_>, faults: &[Fault]) -> io::Result<Option<usize>>;

    /// Notes that this thread's latest request has created a key.
    fn note_creation(&self, _key: Handle, _label: &str) {}

    /// Notes that this thread's latest request has deleted a persistent key.
    fn note_deletion(&self, _key: Handle) {}

    /// Notes that this thread's latest request wraps, exports or masks a key.
    fn note_export(&self, _key: Handle) {}

    /// Whether new keys get large, scattered handles in descending order.
    fn scatters_handles(&self) -> bool {
        false
    }

    /// Whether the `sign` command's ECDSA signatures end with at least one byte of padding.
    fn pads_signatures(&self) -> bool {
        false
    }
}

/// A request that is about to be sent to one node.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    /// The request's command, kind and user.
    pub info: RequestInfo<'a>,
    /// False if the same request has just been sent to another node.
    pub is_new: bool,
    pub(crate) recipients: Recipients,
}

impl Request<'_> {
    /// Whether the request would trigger `fault`, unless that is used up.
    #[must_use]
    pub fn matches(&self, fault: &Fault) -> bool {
        fault.matches(self.info, self.recipients)
    }

    /// Whether the target `any` matches the request.
    #[must_use]
    pub fn is_counted(&self) -> bool {
        !matches!(self.recipients, Recipients::ByName(_))
    }

    /// Whether losing the request's response differs from losing the request.
    #[must_use]
    pub fn changes_something(&self) -> bool {
        self.info.operation.changes_something()
    }
}

/// A cluster's connection to its coordinator.
pub(crate) struct Coordinated {
    pub coordinator: Box<dyn Coordinator>,
    /// The time that the cluster's simulated clock was last set to. Any time that has passed on it
    /// since then is a skipped wait.
    synchronized: Mutex<Milliseconds>,
}

impl Coordinated {
    pub fn new(coordinator: Box<dyn Coordinator>, clock: &Clock) -> Self {
        let coordinated = Self { coordinator, synchronized: Mutex::new(clock.now()) };
        coordinated.synchronize(clock);
        coordinated
    }

    /// Publishes the waits that a simulated clock has skipped, and sets it to the shared time.
    pub fn synchronize(&self, clock: &Clock) {
        let Clock::Virtual(simulated_time) = clock else { return };
        let mut last_synchronized = locked(&self.synchronized);
        let local_time = simulated_time.load(Ordering::Relaxed);
        let skipped_locally = local_time.saturating_sub(*last_synchronized);

        // If the shared state is gone, the next request reports it.
        let Ok(shared_time) = self.coordinator.advance(skipped_locally) else { return };

        // Add the difference, because another thread may be skipping a wait meanwhile.
        clock.sleep(shared_time.saturating_sub(local_time));
        *last_synchronized = shared_time.max(local_time);
    }
}
