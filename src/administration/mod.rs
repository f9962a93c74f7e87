//! The `kmu cluster` subcommands, which create, inspect, copy and delete a cluster, unlock
//! accounts, and register quorum keys. They work on the cluster directly, without a client tool.

mod action;
mod describe;
mod keys;
mod log;
mod reset;

use std::ffi::OsStr;
use std::io::{self, BufRead, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value;

use crate::shell::input::words::Word;
use crate::shell::output::messages::warn;
use crate::shell::presentation::Format;
use crate::shell::{Hint, Presentation, ask_hidden, check_password, read_password};
use crate::tools::common::error_hints;
use crate::tools::common::key_table::Layout;
pub use action::ClusterAction;
use kmu_cluster_setup::cluster_file::Description;
use kmu_cluster_setup::{
    Options, SEED_WARNING, cluster_file, published_users, read_description, read_settings,
    suggestion, warn_of_risks,
};
use kmu_hsm::clock::Clock;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::{self, Location, Store, UserRow};
use kmu_hsm::{Cluster, HsmType, StartError};

/// An error from a `kmu cluster` subcommand. Its message is shown to the user.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The destination already contains a cluster.
    #[error("a cluster already exists in {0}")]
    Exists(String),
    #[error("there is no cluster in {0}")]
    Missing(String),
    /// The source of a copy can't be read, usually because it is damaged.
    #[error("can't copy the cluster in {location}: {cause}")]
    UnreadableSource { location: String, cause: store::Error },
    /// The copy was made, but its source is damaged.
    #[error("the source {location} failed its integrity check, so the copy may lack keys: {cause}")]
    DamagedSource { location: String, cause: store::Error },
    #[error(transparent)]
    Store(#[from] store::Error),
    #[error(transparent)]
    Open(#[from] kmu_cluster_setup::Error),
    #[error(transparent)]
    Start(#[from] StartError),
    /// The file doesn't contain a valid quorum public key.
    #[error("public key {}: {reason}", file.display())]
    PublicKey { file: PathBuf, reason: String },
    #[error("there is no user {0:?}")]
    UnknownUser(String),
    #[error(
        "the cluster has no audit log; to enable it, set `audit_log = true` in the cluster file \
         (--cluster)"
    )]
    NoLog,
    #[error("there is no HSM {0}")]
    UnknownHsm(u8),
    #[error("{0}")]
    Refused(String),
    /// Deleting the cluster needs confirmation, but there is no terminal and `--yes` wasn't given.
    #[error("can't ask for confirmation without a terminal; pass --yes to delete the cluster")]
    NoTerminal,
    #[error("nothing was deleted")]
    NotConfirmed,
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl Error {
    /// Returns the error message for a failed `action`, with advice if there is any.
    pub fn hint(&self, action: &ClusterAction) -> Hint {
        let is_copy = matches!(action, ClusterAction::Copy { .. });
        let show = || format!("{} cluster show", suggestion::kmu());
        let (purpose, command) = match self {
            // The destination may be the only good backup, so don't advise deleting it.
            Self::Exists(_) if is_copy => {
                return format!("{self}; choose another destination").into();
            }
            // Creating the source would "restore" an empty cluster.
            Self::Missing(_) if is_copy => {
                return format!("{self}; check the path or URL of the source").into();
            }
            Self::Exists(location) => ("delete it", suggestion::reset_command(location)),
            Self::Missing(location) => {
                ("create one", format!("{} cluster init", suggestion::kmu_at(location)))
            }
            Self::UnknownUser(_) => ("list the users", show()),
            Self::UnknownHsm(_) => ("list the HSMs", show()),
            _ => return self.to_string().into(),
        };
        Hint::with_command(format!("{self}; to {purpose}, run"), command)
    }
}

pub struct ActionOutput {
    /// The human-readable output.
    pub text: String,
    /// The JSON result, if the action is a query.
    pub result: Option<Value>,
}

impl From<String> for ActionOutput {
    fn from(text: String) -> Self {
        Self { text, result: None }
    }
}

/// Runs a `kmu cluster` action. The log is streamed directly in `format`, because it may be long or
/// endless. All other actions return their output.
pub fn run(
    action: &ClusterAction,
    options: Options,
    login: bool,
    format: Format,
) -> Result<Option<ActionOutput>, Error> {
    kmu_cluster_setup::work_for_caller();
    let location = &options.location().map_err(Error::Refused)?;
    suggestion::set_cluster(location);
    let lock_timeout = options.lock_timeout;

    let output = match action {
        ClusterAction::Init { factory } => init(&options, *factory)?.into(),
        ClusterAction::Show => {
            let store = open(location, lock_timeout)?;
            let settings = read_settings(&options).map_err(Error::Refused)?;
            describe::describe(&store, location, &settings)?
        }
        ClusterAction::Keys { verbose } => {
            let layout = if *verbose { Layout::Full } else { Layout::Brief };
            keys::list(&open(location, lock_timeout)?, options, login, layout)?
        }
        ClusterAction::Log { hsm, follow } => {
            let store = open(location, lock_timeout)?;
            log::print(&store, &options, *hsm, *follow, format)?;
            return Ok(None);
        }
        ClusterAction::Reset { yes } => reset::reset(location, lock_timeout, *yes)?.into(),
        ClusterAction::Unlock { name } => unlock(open(location, lock_timeout)?, name)?.into(),
        ClusterAction::Copy { from, to } => copy(from, to, lock_timeout)?.into(),
        ClusterAction::RegisterKey { name, file } => {
            // Fail if there is no cluster, because `register_key` would create one.
            open(location, lock_timeout)?;
            register_key(options, name, file)?.into()
        }
    };
    Ok(Some(output))
}

/// Warns before recording on a cluster that has keys, modified users or failed logins. A replay
/// starts from a new cluster, so its output could differ from the recording.
///
/// Returns whether a stored cluster exists and can be opened, whether or not there was a warning.
pub fn warn_if_used(options: &Options) -> bool {
    kmu_cluster_setup::work_for_caller();
    // Don't report a failure to open the cluster here. The recorded session reports it when it uses
    // the cluster.
    let Ok(location) = options.location() else { return false };
    let Ok(store) = open(&location, options.lock_timeout) else { return false };

    if let Ok(settings) = read_settings(options)
        && let Some(signs) = signs_of_use(&store, &settings)
    {
        warn(&format_args!(
            "this cluster has {signs}, but a replay starts from a new cluster, so its output may \
             differ; to record on a new cluster, use kmu --ephemeral record"
        ));
    }
    true
}

/// Describes what a cluster has that a new one wouldn't. Ignores anything that can't be read.
fn signs_of_use(store: &Store, settings: &Settings) -> Option<&'static str> {
    let view = store.read();
    let key_counts = view.keys_by_class().unwrap_or_default();
    if key_counts.iter().any(|(_, count)| *count > 0) {
        return Some("keys");
    }

    let users = view.users().ok()?;
    let has_initial_users = users.len() == settings.users.len()
        && users.iter().all(|user| is_in_initial_state(user, settings));
    if has_initial_users { None } else { Some("modified users or failed logins") }
}

/// Whether a stored user appears unchanged since the cluster was created from `settings`.
fn is_in_initial_state(row: &UserRow, settings: &Settings) -> bool {
    let initial = settings.users.iter().find(|user| user.name.eq_ignore_ascii_case(&row.name));
    let Some(initial) = initial else { return false };

    // A password change is detected only if the initial password is a published one.
    let has_new_password = initial.published_password().is_some() && !row.has_published_password();
    !has_new_password && row.login_failures == 0
}

/// Creates a cluster with the cluster file's users or, if `factory` is set, in factory state.
pub(crate) fn init(options: &Options, factory: bool) -> Result<String, Error> {
    let location = &options.location().map_err(Error::Refused)?;
    let Description { mut settings, hsm_type, .. } =
        read_description(options).map_err(Error::Refused)?;
    if factory {
        settings.users = settings.vendor.first_users();
    }
    if options.seed.is_some() {
        warn(&SEED_WARNING);
    }

    let store = location.open(options.lock_timeout)?;
    initialize(store, location, &settings, hsm_type, options.seed)
}

/// Sets up a cluster in an empty `store`, and returns the message to print.
fn initialize(
    mut store: Store,
    location: &Location,
    settings: &Settings,
    hsm_type: Option<HsmType>,
    seed: Option<u64>,
) -> Result<String, Error> {
    if !store.is_new() {
        return Err(Error::Exists(location.to_string()));
    }

    let (_, is_creator) = kmu_hsm::set_up(settings, &mut store, seed)?;
    store.sync()?;
    if !is_creator {
        // Another process created the cluster first.
        return Err(Error::Exists(location.to_string()));
    }

    if let Some(hsm_type) = hsm_type {
        store_hsm_type(store, hsm_type)?;
    }

    warn_of_risks(location, &published_users(settings), warn);
    Ok(format!(
        "A cluster of {} nodes with {} users was created in {location}\n",
        settings.nodes.len(),
        settings.users.len(),
    ))
}

fn store_hsm_type(store: Store, hsm_type: HsmType) -> Result<(), Error> {
    // Use default settings, because the configured ones might make the cluster unreachable.
    // Don't pass the seed: opening with one increments the cluster's run counter, which would
    // change the keys that later seeded runs generate.
    let reachable = Settings { users: Vec::new(), ..Settings::default() };
    let cluster = Cluster::open(reachable, store, Clock::System, None)?;
    cluster.set_hsm_type(hsm_type)?;
    cluster.session()?.sync()?;
    Ok(())
}

/// Opens an existing cluster's store.
fn open(location: &Location, lock_timeout: Duration) -> Result<Store, Error> {
    let missing = || Error::Missing(location.to_string());
    // Check first, because opening a missing store would create it.
    if !location.exists(lock_timeout)? {
        return Err(missing());
    }
    let store = location.open(lock_timeout)?;
    if store.is_new() { Err(missing()) } else { Ok(store) }
}

/// Copies a cluster. A source that fails the integrity check is an error, but is still copied if
/// possible, because a copy is the only way to repair a damaged index or audit log.
pub(crate) fn copy(from: &OsStr, to: &OsStr, lock_timeout: Duration) -> Result<String, Error> {
    let from = Location::parse(from).map_err(Error::Refused)?;
    let to = Location::parse(to).map_err(Error::Refused)?;
    let unreadable = |cause| Error::UnreadableSource { location: from.to_string(), cause };
    let damaged = |cause| Error::DamagedSource { location: from.to_string(), cause };

    let mut source = match open(&from, lock_timeout) {
        Ok(source) => source,
        // These errors don't say which cluster they are about.
        Err(Error::Store(
            cause @ (store::Error::Database(_)
            | store::Error::NoUsers
            | store::Error::OtherProgram
            | store::Error::UnknownFormat(_)),
        )) => return Err(unreadable(cause)),
        Err(other) => return Err(other),
    };
    let integrity = match source.check() {
        // A check that timed out says nothing about damage.
        Err(store::Error::Locked) => return Err(store::Error::Locked.into()),
        result => result,
    };
    // Keys in the old storage format can be copied to a directory, but not to a database URL. Check
    // for them first, because just opening the target would write to that database.
    if to.directory().is_none() {
        source.check_upgraded()?;
    }

    let mut target = to.open(lock_timeout)?;
    if !target.is_new() {
        return Err(Error::Exists(to.to_string()));
    }
    // The target is empty, so any damaged record must come from the source.
    source.copy_to(&mut target).map_err(|error| match error {
        store::Error::NotEmpty => Error::Exists(to.to_string()),
        store::Error::Record => unreadable(error),
        _ if integrity.is_err() => unreadable(error),
        _ => Error::Store(error),
    })?;

    let users = target.read().users().map_err(|error| match error {
        store::Error::Record => damaged(error),
        _ => Error::Store(error),
    })?;
    let exposed_users: Vec<_> = users
        .iter()
        .filter(|user| user.has_published_password())
        .map(|user| user.name.as_str())
        .collect();
    warn_of_risks(&to, &exposed_users, warn);

    integrity.map_err(damaged)?;
    Ok(format!("The cluster in {from} was copied to {to}\n"))
}

/// Resets a user's failed login count. This needs write access to the store, but no password.
fn unlock(mut store: Store, name: &str) -> Result<String, Error> {
    let change = store.change()?;
    let users = change.read().users()?;
    let Some(user) = users.iter().find(|user| user.name.eq_ignore_ascii_case(name)) else {
        return Err(Error::UnknownUser(name.to_owned()));
    };

    change.set_login_failures(user.id, 0)?;
    change.commit()?;
    store.sync()?;
    Ok(format!("{name} can log in again\n"))
}

fn register_key(options: Options, name: &str, file: &Path) -> Result<String, Error> {
    let key = cluster_file::read_quorum_key(file)
        .map_err(|reason| Error::PublicKey { file: file.to_owned(), reason })?;
    let mut session = kmu_cluster_setup::open(options)?.cluster.session()?;
    let password = ask_password(name)?;

    let status = session.begin_without_fault().register_quorum_key(name, &password, &key).status;
    // Sync even if the password was wrong, because the failed login count has changed.
    session.sync()?;
    if !status.code.is_success() {
        return Err(Error::Refused(error_hints::text(&status)));
    }
    Ok(format!("The public key of {name} was registered\n"))
}

/// Reads a password: without echo at a terminal, otherwise as one line of standard input.
fn ask_password(name: &str) -> io::Result<Word> {
    if io::stdin().is_terminal() {
        return ask_hidden(&format!("Password for {name}: "), Presentation::default());
    }

    let password = read_password()?;
    if password.is_empty() {
        // Trying an empty password would count toward the account lockout.
        return Err(io::Error::other("the password is empty"));
    }
    check_password("the password", &password, Presentation::default());
    Ok(password)
}

/// Asks for a confirmation at the terminal. Only the whole word `yes` confirms.
fn confirm(question: &str) -> Result<(), Error> {
    if !io::stdin().is_terminal() {
        return Err(Error::NoTerminal);
    }

    let mut output = io::stdout();
    write!(output, "{question} Type yes to continue: ")?;
    output.flush()?;

    let mut answer = String::new();
    io::stdin().lock().read_line(&mut answer)?;
    if answer.trim() == "yes" { Ok(()) } else { Err(Error::NotConfirmed) }
}
