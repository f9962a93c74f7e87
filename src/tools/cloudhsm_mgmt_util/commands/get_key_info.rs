//! The `getKeyInfo` command.

use super::prelude::*;
use kmu_hsm::KeyInfo;

const KEY: Parameter =
    Parameter::new("key-handle", ValueKind::Handle).written(Form::AfterOptionalFlag("-k"));

pub static COMMAND: Command =
    Command::new("getKeyInfo", &[KEY, OPTIONAL_FILE], |context, words| {
        let Ok(handle) = words[0].parse().map(Handle) else { return context.show_usage() };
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
