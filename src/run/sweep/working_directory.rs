//! The working directory of a sweep's runs, which starts out with the files of `--copy`.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Component, Path, PathBuf};

use crate::run::testbed::Testbed;
use crate::run::{Error, SweepOptions};

/// The name of the testbed's directory that each working directory is a copy of.
const TEMPLATE: &str = "files";

/// Copies `paths` once, so that every run starts with the same files. A path within the current
/// directory keeps its place, and any other is copied under its last component.
pub fn prepare(paths: &[PathBuf], testbed: &Testbed) -> Result<(), Error> {
    let template = testbed.path(TEMPLATE);
    fs::create_dir(&template)?;
    for path in paths {
        let source = path.canonicalize().map_err(Error::in_file(path))?;
        let is_within =
            path.components().all(|it| matches!(it, Component::Normal(_) | Component::CurDir));
        let name = path.file_name().or(source.file_name()).map(Path::new);
        let place: PathBuf = name.filter(|_| !is_within).unwrap_or(path).components().collect();
        let destination = template.join(place);
        fs::create_dir_all(destination.parent().unwrap_or(&template))?;
        copy(&source, &destination, testbed)?;
    }
    Ok(())
}

pub fn create(directory: &Path, testbed: &Testbed) -> Result<(), Error> {
    copy(&testbed.path(TEMPLATE), directory, testbed)
}

/// The relative paths of the files in `directory` and below it that aren't empty.
pub fn nonempty_files(directory: &Path) -> Result<BTreeSet<PathBuf>, Error> {
    let (mut files, mut pending) = (BTreeSet::new(), vec![PathBuf::new()]);
    while let Some(relative) = pending.pop() {
        let path = directory.join(&relative);
        let entries = match fs::read_dir(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            entries => entries.map_err(Error::in_file(&path))?,
        };
        for entry in entries {
            let entry = entry?;
            // A background process may have deleted the file meanwhile.
            let Ok(metadata) = entry.metadata() else { continue };
            if metadata.is_dir() {
                pending.push(relative.join(entry.file_name()));
            } else if metadata.len() > 0 {
                files.insert(relative.join(entry.file_name()));
            }
        }
    }
    Ok(files)
}

/// Advice to append to the error for a program that fails without a fault.
pub fn advice(options: &SweepOptions) -> &'static str {
    match options.copy.is_empty() {
        true => "; it runs in an empty directory, so add the files that it needs with --copy PATH",
        false => "",
    }
}

/// Copies a file or a directory. Links within a directory stay links.
fn copy(source: &Path, destination: &Path, testbed: &Testbed) -> Result<(), Error> {
    let failed = || Error::in_file(source);
    let kind = source.symlink_metadata().map_err(failed())?.file_type();
    if kind.is_dir() {
        fs::create_dir_all(destination)?;
        for entry in fs::read_dir(source).map_err(failed())? {
            let entry = entry?;
            // The directory may contain the sweep's own temporary files.
            if entry.path() != testbed.path("") {
                copy(&entry.path(), &destination.join(entry.file_name()), testbed)?;
            }
        }
        return Ok(());
    }
    // If several `--copy` paths have the same place, the last one wins. Never write through a link.
    let _ = fs::remove_file(destination);
    let copied = if kind.is_symlink() {
        fs::read_link(source).and_then(|target| symlink(target, destination))
    } else if kind.is_file() {
        fs::copy(source, destination).map(drop)
    } else {
        Err(io::Error::other("--copy takes only files, directories and links"))
    };
    copied.map_err(failed())
}
