//! `kmu translate`: converts scripts for the SDK 3 tools (`key_mgmt_util` and `cloudhsm_mgmt_util`)
//! into shell scripts for `cloudhsm-cli`. It never opens a cluster or runs a command.
//! docs/guides/migrating.md lists the equivalent commands.

mod command_file;
mod flag_values;
mod heredocs;
mod key_names;
mod key_use;
mod legacy_tool;
mod line;
mod login;
mod login_state;
mod mgmt_util;
mod new_command;
mod new_keys;
mod placeholders;
mod prompts;
mod prose;
mod recorded;
mod script;
mod session;
mod shell_scripts;
mod signatures;
mod source;
mod syntax;
mod table;
mod values;
mod word;
mod wrapped_keys;

use std::path::Path;

use crate::recording::Recording;
use crate::tools::catalog::command_names;
use kmu_cluster_setup::text::utf8;
use kmu_cluster_setup::typography;
use kmu_hsm::settings::InitialUser;
use script::ScriptWriter;
use source::{SourceFile, TrailingData};

#[derive(Debug)]
pub struct Translation {
    /// The translated script. A shell script keeps its encoding, unless that was UTF-16. Anything
    /// else is UTF-8.
    pub text: Vec<u8>,
    /// Any binary data appended to a shell script, such as an archive. It's empty if the script has
    /// none, and `None` if the input isn't a shell script.
    pub data: Option<TrailingData>,
    /// Whether the script contains TODO comments.
    pub needs_attention: bool,
    /// A warning if the input contains a character that word processors substitute, such as a curly
    /// quote. It reports the first affected line that isn't a comment.
    pub typography: Option<String>,
}

/// Translates the script or recorded session in `file`, looking up user IDs in `users`. Set
/// `has_cluster_file` if `users` came from a cluster file. Otherwise the names are guesses, and
/// each gets a TODO comment in the output.
pub fn translate(
    file: &Path,
    users: &[InitialUser],
    has_cluster_file: bool,
) -> Result<Translation, String> {
    let mut script = ScriptWriter::new(users);
    script.has_cluster_file = has_cluster_file;
    let SourceFile { script: bytes, data } =
        SourceFile::read(file).map_err(|error| error.to_string())?;
    let typography = typography::in_text(&String::from_utf8_lossy(&utf8(&bytes)));

    if shell_scripts::is_shell_script(&bytes) {
        let text = shell_scripts::translate(&mut script, &bytes);
        let needs_attention = script.needs_attention;
        return Ok(Translation { text, data: Some(data), needs_attention, typography });
    }

    let source = Recording::read(file).map_err(|error| match error.line() {
        Some(line) => format!("line {line}: {error}"),
        None => error.to_string(),
    })?;
    if prompts::contains_prompt(&source) {
        recorded::translate(&mut script, file, &source);
    } else {
        script.begin("#!/bin/sh", file);
        script.is_handwritten = true;
        command_file::translate(&mut script, source.lines());
    }
    let needs_attention = script.needs_attention;
    let text = script.into_text().into_bytes();
    Ok(Translation { text, data: None, needs_attention, typography })
}
