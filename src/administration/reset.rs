//! `kmu cluster reset`: deletes the files of a cluster's state, and nothing else.

use std::time::Duration;

use super::{Error, confirm};
use kmu_hsm::store::Location;

/// Deletes the state in a directory or a database, after asking unless `yes`.
pub fn reset(place: &Location, lock_timeout: Duration, yes: bool) -> Result<String, Error> {
    if !place.exists(lock_timeout)? {
        return Err(Error::Missing(place.to_string()));
    }
    let contents = place.examine(lock_timeout)?;
    if !yes {
        confirm(&format!(
            "This deletes the cluster in {place}: {} users and {} keys, for good.",
            contents.users, contents.keys
        ))?;
    }
    place.delete(lock_timeout)?;
    // A directory with other files in it stays.
    let emptied = place.directory().is_none_or(|path| std::fs::remove_dir(path).is_ok());
    let rest = if emptied { "" } else { "; other files there were left alone" };
    Ok(format!("The cluster in {place} was deleted{rest}\n"))
}
