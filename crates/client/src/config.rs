//! Finds the clusters that a program uses: those in the vendor's configuration file, which `kmu
//! install` writes, or the user's default cluster if there is no such file.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use kmu_cluster_setup::client_file::{Behaviour, ClientFile, Level, Server};
use kmu_cluster_setup::fault_words::misspelled_target;
use kmu_cluster_setup::{Library, Options, Profile};
use kmu_hsm::{Milliseconds, forks};

use crate::log::Logger;
use crate::sdk_3_file::DAEMON_FILE;

/// The file name of Client SDK 3's PKCS#11 library.
const SDK_3_LIBRARY: &str = "libcloudhsm_pkcs11_standard.so";

/// The longest chain of symbolic links that Linux follows.
const MAX_LINKS: usize = 40;

/// The configuration and logger for one of kmu's loadable libraries, such as PKCS#11.
pub struct Frontend {
    /// The name in `cloudhsm-NAME.cfg` and `configure-NAME`, such as `pkcs11`.
    name: &'static str,
    /// The logger, which is configured when the configuration file is read.
    pub log: Logger,
    cached_clusters: Mutex<Option<CachedClusters>>,
}

/// The last result of [`Frontend::clusters`], kept so that a forked child can reuse it.
struct CachedClusters {
    /// The ID of the process that computed the result, which is how a fork is detected.
    process: u32,
    clusters: Vec<ClusterConfig>,
}

impl Frontend {
    /// Creates the configuration state for one library. `name` selects its configuration file, e.g.
    /// `pkcs11` selects `cloudhsm-pkcs11.cfg`.
    #[must_use]
    pub const fn new(name: &'static str, log: Logger) -> Self {
        Self { name, log, cached_clusters: Mutex::new(None) }
    }

    /// Returns the name of the configuration tool, such as `configure-pkcs11`.
    #[must_use]
    pub fn configure(&self) -> String {
        format!("configure-{}", self.name)
    }

    /// Returns the configuration of each cluster that the host program uses. `library` is the path
    /// that kmu's shared library was loaded from.
    ///
    /// Each call reads the configuration again, except the first call in a forked child. Some
    /// programs clear the child's environment, and with it kmu's variables, so that call reuses the
    /// parent's configuration.
    pub fn clusters(
        &self,
        library: Option<&Path>,
        adjust_options: impl FnOnce(Options) -> Options,
    ) -> Result<Vec<ClusterConfig>, ConfigurationError> {
        let mut cached = self.cached_clusters();
        let process = forks::process();
        let clusters = match cached.take() {
            // Another process filled the cache, so this is the first call after a fork.
            Some(inherited) if inherited.process != process => inherited.clusters,
            _ => {
                let options = adjust_options(options_of(library)?);
                let clusters = self.read_clusters(library, options)?;
                clusters.into_iter().map(|cluster| cluster.with_daemon_file(library)).collect()
            }
        };

        *cached = Some(CachedClusters { process, clusters: clusters.clone() });
        Ok(clusters)
    }

