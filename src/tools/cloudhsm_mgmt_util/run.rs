//! The entry point: connects to the servers and starts the prompt.

use std::io;
use std::path::Path;

use super::automatic_login;
use super::servers::Servers;
use super::tool::CloudhsmMgmtUtil;
use super::wording::Wording;
use crate::shell::output::messages::report_error;
use crate::shell::presentation::Input;
use crate::shell::{Ended, Shell, SilentCommand, print};
use crate::tools::command_finder::{CommandFinder, ToolKind};
use crate::tools::greeting::{DocumentedPasswords, LoginSyntax};
use crate::tools::start::{Start, sdk3_session};
use kmu_cluster_setup::run::journal::Argument;
use kmu_cluster_setup::{Error, Opened};
use kmu_hsm::store::MGMT_HISTORY_NAME;
use kmu_hsm::user::LoginType;

const LOGIN: LoginSyntax = LoginSyntax {
    login_type: LoginType::CryptoOfficer,
    command: "loginHSM CO",
    before_password: "",
    without_password: " -hpswd",
    activation: || {
        "log in with loginHSM PRECO, then set a new password with changePswd PRECO".into()
    },
};

/// Runs the tool. `wording` selects the vendor's messages, and `file` is the configuration file
/// that lists the servers.
pub fn run(start: &Start, wording: Wording, file: Option<&Path>) -> io::Result<Ended> {
    let presentation = start.shell.presentation;
    if presentation.is_json() {
        if let Some(run) = start.cluster.run() {
            // Tell `kmu run` about the rejected call, with its arguments masked.
            run.note_rejection(super::NAME, vec![Argument::Secret]);
        }
        report_error(&"cloudhsm_mgmt_util only prints text; it doesn't support --output json");
        return Ok(Ended::NotStarted);
    }

    let connected = start.open(Some(&LOGIN), |opened| connect(start, opened, wording, file));
    let (Connected { servers, recorded_login }, opened) = match connected {
        Ok(connected) => connected,
        Err(Error::Unreachable { firmware, vendor }) => {
            let wording = wording.for_cluster(firmware, vendor);
            print(&Servers::unreachable(wording, file, presentation))?;
            return Ok(Ended::NotStarted);
        }
        Err(error) => {
            report_error(&error);
            return Ok(Ended::NotStarted);
        }
    };
    if !servers.is_connected {
        print(&servers.startup_text)?;
        return Ok(Ended::NotStarted);
    }

    let tool = CloudhsmMgmtUtil::new(servers)
        .stopping_at_failure(start.shell.strict && presentation.input == Input::Script)
        .with_finder(CommandFinder::new(ToolKind::CloudhsmMgmtUtil, &start.cluster, presentation));
    let history = opened.history(MGMT_HISTORY_NAME);
    let shell = Shell::for_user(tool, start.shell, history.as_deref())?;

    let ended = start.run_lines(shell.with_silent_command(recorded_login))?;
    Ok(start.end(ended, &opened.cluster))
}

struct Connected {
    servers: Servers,
    /// The command that stands for `--login`. It holds the password, so it is kept only if the
    /// session is being recorded.
    recorded_login: Option<SilentCommand>,
}

/// Connects to the servers, and logs in if `--login` was given.
fn connect(
    start: &Start,
    opened: &Opened,
    wording: Wording,
    file: Option<&Path>,
) -> Result<Connected, Error> {
    // This fails if the HSMs require mutual TLS.
    sdk3_session(&opened.cluster)?;

    let presentation = start.shell.presentation;
    let wording = wording.for_cluster(opened.settings.firmware, opened.settings.vendor);
    let mut servers = Servers::connect(&opened.cluster, wording, file, presentation)?;

    let mut recorded_login = None;
    if start.login {
        let documented = DocumentedPasswords::new(&opened.settings);
        let login = automatic_login::log_in(&mut servers, &documented, presentation)
            .map_err(Error::Invalid)?;
        if start.recording.is_some() {
            recorded_login = Some(automatic_login::recorded(&login, &servers));
        }
    }
    Ok(Connected { servers, recorded_login })
}
