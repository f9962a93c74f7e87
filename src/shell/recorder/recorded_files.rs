//! Tracks the files that a recorded session uses. A replay needs every file that the session read
//! but didn't create, so the recording lists their names. It never includes input files' contents,
//! which may be keys.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};
use std::time::SystemTime;

use crate::files::write_file::Readers;
use crate::files::write_tracker;
use crate::recording::line;
use crate::shell::input::words::{self, Word};
use crate::shell::inspect::{FileInspection, read};
use crate::shell::output::messages::{warn, warn_of_replay};
use kmu_cluster_setup::own;

/// The files that a session's commands have referred to so far.
pub struct RecordedFiles {
    /// The directory of the recording, where a replay looks for files.
    directory: Option<PathBuf>,
    /// The files whose settings were copied into the recording's header, such as the cluster file.
    /// Each has its metadata from the start of the session, so that changes can be detected.
    embedded: Vec<(PathBuf, Option<Version>)>,
    /// The files named in the running command's arguments, each with its metadata (`Version`) from
    /// before the command ran.
    command_files: Vec<(NamedFile, Option<Version>)>,
    /// The files that commands have read or written, each with its metadata after the last use.
    used: BTreeMap<PathBuf, (FileUse, Version)>,
    /// The paths that have already been reported, either in a `# copy:` line or in a warning, so
    /// that they aren't reported again.
    reported: BTreeSet<String>,
    pub public: PublicFiles,
    /// The files that exist in the replay directory before the first command.
    initial: BTreeSet<String>,
}

/// A session's output files that contain no secrets, with their metadata as last written.
#[derive(Default)]
pub struct PublicFiles(BTreeMap<PathBuf, Version>);

/// A file given as an argument to a command.
pub struct NamedFile {
    pub name: Word,
    /// True if the command only writes this file, so a replay doesn't need its contents.
    pub is_output: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FileUse {
    Read,
    Written,
}

/// A file's identity, size and modification time, used to detect writes.
type Version = ((u64, u64), u64, Option<SystemTime>);

impl PublicFiles {
    /// Notes that the session has just written a file.
    pub fn note(&mut self, path: &Path, readers: Readers) {
        let Some((path, version)) = path.canonicalize().ok().zip(version(path)) else { return };
        match readers {
            Readers::Unrestricted => self.0.insert(path, version),
            Readers::Owner => self.0.remove(&path),
        };
    }

    /// Returns why a recording may not contain the output of a `$` line. Both `record` and
    /// `--bless` go by this.
    pub fn why_unrecordable(&self, inspection: FileInspection<'_>) -> Option<&'static str> {
        let (FileInspection::Cat(name) | FileInspection::Hex(name)) = inspection else {
            return None;
        };
        let path = Path::new(name);
        let written = std::env::current_dir().ok().and_then(|it| self.0.get(&it.join(path)));
        if !is_plain(path) || written.is_none_or(|written| version(path) != Some(*written)) {
            return Some("only files that the session wrote, and that hold no secret, are saved");
        }
        // `$ cat` of a binary file can be recorded, because it prints the same error in a replay.
        let text = std::fs::read_to_string(path).ok()?;
        let has_controls = text.lines().any(|it| line::control_character(it).is_some());
        (has_controls && inspection == FileInspection::Cat(name))
            .then_some("the file has control characters, which only $ hex can show")
    }
}

impl RecordedFiles {
    /// Creates a file tracker for the recording at the path `recording`.
    ///
    /// `embedded` lists the settings files, such as the cluster file, that were copied into the
    /// recording. `initial` names the files that a replay creates before its first command.
    pub fn new(recording: &Path, embedded: &[PathBuf], initial: BTreeSet<String>) -> Self {
        // The recording's directory is used only to warn about input files that a replay won't
        // find, so failing to resolve it isn't an error.
        let directory = own::directory(recording).canonicalize().ok();
        let embedded = embedded.iter().map(|file| (file.clone(), version(file))).collect();
        let (command_files, used, reported, public) = Default::default();
        Self { directory, embedded, command_files, used, reported, public, initial }
    }

