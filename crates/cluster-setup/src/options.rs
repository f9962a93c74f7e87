//! The options for opening a cluster, and the environment variables that set them.

use std::ffi::OsString;
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::time::Duration;

use kmu_hsm::clock::Clock;
use kmu_hsm::settings::{Firmware, Settings};
use kmu_hsm::store::Location;

use crate::client_certificate::CertificateFiles;
use crate::clients::Clients;
use crate::environment::{self, variable};
use crate::profile::{DIALECTS, LIBRARIES, Library, PROFILES, Profile, ProfileChoice, Word};
use crate::run::Run;
use crate::sudo;

/// Looks up the command that an injected fault targets, such as `sign` in `sign: down`. Returns the
/// canonical name for a command name or alias, or `None` if it is unknown.
pub type FindCommand = fn(&str) -> Option<&'static str>;

/// Where a cluster is stored, how it is configured and which faults to inject.
#[derive(Clone)]
pub struct Options {
    /// The cluster's directory or database URL. Defaults to `kmu` in the user's data directory.
    pub state: Option<OsString>,
    /// The cluster ID from the client configuration, if any.
    pub cluster_id: Option<String>,
    /// Whether this is an additional cluster, stored under its ID, rather than the default one.
    pub is_further: bool,
    /// Whether the cluster is in memory and is lost when the process exits.
    pub ephemeral: bool,
    /// How long to wait for other processes that use the same cluster.
    pub lock_timeout: Duration,
    /// The path of the cluster file.
    pub cluster_file: Option<PathBuf>,
    /// The vendor profile to emulate. Overrides the cluster file.
    pub profile: Option<Profile>,
    /// The firmware generation to emulate, which determines the output format. Overrides the
    /// default of the vendor profile.
    pub firmware: Option<Firmware>,
    /// The vendor profile (which vendor's cluster and client to emulate) that the program's name
    /// implies. A profile in the cluster file overrides it.
    pub program: Option<Profile>,
    /// The PKCS#11 library to emulate. It overrides the cluster file.
    pub library: Option<Library>,
    /// The options for the emulated client libraries. The cluster file overrides them.
    pub clients: Clients,
    /// The TLS certificate that the client presents to the HSMs.
    pub certificate: CertificateFiles,
    /// Seeds the random number generator. This makes every key predictable.
    pub seed: Option<u64>,
    /// Whether to simulate time, so that waits return immediately. Defaults to true only with a
    /// seed.
    pub virtual_clock: Option<bool>,
    /// Fault lines from `--fault`, applied after those in the cluster file.
    pub faults: Vec<String>,
    /// The path of the faults file, which lists one fault per line and is reloaded when it changes.
    pub faults_file: Option<PathBuf>,
    /// Looks up the command that an injected fault targets, such as `sign` in `sign: down`.
    pub find_command: FindCommand,
    /// Receives warnings for the user, such as errors in a reloaded file.
    pub warn: fn(&dyn Display),
}

impl Default for Options {
    /// Returns options that select the user's default cluster and discard warnings. To accept
    /// faults that target a command, such as `sign: down`, the caller must also set `find_command`.
    fn default() -> Self {
        Self {
            state: None,
            cluster_id: None,
            is_further: false,
            ephemeral: false,
            lock_timeout: Duration::from_secs(10),
            cluster_file: None,
            profile: None,
            firmware: None,
            program: None,
            library: None,
            clients: Clients::default(),
            certificate: CertificateFiles::default(),
            seed: None,
            virtual_clock: None,
            faults: Vec::new(),
            faults_file: None,
            find_command: |_| None,
            warn: |_| {},
        }
    }
}

