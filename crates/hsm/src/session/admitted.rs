//! Begins and ends requests: applies any injected fault, selects a node, and builds the response.

use std::cell::Cell;

use crate::cluster::coordinator::{Coordinator, Request};
use crate::cluster::fault::{Fault, Operation, Recipients, RequestInfo, Stop};
use crate::cluster::nodes::Nodes;
use crate::crypto::seal::SealingKey;
use crate::session::Session;
use crate::session::login::{CryptoUser, Login};
use crate::session::pending_event::PendingEvent;
use crate::types::{
    Answer, LoginType, Milliseconds, NodeId, NodeStatus, Outcome, Reason, Refusal, ReturnCode,
    Status, UserId, UserType,
};

/// A request in progress. Cluster operations are methods of this type.
///
/// Create one with [`Session::begin`] or a similar method, such as `begin_on_each`. Except for
/// `begin_without_fault`, these apply injected faults, so an operation can't skip a fault by
/// accident. Several operations on the same `Admitted` count as one request, and get the same
/// fault.
pub struct Admitted<'s> {
    pub(crate) session: &'s mut Session,
    pub(crate) nodes: Nodes,
    /// Why the request was rejected, if it was, such as an injected fault or no reachable node. Its
    /// operations return this error.
    refusal: Option<Refusal>,
    /// The error code that an injected fault returns after the request has taken effect.
    fault_after: Option<ReturnCode>,
    /// True once the node has confirmed that the user still exists.
    is_user_confirmed: Cell<bool>,
    pub(crate) pending_event: PendingEvent,
}

/// What a request to several nodes carries from one node to the next.
#[derive(Default)]
struct Broadcast {
    is_sent: bool,
    /// The injected fault, unless it is limited to one node.
    fault: Option<Fault>,
}

