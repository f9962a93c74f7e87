//! The `info` and `getClusterInfo` commands.

use super::prelude::*;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;

const TITLES: &str = "Id     \tName   \t\t\tHostname       \t Port  \tState  \t        \
                      Partition      \t LoginState\n";

pub static COMMAND: Command = Command {
    mode: CommandMode::Global,
    needs_no_certificate: true,
    ..Command::new("info", &[SERVER_ID.written(Form::AfterKeyword("server"))], |context, words| {
        let Some(number) = context.servers.parse_number(&words[0]) else {
            return context.show_usage();
        };
        let row = describe(context, number);
        context.print(&format!("{TITLES}{row}"));
        LineOutcome::Ran(ReturnCode::SUCCESS)
    })
};

pub static CLUSTER: Command = Command {
    mode: CommandMode::Global,
    needs_no_certificate: true,
    ..Command::new("getClusterInfo", &[], cluster_info)
};

fn cluster_info(context: &mut Context<'_>, _words: &[Word]) -> LineOutcome {
    // Azure's tool discovers the other servers automatically.
    let shows_unlisted = context.servers.wording == Wording::Azure;
    let servers: Vec<_> =
        context.servers.list.iter().filter(|server| server.is_listed || shows_unlisted).collect();

    let first_server_name = context.server_name(0);
    let mut text =
        format!("\nCluster info from {first_server_name}:\nNode Id\t\tHostname\t\tPort\n");
    for (number, server) in servers.iter().enumerate() {
        let node_id = number + 1;
        text += &format!("{node_id}\t\t{}\t\t{}\n", server.entry.hostname, server.entry.port);
    }
    for (number, server) in servers.iter().enumerate() {
        if !server.is_listed || server.session.unreachable().is_some() {
            text += &format!("Server {number} is not connected\n");
        }
    }

    context.print(&text);
    LineOutcome::Ran(ReturnCode::SUCCESS)
}

/// Formats a server's row in the output of `info server`.
fn describe(context: &Context<'_>, number: usize) -> String {
    let server = &context.servers.list[number];
    let state = match server.session.unreachable() {
        None => "Connected",
        Some(_) => "Disconnected",
    };
    let login = match server.session.user() {
        Some((user_type, name)) => format!("Logged in as '{name}({})'", user_type.word()),
        None => String::from("Not logged in"),
    };

    let entry = &server.entry;
    let partition = server.hsm_id();
    let gap = if context.servers.wording == Wording::Azure { "  " } else { "\t" };
    format!(
        "{number:<7}\t{:<23}\t{:<15}{gap}{:<6}\t{state:<15}\t{partition:<15}\t {login}\n",
        entry.name, entry.hostname, entry.port
    )
}
