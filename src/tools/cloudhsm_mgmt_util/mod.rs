//! `cloudhsm_mgmt_util`, with which crypto officers manage users and keys. Azure ships it as
//! `azcloudhsm_mgmt_util`, Alibaba as `hsm_mgmt_tool`, and Oracle as `user_mgmt_util`.
//!
//! The tool connects to each server separately (`servers`). `context` asks for confirmation, sends a
//! request to each server in turn and prints the results. The commands are in `commands`.

mod arguments;
mod command;
pub mod commands;
mod completion;
pub mod config_file;
mod context;
pub mod owner_certificate;
mod read_file;
pub mod run;
mod second_factor;
mod secrets;
pub mod servers;
pub mod tool;
pub mod wording;

use wording::Wording;

/// Maps each vendor's name for this tool to the message wording that it uses.
pub const NAMES: [(&str, Wording); 4] = [
    ("cloudhsm_mgmt_util", Wording::Aws),
    ("azcloudhsm_mgmt_util", Wording::Azure),
    ("hsm_mgmt_tool", Wording::Azure),
    ("user_mgmt_util", Wording::Azure),
];
