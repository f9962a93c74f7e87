//! Manages the Java providers' connections to clusters. Also handles their requests for logins,
//! random bytes and logging.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::{Arc, Mutex};

pub use kmu_client::request;
use kmu_client::{
    Client, ClusterConfig, ConfigurationError, Frontend, Logger, PerProcess, clusters_in, lock,
};
use kmu_cluster_setup::client_file::{ClientFile, Level};
use kmu_cluster_setup::environment::JAVA_LOG;
use kmu_cluster_setup::fault_words::{JAVA_CLASSES, SECURE_RANDOM};
use kmu_cluster_setup::{Library, Options};
use kmu_hsm::fault::Operation;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::store::{self, Store};
use kmu_hsm::user::LoginType;
use kmu_hsm::{ClientSdk, Session, StartError, Status};
use zeroize::Zeroizing;

use super::error::{Error, ErrorKind, Result};
use super::wire::{Decoder, Encoder};
use crate::pkcs11::ffi::library_path;

/// The provider's configuration and log.
pub static FRONTEND: Frontend = Frontend::new("jce", Logger::new("cloudhsm_jce", JAVA_LOG));

/// A cluster that one or more Java providers are connected to.
pub struct OpenCluster {
    client: Client,
    config: ClusterConfig,
    /// Whether the Java application opened this cluster without passing a configuration of its own.
    is_default: bool,
    /// The database file's identity, if there is a file. Used to detect that the cluster was
    /// deleted.
    file: Option<(u64, u64)>,
    /// A counter that increases each time a cluster is opened. Java key objects record it, because
    /// a recreated cluster reuses handles for different keys.
    pub generation: u32,
    implicit_login: Mutex<Option<ImplicitLogin>>,
}

/// The credentials from `HSM_USER` and `HSM_PASSWORD`, which Client SDK 5 uses to log in again
/// after a lost session.
struct ImplicitLogin {
    name: String,
    password: Zeroizing<String>,
    /// The client's count of lost sessions at the last login. Used to detect that a session was
    /// lost since then.
    handled_losses: u64,
}

/// The open clusters, keyed by the ID that Java sends in each request.
#[derive(Default)]
struct OpenClusters {
    open: BTreeMap<u32, Arc<OpenCluster>>,
    last_generation: u32,
}

static CLUSTERS: PerProcess<Mutex<OpenClusters>> = PerProcess::new();

/// The size of the provider's session pool. Each running operation takes one session.
const SESSIONS: usize = 1000;

/// The name by which an injected fault targets Java logins and logouts.
const LOGIN: &str = "AuthProvider";

/// The maximum number of random bytes per request.
const MAX_RANDOM: usize = 1 << 20;

/// Reads the connection ID from the start of a request and returns that cluster. Fails if the
/// request uses a key from a cluster that has since been deleted and recreated.
///
/// If the session was lost, first logs in again with any saved `HSM_USER` and `HSM_PASSWORD`.
pub fn read_client(input: &mut Decoder<'_>) -> Result<Arc<OpenCluster>> {
    let connection_id = input.number()?;
    let generation = input.number()?;
    let cluster = lock(CLUSTERS.get()).get(connection_id)?;

    // A Java key object records the generation of its cluster, so a different one means that the
    // cluster was recreated. Requests that use no key send 0.
    if generation != 0 && generation != cluster.generation {
        return Err(Error::other("the key belongs to a cluster that was deleted"));
    }

    cluster.restore_login()?;
    Ok(cluster)
}

