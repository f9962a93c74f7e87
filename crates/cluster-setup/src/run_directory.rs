//! The layout of a run's directory, and how a process finds it on its `PATH`. Test runners such as
//! tox keep that variable but drop kmu's own. This module isn't part of the stable interface.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// How the names of a run's directory and of its parent start.
pub const PREFIX: &str = "kmu-run-";

const BIN: &str = "bin";

/// Environment variables by name.
pub type Variables = BTreeMap<String, OsString>;

/// The directory that holds a run's cluster, programs and settings.
#[derive(Clone)]
pub struct RunDirectory {
    path: PathBuf,
    /// Whether the directory was found through its `bin`, rather than named by a variable.
    is_inferred: bool,
}

impl RunDirectory {
    pub(crate) fn new(path: PathBuf) -> Self {
        Self { path, is_inferred: false }
    }

    /// Finds the user's first run on the `PATH`. A run that has ended counts too, so that its
    /// processes fail instead of using the default cluster.
    pub(crate) fn on_path() -> Option<Self> {
        let bin = env::split_paths(&env::var_os("PATH")?).find(|entry| is_own_run_bin(entry))?;
        Some(Self { path: bin.parent()?.to_owned(), is_inferred: true })
    }

    /// Finds the run through whose `bin` directory this process was started.
    pub(crate) fn of_program() -> Option<Self> {
        let program = std::path::absolute(env::args_os().next()?).ok()?;
        let bin = program.parent().filter(|directory| is_own_run_bin(directory))?;
        Some(Self { path: bin.parent()?.to_owned(), is_inferred: true })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The run's entry in `PATH`.
    #[must_use]
    pub fn bin(&self) -> PathBuf {
        self.path.join(BIN)
    }

    pub(crate) fn cluster(&self) -> PathBuf {
        self.path.join("cluster")
    }

    /// Saves `variables` for the processes that lose them. They must not include a password.
    ///
    /// # Errors
    /// If the file can't be written.
    pub fn save_variables(&self, variables: &Variables) -> io::Result<()> {
        fs::write(self.variables_file(), serde_json::to_vec(variables)?)
    }

    pub(crate) fn saved_variables(&self) -> io::Result<Variables> {
        Ok(serde_json::from_reader(io::BufReader::new(self.open(&self.variables_file())?))?)
    }

    /// Opens one of the run's files for reading and writing. If it is gone, the run has ended.
    pub(crate) fn open(&self, file: &Path) -> io::Result<fs::File> {
        match fs::File::options().read(true).write(true).open(file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(self.ended()),
            // Once a run has ended, another user can create a directory with its name.
            Ok(file) if self.is_inferred && !is_owned(&file.metadata()?) => Err(self.ended()),
            file => file,
        }
    }

    /// The error for a process that has outlived its run.
    pub(crate) fn ended(&self) -> io::Error {
        let mut message = String::from("the kmu run that started this process has ended");
        if self.is_inferred {
            message +=
                &format!("; to use your own cluster, remove {} from PATH", self.bin().display());
        }
        io::Error::other(message)
    }

    fn variables_file(&self) -> PathBuf {
        self.path.join("variables.json")
    }
}

/// Whether `bin` is the `bin` directory of one of the user's runs. It need not exist anymore.
fn is_own_run_bin(bin: &Path) -> bool {
    let Some(run) = bin.parent() else { return false };
    let Some(parent) = run.parent() else { return false };

    let has_run_layout =
        bin.is_absolute() && bin.ends_with(BIN) && has_prefix(run) && has_prefix(parent);
    has_run_layout && ![bin, run, parent].into_iter().any(is_foreign)
}

fn has_prefix(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(PREFIX.as_bytes()))
}

fn is_foreign(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|metadata| !is_owned(&metadata))
}

fn is_owned(file: &fs::Metadata) -> bool {
    file.uid() == rustix::process::geteuid().as_raw()
}
