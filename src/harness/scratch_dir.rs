//! The temporary directory that a session runs in, with its input files.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::paths::{EscapingPath, check_path};
use super::{Diagnostic, cleanup};
use crate::files::private_dir::{PrivateDir, temp_dir};
use crate::shell::warn;
use kmu_cluster_setup::own;

/// A private temporary directory. It is the current directory until it is dropped.
pub struct ScratchDir {
    /// The path of the directory, which `cleanup` owns.
    pub path: PathBuf,
    start_dir: PathBuf,
}

/// Why an input file can't be created. The messages are worded for a replay.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error(transparent)]
    EscapingPath(#[from] EscapingPath),
    #[error("{0}: links to a file outside the recording's directory")]
    EscapingLink(String),
    #[error("{0}: not a regular file")]
    NotRegular(String),
    #[error("{name}: {cause}; put the file next to the recording, or pass --files DIR")]
    MissingSource { name: String, cause: io::Error },
    #[error("{name}: can't create the file in the temporary directory (TMPDIR): {cause}")]
    Write { name: String, cause: io::Error },
    #[error("{name}: {cause}")]
    Io { name: String, cause: io::Error },
}

impl ScratchDir {
    /// Creates a temporary directory in `TMPDIR`, or in `start_dir` if that fails, and makes it the
    /// current directory. Dropping the returned value changes back to `start_dir`.
    pub fn enter(start_dir: &Path) -> Result<Self, Diagnostic> {
        let failed = |error| {
            Diagnostic::without_line(format!(
                "can't create a temporary directory (set TMPDIR): {error}"
            ))
        };
        let mut cleanup = cleanup::lock();
        cleanup.watch_signals().map_err(failed)?;

        let create = |parent: &Path| PrivateDir::new(parent, ".kmu-replay-", warn);
        let directory = match create(&temp_dir()) {
            Ok(directory) => directory,
            Err(temp_dir_error) => create(start_dir).map_err(|_| failed(temp_dir_error))?,
        };
        let path = directory.path().to_owned();
        std::env::set_current_dir(&path).map_err(failed)?;
        cleanup.directory = Some(directory);
        Ok(Self { path, start_dir: start_dir.to_owned() })
    }

    /// Copies up to `max_length` bytes of the file `name` from the directory `inputs`, for a
    /// `script` or recording.
    pub fn copy_file(
        &self,
        name: &str,
        inputs: &Path,
        script: &Path,
        max_length: u64,
    ) -> Result<(), FileError> {
        let io_error = |cause| FileError::Io { name: name.to_owned(), cause };
        let source = inputs
            .join(name)
            .canonicalize()
            .map_err(|cause| FileError::MissingSource { name: name.to_owned(), cause })?;
        if !is_allowed_source(&source, inputs, script).map_err(io_error)? {
            return Err(FileError::EscapingLink(name.to_owned()));
        }
        if !source.is_file() {
            return Err(FileError::NotRegular(name.to_owned()));
        }
        self.write(name, File::open(source).map_err(io_error)?.take(max_length))
    }

    pub fn write(&self, name: &str, mut content: impl Read) -> Result<(), FileError> {
        check_path(name)?;
        let path = self.path.join(name);
        let write_error = |cause| FileError::Write { name: name.to_owned(), cause };

        if let Some(parent) = path.parent() {
            std::fs::create_dir_all(parent).map_err(write_error)?;
        }
        let mut file = File::create(&path).map_err(write_error)?;
        io::copy(&mut content, &mut file).map_err(write_error)?;
        Ok(())
    }
}

impl Drop for ScratchDir {
    fn drop(&mut self) {
        // On a fatal signal, the signal thread deletes this directory and keeps the lock, so this
        // blocks until the process exits. That way, failures caused by the deletion are neither
        // reported nor saved by `--bless`.
        let mut cleanup = cleanup::lock();
        // `drop` can't return an error. If this fails, the next use of a relative path reports one.
        let _ = std::env::set_current_dir(&self.start_dir);
        drop(cleanup.directory.take());
    }
}

/// Whether `script` may read the file at the canonical path `source`.
fn is_allowed_source(source: &Path, inputs: &Path, script: &Path) -> io::Result<bool> {
    if source.starts_with(inputs.canonicalize()?) {
        return Ok(true);
    }
    // In a tree of links, as Bazel makes, the targets are next to each other.
    Ok(source.starts_with(own::directory(&script.canonicalize()?)))
}
