//! The environment variables that kmu's tools and libraries read.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::sync::OnceLock;

use crate::run_directory::{RunDirectory, Variables};

/// The clock: `system`, or `virtual` for simulated time.
pub const CLOCK: &str = "KMU_CLOCK";
/// The path of the cluster file.
pub const CLUSTER: &str = "KMU_CLUSTER";
/// The output dialect, one of [`DIALECTS`](crate::DIALECTS).
pub const DIALECT: &str = "KMU_DIALECT";
/// The path of a file that lists faults to inject, one per line.
pub const FAULTS: &str = "KMU_FAULTS";
/// The log file path for the Java providers.
pub const JAVA_LOG: &str = "KMU_JAVA_LOG";
/// How long to wait for other processes that use the same cluster, in milliseconds.
pub const LOCK_TIMEOUT: &str = "KMU_LOCK_TIMEOUT";
/// The log file path for the OpenSSL engine and provider.
pub const OPENSSL_LOG: &str = "KMU_OPENSSL_LOG";
/// The password of [`USER`].
pub const PASSWORD: &str = "KMU_PASSWORD";
/// A file whose first line is the password of [`USER`].
pub const PASSWORD_FILE: &str = "KMU_PASSWORD_FILE";
/// The PKCS#11 library to emulate, one of [`LIBRARIES`](crate::LIBRARIES).
pub const PKCS11: &str = "KMU_PKCS11";
/// The log file path for the PKCS#11 library.
pub const PKCS11_LOG: &str = "KMU_PKCS11_LOG";
/// The vendor profile to emulate, one of [`PROFILES`](crate::PROFILES).
pub const PROFILE: &str = "KMU_PROFILE";
/// The directory of the `kmu run` that started this process. Only kmu sets it.
#[doc(hidden)]
pub const RUN: &str = "KMU_RUN";
/// Where the cluster is stored: a directory or a database URL.
pub const STATE: &str = "KMU_STATE";
/// The crypto user that `--login` and `singlecmd` log in as.
pub const USER: &str = "KMU_USER";

/// The variables that users set, used to detect misspellings.
pub(crate) const NAMES: [&str; 14] = [
    CLOCK, CLUSTER, DIALECT, FAULTS, JAVA_LOG, LOCK_TIMEOUT, OPENSSL_LOG, PASSWORD, PASSWORD_FILE,
    PKCS11, PKCS11_LOG, PROFILE, STATE, USER,
];

/// The value of a variable, unless it [counts as unset](counts_as_unset). In a `kmu run`, a variable
/// that was dropped from the environment has the run's value.
#[must_use]
pub fn variable(name: impl AsRef<OsStr>) -> Option<OsString> {
    let name = name.as_ref();
    if let Some(value) = exported(name) {
        return Some(value);
    }
    let dropped = dropped_variables(env::var_os(STATE).as_deref())?;
    dropped.get(name.to_str()?).cloned()
}

/// The variables of the run that started this process, if the process has lost them. Returns `None`
/// if `state` selects a cluster outside the run.
#[doc(hidden)]
#[must_use]
pub fn dropped_variables(state: Option<&OsStr>) -> Option<&'static Variables> {
    static SAVED: OnceLock<Variables> = OnceLock::new();
    let run = run_directory()?;
    let has_run_variables = exported(RUN).is_some() && exported(STATE).is_some();
    let selects_other_cluster = state.is_some_and(|state| Path::new(state) != run.cluster());
    if has_run_variables || selects_other_cluster {
        return None;
    }

    Some(SAVED.get_or_init(|| {
        // If the run has ended, opening its cluster reports that.
        let mut variables = run.saved_variables().unwrap_or_default();
        variables.insert(STATE.to_owned(), run.cluster().into());
        variables
    }))
}

/// The directory of the run that started this process, if any. The result is cached, because some
/// programs clear their environment.
pub(crate) fn run_directory() -> Option<&'static RunDirectory> {
    static FOUND: OnceLock<Option<RunDirectory>> = OnceLock::new();
    FOUND.get_or_init(find_run_directory).as_ref()
}

fn find_run_directory() -> Option<RunDirectory> {
    match exported(RUN) {
        Some(path) => Some(RunDirectory::new(path.into())),
        None => RunDirectory::of_program().or_else(RunDirectory::on_path),
    }
}

fn exported(name: impl AsRef<OsStr>) -> Option<OsString> {
    if counts_as_unset(&name) { None } else { env::var_os(name) }
}

/// Returns true if a variable is set but empty, as is common in CI, and should be treated as unset.
///
/// [`STATE`] is the exception. An empty value is an error there, because ignoring it would silently
/// select the user's default cluster.
#[must_use]
pub fn counts_as_unset(name: impl AsRef<OsStr>) -> bool {
    name.as_ref() != STATE && env::var_os(name).is_some_and(|value| value.is_empty())
}
