//! The connection to a cluster. Logins and key requests use one main session. Requests that must go
//! to every node, such as user management, use a separate session for each node.

use super::fault_names;
use super::response::Failure;
use kmu_client::{Client, Error, request};
use kmu_cluster_setup::Options;
use kmu_hsm::fault::{Operation, RequestInfo};
use kmu_hsm::names::NodeId;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Admitted, Answer, Attempt, Session, Status};

pub struct Connection {
    /// The client that owns the main session, which is used for logins and key operations.
    pub client: Client,
    /// One session per node, opened on first use. User management requests go to every node,
    /// because nodes don't synchronize users.
    nodes: Vec<Session>,
    /// The name that `--fault` uses for the running command, e.g. `deleteKey` for `key delete`.
    pub command: &'static str,
    /// The nodes on which a change failed even though it succeeded on others.
    pub missed: Vec<NodeId>,
}

/// Return codes that mean a node is already up to date: the user to create exists, or the user to
/// delete doesn't.
const UP_TO_DATE: [ReturnCode; 2] = [ReturnCode::USER_EXISTS, ReturnCode::UNKNOWN_USER];

/// The operations that leave the nodes out of sync if one of them misses the request.
const CHANGES: [Operation; 3] = [Operation::Create, Operation::Set, Operation::Delete];

impl Connection {
    /// Wraps the result of opening a cluster. The real tool doesn't say why mutual TLS failed, so
    /// the cause is reported as a warning.
    pub fn new(opened: Result<Client, Error>, options: &Options) -> Result<Self, Failure> {
        if let Err(Error::MutualTls(cause)) = &opened {
            (options.warn)(cause);
        }
        Ok(Self { client: opened?, nodes: Vec::new(), command: "", missed: Vec::new() })
    }

    /// Returns the main session, which handles key operations.
    pub fn session(&mut self) -> &mut Session {
        self.client.session()
    }

    pub fn node_ids(&self) -> Vec<NodeId> {
        self.client.cluster.nodes()
    }

    /// Sets whether the HSMs refuse clients without mutual TLS.
    pub fn enforce_mutual_tls(&mut self, is_enforced: bool) -> Result<(), Failure> {
        // Take the certificate out for the duration of the call, which borrows all of `self`.
        let certificate = self.client.certificate.take();
        let result = self.on_each_node(Operation::Set, |node| {
            node.enforce_mutual_tls(is_enforced, certificate.as_ref())
        });
        self.client.certificate = certificate;

        result?;
        Ok(())
    }

    pub fn log_in(&mut self, role: LoginType, name: &str, password: &str) -> Result<(), Failure> {
        self.log_in_with(role, name, password, &[])
    }

    /// Logs a user in. For MFA, `factors` holds one (message, signature) pair per HSM.
    pub fn log_in_with(
        &mut self,
        role: LoginType,
        name: &str,
        password: &str,
        factors: &[(&[u8], &[u8])],
    ) -> Result<(), Failure> {
        // A login checks one signature. The main session gets the first, so check each of the
        // others in a temporary session.
        for factor in factors.iter().skip(1) {
            let mut temporary_session =
                self.client.cluster.session().map_err(|error| Failure::new(error.to_string()))?;
            let attempt = Attempt { factor: Some(*factor), ..Attempt::default() };
            temporary_session
                .begin_without_fault()
                .log_in_with(role, name, password, attempt)
                .into_result()?;
        }

        let login =
            RequestInfo { user: Some(name), ..request(fault_names::LOGIN, Operation::Login) };
        let attempt = Attempt { factor: factors.first().copied(), ..Attempt::default() };
        let answer = self.session().begin(login).log_in_with(role, name, password, attempt);
        // An unknown user gets the same error as a wrong password.
        if answer.status.code == ReturnCode::UNKNOWN_USER {
            return Err(Status::local(ReturnCode::LOGIN_FAILURE).into());
        }
        answer.into_result()?;

        // The nodes' sessions are reopened with the new login when they are next needed.
        self.nodes.clear();
        Ok(())
    }

    pub fn log_out(&mut self) -> Result<(), Failure> {
        self.nodes.clear();
        let request = request(fault_names::LOGOUT, Operation::Logout);
        Ok(self.session().begin(request).log_out().into_result()?)
    }

    /// Opens one session per node, unless they are open already.
    fn open_node_sessions(&mut self) -> Result<(), Failure> {
        if self.nodes.is_empty() {
            let ids = self.node_ids();
            let session = self.session();
            let sessions: Result<_, _> =
                ids.into_iter().map(|node| session.companion(node)).collect();
            self.nodes = sessions.map_err(|error| Failure::new(error.to_string()))?;
        }
        Ok(())
    }

    /// Sends the running command's request to each node, and returns the successful results. Fails
    /// if no node succeeds, a quorum approval is missing, or the logged-in user was deleted.
    pub fn on_each_node<T>(
        &mut self,
        operation: Operation,
        send: impl FnMut(&mut Admitted<'_>) -> Answer<T>,
    ) -> Result<Vec<T>, Failure> {
        self.on_nodes(Some(request(self.command, operation)), send)
    }

    /// Like [`Connection::on_each_node`], but matches faults against `request` instead of the
    /// running command. With `None`, no fault is triggered.
    pub fn on_nodes<T>(
        &mut self,
        request: Option<RequestInfo<'_>>,
        mut send: impl FnMut(&mut Admitted<'_>) -> Answer<T>,
    ) -> Result<Vec<T>, Failure> {
        let ids = self.node_ids();
        self.open_node_sessions()?;
        let node_requests = match request {
            Some(request) => Session::begin_on_each(&mut self.nodes, request),
            None => self.nodes.iter_mut().map(Session::begin_without_fault).collect(),
        };

        let mut values = Vec::new();
        let mut errors = Vec::new();
        let mut missed = Vec::new();
        for (node, mut node_request) in ids.into_iter().zip(node_requests) {
            let Answer { value, status } = send(&mut node_request);
            if !status.code.is_success() && !UP_TO_DATE.contains(&status.code) {
                missed.push(node);
            }
            if let Some(value) = value {
                values.push(value);
            } else {
                check_can_continue(&mut self.client, &status)?;
                errors.push(status);
            }
        }
        if values.is_empty()
            && let Some(first_error) = errors.into_iter().next()
        {
            return Err(first_error.into());
        }

        let is_change = request.is_some_and(|request| CHANGES.contains(&request.operation));
        if is_change {
            self.missed = missed;
        }
        Ok(values)
    }

    /// Wipes the secrets that earlier requests left in memory, such as cached keys, from all of
    /// this connection's sessions.
    pub fn wipe_traces(&mut self) {
        self.session().wipe_traces();
        for session in &mut self.nodes {
            session.wipe_traces();
        }
    }
}

/// Fails if one node's error means that the remaining nodes must be skipped.
fn check_can_continue(client: &mut Client, status: &Status) -> Result<(), Failure> {
    match status.code {
        ReturnCode::QUORUM_NOT_MET => {
            Err(Failure::new("Quorum approval is required for this operation"))
        }
        // Another admin has deleted the logged-in user, which will reach the other nodes too.
        ReturnCode::NOT_LOGGED_IN if is_logged_out(client) => Err(status.clone().into()),
        _ => Ok(()),
    }
}

fn is_logged_out(client: &mut Client) -> bool {
    let answer = client.session().begin_without_fault().login_status();
    answer.value.is_some_and(|user_type| user_type.is_none())
}