/// Runs a request, and replaces its error with the lost-connection error if the session ended on
/// another thread in the meantime. The original error, such as "not logged in", would hide the real
/// cause.
pub fn run_reporting_lost_connection(
    input: &mut Decoder<'_>,
    run: impl FnOnce(&mut Decoder<'_>) -> Result<()>,
) -> Result<()> {
    // Peek at the connection ID, leaving it in `input` for `run`.
    let connection_id = input.clone().number()?;
    let cluster = lock(CLUSTERS.get()).open.get(&connection_id).cloned();
    let Some(cluster) = cluster else { return run(input) };

    let losses_before = cluster.login().losses();
    let Err(error) = run(input) else { return Ok(()) };
    if error.ends_session {
        // This request itself ended the session, so its error is the real cause.
        return Err(error);
    }

    let was_session_lost = cluster.login().losses() != losses_before;
    if was_session_lost { Err(Error::lost()) } else { Err(error) }
}

/// Opens the cluster that the Java application's configuration describes, or the default cluster if
/// there is no configuration.
///
/// A provider with its own configuration gets its own login. Providers without one share a login
/// for each Client SDK version.
pub fn open(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    // There is no connection ID yet, so that field of the request holds the SDK's major version.
    let sdk_version = input.number()?;
    let sdk = if sdk_version == 3 { ClientSdk::Three } else { ClientSdk::Five };
    let _generation = input.number()?;
    let config_text = input.text()?;

    let mut clusters = lock(CLUSTERS.get());
    let connection_id = clusters.find_or_open(sdk, config_text)?;

    output.number(connection_id);
    output.flag(clusters.get(connection_id)?.rules.ecdh_without_kdf == Some(true));
    Ok(())
}

/// Closes the connection of a provider that the Java application no longer uses.
pub fn close(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let connection_id = input.number()?;
    let closed = lock(CLUSTERS.get()).open.remove(&connection_id);
    // Dropping the cluster closes its connection, which is slow, so do it outside the `CLUSTERS`
    // lock.
    drop(closed);
    Ok(())
}

/// Closes all providers' connections and discards the cached configuration.
pub fn reset() {
    lock(CLUSTERS.get()).open.clear();
    FRONTEND.reset();
}

impl OpenClusters {
    fn get(&self, connection_id: u32) -> Result<Arc<OpenCluster>> {
        self.open.get(&connection_id).cloned().ok_or_else(|| Error::other("the provider is closed"))
    }

    /// Returns the ID of the connection that a new provider should use.
    fn find_or_open(&mut self, sdk: ClientSdk, config_text: &str) -> Result<u32> {
        // Providers without a configuration share one connection.
        let is_default = config_text.is_empty();
        if is_default && let Some(connection_id) = self.find_default(sdk) {
            if self.get(connection_id)?.is_deleted() {
                self.reopen(connection_id)?;
            }
            return Ok(connection_id);
        }

        // Client SDK 3 has no configuration file that lists clusters.
        let config =
            if sdk == ClientSdk::Three { default_config()? } else { resolve_config(config_text)? };
        let cluster = self.connect(config, sdk, is_default)?;
        // Generations are unique, so a connection's first one can serve as its ID.
        let connection_id = cluster.generation;
        self.open.insert(connection_id, cluster);
        Ok(connection_id)
    }

    /// The ID of the connection that this SDK's providers share if they have no configuration.
    fn find_default(&self, sdk: ClientSdk) -> Option<u32> {
        let (connection_id, _) =
            self.open.iter().find(|(_, cluster)| cluster.is_default && cluster.sdk() == sdk)?;
        Some(*connection_id)
    }

    /// Reconnects to a cluster that was deleted and recreated. The new connection is stored under
    /// the same `connection_id`, because existing providers still send that ID in their requests.
    fn reopen(&mut self, connection_id: u32) -> Result<()> {
        let old = self.get(connection_id)?;
        let new = self.connect(old.config.clone(), old.sdk(), old.is_default)?;
        self.open.insert(connection_id, new);
        Ok(())
    }

    /// Opens a new connection to a cluster. It gets a new `generation`, which distinguishes its
    /// Java key objects from those of earlier connections.
    fn connect(
        &mut self,
        config: ClusterConfig,
        sdk: ClientSdk,
        is_default: bool,
    ) -> Result<Arc<OpenCluster>> {
        // Ignore an invalid location here, because opening the cluster below reports it.
        if let Ok(location) = config.options.location() {
            FRONTEND
                .log
                .write(Level::Info, &format!("the provider uses the cluster in {location}"));
        }

        let client = open_client(&config, sdk)?;

        self.last_generation += 1;
        let file = database_file_identity(&config);
        Ok(Arc::new(OpenCluster {
            client,
            config,
            is_default,
            file,
            generation: self.last_generation,
            implicit_login: Mutex::default(),
        }))
    }
}

impl OpenCluster {
    /// Logs in again with the saved `HSM_USER` and `HSM_PASSWORD` credentials, if there are any and
    /// an injected fault has ended the session.
    fn restore_login(&self) -> Result<()> {
        let mut saved_login = lock(&self.implicit_login);
        let Some(credentials) = saved_login.as_mut() else { return Ok(()) };

        let mut session = self.login();
        // This count increases whenever a fault ends the session.
        let session_losses = session.losses();
        let was_logged_out =
            session_losses != credentials.handled_losses && session.user().is_none();
        if !was_logged_out {
            credentials.handled_losses = session_losses;
            return Ok(());
        }
        if self.is_deleted() {
            let reason = "the cluster was deleted: create a new provider";
            return Err(Error::new(ErrorKind::Internal, reason));
        }

        let ImplicitLogin { name, password, .. } = &*credentials;
        if let Err(status) = session.log_in(LOGIN, LoginType::CryptoUser, name, password) {
            if status.code == ReturnCode::LOGIN_FAILURE {
                // Discard the credentials, because retrying them would lock the user out.
                *saved_login = None;
            }
            return Err(status.into());
        }
        credentials.handled_losses = session_losses;
        Ok(())
    }

    /// Whether the cluster was deleted, and possibly recreated. An open database file keeps working
    /// after deletion, so this checks which file is now at its path.
    fn is_deleted(&self) -> bool {
        match self.file {
            Some(_) => database_file_identity(&self.config) != self.file,
            None => {
                matches!(self.cluster.session(), Err(StartError::Store(store::Error::Deleted(_))))
            }
        }
    }
}

impl Deref for OpenCluster {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

/// Returns the device and inode numbers of the cluster's database file, if there is one.
fn database_file_identity(config: &ClusterConfig) -> Option<(u64, u64)> {
    let location = config.options.location().ok()?;
    kmu_cluster_setup::own::identity(Store::files(location.directory()?).first()?)
}

/// Sends warnings to the provider's log, and ignores faults that target the command-line tools.
fn for_java(options: Options) -> Options {
    Options { warn: |text| FRONTEND.log.warn(text), find_command: ignore_command, ..options }
}

/// The configuration of the default cluster. Client SDK 3 uses this, because it has no
/// configuration file that lists clusters.
fn default_config() -> Result<ClusterConfig, ConfigurationError> {
    let library = library_path();
    let options = for_java(kmu_client::options_of(library.as_deref())?);
    Ok(ClusterConfig::from(options).with_daemon_file(library.as_deref()))
}

/// Opens a client that behaves like the Java provider of `sdk`.
fn open_client(config: &ClusterConfig, sdk: ClientSdk) -> Result<Client> {
    let library = if sdk == ClientSdk::Three { Library::Aws3 } else { Library::Aws5 };
    let mut client = Client::open_as(config, &FRONTEND.configure(), |_| library)
        .map_err(|error| Error::other(error.to_string()))?;
    if sdk == ClientSdk::Three {
        // These options aren't configurable in Client SDK 3, so set them to fixed values.
        client.rules.key_availability_check = Some(false);
        client.rules.ecdh_without_kdf = Some(true);
        client.behaviour.extracts_keys = true;
        client.has_short_rsa = true;
    }
    client.max_calls = SESSIONS;
    Ok(client)
}

/// Returns the configuration of the cluster that a provider should use. `text` is the configuration
/// that the Java application passed in. If it is empty, the first cluster in `cloudhsm-jce.cfg` is
/// used.
///
/// Otherwise, `text` selects the cluster in `cloudhsm-jce.cfg` that has the same ID or address. If
/// there is none and `text` has no ID, it selects the default cluster. An unlisted ID selects an
/// additional cluster, stored under that ID, and requires a server address. The result doesn't
/// depend on which other clusters the application uses.
fn resolve_config(text: &str) -> Result<ClusterConfig, ConfigurationError> {
    let installed = FRONTEND.clusters(library_path().as_deref(), for_java);
    if text.is_empty() {
        return Ok(first_cluster(installed?)?);
    }

    let requested = load_application_config(text)?;

    // If `cloudhsm-jce.cfg` can't be loaded, treat it as listing no clusters. The Java application
    // has passed its own configuration in `text`.
    let installed = installed.unwrap_or_default();
    match find_listed(&installed, &requested) {
        Some(listed) => Ok(listed_config(listed, requested)),
        None => unlisted_config(requested),
    }
}

/// Parses the application's configuration, applies its log settings, and returns its first cluster.
fn load_application_config(text: &str) -> Result<ClusterConfig, ConfigurationError> {
    let content = ClientFile::from_text(text)?;
    let options = for_java(Options::from_environment().and_then(Options::lasting)?);
    let requested = first_cluster(clusters_in(&content, &options)?)?;
    FRONTEND.log.configure(content.logging);
    Ok(requested)
}

/// Finds the cluster in `cloudhsm-jce.cfg` with the requested ID, or else with a requested address.
fn find_listed<'a>(
    installed: &'a [ClusterConfig],
    requested: &ClusterConfig,
) -> Option<&'a ClusterConfig> {
    let id = &requested.options.cluster_id;
    if id.is_some()
        && let Some(listed) = installed.iter().find(|listed| listed.options.cluster_id == *id)
    {
        return Some(listed);
    }

    installed
        .iter()
        .find(|listed| listed.servers.iter().any(|server| requested.servers.contains(server)))
}

