//! `kmu cluster reset`: deletes a cluster's state and leaves any other files in place.

use std::time::Duration;

use super::{Error, confirm};
use kmu_hsm::store::Location;

/// Deletes the cluster from its directory or database, after confirmation unless `yes` is set.
pub fn reset(location: &Location, lock_timeout: Duration, yes: bool) -> Result<String, Error> {
    if !location.exists(lock_timeout)? {
        return Err(Error::Missing(location.to_string()));
    }

    let contents = location.examine(lock_timeout)?;
    if !yes {
        confirm(&format!(
            "This permanently deletes the cluster in {location}, including {} users and {} keys.",
            contents.users, contents.keys
        ))?;
    }
    location.delete(lock_timeout)?;

    // Removing the directory fails if it contains other files.
    let mut remark = "";
    if let Some(directory) = location.directory()
        && std::fs::remove_dir(directory).is_err()
    {
        remark = "; other files there were left alone";
    }
    Ok(format!("The cluster in {location} was deleted{remark}\n"))
}
