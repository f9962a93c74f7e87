//! The options of `kmu sweep`. The doc comments are the text of its help.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use clap::ValueEnum;
use clap::builder::{NonEmptyStringValueParser, PossibleValue};

use super::trial::Trial;
use crate::run::options::{ClusterOptions, Scenario};
use crate::shell::output::messages::without_passwords;
use crate::shell::presentation::Format;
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
    #[arg(long, value_name = "COMMAND", value_parser = NonEmptyStringValueParser::new())]
    pub(super) check: Option<String>,

    /// Don't compare these names, which the program generates: any of labels, ids and files
    #[arg(long, value_name = "NAMES", value_delimiter = ',', hide_possible_values = true)]
    pub(super) varying: Vec<Varying>,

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

/// A kind of name that differs from run to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Varying {
    Labels,
    Ids,
    Files,
}

impl SweepOptions {
    /// The shell command that repeats one trial of this sweep.
    pub(super) fn command_for(&self, trial: Trial, scenario: &Scenario) -> String {
        Self { only: Some(trial), jobs: 1, ..self.clone() }.command(scenario, Format::Text)
    }

    /// The shell command for a sweep with these options.
    pub(super) fn command(&self, scenario: &Scenario, format: Format) -> String {
        let mut words = vec![String::from("kmu sweep")];
        if self.deny_warnings {
            words.push(String::from("--deny-warnings"));
        }
        for (name, value) in scenario.options() {
            words.push(option(name, value));
        }
        for path in &self.copy {
            words.push(option("--copy", path));
        }
        if let Some(check) = &self.check {
            words.push(option("--check", check));
        }
        if !self.varying.is_empty() {
            words.push(option("--varying", comma_separated(&self.varying)));
        }
        if self.timeout != DEFAULT_TIMEOUT {
            words.push(option("--timeout", self.timeout.to_string()));
        }
        if self.jobs > 1 {
            words.push(option("--jobs", self.jobs.to_string()));
        }
        if format == Format::Json {
            words.push(option("--output", "json"));
        }
        if let Some(trial) = self.only {
            words.push(option("--only", trial.to_string()));
        }

        words.push(String::from("--"));
        words.extend(self.program.iter().map(|word| quoted(&word.to_string_lossy())));
        words.join(" ")
    }
}

fn comma_separated(kinds: &[Varying]) -> String {
    let values: Vec<_> = kinds.iter().filter_map(Varying::to_possible_value).collect();
    let names: Vec<_> = values.iter().map(PossibleValue::get_name).collect();
    names.join(",")
}

/// An option and its value, quoted for the shell.
fn option(name: &str, value: impl AsRef<OsStr>) -> String {
    let value = without_passwords(&value.as_ref().to_string_lossy());
    let separator = if value.starts_with('-') { '=' } else { ' ' };
    format!("{name}{separator}{}", quoted(&value))
}
