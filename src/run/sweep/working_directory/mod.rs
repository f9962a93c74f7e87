//! The working directory of a sweep's runs, which starts out with the files of `--copy`.
//!
//! The whole tree is planned before anything is written. In that plan, every entry's parent is a
//! directory, so copying never overwrites a file or passes through a link.

mod command;
mod listing;
mod paths;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, utimensat};
use walkdir::WalkDir;

use crate::run::Error;
use crate::run::process::{self, Signals};
use crate::run::testbed::Testbed;
use crate::shell::warn;
pub use command::interpreted_script;
pub use listing::nonempty_files;
use paths::{follow, place_within, relative_path};

/// The longest chain of links to follow, as in Linux.
const MAX_LINKS: usize = 40;

/// A copy of the user's files, made once so that every run starts with the same ones.
pub struct Template<'a> {
    signals: &'a Signals,
    directory: PathBuf,
    /// The entries by *place*: their path relative to the working directory.
    entries: BTreeMap<PathBuf, Entry>,
    /// The place of each source.
    places: BTreeMap<PathBuf, PathBuf>,
}

struct Entry {
    /// The original's absolute path, without links among its directories.
    source: PathBuf,
    metadata: Metadata,
}

#[derive(Clone, Copy)]
enum CopyFrom {
    Originals,
    Template,
}

impl<'a> Template<'a> {
    /// Copies `paths`, and any script that `program` interprets, into the testbed's directory.
    pub fn new(
        paths: &[PathBuf],
        program: &[OsString],
        testbed: &'a Testbed,
    ) -> Result<Self, Error> {
        let temporary = testbed.directory.path();
        let signals = &testbed.signals;
        let directory = temporary.join("files");
        let mut template =
            Self { signals, directory, entries: BTreeMap::new(), places: BTreeMap::new() };

        for path in paths {
            template.add(path, temporary)?;
        }
        if let Some(script) = interpreted_script(program)
            && !template.provides(script)
        {
            template.add(script, temporary)?;
        }

        for (place, entry) in &template.entries {
            template.places.insert(entry.source.clone(), place.clone());
        }
        template.write(&template.directory, CopyFrom::Originals)?;
        Ok(template)
    }

    /// Creates a run's working directory.
    pub fn copy_to(&self, directory: &Path) -> Result<(), Error> {
        self.write(directory, CopyFrom::Template)
    }

    /// The place of each regular file, and the canonical path of its original.
    pub fn files(&self) -> impl Iterator<Item = (&Path, &Path)> {
        let files = self.entries.iter().filter(|(_, entry)| entry.metadata.is_file());
        files.map(|(place, entry)| (place.as_path(), entry.source.as_path()))
    }

    /// The path of the template's own copy of a file, which no run uses.
    pub fn path_of(&self, place: &Path) -> PathBuf {
        self.directory.join(place)
    }

    /// Whether the plan already has `script`, or a link on the way to it.
    fn provides(&self, script: &Path) -> bool {
        let place = place_within(script).unwrap_or_default();
        place.ancestors().filter_map(|path| self.entries.get(path)).any(|entry| !entry.is_dir())
    }

    /// Plans to copy `path`. A path within the current directory keeps its place, and any other is
    /// copied under its last component.
    fn add(&mut self, path: &Path, temporary: &Path) -> Result<(), Error> {
        let source = path.canonicalize().map_err(Error::in_file(path))?;
        if !source.is_dir() && !source.is_file() {
            let cause = io::Error::other("--copy takes only files and directories");
            return Err(Error::in_file(path)(cause));
        }

        let name = path.file_name().or(source.file_name()).unwrap_or_default();
        let destination = place_within(path).unwrap_or_else(|| name.into());
        // Drop any file or link that is planned where this copy needs a parent directory.
        for parent in destination.ancestors().skip(1) {
            if self.entries.get(parent).is_some_and(|entry| !entry.is_dir()) {
                self.entries.remove(parent);
            }
        }

        self.add_tree(&source, &destination, temporary)
    }

    /// Plans to copy the tree at `root` to the place `top`, except for the `excluded` directory.
    fn add_tree(&mut self, root: &Path, top: &Path, excluded: &Path) -> Result<(), Error> {
        let root_depth = root.components().count();
        let walk = WalkDir::new(root).into_iter().filter_entry(|entry| entry.path() != excluded);
        for source in walk {
            self.signals.check()?;
            let source = source.map_err(walk_error)?;
            let below_root = source.path().components().skip(root_depth);
            let place = top.components().chain(below_root).collect();
            let metadata = source.metadata().map_err(walk_error)?;
            self.insert(place, Entry { source: source.into_path(), metadata });
        }
        Ok(())
    }

