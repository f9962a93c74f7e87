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
    /// The files named in the running command's arguments.
    command_files: Vec<CommandFile>,
    /// The files that commands have read or written, by canonical path.
    used: BTreeMap<PathBuf, UsedFile>,
    /// The paths that have already been reported, either in a `# copy:` line or in a warning, so
    /// that they aren't reported again.
    reported: BTreeSet<String>,
    pub public: PublicFiles,
    /// The files that exist in the replay directory before the first command.
    initial: BTreeSet<String>,
    /// The files that earlier commands named as their outputs, even if they failed to write them.
    named_outputs: BTreeSet<PathBuf>,
    /// The input files that didn't exist when a command named them, except for `named_outputs`.
    pub missing_inputs: BTreeSet<String>,
    /// The first write that failed because of the system, such as a full disk.
    pub system_error: Option<String>,
}

/// A session's output files that contain no secrets, with their metadata as last written.
#[derive(Default)]
pub struct PublicFiles(BTreeMap<PathBuf, Version>);

/// A file given as an argument to a command, or its default output.
pub struct NamedFile {
    pub name: Word,
    /// True if the command only writes this file, so a replay doesn't need its contents.
    pub is_output: bool,
}

/// A file that the running command names.
struct CommandFile {
    name: Word,
    is_output: bool,
    /// The file's metadata before the command ran, or `None` if it didn't exist.
    before: Option<Version>,
}

#[derive(Clone, Copy)]
struct UsedFile {
    /// `Written` if any command of the session has written the file.
    access: FileUse,
    /// The file's metadata after its last use.
    version: Version,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FileUse {
    Read,
    Written,
}

/// A file's identity, size and modification time, used to detect writes.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Version {
    /// The device and inode numbers.
    identity: (u64, u64),
    size: u64,
    modified: Option<SystemTime>,
}

impl PublicFiles {
    /// Notes that the session has just written a file.
    pub fn note(&mut self, path: &Path, readers: Readers) {
        let Some(version) = version_of(path) else { return };
        let Ok(path) = path.canonicalize() else { return };
        match readers {
            Readers::Unrestricted => self.0.insert(path, version),
            Readers::Owner => self.0.remove(&path),
        };
    }

    /// Returns why a recording may not contain the output of a `$` line. Both `record` and
    /// `--bless` go by this.
    pub fn why_unrecordable(&self, inspection: FileInspection<'_>) -> Option<&'static str> {
        // Only these two print a file's contents.
        let (FileInspection::Cat(name) | FileInspection::Hex(name)) = inspection else {
            return None;
        };
        let path = Path::new(name);
        if !is_plain(path) || !self.contains_unchanged(path) {
            return Some("only files that the session wrote, and that hold no secret, are saved");
        }

        // `$ cat` of a binary file can be recorded, because it prints the same error in a replay.
        let text = std::fs::read_to_string(path).ok()?;
        let has_controls = text.lines().any(|row| line::control_character(row).is_some());
        if has_controls && matches!(inspection, FileInspection::Cat(_)) {
            return Some("the file has control characters, which only $ hex can show");
        }
        None
    }

    /// Whether `path` is one of these files, and is still as the session wrote it.
    fn contains_unchanged(&self, path: &Path) -> bool {
        let Ok(directory) = std::env::current_dir() else { return false };
        let Some(written_version) = self.0.get(&directory.join(path)) else { return false };
        version_of(path) == Some(*written_version)
    }
}

impl RecordedFiles {
    /// Creates a file tracker for a recording in `directory`.
    ///
    /// `embedded` lists the settings files, such as the cluster file, that were copied into the
    /// recording. `initial` names the files that a replay creates before its first command.
    pub fn new(directory: &Path, embedded: &[PathBuf], initial: BTreeSet<String>) -> Self {
        // The recording's directory is used only to warn about input files that a replay won't
        // find, so failing to resolve it isn't an error.
        let directory = directory.canonicalize().ok();
        let embedded = embedded.iter().map(|file| (file.clone(), version_of(file))).collect();
        Self {
            directory,
            embedded,
            command_files: Vec::new(),
            used: BTreeMap::new(),
            reported: BTreeSet::new(),
            public: PublicFiles::default(),
            initial,
            named_outputs: BTreeSet::new(),
            missing_inputs: BTreeSet::new(),
            system_error: None,
        }
    }

    /// Whether a replay can use the path `name`. It must be relative, have no `..`, and not be a
    /// special file or one that kmu itself is using. It doesn't have to exist.
    pub fn is_usable(name: &str) -> bool {
        let path = Path::new(name);
        why_unusable(path).is_none() && own::check(path).is_ok()
    }

    pub fn initial_listing(&self) -> &BTreeSet<String> {
        &self.initial
    }

    /// Returns the names that will be in the replay's working directory at this point in the
    /// recording: its input files plus what the session has written so far.
    pub fn replay_listing(&self) -> BTreeSet<String> {
        let directory = std::env::current_dir().unwrap_or_default();
        let mut names = self.initial.clone();
        for (path, file) in &self.used {
            if file.access == FileUse::Written
                && let Ok(relative) = path.strip_prefix(&directory)
                && let Some(name) = first_component(relative)
            {
                names.insert(name);
            }
        }
        names
    }

