//! Fault injection. Faults form an ordered list, and a request triggers the first one that matches
//! and isn't used up.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use crate::cluster::locked;
use crate::types::{Milliseconds, NodeId, ReturnCode};

/// The kinds of requests that a fault can be limited to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Creates or imports a key, or creates a user, certificate or trust anchor.
    Create,
    /// Deletes a key, user, certificate or trust anchor.
    Delete,
    /// Changes a key, user, certificate or cluster setting.
    Set,
    /// Searches for keys or certificates.
    Find,
    /// Uses or exports a key.
    Use,
    /// Logs in.
    Login,
    /// Logs out.
    Logout,
    /// Requests, approves, deletes or lists quorum tokens.
    Token,
    /// Makes a read-only request that fits none of the kinds above.
    Read,
}

/// Maps the operation names used in fault specifications to operations.
pub const OPERATIONS: [(&str, Operation); 9] = [
    ("create", Operation::Create),
    ("delete", Operation::Delete),
    ("set", Operation::Set),
    ("find", Operation::Find),
    ("use", Operation::Use),
    ("login", Operation::Login),
    ("logout", Operation::Logout),
    ("token", Operation::Token),
    ("read", Operation::Read),
];

impl Operation {
    /// Whether the request goes to every node, rather than only to the session's node.
    fn reaches_every_node(self) -> bool {
        !matches!(self, Self::Use | Self::Read)
    }

    /// Returns true if the operation modifies the cluster or the session's login. If it doesn't,
    /// aborting the request after it takes effect is the same as aborting it before.
    pub(crate) fn changes_something(self) -> bool {
        !matches!(self, Self::Find | Self::Use | Self::Read)
    }
}

/// The requests that a fault applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// Matches any request except `Session::ping` and `Session::generate_random`. Only
    /// `Target::Command` matches those two.
    Any,
    /// Matches requests of this kind, such as logins, regardless of which command sends them.
    Operation(Operation),
    /// Requests sent by the named command.
    Command(&'static str),
}

/// When an injected fault aborts a request: before or after it takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// The request is aborted before it has any effect.
    Before,
    /// After the request has taken effect: only the response is lost.
    After,
}

/// An injected fault. If no effect is configured, the matching request succeeds normally.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// Which requests trigger the fault.
    pub target: Target,
    /// The node that fails, or `None` to affect the whole request.
    pub node: Option<NodeId>,
    /// The name of the user whose requests fail, case-insensitive; `None` for all users.
    pub user: Option<String>,
    /// How many times the fault can trigger, or `None` for no limit.
    pub times: Option<u32>,
    /// The error code to inject, if any.
    pub code: Option<ReturnCode>,
    /// How long the response is delayed.
    pub delay: Milliseconds,
    /// Whether to simulate an outage of the node or cluster, so that the request gets no response.
    ///
    /// Combined with `Stop::Before`, this means that the session is lost instead. Use
    /// `losing_session` to set that combination.
    pub down: bool,
    /// The point at which the request is aborted.
    pub stop: Option<Stop>,
}

impl Fault {
    /// Makes the fault also end the session, which discards its login and session keys.
    #[must_use]
    pub fn losing_session(self) -> Self {
        // A lost session is encoded as `down` plus `Stop::Before`, which has no other meaning. A
        // separate field would break programs that construct a `Fault`.
        Self { down: true, stop: Some(Stop::Before), ..self }
    }

    /// Whether the fault ends the session.
    #[must_use]
    pub fn loses_session(&self) -> bool {
        self.down && self.stop == Some(Stop::Before)
    }

    /// Validates the combination of settings.
    ///
    /// # Errors
    /// Returns a user-facing message that describes the problem.
    pub fn check(&self) -> Result<(), &'static str> {
        if self.times == Some(0) {
            return Err("times begins at 1");
        }
        if self.code == Some(ReturnCode::SUCCESS) {
            return Err("code 0 means success: choose another code");
        }

        // A lost session also sets `down`, but isn't an outage.
        let is_outage = self.down && !self.loses_session();
        let has_code_or_stop = self.code.is_some() || self.stop.is_some();
        if is_outage && has_code_or_stop {
            return Err("what is down neither answers nor stops");
        }

