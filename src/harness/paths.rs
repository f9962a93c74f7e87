//! Keeps a session's files inside its scratch directory.

use std::path::Path;

use crate::shell::recorder::recorded_files::is_plain;

/// A path that may lead outside the scratch directory. The message is worded for a replay.
#[derive(Debug, thiserror::Error)]
#[error("{0:?} is outside the replay's directory; a recording can't read or write files elsewhere")]
pub struct EscapingPath(pub String);

/// Rejects a path that may lead outside the scratch directory.
pub fn check_path(name: &str) -> Result<(), EscapingPath> {
    if is_plain(Path::new(name)) {
        return Ok(());
    }
    Err(EscapingPath(name.to_owned()))
}
