//! Startup code for all tools: opens the cluster, prints the banner and starts the recording.

use std::ffi::OsString;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::environment_login::user_name;
use super::greeting::{LoginSyntax, greeting};
use crate::shell::messages::report_error;
use crate::shell::recorder::Header;
use crate::shell::{self, Ended, Shell};
use kmu_cluster_setup::{Error, Opened, Options, fault_words, open};
use kmu_hsm::settings::{Node, Settings};
use kmu_hsm::{Cluster, Session};

pub struct Start {
    pub cluster: Options,
    pub shell: shell::ShellOptions,
    /// Whether `--login` was given.
    pub login: bool,
    /// The recording of the session, if one is wanted.
    pub recording: Option<RecordingTarget>,
}

pub struct RecordingTarget {
    pub file: PathBuf,
    pub force: bool,
    pub header: Header,
}

/// Words of the command line. One of them may be a password, so they are not shown.
#[derive(PartialEq, Eq)]
pub struct RawArguments(pub Vec<OsString>);

impl fmt::Debug for RawArguments {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} words", self.0.len())
    }
}

impl Start {
    /// Opens the cluster, and connects the tool to it. If a prompt follows, `prompt` is the tool's login
    /// command, for the greeting.
    pub fn open<T>(
        &self,
        prompt: Option<&LoginSyntax>,
        connect: impl FnOnce(&Opened) -> Result<T, Error>,
    ) -> Result<(T, Opened), Error> {
        let mut opened = open(self.cluster.clone())?;
        let connected = connect(&opened)?;
        if let Some(login) = prompt.filter(|_| self.shell.presentation.is_own_prompt()) {
            let first_line = match self.login {
                true => format!("logged in as {}", *user_name().map_err(Error::Invalid)?).into(),
                false => login.first_step(&opened)?,
            };
            self.shell.presentation.warn(&greeting(&opened, &first_line));
        }
        // The users' passwords are not needed any more.
        opened.settings.users.clear();
        Ok((connected, opened))
    }

    /// Warns of faults on the command line that no request has met: they may name the wrong
    /// command. Files of faults may serve many runs, so their unused faults are not reported.
    /// Returns how the run ends: in strict mode, an unused fault is a failure.
    pub fn end(&self, ended: Ended, cluster: &Cluster) -> Ended {
        let unused = unused_faults(&self.cluster.faults, cluster);
        for index in &unused {
            self.shell.presentation.warn(&unused_fault_warning(&self.cluster.faults[*index]));
        }
        match ended {
            Ended::Normally if !unused.is_empty() && self.shell.strict => Ended::CommandFailed,
            ended => ended,
        }
    }

    /// Runs lines from a terminal or a pipe, and records them if a recording is wanted.
    pub fn run_lines(&self, mut shell: Shell) -> io::Result<Ended> {
        if let Some(RecordingTarget { file, force, header }) = &self.recording
            && let Err(error) = shell.record(file, *force, header)
        {
            report_error(&format_args!("{}: {error}", file.display()));
            return Ok(Ended::NotStarted);
        }
        shell.run_lines()
    }
}

/// The indexes of the fault lines that no request has triggered, in ascending order.
pub fn unused_faults(lines: &[String], cluster: &Cluster) -> Vec<usize> {
    let mut unused = cluster.unused_faults();
    let is_unused = |index: &usize| {
        let nodes = cluster.nodes().into_iter().map(Node::new).collect();
        let mut described = Settings { nodes, ..Settings::default() };
        // Lines about nodes add no faults of requests, so their errors don't matter here.
        let _ = fault_words::apply(&lines[*index], &mut described, super::find_command);
        let position = unused.iter().position(|fault| described.faults.contains(fault));
        position.map(|position| unused.remove(position)).is_some()
    };
    // Of two identical faults, the first one triggers first.
    let mut indexes: Vec<_> = (0..lines.len()).rev().filter(is_unused).collect();
    indexes.reverse();
    indexes
}

/// The warning about a `--fault` that no request has triggered.
pub fn unused_fault_warning(line: &str) -> String {
    format!("--fault {line:?} was never triggered")
}

/// Begins a session for a tool of client 3, which knows no mutual TLS.
///
/// # Errors
/// If the HSMs demand mutual TLS, and those of [`Cluster::session`].
pub fn sdk3_session(cluster: &Arc<Cluster>) -> Result<Session, Error> {
    let session = cluster.session()?;
    let is_admitted = session.admits(None).into_result();
    if is_admitted.map_err(|status| Error::Invalid(status.to_string()))? {
        return Ok(session);
    }
    Err(Error::Invalid(String::from(
        "the HSMs require mutual TLS, which this tool doesn't support; use cloudhsm-cli, or turn it off \
         with cloudhsm-cli cluster mtls set-enforcement --level none",
    )))
}

/// The directory of the configuration files. As in the vendors' packages, it is beside the
/// directory of the program.
pub fn configuration_directory() -> Option<PathBuf> {
    let program = std::env::current_exe().ok()?;
    Some(program.parent().and_then(Path::parent)?.join("etc"))
}
