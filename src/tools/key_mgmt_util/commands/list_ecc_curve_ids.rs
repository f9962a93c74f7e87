//! The `listECCCurveIds` command, which ignores all arguments, even `-h`.

use super::prelude::*;

pub static COMMAND: Command = Command {
    names: &["listECCCurveIds"],
    group: Group::Helper,
    needs_login: false,
    summary: &["List HSM supported ECC CurveIds"],
    purpose: &["Lists the curves of genECCKeyPair."],
    words: Words::Ignored,
    example: Example::new(&["listECCCurveIds"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, _arguments: &Arguments) -> Result<ReturnCode, Usage> {
    context.show(&Reply::CurveList);
    Ok(ReturnCode::SUCCESS)
}
