//! The client through which a library, such as the PKCS#11 library, sends requests to a cluster.
//! Threads that use the same client share one login and one connection pool.

use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use kmu_cluster_setup::client_file::Behaviour;
use kmu_cluster_setup::{Clients, Library, Opened};
use kmu_hsm::fault::{Operation, RequestInfo};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::{LoginType, UserType};
use kmu_hsm::{
    Admitted, ClientCertificate, ClientSdk, Cluster, Milliseconds, Session, Status, forks,
};

use crate::config::ClusterConfig;
use crate::error::Error;
use crate::policy::Policy;
use crate::process::lock;
use crate::{open_clusters, sdk_3_file};

/// The number of session key handles that a connection reserves at once, so that creating a session
/// key rarely waits for the database lock.
const RESERVED_HANDLES: u64 = 32;

/// The maximum number of connections to a shared database.
const MAX_SHARED_CONNECTIONS: usize = 16;

/// The maximum number of connections to a local database.
const MAX_LOCAL_CONNECTIONS: usize = 256;

/// The number of idle connections that the pool keeps even when it isn't busy.
const IDLE_CONNECTIONS: usize = 4;

/// The stack space that a request may need, in bytes. ML-DSA needs 384 KiB, and some programs'
/// threads have only 128 KiB.
const NEEDED_STACK: usize = 512 << 10;

/// The size of the temporary stack that is allocated when a thread has too little left.
const EXTRA_STACK: usize = 1 << 20;

/// A connection to one cluster, as used by a front end such as the PKCS#11 library.
pub struct Client {
    /// The ID of the cluster, if the configuration has one.
    pub cluster_id: Option<String>,
    /// The open cluster, shared by all of this client's sessions.
    pub cluster: Arc<Cluster>,
    /// The client options, such as whether to check key availability. An option in kmu's cluster
    /// file overrides the same one in the client's own file, such as `cloudhsm-pkcs11.cfg`.
    pub rules: Clients,
    /// The options that the client's configuration file can set but a cluster file can't.
    pub behaviour: Behaviour,
    /// Whether the cluster was in FIPS mode when the client was created.
    pub fips_mode: bool,
    /// The certificate that the client presents to the HSMs.
    pub certificate: Option<ClientCertificate>,
    /// The maximum number of concurrent calls, including waiting ones. Further calls are rejected.
    pub max_calls: usize,
    /// The vendor library to emulate, which determines the checks that the client applies.
    pub emulated: Library,
    /// Whether generated RSA keys can be shorter than 2048 bits outside FIPS mode.
    pub has_short_rsa: bool,
    /// The name of the configuration tool, such as `configure-pkcs11`, for error messages.
    pub(crate) configure: String,
    /// How long Client SDK 5 keeps retrying a busy HSM.
    retry_limit: Milliseconds,
    /// The number of HSMs that Client SDK 3 requires a new token key to reach.
    minimum_nodes: usize,
    /// The session that logs in. Pooled connections share its login.
    primary: Mutex<Session>,
    connections: Mutex<Connections>,
    returned: Condvar,
    max_connections: usize,
}

/// The pool of sessions that share the primary session's login.
#[derive(Default)]
struct Connections {
    /// Idle connections. They are boxed to avoid copying 1 KiB in and out of the pool on every
    /// call.
    #[allow(clippy::vec_box)]
    idle: Vec<Box<Session>>,
    /// The number of connections in use.
    busy: usize,
    /// The number of calls waiting for a connection.
    waiting: usize,
    /// Incremented on each login and logout to invalidate older connections.
    generation: u64,
}

impl Client {
    /// Opens a cluster and returns a client that emulates Client SDK 5. `configure` is the name of
    /// the configuration tool to suggest in error messages, such as `configure-pkcs11`.
    pub fn open(config: &ClusterConfig, configure: &str) -> Result<Self, Error> {
        Self::open_as(config, configure, |_| Library::Aws5)
    }