    /// Adds an entry, unless it is a socket, pipe or device. It replaces what was planned for its
    /// place, except that directories merge, and that a link never replaces anything.
    fn insert(&mut self, place: PathBuf, entry: Entry) {
        if let Some(old) = self.entries.get(&place)
            && entry.conflicts_with(old)
        {
            warn(&format_args!(
                "--copy: {} replaces {}; to keep both, copy their directories",
                entry.source.display(),
                old.source.display()
            ));
        }

        let kind = entry.metadata.file_type();
        let is_taken = self.is_taken(&place);
        if kind.is_symlink() && is_taken {
            return;
        }
        if kind.is_file() && is_taken {
            // A file that replaces a directory also replaces everything in it.
            self.entries.retain(|other, _| !other.starts_with(&place));
        }
        if kind.is_file() || kind.is_dir() || kind.is_symlink() {
            self.entries.insert(place, entry);
        }
    }

    /// Whether anything is planned at or below `place`.
    fn is_taken(&self, place: &Path) -> bool {
        let next = self.entries.range(place.to_owned()..).next();
        next.is_some_and(|(other, _)| other.starts_with(place))
    }

    /// The target for the copy of `link` at `place`: the copy of its target if there is one, and
    /// otherwise the original.
    fn link_target(&self, place: &Path, link: &Path) -> io::Result<PathBuf> {
        let original = follow(link)?;
        let mut target = original.clone();
        for _ in 0..MAX_LINKS {
            if let Some(copy) = self.place_of_target(&target) {
                return Ok(relative_path(&place.with_file_name(""), &copy));
            }
            let Ok(next) = follow(&target) else { break };
            target = next;
        }
        Ok(original)
    }

    /// The place of a link's target. It needn't exist, because the program may yet create it inside
    /// a copied directory.
    fn place_of_target(&self, target: &Path) -> Option<PathBuf> {
        let existing = target.ancestors().find(|path| path.symlink_metadata().is_ok())?;
        let rest = target.strip_prefix(existing).ok()?;
        Some(self.places.get(existing)?.join(rest))
    }

    /// Writes the planned tree to the new directory `root`.
    fn write(&self, root: &Path, from: CopyFrom) -> Result<(), Error> {
        fs::create_dir(root).map_err(Error::in_file(root))?;
        for (place, entry) in &self.entries {
            self.signals.check()?;
            if let Err(cause) = self.write_entry(root, place, entry, from) {
                return Err(Error::Copy {
                    from: entry.source.clone(),
                    to: root.join(place),
                    cause,
                });
            }
        }

        // Times come last, because creating a file changes its directory's.
        for (place, entry) in &self.entries {
            let path = root.join(place);
            copy_times(&entry.metadata, &path).map_err(Error::in_file(&path))?;
        }
        Ok(())
    }

    fn write_entry(
        &self,
        root: &Path,
        place: &Path,
        entry: &Entry,
        from: CopyFrom,
    ) -> io::Result<()> {
        let copy = root.join(place);
        let parent = copy.parent().unwrap_or(root);
        fs::create_dir_all(parent)?;
        // A file system that ignores case can merge two places of the plan.
        if parent.canonicalize()? != parent || copy.is_symlink() {
            return Err(io::ErrorKind::AlreadyExists.into());
        }

        let source = match from {
            CopyFrom::Originals => entry.source.clone(),
            CopyFrom::Template => self.path_of(place),
        };
        if entry.is_dir() {
            fs::create_dir_all(&copy)?;
            fs::set_permissions(&copy, Permissions::from_mode(entry.metadata.mode() | 0o700))?;
        } else if entry.metadata.is_symlink() {
            let target = match from {
                CopyFrom::Originals => self.link_target(place, &source)?,
                CopyFrom::Template => source.read_link()?,
            };
            symlink(target, &copy)?;
        } else {
            process::while_none_starts(|| fs::copy(&source, &copy))?;
        }
        Ok(())
    }
}

impl Entry {
    /// Whether putting both entries in one place would hide the contents of one.
    fn conflicts_with(&self, other: &Self) -> bool {
        let has_link = self.metadata.is_symlink() || other.metadata.is_symlink();
        let has_file = self.metadata.is_file() || other.metadata.is_file();
        self.source != other.source && has_file && !has_link
    }

    fn is_dir(&self) -> bool {
        self.metadata.is_dir()
    }
}

/// Makes a working directory usable again, in case a run has deleted or locked it.
pub fn restore(directory: &Path) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    let metadata = directory.symlink_metadata()?;
    if metadata.is_dir() {
        fs::set_permissions(directory, Permissions::from_mode(metadata.mode() | 0o500))?;
    }
    Ok(())
}

fn copy_times(original: &Metadata, copy: &Path) -> io::Result<()> {
    let time = Timespec { tv_sec: original.mtime(), tv_nsec: original.mtime_nsec() };
    let times = Timestamps { last_access: time, last_modification: time };
    Ok(utimensat(CWD, copy, &times, AtFlags::SYMLINK_NOFOLLOW)?)
}

fn walk_error(error: walkdir::Error) -> Error {
    let path = error.path().map(Path::to_owned).unwrap_or_default();
    // Without following links, a walk has only I/O errors.
    Error::File {
        path,
        cause: error.into_io_error().unwrap_or_else(|| io::ErrorKind::Other.into()),
    }
}
