//! Warnings shown when a cluster is created: default passwords and risky locations.

use std::fmt::Display;
use std::path::Path;

use kmu_hsm::settings::{InitialUser, Settings};
use kmu_hsm::store::Location;

/// Warns about well-known default passwords if the cluster is on a database server, where other
/// machines can reach it. Also warns if its directory is on a network file system, because SQLite
/// databases can't safely be shared between machines, or if its path starts with an unexpanded `~`.
pub fn warn_of_risks(location: &Location, default_password_users: &[&str], warn: fn(&dyn Display)) {
    // A cluster without a directory is on a database server.
    let Some(directory) = location.directory() else {
        if !default_password_users.is_empty() {
            let users = default_password_users.join(", ");
            warn(&format_args!(
                "the default passwords of {users} are public: change them with cloudhsm_mgmt_util"
            ));
        }
        return;
    };

    if directory.starts_with("~") {
        // Without `./`, the path would mean the home directory when pasted into `rm -r`.
        warn(&format_args!(
            "~ wasn't expanded, so the new cluster is in ./{}; for your home directory, use $HOME \
             instead of ~",
            directory.display()
        ));
    }
    if let Some(name) = network_file_system(directory) {
        warn(&format_args!(
            "{} is on a network file system ({name}): use this cluster from only one machine, or \
             store it in PostgreSQL (docs/guides/shared-cluster.md)",
            directory.display()
        ));
    }
}

/// Network file systems by their statfs(2) magic numbers.
#[cfg(target_os = "linux")]
const NETWORK_FILE_SYSTEMS: [(u32, &str); 6] = [
    (0x6969, "NFS"),
    (0xff53_4d42, "CIFS"),
    (0xfe53_4d42, "SMB"),
    (0x5346_414f, "AFS"),
    (0x00c3_6400, "Ceph"),
    (0x0bd0_0bd0, "Lustre"),
];

/// The name of the directory's file system, if it is a network file system.
#[cfg(target_os = "linux")]
fn network_file_system(directory: &Path) -> Option<&'static str> {
    // Ignore a `statfs` error: at worst, the user misses a warning about network file systems.
    let magic_number = rustix::fs::statfs(directory).ok()?.f_type as u32;
    let known = NETWORK_FILE_SYSTEMS.iter().find(|(number, _)| *number == magic_number);
    known.map(|(_, name)| *name)
}

#[cfg(not(target_os = "linux"))]
fn network_file_system(_directory: &Path) -> Option<&'static str> {
    None
}

/// The names of the initial users who have a well-known default password.
#[must_use]
pub fn published_users(settings: &Settings) -> Vec<&str> {
    let is_published = |user: &&InitialUser| user.published_password().is_some();
    settings.users.iter().filter(is_published).map(|user| user.name.as_str()).collect()
}