    /// Like [`Client::open`], but emulates the library that `choose` selects from the client
    /// options.
    pub fn open_as(
        config: &ClusterConfig,
        configure: &str,
        choose: impl FnOnce(Clients) -> Library,
    ) -> Result<Self, Error> {
        let opened = open_clusters::open(config.options.clone())?;
        Self::new(config, &opened, configure, choose(opened.clients))
    }

    /// Like [`Client::open`], for a cluster that the caller has already opened with
    /// `config.options`.
    pub fn with_cluster(
        config: &ClusterConfig,
        opened: &Opened,
        configure: &str,
    ) -> Result<Self, Error> {
        Self::new(config, opened, configure, Library::Aws5)
    }

    /// Connects to the `opened` cluster. `configure` names the tool to suggest in error messages.
    fn new(
        config: &ClusterConfig,
        opened: &Opened,
        configure: &str,
        emulated: Library,
    ) -> Result<Self, Error> {
        let policy = Policy::of(emulated);
        let certificate = config.options.certificate.read().map_err(Error::OpenFailed)?;
        let minimum_nodes = minimum_nodes(config, emulated)?;

        let primary = opened.cluster.session()?;
        if !primary.admits(certificate.as_ref()).into_result()? {
            return Err(mutual_tls_error(certificate.as_ref(), policy, configure));
        }

        let client = Self {
            cluster_id: config.options.cluster_id.clone(),
            rules: opened.clients,
            behaviour: config.behaviour,
            fips_mode: primary.fips_mode(),
            certificate,
            max_calls: usize::MAX,
            emulated,
            has_short_rsa: policy.has_short_rsa,
            configure: configure.to_owned(),
            retry_limit: config.retry_limit(),
            minimum_nodes,
            cluster: Arc::clone(&opened.cluster),
            primary: Mutex::new(primary),
            connections: Mutex::default(),
            returned: Condvar::new(),
            max_connections: max_connections(opened),
        };
        client.configure_session(&mut lock(&client.primary));
        Ok(client)
    }

