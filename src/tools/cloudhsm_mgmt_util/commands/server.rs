//! The `server`, `exit` and `quit` commands.

use super::prelude::*;
use crate::tools::cloudhsm_mgmt_util::servers::is_unencrypted;

pub static SERVER: Command = Command {
    mode: CommandMode::Global,
    needs_no_certificate: true,
    ..Command::new("server", &[SERVER_ID], |context, words| {
        let Some(number) = context.servers.parse_number(&words[0]) else {
            return context.show_usage();
        };
        context.servers.selected = Some(number);

        let is_unencrypted = is_unencrypted(context.servers.selected_session());
        let mode = if is_unencrypted { "Unencrypted" } else { "E2E" };
        context.print(&format!("Server is in '{mode}' mode...\n"));
        LineOutcome::Ran(ReturnCode::SUCCESS)
    })
};

pub static EXIT: Command = Command {
    mode: CommandMode::Server,
    needs_no_certificate: true,
    ..Command::new("exit", &[], |context, _| {
        context.servers.selected = None;
        LineOutcome::Ran(ReturnCode::SUCCESS)
    })
};

pub static QUIT: Command = Command {
    mode: CommandMode::Global,
    needs_no_certificate: true,
    ..Command::new("quit", &[], |context, _| {
        context.print_farewell();
        LineOutcome::Exit
    })
};