    /// Returns an output file's contents, if a replay can show it with `$ cat`.
    pub fn text_of(path: &Path) -> Option<String> {
        if !is_plain(path) || !path.is_file() {
            return None;
        }
        let text = std::fs::read_to_string(path).ok()?;
        let is_binary = text.split('\n').any(|row| line::control_character(row).is_some());
        if is_binary { None } else { Some(text) }
    }

    /// Snapshots a command's file arguments before it runs.
    pub fn begin(&mut self, named: Vec<NamedFile>) {
        self.command_files = named.into_iter().map(CommandFile::new).collect();
        write_tracker::start();
    }

    /// Registers `files` as inputs of the running command, in addition to those passed to `begin`.
    pub fn add_inputs(&mut self, files: Vec<PathBuf>) {
        for file in files {
            let name = Word::new(file.to_string_lossy().into_owned());
            self.command_files.push(CommandFile::new(NamedFile { name, is_output: false }));
        }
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
        self.warn_of_changed_settings();

        let command_files = std::mem::take(&mut self.command_files);
        let mut lines = String::new();
        for file in &command_files {
            // If the same file appears in two arguments, the command may both read and write it.
            let is_named_twice =
                command_files.iter().filter(|other| other.name == file.name).count() > 1;
            let Some(path) = self.required_path(file, is_named_twice) else { continue };
            let is_new = self.reported.insert(path.clone());
            if is_new {
                lines += &line::setting("copy", &words::quoted(&path));
                self.note_copy(Path::new(&path));
            }
        }

        for file in &command_files {
            if file.is_output {
                self.named_outputs.insert(normalized(file.path()));
            }
        }
        self.note_written_files();
        lines
    }

    /// Notes that a replay will copy `path` into its directory before the first command.
    fn note_copy(&mut self, path: &Path) {
        if path.is_file() && self.named_outputs.contains(&normalized(path)) {
            warn(&format_args!(
                "the recording now depends on an old copy of {}, which an earlier command didn't \
                 write; move that file away, and record again",
                path.display()
            ));
        } else {
            self.warn_unless_next_to_recording(path);
        }

        if let Some(name) = first_component(path) {
            self.initial.insert(name);
        }
    }

    /// Warns once about each settings file that has changed since it was copied into the header.
    fn warn_of_changed_settings(&mut self) {
        let changed =
            self.embedded.extract_if(.., |(file, original)| version_of(file) != *original);
        for (file, _) in changed {
            warn_of_replay(&format_args!("{} changed during the session", file.display()));
        }
    }

    /// Remembers which files the command wrote.
    pub(super) fn note_written_files(&mut self) {
        let writes = write_tracker::finish();
        if self.system_error.is_none() {
            self.system_error = writes.system_error;
        }

        for (path, readers) in writes.written {
            self.public.note(&path, readers);
            // Skip a file that no longer exists, because a later command can't read it.
            if let Some(version) = version_of(&path)
                && let Ok(canonical) = path.canonicalize()
            {
                self.used.insert(canonical, UsedFile { access: FileUse::Written, version });
            }
        }
    }