/// Combines the application's configuration with its entry in `cloudhsm-jce.cfg`.
fn listed_config(listed: &ClusterConfig, mut requested: ClusterConfig) -> ClusterConfig {
    if requested.servers.is_empty() {
        return listed.clone();
    }

    // The entry only determines which stored cluster is opened.
    requested.options.cluster_id = listed.options.cluster_id.clone();
    requested.options.is_further = listed.options.is_further;
    requested
}

/// Completes a configuration that matches no entry in `cloudhsm-jce.cfg`.
fn unlisted_config(mut requested: ClusterConfig) -> Result<ClusterConfig, ConfigurationError> {
    // Without an ID, the configuration already selects the default cluster.
    let Some(id) = &requested.options.cluster_id else { return Ok(requested) };
    if requested.servers.is_empty() {
        return Err(ConfigurationError::Invalid(format!(
            "cloudhsm-jce.cfg has no cluster {id}, and the program specifies no server: add one \
             with withServer"
        )));
    }

    let message = format!(
        "cloudhsm-jce.cfg lists neither {id} nor its address, so kmu treats it as a separate \
         cluster: to use your default cluster instead, run configure-jce -a ADDRESS"
    );
    FRONTEND.log.write(Level::Info, &message);

    // Store the cluster under its ID, apart from the default one.
    requested.options.is_further = true;
    Ok(requested)
}

