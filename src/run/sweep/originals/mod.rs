//! Watches the user's own files during a sweep. kmu is no sandbox, so it can't keep a program from
//! overwriting them, but it can say so and save what they contained.

mod selection;
mod tree;

use std::collections::BTreeMap;
use std::env;
use std::fs::{self, File, Metadata};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use super::options::SweepOptions;
use super::working_directory::Template;
use crate::files::private_dir::{create_private_dir, temp_dir};
use crate::files::write_file::sync_directory;
use crate::run::{Error, Scenario};
use crate::shell::output::escape::escape_controls;
use crate::shell::warn;
use selection::Selection;

/// How many bytes to hold of the files that have no copy.
const MEMORY_LIMIT: u64 = 64 << 20;

/// How the name of the directory with the saved files starts.
const RESCUE_PREFIX: &str = "kmu-originals-";

const ADVICE: &str = "If you didn't make these changes, let the program work on copies: pass \
    --copy . and use relative paths. A link to a file elsewhere needs a --copy of its own.";

const SETUP_ADVICE: &str =
    "If --setup wrote them, note that it runs in the current directory, even with --copy.";

pub struct Originals {
    /// The watched files, by canonical path.
    files: BTreeMap<PathBuf, Earlier>,
    /// What is left of [`MEMORY_LIMIT`].
    available: u64,
    has_setup: bool,
}

/// What is known about a file as it was when the sweep began.
enum Earlier {
    /// The path of a copy that no run uses.
    Copy(PathBuf),
    Contents(Zeroizing<Vec<u8>>),
    /// The file was unreadable, or didn't fit within [`MEMORY_LIMIT`].
    Metadata(Metadata),
}

impl Originals {
    /// Starts watching. This must come before `--setup`, which can overwrite files too.
    pub fn watch(options: &SweepOptions, scenario: &Scenario) -> Result<Self, Error> {
        let current = env::current_dir().map_err(Error::in_file(Path::new(".")))?;
        let selection = Selection::new(options, &current);
        let has_setup = scenario.setup.is_some();

        let mut originals = Self { files: BTreeMap::new(), available: MEMORY_LIMIT, has_setup };
        originals.hold_in_memory(selection.nearby);
        if has_setup {
            originals.hold_in_memory(selection.copied);
            originals.hold_in_memory(selection.others);
        } else {
            // Nothing changes a file before it is copied, so it needs memory only if another
            // `--copy` takes its place.
            originals.hold_in_memory(selection.others);
            originals.hold_in_memory(selection.copied);
        }
        Ok(originals)
    }

    /// Takes the earlier contents of copied files from the `template`, which has no limit on size,
    /// and adds the files that the setup has created beside the program.
    pub fn watch_after_setup(
        &mut self,
        template: &Template<'_>,
        options: &SweepOptions,
        current: &Path,
    ) {
        for (place, original) in template.files() {
            let is_intact = self.files.get(original).is_none_or(|old| old.is_intact(original));
            if is_intact && selection::is_watched(place) {
                self.files.insert(original.to_owned(), Earlier::Copy(template.path_of(place)));
            }
        }
        if self.has_setup {
            self.hold_in_memory(selection::beside_program(&options.program, current));
        }
    }

    /// Reads those of `files` that aren't watched yet, as far as they fit.
    fn hold_in_memory(&mut self, files: selection::Files) {
        let mut files = Vec::from_iter(files);
        // Keys are small, so start with the smallest files.
        files.sort_by_key(|(_, metadata)| metadata.len());

        for (path, metadata) in files {
            if self.files.contains_key(&path) {
                continue;
            }
            if metadata.len() <= self.available
                && let Ok(contents) = read_start(&path, metadata.len())
            {
                self.available -= metadata.len();
                self.files.insert(path, Earlier::Contents(contents));
            } else {
                self.files.insert(path, Earlier::Metadata(metadata));
            }
        }
    }

    /// Names the files that have changed or disappeared, and saves their earlier contents.
    pub fn rescue_changed(mut self) {
        self.files.retain(|path, earlier| !earlier.is_intact(path));
        if self.files.is_empty() {
            return;
        }

        let mut lines = vec![String::from("these files changed or disappeared during the sweep:")];
        lines.extend(self.files.keys().map(|path| format!("  {}", printable(path))));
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
        if self.has_setup {
            lines.push(SETUP_ADVICE.to_owned());
        }
        warn(&lines.join("\n"));
    }

    /// Saves each file's earlier contents, and returns a message for each that can't be saved.
    fn save_all(&self, directory: &Path) -> Vec<String> {
        let depth = common_directory(self.files.keys()).components().count();
        let mut errors = Vec::new();
        for (path, earlier) in &self.files {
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

/// Reads at most `length` bytes, because a file may be growing, or be a stream in `/proc`.
fn read_start(path: &Path, length: u64) -> io::Result<Zeroizing<Vec<u8>>> {
    let mut contents = Zeroizing::new(Vec::with_capacity(length.try_into().unwrap_or(0)));
    File::open(path)?.take(length).read_to_end(&mut contents)?;
    Ok(contents)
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
