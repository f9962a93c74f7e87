//! Opens clusters in other people's processes. Two copies of the library must not open the same one:
//! each has an SQLite of its own, and the system drops all locks of a process on a file when one of
//! them closes it.

use std::collections::HashMap;
use std::sync::Mutex;

use cluster_setup::{Opened, Options, own};
use hsm::fault::LostSessions;
use hsm::store::{self, Store};

use crate::error::Error;
use crate::process::{PerProcess, lock};

/// Opens a cluster. All faces of this copy of the library may open the same one.
pub fn open(options: Options) -> Result<Opened, Error> {
    /// One thread opens at a time, so that no other one takes its files for a foreign copy's.
    /// The map has the lost sessions of each cluster that this process has opened.
    static OPENED: PerProcess<Mutex<HashMap<Option<String>, LostSessions>>> = PerProcess::new();
    let mut earlier = lock(OPENED.get());
    let closed = |reason: String| Error::Closed(reason);
    store::close_inherited().map_err(|error| closed(error.to_string()))?;
    if !options.ephemeral && is_foreign(&options) == Some(true) {
        return Err(closed(String::from(
            "this process has loaded two copies of the library: load the same file each time",
        )));
    }
    let opened = cluster_setup::open(options).map_err(|error| closed(error.to_string()))?;
    let place = opened.location.as_ref().map(ToString::to_string);
    opened.cluster.remember(earlier.entry(place).or_default());
    Ok(opened)
}

/// Whether this process has the database open, but not through this copy of the library.
fn is_foreign(options: &Options) -> Option<bool> {
    let database = Store::files(options.location().ok()?.directory()?).first()?.clone();
    let database = own::identity(&database)?;
    // Other systems than Linux have no such directory.
    let mut open = std::fs::read_dir("/proc/self/fd").ok()?;
    let is_open = open.any(|file| file.is_ok_and(|it| own::identity(&it.path()) == Some(database)));
    Some(is_open && !store::is_open(database))
}
