//! Chooses the originals to watch.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::path::{Path, PathBuf};

use walkdir::WalkDir;

use super::{printable, tree};
use crate::run::sweep::options::SweepOptions;
use crate::run::sweep::working_directory::interpreted_script;
use crate::shell::warn;
use kmu_cluster_setup::own::directory;

/// Directories that other tools rewrite in the normal course of things.
const UNWATCHED: [&str; 2] = [".git", "__pycache__"];

/// Regular files, by canonical path.
pub type Files = BTreeMap<PathBuf, Metadata>;

pub struct Selection {
    /// The files that every run gets a copy of. They are in neither of the other groups.
    pub copied: Files,
    /// The files most at risk: those beside the program, and the targets of copied links.
    pub nearby: Files,
    /// The files below the current directory and the program's.
    pub others: Files,
}

impl Selection {
    pub fn new(options: &SweepOptions, current: &Path) -> Self {
        let mut copied = Files::new();
        let mut nearby = beside_program(&options.program, current);
        let paths = options.copy.iter().map(PathBuf::as_path);
        for root in paths.chain(interpreted_script(&options.program)) {
            let walk = WalkDir::new(root).into_iter();
            // The setup may yet create a missing path. If it doesn't, copying reports the error.
            for entry in walk.filter_entry(|entry| is_watched(entry.file_name().as_ref())).flatten()
            {
                let stays_a_link = entry.path_is_symlink() && entry.depth() > 0;
                let group = if stays_a_link { &mut nearby } else { &mut copied };
                group.extend(regular_file(entry.path()));
            }
        }

        let mut roots = vec![current.to_owned()];
        if let Some(program) = options.program.first().map(Path::new)
            && program.is_relative()
            && let Ok(root) = directory(program).canonicalize()
        {
            roots.push(root);
        }
        let mut others: Files =
            tree::files(roots).iter().filter_map(|path| regular_file(path)).collect();

        nearby.retain(|path, _| !copied.contains_key(path));
        others.retain(|path, _| !copied.contains_key(path));
        Self { copied, nearby, others }
    }
}

/// The files beside anything below `current` that a run may execute: the program, and any argument
/// that is an absolute path.
pub fn beside_program(program: &[OsString], current: &Path) -> Files {
    let mut executables: Vec<_> = program.iter().map(PathBuf::from).collect();
    if let Some(name) = program.first() {
        if name.as_encoded_bytes().contains(&b'/') {
            executables.push(current.join(name));
        } else if let Some(path) = env::var_os("PATH") {
            executables.extend(env::split_paths(&path).map(|entry| entry.join(name)));
        }
    }
    executables.retain(|file| file.is_absolute() && file.is_file());

    // A script that is started through a link may work beside the link or beside its target.
    let mut directories = BTreeSet::new();
    for file in executables {
        directories.extend(directory(&file).canonicalize());
        directories.extend(file.canonicalize().map(|target| directory(&target).to_owned()));
    }
    directories.retain(|directory| directory.starts_with(current));

    let mut files = Files::new();
    for directory in directories {
        match fs::read_dir(&directory) {
            Ok(entries) => {
                files.extend(entries.flatten().filter_map(|entry| regular_file(&entry.path())))
            }
            Err(error) => {
                warn(&format_args!("can't watch {} for changes: {error}", printable(&directory)))
            }
        }
    }
    files
}

/// Whether a copied file with this relative path is watched.
pub fn is_watched(place: &Path) -> bool {
    !UNWATCHED.iter().any(|directory| place.iter().any(|name| name == *directory))
}

/// The canonical path and metadata of the regular file that `path` leads to, if there is one.
fn regular_file(path: &Path) -> Option<(PathBuf, Metadata)> {
    let target = path.canonicalize().ok()?;
    let metadata = target.metadata().ok()?;
    metadata.is_file().then_some((target, metadata))
}
