//! File output for kmu's commands: replacing files safely, tracking writes for recording and
//! replay, and mapping paths such as `/dev/stdout` to open descriptors.

pub(crate) mod blocking;
pub mod descriptor;
pub mod private_dir;
pub(crate) mod readiness;
mod temporary;
pub mod write_file;
pub mod write_tracker;

use std::io;
use std::path::PathBuf;

/// The default size limit, in bytes, for a file read by a `key_mgmt_util` command or by one of
/// kmu's `$`-prefixed inspection commands. Some files, such as quorum approvals, have a lower
/// limit.
pub const MAX_FILE_LENGTH: u64 = 64 * 1024 * 1024;

/// The real path of kmu's binary. On macOS, `current_exe` alone returns the link that started it.
pub(crate) fn executable() -> io::Result<PathBuf> {
    let path = std::env::current_exe()?;
    // If an upgrade has just replaced the binary, its directory is still right.
    Ok(path.canonicalize().unwrap_or(path))
}
