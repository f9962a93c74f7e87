//! Opens clusters inside a host process. Two copies of the library must not open the same cluster:
//! each has its own SQLite, and closing a file releases all of the process's locks on that file.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::SystemTime;

use kmu_cluster_setup::{Opened, Options, own};
use kmu_hsm::fault::LostSessions;
use kmu_hsm::store::{self, Location, Store};

use crate::error::Error;
use crate::posix;
use crate::process::{PerProcess, lock};

/// The clusters that this process has opened, each with the trigger counts of its injected faults.
///
/// `open` holds this lock throughout. Otherwise, it could find a database that another thread is
/// still opening, and wrongly report that the library was loaded twice.
static OPENED: PerProcess<Mutex<HashMap<ClusterIdentity, LostSessions>>> = PerProcess::new();

/// The key of `OPENED`. It includes the paths of the files that list faults, so a cluster that is
/// opened with other files gets separate trigger counts.
#[derive(PartialEq, Eq, Hash)]
struct ClusterIdentity {
    location: Option<String>,
    /// The database's creation time, which distinguishes a recreated cluster from the deleted one.
    created: Option<SystemTime>,
    cluster_file: Option<PathBuf>,
    faults_file: Option<PathBuf>,
}

/// Opens a cluster. Several front ends can safely open the same one, as long as they share one
/// loaded copy of the library.
pub fn open(options: Options) -> Result<Opened, Error> {
    // Hold the lock throughout, or a database that another thread is still opening would look like
    // that of a second copy of the library.
    let mut fault_counts = lock(OPENED.get());
    store::close_inherited().map_err(|error| Error::OpenFailed(error.to_string()))?;
    if !options.ephemeral && is_open_in_another_copy(&options) {
        return Err(Error::OpenFailed(String::from(
            "this process has loaded two copies of the library: load it from the same file \
             everywhere",
        )));
    }

    let cluster_file = options.cluster_file.clone();
    let faults_file = options.faults_file.clone();
    let opened =
        kmu_cluster_setup::open(options).map_err(|error| Error::OpenFailed(error.to_string()))?;

    // If this process has opened the cluster before, its used-up faults must not trigger again.
    let identity = ClusterIdentity {
        location: opened.location.as_ref().map(ToString::to_string),
        created: opened.location.as_ref().and_then(creation_time),
        cluster_file,
        faults_file,
    };
    opened.cluster.remember(fault_counts.entry(identity).or_default());
    Ok(opened)
}

/// Clears the record of which faults have fired, so that they fire again when a cluster is
/// reopened.
pub fn reset_faults() {
    lock(OPENED.get()).clear();
}

/// The path of the database file, or `None` if the cluster isn't stored in a directory.
fn database(location: &Location) -> Option<PathBuf> {
    Store::files(location.directory()?).into_iter().next()
}

/// When the database was created. Some file systems don't record that. There, a recreated cluster
/// can't be told apart from the deleted one.
fn creation_time(location: &Location) -> Option<SystemTime> {
    database(location)?.metadata().ok()?.created().ok()
}

/// Whether something else in this process, such as a second copy of the library, has the database
/// open while this copy doesn't.
fn is_open_in_another_copy(options: &Options) -> bool {
    // An invalid location is reported when the cluster is opened.
    let Ok(location) = options.location() else { return false };
    let Some(path) = database(&location) else { return false };
    let Some(file) = own::identity(&path) else { return false };
    !store::is_open(file) && posix::is_open(file)
}
