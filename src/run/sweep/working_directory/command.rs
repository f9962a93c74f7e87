//! Adapts the program's command line and `PATH` to a run's copy of the files.

use std::ffi::{OsStr, OsString};
use std::path::{self, Path, PathBuf};
use std::{env, io};

use super::Template;
use super::paths::{place_within, resolve_directories};

impl Template<'_> {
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

    /// The place of the file with this absolute path, if its whole directory is copied.
    fn place_in_copied_directory(&self, path: &Path) -> Option<PathBuf> {
        if !path.is_absolute() || !path.is_file() {
            return None;
        }
        let file = resolve_directories(path);
        Some(self.places.get(file.parent()?)?.join(file.file_name()?))
    }
}

/// The script in a command line such as `python3 tools/job.py`.
pub fn interpreted_script(program: &[OsString]) -> Option<&Path> {
    let interpreter = Path::new(program.first()?);
    let script = Path::new(program.get(1)?);
    let is_installed = interpreter.is_absolute() || interpreter.components().count() == 1;
    let is_local = place_within(script).is_some() && script.is_file();
    if is_installed && is_local { Some(script) } else { None }
}
