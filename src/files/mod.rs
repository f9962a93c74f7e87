//! Writes output files atomically, tracks those writes, and recognizes paths such as `/dev/stdout`.

pub mod descriptor;
pub mod journal;
mod temporary;
pub mod write_file;

/// The size limit of most files that a `key_mgmt_util` command or a `$` line reads, in bytes.
pub const MAX_FILE_LENGTH: u64 = 64 * 1024 * 1024;