impl Options {
    /// Reads the options from [environment variables](environment).
    ///
    /// # Errors
    /// If a variable has an invalid value. The message says which one.
    pub fn from_environment() -> Result<Self, String> {
        // Look up the run now, in case the program later clears its environment.
        let _ = Run::current();

        let virtual_clock = virtual_clock_variable()?;
        let lock_timeout = lock_timeout_variable()?.unwrap_or(Self::default().lock_timeout);
        Ok(Self {
            state: variable(environment::STATE),
            lock_timeout,
            cluster_file: variable(environment::CLUSTER).map(PathBuf::from),
            profile: one_of(environment::PROFILE, &PROFILES)?,
            firmware: one_of(environment::DIALECT, &DIALECTS)?,
            library: one_of(environment::PKCS11, &LIBRARIES)?,
            virtual_clock,
            faults_file: variable(environment::FAULTS).map(PathBuf::from),
            ..Self::default()
        })
    }

    /// Chooses which vendor profile to emulate, and returns its settings. Explicit options take
    /// precedence over the cluster file, which takes precedence over the program name.
    ///
    /// Each profile has a default firmware generation. A `dialect` setting overrides it, unless the
    /// profile comes from a source of higher precedence.
    pub(crate) fn resolve(&self, file: ProfileChoice) -> Settings {
        let profile = self.profile.or(file.profile).or(self.program).unwrap_or_default();
        let mut settings = profile.settings();

        // An explicit profile overrides the file's firmware as well as its profile.
        let file_firmware = if self.profile.is_some() { None } else { file.firmware };
        if let Some(firmware) = self.firmware.or(file_firmware) {
            settings.firmware = firmware;
        }
        settings
    }

    /// Returns where the cluster is stored, assuming that it isn't in memory.
    ///
    /// If `is_further` is set, this is the subdirectory `clusters/ID` of the default cluster's
    /// directory. With PostgreSQL, it is the cluster named `ID` in the same database.
    ///
    /// # Errors
    /// If `state` is invalid, if it is unset and the user has no home directory, or if `is_further`
    /// is set without a valid `cluster_id`. Also if the cluster belonged to a `kmu run` that has
    /// ended.
    pub fn location(&self) -> Result<Location, String> {
        if let Some(run) = self.run() {
            // Locking fails if the run has ended.
            run.lock().map_err(|error| error.to_string())?;
        }

        let default = self.default_location()?;
        if !self.is_further {
            return Ok(default);
        }
        match &self.cluster_id {
            Some(id) => default.further(id),
            None => Err("only the first cluster of the configuration can lack a cluster_id".into()),
        }
    }

    /// The run that started this process, unless these options select a cluster outside of it.
    #[doc(hidden)]
    #[must_use]
    pub fn run(&self) -> Option<&'static Run> {
        if self.ephemeral {
            return None;
        }
        let state = self.state.as_ref()?;
        Run::current().filter(|run| run.cluster() == Path::new(state))
    }

    /// Where the default cluster is stored.
    fn default_location(&self) -> Result<Location, String> {
        let Some(state) = &self.state else {
            let directory = sudo::state_directory()
                .ok_or("there is no home directory: say where with --state")?;
            return Ok(Location::Directory(directory));
        };

        Location::parse(state).map_err(|reason| {
            let is_variable = variable(environment::STATE).as_ref() == Some(state);
            let source = if is_variable { environment::STATE } else { "--state" };
            format!("{source}: {reason}")
        })
    }

    /// Makes the paths of the state directory, the cluster file and the faults file absolute, so
    /// that later changes to the current directory or the environment don't affect them.
    ///
    /// # Errors
    /// If `state` is invalid, if it is unset and the user has no home directory, or if the current
    /// directory no longer exists.
    pub fn lasting(mut self) -> Result<Self, String> {
        if let Some(directory) = self.default_location()?.directory() {
            self.state = Some(absolute(directory)?.into_os_string());
        }
        if let Some(file) = &mut self.cluster_file {
            *file = absolute(file)?;
        }
        if let Some(file) = &mut self.faults_file {
            *file = absolute(file)?;
        }
        Ok(self)
    }

    /// Returns a simulated or real clock, depending on `virtual_clock` and `seed`.
    #[must_use]
    pub fn clock(&self) -> Clock {
        let is_virtual = self.virtual_clock.unwrap_or(self.seed.is_some());
        if is_virtual { Clock::new_virtual() } else { Clock::System }
    }
}

