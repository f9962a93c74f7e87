//! The options of `kmu run`, most of which `kmu sweep` shares. The doc comments are their help.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;
use std::time::Duration;

use crate::session_options::{ClockChoice, SessionOptions};
use crate::tools::catalog::find_target;
use kmu_cluster_setup::Options;
use kmu_cluster_setup::run::Conditions;

/// The options that describe the cluster.
#[derive(Clone, Debug, PartialEq, Eq, clap::Args)]
pub struct ClusterOptions {
    /// Run the key_mgmt_util commands in FILE first, as --login --strict would
    #[arg(long, value_name = "FILE")]
    setup: Option<PathBuf>,

    /// Start from a copy of the cluster in this directory or database
    #[arg(long, value_name = "STATE")]
    from: Option<OsString>,

    /// Inject a fault, such as 'request 3: stop before' (repeatable)
    #[arg(long, value_name = "FAULT")]
    fault: Vec<String>,

    /// Inject the faults listed in a file
    #[arg(long, value_name = "FILE")]
    faults: Option<PathBuf>,

    /// Whether to skip waits (virtual, the default) or to wait for real (system)
    #[arg(long, value_name = "CLOCK", hide_possible_values = true)]
    clock: Option<ClockChoice>,
}

#[derive(Clone, Debug, PartialEq, Eq, clap::Args)]
pub struct RunOptions {
    #[command(flatten)]
    pub cluster: ClusterOptions,

    /// Write the report to FILE instead of standard error
    #[arg(long, value_name = "FILE")]
    pub(super) report: Option<PathBuf>,

    /// Compare the report with FILE, and exit with 1 if they differ
    #[arg(long, value_name = "FILE")]
    pub(super) expect: Option<PathBuf>,

    /// Exit with 1 instead of 0 if the report has a warning
    #[arg(long)]
    pub(super) deny_warnings: bool,

    /// The program to run, and its arguments
    #[arg(required = true, trailing_var_arg = true, value_hint = clap::ValueHint::CommandWithArguments)]
    pub(super) program: Vec<OsString>,
}

/// The cluster to run a program on, from the options before and after the subcommand.
pub struct Scenario {
    pub(super) setup: Option<PathBuf>,
    pub(super) from: Option<OsString>,
    pub(super) session: SessionOptions,
    pub(super) lock_timeout: Duration,
}

impl Scenario {
    pub fn new(options: &ClusterOptions, session: &SessionOptions, lock_timeout: Duration) -> Self {
        let ClusterOptions { setup, from, fault, faults, clock } = options.clone();
        let session = SessionOptions {
            fault: [session.fault.clone(), fault].concat(),
            faults: faults.or_else(|| session.faults.clone()),
            clock: clock.or(session.clock),
            ..session.clone()
        };
        Self { setup, from, session, lock_timeout }
    }

    /// The options for reading the settings that the program's processes will use.
    pub(super) fn cluster(&self) -> Options {
        Options {
            find_command: find_target,
            lock_timeout: self.lock_timeout,
            ..self.session.cluster()
        }
    }

    pub(super) fn conditions(&self) -> Conditions {
        Conditions {
            faults: self.session.fault.clone(),
            waits: self.waits(),
            ..Conditions::default()
        }
    }

    fn waits(&self) -> bool {
        self.session.clock == Some(ClockChoice::System)
    }

    /// The options that give this scenario, with their values.
    pub(super) fn options(&self) -> Vec<(&'static str, &OsStr)> {
        let session = &self.session;
        let clock = if self.waits() { Some("system") } else { None };
        let optional = [
            ("--cluster", session.cluster.as_ref().map(OsStr::new)),
            ("--profile", session.profile_name().map(OsStr::new)),
            ("--dialect", session.dialect_name().map(OsStr::new)),
            ("--clock", clock.map(OsStr::new)),
            ("--from", self.from.as_deref()),
            ("--setup", self.setup.as_ref().map(OsStr::new)),
            ("--faults", session.faults.as_ref().map(OsStr::new)),
        ];

        let mut options = Vec::new();
        for (name, value) in optional {
            if let Some(value) = value {
                options.push((name, value));
            }
        }
        for fault in &session.fault {
            options.push(("--fault", OsStr::new(fault)));
        }
        options
    }
}