        if self.node.is_some() {
            if self.stop.is_some() {
                return Err("a node does not stop: leave it out");
            }
            if self.code.is_none() && !self.down {
                return Err("a node needs code or down");
            }
        }
        Ok(())
    }

    /// Returns the error code that the request fails with, and whether it fails before or after
    /// taking effect. Returns `None` if the fault doesn't fail the request as a whole.
    ///
    /// The code defaults to `DAEMON_UNREACHABLE`, or to `INVALID_SESSION` if the session is lost.
    pub(crate) fn refusal(&self, session_node: NodeId) -> Option<(ReturnCode, Stop)> {
        if !self.fails_whole_request(session_node) {
            return None;
        }

        let code = match self.code {
            Some(code) => code,
            None if self.loses_session() => ReturnCode::INVALID_SESSION,
            None => ReturnCode::DAEMON_UNREACHABLE,
        };
        Some((code, self.stop.unwrap_or(Stop::Before)))
    }

    fn fails_whole_request(&self, session_node: NodeId) -> bool {
        match self.node {
            None => self.code.is_some() || self.down || self.stop.is_some(),
            // A fault on one node counts only if it makes the session's own node return an error.
            Some(node) => self.code.is_some() && node == session_node,
        }
    }
}

/// The properties of a request that faults are matched against.
#[derive(Clone, Copy, Debug)]
pub struct RequestInfo<'a> {
    /// The name of the client command that sent the request, or empty if there is none.
    pub command: &'a str,
    /// The kind of request, for matching faults that target a whole category, such as `find`.
    pub operation: Operation,
    /// The name of the user who is logging in or, for other requests, who is already logged in.
    pub user: Option<&'a str>,
}

impl From<Operation> for RequestInfo<'_> {
    fn from(operation: Operation) -> Self {
        Self { command: "", operation, user: None }
    }
}

impl Fault {
    pub(crate) fn matches(&self, request: RequestInfo<'_>, recipients: Recipients) -> bool {
        self.matches_target(request, recipients)
            && self.matches_node(request.operation, recipients)
            && self.matches_user(request.user)
    }

    /// Whether the fault's target covers the request.
    fn matches_target(&self, request: RequestInfo<'_>, recipients: Recipients) -> bool {
        // Some requests trigger only the faults that name their command.
        let must_be_named = matches!(recipients, Recipients::ByName(_));
        match self.target {
            Target::Any => !must_be_named,
            Target::Operation(operation) => !must_be_named && operation == request.operation,
            Target::Command(command) => {
                // A fault that stops a command after its change skips the reads that precede it.
                let precedes_change = matches!(recipients, Recipients::BeforeChange(_));
                if precedes_change && self.stop == Some(Stop::After) {
                    return false;
                }
                command == request.command
            }
        }
    }

    /// Whether the request reaches the node that the fault is limited to, if any.
    fn matches_node(&self, operation: Operation, recipients: Recipients) -> bool {
        let Some(node) = self.node else { return true };
        match recipients {
            Recipients::Only(id) | Recipients::ByName(id) | Recipients::BeforeChange(id) => {
                node == id
            }
            Recipients::First(id) => operation.reaches_every_node() || node == id,
        }
    }

    fn matches_user(&self, user: Option<&str>) -> bool {
        let Some(name) = &self.user else { return true };
        user.is_some_and(|user| user.eq_ignore_ascii_case(name))
    }
}

/// The nodes that a session talks to.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Recipients {
    /// Requests go to this node first. Some, such as creating a key, then go on to the other nodes.
    First(NodeId),
    /// Requests go only to the given node.
    Only(NodeId),
    /// Like `Only`, but a fault triggers only if it names the request's command. This keeps a ping
    /// from using up a fault meant for `any` or `read` requests.
    ByName(NodeId),
    /// Like `Only`, for a read that precedes a change by the same command. A fault that stops that
    /// command after it takes effect waits for the change.
    BeforeChange(NodeId),
}

/// A fault, and the number of requests that have triggered it.
#[derive(Clone, Debug)]
struct CountedFault {
    fault: Fault,
    count: Arc<AtomicU32>,
}