/// Whether `KMU_CLOCK` selects the virtual clock, if it is set.
fn virtual_clock_variable() -> Result<Option<bool>, String> {
    let Some(name) = variable(environment::CLOCK) else { return Ok(None) };
    match name.to_str() {
        Some("virtual") => Ok(Some(true)),
        Some("system") => Ok(Some(false)),
        _ => Err(format!("{}: expected system or virtual", environment::CLOCK)),
    }
}

fn lock_timeout_variable() -> Result<Option<Duration>, String> {
    let Some(text) = variable(environment::LOCK_TIMEOUT) else { return Ok(None) };

    // The number must fit SQLite's signed 32-bit busy timeout, and must not be negative.
    if let Ok(number) = text.to_string_lossy().parse::<i32>()
        && let Ok(milliseconds) = u64::try_from(number)
    {
        return Ok(Some(Duration::from_millis(milliseconds)));
    }
    Err(format!("{}: expected milliseconds", environment::LOCK_TIMEOUT))
}

fn absolute(path: &Path) -> Result<PathBuf, String> {
    std::path::absolute(path).map_err(|error| format!("{}: {error}", path.display()))
}

/// Parses the environment variable `name` as one of `words`.
fn one_of<T: Copy>(name: &str, words: &[Word<T>]) -> Result<Option<T>, String> {
    let Some(text) = variable(name) else { return Ok(None) };
    Word::find(words, &text.to_string_lossy())
        .map(Some)
        .map_err(|reason| format!("{name}: {reason}"))
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;

    use super::*;

    fn settled(options: ProfileChoice, file: ProfileChoice, name: &str) -> (Firmware, u8, bool) {
        let ProfileChoice { profile, firmware } = options;
        let program = Profile::of_program(OsStr::new(name));
        let options = Options { profile, firmware, program, ..Options::default() };
        let settings = options.resolve(file);
        (settings.firmware, settings.nodes[0].id, settings.fips_mode)
    }

    const NOTHING: ProfileChoice = ProfileChoice { profile: None, firmware: None };
    const AZURE: ProfileChoice = ProfileChoice { profile: Some(Profile::Azure), firmware: None };
    const CLASSIC: ProfileChoice = ProfileChoice { profile: None, firmware: Some(Firmware::First) };
    const V3: ProfileChoice = ProfileChoice { profile: None, firmware: Some(Firmware::Later) };

    /// Both take precedence over the defaults implied by the name that the program was run under.
    #[test]
    fn options_take_precedence_over_the_cluster_file() {
        assert_eq!(settled(NOTHING, NOTHING, "kmu"), (Firmware::First, 0, true));
        assert_eq!(settled(V3, NOTHING, "kmu"), (Firmware::Later, 0, true));
        assert_eq!(settled(NOTHING, V3, "kmu"), (Firmware::Later, 0, true));
        assert_eq!(settled(NOTHING, NOTHING, "/opt/x/key_mgmt_util"), (Firmware::Later, 0, true));
        assert_eq!(settled(NOTHING, NOTHING, "Cfm3Util"), (Firmware::Later, 0, true));
        assert_eq!(settled(NOTHING, NOTHING, "azcloudhsm_util.exe"), (Firmware::Later, 1, false));
        assert_eq!(settled(NOTHING, CLASSIC, "key_mgmt_util"), (Firmware::First, 0, true));
        assert_eq!(settled(AZURE, CLASSIC, "kmu"), (Firmware::Later, 1, false));
        assert_eq!(settled(CLASSIC, AZURE, "kmu"), (Firmware::First, 1, false));
        assert_eq!(settled(CLASSIC, NOTHING, "azcloudhsm_util"), (Firmware::First, 1, false));
    }
}
