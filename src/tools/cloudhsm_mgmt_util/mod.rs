//! `cloudhsm_mgmt_util`, the tool that crypto officers use to manage users and keys. Azure ships it
//! as `azcloudhsm_mgmt_util`, Alibaba as `hsm_mgmt_tool`, and Oracle as `user_mgmt_util`.
//!
//! The `servers` module opens a separate connection to each server. The commands, in the `commands`
//! module, use a `Context` to ask for confirmation, send a request to each server in turn and print
//! the results.

mod arguments;
pub(crate) mod automatic_login;
pub mod command;
pub mod commands;
mod completion;
pub mod config_file;
mod context;
mod key_names;
pub mod owner_certificate;
pub mod parameter;
mod read_file;
pub mod run;
mod second_factor;
pub mod secrets;
pub mod servers;
pub mod tool;
pub mod wording;

use crate::tools::common::tool_kind::ToolKind;
use wording::Wording;

pub const NAME: &str = ToolKind::CloudhsmMgmtUtil.name();

/// Marks a recording that was made under a real tool's name, so that its replay rejects key names.
pub(crate) const PROGRAM_OPTION: &str = "--program cloudhsm_mgmt_util";

/// Maps each vendor's name for this tool to the message wording that it uses.
pub const NAMES: [(&str, Wording); 4] = [
    (NAME, Wording::Aws),
    ("azcloudhsm_mgmt_util", Wording::Azure),
    ("hsm_mgmt_tool", Wording::Azure),
    ("user_mgmt_util", Wording::Azure),
];

pub fn is_command(word: &str) -> bool {
    matches!(commands::find(word), commands::Lookup::Command(_))
}

/// The commands that a crypto officer can run, but a crypto user can't.
pub(super) const OFFICER_COMMANDS: [&str; 12] = [
    "approveToken", "createUser", "deleteUser", "findAllKeys", "getMValue", "getToken",
    "listTokens", "registerQuorumPubKey", "setMValue", "storeCert", "syncUser", "unlockUser",
];
