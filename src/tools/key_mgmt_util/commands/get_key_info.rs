//! The `getKeyInfo` command.

use super::key_flags::KEY;
use super::prelude::*;

pub static COMMAND: Command = Command {
    names: &["getKeyInfo"],
    group: Group::KeyManagement,
    summary: &["Get Key Info about shared users/sessions"],
    purpose: &["Says who owns a key, who shares it, and how many users must approve its use."],
    flags: &[&KEY],
    required: &[&KEY],
    syntax: &["Syntax: getKeyInfo -h -k <key handle> "],
    column: 11,
    ending: Ending::EmptyLine,
    example: Example::new(&[LOGIN, "genSymKey -l aes -t 31 -s 32 -u 4,5", "getKeyInfo -k 6"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let answer = context.begin().get_key_info(arguments.required(&KEY)?);
    context.end(&Reply::KeyInfo(answer))
}