    /// Logs that an injected fault is ignored because this library has no request named `command`.
    /// Returns a dummy command name, so that the fault never triggers.
    ///
    /// This isn't an error, because `command` may be valid for the command-line tools. `supported`
    /// is a phrase for the log message that lists what this library's faults can target.
    pub fn ignore_command(&self, command: &str, supported: &str) -> Option<&'static str> {
        let ignored = format!("the fault for {command} is ignored");
        match misspelled_target(command) {
            Some(suggestion) => {
                self.log.warn(&format_args!("{ignored}; did you mean {suggestion}?"))
            }
            None => self.log.write(
                Level::Info,
                &format_args!(
                    "{ignored} because it applies only to the command-line tools; \
                     {supported}, and groups such as use"
                ),
            ),
        }
        Some("a command")
    }

    /// Clears the cached cluster configurations and log destination, as if the library had just
    /// been loaded.
    pub fn reset(&self) {
        *self.cached_clusters() = None;
        self.log.reset();
    }

    /// Returns true if the cached cluster configurations were inherited from a parent process. That
    /// is the case from a fork until the child first calls `Frontend::clusters`.
    pub fn is_inherited(&self) -> bool {
        self.cached_clusters().as_ref().is_some_and(|cached| cached.process != forks::process())
    }

    /// Locks `self.cached_clusters`.
    ///
    /// This avoids `process::lock`, which allows forks while it waits. A fork at that moment could
    /// leave the mutex locked in the child.
    fn cached_clusters(&self) -> MutexGuard<'_, Option<CachedClusters>> {
        self.cached_clusters.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads the clusters from the configuration file, or returns the user's default cluster if
    /// there is no file.
    fn read_clusters(
        &self,
        library: Option<&Path>,
        options: Options,
    ) -> Result<Vec<ClusterConfig>, ConfigurationError> {
        let name = format!("cloudhsm-{}.cfg", self.name);
        let Some(file) = find_config_file(&name, library) else { return Ok(vec![options.into()]) };
        let content = ClientFile::read(&file)?;

        let mut logging = content.logging.clone();
        logging.log_file = logging.log_file.map(|log| rebase_log_path(&file, &name, log));
        self.log.configure(logging);

        if let Err(reason) = content.check_addresses_of(&self.configure()) {
            return Err(ConfigurationError::NoAddress { file, reason });
        }
        clusters_in(&content, &options)
            .map_err(|reason| ConfigurationError::Invalid(format!("{}: {reason}", file.display())))
    }
}

/// Why the configuration can't be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigurationError {
    /// The client's configuration file still has the placeholder HSM address that it shipped with.
    #[error("{}: {reason}", file.display())]
    NoAddress {
        /// The path of the configuration file.
        file: PathBuf,
        /// The real client's error message, plus a hint on how to set an address, such as by
        /// running `configure-pkcs11 -a 10.0.0.1`.
        reason: String,
    },
    /// Any other error, such as an unreadable file or an invalid environment variable.
    #[error("{0}")]
    Invalid(String),
}

impl ConfigurationError {
    /// The message for a user of `library`, who has only that library's configuration tool.
    #[must_use]
    pub fn message_for(&self, library: Library) -> String {
        match (self, library) {
            (Self::NoAddress { .. }, Library::Aws3) => {
                String::from("no HSM is configured: set any address with configure -a 10.0.0.1")
            }
            _ => self.to_string(),
        }
    }
}

impl From<String> for ConfigurationError {
    fn from(reason: String) -> Self {
        Self::Invalid(reason)
    }
}

/// Builds the options for opening a cluster. `library` is the path that kmu's library was loaded
/// from. Its file name selects a default vendor, which an environment variable or the cluster file
/// can override.
pub fn options_of(library: Option<&Path>) -> Result<Options, String> {
    let mut options = Options::from_environment().and_then(Options::lasting)?;
    if is_azure(library) {
        options.program = Some(Profile::Azure);
        options.clients.library = Some(Library::Azure);
    } else if is_loaded_as(library, SDK_3_LIBRARY) {
        options.clients.library = Some(Library::Aws3);
    }
    Ok(options)
}

/// Whether the library's file name contains `azcloudhsm`, before or after resolving symlinks.
#[must_use]
pub fn is_azure(library: Option<&Path>) -> bool {
    let Some(library) = library else { return false };
    has_azure_name(library) || library.canonicalize().is_ok_and(|target| has_azure_name(&target))
}

fn has_azure_name(file: &Path) -> bool {
    file.file_name().is_some_and(|name| name.to_string_lossy().contains("azcloudhsm"))
}

/// Whether the library's path, or any symlink that it resolves through, has the file name `name`.
/// Every link is checked, because Client SDK 3's files are themselves links to the SDK 5 library.
#[must_use]
pub fn is_loaded_as(library: Option<&Path>, name: &str) -> bool {
    // `read_link` fails on a file that isn't a link, which ends the chain.
    let target = |link: &PathBuf| Some(link.parent()?.join(link.read_link().ok()?));
    let mut paths = std::iter::successors(library.map(Path::to_owned), target).take(MAX_LINKS);
    paths.any(|path| path.ends_with(name))
}

