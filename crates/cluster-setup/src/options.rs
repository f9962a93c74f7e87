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
        let virtual_clock = match variable(environment::CLOCK) {
            None => None,
            Some(name) if name == "system" || name == "virtual" => Some(name == "virtual"),
            Some(_) => return Err(format!("{}: expected system or virtual", environment::CLOCK)),
        };
        let lock_timeout = match variable(environment::LOCK_TIMEOUT) {
            None => Self::default().lock_timeout,
            Some(text) => {
                // SQLite's busy timeout is a signed 32-bit integer.
                let number = text.to_str().and_then(|text| text.parse::<i32>().ok());
                let number = number.and_then(|number| u64::try_from(number).ok());
                let invalid = || format!("{}: expected milliseconds", environment::LOCK_TIMEOUT);
                Duration::from_millis(number.ok_or_else(invalid)?)
            }
        };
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
        let options = ProfileChoice { profile: self.profile, firmware: self.firmware };
        let program = ProfileChoice { profile: self.program, firmware: None };
        let chosen = [options, file, program];
        let profile = chosen.iter().find_map(|choice| choice.profile).unwrap_or_default();
        let explicit = chosen.iter().find(|choice| **choice != ProfileChoice::default());
        let settings = profile.settings();
        let firmware = explicit.and_then(|choice| choice.firmware).unwrap_or(settings.firmware);
        Settings { firmware, ..settings }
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
        self.run().map(Run::lock).transpose().map_err(|error| error.to_string())?;
        let default = self.default_location()?;
        if !self.is_further {
            return Ok(default);
        }
        let id = self.cluster_id.as_deref();
        default
            .further(id.ok_or("only the first cluster of the configuration can lack a cluster_id")?)
    }

    /// The run that started this process, unless these options select a cluster outside of it.
    #[doc(hidden)]
    #[must_use]
    pub fn run(&self) -> Option<&'static Run> {
        let state = self.state.as_ref().filter(|_| !self.ephemeral)?;
        Run::current().filter(|run| run.cluster() == Path::new(state))
    }

    /// Where the default cluster is stored.
    fn default_location(&self) -> Result<Location, String> {
        match &self.state {
            Some(place) => Location::parse(place).map_err(|reason| {
                let is_variable = variable(environment::STATE).as_ref() == Some(place);
                format!("{}: {reason}", if is_variable { environment::STATE } else { "--state" })
            }),
            None => sudo::state_directory()
                .map(Location::Directory)
                .ok_or_else(|| String::from("there is no home directory: say where with --state")),
        }
    }

    /// Makes the paths of the state directory, the cluster file and the faults file absolute, so
    /// that later changes to the current directory or the environment don't affect them.
    ///
    /// # Errors
    /// If `state` is invalid, if it is unset and the user has no home directory, or if the current
    /// directory no longer exists.
    pub fn lasting(self) -> Result<Self, String> {
        let absolute = |path: PathBuf| {
            std::path::absolute(&path).map_err(|error| format!("{}: {error}", path.display()))
        };
        let location = self.default_location()?;
        let state = match location.directory() {
            Some(directory) => Some(absolute(directory.to_owned())?.into_os_string()),
            None => self.state,
        };
        let cluster_file = self.cluster_file.map(absolute).transpose()?;
        let faults_file = self.faults_file.map(absolute).transpose()?;
        Ok(Self { state, cluster_file, faults_file, ..self })
    }

    /// Returns a simulated or real clock, depending on `virtual_clock` and `seed`.
    #[must_use]
    pub fn clock(&self) -> Clock {
        match self.virtual_clock.unwrap_or(self.seed.is_some()) {
            true => Clock::new_virtual(),
            false => Clock::System,
        }
    }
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