impl Session {
    /// Begins a request, applying any matching fault and waiting out its delay. If the request is
    /// rejected, all of its operations fail.
    pub fn begin<'r>(&mut self, request: impl Into<RequestInfo<'r>>) -> Admitted<'_> {
        self.begin_with(request.into(), self.recipients(), &mut Broadcast::default())
    }

    /// Begins a read that `command` follows with a second request, which makes its change.
    #[doc(hidden)]
    pub fn begin_before_change(&mut self, command: &str) -> Admitted<'_> {
        let request = RequestInfo { command, operation: Operation::Read, user: None };
        self.begin_with(request, Recipients::BeforeChange, &mut Broadcast::default())
    }

    /// Fills `bytes` with random data from the session's node. Injected faults apply as they do for
    /// [`Session::ping`].
    #[must_use]
    pub fn generate_random(&mut self, command: &str, bytes: &mut [u8]) -> Answer<()> {
        let answer = self.ping(command);
        if answer.value.is_some() {
            self.fill_random(bytes);
        }
        answer
    }

    /// Sends a request that needs no login and has no effect.
    ///
    /// An injected fault applies only if it targets `command` by name. Programs send such requests
    /// incidentally, and would otherwise use up a fault meant for other requests, such as any read.
    #[must_use]
    pub fn ping(&mut self, command: &str) -> Answer<()> {
        let request = RequestInfo { command, operation: Operation::Read, user: None };
        Answer::local(
            self.begin_with(request, Recipients::ByName, &mut Broadcast::default()).check(),
        )
    }

    /// Begins the same request on several nodes, given one session per node. An injected fault
    /// affects all of those nodes, unless it targets a single node.
    pub fn begin_on_each<'s, 'r>(
        sessions: &'s mut [Self],
        request: impl Into<RequestInfo<'r>>,
    ) -> Vec<Admitted<'s>> {
        let request = request.into();
        let mut broadcast = Broadcast::default();

        let mut requests = Vec::new();
        for session in sessions {
            requests.push(session.begin_with(request, session.recipients(), &mut broadcast));
        }
        requests
    }

    pub(crate) fn coordinator(&self) -> Option<&dyn Coordinator> {
        self.cluster.coordinator()
    }

    /// Returns the `Recipients` variant for this session's requests. A pinned session reaches just
    /// its own node, while other sessions reach the whole cluster through theirs.
    fn recipients(&self) -> fn(NodeId) -> Recipients {
        if self.is_pinned { Recipients::Only } else { Recipients::First }
    }

    /// Begins a request on one node. `broadcast` lets a request to several nodes use the same
    /// injected fault on each.
    fn begin_with(
        &mut self,
        request: RequestInfo<'_>,
        recipients: fn(NodeId) -> Recipients,
        broadcast: &mut Broadcast,
    ) -> Admitted<'_> {
        let nodes = self.find_nodes();
        let node = nodes.session_node();

        let fault = match self.take_fault(request, recipients(node), broadcast) {
            Ok(fault) => fault,
            Err(error) => {
                let refusal = Refusal::explained(ReturnCode::DAEMON_UNREACHABLE, error.to_string());
                return self.admit(nodes, request.operation, Err(refusal));
            }
        };

        let delivery = self.deliver(fault.as_ref(), node);
        self.admit(nodes.with_fault(fault), request.operation, delivery)
    }

    /// Returns the fault that the request triggered on an earlier node, or else takes the next
    /// matching fault from the cluster.
    fn take_fault(
        &self,
        request: RequestInfo<'_>,
        recipients: Recipients,
        broadcast: &mut Broadcast,
    ) -> std::io::Result<Option<Fault>> {
        // A request to several nodes counts as new only on the first of them.
        let is_new = !broadcast.is_sent;
        broadcast.is_sent = true;
        if broadcast.fault.is_some() {
            return Ok(broadcast.fault.clone());
        }

        let user = request.user.or(self.login.as_ref().map(Login::name));
        let info = RequestInfo { user, ..request };
        let fault = self.cluster.take_fault(Request { info, is_new, recipients })?;

        // The request's other nodes get the fault too, unless it is limited to one node. Clear its
        // delay, because nodes respond in parallel and the client should wait only once.
        if let Some(fault) = &fault
            && fault.node.is_none()
        {
            broadcast.fault = Some(Fault { delay: 0, ..fault.clone() });
        }
        Ok(fault)
    }

    /// Simulates sending a request to `node`, by waiting out the fault's delay. Fails if the user
    /// cancels the wait, or if the fault ends the client's sessions.
    fn deliver(&mut self, fault: Option<&Fault>, node: NodeId) -> Outcome<()> {
        let delay = fault.map_or(0, |fault| self.response_delay(fault, node));
        let wait_outcome = self.wait("the cluster's response", delay);
        if delay > 0 {
            self.cluster.synchronize_clock();
        }

        // The sessions are lost even if the user has canceled the wait.
        if let Some(fault) = fault
            && fault.loses_session()
            && let Some((code, _)) = fault.refusal(node)
        {
            self.end_client_sessions();
            return Err(Refusal { code, ..Reason::SessionLost.into() });
        }
        wait_outcome
    }

    /// How long a fault holds up the response. A client retries a busy HSM until it times out.
    fn response_delay(&self, fault: &Fault, node: NodeId) -> Milliseconds {
        let is_hsm_busy = fault.refusal(node) == Some((ReturnCode::IN_PROGRESS, Stop::Before));
        if is_hsm_busy { fault.delay.saturating_add(self.retry_limit) } else { fault.delay }
    }

    /// Begins a request that bypasses fault injection, for requests that the client makes on its
    /// own.
    pub fn begin_without_fault(&mut self) -> Admitted<'_> {
        let nodes = self.find_nodes();
        self.admit(nodes, Operation::Read, Ok(()))
    }

    /// Creates the request. It is rejected if its `delivery` failed, no node responds, or a fault
    /// stops it before it takes effect.
    fn admit(&mut self, nodes: Nodes, operation: Operation, delivery: Outcome<()>) -> Admitted<'_> {
        let mut refusal = None;
        let mut fault_after = None;
        if let Err(error) = delivery {
            refusal = Some(error);
        } else if !nodes.any_responds() {
            refusal = Some(ReturnCode::DAEMON_UNREACHABLE.into());
        } else if let Some((code, stop)) = nodes.fault_refusal(operation) {
            match stop {
                Stop::Before => refusal = Some(code.into()),
                // The request will take effect, and then report this code instead of its result.
                Stop::After => fault_after = Some(code),
            }
        }

        Admitted {
            session: self,
            nodes,
            refusal,
            fault_after,
            is_user_confirmed: Cell::new(false),
            pending_event: PendingEvent::default(),
        }
    }

    /// Returns the nodes' current status. If the session's node has gone down, the session loses
    /// that node's session keys and, unless it is pinned, fails over to another node and stays
    /// there.
    fn find_nodes(&mut self) -> Nodes {
        self.log_out_if_session_lost();
        let nodes = self.nodes();
        self.node = nodes.session_node();
        self.forget_lost_keys(&nodes);
        self.trim_log();

        // Discard the rows prefetched for the previous request, because other sessions may have
        // changed them.
        self.state().forget();
        nodes
    }
}

/// A logged-in crypto officer, with the key that decrypts the cluster's records.
pub(crate) struct Officer<'a> {
    pub id: UserId,
    pub cluster_key: &'a SealingKey,
}

