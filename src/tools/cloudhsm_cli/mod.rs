//! `cloudhsm-cli`, the Client SDK 5 tool, which manages users and keys and responds in JSON.
//!
//! `commands` declares the commands for clap, `connection` holds the sessions, `filter` selects
//! keys, and `response` formats results and errors.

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
pub mod journal;
mod new_key;
mod quorum_file;
pub(super) mod response;
pub mod run;
mod second_factor;
pub mod secrecy;
mod synopsis;
pub mod tool;
mod usage_errors;

use crate::tools::common::tool_kind::ToolKind;

pub const NAME: &str = ToolKind::CloudhsmCli.name();
