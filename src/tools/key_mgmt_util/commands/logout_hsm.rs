//! The `logoutHSM` command.

use super::prelude::*;

pub static COMMAND: Command = Command {
    names: &["logoutHSM"],
    group: Group::Administration,
    operation: Operation::Logout,
    summary: &["Logout from the HSM"],
    purpose: &["Ends the user's session; session keys are gone."],
    words: Words::None,
    syntax: &["Syntax: logoutHSM -h"],
    column: 11,
    example: Example::new(&[LOGIN, "logoutHSM"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, _arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let status = context.begin().log_out().status;
    context.end(&Reply::LoginReturned("Cfm3LogoutHSM", status))
}
