//! Summarizes a command's options, for a help text that is taller than the terminal.

use super::commands::prompt_commands;
use super::completion::{CommandWords, command_of};
use crate::shell::input::words::{self, Word};
use crate::shell::output::synopsis::{FlagSyntax, Synopsis};

/// Returns the synopsis of the command whose help `words` request, as `key list --help` and
/// `help key list` do.
pub fn synopsis(words: &[Word]) -> Synopsis {
    let words: Vec<_> = words.iter().filter(|word| word.as_str() != "help").cloned().collect();
    let root = prompt_commands();
    let CommandWords { command, name, .. } = command_of(&root, &words);

    let mut flags = Vec::new();
    // The options of a required group are alternatives, such as `--data-path` and `--data`.
    let mut alternatives = Vec::new();
    for group in command.get_groups().filter(|group| group.is_required_set()) {
        let mut names = Vec::new();
        for option in command.get_arguments() {
            if group.get_args().any(|id| id == option.get_id())
                && let Some(long_name) = option.get_long()
            {
                names.push(format!("--{long_name}"));
                alternatives.push(long_name);
            }
        }
        let name = format!("({})", names.join("|"));
        flags.push(FlagSyntax { name, placeholder: String::from("<VALUE>"), is_optional: false });
    }

    for option in command.get_arguments() {
        let Some(long_name) = option.get_long() else { continue };
        if option.is_hide_set() || option.is_global_set() || alternatives.contains(&long_name) {
            continue;
        }

        let placeholder = match option.get_value_names() {
            Some([value, ..]) if option.get_action().takes_values() => format!("<{value}>"),
            _ => String::new(),
        };
        let is_optional = !option.is_required_set();
        flags.push(FlagSyntax { name: format!("--{long_name}"), placeholder, is_optional });
    }
    Synopsis { command: words::join(&name).to_string(), flags }
}
