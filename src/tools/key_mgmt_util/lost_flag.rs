//! Detects a flag that has become a value, which `--strict` rejects.

use super::language::{Command, Declaration};
use kmu_cluster_setup::typography::is_invisible;

/// Returns an error message if the `value` of `flag` is one of the command's flags, either alone or
/// set off by a tab or an invisible character. The message quotes nothing else from the value, which
/// may be a password.
pub fn explain(command: &Command, flag: &Declaration, value: &str) -> Option<String> {
    let name = flag.name;
    if command.is_flag(value) {
        return Some(format!(
            "{name} has no value, so it would consume {value}; give {name} a value"
        ));
    }

    let is_separator = |character: char| character.is_control() || is_invisible(character);
    let lost = value.split(is_separator).find(|part| command.is_flag(part))?;
    let separator = match value.chars().find(|character| is_separator(*character))? {
        '\t' => String::from("a tab"),
        other => format!("an invisible character (U+{:04X})", u32::from(other)),
    };
    Some(format!(
        "{separator} makes {lost} part of the value of {name}; separate arguments with spaces only"
    ))
}
