//! `approveToken` submits the tokens and signatures listed in a template.

use super::prelude::*;
use crate::tools::common::approval_file::{self, ApprovalTemplate};
use crate::tools::common::approvals::{self, ApprovalError, Approvals};
use crate::tools::key_mgmt_util::language::{GUARDED_PAIR, TOKEN};

static TEMPLATE: Flag<PathBuf> = Flag::required(
    "-af",
    "<approval-template-file>",
    "",
    &["File that names the tokens and the approvals"],
    read::path,
)
.takes("text file of up to 1 MiB")
.lists_files(approvals::files_in);

pub static COMMAND: Command = Command {
    names: &["approveToken"],
    group: Group::Quorum,
    operation: Operation::Token,
    summary: &["Approves an MxN service"],
    purpose: &["Brings the users' signatures of tokens to the HSM."],
    flags: &[&TEMPLATE],
    required: &[&TEMPLATE],
    syntax: &["Syntax: approveToken -h -af <approval-template-file> "],
    gap: 1,
    column: 12,
    example: Example::new(&[LOGIN, GUARDED_PAIR, TOKEN, "approveToken -af template"])
        .with("signatures, made as docs/guides/quorum-tokens.md shows")
        .with_file("template", approval_file::EXAMPLE),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&TEMPLATE)?;
    let template = match approvals::read_template(&file) {
        Ok(template) => template,
        Err(error) => {
            report(context, &error);
            return Ok(ReturnCode::OPEN_FILE);
        }
    };

    let code = approve(context, &template)?;
    if !code.is_success() {
        let hints = template.hints.iter().map(|hint| format!("{}: {hint}", file.display()));
        context.show(&Reply::Hints(hints.collect()));
    }
    Ok(code)
}

fn approve(context: &mut Context<'_>, template: &ApprovalTemplate) -> Result<ReturnCode, Usage> {
    for (name, length) in &template.incompatible {
        context.warn("Field {} has incompatible value of size {}\n", &[name, length]);
    }

    let Approvals { tokens, approvals } = match Approvals::load(template) {
        Ok(loaded) => loaded,
        Err(error) => {
            report(context, &error);
            return Ok(ReturnCode::INVALID_INPUT);
        }
    };

    let status = context.begin().approve_tokens(&tokens, &approvals).status;
    context.end(&Reply::Returned("Cfm3ApproveToken", status))
}

fn report(context: &mut Context<'_>, error: &ApprovalError) {
    context.error("{}\n", &[error]);
    context.show(&Reply::Hints(error.detail().into_iter().collect()));
}
