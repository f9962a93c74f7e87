//! Logs in without `loginHSM`, either through `--login` or through the `KMU_USER` variable.
//!
//! The password can come from `KMU_PASSWORD` or `KMU_PASSWORD_FILE`. That keeps it off the command
//! line, where other users could see it.

use std::io::{self, IsTerminal};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use zeroize::Zeroizing;

use super::error_hints;
use super::greeting::DocumentedPasswords;
use crate::shell::input::words::Word;
use crate::shell::tool::LineOutcome;
use crate::shell::{Presentation, ask_hidden, check_password, journal};
use kmu_cluster_setup::{environment, own, read_whole};
use kmu_hsm::fault::{Operation, RequestInfo};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Session, Status};

/// The user name for `--login` when `KMU_USER` isn't set.
pub const DEFAULT_USER: &str = "example_user";

/// The credentials and status of a successful login.
pub struct CompletedLogin {
    pub name: Word,
    pub password: Word,
    pub status: Status,
}

/// Logs in as the crypto user `KMU_USER`. Returns false if the variable is not set. A run's report
/// lists the login under `tool`.
pub fn log_in(
    session: &mut Session,
    tool: &str,
    presentation: Presentation,
) -> Result<bool, String> {
    let Some(name) = variable(environment::USER)? else { return Ok(false) };
    let password = password_from_environment(presentation)?
        .ok_or("KMU_USER needs KMU_PASSWORD or KMU_PASSWORD_FILE")?;

    let status = send_login(session, tool, &name, &password);
    if !status.code.is_success() {
        return Err(format!("login as KMU_USER {} failed: {}", *name, error_hints::text(&status)));
    }
    Ok(true)
}

/// The user that `--login` logs in as.
pub fn user_name() -> Result<Word, String> {
    Ok(variable(environment::USER)?.unwrap_or_else(|| Word::new(DEFAULT_USER.to_owned())))
}

/// The name and password that `--login` would try first, or `None` if it would have to prompt.
pub fn known_credentials(documented: &DocumentedPasswords) -> Result<Option<(Word, Word)>, String> {
    let name = user_name()?;
    let default = || documented.password_for(&name).map(|password| Word::new(password.to_owned()));
    let password = password_from_environment(Presentation::default())?.or_else(default);
    Ok(password.map(|password| (name, password)))
}

/// Like [`log_in_with`], for one session of `key_mgmt_util` or `kmu cluster keys`.
pub fn log_in_by_option(
    session: &mut Session,
    tool: &str,
    documented: &DocumentedPasswords,
    presentation: Presentation,
) -> Result<CompletedLogin, String> {
    log_in_with(documented, presentation, |name, password| {
        send_login(session, tool, name, password)
    })
}

/// Logs in for the `--login` option, by passing a name and a password to `send`.
///
/// The password comes from the environment if one is set there. Otherwise, if the user was set up
/// with one of kmu's default passwords, such as `example_pwd`, this tries that. If there is no
/// default or it's rejected, it prompts for the password.
pub fn log_in_with(
    documented: &DocumentedPasswords,
    presentation: Presentation,
    mut send: impl FnMut(&str, &str) -> Status,
) -> Result<CompletedLogin, String> {
    let name = user_name()?;
    let mut attempt = |password: Word| {
        let status = send(&name, &password);
        CompletedLogin { name: name.clone(), password, status }
    };

    let login = if let Some(password) = password_from_environment(presentation)? {
        attempt(password)
    } else if let Some(default_password) = documented.password_for(&name) {
        let default_login = attempt(Word::new(default_password.to_owned()));
        if default_login.status.code == ReturnCode::LOGIN_FAILURE {
            attempt(ask_password(&name, "the default password was rejected", presentation)?)
        } else {
            default_login
        }
    } else {
        attempt(ask_password(&name, "the password is unknown", presentation)?)
    };

    if !login.status.code.is_success() {
        return Err(failure(&name, &error_hints::text(&login.status)));
    }
    Ok(login)
}

/// The request that logs in the user `name`, as injected faults see it.
pub fn login_request(name: &str) -> RequestInfo<'_> {
    RequestInfo { command: "loginHSM", operation: Operation::Login, user: Some(name) }
}

/// Logs a crypto user in to a session of `tool`.
pub fn send_login(session: &mut Session, tool: &str, name: &str, password: &str) -> Status {
    let answer = session.begin(login_request(name)).log_in(LoginType::CryptoUser, name, password);
    journal::end(tool, LineOutcome::Ran(answer.status.code));
    session.wipe_traces();
    answer.status
}

/// Prompts for the password of the user `name`. Without a terminal, the error says `why` the
/// password was needed.
fn ask_password(name: &str, why: &str, presentation: Presentation) -> Result<Word, String> {
    let no_terminal_error = failure(name, &format!("{why}; set KMU_PASSWORD or KMU_PASSWORD_FILE"));
    if !io::stdin().is_terminal() && !io::stderr().is_terminal() {
        return Err(no_terminal_error);
    }

    match ask_hidden(&format!("Enter password for {name}: "), presentation) {
        // Don't submit an empty password: it would count toward locking the account.
        Ok(password) if password.is_empty() => Err(failure(name, "no password was entered")),
        Ok(password) => Ok(password),
        Err(error) => Err(match error.kind() {
            io::ErrorKind::Interrupted => failure(name, "canceled"),
            io::ErrorKind::UnexpectedEof => failure(name, &error.to_string()),
            _ => no_terminal_error,
        }),
    }
}

fn failure(name: &str, reason: &str) -> String {
    format!("--login as {name} failed: {reason}")
}

/// The password from `KMU_PASSWORD`, or else the first line of `KMU_PASSWORD_FILE`. `None` if
/// neither is set.
fn password_from_environment(presentation: Presentation) -> Result<Option<Word>, String> {
    if let Some(password) = variable(environment::PASSWORD)? {
        check_password(environment::PASSWORD, &password, presentation);
        return Ok(Some(password));
    }

    let Some(file) = variable(environment::PASSWORD_FILE)? else { return Ok(None) };
    password_from_file(&file, presentation).map(Some)
}

/// Reads the password from the first line of `file`, the value of `KMU_PASSWORD_FILE`.
fn password_from_file(file: &str, presentation: Presentation) -> Result<Word, String> {
    let text = read_private(Path::new(file))
        .map_err(|reason| format!("KMU_PASSWORD_FILE {file}: {reason}"))?;
    let password = Zeroizing::new(text.lines().next().unwrap_or_default().to_owned());
    // Don't submit an empty password: it would count toward locking the account.
    if password.is_empty() {
        return Err(format!("KMU_PASSWORD_FILE {file}: its first line is empty"));
    }

    check_password("the password in KMU_PASSWORD_FILE", &password, presentation);
    Ok(password)
}

fn variable(name: &str) -> Result<Option<Zeroizing<String>>, String> {
    let Some(value) = environment::variable(name) else { return Ok(None) };
    let text = value.into_string().map_err(|_| format!("{name} is not valid UTF-8"))?;
    Ok(Some(Zeroizing::new(text)))
}

/// Reads a file, failing if its group or others have any permissions on it.
fn read_private(path: &Path) -> io::Result<Zeroizing<String>> {
    let file = own::open(path)?;
    if file.metadata()?.permissions().mode() & 0o077 != 0 {
        let reason = "other users can read this file; restrict it with chmod go-rwx";
        return Err(io::Error::other(reason));
    }
    read_whole::read_opened(file)
}