fn first_cluster(clusters: Vec<ClusterConfig>) -> Result<ClusterConfig, String> {
    clusters.into_iter().next().ok_or_else(|| String::from("the configuration contains no cluster"))
}

/// Handles an injected fault that targets the tool command `name`, which Java providers don't run.
/// Logs that the fault is ignored, and returns a placeholder name that matches no request.
fn ignore_command(name: &str) -> Option<&'static str> {
    FRONTEND.ignore_command(name, &format!("Java faults can target {}", JAVA_CLASSES.join(", ")))
}

/// Logs a user in. For an implicit login (one from `HSM_USER` and `HSM_PASSWORD`), it isn't an
/// error if another provider has already logged in the same user.
pub fn log_in(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let connection_id = input.number()?;
    let _generation = input.number()?;
    let is_implicit = input.flag()?;
    let name = input.text()?;
    let password = input.text()?;

    let client = get_or_reopen(connection_id)?;
    let mut saved_login = lock(&client.implicit_login);
    let mut session = client.login();
    let is_logged_in = is_logged_in_as(&mut session, name);
    if is_implicit && is_logged_in {
        drop(saved_login);
        drop(session);
        // Just check the password. Logging in again would destroy the session keys of the providers
        // that share this login.
        client.check_password(LOGIN, name, password)?;
        return Ok(());
    }

    session.log_in(LOGIN, LoginType::CryptoUser, name, password).map_err(login_error)?;

    // Client SDK 5 repeats an implicit login after a lost session, so it needs the credentials.
    *saved_login = if is_implicit && client.sdk() == ClientSdk::Five {
        Some(ImplicitLogin {
            name: name.to_owned(),
            password: Zeroizing::new(password.to_owned()),
            handled_losses: session.losses(),
        })
    } else {
        None
    };
    Ok(())
}

