//! Searches a directory for recordings to replay. If one recording reads another as an input file,
//! the latter is skipped with a warning.

use std::collections::{HashMap, HashSet};
use std::fs::{DirEntry, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::ReplayOptions;
use super::files::copied_names;
use crate::harness::Diagnostic;
use crate::recording::line::UNFINISHED;
use crate::recording::{LineKind, MAX_LENGTH, Recording, has_suffix, prompt, test_files};
use crate::shell::output::messages::without_passwords;
use kmu_cluster_setup::text::utf8;

/// What to do with a path that `recordings` returns.
pub enum Action {
    Replay,
    /// Don't replay the recording, and print this warning instead.
    Skip(Diagnostic),
    /// Report this error. The path is a directory that is unreadable or has nothing to replay.
    Fail(Diagnostic),
}

/// Returns `path` itself or, for a directory, every recording under it, sorted by name.
pub fn recordings(path: &Path, options: &ReplayOptions) -> Vec<(PathBuf, Action)> {
    if !path.is_dir() {
        return vec![(path.to_owned(), Action::Replay)];
    }
    let mut candidates = Vec::new();
    search(path, &mut HashSet::new(), &mut candidates);
    let has_scripts = candidates.iter().any(|(file, _)| test_files::is_script(file));
    let has_tests = candidates.iter().any(|(file, _)| test_files::is_blessed_script(file));
    candidates.retain(|(file, action)| has_suffix(file) || matches!(action, Action::Fail(_)));

    // Not every `*.txt` file is a recording: some are the input files of other recordings.
    let survey = Survey::of(&candidates, options);
    let has_only_tests = has_tests && survey.recordings.is_empty();
    let mut actions = Vec::new();
    for (file, search_result) in candidates {
        let is_test_input = has_only_tests && file.is_file();
        let is_unreadable_directory = matches!(search_result, Action::Fail(_));
        if is_unreadable_directory {
            actions.push((file, search_result));
        } else if !is_test_input && let Some(action) = survey.action_for(&file) {
            actions.push((file, action));
        }
    }

    if has_only_tests || (has_scripts && actions.is_empty()) {
        let command = test_files::command(path);
        let reason = format!("this directory has golden tests, but no recordings; use: {command}");
        actions.push((path.to_owned(), Action::Fail(Diagnostic::without_line(reason))));
    } else if actions.iter().all(|(_, action)| matches!(action, Action::Skip(_))) {
        let error = Diagnostic::without_line("no recordings (*.txt) to replay in this directory");
        actions.push((path.to_owned(), Action::Fail(error)));
    }
    actions
}

/// What the `*.txt` files in a directory are used for.
struct Survey {
    /// The files whose contents look like a recording.
    recordings: HashSet<PathBuf>,
    /// Maps each input file's canonical path to the first recording that reads it.
    readers: HashMap<PathBuf, PathBuf>,
    /// The canonical path of the JUnit report, if there is one and it can be resolved.
    junit: Option<PathBuf>,
}

impl Survey {
    /// Finds out which of the files are recordings, and which files those read.
    fn of(candidates: &[(PathBuf, Action)], options: &ReplayOptions) -> Self {
        let mut recordings = HashSet::new();
        let mut readers = HashMap::new();
        for (file, _) in candidates {
            if may_be_recording(file) {
                recordings.insert(file.clone());
                for input in inputs_of(file, options) {
                    readers.entry(input).or_insert_with(|| file.clone());
                }
            }
        }

        let junit = options.junit.as_ref().and_then(|file| file.canonicalize().ok());
        Self { recordings, readers, junit }
    }

    /// Decides whether to replay or skip a file. Returns `None` if it isn't meant as a recording.
    fn action_for(&self, file: &Path) -> Option<Action> {
        let resolved = file.canonicalize().ok();
        // The recording that has this file as an input, if any.
        let reader = resolved.as_ref().and_then(|file| self.readers.get(file));

        if !self.recordings.contains(file) {
            let is_report = self.junit.is_some() && self.junit == resolved;
            if reader.is_some() || is_report || !is_named_like_recording(file) {
                return None;
            }
            // Only its name suggests a recording. Replay it anyway, to report what is wrong.
            return Some(Action::Replay);
        }

        let Some(reader) = reader else { return Some(Action::Replay) };
        Some(Action::Skip(Diagnostic::without_line(format!(
            "skipped, because {} reads it as an input file; to replay it, name it on the command \
             line",
            without_passwords(&reader.to_string_lossy())
        ))))
    }
}

/// Recursively collects `*.txt` and `*.kmu` files, ignoring case. Symbolic links are followed, so
/// `visited` guards against cycles.
fn search(directory: &Path, visited: &mut HashSet<PathBuf>, files: &mut Vec<(PathBuf, Action)>) {
    if let Ok(resolved) = directory.canonicalize()
        && !visited.insert(resolved)
    {
        return;
    }
    let entries = match sorted_entries(directory) {
        Ok(entries) => entries,
        Err(error) => {
            let error = Diagnostic::without_line(format!("can't read the directory: {error}"));
            files.push((directory.to_owned(), Action::Fail(error)));
            return;
        }
    };

    for entry in entries {
        let path = entry.path();
        // `is_dir` returns false if `directory` lacks execute permission. Check the entry's own
        // file type too, so that a subdirectory isn't silently skipped.
        if path.is_dir() || entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            search(&path, visited, files);
        } else if has_suffix(&path) || test_files::is_script(&path) {
            files.push((path, Action::Replay));
        }
    }
}

