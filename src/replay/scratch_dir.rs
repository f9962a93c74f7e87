//! The temporary directory that a replay runs in. It holds the session's input files, and `$` lines
//! inspect the files that the session writes there.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::context::ReplayContext;
use super::error::{FileError, InspectError};
use super::input::check_path;
use super::{Diagnostic, cleanup};
use crate::files::private_dir::{PrivateDir, temp_dir};
use crate::hexadecimal;
use crate::shell::input::words;
use crate::shell::inspect::{self, Inspection};
use crate::shell::tool::LineOutcome;
use crate::shell::warn;
use kmu_cluster_setup::own;

/// A private temporary directory. It is the current directory until it is dropped.
pub struct ScratchDir {
    /// The path of the directory, which `cleanup` owns.
    directory: PathBuf,
    start_dir: PathBuf,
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
        Ok(Self { directory: path, start_dir: start_dir.to_owned() })
    }

    /// Creates the files for a `copy`, `file` or `hex` setting. A name that ends with `/` creates
    /// a directory.
    pub fn create_files(
        &self,
        setting: &str,
        value: &str,
        context: &ReplayContext<'_>,
    ) -> Result<(), FileError> {
        if setting == "copy" {
            for name in copied_names(value) {
                self.copy(&name, context)?;
            }
            return Ok(());
        }

        let (name, text) = value.split_once(' ').unwrap_or((value, ""));
        if name.is_empty() {
            return Err(FileError::MissingName { setting: setting.to_owned() });
        }
        if setting == "hex" && !text.is_empty() {
            let bytes = hexadecimal::decode(text).ok_or(FileError::InvalidHex)?;
            self.write(name, bytes.as_slice())
        } else {
            self.write(name, text.as_bytes())
        }
    }

    /// Copies one file of a `# copy:` line, or creates a directory if `name` ends with `/`.
    fn copy(&self, name: &str, context: &ReplayContext<'_>) -> Result<(), FileError> {
        check_path(name)?;
        if name.ends_with('/') {
            return std::fs::create_dir_all(self.directory.join(name))
                .map_err(|cause| FileError::Io { name: name.to_owned(), cause });
        }
        self.copy_file(name, context)
    }

    /// Copies the input file `name` into this directory.
    pub fn copy_file(&self, name: &str, context: &ReplayContext<'_>) -> Result<(), FileError> {
        let io_error = |cause| FileError::Io { name: name.to_owned(), cause };
        let source = context
            .files
            .join(name)
            .canonicalize()
            .map_err(|cause| FileError::MissingSource { name: name.to_owned(), cause })?;
        if !is_allowed_source(&source, context).map_err(io_error)? {
            return Err(FileError::EscapingLink(name.to_owned()));
        }
        if !source.is_file() {
            return Err(FileError::NotRegular(name.to_owned()));
        }
        self.write(name, File::open(source).map_err(io_error)?)
    }

    fn write(&self, name: &str, mut content: impl Read) -> Result<(), FileError> {
        check_path(name)?;
        let path = self.directory.join(name);
        let write_error = |cause| FileError::Write { name: name.to_owned(), cause };

        if let Some(parent) = path.parent() {
            std::fs::create_dir_all(parent).map_err(write_error)?;
        }
        let mut file = File::create(&path).map_err(write_error)?;
        io::copy(&mut content, &mut file).map_err(write_error)?;
        Ok(())
    }

    /// Runs a `$` line that inspects files or calls `openssl`, and returns its output and outcome.
    pub fn inspect(
        &self,
        line: &str,
        allow_programs: bool,
    ) -> Result<(String, LineOutcome), InspectError> {
        let words = split(line);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        match Inspection::after_prefix(&words) {
            Some(Inspection::Files(inspection)) => {
                for file in inspection.files() {
                    check_path(file)?;
                }
                let result = inspection.run();
                Ok((inspect::output(&result).to_string(), outcome(result.is_ok())))
            }
            Some(Inspection::Keys(_)) => Err(InspectError::KeysUnavailable),
            None => match words.as_slice() {
                ["openssl", arguments @ ..] if allow_programs => self.openssl(arguments),
                ["openssl", ..] => Err(InspectError::ProgramsNotAllowed),
                _ => Err(InspectError::Unsupported { line: line.to_owned() }),
            },
        }
    }

    /// Runs `openssl` in this directory, and returns its output and outcome.
    fn openssl(&self, words: &[&str]) -> Result<(String, LineOutcome), InspectError> {
        let output = std::process::Command::new("openssl")
            .args(words)
            .current_dir(&self.directory)
            .stdin(std::process::Stdio::null())
            .output()
            .map_err(InspectError::Openssl)?;

        let mut text = String::from_utf8_lossy(&output.stdout).into_owned();
        text.push_str(&String::from_utf8_lossy(&output.stderr));
        if !output.status.success() {
            text.push_str("openssl failed\n");
        }
        Ok((text, outcome(output.status.success())))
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

/// Parses the file names in a `# copy:` line.
pub fn copied_names(value: &str) -> Vec<String> {
    split(value).into_iter().filter(|name| !name.is_empty()).collect()
}

/// Splits `text` into words at spaces, keeping a quoted file name such as `'my key.pem'` together.
/// If the text can't be parsed, as with an unclosed quote, quotes are ordinary characters.
pub fn split(text: &str) -> Vec<String> {
    match words::split(text) {
        Ok(words) => words.iter().map(|word| word.to_string()).collect(),
        Err(_) => text.split(' ').filter(|word| !word.is_empty()).map(str::to_owned).collect(),
    }
}

fn outcome(has_succeeded: bool) -> LineOutcome {
    if has_succeeded { LineOutcome::Nothing } else { LineOutcome::Failed }
}

/// Whether a `# copy:` line may read the file at the canonical path `source`.
fn is_allowed_source(source: &Path, context: &ReplayContext<'_>) -> io::Result<bool> {
    if source.starts_with(context.files.canonicalize()?) {
        return Ok(true);
    }
    // In a tree of links, as Bazel makes, the targets are next to each other.
    Ok(source.starts_with(own::directory(&context.recording.canonicalize()?)))
}
