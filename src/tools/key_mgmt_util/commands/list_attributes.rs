//! The `listAttributes` command, which ignores all arguments, even `-h`.

use super::prelude::*;

pub static COMMAND: Command = Command {
    names: &["listAttributes"],
    group: Group::Helper,
    needs_login: false,
    summary: &["List all attributes for getAttributes"],
    purpose: &["Lists the attributes that getAttribute reads."],
    words: Words::Ignored,
    example: Example::new(&["listAttributes"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, _arguments: &Arguments) -> Result<ReturnCode, Usage> {
    context.show(&Reply::AttributeList);
    Ok(ReturnCode::SUCCESS)
}