    /// Whether a replay can use the path `name`. It must be relative, have no `..`, and not be a
    /// special file or one that kmu itself is using. It doesn't have to exist.
    pub fn is_usable(name: &str) -> bool {
        why_unusable(Path::new(name), true).is_none()
    }

    pub fn initial_listing(&self) -> &BTreeSet<String> {
        &self.initial
    }

    /// Returns the names that will be in the replay's working directory at this point in the
    /// recording: its input files plus what the session has written so far.
    pub fn replay_listing(&self) -> BTreeSet<String> {
        let current = std::env::current_dir().unwrap_or_default();
        let written = self.used.iter().filter(|(_, (access, _))| *access == FileUse::Written);
        let written =
            written.filter_map(|(path, _)| first_component(path.strip_prefix(&current).ok()?));
        written.chain(self.initial.iter().cloned()).collect()
    }

    /// Returns an output file's name and contents, if a replay can show it with `$ cat`.
    pub fn text_of(path: &Path) -> Option<(String, String)> {
        let name = path.to_str().filter(|_| is_plain(path) && path.is_file())?;
        let text = std::fs::read_to_string(path).ok()?;
        let is_binary = text.split('\n').any(|it| line::control_character(it).is_some());
        (!is_binary).then(|| (name.to_owned(), text))
    }

    /// Snapshots a command's file arguments before it runs.
    pub fn begin(&mut self, named: Vec<NamedFile>) {
        self.command_files = named.into_iter().map(versioned).collect();
        write_tracker::start();
    }

    /// Registers `files` as inputs of the running command, in addition to those passed to `begin`.
    pub fn add_inputs(&mut self, files: Vec<PathBuf>) {
        let names = files.iter().map(|file| Word::new(file.to_string_lossy().into_owned()));
        self.command_files
            .extend(names.map(|name| versioned(NamedFile { name, is_output: false })));
    }

    /// Stops tracking the current command and discards the list of files that it used. Call this
    /// instead of `end` if the command is left out of the recording.
    pub fn cancel(&mut self) {
        self.command_files.clear();
        write_tracker::finish();
    }

    /// Finishes tracking the current command, and returns the `# copy:` lines to add to the
    /// recording. They name the new files and directories that a replay will need. Also warns about
    /// files that a replay won't find.
    pub fn end(&mut self) -> String {
        for (file, _) in self.embedded.extract_if(.., |(file, first)| version(file) != *first) {
            warn_of_replay(&format_args!("{} changed during the session", file.display()));
        }
        let command_files = std::mem::take(&mut self.command_files);
        let mut lines = String::new();
        for (file, before) in &command_files {
            // If the same file appears in two arguments, the command may both read and write it.
            let is_named_twice =
                command_files.iter().filter(|it| it.0.name == file.name).count() > 1;
            if let Some(needed) = self.required_path(file, *before, is_named_twice)
                && self.reported.insert(needed.clone())
            {
                lines += &line::setting("copy", &words::quoted(&needed));
                self.warn_unless_next_to_recording(Path::new(&needed));
                self.initial.extend(first_component(Path::new(&needed)));
            }
        }
        // Remember which files the command wrote. `write_tracker` logs each write as it happens, so this
        // includes files that no argument names, such as the default `wrapped_key`.
        for (path, readers) in write_tracker::finish().written {
            self.public.note(&path, readers);
            // Skip a file that no longer exists, because a later command can't read it.
            let written = version(&path).map(|version| (FileUse::Written, version));
            self.used.extend(path.canonicalize().ok().zip(written));
        }
        lines
    }

