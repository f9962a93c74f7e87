//! The `findAllKeys` command.

use super::prelude::*;
use crate::hexadecimal;
use kmu_hsm::names::UserId;
use kmu_hsm::{Admitted, Answer};

const KEY_HASH: Parameter =
    Parameter::new("key hash", ValueKind::OneOf(&[0, 1], "0 or 1")).shown_as("key hash (0/1)");

pub static COMMAND: Command = Command {
    operation: Operation::Find,
    ..Command::new("findAllKeys", &[USER_ID, KEY_HASH, OPTIONAL_FILE], |context, words| {
        let (Ok(user), "0" | "1") = (words[0].parse::<UserId>(), words[1].as_str()) else {
            return context.show_usage();
        };
        let with_hash = words[1].as_str() == "1";
        let to_file = words.len() > 2;
        let mut text = String::new();
        let outcome = context.send_to_each_with(
            |request| find(request, user, with_hash),
            |context, number, (found, hash)| {
                let (server_name, success) = (context.server_name(number), context.success(number));
                text += &format!("Keys on {server_name}:\n{}", keys(&found));
                // Print one hash for the whole key list, unless the list is empty.
                if let Some(hash) = hash.filter(|_| !found.is_empty()) {
                    let hash = hexadecimal::encode(&hash);
                    text += &format!("Key Hash:\n{hash}\n\n");
                }
                if to_file {
                    context.print(&success);
                    return;
                }
                text += &success;
                if !with_hash && context.servers.selected.is_none() {
                    text.push('\n');
                }
                context.print(&std::mem::take(&mut text));
            },
        );
        context.write_or_print(outcome, &text, words.get(2))
    })
};

/// A (handle, is owner) pair for each key, and the key hash if it was requested.
type Found = (Vec<(Handle, bool)>, Option<[u8; 32]>);

/// Computes the hash only if requested, because that requires reading every key.
fn find(request: &Admitted<'_>, user: UserId, with_hash: bool) -> Answer<Found> {
    if with_hash {
        let Answer { status, value } = request.find_all_keys(user);
        Answer { status, value: value.map(|found| (found.keys, Some(found.hash))) }
    } else {
        let Answer { status, value } = request.find_keys_of(user);
        Answer { status, value: value.map(|keys| (keys, None)) }
    }
}

fn keys(found: &[(Handle, bool)]) -> String {
    let count = found.len();
    let key = |(handle, is_owner): &(Handle, bool)| {
        format!("{handle}({})", if *is_owner { 'o' } else { 's' })
    };
    let list: Vec<_> = found.iter().map(key).collect();
    format!(
        "Number of keys found {count}\nnumber of keys matched from start index 0::{count}\n{}\n",
        list.join(",")
    )
}
