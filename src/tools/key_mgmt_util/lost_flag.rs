//! Detects a flag that has become a value, which `--strict` rejects.

use std::sync::LazyLock;

use regex::Regex;

use super::language::{Command, Declaration};

/// Matches control and zero-width characters, and whitespace other than a space. The warnings
/// without `--strict` cover fewer characters.
static INVISIBLE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r"[\p{Control}\p{White_Space}\p{Default_Ignorable_Code_Point}--\x20]").ok()
});

/// Returns an error message if the `value` of `flag` is one of the command's flags, either alone or
/// set off by a tab or an invisible character. The message quotes nothing else from the value,
/// which may be a password.
pub fn explain(command: &Command, flag: &Declaration, value: &str) -> Option<String> {
    let name = flag.name;
    if command.is_flag(value) {
        return Some(format!("{name} is missing its value, so {value} would be used as the value"));
    }

    // Most scripts stop here, and never pay for compiling the pattern.
    if value.bytes().all(|byte| byte.is_ascii_graphic()) {
        return None;
    }

    let mut parts: Vec<_> = INVISIBLE.as_ref()?.split(value).collect();
    // A flag that takes a value doesn't count at the end of a longer word, as in `$name-id` with a
    // name from a CRLF file. If it really was lost, its value is left over and fails to parse,
    // unless that value was empty.
    if command.flag(parts.last()?).is_some_and(|last| !last.declaration().is_switch()) {
        parts.pop();
    }

    let lost = parts.into_iter().find(|part| command.is_flag(part))?;
    Some(format!(
        "a tab or an invisible character makes {lost} part of the value of {name}; separate \
         arguments with spaces only"
    ))
}
