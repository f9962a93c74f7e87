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

use super::originals::{self, Originals};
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

    /// Adapts a command line to a run in `directory`. A program or script inside a copied directory
    /// is replaced by its copy. Any other stays where it is, because it may need files beside it.
    pub fn command(&self, program: &[OsString], directory: &Path) -> io::Result<Vec<OsString>> {
        let mut words = program.to_vec();
        if let Some(word) = words.first_mut()
            && word.as_encoded_bytes().contains(&b'/')
        {
            *word = path::absolute(&*word)?.into();
        }

        let program_and_script = words.iter_mut().take(2);
        for word in program_and_script {
            if let Some(place) = self.place_in_copied_directory(Path::new(word)) {
                *word = directory.join(place).into();
            }
        }
        Ok(words)
    }

    /// Adapts a `PATH` to a run in `directory`, by replacing each copied directory with its copy.
    pub fn search_path(&self, path: &OsStr, directory: &Path) -> OsString {
        let mut entries: Vec<_> = env::split_paths(path).collect();
        for entry in &mut entries {
            if entry.is_absolute()
                && let Ok(source) = entry.canonicalize()
                && let Some(place) = self.places.get(&source)
            {
                *entry = directory.join(place);
            }
        }
        env::join_paths(entries).unwrap_or_else(|_| path.to_owned())
    }

    /// Starts watching the copied files and, if the original of `program` runs from below the
    /// `current` directory, the files beside it.
    pub fn watch_originals(&self, program: &[OsString], current: &Path) -> io::Result<Originals> {
        let mut watched = Originals::default();
        let mut uncopied = Vec::new();
        for (place, entry) in &self.entries {
            if !originals::is_watched(place) {
                continue;
            }
            if entry.metadata.is_file() {
                watched.watch_copied(&entry.source, self.directory.join(place));
            } else if entry.metadata.is_symlink() {
                // The link's copy may still lead to the original target.
                uncopied.push(entry.source.clone());
            }
        }

        for directory in self.program_directories(program)? {
            let is_copy = directory.starts_with(&self.directory);
            if directory.starts_with(current) && !is_copy {
                uncopied.extend(originals::children(&directory));
            }
        }
        watched.watch_in_memory(&uncopied);
        Ok(watched)
    }

    /// The directories of the files that a run may execute: the program, and any argument that is an
    /// absolute path.
    fn program_directories(&self, program: &[OsString]) -> io::Result<BTreeSet<PathBuf>> {
        let words = self.command(program, &self.directory)?;
        let mut files: Vec<_> = words.iter().map(PathBuf::from).collect();
        if let Some(name) = words.first()
            && let Some(path) = env::var_os("PATH")
        {
            let path = self.search_path(&path, &self.directory);
            files.extend(env::split_paths(&path).map(|entry| entry.join(name)));
        }

        files.retain(|file| file.is_absolute() && file.is_file());

        // A script that is started through a link may work beside the link or beside its target.
        let mut directories = BTreeSet::new();
        for file in files {
            directories.insert(resolve_directories(&file).with_file_name(""));
            directories.insert(file.canonicalize()?.with_file_name(""));
        }
        Ok(directories)
    }

    /// The place of the file with this absolute path, if its whole directory is copied.
    fn place_in_copied_directory(&self, path: &Path) -> Option<PathBuf> {
        if !path.is_absolute() || !path.is_file() {
            return None;
        }
        let file = resolve_directories(path);
        Some(self.places.get(file.parent()?)?.join(file.file_name()?))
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
            CopyFrom::Template => self.directory.join(place),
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

/// The relative paths of the files in `directory` and below it that aren't empty. Git's own files
/// are left out, because they are named after their contents.
pub fn nonempty_files(directory: &Path) -> Result<BTreeSet<PathBuf>, Error> {
    let walk = WalkDir::new(directory).follow_root_links(false).min_depth(1).into_iter();
    let mut files = BTreeSet::new();
    for entry in walk.filter_entry(|entry| entry.file_name() != ".git") {
        let Some(entry) = if_accessible(entry)? else { continue };
        let Some(metadata) = if_accessible(entry.metadata())? else { continue };
        if metadata.is_dir() || metadata.len() == 0 {
            continue;
        }
        if let Ok(relative) = entry.path().strip_prefix(directory) {
            files.insert(relative.to_owned());
        }
    }
    Ok(files)
}

/// Returns `None` instead of an error for a file that is gone or locked.
fn if_accessible<T>(result: walkdir::Result<T>) -> Result<Option<T>, Error> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if is_gone_or_locked(&error) => Ok(None),
        Err(error) => Err(walk_error(error)),
    }
}

/// Whether the program has deleted a file, or made its directory unreadable.
fn is_gone_or_locked(error: &walkdir::Error) -> bool {
    let kind = error.io_error().map(io::Error::kind);
    matches!(kind, Some(io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied))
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

/// The script in a command line such as `python3 tools/job.py`.
fn interpreted_script(program: &[OsString]) -> Option<&Path> {
    let interpreter = Path::new(program.first()?);
    let script = Path::new(program.get(1)?);
    let is_installed = interpreter.is_absolute() || interpreter.components().count() == 1;
    let is_local = place_within(script).is_some() && script.is_file();
    if is_installed && is_local { Some(script) } else { None }
}

/// The place of a relative path that stays within the current directory.
fn place_within(path: &Path) -> Option<PathBuf> {
    let mut place = PathBuf::new();
    for component in path.components() {
        match component {
            Component::Normal(name) => place.push(name),
            Component::CurDir => {}
            _ => return None,
        }
    }
    Some(place)
}

/// Resolves the links among the directories of an absolute path, as far as they exist.
fn resolve_directories(path: &Path) -> PathBuf {
    // A path that ends in `..` has no file name, and is a directory itself.
    let deepest = if path.file_name().is_some() { path.parent().unwrap_or(path) } else { path };
    for directory in deepest.ancestors() {
        if let Ok(resolved) = directory.canonicalize()
            && let Ok(rest) = path.strip_prefix(directory)
        {
            return resolved.join(rest);
        }
    }
    path.to_owned()
}

/// The absolute path that a link points to, which may be another link.
fn follow(link: &Path) -> io::Result<PathBuf> {
    Ok(resolve_directories(&link.with_file_name(link.read_link()?)))
}

fn copy_times(original: &Metadata, copy: &Path) -> io::Result<()> {
    let time = Timespec { tv_sec: original.mtime(), tv_nsec: original.mtime_nsec() };
    let times = Timestamps { last_access: time, last_modification: time };
    Ok(utimensat(CWD, copy, &times, AtFlags::SYMLINK_NOFOLLOW)?)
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
