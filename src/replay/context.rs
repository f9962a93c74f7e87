//! The command-line settings that a replay uses.

use std::path::Path;

use crate::session_options::SessionOptions;

pub struct ReplayContext<'a> {
    /// The directory in which kmu was started.
    pub start_dir: &'a Path,
    pub recording: &'a Path,
    /// The source directory for `# copy:` lines.
    pub files: &'a Path,
    pub session: SessionOptions,
    pub allow_shell: bool,
}