fn is_logged_in_as(session: &mut Session, name: &str) -> bool {
    // The logged-in user might have been deleted, and a new user might have the same name.
    let is_valid = session.begin_without_fault().login_status().value.flatten().is_some();
    is_valid && session.user().is_some_and(|(_, user)| user.eq_ignore_ascii_case(name))
}

fn login_error(status: Status) -> Error {
    if status.code != ReturnCode::ALREADY_LOGGED_IN {
        return status.into();
    }
    let reason = "a user is already logged in, either by an earlier login or because HSM_USER and \
                  HSM_PASSWORD are set";
    Error::new(ErrorKind::LoggedIn, reason).with_code(status.code)
}

/// Returns the open cluster with ID `connection_id`, first reopening it if its storage was deleted.
fn get_or_reopen(connection_id: u32) -> Result<Arc<OpenCluster>> {
    let cluster = lock(CLUSTERS.get()).get(connection_id)?;
    if !cluster.is_deleted() {
        return Ok(cluster);
    }
    let mut clusters = lock(CLUSTERS.get());
    // Another thread may have reopened it already.
    if clusters.get(connection_id)?.generation == cluster.generation {
        clusters.reopen(connection_id)?;
    }
    clusters.get(connection_id)
}

/// Logs the user out.
pub fn log_out(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    *lock(&client.implicit_login) = None;
    let mut login = client.login();
    let answer = login.begin(request(LOGIN, Operation::Logout)).log_out();
    login.invalidate_connections();

    answer.into_result().map_err(|status| match status.code {
        ReturnCode::NOT_LOGGED_IN => Error::other("no user is logged in").with_code(status.code),
        _ => status.into(),
    })
}

/// Generates random bytes, for `SecureRandom` or for the IV of a cipher.
pub fn random(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let length = input.length()?;
    // Older JARs omit this flag.
    let is_secure_random = input.flag().unwrap_or(true);
    if length > MAX_RANDOM {
        return Err(Error::other(format!(
            "the HSM returns at most {MAX_RANDOM} random bytes per request"
        )));
    }

    // Injected faults can target `SecureRandom` by name, so leave the name empty for an IV.
    let command = if is_secure_random { SECURE_RANDOM } else { "" };
    let mut bytes = vec![0; length];
    client.with(|session| {
        session.generate_random(command, &mut bytes).into_result().map_err(Error::from)
    })?;
    output.bytes(&bytes);
    Ok(())
}

/// Logs an error that the Java classes raised themselves.
pub fn log(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let _cluster = input.number()?;
    let _generation = input.number()?;
    FRONTEND.log.write(Level::Error, &input.text()?);
    Ok(())
}
