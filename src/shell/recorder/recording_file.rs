//! The file that a recording is written to.
//!
//! A truncated recording must not replay successfully. So if the process exits before the session
//! has been fully written, the file either keeps its previous contents or is left in a state that
//! `kmu replay` rejects.

use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

use crate::files::descriptor;
use crate::files::write_file::{NewFile, Readers};
use crate::recording::line::{STREAM_END, STREAM_START, UNFINISHED};
use crate::recording::test_files;
use crate::shell::output::messages::warn;
use kmu_cluster_setup::own;

pub struct RecordingFile {
    /// The recording so far.
    text: String,
    target: Target,
}

enum Target {
    /// A new or empty file, to which the recording is written as the session runs. Its last line is
    /// [`UNFINISHED`] until `mark_complete` removes that.
    New(File),
    /// A new file that will replace an existing one. Nothing is written until the session ends.
    Replacement(NewFile),
    /// A device or a pipe. The whole recording is written to it when the session ends.
    Stream(File),
    /// No file, for `record --check` and `kmu test`.
    Memory,
}

/// How a recorded session ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    Complete,
    /// No command was run. With `--force`, an existing recording is kept rather than overwritten
    /// with an empty one.
    Empty,
    StoppedEarly,
}

impl RecordingFile {
    /// Opens `path` for recording. If the file exists and isn't empty, this fails unless `force` is
    /// true. A regular file is made readable only by its owner.
    pub fn open(path: &Path, force: bool) -> io::Result<Self> {
        Ok(Self { text: String::new(), target: Target::open(path, force)? })
    }

    pub fn in_memory() -> Self {
        Self { text: String::new(), target: Target::Memory }
    }

    pub fn is_in_memory(&self) -> bool {
        matches!(self.target, Target::Memory)
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    pub fn append(&mut self, text: &str) -> io::Result<()> {
        self.insert(self.text.len(), text)
    }

    /// Inserts `text` at a byte offset. Only a new file is updated now; `close` writes the others.
    pub fn insert(&mut self, offset: usize, text: &str) -> io::Result<()> {
        if text.is_empty() {
            return Ok(());
        }
        self.text.insert_str(offset, text);
        let Target::New(file) = &self.target else { return Ok(()) };

        let rest = format!("{}{UNFINISHED}\n", &self.text[offset..]);
        // Extend the file first, which pads it with NUL bytes. If the process dies mid-write, after
        // overwriting the old `UNFINISHED` line, those bytes still make `kmu replay` reject the
        // file.
        file.set_len((offset + rest.len()) as u64)?;
        file.write_all_at(rest.as_bytes(), offset as u64)
    }

    /// Removes the trailing [`UNFINISHED`] line, so that `kmu replay` accepts the file. The next
    /// write adds it back.
    pub fn mark_complete(&self) -> io::Result<()> {
        match &self.target {
            Target::New(file) => file.set_len(self.text.len() as u64),
            Target::Stream(_) | Target::Replacement(_) | Target::Memory => Ok(()),
        }
    }

    /// Finishes writing the recording, and warns if it is empty or incomplete.
    pub fn close(self, ending: Ending) -> io::Result<()> {
        let warning = self.warning(ending);
        match self.target {
            // The text is in the file already, but is marked as unfinished.
            Target::New(ref file) => {
                if ending != Ending::StoppedEarly {
                    // Some file systems report a full disk only on sync.
                    file.sync_data()?;
                    self.mark_complete()?;
                }
            }
            // An empty or incomplete session leaves the existing recording alone.
            Target::Replacement(mut file) => {
                if ending == Ending::Complete {
                    file.write(self.text.as_bytes())?;
                    file.commit()?;
                }
            }
            Target::Stream(mut stream) => {
                let end = if ending == Ending::StoppedEarly { UNFINISHED } else { STREAM_END };
                stream.write_all(format!("{STREAM_START}\n{}{end}\n", self.text).as_bytes())?;
            }
            Target::Memory => {}
        }

        if let Some(warning) = warning {
            warn(&warning);
        }
        Ok(())
    }

    /// Explains what an empty or incomplete session means for this file.
    fn warning(&self, ending: Ending) -> Option<String> {
        let consequence = match (&self.target, ending) {
            (_, Ending::Complete) | (Target::Memory, _) => return None,
            (Target::Replacement(_), _) => "the existing recording was not replaced",
            (_, Ending::StoppedEarly) => {
                "the recording is incomplete, and kmu replay will reject it"
            }
            (_, Ending::Empty) => "the recording tests nothing",
        };

        if ending == Ending::Empty {
            return Some(format!("no command was recorded, so {consequence}"));
        }
        Some(format!(
            "the session stopped early, so {consequence}; to record a command that fails, \
             omit --strict"
        ))
    }
}

impl Target {
    fn open(path: &Path, force: bool) -> io::Result<Self> {
        own::check(path)?;
        own::check_outside_dev(path)?;
        if path.is_file() && descriptor::is_standard_input(path) {
            let reason = "this file is also standard input; record to a different file";
            return Err(io::Error::other(reason));
        }

        let has_content = path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0);
        if has_content {
            if !force {
                let advice = if test_files::is_test(path) {
                    test_files::advice(path)
                } else {
                    String::from("use --force to replace it")
                };
                let reason = format!("the file already exists; {advice}");
                return Err(io::Error::new(io::ErrorKind::AlreadyExists, reason));
            }
            return Self::replacing(path);
        }

        let file =
            File::options().write(true).create(true).truncate(false).mode(0o600).open(path)?;
        if !file.metadata()?.is_file() {
            return Ok(Self::Stream(file));
        }
        // An existing empty file keeps its old mode when it is opened.
        file.set_permissions(Permissions::from_mode(0o600))?;
        Ok(Self::New(file))
    }

    fn replacing(path: &Path) -> io::Result<Self> {
        let mut file = NewFile::open(path, Readers::Owner)?;
        if let NewFile::Replacement { readers, .. } = &mut file {
            // Make `commit` replace the old recording with an atomic rename. For `Readers::Owner`,
            // it may delete the old file first, to avoid leaving a secret under a temporary name.
            // This doesn't affect the new file's permissions, which stay owner-only.
            *readers = Readers::Unrestricted;
        }
        Ok(Self::Replacement(file))
    }
}
