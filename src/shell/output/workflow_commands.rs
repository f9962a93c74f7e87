//! Prevents GitHub Actions from mistaking user text in kmu's output, such as a file name or a
//! label, for a workflow command.
//!
//! The runner looks for commands on both output streams: `::name::` at the start of a line, and
//! `##[name]` anywhere. Plain-text replay results on standard output use [`fence_commands`], which
//! turns commands off with `::stop-commands::`. Standard error can't do that too, because the
//! runner reads the two streams in no fixed order, so it uses [`escape_commands`].

use aws_lc_rs::digest::{SHA256, digest};

use crate::hexadecimal;

/// The start of GitHub Actions' older command syntax, as in `##[error]`. GitHub Actions recognizes
/// it anywhere in a line of output.
pub const LEGACY_PREFIX: &str = "##[";

pub fn is_github_actions() -> bool {
    std::env::var_os("GITHUB_ACTIONS").is_some_and(|value| value == "true")
}

/// Under GitHub Actions, neutralizes each workflow command in `text` by inserting a backslash.
pub fn escape_commands(text: &str) -> String {
    if !is_github_actions() {
        return text.to_owned();
    }

    let mut escaped = String::new();
    for line in text.split_inclusive('\n') {
        if starts_with_command(line) {
            escaped += &line.replacen("::", "\\::", 1);
        } else {
            escaped += line;
        }
    }
    escaped.replace(LEGACY_PREFIX, "##\\[")
}

/// Under GitHub Actions, replaces `##[` in `json` with `#\u0023[`. The JSON parses to the same
/// value, but the runner no longer sees a workflow command in it.
pub fn escape_commands_in_json(json: &str) -> String {
    if is_github_actions() { json.replace(LEGACY_PREFIX, "#\\u0023[") } else { json.to_owned() }
}

/// Under GitHub Actions, wraps `lines` in `::stop-commands::` if they contain a workflow command.
pub fn fence_commands(lines: &str) -> String {
    let has_command = lines.contains(LEGACY_PREFIX) || lines.lines().any(starts_with_command);
    if !has_command || !is_github_actions() {
        return lines.to_owned();
    }

    // Use the hash of `lines` as the stop token. Text can't contain its own hash, so nothing in
    // `lines` can re-enable workflow commands.
    let token = hexadecimal::encode(digest(&SHA256, lines.as_bytes()).as_ref());
    format!("::stop-commands::{token}\n{lines}::{token}::\n")
}

pub fn starts_with_command(line: &str) -> bool {
    line.trim_start().starts_with("::")
}
