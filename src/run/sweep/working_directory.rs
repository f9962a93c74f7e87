//! The working directory of a sweep's runs, which starts out with the files of `--copy`.
//!
//! The whole tree is planned before anything is written. In that plan, every entry's parent is a
//! directory, so copying never overwrites a file or passes through a link.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, Metadata, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{self, Component, Path, PathBuf};
use std::{env, io};

use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, utimensat};
use walkdir::WalkDir;

use crate::run::Error;
use crate::run::process::{self, Signals};
use crate::run::testbed::Testbed;
use crate::shell::warn;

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

impl<'a> Template<'a> {
    /// Copies `paths`, and any script that `program` interprets, into the testbed's directory.
    pub fn new(
        paths: &[PathBuf],
        program: &[OsString],
        testbed: &'a Testbed,
    ) -> Result<Self, Error> {
        let (temporary, signals) = (testbed.directory.path(), &testbed.signals);
        let directory = temporary.join("files");
        let mut template =
            Self { signals, directory, entries: BTreeMap::new(), places: BTreeMap::new() };
        for path in paths {
            template.add(path, temporary)?;
        }
        let is_provided = |script: &Path| {
            let place = place_within(script).unwrap_or_default();
            place.ancestors().any(|it| template.entries.get(it).is_some_and(|it| !it.is_dir()))
        };
        if let Some(script) = interpreted_script(program).filter(|it| !is_provided(it)) {
            template.add(script, temporary)?;
        }
        let entries = template.entries.iter();
        template.places = entries.map(|(place, it)| (it.source.clone(), place.clone())).collect();
        template.write(
            &template.directory,
            |_, entry| entry.source.clone(),
            |place, link| template.link_target(place, link),
        )?;
        Ok(template)
    }

    /// Creates a run's working directory.
    pub fn copy_to(&self, directory: &Path) -> Result<(), Error> {
        self.write(directory, |place, _| self.directory.join(place), |_, link| link.read_link())
    }

    /// Adapts a command line to a run in `directory`. A program or script inside a copied directory
    /// is replaced by its copy. Any other stays where it is, because it may need files beside it.
    pub fn command(&self, program: &[OsString], directory: &Path) -> io::Result<Vec<OsString>> {
        let mut words = program.to_vec();
        if let Some(word) = words.first_mut().filter(|it| it.as_encoded_bytes().contains(&b'/')) {
            *word = path::absolute(&*word)?.into();
        }
        for word in words.iter_mut().take(2).filter(|word| Path::new(word).is_absolute()) {
            let file = resolve_directories(Path::new(word));
            if let Some((parent, name)) = file.parent().zip(file.file_name())
                && let Some(place) = self.places.get(parent).filter(|_| file.is_file())
            {
                *word = directory.join(place).join(name).into();
            }
        }
        Ok(words)
    }

    /// Adapts a `PATH` to a run in `directory`, by replacing each copied directory with its copy.
    pub fn search_path(&self, path: &OsStr, directory: &Path) -> OsString {
        let copy =
            |entry: &Path| Some(directory.join(self.places.get(&entry.canonicalize().ok()?)?));
        let adapt = |entry: PathBuf| copy(&entry).filter(|_| entry.is_absolute()).unwrap_or(entry);
        env::join_paths(env::split_paths(path).map(adapt)).unwrap_or_else(|_| path.to_owned())
    }

    /// Plans to copy `path`. A path within the current directory keeps its place, and any other is
    /// copied under its last component.
    fn add(&mut self, path: &Path, temporary: &Path) -> Result<(), Error> {
        let root = path.canonicalize().map_err(Error::in_file(path))?;
        if !root.is_dir() && !root.is_file() {
            let cause = io::Error::other("--copy takes only files and directories");
            return Err(Error::in_file(path)(cause));
        }
        let name = || path.file_name().or(root.file_name()).unwrap_or_default().into();
        let top = place_within(path).unwrap_or_else(name);
        // The parents of `top` must be directories.
        self.entries
            .retain(|place, entry| entry.is_dir() || *place == top || !top.starts_with(place));
        for found in WalkDir::new(&root).into_iter().filter_entry(|it| it.path() != temporary) {
            self.signals.check()?;
            let found = found.map_err(walk_error)?;
            let below = found.path().components().skip(root.components().count());
            let place = top.components().chain(below).collect();
            let metadata = found.metadata().map_err(walk_error)?;
            self.insert(place, Entry { source: found.into_path(), metadata });
        }
        Ok(())
    }

    /// Adds an entry, unless it is a socket, pipe or device. It replaces what was planned for its
    /// place, except that directories merge, and that a link never replaces anything.
    fn insert(&mut self, place: PathBuf, entry: Entry) {
        let next = self.entries.range(place.clone()..).next();
        let is_taken = next.is_some_and(|(other, _)| other.starts_with(&place));
        let kind = entry.metadata.file_type();
        if let Some(old) = self.entries.get(&place)
            && !(old.source == entry.source || old.metadata.is_symlink() || kind.is_symlink())
            && (old.metadata.is_file() || kind.is_file())
        {
            let (new, old) = (entry.source.display(), old.source.display());
            warn(&format_args!(
                "--copy: {new} replaces {old}; to keep both, copy their directories"
            ));
        }
        if kind.is_file() && is_taken {
            self.entries.retain(|other, _| !other.starts_with(&place));
        }
        if kind.is_file() || kind.is_dir() || (kind.is_symlink() && !is_taken) {
            self.entries.insert(place, entry);
        }
    }

