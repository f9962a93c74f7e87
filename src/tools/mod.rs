//! The three emulated tools, each in its own directory, and the code they share. No tool imports
//! another. Each has a `run` function that opens the cluster and returns on exit.

pub mod approval_file;
pub mod approvals;
mod base64;
pub mod cloudhsm_cli;
pub mod cloudhsm_mgmt_util;
pub(crate) mod command_finder;
pub mod command_names;
mod completion_source;
pub mod differences;
pub mod environment_login;
pub mod error_hints;
mod existence;
pub mod greeting;
pub mod key_mgmt_util;
pub mod key_name;
pub mod key_table;
mod key_view;
pub mod passwords;
pub mod question;
pub mod start;
pub(crate) mod tool_kind;
pub mod untriggered;
mod user_name;
mod value_names;

pub use start::configuration_directory;

/// Returns the canonical name of a command in any of the three tools, or `None` if an injected
/// fault can't name it. A `cloudhsm-cli` command resolves to its SDK 3 equivalent, if it has one.
/// Used to resolve the command named in a fault, as with `--fault`.
pub fn find_command(name: &str) -> Option<&'static str> {
    let command = key_mgmt_util::commands::find(name).map(|command| command.name());
    command
        .or_else(|| cloudhsm_mgmt_util::commands::named(name))
        .or_else(|| cloudhsm_cli::fault_names::find(name))
}

/// The firmware ID that the emulated HSMs report. It doesn't follow kmu's version, so that
/// upgrading kmu doesn't change the output that users have recorded.
const FIRMWARE_ID: &str = "kmu-0.1.0";

/// Like [`find_command`], but also accepts `request N`, which only `kmu run` can trigger.
pub fn find_target(word: &str) -> Option<&'static str> {
    kmu_cluster_setup::run::numbered_target(word).or_else(|| find_command(word))
}
