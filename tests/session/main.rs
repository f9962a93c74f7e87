//! Sessions of users: their commands, files and environment variables, and the output.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod accounts;
mod audit_log;
mod bad_input;
mod closed_pipe;
mod cloudhsm_cli;
mod cluster_command;
mod configure_client;
mod corrected_output;
mod dialects;
mod driven_prompt;
mod ecdsa_signatures;
mod environment_login;
mod expect;
mod faults;
mod field_scripts;
mod files_in_and_out;
mod fips_mode;
mod help;
mod ineffective_settings;
mod installation;
mod json;
mod key_files;
mod line_editor;
mod login_limits;
mod masked_objects;
mod messages;
mod officers;
mod officers_quorum;
mod options_after_mode;
mod other_key_files;
mod piped_scripts;
mod program_names;
mod prompt;
mod quorum;
mod read_only_state;
mod replay;
mod run_modes;
mod saved_text;
mod seeded_state;
mod set_up_guides;
mod size_limits;
mod sudo;
mod translate;
mod translated_scripts;
mod unwrap_with_size;
mod user_rights;
mod wrapped_keys;

use kmu_test_support as support;

/// The machine for the tests that `postgres` runs, too.
fn new_scratch() -> support::Scratch {
    support::Scratch::new()
}
