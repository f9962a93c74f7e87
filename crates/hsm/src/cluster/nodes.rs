//! A per-request view of the cluster's nodes: which ones respond, and which ones hold a given key.

use std::sync::Arc;

use crate::cluster::fault::{Fault, Operation, Stop};
use crate::cluster::settings::{Node, Settings};
use crate::cluster::timeline::Timeline;
use crate::cluster::{Cluster, Snapshot};
use crate::types::{Handle, Key, Milliseconds, NodeId, NodeStatus, Outcome, ReturnCode};

/// The properties of a key that decide which nodes hold it.
#[derive(Clone, Copy)]
pub(crate) struct KeyPlacement {
    pub handle: Handle,
    pub token: bool,
    pub created: Milliseconds,
}

impl From<&Key> for KeyPlacement {
    fn from(key: &Key) -> Self {
        Self { handle: key.handle, token: key.token, created: key.created }
    }
}

/// A snapshot of the cluster's nodes, taken for one request. It determines which nodes respond and
/// which hold a key, taking any injected fault into account.
#[derive(Clone)]
pub(crate) struct Nodes {
    cluster: Arc<Cluster>,
    snapshot: Arc<Snapshot>,
    /// The node that the session used last.
    last: NodeId,
    /// Whether the session is restricted to a single node, the one in the `last` field. The other
    /// nodes are then treated as not responding.
    is_pinned: bool,
    fault: Option<Fault>,
}

impl Nodes {
    /// Takes a snapshot of the cluster's nodes. `last` is the node that the session used most
    /// recently.
    pub fn new(cluster: &Arc<Cluster>, last: NodeId, is_pinned: bool) -> Self {
        let snapshot = cluster.current_snapshot();
        Self { cluster: Arc::clone(cluster), snapshot, last, is_pinned, fault: None }
    }

    /// Attaches the fault that the request triggered, if any.
    pub fn with_fault(self, fault: Option<Fault>) -> Self {
        Self { fault, ..self }
    }

    /// The settings as of the start of the request.
    pub fn settings(&self) -> &Settings {
        &self.snapshot.settings
    }

    /// The time on the cluster's clock.
    pub fn now(&self) -> Milliseconds {
        self.cluster.clock().now()
    }

    /// Returns the node that serves the session's requests. This is the node that it used last. If
    /// that node doesn't respond, the session fails over to the next one that does.
    pub fn session_node(&self) -> NodeId {
        let nodes = &self.settings().nodes;
        let last_index = nodes.iter().position(|node| node.id == self.last).unwrap_or(0);
        let (before, after) = nodes.split_at(last_index);
        let next = after.iter().chain(before).find(|node| self.responds(node));
        next.map_or(self.last, |node| node.id)
    }

    /// Whether the cluster is reachable and at least one node responds.
    pub fn any_responds(&self) -> bool {
        let settings = self.settings();
        !settings.unreachable && settings.nodes.iter().any(|node| self.responds(node))
    }

    /// Whether the session's node or any other responding node has tampered firmware.
    pub fn any_is_tampered(&self) -> bool {
        let mut tampered = self.settings().nodes.iter().filter(|node| node.tampered);
        tampered.any(|node| node.id == self.session_node() || self.responds(node))
    }

    /// Returns the injected fault's error code, and whether the request fails before or after
    /// taking effect (always before, for a read-only operation). Returns `None` if no fault fails
    /// the request.
    pub fn fault_refusal(&self, operation: Operation) -> Option<(ReturnCode, Stop)> {
        let (code, stop) = self.fault.as_ref()?.refusal(self.session_node())?;
        Some((code, if operation.changes_something() { stop } else { Stop::Before }))
    }

    /// Returns a status of `code` for each node. A node that doesn't respond gets
    /// `SERVER_UNAVAILABLE` instead, and one with an injected error gets that error.
    pub fn everywhere(&self, code: ReturnCode) -> Vec<NodeStatus> {
        self.statuses(|_| code)
    }