impl CountedFault {
    /// Counts one more trigger. Returns false if the fault is already used up.
    fn try_trigger(&self) -> bool {
        let update = self.count.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |count| {
            let is_used_up = self.fault.times.is_some_and(|limit| count >= limit);
            if is_used_up { None } else { Some(count.saturating_add(1)) }
        });
        update.is_ok()
    }
}

/// The faults in the order in which they are matched, with their trigger counts.
#[derive(Debug, Default)]
pub(crate) struct FaultQueue {
    entries: Vec<CountedFault>,
    shared: LostSessions,
}

/// A shared record of how many times each of a cluster's faults has triggered. Despite the name, it
/// covers all faults, not just those that end a session.
///
/// A program may recover from a fault by reopening the cluster. The record outlives the cluster, so
/// a fault that was used up doesn't trigger again.
#[derive(Clone, Debug, Default)]
pub struct LostSessions(Arc<Mutex<Vec<CountedFault>>>);

impl FaultQueue {
    /// Replaces the queued faults with `faults`. A fault that was already queued keeps its trigger
    /// count, so adding a fault doesn't reset the others.
    pub fn replace(&mut self, faults: Vec<Fault>) {
        let mut shared_entries = locked(&self.shared.0);
        let mut old_entries = VecDeque::from(std::mem::take(&mut *shared_entries));

        self.entries.clear();
        for fault in faults {
            if let Some(index) = old_entries.iter().position(|entry| entry.fault == fault)
                && let Some(old_entry) = old_entries.remove(index)
            {
                self.entries.push(old_entry);
            } else {
                self.entries.push(CountedFault { fault, count: Arc::default() });
            }
        }

        // Publish the new list. Both copies refer to the same counters.
        shared_entries.clone_from(&self.entries);
    }

    /// Keeps the faults' trigger counts in `shared` from now on, so that reopening the cluster
    /// doesn't reset them.
    pub fn share_counts(&mut self, shared: LostSessions) {
        self.shared = shared;
        self.replace(self.all());
    }

    /// The faults that no request has triggered.
    pub fn unused(&self) -> Vec<Fault> {
        let unused = self.entries.iter().filter(|entry| entry.count.load(Ordering::Relaxed) == 0);
        unused.map(|entry| entry.fault.clone()).collect()
    }

    pub fn all(&self) -> Vec<Fault> {
        self.entries.iter().map(|entry| entry.fault.clone()).collect()
    }

    /// Notes that a coordinator has triggered the fault at `index`, so that it counts as used.
    pub fn mark_used(&self, index: usize) {
        if let Some(entry) = self.entries.get(index) {
            entry.count.store(1, Ordering::Relaxed);
        }
    }

    pub fn targets(&self, command: &str) -> bool {
        self.entries
            .iter()
            .any(|entry| matches!(entry.fault.target, Target::Command(name) if name == command))
    }

