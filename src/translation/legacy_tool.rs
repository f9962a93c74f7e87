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
        let name = words.next().filter(|name| !["exit", "quit"].contains(name))?;
        match (commands::find(name), find(name)) {
            (Some(_), Lookup::Command(_)) if words.next()?.starts_with('-') => Some(Self::Keys),
            (_, Lookup::Command(_)) => Some(Self::Users),
            (command, _) => command.map(|_| Self::Keys),
        }
    }
}
