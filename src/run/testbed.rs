//! Prepares the cluster and the environment that a program runs in.

use std::env;
use std::ffi::OsString;
use std::fs::{self, DirBuilder};
use std::io::{self, PipeReader};
use std::os::unix::fs::{DirBuilderExt, symlink};
use std::path::{self, Path, PathBuf};
use std::process::{Command, Stdio};

use super::calls::Calls;
use super::journal_reader::read_calls;
use super::process::{Signals, Status};
use super::snapshot::{Inspector, Snapshot};
use super::{Error, Scenario, setup, sudo};
use crate::administration;
use crate::files;
use crate::files::private_dir::{PrivateDir, temp_dir};
use crate::installation;
use crate::shell::warn;
use kmu_cluster_setup::environment::{self, variable};
use kmu_cluster_setup::run::{Conditions, Progress, Run};
use kmu_cluster_setup::run_directory::{PREFIX, Variables};
use kmu_cluster_setup::{Options, read_settings};
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;

/// A prepared cluster, from which any number of runs can start.
pub struct Testbed {
    pub scenario: Scenario,
    pub settings: Settings,
    pub inspector: Inspector,
    /// What every run starts with.
    pub before: Snapshot,
    /// The directory that kmu was started in.
    pub working_directory: PathBuf,
    pub signals: Signals,
    pub directory: PrivateDir,
    /// The state directory of the prepared cluster.
    template: PathBuf,
    variables: Variables,
}

/// A copy of the cluster, and the environment that leads a program to it. Dropping it ends the run
/// and deletes its files.
pub struct ClusterCopy {
    pub run: Run,
    /// The program's `PATH`, apart from the run's own entry.
    pub search_path: OsString,
    variables: Variables,
    directory: PrivateDir,
}

impl Testbed {
    /// Checks the scenario, creates its cluster and runs its setup script.
    pub fn prepare(scenario: Scenario) -> Result<Self, Error> {
        installation::check_conflicts(Path::new("/"))?;
        let working_directory = env::current_dir().map_err(Error::in_file(Path::new(".")))?;
        let variables = variables(&scenario)?;
        let settings = read_settings(&scenario.cluster()).map_err(Error::Invalid)?;
        // Reading a pipe can block, so do it while Ctrl-C still ends kmu.
        let script = match &scenario.setup {
            Some(file) => Some(setup::open(file)?),
            None => None,
        };
        let signals = Signals::catch()?;
        let directory = temporary_directory()?;

        let mut staging = ClusterCopy::new(directory.path(), &variables, Conditions::default())
            .map_err(Error::in_file(directory.path()))?;
        let cluster = staging.run.cluster();
        create_cluster(&cluster, &scenario)?;
        if let Some(file) = &scenario.setup
            && let Some(script) = script
        {
            staging.run_setup(file, &script, &signals)?;
        }

        let inspector = Inspector::new(&cluster, &settings, scenario.lock_timeout)?;
        let before = inspector.snapshot(&cluster, None)?;

        // Move the cluster out of the staging directory before that is deleted.
        let template = directory.path().join("template");
        fs::rename(cluster, &template).map_err(Error::in_file(&template))?;
        drop(staging);

        Ok(Self {
            scenario,
            inspector,
            before,
            working_directory,
            signals,
            directory,
            template,
            variables,
            settings,
        })
    }

    pub fn copy_cluster(&self) -> Result<ClusterCopy, Error> {
        let parent = self.directory.path();
        let copy = ClusterCopy::new(parent, &self.variables, self.scenario.conditions())
            .map_err(Error::in_file(parent))?;
        self.copy_template(&copy.run.cluster()).map_err(Error::in_file(parent))?;
        Ok(copy)
    }

    pub fn snapshot(&self, cluster: &ClusterCopy) -> Result<Snapshot, Error> {
        self.inspector.snapshot(&cluster.run.cluster(), Some(&self.before))
    }

    /// No process has the prepared cluster open, so copying its files is safe.
    fn copy_template(&self, cluster: &Path) -> io::Result<()> {
        DirBuilder::new().mode(0o700).create(cluster)?;
        for (from, to) in Store::files(&self.template).into_iter().zip(Store::files(cluster)) {
            if from.exists() {
                fs::copy(from, to)?;
            }
        }
        Ok(())
    }
}

impl ClusterCopy {
    fn new(parent: &Path, variables: &Variables, conditions: Conditions) -> io::Result<Self> {
        let directory = PrivateDir::new(parent, PREFIX, warn)?;
        let run = Run::create(directory.path(), conditions)?;
        run.directory().save_variables(variables)?;

        let bin = run.directory().bin();
        let kmu = files::executable()?;
        fs::create_dir(&bin)?;
        for name in installation::TOOL_NAMES.into_iter().chain([installation::PROGRAM, sudo::NAME])
        {
            symlink(&kmu, bin.join(name))?;
        }

        Ok(Self { run, search_path: search_path(), variables: variables.clone(), directory })
    }

    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// Prepares the cluster for another run of the program.
    pub fn restart(&self, conditions: Conditions) -> Result<(), Error> {
        self.run.restart(conditions).map_err(Error::in_file(self.directory()))
    }

