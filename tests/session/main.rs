//! End-to-end tests that run kmu and check its output, exit status and files.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod accounts;
mod audit_log;
mod aws_refusals;
mod bad_input;
mod closed_pipe;
mod cloudhsm_cli;
mod cluster_command;
mod command_finder;
mod configure_client;
mod corrected_output;
mod damaged_state;
mod dialects;
mod ecdsa_signatures;
mod encoding_hints;
mod environment_login;
mod faults;
mod file_io;
mod fips_mode;
mod full_disk;
mod global_options;
mod golden;
mod help;
mod history;
mod ineffective_settings;
mod inspect;
mod installation;
mod interactive;
mod json;
mod key_files;
mod key_guarantees;
mod key_names;
mod key_view;
mod line_editor;
mod login_limits;
mod long_lines;
mod lost_flags;
mod masked_objects;
mod messages;
mod mgmt_util;
mod mgmt_util_quorum;
mod minimum_nodes;
mod non_pem_files;
mod options_after_mode;
mod pasting;
mod piped_scripts;
mod presentation;
mod program_names;
mod prompt;
mod prompt_automation;
mod questions;
mod quorum;
mod quorum_hints;
mod read_only_state;
mod replay;
mod run_modes;
mod seeded_state;
mod setup_guides;
mod sharing;
mod size_limits;
mod starting;
mod sudo;
mod suggested_commands;
mod text_encodings;
mod translate;
mod translated_runbooks;
mod translated_scripts;
mod unfinished_scripts;
mod unlisted_servers;
mod user_rights;
mod user_scripts;
mod without_proc;
mod wrapped_keys;

use kmu_test_support as support;

/// Creates a scratch directory for the test modules that this suite shares with the `postgres`
/// suite. That suite defines its own `new_scratch`.
fn new_scratch() -> support::Scratch {
    support::Scratch::new()
}
