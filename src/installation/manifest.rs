//! The manifest of the files that kmu installed. kmu replaces or removes a file only if it is
//! listed here and the user hasn't modified it. A file that a `configure` tool edited can be
//! removed, but is never replaced.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Component, Path};

use super::file::{File, fingerprint};
use super::tool_error::ToolError;
use crate::files::write_file::{Readers, write_file};

/// The manifest is stored under this name in the package directory.
pub const NAME: &str = ".installed-by-kmu";

/// Maps each installed file's relative path to the fingerprints of the versions that kmu wrote.
#[derive(Default)]
pub struct Manifest(BTreeMap<String, BTreeSet<String>>);

/// The prefix of a fingerprint whose content was written by a `configure` tool.
const CONFIGURED: &str = "configured:";

/// Locks the configuration directory until the result is dropped, so that concurrent tools don't
/// overwrite each other's changes.
///
/// # Errors
/// If the directory can't be opened or locked.
pub fn lock(directory: &Path) -> Result<std::fs::File, ToolError> {
    let file = std::fs::File::open(directory).map_err(|error| ToolError::file(directory, error))?;
    file.lock().map_err(|error| ToolError::file(directory, error))?;
    Ok(file)
}

/// Writes a configuration file in a package's `etc` directory. If kmu installed the file and the
/// user hasn't modified it, the manifest is updated so that kmu can still remove it.
pub fn configure(file: &Path, content: &[u8]) -> io::Result<()> {
    // Check this first, because writing makes the file look modified.
    let installed = InstalledFile::find(file);
    write_file(file, content, Readers::Unrestricted)?;

    if let Some(InstalledFile { prefix, name, mut manifest }) = installed {
        manifest.add(name, format!("{CONFIGURED}{}", fingerprint(file).unwrap_or_default()));
        // Ignore a failure to save the manifest. The configuration file then counts as modified by
        // the user, so kmu won't remove it.
        let _ = manifest.to_file().create(&prefix.join(NAME));
    }
    Ok(())
}

/// A configuration file that kmu installed and the user hasn't modified.
struct InstalledFile<'a> {
    /// The package directory.
    prefix: &'a Path,
    /// The file's path, relative to `prefix`.
    name: &'a str,
    manifest: Manifest,
}

impl<'a> InstalledFile<'a> {
    /// Looks up `PREFIX/etc/NAME` in the manifest in `PREFIX`. Returns `None` unless kmu installed
    /// the file and the user hasn't modified it.
    fn find(file: &'a Path) -> Option<Self> {
        let etc = file.parent()?;
        let prefix = etc.parent()?;
        let name = file.strip_prefix(prefix).ok()?.to_str()?;

        // Without a readable manifest, the file counts as modified, so kmu won't remove it.
        let Ok(Some(manifest)) = Manifest::read(prefix) else { return None };
        match manifest.state(prefix, name) {
            Ok(FileState::Unchanged | FileState::Configured) => {
                Some(Self { prefix, name, manifest })
            }
            _ => None,
        }
    }
}

/// The state of a file on disk compared with the manifest. It determines whether kmu may replace or
/// remove the file.
#[derive(Debug, PartialEq, Eq)]
pub enum FileState {
    Missing,
    /// kmu created the file, and it hasn't been modified.
    Unchanged,
    /// kmu created the file, and only kmu's `configure` tools have modified it.
    Configured,
    /// kmu created the file, but something else has modified it.
    Changed,
    /// The file exists, but kmu didn't create it.
    Foreign,
}

impl Manifest {
    /// Reads the manifest in `prefix`. Returns `None` if it is missing, not a regular file, not
    /// text, or without valid entries.
    pub fn read(prefix: &Path) -> io::Result<Option<Self>> {
        let file = prefix.join(NAME);
        // Only read a regular file, because reading a FIFO could block.
        if !metadata(&file)?.is_some_and(|metadata| metadata.is_file()) {
            return Ok(None);
        }
        let Ok(text) = String::from_utf8(std::fs::read(file)?) else { return Ok(None) };

        let mut manifest = Self::default();
        for (name, fingerprint) in text.lines().filter_map(parse) {
            manifest.add(name, fingerprint.to_owned());
        }
        if manifest.0.is_empty() { Ok(None) } else { Ok(Some(manifest)) }
    }

    /// Adds `fingerprint` to the manifest as a known version of the file `name`.
    pub fn add(&mut self, name: &str, fingerprint: String) {
        self.0.entry(name.to_owned()).or_default().insert(fingerprint);
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Compares a file on disk with the manifest.
    pub fn state(&self, prefix: &Path, name: &str) -> io::Result<FileState> {
        let path = prefix.join(name);
        if metadata(&path)?.is_none() {
            return Ok(FileState::Missing);
        }
        let Some(known_fingerprints) = self.0.get(name) else { return Ok(FileState::Foreign) };
        Ok(match fingerprint(&path) {
            Some(current) if known_fingerprints.contains(&current) => FileState::Unchanged,
            Some(current) if known_fingerprints.contains(&format!("{CONFIGURED}{current}")) => {
                FileState::Configured
            }
            _ => FileState::Changed,
        })
    }

    /// Serializes the manifest.
    pub fn to_file(&self) -> File {
        let lines = self.0.iter().flat_map(|(name, fingerprints)| {
            fingerprints.iter().map(move |fingerprint| format!("{fingerprint} {name}\n"))
        });
        File::text(lines.collect())
    }
}

/// The metadata of a file or link, or `None` if there is none at `path`.
fn metadata(path: &Path) -> io::Result<Option<std::fs::Metadata>> {
    use io::ErrorKind::{NotADirectory, NotFound};
    match path.symlink_metadata() {
        Err(error) if matches!(error.kind(), NotFound | NotADirectory) => Ok(None),
        result => result.map(Some),
    }
}

/// Parses a manifest line, rejecting paths that lead outside the directory.
fn parse(line: &str) -> Option<(&str, &str)> {
    let (fingerprint, name) = line.split_once(' ')?;
    let is_below = Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
    if is_below && !name.is_empty() { Some((name, fingerprint)) } else { None }
}
