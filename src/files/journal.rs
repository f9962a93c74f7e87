//! Tracks which output files a command writes, and which writes fail.
//!
//! Like the real tools, the emulated ones report a failed write only as a return code or a message.
//! `kmu replay` uses this journal to distinguish a system error, such as a full disk, from a change
//! in behavior. `kmu record` uses it to find the files that hold secrets.

use std::cell::RefCell;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use super::temporary::Readers;

thread_local! {
    static JOURNAL: RefCell<Option<Journal>> = const { RefCell::new(None) };
}

#[derive(Default)]
pub struct Journal {
    /// The regular files that were created or replaced.
    pub written: Vec<(PathBuf, Readers)>,
    /// The first write error caused by the system, such as a full disk, rather than by the path.
    pub system_error: Option<String>,
}

/// Starts tracking this thread's file writes in a new journal.
pub fn start() {
    JOURNAL.set(Some(Journal::default()));
}

/// Stops tracking this thread's file writes, and returns what was recorded since `start`.
pub fn finish() -> Journal {
    JOURNAL.take().unwrap_or_default()
}

pub(super) fn note_written(file: &Path, readers: Readers) {
    JOURNAL.with_borrow_mut(|journal| {
        if let Some(journal) = journal {
            journal.written.push((file.to_owned(), readers));
        }
    });
}

pub(super) fn note_error(error: &io::Error) {
    let is_repeatable = matches!(
        error.kind(),
        ErrorKind::NotFound
            | ErrorKind::NotADirectory
            | ErrorKind::IsADirectory
            | ErrorKind::InvalidFilename
            | ErrorKind::InvalidInput
            | ErrorKind::PermissionDenied
    );
    JOURNAL.with_borrow_mut(|journal| {
        if let Some(journal) = journal.as_mut().filter(|_| !is_repeatable) {
            journal.system_error.get_or_insert_with(|| error.to_string());
        }
    });
}
