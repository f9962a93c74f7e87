//! Finds the recordings in a directory.

use std::collections::HashSet;
use std::io;
use std::path::{Path, PathBuf};

use super::recording::{LineKind, Recording};
use super::scratch_dir::copied_names;
use super::{Diagnostic, ReplayOptions};

/// A file to replay, or a path with the reason why it can't be searched.
pub type Found = (PathBuf, Option<Diagnostic>);

/// The path itself, unless it is a directory. Then the `*.txt` below it, sorted by name, without
/// the files that recordings copy.
pub fn recordings(path: &Path, options: &ReplayOptions) -> Vec<Found> {
    if !path.is_dir() {
        return vec![(path.to_owned(), None)];
    }
    let mut found = Vec::new();
    search(path, &mut HashSet::new(), &mut found);
    let inputs: HashSet<_> = found.iter().flat_map(|(file, _)| inputs_of(file, options)).collect();
    if !inputs.is_empty() {
        found.retain(|(file, _)| !file.canonicalize().is_ok_and(|file| inputs.contains(&file)));
    }
    if found.is_empty() {
        let diagnostic = Diagnostic::whole("no recordings (*.txt) in this directory");
        found.push((path.to_owned(), Some(diagnostic)));
    }
    found
}

/// Links are followed, so `visited` keeps a directory from being searched twice.
fn search(directory: &Path, visited: &mut HashSet<PathBuf>, found: &mut Vec<Found>) {
    if directory.canonicalize().is_ok_and(|directory| !visited.insert(directory)) {
        return;
    }
    let paths = sorted_entries(directory).unwrap_or_else(|error| {
        let diagnostic = Diagnostic::whole(format!("can't read the directory: {error}"));
        found.push((directory.to_owned(), Some(diagnostic)));
        Vec::new()
    });
    for path in paths {
        if path.is_dir() {
            search(&path, visited, found);
        } else if path.extension().is_some_and(|extension| extension == "txt") {
            found.push((path, None));
        }
    }
}

fn sorted_entries(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(directory)?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

/// The other files that a recording copies.
fn inputs_of(file: &Path, options: &ReplayOptions) -> Vec<PathBuf> {
    let recording = Recording::read(file).unwrap_or_default();
    let names = recording.kinds().flat_map(|kind| match kind {
        LineKind::Comment(name, value) if name == "copy" => copied_names(&value),
        _ => Vec::new(),
    });
    let inputs = names.filter_map(|name| options.files_of(file).join(name).canonicalize().ok());
    inputs.filter(|input| file.canonicalize().is_ok_and(|file| file != *input)).collect()
}
