//! `syncKey` and `syncUser` copy a key or user to another server.

use super::prelude::*;
use kmu_hsm::names::{NodeId, UserId};

/// `syncKey`. The cluster replicates keys automatically, so this only checks that the key exists.
pub static KEY: Command = Command {
    mode: CommandMode::Server,
    operation: Operation::Set,
    ..Command::new("syncKey", &[HANDLE, SERVER_ID], |context, words| {
        let Ok(handle) = words[0].parse().map(Handle) else { return context.show_usage() };
        if target(context, &words[1]).is_none() {
            return context.show_usage();
        }
        context.send_to_each(|request| request.find_any_key(handle))
    })
};

pub static USER: Command = Command {
    mode: CommandMode::Server,
    operation: Operation::Set,
    ..Command::new("syncUser", &[USER_ID, SERVER_ID], |context, words| {
        let Ok(user) = words[0].parse::<UserId>() else { return context.show_usage() };
        let Some(target) = target(context, &words[1]) else { return context.show_usage() };

        context.send_to_each_with(
            |request| request.copy_user(user, target),
            |context, number, ()| {
                let success = context.success(number);
                context.print(&format!(
                    "ExtractMaskedObject: 0x0 !\nInsertMaskedObject: 0x0 !\n{success}"
                ));
            },
        )
    })
};

/// Parses a server number and returns that server's node. `None` if no such server is listed.
fn target(context: &Context<'_>, word: &Word) -> Option<NodeId> {
    let number: usize = word.parse().ok()?;
    let server = context.servers.list.get(number).filter(|server| server.is_listed)?;
    Some(server.node)
}
