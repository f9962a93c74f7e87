//! Recognizes the commands of the SDK 3 tools.

use crate::tools::cloudhsm_mgmt_util;
use crate::tools::key_mgmt_util::commands;

/// Returns true if `name` is a `key_mgmt_util` or `cloudhsm_mgmt_util` command that kmu implements.
/// `help` doesn't count.
pub fn is_known(name: &str) -> bool {
    commands::find(name).is_some() || cloudhsm_mgmt_util::commands::named(name).is_some()
}
