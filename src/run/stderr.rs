//! Prints reports on standard error, in a form that GitHub Actions can't mistake for commands.

use std::io::{self, Write};

use crate::shell::output::workflow_commands::{escape_commands, escape_commands_in_json};

pub fn print_text(text: &str) {
    write(&escape_commands(text));
}

pub fn print_json(json: &str) {
    write(&escape_commands_in_json(json));
}

fn write(text: &str) {
    // There is nowhere left to report a failed write to standard error.
    let _ = io::stderr().write_all(text.as_bytes());
}
