//! Tells the two SDK 3 tools apart.

use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};
use crate::tools::key_mgmt_util::commands;

/// One of the SDK 3 tools.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LegacyTool {
    /// `key_mgmt_util`, which manages keys.
    Keys,
    /// `cloudhsm_mgmt_util`, which manages users.
    Users,
}

impl LegacyTool {
    /// The tool that `line` is meant for, or `None` if it suits both or neither. Where both have a
    /// command, only `key_mgmt_util`'s arguments start with a flag.
    pub fn of(line: &str) -> Option<Self> {
        let mut words = line.split_whitespace();
        let name = words.next()?;
        // Both tools accept these.
        if ["exit", "quit"].contains(&name) {
            return None;
        }

        let is_key_command = commands::find(name).is_some();
        let is_user_command = matches!(find(name), Lookup::Command(_));
        if is_key_command && is_user_command {
            let first_argument = words.next()?;
            Some(if first_argument.starts_with('-') { Self::Keys } else { Self::Users })
        } else if is_key_command {
            Some(Self::Keys)
        } else if is_user_command {
            Some(Self::Users)
        } else {
            None
        }
    }
}