    pub(crate) fn policy(&self) -> &'static Policy {
        Policy::of(self.emulated)
    }

    /// The Client SDK version that this client reports to the cluster.
    pub fn sdk(&self) -> ClientSdk {
        self.policy().sdk
    }

    /// Applies this client's SDK version and settings to a session.
    fn configure_session(&self, session: &mut Session) {
        session.set_client(self.sdk());
        session.set_minimum_nodes(self.minimum_nodes);
        session.set_patience(if self.sdk() == ClientSdk::Five { self.retry_limit } else { 0 });
    }

    /// Opens a session that isn't logged in. An injected fault that drops the client's sessions
    /// drops this one too.
    pub fn new_session(&self) -> Result<Session, Error> {
        let mut session = self.cluster.session()?;
        self.configure_session(&mut session);
        session.join(&lock(&self.primary));
        Ok(session)
    }

    /// Verifies a crypto user's password and returns a new session logged in as that user. The
    /// client's own login is unaffected.
    pub fn check_password(
        &self,
        command: &str,
        name: &str,
        password: &str,
    ) -> Result<Session, Error> {
        let mut session = self.new_session()?;
        let mut request = session.begin(login_request(command, name));
        request.log_in(LoginType::CryptoUser, name, password).into_result()?;
        Ok(session)
    }

    /// The primary session, for a single-threaded front end.
    pub fn session(&mut self) -> &mut Session {
        self.primary.get_mut().unwrap_or_else(PoisonError::into_inner)
    }

    /// Locks the primary session, so that no other thread can log in or out.
    pub fn login(&self) -> LoginGuard<'_> {
        LoginGuard { client: self, session: lock(&self.primary) }
    }

    /// Logs out without contacting the HSMs, which may be unreachable.
    ///
    /// # Errors
    /// If a new session can't be opened.
    pub fn abandon_login(&self) -> Result<(), Error> {
        let new = self.new_session()?;
        let mut login = self.login();
        *login = new;
        login.invalidate_connections();
        Ok(())
    }

    /// The role of the user who is logged in.
    pub fn role(&self) -> Option<LoginType> {
        lock(&self.primary).user().map(|(user_type, _)| match user_type {
            UserType::CryptoUser => LoginType::CryptoUser,
            _ => LoginType::CryptoOfficer,
        })
    }

    /// Sends a request on a connection that no other thread is using.
    pub fn send<T, E: From<Error>>(
        &self,
        request: RequestInfo<'_>,
        run: impl FnOnce(&mut Admitted<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        self.with(|session| run(&mut session.begin(request)))
    }

    /// Like [`Client::send`], but syncs the request's changes to disk before returning.
    pub fn update<T, E: From<Error>>(
        &self,
        request: RequestInfo<'_>,
        run: impl FnOnce(&mut Admitted<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        self.with(|session| update(session, request, run))
    }

    /// Runs `work` with exclusive use of a pooled connection. `work` must not acquire a second one,
    /// which could deadlock.
    pub fn with<T, E: From<Error>>(
        &self,
        work: impl FnOnce(&mut Session) -> Result<T, E>,
    ) -> Result<T, E> {
        let (permit, idle) = self.acquire()?;
        let mut session = match idle {
            Some(session) => session,
            None => self.open_connection()?,
        };

        // This runs on the host program's thread, whose stack may be too small.
        let result = stacker::maybe_grow(NEEDED_STACK, EXTRA_STACK, || work(&mut session));
        permit.release(session);
        result
    }

    /// Opens a connection that shares the primary session's login.
    fn open_connection(&self) -> Result<Box<Session>, Error> {
        let mut session = lock(&self.primary).another()?;
        session.reserve_handles(RESERVED_HANDLES);
        Ok(Box::new(session))
    }

    /// Takes a permit, and an idle connection if there is one. Waits if all connections are in use,
    /// and fails if `max_calls` calls are already running or waiting.
    fn acquire(&self) -> Result<(ConnectionPermit<'_>, Option<Box<Session>>), Error> {
        let mut connections = lock(&self.connections);
        if connections.busy + connections.waiting >= self.max_calls {
            return Err(Error::Refused(Status {
                code: ReturnCode::TOO_MANY_SESSIONS,
                nodes: None,
                detail: None,
            }));
        }

        while connections.busy >= self.max_connections {
            connections.waiting += 1;
            let wait = || self.returned.wait(connections);
            connections = forks::waiting(wait).unwrap_or_else(PoisonError::into_inner);
            connections.waiting -= 1;
        }

        connections.busy += 1;
        let permit = ConnectionPermit { client: self, generation: connections.generation };
        Ok((permit, connections.idle.pop()))
    }
}

/// A permit to use one pooled connection, released on drop.
struct ConnectionPermit<'a> {
    client: &'a Client,
    /// The pool's generation when the permit was acquired.
    generation: u64,
}

impl ConnectionPermit<'_> {
    /// Returns the connection to the pool. Closes it instead if the pool has enough idle
    /// connections, or if the client has logged in or out since the permit was acquired.
    fn release(self, session: Box<Session>) {
        let mut connections = lock(&self.client.connections);
        let max_idle = IDLE_CONNECTIONS.max(connections.busy);
        if connections.generation == self.generation && connections.idle.len() < max_idle {
            connections.idle.push(session);
        } else {
            // Closing the session is slow, so release the lock first.
            drop(connections);
        }
    }
}

impl Drop for ConnectionPermit<'_> {
    fn drop(&mut self) {
        let mut connections = lock(&self.client.connections);
        connections.busy -= 1;
        // Skip the system call if nobody is waiting.
        if connections.waiting > 0 {
            self.client.returned.notify_one();
        }
    }
}

/// Exclusive access to the primary session, which holds the client's login.
pub struct LoginGuard<'a> {
    client: &'a Client,
    session: MutexGuard<'a, Session>,
}

