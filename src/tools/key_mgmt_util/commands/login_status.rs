//! The `loginStatus` command.

use super::prelude::*;

pub static COMMAND: Command = Command {
    names: &["loginStatus"],
    group: Group::Administration,
    needs_login: false,
    summary: &["Gets the Login Information"],
    purpose: &["Says which type of user is logged in on this session."],
    words: Words::None,
    condition: " and allowed only on initialized HSM",
    example: Example::new(&[LOGIN, "loginStatus"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, _arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let answer = context.begin().login_status();
    let code = answer.status.code;
    context.show(&match answer.value {
        Some(user_type) => Reply::LoginStatus(user_type),
        None => Reply::LoginStatusFailed(answer.status),
    });
    Ok(code)
}