    /// Returns the path that a replay must set up before it can use `file`. The caller writes it to
    /// the recording in a `# copy:` line.
    ///
    /// For an input file or a directory, this is the path itself. For an output file, which the
    /// replay will write again, it is the parent directory, if any. Directories end with a slash.
    fn required_path(&mut self, file: &CommandFile, is_named_twice: bool) -> Option<String> {
        let path = file.path();
        if let Some(reason) = file.why_unusable() {
            let is_first_report = self.reported.insert(file.name.to_string());
            if is_first_report {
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

        let is_missing_input = !file.is_output && file.before.is_none();
        if is_missing_input && !self.named_outputs.contains(&normalized(path)) {
            self.missing_inputs.insert(file.name.to_string());
        }

        let Some(command_use) = file.infer_use(is_named_twice) else {
            // A command may open its output before it fails, so a replay needs the directory.
            let directory = path.parent()?;
            let needs_directory = file.is_output && directory.is_dir();
            return if needs_directory { directory_entry(directory) } else { None };
        };

        // A file that an earlier command wrote counts as an output, even if this one only read it.
        match self.note_use(file, command_use) {
            FileUse::Read => Some(file.name.to_string()),
            FileUse::Written => directory_entry(path.parent()?),
        }
    }

    /// Remembers the command's use of a file. Returns `Written` if this command or an earlier one
    /// wrote it.
    fn note_use(&mut self, file: &CommandFile, mut current: UsedFile) -> FileUse {
        // This is unlikely to fail, because the caller has just read the file's metadata.
        let canonical = file.path().canonicalize().unwrap_or_default();
        if let Some(&previous) = self.used.get(&canonical) {
            file.warn_of_conflict(previous, current);
            if previous.access == FileUse::Written {
                current.access = FileUse::Written;
            }
        }

        self.used.insert(canonical, current);
        current.access
    }

    /// Warns if a replay won't find this file, or an identical copy, next to the recording.
    fn warn_unless_next_to_recording(&self, path: &Path) {
        let directory = self.directory.as_deref().unwrap_or(Path::new("."));
        if !path.is_dir() && !has_copy(directory, path) {
            warn(&format_args!(
                "to replay this recording, copy {} to {} (a link won't work), or pass --files DIR",
                path.display(),
                directory.join(path).display()
            ));
        }
    }
}

impl CommandFile {
    fn new(NamedFile { name, is_output }: NamedFile) -> Self {
        let before = version_of(Path::new(name.as_str()));
        Self { name, is_output, before }
    }

    fn path(&self) -> &Path {
        Path::new(self.name.as_str())
    }

    /// Returns the reason that this argument won't work in a replay, if there is one.
    fn why_unusable(&self) -> Option<&'static str> {
        if let Some(reason) = why_unusable(self.path()) {
            return Some(reason);
        }
        if self.is_output && own::check(self.path()).is_err() {
            return Some("kmu itself is using it");
        }
        None
    }

    /// Infers how the command used the file from its metadata before and after the command. Returns
    /// `None` if the file is missing, or the command didn't use it.
    fn infer_use(&self, is_named_twice: bool) -> Option<UsedFile> {
        let version = version_of(self.path())?;
        let written = UsedFile { access: FileUse::Written, version };
        let has_changed = self.before != Some(version);
        let may_be_input = self.before.is_some() && !self.is_output;
        if !may_be_input {
            return if has_changed { Some(written) } else { None };
        }

        // A change makes this argument an output. But if the file is named twice, as in
        // `-f data -out data`, the other argument may be the output, and this one an input.
        if has_changed && !is_named_twice {
            return Some(written);
        }

        // A replay doesn't need an unreadable file, because the command couldn't read it either.
        let is_readable = own::open(self.path()).is_ok();
        if is_readable { Some(UsedFile { access: FileUse::Read, version }) } else { None }
    }

    /// Warns if the file has changed between two uses in a way that would break a replay.
    fn warn_of_conflict(&self, previous: UsedFile, current: UsedFile) {
        let path = self.path().display();
        if previous.access == FileUse::Read && current.access == FileUse::Written {
            warn(&format_args!(
                "the session overwrites {path} after reading it; to replay, put the original file \
                 next to the recording"
            ));
        }

        let is_unchanged_by_command = self.before == Some(current.version);
        let has_changed_between_commands =
            is_unchanged_by_command && current.version != previous.version;
        if current.access == FileUse::Read && has_changed_between_commands {
            warn_of_replay(&format_args!("another program changed {path}"));
        }
    }
}

/// Whether `directory` has the file at the relative `path`, or an identical copy, under the same
/// name. A link that leads out of `directory` doesn't count.
fn has_copy(directory: &Path, path: &Path) -> bool {
    let Ok(candidate) = directory.join(path).canonicalize() else { return false };
    if !candidate.starts_with(directory) {
        return false;
    }
    if own::identity(&candidate) == own::identity(path) {
        return true;
    }

    let Ok(copy) = read(candidate) else { return false };
    read(path).is_ok_and(|original| original == copy)
}

/// Returns the reason that `path` won't work in a replay, such as being absolute or naming a
/// device. Returns `None` if it is usable.
fn why_unusable(path: &Path) -> Option<&'static str> {
    if path.exists() && !path.is_file() && !path.is_dir() {
        Some("it isn't a regular file")
    } else if !is_plain(path) {
        Some("it is outside the replay's directory, so use a relative path without \"..\"")
    } else {
        None
    }
}

/// Returns the first component of a relative path, ignoring `.`.
fn first_component(path: &Path) -> Option<String> {
    let first = path.components().find(|part| *part != Component::CurDir)?;
    Some(first.as_os_str().to_string_lossy().into_owned())
}

/// Removes `.` from a relative path, so that `./a` and `a` are equal.
pub(crate) fn normalized(path: &Path) -> PathBuf {
    path.components().filter(|part| *part != Component::CurDir).collect()
}

/// Formats a directory for `# copy:`. Returns `None` for the current directory.
fn directory_entry(path: &Path) -> Option<String> {
    if path.components().all(|part| part == Component::CurDir) {
        return None;
    }
    Some(format!("{}/", path.to_string_lossy().trim_end_matches('/')))
}

/// Whether a path is relative and has no `..` components.
pub fn is_plain(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir))
}

/// Returns a file's identity, size and modification time, or `None` if it is missing or is a
/// directory.
fn version_of(path: &Path) -> Option<Version> {
    let metadata = path.metadata().ok()?;
    if metadata.is_dir() {
        return None;
    }
    Some(Version {
        identity: own::identity(path)?,
        size: metadata.len(),
        modified: metadata.modified().ok(),
    })
}
