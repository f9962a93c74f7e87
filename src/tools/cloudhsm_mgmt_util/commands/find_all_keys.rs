//! The `findAllKeys` command.

use super::prelude::*;
use crate::hexadecimal;
use kmu_hsm::names::UserId;
use kmu_hsm::{Admitted, Answer};

const KEY_HASH: Parameter =
    Parameter::new("key hash", ValueKind::OneOf(&[0, 1], "0 or 1")).shown_as("key hash (0/1)");

pub static COMMAND: Command = Command {
    operation: Operation::Find,
    ..Command::new("findAllKeys", &[USER_ID, KEY_HASH, OPTIONAL_FILE], run)
};

/// The keys on one server.
struct KeyList {
    /// Each key's handle, and whether the user owns the key.
    keys: Vec<(Handle, bool)>,
    /// The hash of the whole list, if it was requested.
    hash: Option<[u8; 32]>,
}

/// Runs `findAllKeys <user id> <key hash (0/1)> [<output file>]`.
fn run(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let [user, key_hash, optional_file @ ..] = words else { return context.show_usage() };
    let Ok(user) = user.parse() else { return context.show_usage() };
    let with_hash = match key_hash.as_str() {
        "0" => false,
        "1" => true,
        _ => return context.show_usage(),
    };

    match optional_file.first() {
        Some(file) => write_keys(context, user, with_hash, file),
        None => print_keys(context, user, with_hash),
    }
}

/// Prints the keys that `user` has on each server.
fn print_keys(context: &mut Context<'_>, user: UserId, with_hash: bool) -> LineOutcome {
    // In global mode, a blank line separates the servers, unless hashes are shown.
    let is_global_mode = context.servers.selected.is_none();
    let separator = if is_global_mode && !with_hash { "\n" } else { "" };

    context.send_to_each_with(
        |request| find(request, user, with_hash),
        |context, server, keys| {
            let text = listing(context, server, &keys) + &context.success(server) + separator;
            context.print(&text);
        },
    )
}

/// Collects the keys that `user` has on each server, and writes them to `file`.
fn write_keys(
    context: &mut Context<'_>,
    user: UserId,
    with_hash: bool,
    file: &Word,
) -> LineOutcome {
    let mut file_content = String::new();
    let outcome = context.send_to_each_with(
        |request| find(request, user, with_hash),
        |context, server, keys| {
            file_content += &listing(context, server, &keys);
            context.print(&context.success(server));
        },
    );
    context.write_or_print(outcome, &file_content, Some(file))
}

fn listing(context: &Context<'_>, server: usize, keys: &KeyList) -> String {
    format!("Keys on {}:\n{}", context.server_name(server), describe(keys))
}

/// Computes the hash only if requested, because that requires reading every key.
fn find(request: &Admitted<'_>, user: UserId, with_hash: bool) -> Answer<KeyList> {
    if with_hash {
        let Answer { status, value } = request.find_all_keys(user);
        Answer { status, value: value.map(|all| KeyList { keys: all.keys, hash: Some(all.hash) }) }
    } else {
        let Answer { status, value } = request.find_keys_of(user);
        Answer { status, value: value.map(|keys| KeyList { keys, hash: None }) }
    }
}

/// Lists the handles, each marked as owned (`o`) or shared (`s`), and then their hash.
fn describe(list: &KeyList) -> String {
    let count = list.keys.len();
    let mut handles = Vec::new();
    for (handle, is_owner) in &list.keys {
        let marker = if *is_owner { 'o' } else { 's' };
        handles.push(format!("{handle}({marker})"));
    }

    let mut text = format!(
        "Number of keys found {count}\nnumber of keys matched from start index 0::{count}\n{}\n",
        handles.join(",")
    );

    if count > 0
        && let Some(hash) = &list.hash
    {
        text += &format!("Key Hash:\n{}\n\n", hexadecimal::encode(hash));
    }
    text
}