/// The configuration of one cluster.
#[derive(Clone)]
pub struct ClusterConfig {
    /// The options for opening the cluster.
    pub options: Options,
    /// The options that come only from the client's configuration file, such as whether to retry a
    /// busy HSM.
    pub behaviour: Behaviour,
    /// The configured HSM addresses.
    pub servers: Vec<Server>,
    /// The path of the daemon's configuration file, which applies only to Client SDK 3.
    pub(crate) daemon_file: Option<PathBuf>,
}

/// How long Client SDK 5 keeps retrying a busy HSM: three times, after 100, 200 and 400 ms.
const RETRY_LIMIT: Milliseconds = 700;

impl ClusterConfig {
    /// Adds the daemon's configuration file of the installation that `library` belongs to, if any.
    #[must_use]
    pub fn with_daemon_file(self, library: Option<&Path>) -> Self {
        let file = library.and_then(|library| installed_file(DAEMON_FILE, library));
        Self { daemon_file: file.and_then(|file| std::path::absolute(file).ok()), ..self }
    }

    /// How long the client keeps retrying a busy HSM.
    #[must_use]
    pub fn retry_limit(&self) -> Milliseconds {
        if self.behaviour.asks_once { 0 } else { RETRY_LIMIT }
    }
}

impl From<Options> for ClusterConfig {
    /// Uses the default client behavior, for when there is no configuration file.
    fn from(options: Options) -> Self {
        Self { options, behaviour: Behaviour::default(), servers: Vec::new(), daemon_file: None }
    }
}

/// Returns a `ClusterConfig` for each cluster listed in a configuration file.
pub fn clusters_in(content: &ClientFile, options: &Options) -> Result<Vec<ClusterConfig>, String> {
    let details = content.behaviours().zip(content.servers());
    let mut clusters = Vec::new();
    for (options, (behaviour, servers)) in content.clusters(options)?.into_iter().zip(details) {
        let servers = servers.to_vec();
        clusters.push(ClusterConfig { options, behaviour, servers, daemon_file: None });
    }
    Ok(clusters)
}

/// Moves a log path under `/opt/cloudhsm` to the installation's root, if the configuration file is
/// installed under a root other than `/`.
fn rebase_log_path(file: &Path, name: &str, log: PathBuf) -> PathBuf {
    if let Ok(relative) = log.strip_prefix("/")
        && relative.starts_with("opt/cloudhsm")
        && let Some(root) = installation_root(file, name)
    {
        return root.join(relative);
    }
    log
}

/// Returns `ROOT` if `file` is `ROOT/opt/cloudhsm/etc/NAME`.
fn installation_root(file: &Path, name: &str) -> Option<PathBuf> {
    let file = std::path::absolute(file).ok()?;
    let suffix = Path::new("opt/cloudhsm/etc").join(name);
    if !file.ends_with(&suffix) {
        return None;
    }
    file.ancestors().nth(suffix.components().count()).map(Path::to_owned)
}

/// Locates the configuration file: `CLOUDHSM_CONFIG_FILENAME` if it is set, or else the installed
/// file.
fn find_config_file(name: &str, library: Option<&Path>) -> Option<PathBuf> {
    match std::env::var_os("CLOUDHSM_CONFIG_FILENAME") {
        Some(path) if !path.is_empty() => Some(PathBuf::from(path)),
        _ => installed_file(name, library?),
    }
}

/// Returns `../etc/NAME` relative to the library's directory, if that file exists.
fn installed_file(name: &str, library: &Path) -> Option<PathBuf> {
    if let Some(file) = file_in_etc(name, library) {
        return Some(file);
    }
    // The library may have been loaded through a symlink from outside the installation.
    file_in_etc(name, &library.canonicalize().ok()?)
}

fn file_in_etc(name: &str, library: &Path) -> Option<PathBuf> {
    let file = library.parent()?.parent()?.join("etc").join(name);
    if file.exists() { Some(file) } else { None }
}