    /// The target for the copy of `link` at `place`: the copy of its target if there is one, and
    /// otherwise the original.
    fn link_target(&self, place: &Path, link: &Path) -> io::Result<PathBuf> {
        let follow = |link: &Path| {
            link.read_link().map(|target| resolve_directories(&link.with_file_name(target)))
        };
        let target = follow(link)?;
        let chain = std::iter::successors(Some(target.clone()), |next| follow(next).ok());
        let copy = chain.take(MAX_LINKS).find_map(|target| {
            // The program may yet create a missing target inside a copied directory.
            let existing = target.ancestors().find(|it| it.symlink_metadata().is_ok())?;
            Some(self.places.get(existing)?.join(target.strip_prefix(existing).ok()?))
        });
        Ok(copy.map_or(target, |copy| relative_path(&place.with_file_name(""), &copy)))
    }

    /// Writes the planned tree to the new directory `root`.
    fn write(
        &self,
        root: &Path,
        source: impl Fn(&Path, &Entry) -> PathBuf,
        link_target: impl Fn(&Path, &Path) -> io::Result<PathBuf>,
    ) -> Result<(), Error> {
        fs::create_dir(root).map_err(Error::in_file(root))?;
        for (place, entry) in &self.entries {
            self.signals.check()?;
            let (from, to) = (source(place, entry), root.join(place));
            let copy = || {
                let parent = to.parent().unwrap_or(root);
                fs::create_dir_all(parent)?;
                // A file system that ignores case can merge two places of the plan.
                if parent.canonicalize()? != parent || to.is_symlink() {
                    Err(io::ErrorKind::AlreadyExists.into())
                } else if entry.is_dir() {
                    fs::create_dir_all(&to)?;
                    fs::set_permissions(&to, Permissions::from_mode(entry.metadata.mode() | 0o700))
                } else if entry.metadata.is_symlink() {
                    symlink(link_target(place, &from)?, &to)
                } else {
                    process::while_none_starts(|| fs::copy(&from, &to)).map(drop)
                }
            };
            copy().map_err(|cause| Error::Copy { from: entry.source.clone(), to, cause })?;
        }
        // Times come last, because creating a file changes its directory's.
        for (place, Entry { metadata, .. }) in &self.entries {
            let time = Timespec { tv_sec: metadata.mtime(), tv_nsec: metadata.mtime_nsec() };
            let (path, times) =
                (root.join(place), Timestamps { last_access: time, last_modification: time });
            utimensat(CWD, &path, &times, AtFlags::SYMLINK_NOFOLLOW)
                .map_err(|error| Error::in_file(&path)(error.into()))?;
        }
        Ok(())
    }
}

impl Entry {
    fn is_dir(&self) -> bool {
        self.metadata.is_dir()
    }
}

/// The relative paths of the files in `directory` and below it that aren't empty.
pub fn nonempty_files(directory: &Path) -> Result<BTreeSet<PathBuf>, Error> {
    let mut files = BTreeSet::new();
    for entry in WalkDir::new(directory).follow_root_links(false).min_depth(1) {
        match entry.and_then(|entry| Ok((entry.metadata()?, entry))) {
            Ok((metadata, _)) if metadata.is_dir() || metadata.len() == 0 => {}
            Ok((_, entry)) => {
                files.extend(entry.path().strip_prefix(directory).map(Path::to_owned))
            }
            // The program may have deleted the directory, or a background process a file.
            Err(error)
                if error.io_error().is_some_and(|it| it.kind() == io::ErrorKind::NotFound) => {}
            Err(error) => return Err(walk_error(error)),
        }
    }
    Ok(files)
}

/// The script in a command line such as `python3 tools/job.py`.
fn interpreted_script(program: &[OsString]) -> Option<&Path> {
    let (interpreter, script) = (Path::new(program.first()?), Path::new(program.get(1)?));
    let is_installed = interpreter.is_absolute() || interpreter.components().count() == 1;
    (is_installed && place_within(script).is_some() && script.is_file()).then_some(script)
}

/// The place of a relative path that stays within the current directory.
fn place_within(path: &Path) -> Option<PathBuf> {
    let parts = path.components().filter(|part| *part != Component::CurDir);
    parts.map(|part| matches!(part, Component::Normal(_)).then_some(part)).collect()
}

/// Resolves the links among the directories of an absolute path, as far as they exist.
fn resolve_directories(path: &Path) -> PathBuf {
    let mut directories = path.ancestors().skip(usize::from(path.file_name().is_some()));
    let resolve = |it: &Path| Some(it.canonicalize().ok()?.join(path.strip_prefix(it).ok()?));
    directories.find_map(resolve).unwrap_or_else(|| path.to_owned())
}

/// The path that leads from `directory` to `target`, both of which are places.
fn relative_path(directory: &Path, target: &Path) -> PathBuf {
    let shared = directory.iter().zip(target).take_while(|(left, right)| left == right).count();
    let up = directory.components().skip(shared).map(|_| Component::ParentDir);
    let path: PathBuf = up.chain(target.components().skip(shared)).collect();
    if path.as_os_str().is_empty() { PathBuf::from(".") } else { path }
}

fn walk_error(error: walkdir::Error) -> Error {
    let path = error.path().map(Path::to_owned).unwrap_or_default();
    // Without following links, a walk has only I/O errors.
    Error::File {
        path,
        cause: error.into_io_error().unwrap_or_else(|| io::ErrorKind::Other.into()),
    }
}