    pub fn progress(&self) -> Result<Progress, Error> {
        self.run.progress().map_err(Error::in_file(self.directory()))
    }

    /// The calls so far of a program that was started in `working_directory`.
    pub fn calls(&self, working_directory: &Path) -> Result<Calls, Error> {
        let events = self.run.events().map_err(Error::in_file(self.directory()))?;
        Ok(read_calls(events, working_directory))
    }

    /// Points a command at this cluster.
    pub fn configure(&self, command: &mut Command) -> io::Result<()> {
        let mut search = self.run.directory().bin().into_os_string();
        search.push(":");
        search.push(&self.search_path);
        command.env("PATH", search).env_remove(environment::FAULTS).envs(&self.variables);
        command.env(environment::RUN, self.directory()).env(environment::STATE, self.run.cluster());
        if let Some(file) = variable(environment::PASSWORD_FILE) {
            command.env(environment::PASSWORD_FILE, path::absolute(file)?);
        }
        Ok(())
    }

    /// Turns off all faults for the programs that start from now on.
    pub fn clear_faults(&mut self) -> Result<(), Error> {
        self.variables.remove(environment::FAULTS);
        let saved = self.run.directory().save_variables(&self.variables);
        saved.and_then(|()| self.run.clear_faults()).map_err(Error::in_file(self.directory()))
    }

    fn run_setup(
        &mut self,
        file: &Path,
        script: &PipeReader,
        signals: &Signals,
    ) -> Result<(), Error> {
        self.clear_faults()?;
        let words = [installation::PROGRAM, "--login", "--strict"].map(OsString::from);
        let (status, received) = signals.run_in_foreground(&words, &|kmu| {
            kmu.stdin(script.try_clone()?).stdout(Stdio::null());
            self.configure(kmu)
        })?;

        if let Some(signal) = received.first() {
            return Err(Error::Interrupted(*signal));
        }
        match status {
            Status::SUCCESS => Ok(()),
            Status::Killed(signal) => Err(Error::Interrupted(signal)),
            _ => Err(Error::Invalid(format!("the setup script {} failed", file.display()))),
        }
    }
}

impl Drop for ClusterCopy {
    fn drop(&mut self) {
        // If this fails, deleting the directory ends the run too.
        let _ = self.run.end();
    }
}

/// The user's `PATH`, or the usual one if it isn't set.
pub fn search_path() -> OsString {
    env::var_os("PATH").unwrap_or_else(|| "/usr/local/bin:/usr/bin:/bin".into())
}

/// Creates a cluster in the directory `state`: a new one, or a copy of `--from`.
fn create_cluster(state: &Path, scenario: &Scenario) -> Result<(), Error> {
    let options = Options { state: Some(state.into()), ..scenario.cluster() };
    match &scenario.from {
        Some(from) => administration::copy(from, state.as_ref(), options.lock_timeout)?,
        None => administration::init(&options, false)?,
    };
    Ok(())
}

fn temporary_directory() -> Result<PrivateDir, Error> {
    let parent = temp_dir();
    let directory = PrivateDir::new(&parent, PREFIX, warn).map_err(|error| {
        Error::Invalid(format!(
            "can't create a directory in {}: {error}; set TMPDIR to a writable directory",
            parent.display()
        ))
    })?;
    match env::join_paths([directory.path()]) {
        Ok(_) => Ok(directory),
        Err(_) => Err(Error::Invalid(String::from("TMPDIR must not contain a colon"))),
    }
}

/// The variables that pass the scenario on to every process. Paths are absolute, because the
/// program may change its directory.
fn variables(scenario: &Scenario) -> Result<Variables, Error> {
    let session = &scenario.session;
    let lock_timeout = scenario.lock_timeout.as_millis().to_string();
    let mut variables = Variables::new();
    variables.insert(environment::LOCK_TIMEOUT.into(), lock_timeout.into());
    if let Some(profile) = session.profile_name() {
        variables.insert(environment::PROFILE.into(), profile.into());
    }
    if let Some(dialect) = session.dialect_name() {
        variables.insert(environment::DIALECT.into(), dialect.into());
    }
    if let Some(library) = variable(environment::PKCS11) {
        variables.insert(environment::PKCS11.into(), library);
    }

    if let Some(file) = &session.cluster {
        variables.insert(environment::CLUSTER.into(), shared_file_path(file)?.into());
    }
    if let Some(file) = &session.faults {
        variables.insert(environment::FAULTS.into(), shared_file_path(file)?.into());
    }
    Ok(variables)
}

/// Checks that `file` can be read more than once, and returns its absolute path.
fn shared_file_path(file: &Path) -> Result<PathBuf, Error> {
    let metadata = file.metadata().map_err(Error::in_file(file))?;
    if !metadata.is_file() {
        return Err(Error::Invalid(format!(
            "{} must be a regular file, because each of the program's processes reads it",
            file.display()
        )));
    }
    path::absolute(file).map_err(Error::in_file(file))
}
