//! The `findSingleKey` command.

use super::prelude::*;

/// Omitting this required flag prints the help without an error message.
static KEY: Flag<Handle> =
    Flag::required("-k", "<key handle>", "", &["Handle of the key"], read::handle);

pub static COMMAND: Command = Command {
    names: &["findSingleKey"],
    group: Group::KeyManagement,
    operation: Operation::Find,
    summary: &["Find single Key"],
    purpose: &["Looks for a key on every HSM of the cluster."],
    flags: &[&KEY],
    required: &[&KEY],
    syntax: &["", "Syntax: findSingleKey -h -k <key handle>"],
    gap: 1,
    column: 14,
    example: Example::new(&[LOGIN, AES_KEY, "findSingleKey -k 6"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let status = context.begin().find_single_key(arguments.required(&KEY)?).status;
    context.end(&Reply::SingleKeyFound(status))
}
