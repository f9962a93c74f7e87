//! The options of `kmu sweep`. The doc comments are the text of its help.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use super::trial::Trial;
use crate::run::options::{ClusterOptions, Scenario};
use crate::shell::output::messages::without_passwords;
use crate::shell::quoting::quoted;

const DEFAULT_TIMEOUT: u32 = 60;

#[derive(Clone, Debug, PartialEq, Eq, clap::Args)]
pub struct SweepOptions {
    #[command(flatten)]
    pub cluster: ClusterOptions,

    /// Copy a file or directory into each run's working directory (repeatable)
    #[arg(long, value_name = "PATH")]
    pub(super) copy: Vec<PathBuf>,

    /// Judge a successful run by this shell command instead of comparing it with a normal run
    #[arg(long, value_name = "COMMAND", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(super) check: Option<String>,

    /// How long a run may take before it counts as a hang
    #[arg(long, value_name = "SECONDS", default_value_t = DEFAULT_TIMEOUT, value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) timeout: u32,

    /// Run one trial, such as 'request 4: stop before', and show its output and report
    #[arg(long, value_name = "TRIAL")]
    pub(super) only: Option<Trial>,

    /// How many trials to run at the same time
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..))]
    pub(super) jobs: u16,

    /// Exit with 1 if there is a warning, and with 2 if part of the program can't be tested
    #[arg(long)]
    pub(super) deny_warnings: bool,

    /// The program to run, and its arguments
    #[arg(required = true, trailing_var_arg = true, value_hint = clap::ValueHint::CommandWithArguments)]
    pub(super) program: Vec<OsString>,
}

impl SweepOptions {
    /// The shell command that repeats one trial of this sweep.
    pub(super) fn command_for(&self, trial: Trial, scenario: &Scenario) -> String {
        let (timeout, trial) = (self.timeout.to_string(), trial.to_string());
        let mut options = scenario.options();
        options.extend(self.copy.iter().map(|path| ("--copy", path.as_os_str())));
        options.extend(self.check.iter().map(|check| ("--check", OsStr::new(check))));
        options.extend(
            (self.timeout != DEFAULT_TIMEOUT).then_some(("--timeout", OsStr::new(&timeout))),
        );
        options.push(("--only", OsStr::new(&trial)));

        let mut words = vec![String::from("kmu sweep")];
        words.extend(self.deny_warnings.then(|| String::from("--deny-warnings")));
        for (name, value) in options {
            let value = without_passwords(&value.to_string_lossy());
            let separator = if value.starts_with('-') { '=' } else { ' ' };
            words.push(format!("{name}{separator}{}", quoted(&value)));
        }
        words.push(String::from("--"));
        words.extend(self.program.iter().map(|word| quoted(&word.to_string_lossy())));
        words.join(" ")
    }
}
