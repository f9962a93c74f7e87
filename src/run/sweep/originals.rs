//! Watches the user's own files during a sweep. kmu is no sandbox, so it can't keep a program from
//! overwriting them, but it can say so and save what they contained.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use crate::files::private_dir::temp_dir;
use crate::shell::output::escape::escape_controls;
use crate::shell::warn;

/// How many bytes to hold of the files that have no copy.
const MEMORY_LIMIT: u64 = 64 << 20;

/// Directories that other tools rewrite in the normal course of things.
const UNWATCHED: [&str; 2] = [".git", "__pycache__"];

const ADVICE: &str = "If you didn't make these changes, have the sweep run a copy of the program: \
    pass --copy . and use relative paths.";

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
    /// Watches a file whose copy is at `place` within `directory`.
    pub fn watch_copied(&mut self, original: &Path, directory: &Path, place: &Path) {
        let is_unwatched =
            place.iter().any(|name| UNWATCHED.iter().any(|unwatched| name == *unwatched));
        if !is_unwatched {
            self.0.insert(original.to_owned(), Earlier::Copy(directory.join(place)));
        }
    }

    /// Watches the other regular files that are directly in `directories`.
    pub fn watch_directories(&mut self, directories: &[PathBuf]) {
        let mut files: Vec<_> = directories.iter().flat_map(|path| regular_files(path)).collect();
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

        let common = common_directory(self.0.keys());
        let rescue = create_rescue_directory();
        let mut lines = vec![String::from("these files changed or disappeared during the sweep:")];
        for (path, earlier) in &self.0 {
            let mut line = format!("  {}", escape_controls(&path.to_string_lossy()));
            if let Ok(directory) = &rescue
                && let Ok(relative) = path.strip_prefix(&common)
                && let Err(error) = earlier.save(&directory.join(relative))
            {
                line += &format!(" (not saved: {error})");
            }
            lines.push(line);
        }

        lines.push(match rescue {
            Ok(directory) => format!(
                "Their earlier contents are in this directory. Restore what you need, and then \
                 delete it:\n  {}",
                directory.display()
            ),
            Err(error) => format!("Their earlier contents can't be saved in TMPDIR: {error}."),
        });
        lines.push(ADVICE.to_owned());
        warn(&lines.join("\n"));
    }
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

    fn save(&self, path: &Path) -> io::Result<()> {
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent)?;
        }

        match self {
            // Moving the copy needs no free space.
            Self::Copy(copy) => fs::rename(copy, path),
            Self::Contents(contents) => File::options()
                .write(true)
                .create_new(true)
                .mode(0o600)
                .open(path)?
                .write_all(contents),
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

fn regular_files(directory: &Path) -> Vec<(PathBuf, Metadata)> {
    let entries = match fs::read_dir(directory) {
        Ok(entries) => entries,
        Err(error) => {
            warn(&format_args!("can't watch {} for changes: {error}", directory.display()));
            return Vec::new();
        }
    };

    let mut files = Vec::new();
    for entry in entries.flatten() {
        if let Ok(metadata) = entry.metadata()
            && metadata.is_file()
        {
            files.push((entry.path(), metadata));
        }
    }
    files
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

/// Creates a directory that only the user can enter, and that outlasts the sweep.
fn create_rescue_directory() -> io::Result<PathBuf> {
    let mut builder = tempfile::Builder::new();
    builder.prefix("kmu-originals-").permissions(Permissions::from_mode(0o700));
    Ok(builder.tempdir_in(temp_dir())?.keep())
}