impl Admitted<'_> {
    /// Whether an injected fault fails the request after it has taken effect.
    #[doc(hidden)]
    #[must_use]
    pub fn loses_response(&self) -> bool {
        self.fault_after.is_some()
    }

    /// Checks that the request can proceed. Fails if, for example, an injected fault rejected it or
    /// no node is reachable.
    pub(crate) fn check(&self) -> Outcome<()> {
        match &self.refusal {
            Some(refusal) => Err(refusal.clone()),
            None => Ok(()),
        }
    }

    /// The current login, provided that the user still exists on the session's node.
    pub(crate) fn login(&self) -> Outcome<&Login> {
        self.check()?;
        let login = self.session.login()?;
        // Check at most once per request.
        if self.is_user_confirmed.get() {
            return Ok(login);
        }

        self.confirm_user_exists(login)?;
        self.is_user_confirmed.set(true);
        Ok(login)
    }

    /// Checks that the user of `login` still exists on the session's node.
    fn confirm_user_exists(&self, login: &Login) -> Outcome<()> {
        let node = self.nodes.session_node();
        let cache = self.session.cache()?;
        // An earlier request's check still holds if the database hasn't changed since.
        if cache.as_ref().is_some_and(|cache| cache.is_user_confirmed_on(node)) {
            return Ok(());
        }

        login.check(&self.session.state().read(), node)?;
        if let Some(mut cache) = cache {
            cache.confirm_user_on(node);
        }
        Ok(())
    }

    /// Returns the logged-in user. Fails unless that is a crypto user.
    pub(crate) fn require_crypto_user(&self) -> Outcome<CryptoUser<'_>> {
        let login = self.login()?;
        if login.user_type() != UserType::CryptoUser {
            return Err(ReturnCode::INVALID_USER_TYPE.into());
        }
        Ok(login.as_crypto_user())
    }

    pub(crate) fn is_officer(&self) -> Outcome<bool> {
        Ok(LoginType::of(self.login()?.user_type()) == LoginType::CryptoOfficer)
    }

    /// Returns the logged-in user. Fails unless that is a crypto officer.
    pub(crate) fn require_officer(&self) -> Outcome<Officer<'_>> {
        if !self.is_officer()? {
            return Err(ReturnCode::INVALID_USER_TYPE.into());
        }
        let login = self.session.login()?;
        Ok(Officer { id: login.user, cluster_key: &login.cluster_key })
    }

    pub(crate) fn fips_mode(&self) -> bool {
        self.nodes.settings().fips_mode
    }

    /// Builds the response to a request that involves all nodes. On success, `outcome` supplies the
    /// per-node statuses. On failure, they are derived from the error code.
    pub(crate) fn answer<T>(&self, outcome: Outcome<(T, Vec<NodeStatus>)>) -> Answer<T> {
        self.end_event(|| match &outcome {
            Ok((_, nodes)) => nodes.clone(),
            Err(refusal) => self.nodes.refused_on(refusal.code),
        });

        // An injected fault may replace the response to a request that has taken effect.
        let reported_outcome = match self.fault_after {
            Some(code) if outcome.is_ok() => Err(code.into()),
            _ => outcome,
        };
        self.answer_lookup(reported_outcome)
    }

    /// Like [`Admitted::answer`], for a lookup that may precede a change in the same request. A
    /// fault that loses the response must wait for that change.
    pub(crate) fn answer_lookup<T>(&self, outcome: Outcome<(T, Vec<NodeStatus>)>) -> Answer<T> {
        match outcome {
            Ok((value, nodes)) => Answer {
                status: Status { code: ReturnCode::SUCCESS, nodes: Some(nodes), detail: None },
                value: Some(value),
            },
            Err(Refusal { code, detail }) => {
                let nodes =
                    if code.is_without_answer() { None } else { Some(self.nodes.refused_on(code)) };
                Answer { status: Status { code, nodes, detail }, value: None }
            }
        }
    }

    /// Runs `operation`, which returns a value and per-node statuses, and builds the response with
    /// [`Admitted::answer`].
    pub(crate) fn answering<T>(
        &mut self,
        operation: impl FnOnce(&mut Self) -> Outcome<(T, Vec<NodeStatus>)>,
    ) -> Answer<T> {
        let outcome = operation(self);
        self.answer(outcome)
    }

    /// Runs `operation`, and builds a response that reports its result for the whole cluster. See
    /// [`Admitted::answer_everywhere`].
    pub(crate) fn answering_everywhere<T>(
        &mut self,
        operation: impl FnOnce(&mut Self) -> Outcome<T>,
    ) -> Answer<T> {
        let outcome = operation(self);
        self.answer_everywhere(outcome)
    }

    /// Builds the response to a request that has the same result on all nodes. If `outcome` is
    /// `Ok`, the nodes report success, except those that don't respond or have an injected error.
    pub(crate) fn answer_everywhere<T>(&self, outcome: Outcome<T>) -> Answer<T> {
        let nodes = self.nodes.everywhere(ReturnCode::SUCCESS);
        self.answer(outcome.map(|value| (value, nodes)))
    }
}
