//! The `sudo` on a run's `PATH`. The real one would drop the variables that select the run's
//! cluster, so this one runs its command as the current user.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitCode};

use clap::Parser;
use clap::error::ContextKind;
use nix::unistd::{User, geteuid};

use crate::shell::output::messages::report_error;
use kmu_cluster_setup::run::Run;

pub(super) const NAME: &str = "sudo";

/// The options that make no difference without a change of user.
#[derive(Parser)]
#[command(disable_help_flag = true, args_override_self = true)]
struct Sudo {
    #[arg(short = 'E', short_aliases = ['H', 'n', 'S'])]
    _ignored: bool,
    #[arg(short = 'p')]
    _prompt: Option<OsString>,
    #[arg(long = "preserve-env", num_args = 0..=1, require_equals = true)]
    _preserved: Vec<OsString>,
    /// `-v` and `-k` manage cached credentials, and need no command.
    #[arg(short = 'v', short_alias = 'k')]
    manages_credentials: bool,
    #[arg(short, long)]
    user: Option<String>,
    #[arg(trailing_var_arg = true)]
    command: Vec<OsString>,
}

/// Acts as `sudo` if kmu was invoked under that name in a run. Otherwise, returns `None`.
pub fn run_as_named(arguments: &[OsString]) -> Option<ExitCode> {
    if Path::new(arguments.first()?).file_name()? != NAME || Run::current().is_none() {
        return None;
    }
    match sudo(arguments) {
        Ok(()) => Some(ExitCode::SUCCESS),
        Err(reason) => {
            report_error(&format_args!("sudo in kmu run: {reason}"));
            Some(ExitCode::FAILURE)
        }
    }
}

fn sudo(arguments: &[OsString]) -> Result<(), String> {
    let Sudo { manages_credentials, user, command, .. } = parse(arguments)?;
    if let Some(user) = user
        && !is_root_or_current(&user)
    {
        return Err(unsupported(&format!("-u {user}")));
    }
    if command.is_empty() && !manages_credentials {
        return Err(String::from("expected a command"));
    }
    if command.is_empty() || controls_daemon(&command) {
        return Ok(());
    }

    // Like sudo, env accepts NAME=VALUE words before the command.
    let error = Command::new("/usr/bin/env").arg("--").args(command).exec();
    Err(format!("can't run /usr/bin/env: {error}"))
}

fn parse(arguments: &[OsString]) -> Result<Sudo, String> {
    Sudo::try_parse_from(arguments).map_err(|error| match error.get(ContextKind::InvalidArg) {
        Some(option) => unsupported(&option.to_string()),
        None => unsupported("an argument"),
    })
}

fn unsupported(option: &str) -> String {
    format!(
        "{option} isn't supported; commands run as the current user, and the only options are \
         -E, -H, -k, -n, -p, -S, -v, --preserve-env, and -u with root or that user"
    )
}

fn is_root_or_current(user: &str) -> bool {
    let id = geteuid();
    ["root", "#0", &format!("#{id}")].contains(&user)
        || User::from_uid(id).ok().flatten().is_some_and(|current| current.name == user)
}

/// Whether a command manages the client daemon of Client SDK 3, which kmu doesn't need.
fn controls_daemon(command: &[OsString]) -> bool {
    let names = command.iter().filter_map(|word| Path::new(word).file_name()?.to_str());
    matches!(
        names.filter(|word| !word.starts_with('-')).collect::<Vec<_>>()[..],
        ["service", "cloudhsm-client", _]
            | ["start" | "stop" | "restart", "cloudhsm-client"]
            | ["systemctl", _, "cloudhsm-client" | "cloudhsm-client.service"]
    )
}