    /// Returns the per-node statuses for a request that failed with `code`. Most errors list all
    /// nodes.
    ///
    /// An error injected on the session's node lists just that node, whatever its code. So does
    /// `WRITE_REFUSED`. `ACCESS_DENIED` lists none, because no node was contacted.
    /// `POLICY_VIOLATION` lists the first node as unavailable.
    pub fn refused_on(&self, code: ReturnCode) -> Vec<NodeStatus> {
        let node = self.session_node();
        let is_injected = self.injected_status() == Some(NodeStatus { node, code });
        if is_injected || code == ReturnCode::WRITE_REFUSED {
            return vec![NodeStatus { node, code }];
        }

        match code {
            ReturnCode::ACCESS_DENIED => Vec::new(),
            ReturnCode::POLICY_VIOLATION => {
                let Some(first_node) = self.settings().nodes.first() else { return Vec::new() };
                vec![NodeStatus { node: first_node.id, code: ReturnCode::SERVER_UNAVAILABLE }]
            }
            _ => self.everywhere(code),
        }
    }

    /// Returns a status for each node: success if it holds `key`, or the code `absent` if it
    /// doesn't. A node that is down or has an injected error reports that instead. For a session
    /// key, only the node that created it is listed.
    pub fn held_on(&self, key: &Key, absent: ReturnCode) -> Vec<NodeStatus> {
        self.key_statuses(key, |_| absent)
    }

    /// The status of each node after a key was stored.
    pub fn stored_on(&self, key: &Key) -> Vec<NodeStatus> {
        self.key_statuses(key, |node| {
            if self.is_read_only(node) {
                ReturnCode::WRITE_REFUSED
            } else {
                ReturnCode::NOT_SYNCHRONIZED
            }
        })
    }

    /// The status of each node after a key was changed. Read-only nodes report `WRITE_REFUSED`. For
    /// a session key, only its own node is listed.
    pub fn changed_on(&self, handle: Handle, token: bool) -> Vec<NodeStatus> {
        let mut statuses = self.statuses(|node| {
            if self.is_read_only(node) { ReturnCode::WRITE_REFUSED } else { ReturnCode::SUCCESS }
        });
        if !token {
            statuses.retain(|status| status.node == self.home(handle));
        }
        statuses
    }

    /// Fails with `WRITE_REFUSED` if the session's node is read-only. Call this before making a
    /// change.
    pub fn check_writable(&self) -> Outcome<()> {
        let session_node = self.session_node();
        let node = self.settings().nodes.iter().find(|node| node.id == session_node);
        if node.is_some_and(|node| self.is_read_only(node)) {
            return Err(ReturnCode::WRITE_REFUSED.into());
        }
        Ok(())
    }

    /// Whether any responding node holds the key.
    pub fn hold(&self, key: KeyPlacement) -> bool {
        self.settings().nodes.iter().any(|node| self.holds(node, key))
    }

    /// Whether every node is known to hold every token key, so that per-key checks can be skipped.
    pub fn hold_everything(&self) -> bool {
        if !self.has_no_outages() {
            return false;
        }
        let nodes = &self.settings().nodes;
        nodes.iter().all(|node| self.responds(node) && node.synchronization_delay == 0)
    }

    /// Whether every node is always up and writable, with no past or scheduled outage.
    pub fn has_no_outages(&self) -> bool {
        self.snapshot.timelines.iter().all(Timeline::is_empty)
    }

    /// Whether a session key is lost because its node has gone down since the key was created.
    pub fn have_lost(&self, key: KeyPlacement) -> bool {
        let home = self.home(key.handle);
        let node = self.settings().nodes.iter().find(|node| node.id == home);
        let timeline = node.and_then(|node| self.timeline(node));
        timeline.is_some_and(|timeline| timeline.went_down_since(key.created, self.now()))
    }

