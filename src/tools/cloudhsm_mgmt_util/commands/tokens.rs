//! `getToken`, `approveToken` and `listTokens`: quorum approval for crypto officers.

use std::io;
use std::path::Path;

use super::prelude::*;
use crate::files::write_file::{NewFile, Readers};
use crate::tools::cloudhsm_mgmt_util::commands::quorum::service;
use crate::tools::common::approvals::{self, ApprovalError, Approvals};
use kmu_hsm::{DeleteTokens, GetToken, TokenInfo};

const OFFICER: Parameter = Parameter::new("CO name", ValueKind::UserName);
const APPROVAL_FILE: Parameter = Parameter::new("approval file", ValueKind::ApprovalFile);

pub static GET: Command = Command {
    operation: Operation::Token,
    ..Command::new("getToken", &[SERVICE, OFFICER, FILE], get)
};

pub static APPROVE: Command = Command {
    operation: Operation::Token,
    ..Command::new("approveToken", &[APPROVAL_FILE], approve)
};

pub static LIST: Command =
    Command { operation: Operation::Token, ..Command::new("listTokens", &[], list) };

/// Runs `getToken <service> <CO name> <file>`.
fn get(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    /// The officers' services don't apply to a particular key.
    const NO_KEY: Handle = Handle(0);

    let [service_number, officer, file] = words else { return context.show_usage() };
    let Some(service) = service(service_number) else { return context.show_usage() };
    let request = GetToken { service, key: NO_KEY, user_name: officer.to_string(), recreate: true };

    // Open the output file before requesting tokens. Approvers sign this file, so tokens that
    // can't be written to it would be useless.
    let file = file.as_str();
    let output = match NewFile::open(Path::new(file), Readers::Unrestricted) {
        Ok(output) => output,
        Err(error) => return not_written(context, file, &error),
    };

    // Each server issues its own token. Collect them in one file, so that officers sign only
    // once.
    let mut records = Vec::new();
    let outcome = context.send_to_each_with(
        |admitted| admitted.get_token(&request),
        |context, server, token| {
            records.extend_from_slice(&token.record);
            let success = context.success(server);
            context.print(&(success + &describe(&token.info, server)));
        },
    );
    if records.is_empty() {
        return outcome;
    }

    if let Err(error) = output.write_and_commit(&records) {
        // Nobody can sign the new tokens. Try to delete them from the HSM, and report the write
        // error whether or not that works.
        let session = context.servers.selected_session();
        session.begin_without_fault().delete_tokens(DeleteTokens::These(&records));
        return not_written(context, file, &error);
    }
    outcome
}

fn not_written(context: &mut Context<'_>, file: &str, error: &io::Error) -> LineOutcome {
    context.reject(&format!("{file} can't be written: {error}"));
    LineOutcome::Ran(ReturnCode::WRITE_OUTPUT_FILE)
}

/// Runs `approveToken <approval file>`.
fn approve(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let file = Path::new(words[0].as_str());
    if let Some(recorder) = context.console.recorder() {
        recorder.note_approvals(approvals::files_in(file));
    }

    let template = match approvals::read_template(file) {
        Ok(template) => template,
        Err(error) => return reject_approval(context, &error),
    };
    let outcome = match Approvals::load(&template) {
        Ok(Approvals { tokens, approvals }) => {
            context.send_to_each(|request| request.approve_tokens(&tokens, &approvals))
        }
        Err(error) => reject_approval(context, &error),
    };

    if !outcome.is_success() {
        for hint in &template.hints {
            context.console.warn(&format!("{}: {hint}", file.display()));
        }
    }
    outcome
}

fn reject_approval(context: &mut Context<'_>, error: &ApprovalError) -> LineOutcome {
    if let Some(detail) = error.detail() {
        context.console.warn(&detail);
    }
    context.reject(&error.to_string())
}

fn list(context: &mut Context<'_>, _words: &[Word]) -> LineOutcome {
    let outcome = context.send_to_each_with(
        |request| request.list_tokens(),
        |context, number, tokens| print_tokens(context, number, &tokens),
    );
    if outcome.is_success() {
        context.print("\nlistTokens success\n");
    }
    outcome
}

/// Prints the tokens of server `number`.
fn print_tokens(context: &mut Context<'_>, number: usize, tokens: &[TokenInfo]) {
    let frame = "=".repeat(21);
    let name = &context.servers.list[number].entry.name;
    let mut text = format!("\n{frame}\n    Server {number}({name})\n{frame}\n");

    for (index, token) in tokens.iter().enumerate() {
        text += &format!("-------- Token - {index} ----------\n");
        text += &describe(token, number);
        text += &approvers(token);
    }
    text += &format!("Num of tokens = {}\n", tokens.len());
    context.print(&text);
}

fn describe(info: &TokenInfo, node: usize) -> String {
    format!(
        "Token:\nId:1\nService:{}\nNode:{node}\nKey Handle:{}\nUser:{}\n",
        info.token.service.number(),
        info.token.key,
        info.requester
    )
}

fn approvers(info: &TokenInfo) -> String {
    let mut text = format!(
        "Token Validity: {} sec\nRequired num of approvers : {}\nCurrent num of approvals : {}\n",
        info.time_left.div_ceil(1000),
        info.m_value,
        info.approvers.len()
    );
    for (number, name) in info.approvers.iter().enumerate() {
        text += &format!("Approver-{number}: {name}\n");
    }
    text
}
