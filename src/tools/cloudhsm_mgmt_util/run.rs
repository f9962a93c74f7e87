//! The entry point: connects to the servers and starts the prompt.

use std::io;
use std::path::Path;

use super::automatic_login;
use super::servers::Servers;
use super::tool::CloudhsmMgmtUtil;
use super::wording::Wording;
use crate::shell::output::messages::report_error;
use crate::shell::presentation::Input;
use crate::shell::tool::Tool;
use crate::shell::{Ended, Shell, print};
use crate::tools::catalog::command_finder::CommandFinder;
use crate::tools::common::greeting::{DocumentedPasswords, LoginSyntax};
use crate::tools::common::start::{OpenTool, Start, sdk3_session};
use crate::tools::common::tool_kind::ToolKind;
use kmu_cluster_setup::Error;
use kmu_cluster_setup::run::journal::Argument;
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

    let OpenTool { tool, opened, login } = match open(start, wording, file) {
        Ok(open_tool) => open_tool,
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
    if !tool.is_connected() {
        print(&tool.greeting())?;
        return Ok(Ended::NotStarted);
    }

    let history = opened.history(MGMT_HISTORY_NAME);
    let shell = Shell::for_user(tool, start.shell, history.as_deref())?;

    let ended = start.run_lines(shell.with_silent_command(login))?;
    Ok(start.end(ended, &opened.cluster))
}

/// Opens the cluster, connects to its servers, and logs in if `--login` was given. The caller must
/// check [`CloudhsmMgmtUtil::is_connected`].
pub fn open(
    start: &Start,
    wording: Wording,
    file: Option<&Path>,
) -> Result<OpenTool<CloudhsmMgmtUtil>, Error> {
    let presentation = start.shell.presentation;
    let ((servers, login), opened) = start.open(Some(&LOGIN), |opened| {
        // This fails if the HSMs require mutual TLS.
        sdk3_session(&opened.cluster)?;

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
        Ok((servers, recorded_login))
    })?;

    let tool = CloudhsmMgmtUtil::new(servers)
        .with_persona(presentation.persona)
        .stopping_at_failure(start.shell.strict && presentation.input == Input::Script)
        .with_finder(CommandFinder::new(ToolKind::CloudhsmMgmtUtil, &start.cluster, presentation));
    Ok(OpenTool { tool, opened, login })
}
