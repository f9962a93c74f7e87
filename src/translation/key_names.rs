//! Keeps kmu's key names, such as `@LABEL`, from being translated as key references.

use std::sync::LazyLock;

use regex::Regex;

use super::line::substitutions;
use super::word::ShellWord;
use crate::tools::key_name::KeyName;

/// Where the shell itself may use `@`: backticks, a subscript, `$@`, or an operator as in `${X@Q}`.
static SHELL_SYNTAX: LazyLock<Result<Regex, regex::Error>> =
    LazyLock::new(|| Regex::new(r"`[^`]*`|\[[^\]]*\]|\$\{?@|@[A-Za-z]\}"));

/// Fails if `handle`, an argument in the place of a key handle, is a key name.
pub fn reject_key_name(handle: &ShellWord) -> Result<(), String> {
    let is_name = match &handle.value {
        Some(value) => KeyName::parse(value).is_some(),
        None => has_literal_at_sign(&handle.written),
    };
    if !is_name {
        return Ok(());
    }

    Err(format!(
        "{} names a key by its label, which only kmu supports. In cloudhsm-cli, select the key \
         with --filter attr.label=LABEL attr.class=CLASS. A filter can't select the owner, so the \
         label must be unique among the keys that the user can see.",
        handle.written
    ))
}

/// Whether the shell word `written` contains a literal `@`, which a handle never does.
fn has_literal_at_sign(written: &str) -> bool {
    let mut text = written.to_owned();
    for substitution in substitutions(written) {
        text = text.replace(&substitution, "");
    }
    let Ok(shell_syntax) = &*SHELL_SYNTAX else { return false };
    shell_syntax.replace_all(&text, "").contains('@')
}
