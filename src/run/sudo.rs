//! The `sudo` on a run's `PATH`. The real one would drop the variables that select the run's
//! cluster, so this one runs its command as the current user.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitCode};

use crate::shell::output::messages::report_error;
use kmu_cluster_setup::run::Run;

pub(super) const NAME: &str = "sudo";

/// The short options that make no difference without a change of user.
const IGNORED: &str = "EHn";

/// Acts as `sudo` if kmu was invoked under that name in a run. Otherwise, returns `None`.
pub fn run_as_named(arguments: &[OsString]) -> Option<ExitCode> {
    let (name, mut words) = arguments.split_first()?;
    if Path::new(name).file_name()? != NAME || Run::current().is_none() {
        return None;
    }
    let fail = |reason: String| {
        report_error(&format_args!("sudo in kmu run: {reason}"));
        Some(ExitCode::FAILURE)
    };
    while let Some((word, rest)) = words.split_first() {
        let word = word.to_string_lossy();
        let Some(letters) = word.strip_prefix('-') else { break };
        words = rest;
        if letters == "-" {
            break;
        } else if letters.is_empty() || !letters.chars().all(|letter| IGNORED.contains(letter)) {
            return fail(format!(
                "{word} isn't supported; commands run as the current user, and the only options \
                 are -E, -H and -n"
            ));
        }
    }
    if words.is_empty() {
        return fail(String::from("expected a command"));
    }
    // Like sudo, env accepts NAME=VALUE words before the command.
    let error = Command::new("/usr/bin/env").arg("--").args(words).exec();
    fail(format!("can't run /usr/bin/env: {error}"))
}
