//! Reads and writes golden files.

use std::fmt;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use crate::files::write_file::{NewFile, Readers};
use crate::harness::{Diagnostic, cleanup};
use crate::recording::test_files::{FIRST_LINE, GOLDEN_EXTENSION, has_first_line};
use crate::recording::{MAX_LENGTH, MAX_LINES};
use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::text::utf8;
use zeroize::Zeroizing;

pub struct GoldenFile {
    path: PathBuf,
}

impl GoldenFile {
    pub fn of(script: &Path) -> Self {
        Self { path: script.with_extension(GOLDEN_EXTENSION) }
    }

    /// Returns the [`normalized`] text, or `None` if the file is missing.
    pub fn read(&self) -> Result<Option<String>, Diagnostic> {
        let bytes = match read_as_utf8(&self.path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => {
                return Err(Diagnostic::without_line(format!("can't read {self}: {error}")));
            }
        };

        let text = String::from_utf8_lossy(&bytes);
        if !text.is_empty() && !has_first_line(&text) {
            return Err(Diagnostic::without_line(format!(
                "{self} doesn't start with \"{FIRST_LINE}\"; restore that line, or rename the \
                 script if the file belongs to another program"
            )));
        }
        Ok(Some(normalized(&text)))
    }

    /// Rejects a link, because writing through it would change another file.
    pub fn check_replaceable(&self) -> Result<(), Diagnostic> {
        if self.path.is_symlink() {
            return Err(Diagnostic::without_line(format!(
                "{self} is out of date, but it is a link; bless the original test, or remove the link"
            )));
        }
        Ok(())
    }

    pub fn write(&self, text: &str) -> Result<(), Diagnostic> {
        self.check_replaceable()?;
        // A fatal signal waits for this lock, so it can't leave a temporary file behind.
        let _lock = cleanup::lock();
        let written =
            NewFile::open(&self.path, Readers::Unrestricted).and_then(|file| match file {
                // That wouldn't be atomic, and would change any hard links too.
                NewFile::InPlace { .. } => Err(io::Error::other("its directory isn't writable")),
                file => file.write_and_commit(text.as_bytes()),
            });
        written.map_err(|error| Diagnostic::without_line(format!("can't write {self}: {error}")))
    }
}

impl fmt::Display for GoldenFile {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.path.display().fmt(formatter)
    }
}

/// Removes what editors and Git may change: carriage returns, and the whitespace at the end of each
/// line and of the text.
pub fn normalized(text: &str) -> String {
    text.trim_ascii_end().lines().flat_map(|line| [line.trim_ascii_end(), "\n"]).collect()
}

/// Reads a golden file or a script, with the encodings and size limits of a recording.
pub fn read_as_utf8(path: &Path) -> io::Result<Zeroizing<Vec<u8>>> {
    // Opening a named pipe would wait for a writer.
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("it isn't a regular file"));
    }

    let bytes = utf8(&read_whole(File::open(path)?, MAX_LENGTH)?);
    if bytes.trim_ascii_end().split(|byte| *byte == b'\n').count() > MAX_LINES {
        return Err(io::Error::other(format!("it has more than {MAX_LINES} lines")));
    }
    Ok(bytes)
}