fn sorted_entries(directory: &Path) -> io::Result<Vec<DirEntry>> {
    let mut entries = std::fs::read_dir(directory)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_cached_key(DirEntry::file_name);
    Ok(entries)
}

/// Returns true if the file name ends in lowercase `.txt` and doesn't start with a dot. This
/// excludes other programs' files, such as `.#keys.txt`, `._keys.txt` and `README.TXT`.
fn is_named_like_recording(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().as_encoded_bytes();
    !name.starts_with(b".") && name.ends_with(b".txt")
}

/// Returns true if the file contains a prompt or was left unfinished by `kmu record`. Also returns
/// true for an unreadable file, so that replaying it reports the error.
fn may_be_recording(file: &Path) -> bool {
    // Skip dangling links, and named pipes, which would block when opened.
    if !file.is_file() {
        return false;
    }

    let mut bytes = Vec::new();
    if File::open(file).and_then(|file| file.take(MAX_LENGTH).read_to_end(&mut bytes)).is_err() {
        return true;
    }

    let is_evidence = |line: &str| prompt::strip_any_prompt(line).is_some() || line == UNFINISHED;
    String::from_utf8_lossy(&utf8(&bytes)).lines().any(is_evidence)
}

/// Returns the canonical paths of a recording's input files, which it lists in `# copy:` lines. If
/// the recording lists itself, that entry is left out.
fn inputs_of(file: &Path, options: &ReplayOptions) -> Vec<PathBuf> {
    // An unreadable recording or a missing input file is reported when the recording is replayed.
    let recording = Recording::read(file).unwrap_or_default();
    let Ok(itself) = file.canonicalize() else { return Vec::new() };

    names_to_copy(&recording)
        .iter()
        .filter_map(|name| options.files_of(file).join(name).canonicalize().ok())
        .filter(|input| *input != itself)
        .collect()
}

/// Returns the names in all of a recording's `# copy:` lines.
fn names_to_copy(recording: &Recording) -> Vec<String> {
    let mut names = Vec::new();
    for kind in recording.kinds() {
        if let LineKind::Comment(setting, value) = kind
            && setting == "copy"
        {
            names.extend(copied_names(&value));
        }
    }
    names
}