    /// Returns the path that a replay must set up before it can use `file`. The caller writes it to
    /// the recording in a `# copy:` line.
    ///
    /// For an input file or a directory, this is the path itself. For an output file, which the
    /// replay will write again, it is the parent directory, if any. Directories end with a slash.
    fn required_path(
        &mut self,
        file: &NamedFile,
        before: Option<Version>,
        is_named_twice: bool,
    ) -> Option<String> {
        let path = Path::new(file.name.as_str());
        if let Some(reason) = why_unusable(path, file.is_output) {
            if self.reported.insert(file.name.to_string()) {
                warn(&format_args!("a replay can't use {}: {reason}", path.display()));
            }
            return None;
        }
        if path.is_dir() {
            return directory_entry(path);
        }
        if file.is_output && path.is_symlink() {
            warn_of_replay(&format_args!("{} is a link here, but not in a replay", path.display()));
        }
        let after = version(path)?;
        let has_changed = before != Some(after);
        let may_be_read = before.is_some() && !file.is_output && (!has_changed || is_named_twice);
        let access = match may_be_read {
            // A replay doesn't need an unreadable file, because the command couldn't read it
            // either.
            true => own::open(path).ok().map(|_| FileUse::Read)?,
            false => has_changed.then_some(FileUse::Written)?,
        };
        // This is unlikely to fail, because the file existed when `after` was read above.
        let canonical = path.canonicalize().unwrap_or_default();
        let last = self.used.get(&canonical).copied();
        let is_own = access == FileUse::Written || matches!(last, Some((FileUse::Written, _)));
        self.used.insert(canonical, (if is_own { FileUse::Written } else { access }, after));
        match (last, access) {
            (Some((FileUse::Read, _)), FileUse::Written) => warn(&format_args!(
                "the session overwrites {} after reading it; to replay, put the original file \
                 next to the recording",
                path.display()
            )),
            (Some((_, last)), FileUse::Read) if before != Some(last) && !has_changed => {
                warn_of_replay(&format_args!("another program changed {}", path.display()));
            }
            _ => {}
        }
        // A replay recreates a file that the session wrote, but needs its parent directory to
        // exist.
        if is_own { directory_entry(path.parent()?) } else { Some(file.name.to_string()) }
    }

    /// Warns if a replay won't find this file, or an identical copy, next to the recording.
    fn warn_unless_next_to_recording(&self, path: &Path) {
        let directory = self.directory.as_deref().unwrap_or(Path::new("."));
        let found = directory.join(path).canonicalize().ok().filter(|it| it.starts_with(directory));
        let is_same = |found: PathBuf| {
            own::identity(&found) == own::identity(path)
                || matches!((read(found), read(path)), (Ok(copy), Ok(original)) if copy == original)
        };
        if !path.is_dir() && !found.is_some_and(is_same) {
            warn(&format_args!(
                "to replay this recording, copy {} to {} (a link won't work), or pass --files DIR",
                path.display(),
                directory.join(path).display()
            ));
        }
    }
}

fn versioned(file: NamedFile) -> (NamedFile, Option<Version>) {
    let version = version(Path::new(&*file.name));
    (file, version)
}

/// Returns the reason that `path` won't work in a replay, such as being absolute or naming a
/// device. Returns `None` if it is usable.
fn why_unusable(path: &Path, is_output: bool) -> Option<&'static str> {
    if path.exists() && !path.is_file() && !path.is_dir() {
        Some("it isn't a regular file")
    } else if !is_plain(path) {
        Some("it is outside the replay's directory, so use a relative path without \"..\"")
    } else if is_output && own::check(path).is_err() {
        Some("kmu itself is using it")
    } else {
        None
    }
}

/// Returns the first component of a relative path, ignoring `.`.
fn first_component(path: &Path) -> Option<String> {
    let first = path.components().find(|part| *part != Component::CurDir)?;
    Some(first.as_os_str().to_string_lossy().into_owned())
}

/// Formats a directory for `# copy:`. Returns `None` for the current directory.
fn directory_entry(path: &Path) -> Option<String> {
    let is_below = path.components().any(|part| part != Component::CurDir);
    is_below.then(|| format!("{}/", path.to_string_lossy().trim_end_matches('/')))
}

/// Whether a path is relative and has no `..` components.
pub fn is_plain(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir))
}

/// Returns a file's identity, size and modification time, or `None` if it is missing or is a
/// directory.
fn version(path: &Path) -> Option<Version> {
    let found = path.metadata().ok().filter(|found| !found.is_dir())?;
    Some((own::identity(path)?, found.len(), found.modified().ok()))
}
