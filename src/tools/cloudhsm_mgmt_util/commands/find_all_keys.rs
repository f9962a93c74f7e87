//! The `findAllKeys` command.

use super::prelude::*;
use crate::tools::hexadecimal;
use kmu_hsm::FoundKeys;
use kmu_hsm::names::UserId;

pub static COMMAND: Command = Command {
    operation: Operation::Find,
    ..Command::new(
        "findAllKeys",
        "<user id> <key hash (0/1)> [<output file>]",
        2..=3,
        |context, words| {
            let (Ok(user), "0" | "1") = (words[0].parse::<UserId>(), words[1].as_str()) else {
                return context.show_usage();
            };
            let with_hash = words[1].as_str() == "1";
            let to_file = words.len() > 2;
            let mut text = String::new();
            let outcome = context.each_with(
                |request| request.find_all_keys(user),
                |context, number, found| {
                    let (server_name, success) =
                        (context.server_name(number), context.success(number));
                    text += &format!("Keys on {server_name}:\n{}", keys(&found));
                    // The hash covers all keys. It is left out for a user without keys.
                    if with_hash && !found.keys.is_empty() {
                        let hash = hexadecimal::encode(&found.hash);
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
        },
    )
};

fn keys(found: &FoundKeys) -> String {
    let count = found.keys.len();
    let key = |(handle, is_owner): &(Handle, bool)| {
        format!("{handle}({})", if *is_owner { 'o' } else { 's' })
    };
    let list: Vec<_> = found.keys.iter().map(key).collect();
    format!(
        "Number of keys found {count}\nnumber of keys matched from start index 0::{count}\n{}\n",
        list.join(",")
    )
}
