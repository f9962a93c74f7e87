//! Finds the tests under the paths of the command line.

use std::collections::HashSet;
use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};

use walkdir::{DirEntry, WalkDir};

use crate::harness::Diagnostic;
use crate::recording::test_files::{GOLDEN_EXTENSION, SCRIPT_EXTENSION, is_golden, is_script};
use kmu_cluster_setup::own::directory;

/// A script, which is missing if only its golden file is left, or else a path with an `error`.
pub struct Found {
    pub path: PathBuf,
    pub error: Option<Diagnostic>,
}

impl Found {
    fn error(path: &Path, reason: impl Display) -> Self {
        Self { path: path.to_owned(), error: Some(Diagnostic::without_line(reason)) }
    }
}

/// Lists each test once, in the order of `paths`, and by name within a directory.
pub fn find(paths: &[PathBuf]) -> Vec<Found> {
    let mut all = Vec::new();
    for path in paths {
        if let Err(error) = path.metadata() {
            let advice = "name a *.kmu script, or a directory that has some";
            all.push(Found::error(path, format!("{error}; {advice}")));
            continue;
        }

        let found = search(path);
        if found.is_empty() {
            all.push(Found::error(path, "no tests found; a test is a script named NAME.kmu"));
        }
        all.extend(found);
    }

    // A link to a script is a test of its own, with its own golden file and input files.
    let mut seen = HashSet::new();
    all.retain(|Found { path, .. }| match (directory(path).canonicalize(), path.file_name()) {
        (Ok(directory), Some(name)) => seen.insert(directory.join(name)),
        _ => true,
    });
    all
}

fn search(root: &Path) -> Vec<Found> {
    let walk = WalkDir::new(root).follow_links(true).sort_by_file_name().into_iter();
    let is_wanted = |entry: &DirEntry| entry.depth() == 0 || !is_hidden(entry.path());

    let mut found = Vec::new();
    for entry in walk.filter_entry(is_wanted) {
        let error = match entry {
            Ok(entry) => {
                if !entry.file_type().is_dir() {
                    found.extend(test_of(entry.path()));
                }
                continue;
            }
            Err(error) => error,
        };

        let path = error.path().unwrap_or(root);
        if error.depth() > 0 && is_hidden(path) {
            continue;
        }
        match error.io_error() {
            // A dangling link matters only if it is named like a script.
            Some(cause) if cause.kind() == io::ErrorKind::NotFound => found.extend(test_of(path)),
            Some(cause) => {
                found.push(Found::error(path, format!("can't search for tests: {cause}")))
            }
            // A link leads back to a directory that is being searched.
            None => {}
        }
    }
    found
}

/// Returns the test that has `file` as its script or its golden file.
fn test_of(file: &Path) -> Option<Found> {
    let extension = file.extension()?;
    let script = file.with_extension(SCRIPT_EXTENSION);
    if extension == SCRIPT_EXTENSION || (extension == GOLDEN_EXTENSION && script.is_file()) {
        return Some(Found { path: script, error: None });
    }
    if is_script(file) {
        return Some(Found::error(file, "a script's name must end in lowercase .kmu; rename it"));
    }

    match is_golden(file) {
        Ok(true) => Some(Found { path: script, error: None }),
        Ok(false) => None,
        Err(error) => Some(Found::error(file, format!("can't read the file: {error}"))),
    }
}

fn is_hidden(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
}
