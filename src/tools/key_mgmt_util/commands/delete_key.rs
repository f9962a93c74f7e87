//! The `deleteKey` command.

use super::key_flags;
use super::prelude::*;

static KEY: Flag<Handle> = key_flags::KEY.explained(&["Handle of the key to delete"]);

pub static COMMAND: Command = Command {
    names: &["deleteKey"],
    group: Group::KeyManagement,
    operation: Operation::Delete,
    summary: &["Delete Key"],
    purpose: &["Deletes a key of yours from every HSM of the cluster, for good."],
    flags: &[&KEY],
    required: &[&KEY],
    syntax: &["Syntax: deleteKey -h -k <key handle>"],
    column: 11,
    example: Example::new(&[LOGIN, AES_KEY, "deleteKey -k 6"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let status = context.begin().delete_key(arguments.required(&KEY)?).status;
    context.end(&Reply::KeyDeleted(status))
}
