//! The entry point: connects to the servers and starts the prompt.

use std::io;
use std::path::Path;

use super::servers::Servers;
use super::tool::CloudhsmMgmtUtil;
use super::wording::Wording;
use crate::shell::output::messages::report_error;
use crate::shell::presentation::Input;
use crate::shell::{Ended, Shell, print};
use crate::tools::greeting::LoginSyntax;
use crate::tools::start::{Start, sdk3_session};
use kmu_cluster_setup::Error;
use kmu_cluster_setup::run::journal::Argument;
use kmu_hsm::store::MGMT_HISTORY_NAME;
use kmu_hsm::user::LoginType;

const LOGIN: LoginSyntax = LoginSyntax {
    login_type: LoginType::CryptoOfficer,
    command: "loginHSM CO",
    before_password: "",
    without_password: " -hpswd",
    activation: "log in with loginHSM PRECO, then set a new password with changePswd PRECO",
};

/// Runs the tool. `wording` selects the vendor's messages, and `file` is the configuration file
/// that lists the servers.
pub fn run(start: &Start, wording: Wording, file: Option<&Path>) -> io::Result<Ended> {
    if start.shell.presentation.is_json() {
        if let Some(run) = start.cluster.run() {
            run.note_rejection(super::NAME, vec![Argument::Secret]);
        }
        report_error(&"cloudhsm_mgmt_util only prints text; it doesn't support --output json");
        return Ok(Ended::NotStarted);
    }
    let connected = start.open(Some(&LOGIN), |opened| {
        sdk3_session(&opened.cluster)?;
        let wording = wording.for_cluster(opened.settings.firmware, opened.settings.vendor);
        Ok(Servers::connect(&opened.cluster, wording, file, start.shell.presentation)?)
    });
    let (servers, opened) = match connected {
        Ok(connected) => connected,
        Err(Error::Unreachable { firmware, vendor }) => {
            print(&Servers::unreachable(
                wording.for_cluster(firmware, vendor),
                file,
                start.shell.presentation,
            ))?;
            return Ok(Ended::NotStarted);
        }
        Err(error) => {
            report_error(&error);
            return Ok(Ended::NotStarted);
        }
    };
    if !servers.is_connected {
        print(&servers.start)?;
        return Ok(Ended::NotStarted);
    }
    let is_script = start.shell.presentation.input == Input::Script;
    let tool = CloudhsmMgmtUtil::new(servers).stopping_at_failure(start.shell.strict && is_script);
    let history = opened.history(MGMT_HISTORY_NAME);
    let ended = start.run_lines(Shell::for_user(tool, start.shell, history.as_deref())?)?;
    Ok(start.end(ended, &opened.cluster))
}
