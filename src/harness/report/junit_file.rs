//! Writes the `--junit` file.
//!
//! Before a run starts, an old report is replaced with a placeholder, so that stale results
//! aren't mistaken for new ones. A nonempty file that isn't a JUnit report is never overwritten.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use super::{Subcommand, junit};
use crate::files::write_file::{Readers, is_stream, write_file};
use crate::harness::{Error, SystemError};
use kmu_cluster_setup::own::{self, directory};

/// How many bytes of an existing file to read when looking for the JUnit root element.
const HEAD_LENGTH: u64 = 1024;

/// Writes a placeholder report that marks the run as unfinished, creating its directory if needed.
pub fn reserve(file: &Path, subcommand: Subcommand) -> Result<(), Error> {
    write_placeholder(file, subcommand).map_err(|error| failed(file, error))
}

pub fn write(file: &Path, document: &str) -> Result<(), Error> {
    write_file(file, document.as_bytes(), Readers::Unrestricted)
        .map_err(|error| failed(file, error))
}

/// Replaces the results of an earlier run with a report that says that this one didn't finish.
fn write_placeholder(file: &Path, subcommand: Subcommand) -> io::Result<()> {
    // In a pipe or a device, the real report couldn't replace the placeholder.
    if is_stream(file) {
        return Ok(());
    }
    let has_content =
        file.metadata().is_ok_and(|metadata| metadata.is_file() && metadata.len() > 0);
    if has_content && !is_report(file)? {
        return Err(io::Error::other(
            "refusing to overwrite a file that isn't a JUnit report; choose another name",
        ));
    }

    own::check_outside_dev(file)?;
    fs::create_dir_all(directory(file))?;
    let written = write_file(file, junit::unfinished(subcommand).as_bytes(), Readers::Unrestricted);
    if written.is_err() && has_content {
        // The placeholder couldn't be written, but the old results must still go. Deleting the file
        // works even on a full disk. In a read-only directory, truncate it instead. The write error
        // is returned either way.
        let _ = file.canonicalize().and_then(fs::remove_file).or_else(|_| truncate(file));
    }
    written
}

fn truncate(file: &Path) -> io::Result<()> {
    File::options().write(true).open(file)?.set_len(0)
}

/// Whether the file is XML whose root is `testsuites` or `testsuite`.
fn is_report(file: &Path) -> io::Result<bool> {
    let mut head = Vec::new();
    File::open(file)?.take(HEAD_LENGTH).read_to_end(&mut head)?;
    let head = String::from_utf8_lossy(&head);
    let head = head.trim_start_matches('\u{feff}');

    let declaration = head.strip_prefix("<?xml").and_then(|rest| rest.split_once("?>"));
    let root = match declaration {
        Some((_, after_declaration)) => after_declaration.trim_start(),
        None => head.trim_start(),
    };
    let name = root.split([' ', '\t', '\r', '\n', '/', '>']).next();
    Ok(matches!(name, Some("<testsuites" | "<testsuite")))
}

fn failed(file: &Path, cause: io::Error) -> Error {
    Error::System(SystemError::JunitReport { file: file.to_owned(), cause })
}
