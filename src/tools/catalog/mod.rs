//! Code that must know the commands of more than one tool.

pub(crate) mod command_finder;
pub mod command_names;
pub mod passwords;
pub mod transcript_mask;

use super::{cloudhsm_cli, cloudhsm_mgmt_util, key_mgmt_util};

/// Returns the canonical name of a command in any of the three tools, or `None` if an injected
/// fault can't name it. A `cloudhsm-cli` command resolves to its SDK 3 equivalent, if it has one.
/// Used to resolve the command named in a fault, as with `--fault`.
pub fn find_command(name: &str) -> Option<&'static str> {
    let command = key_mgmt_util::commands::find(name).map(|command| command.name());
    command
        .or_else(|| cloudhsm_mgmt_util::commands::named(name))
        .or_else(|| cloudhsm_cli::fault_names::find(name))
}

/// Like [`find_command`], but also accepts `request N`, which only `kmu run` can trigger.
pub fn find_target(word: &str) -> Option<&'static str> {
    kmu_cluster_setup::run::numbered_target(word).or_else(|| find_command(word))
}