    /// Returns the first fault that matches `request` and hasn't reached its `times` limit, and
    /// increments that fault's trigger count.
    pub fn take(&self, request: RequestInfo<'_>, recipients: Recipients) -> Option<Fault> {
        for entry in &self.entries {
            if entry.fault.matches(request, recipients) && entry.try_trigger() {
                return Some(entry.fault.clone());
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fault(code: u32) -> Fault {
        Fault {
            target: Target::Any,
            node: None,
            user: None,
            times: Some(1),
            code: Some(ReturnCode(code)),
            delay: 0,
            down: false,
            stop: None,
        }
    }

    fn seen<'a>(operation: Operation, command: &'a str, user: Option<&'a str>) -> RequestInfo<'a> {
        RequestInfo { command, operation, user }
    }

    fn codes(queue: &FaultQueue, seen: RequestInfo<'_>, count: usize) -> Vec<u32> {
        let code =
            |fault: Option<Fault>| fault.and_then(|fault| fault.code).map_or(0, |code| code.0);
        (0..count).map(|_| code(queue.take(seen, Recipients::First(0)))).collect()
    }

    fn queue(faults: Vec<Fault>) -> FaultQueue {
        let mut queue = FaultQueue::default();
        queue.replace(faults);
        queue
    }

    #[test]
    fn faults_are_used_up_in_order() {
        let pass = Fault { code: None, ..fault(0) };
        let queue = queue(vec![pass, fault(5), Fault { times: Some(2), ..fault(6) }]);
        assert_eq!(codes(&queue, seen(Operation::Use, "sign", None), 2), [0, 5]);
        assert_eq!(queue.unused(), [Fault { times: Some(2), ..fault(6) }]);
        assert_eq!(codes(&queue, seen(Operation::Use, "sign", None), 4), [6, 6, 0, 0]);
        assert_eq!(queue.unused(), []);
    }

    #[test]
    fn fault_without_a_repeat_limit_keeps_later_faults_from_triggering() {
        let queue = queue(vec![Fault { times: None, ..fault(5) }, fault(6)]);
        assert_eq!(codes(&queue, seen(Operation::Use, "sign", None), 3), [5, 5, 5]);
    }

    #[test]
    fn only_matching_requests_trigger_a_fault() {
        let find = Fault { target: Target::Operation(Operation::Find), ..fault(1) };
        let sign = Fault { target: Target::Command("sign"), ..fault(2) };
        let alice = Fault { user: Some(String::from("alice")), ..fault(3) };
        let other_node = Fault { node: Some(2), ..fault(4) };
        let queue = queue(vec![find, sign, alice, other_node]);
        // A verify request goes only to the session's node.
        assert_eq!(codes(&queue, seen(Operation::Use, "verify", None), 1), [0]);
        assert_eq!(codes(&queue, seen(Operation::Use, "verify", Some("alice")), 2), [3, 0]);
        assert_eq!(codes(&queue, seen(Operation::Use, "sign", Some("bob")), 2), [2, 0]);
        assert_eq!(codes(&queue, seen(Operation::Find, "findKey", Some("bob")), 3), [1, 4, 0]);
    }

    #[test]
    fn replacing_the_fault_list_keeps_trigger_counts_of_remaining_faults() {
        let sign = seen(Operation::Use, "sign", None);
        let mut queue = queue(vec![fault(1), fault(2)]);
        assert_eq!(codes(&queue, sign, 1), [1]);
        queue.replace(vec![fault(1), fault(2), fault(1)]);
        assert_eq!(codes(&queue, sign, 3), [2, 1, 0]);
        queue.replace(Vec::new());
        queue.replace(vec![fault(1)]);
        assert_eq!(codes(&queue, sign, 2), [1, 0]);
    }

    #[test]
    fn reopening_a_cluster_does_not_reset_how_often_a_fault_has_triggered() {
        let (sign, shared) = (seen(Operation::Use, "sign", None), LostSessions::default());
        let open = || {
            let mut queue = queue(vec![Fault { times: Some(3), ..fault(1) }]);
            queue.share_counts(shared.clone());
            queue
        };
        let (first, second) = (open(), open());
        assert_eq!([codes(&first, sign, 1), codes(&second, sign, 1)], [[1], [1]]);
        drop(first);
        assert_eq!(codes(&open(), sign, 2), [1, 0]);
        assert_eq!(codes(&second, sign, 1), [0]);
    }

    #[test]
    fn fault_with_contradictory_settings_is_rejected() {
        let node = Fault { node: Some(1), ..fault(5) };
        assert!(node.check().is_ok() && fault(5).check().is_ok());
        for wrong in [
            Fault { times: Some(0), ..fault(5) },
            fault(0),
            Fault { down: true, ..fault(5) },
            Fault { stop: Some(Stop::Before), ..node.clone() },
            Fault { code: None, ..node },
        ] {
            assert!(wrong.check().is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn injected_failure_reports_an_unreachable_daemon_unless_it_has_its_own_code() {
        let nobody = ReturnCode::DAEMON_UNREACHABLE;
        let silent = Fault { code: None, ..fault(0) };
        assert_eq!(silent.refusal(0), None);
        assert_eq!(fault(5).refusal(0), Some((ReturnCode(5), Stop::Before)));
        let stop = |stop| Fault { stop: Some(stop), ..silent.clone() };
        assert_eq!(stop(Stop::After).refusal(0), Some((nobody, Stop::After)));
        assert_eq!(Fault { down: true, ..silent.clone() }.refusal(0), Some((nobody, Stop::Before)));
        let node = Fault { node: Some(1), ..fault(5) };
        assert_eq!(node.refusal(0), None);
        assert_eq!(node.refusal(1), Some((ReturnCode(5), Stop::Before)));
    }
}
