//! `cloudhsm-cli`, the tool of AWS's client SDK 5. It manages users and keys, and answers in JSON.
//!
//! `commands` has the commands: clap reads their options from there, and makes the help.
//! `client` has the sessions with the cluster, `filter` finds keys, and `described_key` shows them.

pub mod attributes;
mod clusters;
pub mod commands;
mod completion;
pub mod configuration;
mod connection;
mod context;
mod described_key;
pub mod fault_names;
mod filter;
mod invalid_values;
mod new_key;
mod quorum_file;
mod response;
pub mod run;
mod second_factor;
mod secrecy;
pub mod tool;
mod usage_errors;

pub const NAME: &str = "cloudhsm-cli";
