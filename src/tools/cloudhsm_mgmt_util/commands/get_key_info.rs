//! The `getKeyInfo` command.

use crate::tools::cloudhsm_mgmt_util::command::Command;
use kmu_hsm::KeyInfo;
use kmu_hsm::names::Handle;

pub static COMMAND: Command =
    Command::new("getKeyInfo", "[-k] <key-handle> [<output file>]", 1..=3, |context, words| {
        let words = if words[0].as_str() == "-k" { &words[1..] } else { words };
        let Some(Ok(handle)) = words.first().map(|word| word.parse().map(Handle)) else {
            return context.show_usage();
        };
        let mut text = String::new();
        let outcome = context.send_to_each_with(
            |request| request.get_key_info(handle),
            |context, number, info| {
                text +=
                    &format!("Key Info on {}:\n\n{}", context.server_name(number), describe(&info));
            },
        );
        context.write_or_print(outcome, &text, words.get(1))
    });

fn describe(info: &KeyInfo) -> String {
    let mut text =
        format!("       \tToken/Flash Key,\n\n       \tOwned by user {}\n\n", info.owner);
    if !info.shared_with.is_empty() {
        let count = info.shared_with.len();
        text += &format!("        also, shared to following {count} user(s):\n\n");
        for user in &info.shared_with {
            text += &format!("                 {user}\n");
        }
    }
    if info.m_value > 1 {
        text +=
            &format!("         {} Users need to approve to use/manage this key\n", info.m_value);
    }
    text
}
