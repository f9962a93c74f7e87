//! Startup code for all tools: opens the cluster, prints the banner and starts the recording.

use std::ffi::OsString;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::environment_login::user_name;
use super::greeting::{LoginSyntax, greeting};
use super::untriggered::{Stage, untriggered};
use crate::files;
use crate::shell::output::messages::report_error;
use crate::shell::recorder::Header;
use crate::shell::{self, Ended, Shell, SilentCommand};
use kmu_cluster_setup::{Error, Opened, Options, open};
use kmu_hsm::settings::Node;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Cluster, Session};

pub struct Start {
    pub cluster: Options,
    pub shell: shell::ShellOptions,
    /// Whether `--login` was given.
    pub login: bool,
    /// Where to record the session, if requested.
    pub recording: Option<RecordingTarget>,
}

pub struct RecordingTarget {
    pub file: PathBuf,
    pub force: bool,
    pub header: Header,
}

/// A tool that is connected to its cluster, and ready for the first command.
pub struct OpenTool<T> {
    pub tool: T,
    pub opened: Opened,
    /// The command that stands for `--login`. It holds the password, so it is kept only if the
    /// session is being recorded.
    pub login: Option<SilentCommand>,
}

/// Command-line arguments. `Debug` prints only their count, because one may be a password.
#[derive(PartialEq, Eq)]
pub struct RawArguments(pub Vec<OsString>);

impl fmt::Debug for RawArguments {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} words", self.0.len())
    }
}

impl Start {
    /// Opens the cluster and calls `connect`. An interactive tool passes its login syntax as
    /// `prompt`, so that the welcome banner can show how to log in.
    pub fn open<T>(
        &self,
        prompt: Option<&LoginSyntax>,
        connect: impl FnOnce(&Opened) -> Result<T, Error>,
    ) -> Result<(T, Opened), Error> {
        let mut opened = open(self.cluster.clone())?;
        let connected = connect(&opened)?;

        let presentation = self.shell.presentation;
        if let Some(syntax) = prompt
            && presentation.is_interactive_kmu()
        {
            let first_line = if self.login {
                format!("logged in as {}", *user_name().map_err(Error::Invalid)?).into()
            } else {
                syntax.first_step(&opened)?
            };
            let login_type = if self.login { LoginType::CryptoUser } else { syntax.login_type };
            presentation.warn(&greeting(&opened, &first_line, login_type, presentation));
        }

        // The users' passwords are not needed any more.
        opened.settings.users.clear();
        Ok((connected, opened))
    }

    /// Warns about each `--fault` that was never triggered, since it may name the wrong command.
    /// Unused faults in files aren't reported, because many runs can share a file. Returns the
    /// final outcome: with `--strict`, an unused fault is a failure.
    pub fn end(&self, ended: Ended, cluster: &Cluster) -> Ended {
        // These nodes have no timers, so only request faults are reported, and time is irrelevant.
        let nodes: Vec<_> = cluster.nodes().into_iter().map(Node::new).collect();
        let elapsed = 0;
        let Options { faults, find_command, .. } = &self.cluster;
        let (unused_indexes, _from_files) =
            untriggered(faults, cluster.unused_faults(), &nodes, elapsed, *find_command);
        for (index, stage) in &unused_indexes {
            self.shell.presentation.warn(&unused_fault_warning(&faults[*index], *stage));
        }

        match ended {
            Ended::Normally if !unused_indexes.is_empty() && self.shell.strict => {
                Ended::CommandFailed
            }
            ended => ended,
        }
    }

    /// Runs commands from a terminal or a pipe, recording them if requested.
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

/// The warning about a `--fault` that hasn't had its full effect.
pub fn unused_fault_warning(line: &str, stage: Stage) -> String {
    format!("--fault {line:?} {}", stage.text())
}

/// Opens a session for a Client SDK 3 tool. These tools don't support mutual TLS.
///
/// # Errors
/// Fails if the HSMs require mutual TLS, if that can't be checked, or if [`Cluster::session`]
/// fails.
pub fn sdk3_session(cluster: &Arc<Cluster>) -> Result<Session, Error> {
    let session = cluster.session()?;
    let client_certificate = None;
    let answer = session.admits(client_certificate).into_result();
    let is_admitted = answer.map_err(|status| Error::Invalid(status.to_string()))?;
    if is_admitted {
        return Ok(session);
    }

    Err(Error::Invalid(String::from(
        "the HSMs require mutual TLS, which this tool doesn't support; use cloudhsm-cli, or turn \
         it off with cloudhsm-cli cluster mtls set-enforcement --level none",
    )))
}

/// The configuration directory: `../etc` relative to the executable's directory, as in the vendors'
/// packages. `None` if the executable can't be located.
pub fn configuration_directory() -> Option<PathBuf> {
    let program = files::executable().ok()?;
    Some(program.parent().and_then(Path::parent)?.join("etc"))
}
