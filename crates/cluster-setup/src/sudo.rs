//! Support for `sudo`. Commands read and write files as root, but kmu uses the invoking user's
//! cluster and keeps that user as the owner of its files.

use std::path::{Path, PathBuf};

/// The user who invoked `sudo`, if this process runs as root and that user isn't root.
#[must_use]
pub fn caller() -> Option<u32> {
    let user = id("SUDO_UID")?;
    if user != 0 && rustix::process::geteuid().is_root() { Some(user) } else { None }
}

/// Whether this process is root and `directory` belongs to another user, who couldn't read files
/// that root creates there.
#[must_use]
pub fn is_foreign(directory: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    rustix::process::geteuid().is_root()
        && directory.metadata().is_ok_and(|metadata| metadata.uid() != 0)
}

/// Makes the user who invoked `sudo` the owner of any cluster state created from now on.
pub fn work_for_caller() {
    if let Some(user) = caller() {
        kmu_hsm::store::work_for(user, id("SUDO_GID"));
    }
}

/// The default cluster directory, or `None` if the user has no home directory.
#[must_use]
pub fn state_directory() -> Option<PathBuf> {
    use etcetera::BaseStrategy;
    let data = match caller() {
        Some(user) => home(user)?.join(".local/share"),
        None => etcetera::choose_base_strategy().ok()?.data_dir(),
    };
    Some(data.join("kmu"))
}

/// Looks up a user's home directory in the system's user database. Under `sudo`, `HOME` may point
/// to root's instead.
fn home(user: u32) -> Option<PathBuf> {
    let user = nix::unistd::User::from_uid(user.into()).ok()??;
    // Some accounts deliberately have no home directory. Return `None` for them, or kmu would
    // create one as root.
    if user.dir.is_dir() { Some(user.dir) } else { None }
}

fn id(variable: &str) -> Option<u32> {
    std::env::var(variable).ok()?.parse().ok()
}