impl LoginGuard<'_> {
    /// Logs a user in. `command` names the request for fault injection, e.g. `C_Login`.
    pub fn log_in(
        &mut self,
        command: &str,
        role: LoginType,
        name: &str,
        password: &str,
    ) -> Result<(), Status> {
        let answer = self.begin(login_request(command, name)).log_in(role, name, password);
        // Discard the pooled connections even on error, because the login may have succeeded even
        // though its response was lost.
        self.invalidate_connections();
        answer.into_result()
    }

    /// Discards the pooled connections that were opened under the previous login. Call this after
    /// every login or logout.
    pub fn invalidate_connections(&self) {
        let stale_connections = {
            let mut connections = lock(&self.client.connections);
            connections.generation += 1;
            std::mem::take(&mut connections.idle)
        };
        drop(stale_connections);
    }
}

impl Deref for LoginGuard<'_> {
    type Target = Session;

    fn deref(&self) -> &Session {
        &self.session
    }
}

impl DerefMut for LoginGuard<'_> {
    fn deref_mut(&mut self) -> &mut Session {
        &mut self.session
    }
}

/// Sends a request and, if it succeeds, syncs its changes to disk.
pub fn update<T, E: From<Error>>(
    session: &mut Session,
    request: RequestInfo<'_>,
    run: impl FnOnce(&mut Admitted<'_>) -> Result<T, E>,
) -> Result<T, E> {
    let changed = run(&mut session.begin(request))?;
    session.sync().map_err(Error::from)?;
    Ok(changed)
}

/// Describes a request so that injected faults can be matched against it. `command` is the
/// request's name, e.g. `C_Sign`.
#[must_use]
pub fn request(command: &str, operation: Operation) -> RequestInfo<'_> {
    RequestInfo { command, operation, user: None }
}

fn login_request<'a>(command: &'a str, name: &'a str) -> RequestInfo<'a> {
    RequestInfo { command, operation: Operation::Login, user: Some(name) }
}

/// The number of HSMs that a new token key must reach, or 0 for no minimum. Only Client SDK 3 has
/// this setting.
fn minimum_nodes(config: &ClusterConfig, emulated: Library) -> Result<usize, Error> {
    match &config.daemon_file {
        Some(file) if emulated == Library::Aws3 => {
            sdk_3_file::minimum_nodes(file, config.options.warn).map_err(Error::OpenFailed)
        }
        _ => Ok(0),
    }
}

/// The size limit of the connection pool, which is lower for a database server.
fn max_connections(opened: &Opened) -> usize {
    let is_on_database_server =
        opened.location.as_ref().is_some_and(|location| location.directory().is_none());
    if is_on_database_server { MAX_SHARED_CONNECTIONS } else { MAX_LOCAL_CONNECTIONS }
}

/// Explains why the HSMs rejected the client, and how to configure a certificate.
fn mutual_tls_error(
    certificate: Option<&ClientCertificate>,
    policy: &Policy,
    configure_tool: &str,
) -> Error {
    let cause = match certificate {
        Some(_) => "the client's certificate isn't signed by any of their trust anchors",
        None => "the client has no certificate",
    };
    let how = if policy.has_configure_tool {
        format!("with {configure_tool} --client-cert-hsm-tls-file and --client-key-hsm-tls-file")
    } else {
        String::from("in the configuration file")
    };
    Error::MutualTls(format!("the HSMs require mutual TLS, but {cause}: set a certificate {how}"))
}

#[cfg(test)]
mod tests {
    use kmu_cluster_setup::Options;

    use super::*;

    #[test]
    fn call_is_rejected_while_too_many_others_are_in_progress() {
        let options = Options { ephemeral: true, ..Options::default() };
        let mut client = Client::open(&options.into(), "configure-jce").unwrap();
        client.max_calls = 2;
        let refused = client.with(|_| client.with(|_| client.with(|_| Ok::<_, Error>(()))));
        let Err(Error::Refused(status)) = refused else { panic!("{refused:?}") };
        assert_eq!(status.code, ReturnCode::TOO_MANY_SESSIONS);
        client.with(|_| client.with(|_| Ok::<_, Error>(()))).unwrap();
    }
}
