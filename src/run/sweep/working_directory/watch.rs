//! Chooses the originals to watch.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::{env, io};

use super::Template;
use super::paths::resolve_directories;
use crate::run::sweep::originals::{self, Originals};

impl Template<'_> {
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
}
