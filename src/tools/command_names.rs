//! Recognizes the commands of the SDK 3 tools.

use crate::tools::cloudhsm_mgmt_util;
use crate::tools::key_mgmt_util::commands;

/// Whether kmu implements this command for either SDK 3 tool. False for `help` and for commands
/// that kmu doesn't implement.
pub fn is_known(name: &str) -> bool {
    commands::find(name).is_some() || cloudhsm_mgmt_util::commands::named(name).is_some()
}
