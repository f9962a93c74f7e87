//! The `listUsers` command.

use super::prelude::*;

pub static COMMAND: Command = Command {
    names: &["listUsers"],
    group: Group::Administration,
    needs_login: false,
    summary: &["Lists all users of a partition   "],
    purpose: &["Lists the users of the cluster with their ids and types."],
    words: Words::None,
    example: Example::new(&[LOGIN, "listUsers"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, _arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let answer = context.begin().list_users();
    context.end(&Reply::Users(answer))
}