    /// Returns how long it takes for all scheduled outages and recoveries to happen, plus the
    /// longest key synchronization delay.
    pub fn time_to_settle(&self) -> Milliseconds {
        let now = self.now();
        let timelines = &self.snapshot.timelines;
        let changes = timelines.iter().filter_map(|timeline| timeline.last_change(now));
        let until_last_change = changes.max().unwrap_or(now) - now;

        let delays = self.settings().nodes.iter().map(|node| node.synchronization_delay);
        let longest_delay = delays.max().unwrap_or(0);

        until_last_change.saturating_add(longest_delay)
    }

    /// Returns the node that created a key, which is encoded in the handle. Falls back to the
    /// session's node if a handle from the cluster file refers to a nonexistent node.
    fn home(&self, handle: Handle) -> NodeId {
        let node_exists = self.settings().nodes.iter().any(|node| node.id == handle.node());
        if node_exists { handle.node() } else { self.session_node() }
    }

    /// Whether `node` answers this request: the session isn't pinned to another node, and neither
    /// an injected fault nor an outage has taken it down.
    fn responds(&self, node: &Node) -> bool {
        let is_pinned_elsewhere = self.is_pinned && node.id != self.last;
        if is_pinned_elsewhere {
            return false;
        }
        if let Some(fault) = &self.fault
            && fault.down
            && fault.node == Some(node.id)
        {
            return false;
        }

        let Some(timeline) = self.timeline(node) else { return true };
        // Reading the clock is comparatively slow, so skip it if the node has no outages.
        timeline.is_empty() || timeline.is_up(self.now())
    }

    /// Returns the node ID and error code of the injected fault, if it specifies both.
    fn injected_status(&self) -> Option<NodeStatus> {
        let fault = self.fault.as_ref()?;
        Some(NodeStatus { node: fault.node?, code: fault.code? })
    }

    /// Whether a node responds and holds the key. The node that created the key has it immediately,
    /// and the others get a token key after synchronization. A session key stays on its node, and
    /// is lost when that node goes down.
    fn holds(&self, node: &Node, key: KeyPlacement) -> bool {
        let Some(timeline) = self.timeline(node) else { return false };
        if !self.responds(node) {
            return false;
        }

        let is_creator = node.id == self.home(key.handle);
        if key.token {
            let delay = node.synchronization_delay;
            return is_creator || timeline.has_received(key.created, delay, self.now());
        }

        if !is_creator {
            return false;
        }
        // Reading the clock is comparatively slow, so skip it if the node has no outages.
        timeline.is_empty() || !timeline.went_down_since(key.created, self.now())
    }

    fn is_read_only(&self, node: &Node) -> bool {
        self.timeline(node).is_some_and(|timeline| timeline.is_read_only(self.now()))
    }

    fn timeline(&self, node: &Node) -> Option<&Timeline> {
        let index = self.settings().nodes.iter().position(|candidate| candidate.id == node.id)?;
        self.snapshot.timelines.get(index)
    }

    /// Returns a status for each node: success if it holds `key`, or the code `absent(node)` if it
    /// doesn't. A node that is down or has an injected error reports that instead. For a session
    /// key, only the node that created it is listed.
    fn key_statuses(&self, key: &Key, absent: impl Fn(&Node) -> ReturnCode) -> Vec<NodeStatus> {
        let mut statuses = self.statuses(|node| {
            if self.holds(node, key.into()) { ReturnCode::SUCCESS } else { absent(node) }
        });
        if !key.token {
            statuses.retain(|status| status.node == self.home(key.handle));
        }
        statuses
    }

    /// Returns each node's status: `SERVER_UNAVAILABLE` if it doesn't respond, the injected return
    /// code if a fault targets it, and otherwise the result of `usual_code`.
    fn statuses(&self, usual_code: impl Fn(&Node) -> ReturnCode) -> Vec<NodeStatus> {
        let nodes = &self.settings().nodes;
        let mut statuses = Vec::with_capacity(nodes.len());
        for node in nodes {
            let code = if !self.responds(node) {
                ReturnCode::SERVER_UNAVAILABLE
            } else if let Some(injected) = self.injected_status()
                && injected.node == node.id
            {
                injected.code
            } else {
                usual_code(node)
            };
            statuses.push(NodeStatus { node: node.id, code });
        }
        statuses
    }
}
