//! Prepares the cluster and the environment that a program runs in.

use std::cell::Cell;
use std::env;
use std::ffi::{OsStr, OsString};
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt, symlink};
use std::path::{self, Path, PathBuf};
use std::process::{Command, Stdio};

use super::process::{Signals, Status};
use super::snapshot::{Inspector, Snapshot};
use super::{Error, Scenario, sudo};
use crate::administration;
use crate::installation;
use crate::replay::cleanup::delete;
use kmu_cluster_setup::environment::{self, variable};
use kmu_cluster_setup::run::{Conditions, Run};
use kmu_cluster_setup::{Options, read_settings};
use kmu_hsm::store::Store;

/// A prepared cluster, from which any number of copies can start.
pub struct Testbed {
    pub scenario: Scenario,
    pub inspector: Inspector,
    /// The keys and users that every copy starts with.
    pub before: Snapshot,
    /// The directory that kmu was started in.
    pub working_directory: PathBuf,
    /// The state directory of the prepared cluster.
    template: PathBuf,
    variables: Vec<(&'static str, OsString)>,
    copies: Cell<usize>,
    directory: PrivateDir,
}

/// One run, on its own copy of the cluster. Dropping it ends the run and deletes its files.
pub struct ClusterCopy {
    pub run: Run,
    variables: Vec<(&'static str, OsString)>,
    _directory: PrivateDir,
}

/// A directory that only the user can enter, and that is deleted when this is dropped.
struct PrivateDir(PathBuf);

impl Testbed {
    /// Checks the scenario, creates its cluster and runs its setup script.
    pub fn prepare(scenario: Scenario, signals: &Signals) -> Result<Self, Error> {
        installation::check_conflicts(Path::new("/"))?;
        let working_directory = env::current_dir().map_err(Error::in_file(Path::new(".")))?;
        let directory = PrivateDir::temporary()?;
        let variables = variables(&scenario, &link_programs(&directory.0)?)?;
        let settings = read_settings(&scenario.cluster()).map_err(Error::Invalid)?;

        let setup = ClusterCopy::new(directory.0.join("setup"), &variables, Conditions::default())?;
        let cluster = setup.run.cluster();
        let options = Options { state: Some(cluster.clone().into()), ..scenario.cluster() };
        match &scenario.from {
            Some(from) => administration::copy(from, cluster.as_ref(), options.lock_timeout)?,
            None => administration::init(&options, false)?,
        };
        if let Some(script) = &scenario.setup {
            run_setup(script, &setup, signals)?;
        }
        let inspector = Inspector::new(&cluster, &settings, scenario.lock_timeout)?;
        let before = inspector.snapshot(&cluster, None)?;
        let template = directory.0.join("template");
        fs::rename(cluster, &template)?;
        drop(setup);
        Ok(Self {
            scenario,
            inspector,
            before,
            working_directory,
            template,
            variables,
            copies: Cell::new(0),
            directory,
        })
    }

    /// Starts a run. `first_fault` takes precedence over the scenario's own `--fault` options.
    pub fn copy_cluster(&self, first_fault: Option<String>) -> Result<ClusterCopy, Error> {
        self.copies.set(self.copies.get() + 1);
        let faults = first_fault.into_iter().chain(self.scenario.session.fault.iter().cloned());
        let conditions = Conditions {
            faults: faults.collect(),
            waits: self.scenario.waits(),
            ..Conditions::default()
        };
        let copy = ClusterCopy::new(
            self.path(self.copies.get().to_string()),
            &self.variables,
            conditions,
        )?;
        let cluster = copy.run.cluster();
        DirBuilder::new().mode(0o700).create(&cluster)?;
        // No process has the prepared cluster open, so copying its files is safe.
        for (from, to) in Store::files(&self.template).into_iter().zip(Store::files(&cluster)) {
            if from.exists() {
                fs::copy(from, to)?;
            }
        }
        Ok(copy)
    }

    /// The number of copies so far.
    pub fn copies(&self) -> usize {
        self.copies.get()
    }

