//! Tracks which output files a command writes, and which writes fail.
//!
//! Like the real tools, the emulated ones report a failed write only as a return code or a message.
//! `kmu replay` uses this module to distinguish a system error, such as a full disk, from a change
//! in behavior. `kmu record` uses it to find the files that hold secrets.

use std::cell::RefCell;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use super::temporary::Readers;

thread_local! {
    static WRITES: RefCell<Option<Writes>> = const { RefCell::new(None) };
}

#[derive(Default)]
pub struct Writes {
    /// The regular files that were created or replaced.
    pub written: Vec<(PathBuf, Readers)>,
    /// The first write error caused by the system, such as a full disk, rather than by the path.
    pub system_error: Option<String>,
}

/// Starts tracking this thread's file writes.
pub fn start() {
    WRITES.set(Some(Writes::default()));
}

/// Stops tracking this thread's file writes, and returns what was recorded since `start`.
pub fn finish() -> Writes {
    WRITES.take().unwrap_or_default()
}

pub(super) fn note_written(file: &Path, readers: Readers) {
    WRITES.with_borrow_mut(|writes| {
        if let Some(writes) = writes {
            writes.written.push((file.to_owned(), readers));
        }
    });
}

/// Records `error` if it's the first one that was caused by the system rather than by the path.
pub(super) fn note_error(error: &io::Error) {
    let is_caused_by_path = matches!(
        error.kind(),
        ErrorKind::NotFound
            | ErrorKind::NotADirectory
            | ErrorKind::IsADirectory
            | ErrorKind::InvalidFilename
            | ErrorKind::InvalidInput
            | ErrorKind::PermissionDenied
    );
    if is_caused_by_path {
        return;
    }

    WRITES.with_borrow_mut(|writes| {
        if let Some(writes) = writes {
            writes.system_error.get_or_insert_with(|| error.to_string());
        }
    });
}
