//! Watches the user's own files during a sweep. kmu is no sandbox, so it can't keep a program from
//! overwriting them, but it can say so and save what they contained.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use crate::files::private_dir::{create_private_dir, temp_dir};
use crate::files::write_file::sync_directory;
use crate::shell::output::escape::escape_controls;
use crate::shell::warn;

/// How many bytes to hold of the files that have no copy.
const MEMORY_LIMIT: u64 = 64 << 20;

/// How the name of the directory with the saved files starts.
const RESCUE_PREFIX: &str = "kmu-originals-";

/// Directories that other tools rewrite in the normal course of things.
const UNWATCHED: [&str; 2] = [".git", "__pycache__"];

const ADVICE: &str = "If you didn't make these changes, let the program work on copies: pass \
    --copy . and use relative paths. A link to a file elsewhere needs a --copy of its own.";

/// The watched files, by absolute path.
#[derive(Default)]
pub struct Originals(BTreeMap<PathBuf, Earlier>);

/// What is known about a file as it was when the sweep began.
enum Earlier {
    /// The path of a copy that no run uses.
    Copy(PathBuf),
    Contents(Zeroizing<Vec<u8>>),
    /// The file was unreadable, or didn't fit within [`MEMORY_LIMIT`].
    Metadata(Metadata),
}

impl Originals {
    pub fn watch_copied(&mut self, original: &Path, copy: PathBuf) {
        self.0.insert(original.to_owned(), Earlier::Copy(copy));
    }

    /// Watches those of `paths` that lead to a regular file, and aren't watched yet.
    pub fn watch_in_memory(&mut self, paths: &[PathBuf]) {
        let mut files = regular_files(paths);
        // Keys are small, so start with the smallest files.
        files.sort_by_key(|(_, metadata)| metadata.len());

        let mut available = MEMORY_LIMIT;
        for (path, metadata) in files {
            if self.0.contains_key(&path) {
                continue;
            }
            if metadata.len() <= available
                && let Ok(contents) = fs::read(&path)
            {
                available -= metadata.len();
                self.0.insert(path, Earlier::Contents(Zeroizing::new(contents)));
            } else {
                self.0.insert(path, Earlier::Metadata(metadata));
            }
        }
    }

    /// Names the files that have changed or disappeared, and saves their earlier contents.
    pub fn rescue_changed(mut self) {
        self.0.retain(|path, earlier| !earlier.is_intact(path));
        if self.0.is_empty() {
            return;
        }

        let mut lines = vec![String::from("these files changed or disappeared during the sweep:")];
        lines.extend(self.0.keys().map(|path| format!("  {}", printable(path))));
        match create_private_dir(&temp_dir(), RESCUE_PREFIX) {
            Ok(directory) => {
                lines.push(String::from("Their earlier contents are here, until you delete them:"));
                lines.push(format!("  {}", printable(&directory)));
                lines.extend(self.save_all(&directory));
            }
            Err(error) => {
                lines.push(format!("Their earlier contents can't be saved in TMPDIR: {error}."))
            }
        }
        lines.push(ADVICE.to_owned());
        warn(&lines.join("\n"));
    }

    /// Saves each file's earlier contents, and returns a message for each that can't be saved.
    fn save_all(&self, directory: &Path) -> Vec<String> {
        let depth = common_directory(self.0.keys()).components().count();
        let mut errors = Vec::new();
        for (path, earlier) in &self.0 {
            let relative: PathBuf = path.components().skip(depth).collect();
            let saved = directory.join(relative);
            if let Err(error) = earlier.save(&saved) {
                errors.push(format!("{} wasn't saved: {error}.", printable(path)));
            }
            for created in saved.ancestors().take_while(|path| path.starts_with(directory)) {
                sync_directory(created);
            }
        }
        errors
    }
}

/// The canonical path and metadata of each regular file that one of `paths` leads to.
fn regular_files(paths: &[PathBuf]) -> Vec<(PathBuf, Metadata)> {
    let mut files = Vec::new();
    for path in paths {
        if let Ok(target) = path.canonicalize()
            && let Ok(metadata) = target.metadata()
            && metadata.is_file()
        {
            files.push((target, metadata));
        }
    }
    files
}

impl Earlier {
    /// Whether the file at `path` is unchanged, or has only grown at the end, as a log does.
    fn is_intact(&self, path: &Path) -> bool {
        let Ok(now) = path.metadata() else { return false };
        if !now.is_file() {
            return false;
        }

        match self {
            Self::Copy(copy) => {
                File::open(copy).is_ok_and(|copy| starts_with(path, BufReader::new(copy)))
            }
            Self::Contents(contents) => starts_with(path, contents.as_slice()),
            Self::Metadata(old) => {
                now.len() == old.len() && now.modified().ok() == old.modified().ok()
            }
        }
    }

    /// Writes the earlier contents to `path`, and syncs them, because no other copy may be left.
    fn save(&self, path: &Path) -> io::Result<()> {
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent)?;
        }

        match self {
            Self::Copy(copy) => {
                // Moving the copy needs no free space.
                fs::rename(copy, path)?;
                File::open(path)?.sync_all()
            }
            Self::Contents(contents) => {
                let mut file =
                    File::options().write(true).create_new(true).mode(0o600).open(path)?;
                file.write_all(contents)?;
                file.sync_all()
            }
            Self::Metadata(_) => Err(io::Error::other(format!(
                "it was unreadable, or beyond the limit of {} MiB",
                MEMORY_LIMIT >> 20
            ))),
        }
    }
}

/// Whether a file can be read, and starts with the bytes of `prefix`.
fn starts_with(path: &Path, mut prefix: impl BufRead) -> bool {
    let Ok(mut file) = File::open(path) else { return false };
    while let Ok(expected) = prefix.fill_buf() {
        if expected.is_empty() {
            return true;
        }
        let mut actual = Zeroizing::new(vec![0; expected.len()]);
        if file.read_exact(&mut actual).is_err() || *actual != expected {
            return false;
        }
        prefix.consume(actual.len());
    }
    false
}

/// The paths of everything that is directly in `directory`.
pub fn children(directory: &Path) -> Vec<PathBuf> {
    match fs::read_dir(directory) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(error) => {
            warn(&format_args!("can't watch {} for changes: {error}", directory.display()));
            Vec::new()
        }
    }
}

/// Whether a copied file with this relative path is watched.
pub fn is_watched(place: &Path) -> bool {
    !UNWATCHED.iter().any(|directory| place.iter().any(|name| name == *directory))
}

/// The deepest directory that contains all of these absolute paths.
fn common_directory<'a>(mut files: impl Iterator<Item = &'a PathBuf>) -> PathBuf {
    let mut directory = files.next().cloned().unwrap_or_default();
    directory.pop();
    for file in files {
        while !file.starts_with(&directory) {
            directory.pop();
        }
    }
    directory
}

fn printable(path: &Path) -> String {
    escape_controls(&path.to_string_lossy())
}
