//! Builds the shell commands that messages suggest. A suggested command must work when pasted, and
//! overwrite nothing unless the message says so. This module isn't part of the stable interface.

use std::path::Path;
use std::sync::OnceLock;

use kmu_hsm::store::Location;

use crate::environment::{STATE, variable};
use crate::sudo;

/// The location of the first stored cluster that this process has used.
static CLUSTER: OnceLock<String> = OnceLock::new();

/// Quotes `text` as a single shell word, if necessary.
#[must_use]
pub fn quoted(text: &str) -> String {
    let is_plain =
        |character: char| character.is_ascii_alphanumeric() || "-_./:=,+@%".contains(character);
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Quotes a path as a single shell word that no program takes for an option.
#[must_use]
pub fn quoted_path(path: &str) -> String {
    if path.starts_with('-') { quoted(&format!("./{path}")) } else { quoted(path) }
}

/// Returns `STEM.EXTENSION`, with a number added if that name is taken in the current directory.
#[must_use]
pub fn unused_name(stem: &str, extension: &str) -> String {
    let mut name = format!("{stem}.{extension}");
    let mut number = 1_u64;
    // A dangling symlink counts as taken, because writing to it would create its target.
    while Path::new(&name).symlink_metadata().is_ok() {
        number += 1;
        name = format!("{stem}-{number}.{extension}");
    }
    name
}

/// Sets the cluster that [`kmu`] selects. Only the first call has an effect.
pub fn set_cluster(location: &Location) {
    CLUSTER.get_or_init(|| location.to_string());
}

/// Whether another process can reach this one's cluster, which it can't if that is in memory.
#[must_use]
pub fn has_stored_cluster() -> bool {
    CLUSTER.get().is_some()
}

/// The start of a `kmu` command that works on this process's stored cluster.
#[must_use]
pub fn kmu() -> String {
    match CLUSTER.get() {
        Some(location) => kmu_at(location),
        None => String::from("kmu"),
    }
}

/// The start of a `kmu` command that works on the cluster at `location`.
#[must_use]
pub fn kmu_at(location: &str) -> String {
    if default_location().is_some_and(|default| default.to_string() == location) {
        return String::from("kmu");
    }
    format!("kmu --state {}", quoted_path(location))
}

/// The command that deletes the cluster at `location`. It never deletes another cluster instead,
/// even if `KMU_STATE` was set only for this process.
#[must_use]
pub fn reset_command(location: &str) -> String {
    if variable(STATE).is_none() {
        return format!("{} cluster reset", kmu_at(location));
    }

    let is_url_from_variable = default_location()
        .is_some_and(|default| default.directory().is_none() && default.to_string() == location);
    let state = if is_url_from_variable {
        // A database's URL is displayed without its password, so take it from the variable. The
        // shell rejects `"${KMU_STATE:?}"` if the variable is unset.
        format!("\"${{{STATE}:?}}\"")
    } else {
        quoted_path(location)
    };
    format!("kmu --state {state} cluster reset")
}

/// The arguments with which `kmu` unlocks the account of `user`.
#[must_use]
pub fn unlock_arguments(user: &str) -> String {
    let end_of_options = if user.starts_with('-') { "-- " } else { "" };
    format!("cluster unlock {end_of_options}{}", quoted(user))
}

/// The cluster that `kmu` uses without `--state`.
fn default_location() -> Option<Location> {
    match variable(STATE) {
        Some(state) => Location::parse(&state).ok(),
        None => sudo::state_directory().map(Location::Directory),
    }
}
