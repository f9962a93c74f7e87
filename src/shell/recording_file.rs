//! The file that a recording is written to.

use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

use super::messages::warn;
use crate::files::descriptor;
use crate::files::write_file::{NewFile, Readers};
use crate::recording::line::UNFINISHED;
use kmu_cluster_setup::own;

pub enum RecordingFile {
    /// A new or empty file, which grows as the session runs, and its length without [`UNFINISHED`].
    New(File, u64),
    /// A device or a pipe.
    Stream(File),
    /// The replacement for an existing file. Its text stays in memory until the session is complete,
    /// because a partial recording would still pass as a test.
    Replacement(NewFile, String),
}

impl RecordingFile {
    /// Opens a file that only its owner can read. Replacing a file with content requires `force`.
    pub fn open(path: &Path, force: bool) -> io::Result<Self> {
        own::check(path)?;
        own::check_outside_dev(path)?;
        if path.is_file() && descriptor::is_standard_input(path) {
            let reason = "this file is also standard input; record to a different file";
            return Err(io::Error::other(reason));
        }
        if path.metadata().is_ok_and(|found| found.is_file() && found.len() > 0) {
            if !force {
                let reason = "the file already exists; use --force to replace it";
                return Err(io::Error::new(io::ErrorKind::AlreadyExists, reason));
            }
            return Ok(Self::Replacement(NewFile::open(path, Readers::Owner)?, String::new()));
        }
        let file =
            File::options().write(true).create(true).truncate(false).mode(0o600).open(path)?;
        if !file.metadata()?.is_file() {
            return Ok(Self::Stream(file));
        }
        file.set_permissions(Permissions::from_mode(0o600))?;
        Ok(Self::New(file, 0))
    }

    pub fn write(&mut self, text: &str) -> io::Result<()> {
        match self {
            Self::New(file, length) => {
                write_unfinished(file, *length, text).inspect_err(|_| {
                    // A marker that is cut off would be read as a comment.
                    let _ = file
                        .set_len(*length)
                        .and_then(|()| write_unfinished(file, *length, ""))
                        .or_else(|_| file.set_len(0));
                })?;
                *length += text.len() as u64;
            }
            Self::Stream(file) => file.write_all(text.as_bytes())?,
            Self::Replacement(_, buffer) => buffer.push_str(text),
        }
        Ok(())
    }

    /// Removes [`UNFINISHED`] until the next write.
    pub fn mark_complete(&self) -> io::Result<()> {
        match self {
            Self::New(file, length) => file.set_len(*length),
            Self::Stream(_) | Self::Replacement(..) => Ok(()),
        }
    }

    /// Replaces the existing file, if there is one, unless the recording has a `defect`.
    pub fn close(self, defect: Option<&str>) -> io::Result<()> {
        self.mark_complete()?;
        match (self, defect) {
            (Self::Replacement(mut file, text), None) => {
                file.write(text.as_bytes())?;
                return file.commit();
            }
            (Self::Replacement(..), Some(defect)) => {
                warn(&format_args!("{defect}, so the existing recording was not replaced"));
            }
            (_, Some(defect)) => {
                warn(&format_args!("{defect}, so the recording is incomplete; don't commit it"));
            }
            (_, None) => {}
        }
        Ok(())
    }
}

/// Writes `text` at `offset`, followed by [`UNFINISHED`].
fn write_unfinished(file: &File, offset: u64, text: &str) -> io::Result<()> {
    file.write_all_at(format!("{text}{UNFINISHED}\n").as_bytes(), offset)
}
