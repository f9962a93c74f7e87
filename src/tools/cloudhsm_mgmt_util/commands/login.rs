//! The `loginHSM`, `logoutHSM` and `enable_e2e` commands.

use super::prelude::*;
use crate::tools::cloudhsm_mgmt_util::second_factor;
use crate::tools::cloudhsm_mgmt_util::wording::without_certificate;
use kmu_hsm::Attempt;
use kmu_hsm::user::LoginType;

pub static LOG_IN: Command = Command {
    operation: Operation::Login,
    questions: &[Question::Password("Enter password: "), Question::SignedFile],
    ..Command::new("loginHSM", &[USER_TYPE, USER_NAME, PASSWORD, SECOND_FACTOR], log_in)
};

pub static LOG_OUT: Command = Command {
    operation: Operation::Logout,
    ..Command::new("logoutHSM", &[], |context, _| context.send_to_each(|request| request.log_out()))
};

/// `enable_e2e`, which older scripts run to turn on end-to-end encryption. Connections are
/// encrypted from the start, so it just prints each server's status.
///
/// If the cluster owner's certificate was missing at startup, this command looks for it again, and
/// fails if it's still missing.
pub static ENABLE_E2E: Command =
    Command { needs_no_certificate: true, ..Command::new("enable_e2e", &[], enable_e2e) };

fn enable_e2e(context: &mut Context<'_>, _words: &[Word]) -> LineOutcome {
    // The user may have supplied the certificate since startup.
    if context.servers.missing_certificate.as_ref().is_some_and(|file| file.exists()) {
        context.servers.missing_certificate = None;
    }

    for number in context.servers.numbers() {
        let server = &context.servers.list[number];
        if !server.is_listed {
            continue;
        }
        let text = match &context.servers.missing_certificate {
            Some(file) => without_certificate(number, &server.entry, file),
            None => format!("E2E enabled on {}\n", context.server_name(number)),
        };
        context.print(&text);
    }

    if context.servers.missing_certificate.is_some() {
        LineOutcome::Refused
    } else {
        LineOutcome::Ran(ReturnCode::SUCCESS)
    }
}

/// Parses a user type for login. `PCO` is older firmware's name for the first CO.
pub fn login_type(word: &str) -> Option<LoginType> {
    if word == "PCO" { Some(LoginType::CryptoOfficer) } else { LoginType::from_word(word) }
}

/// Runs `loginHSM <user-type> <user-name> [<password>] [-2fa <file>]`.
fn log_in(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let [user_type, name, optional_words @ ..] = words else { return context.show_usage() };
    let password_argument = optional_words.first();
    let second_factor_file = optional_words.get(1);

    let Some(user_type) = login_type(user_type) else {
        return context.reject("invalid user type");
    };
    let Some(password) = context.password(password_argument) else {
        return LineOutcome::Refused;
    };

    let challenge = match second_factor_file {
        Some(file) => match second_factor::sign(context, file) {
            Some(challenge) => Some(challenge),
            None => return LineOutcome::Refused,
        },
        None => None,
    };
    log_in_to_each(context, user_type, name, &password, challenge.as_ref())
}

/// Sends a login to each server. `challenge` is the user's second factor, if any.
fn log_in_to_each(
    context: &mut Context<'_>,
    login_type: LoginType,
    name: &str,
    password: &str,
    challenge: Option<&second_factor::SignedChallenge>,
) -> LineOutcome {
    let factor = challenge.map(|signed| (&signed.message[..], &signed.signature[..]));
    // Match per-user faults against the user who is logging in.
    context.user = Some(name.to_owned());

    // A wrong password counts as one failed login, however many servers reject it.
    let mut is_repeated = false;
    context.send_to_each(|request| {
        let attempt = Attempt { is_repeated, factor };
        let answer = request.log_in_with(login_type, name, password, attempt);
        if answer.status.code == ReturnCode::LOGIN_FAILURE {
            is_repeated = true;
        }
        answer
    })
}
