//! Logs in to every server for `--login`.

use super::servers::Servers;
use crate::shell::input::words::{Word, quoted};
use crate::shell::tool::LineOutcome;
use crate::shell::{Presentation, SilentCommand, journal};
use crate::tools::common::environment_login::{CompletedLogin, log_in_with, login_request};
use crate::tools::common::greeting::DocumentedPasswords;
use kmu_hsm::Status;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::LoginType;

/// Logs in to every server for the `--login` option.
pub fn log_in(
    servers: &mut Servers,
    documented: &DocumentedPasswords,
    presentation: Presentation,
) -> Result<CompletedLogin, String> {
    if let Some(file) = &servers.missing_certificate {
        return Err(format!(
            "--login needs an encrypted connection: copy the certificate of the cluster's owner \
             to {}",
            file.display()
        ));
    }

    log_in_with(documented, presentation, |name, password| {
        let status = send_to_each(servers, name, password);
        journal::end(super::NAME, LineOutcome::Ran(status.code));
        status
    })
}

/// Builds the `loginHSM` command that represents `--login` in a recording.
pub fn recorded(login: &CompletedLogin, servers: &Servers) -> SilentCommand {
    let output = (0..servers.count()).map(|number| servers.success("loginHSM", number)).collect();
    SilentCommand { line: login_line(&login.name, &login.password), output }
}

pub fn login_line(name: &str, password: &str) -> Word {
    format!("loginHSM CU {} {}", quoted(name), quoted(password)).into()
}

/// Stops at the first listed server that fails, so that a wrong password counts only once toward
/// locking the account.
fn send_to_each(servers: &mut Servers, name: &str, password: &str) -> Status {
    for server in &mut servers.list {
        let answer = server.send(login_request(name), |request| {
            request.log_in(LoginType::CryptoUser, name, password)
        });
        if server.is_listed && !answer.status.code.is_success() {
            return answer.status;
        }
    }
    Status::local(ReturnCode::SUCCESS)
}
