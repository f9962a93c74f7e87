//! Opens the cluster that a set of [`Options`] describes, creating it if necessary.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use kmu_hsm::settings::{Firmware, Settings, Vendor};
use kmu_hsm::store::{Location, Store};
use kmu_hsm::{Cluster, StartError};

use crate::clients::Clients;
use crate::cluster_file::Description;
use crate::new_cluster::{published_users, warn_of_risks};
use crate::options::Options;
use crate::run::journal::{self, Event};
use crate::settings_source::SettingsSource;
use crate::{ineffective, own, sudo, suggestion};

/// An open cluster, together with the configuration it was opened with.
pub struct Opened {
    /// The cluster handle, from which sessions are opened.
    pub cluster: Arc<Cluster>,
    /// The settings that the cluster was opened with, including the initial users' passwords.
    pub settings: Settings,
    /// Where the cluster is stored, or `None` if it is in memory.
    pub location: Option<Location>,
    /// The options for the emulated client libraries, merged from the cluster file and `Options`.
    /// Values in the cluster file take precedence.
    pub clients: Clients,
}

/// An error from opening a cluster.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An option or a file is invalid.
    #[error("{0}")]
    Invalid(String),
    /// No node is reachable.
    #[error("no node of the cluster is up")]
    Unreachable {
        /// The configured firmware generation, which selects the output dialect.
        firmware: Firmware,
        /// The emulated vendor: AWS or Azure.
        vendor: Vendor,
    },
    /// The cluster failed to start for another reason.
    #[error(transparent)]
    Start(#[from] StartError),
}

/// The warning shown whenever `--seed` is used.
pub const SEED_WARNING: &str =
    "--seed makes every key predictable: nothing in this cluster is secret";

/// Opens the cluster that `options` describes, creating it if necessary. The cluster file and the
/// faults file are reloaded when they change. After this call, [`own::open`] refuses to open the
/// cluster's database files.
///
/// # Errors
/// Any [`Error`].
pub fn open(options: Options) -> Result<Opened, Error> {
    static HAS_CHECKED_VARIABLES: AtomicBool = AtomicBool::new(false);

    let warn = options.warn;
    if !HAS_CHECKED_VARIABLES.swap(true, Ordering::Relaxed) {
        for warning in ineffective::misspelled_variable_warnings() {
            warn(&warning);
        }
    }

    let mut source = SettingsSource::new(options.clone());
    let Description { settings, hsm_type, clients } = source.describe().map_err(Error::Invalid)?;
    if let Some(file) = &options.faults_file
        && !file.exists()
    {
        warn(&format_args!("the faults file {} doesn't exist yet", file.display()));
    }

    let location =
        if options.ephemeral { None } else { Some(options.location().map_err(Error::Invalid)?) };
    let store = open_store(location.as_ref(), &options)?;

    if options.seed.is_some() {
        warn(&SEED_WARNING);
    }
    if let Some(location) = &location
        && store.is_new()
    {
        warn_of_risks(location, &published_users(&settings), warn);
    }
    warn_of_ineffective(&store, location.as_ref(), &settings, &options, source.extras.has_users)?;

    let cluster = start_cluster(store, &settings, &options)?;
    if let Some(hsm_type) = hsm_type {
        cluster.set_hsm_type(hsm_type).map_err(StartError::from)?;
    }
    if source.extras.keeps_log {
        cluster.keep_audit_log().map_err(StartError::from)?;
    }
    cluster.watch(Box::new(move || source.changed()));
    // Client options in the cluster file take precedence over the caller's.
    Ok(Opened { cluster, settings, location, clients: clients.or(options.clients) })
}

/// Starts the cluster in `store`. In a run, it shares the run's clock and fault counters.
fn start_cluster(
    store: Store,
    settings: &Settings,
    options: &Options,
) -> Result<Arc<Cluster>, Error> {
    let mut start_settings = settings.clone();
    if !store.is_new() {
        // Initial users are only for creating a cluster, so don't pass them for an existing one.
        // `Cluster::open` could fail if one of them isn't in the database.
        start_settings.users.clear();
    }

    let cluster = match options.run() {
        Some(run) => {
            let (coordinator, clock) = run.join().map_err(in_run)?;
            Cluster::open_with(start_settings, store, clock, options.seed, Some(coordinator))
        }
        None => Cluster::open_with(start_settings, store, options.clock(), options.seed, None),
    };
    cluster.map_err(|error| start_error(error, settings, options))
}

/// Converts a failure to start. In a run, an unreachable cluster is also noted in the journal.
fn start_error(error: StartError, settings: &Settings, options: &Options) -> Error {
    match error {
        StartError::Unreachable => {
            if options.run().is_some() {
                journal::note(|| Event::Unreachable);
            }
            Error::Unreachable { firmware: settings.firmware, vendor: settings.vendor }
        }
        StartError::NotSeeded => Error::Invalid(String::from(
            "the state was set up without --seed, and a seed would endanger its keys: use another \
             one (--state or --ephemeral)",
        )),
        error => Error::Start(error),
    }
}

/// Opens the database at `location`, or one in memory.
fn open_store(location: Option<&Location>, options: &Options) -> Result<Store, Error> {
    let Some(location) = location else {
        return Store::in_memory().map_err(|error| Error::Start(error.into()));
    };

    suggestion::set_cluster(location);
    sudo::work_for_caller();
    if let Some(directory) = local_directory(location) {
        // Keep commands from opening the database's files as their input or output.
        own::keep(Vec::from_iter(Store::files(&directory)));
    }

    // Keep the run from ending meanwhile, or this would recreate its directory.
    let _lock = match options.run() {
        Some(run) => Some(run.lock().map_err(in_run)?),
        None => None,
    };
    location.open(options.lock_timeout).map_err(|error| Error::Start(error.into()))
}

/// Warns about faults and settings that have no effect on this cluster. `has_users` is true if the
/// cluster file defines users.
fn warn_of_ineffective(
    store: &Store,
    location: Option<&Location>,
    settings: &Settings,
    options: &Options,
    has_users: bool,
) -> Result<(), StartError> {
    for warning in ineffective::faults(store, settings)? {
        (options.warn)(&warning);
    }

    if let Some(file) = &options.cluster_file
        && let Some(location) = location
        && !store.is_new()
    {
        let users = if has_users { &settings.users[..] } else { &[] };
        for setting in ineffective::in_stored_cluster(store, users, &settings.first_handles)? {
            (options.warn)(&setting.warning(file, location));
        }
    }
    Ok(())
}

fn in_run(error: std::io::Error) -> Error {
    Error::Invalid(error.to_string())
}

/// Returns the directory for local files such as the command history. This is the cluster's
/// directory, or the default cluster directory if the cluster is on a database server.
fn local_directory(location: &Location) -> Option<PathBuf> {
    location.directory().map(Path::to_owned).or_else(sudo::state_directory)
}

impl Opened {
    /// Returns the path of the command history file `name`, creating its directory if necessary.
    ///
    /// Returns `None` if the cluster is in memory or the directory can't be created. Also returns
    /// `None` under `sudo`, or for root in another user's directory, because that user couldn't
    /// read the file.
    #[must_use]
    pub fn history(&self, name: &str) -> Option<PathBuf> {
        let directory = local_directory(self.location.as_ref()?)?;
        if sudo::caller().is_some() || sudo::is_foreign(&directory) {
            return None;
        }
        // Command history is optional, so failing to create its directory isn't an error.
        own::make_directory(&directory).ok()?;
        Some(directory.join(name))
    }
}
