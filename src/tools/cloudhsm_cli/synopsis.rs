//! Summarizes a command's options, for a help text that is taller than the terminal.

use super::commands::prompt_commands;
use super::completion::command_of;
use crate::shell::input::words::{self, Word};
use crate::shell::output::synopsis::{FlagSyntax, Synopsis};

/// Returns the synopsis of the command whose help `words` request, as `key list --help` and
/// `help key list` do.
pub fn synopsis(words: &[Word]) -> Synopsis {
    let words: Vec<_> = words.iter().filter(|word| word.as_str() != "help").cloned().collect();
    let root = prompt_commands();
    let (command, arguments) = command_of(&root, &words);
    let name = &words[..words.len() - arguments.len()];

    let mut flags = Vec::new();
    for option in command.get_arguments() {
        let Some(long_name) = option.get_long() else { continue };
        if option.is_hide_set() || option.is_global_set() {
            continue;
        }

        let placeholder = match option.get_value_names() {
            Some([value, ..]) if option.get_action().takes_values() => format!("<{value}>"),
            _ => String::new(),
        };
        let is_optional = !option.is_required_set();
        flags.push(FlagSyntax { name: format!("--{long_name}"), placeholder, is_optional });
    }
    Synopsis { command: words::join(name).to_string(), flags }
}