    /// A path in the directory that is deleted with this testbed.
    pub fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.directory.0.join(name)
    }
}

impl ClusterCopy {
    fn new(
        directory: PathBuf,
        variables: &[(&'static str, OsString)],
        conditions: Conditions,
    ) -> io::Result<Self> {
        DirBuilder::new().mode(0o700).create(&directory)?;
        let directory = PrivateDir(directory);
        let run = Run::create(&directory.0, conditions)?;
        Ok(Self { run, variables: variables.to_vec(), _directory: directory })
    }

    /// A command that runs a program and its arguments on this copy's cluster.
    pub fn command(&self, words: &[impl AsRef<OsStr>]) -> Command {
        let mut words = words.iter().map(AsRef::as_ref);
        let mut command = Command::new(words.next().unwrap_or_default());
        command.args(words).envs(self.variables.iter().cloned());
        command.env(environment::RUN, self.run.directory());
        command.env(environment::STATE, self.run.cluster());
        command
    }

    /// Like [`ClusterCopy::command`], but turns off the faults for the rest of the run.
    pub fn command_without_faults(&self, words: &[impl AsRef<OsStr>]) -> io::Result<Command> {
        self.run.clear_faults()?;
        let mut command = self.command(words);
        command.env_remove(environment::FAULTS);
        Ok(command)
    }
}

impl Drop for ClusterCopy {
    fn drop(&mut self) {
        // If this fails, deleting the directory ends the run too.
        let _ = self.run.end();
    }
}

impl PrivateDir {
    fn temporary() -> Result<Self, Error> {
        let parent = env::temp_dir();
        let mut builder = tempfile::Builder::new();
        builder.prefix("kmu-run-").permissions(fs::Permissions::from_mode(0o700));
        match parent.canonicalize().and_then(|parent| builder.tempdir_in(parent)) {
            Ok(directory) => Ok(Self(directory.keep())),
            Err(error) => Err(Error::Invalid(format!(
                "can't create a directory in {}: {error}; set TMPDIR to a writable directory",
                parent.display()
            ))),
        }
    }
}

impl Drop for PrivateDir {
    fn drop(&mut self) {
        delete(&self.0);
    }
}

/// Creates the directory of programs for the run's `PATH`, all of which are links to kmu.
fn link_programs(parent: &Path) -> io::Result<PathBuf> {
    let (bin, kmu) = (parent.join("bin"), env::current_exe()?);
    fs::create_dir(&bin)?;
    for name in installation::TOOL_NAMES.into_iter().chain([installation::PROGRAM, sudo::NAME]) {
        symlink(&kmu, bin.join(name))?;
    }
    Ok(bin)
}

/// The variables that pass the scenario on to every process. Paths are absolute, because the
/// program may change its directory.
fn variables(scenario: &Scenario, bin: &Path) -> Result<Vec<(&'static str, OsString)>, Error> {
    let inherited = env::var_os("PATH").unwrap_or_else(|| "/usr/local/bin:/usr/bin:/bin".into());
    let search = env::join_paths([bin.to_owned()].into_iter().chain(env::split_paths(&inherited)));
    let search = search.map_err(|_| Error::Invalid("TMPDIR must not contain a colon".into()))?;
    let mut variables = vec![
        ("PATH", search),
        (environment::LOCK_TIMEOUT, scenario.lock_timeout.as_millis().to_string().into()),
    ];
    let session = &scenario.session;
    let names = [
        (environment::PROFILE, session.profile_name()),
        (environment::DIALECT, session.dialect_name()),
    ];
    variables.extend(names.into_iter().filter_map(|(name, value)| Some((name, value?.into()))));
    for (name, file) in
        [(environment::CLUSTER, &session.cluster), (environment::FAULTS, &session.faults)]
    {
        let Some(file) = file else { continue };
        if !file.metadata().map_err(Error::in_file(file))?.is_file() {
            return Err(Error::Invalid(format!(
                "{} must be a regular file, because each of the program's processes reads it",
                file.display()
            )));
        }
        variables.push((name, path::absolute(file)?.into()));
    }
    if let Some(file) = variable(environment::PASSWORD_FILE) {
        variables.push((environment::PASSWORD_FILE, path::absolute(file)?.into()));
    }
    Ok(variables)
}

fn run_setup(script: &Path, copy: &ClusterCopy, signals: &Signals) -> Result<(), Error> {
    let input = File::open(script).map_err(Error::in_file(script))?;
    let mut kmu = copy.command_without_faults(&[installation::PROGRAM, "--login", "--strict"])?;
    let status = signals.run_in_foreground(kmu.stdin(input).stdout(Stdio::null()))?;
    match status {
        Status::SUCCESS => Ok(()),
        Status::Killed(signal) => Err(Error::Interrupted(signal)),
        Status::Exited(_) => {
            Err(Error::Invalid(format!("the setup script {} failed", script.display())))
        }
    }
}
