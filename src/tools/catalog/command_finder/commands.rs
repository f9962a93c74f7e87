//! The commands of each tool, and who may run them.

use crate::shell::completion::suggest::starts_like;
use crate::tools::common::tool_kind::ToolKind;
use crate::tools::{cloudhsm_cli, cloudhsm_mgmt_util, key_mgmt_util};

/// The commands that work in every tool, whether or not its command table has them.
pub const COMMON_COMMANDS: [&str; 3] = ["exit", "help", "quit"];

/// The `cloudhsm-cli` commands that a logged-in crypto user can't run.
const CLI_DENIED: [&str; 8] = [
    "cluster activate",
    "cluster mtls deregister-trust-anchor",
    "cluster mtls register-trust-anchor",
    "cluster mtls set-enforcement",
    "quorum token-sign set-quorum-value",
    "user create",
    "user delete",
    "user replicate",
];

impl ToolKind {
    /// The arguments of `kmu` that open this tool's prompt.
    pub(super) fn arguments(self) -> &'static [&'static str] {
        match self {
            Self::KeyMgmtUtil => &[],
            Self::CloudhsmMgmtUtil => &[cloudhsm_mgmt_util::NAME],
            Self::CloudhsmCli => &[cloudhsm_cli::NAME, "interactive"],
        }
    }

    /// Returns the command of this tool that `words` start with, such as `key list`.
    pub(super) fn command_in(self, words: &[&str]) -> Option<String> {
        let first = words.first()?;
        match self {
            Self::KeyMgmtUtil => Some(key_mgmt_util::commands::find(first)?.name().to_owned()),
            Self::CloudhsmMgmtUtil => Some(cloudhsm_mgmt_util::commands::named(first)?.to_owned()),
            Self::CloudhsmCli => cli_command_in(words),
        }
    }

    /// Lists this tool's commands that start with `word` or a synonym of it, alphabetically. In
    /// `cloudhsm-cli`, the group doesn't count, so `share` finds `key share`.
    pub(super) fn commands_like(self, word: &str) -> Vec<String> {
        let mut names = self.commands();
        names.retain(|name| {
            name == word || starts_like(name.rsplit(' ').next().unwrap_or(name), word)
        });

        // Deeply nested commands are rarely meant, so list them only if nothing else matches.
        let is_shallow = |name: &String| name.split(' ').count() <= 2;
        if names.iter().any(is_shallow) {
            names.retain(is_shallow);
        }
        names
    }

    /// Translates a Unix command into this tool's word for it. Any other `word` is unchanged.
    pub(super) fn expand_alias(self, word: &str) -> &str {
        match (self, word) {
            // `key_mgmt_util` has its own hint for `ls`, which also covers files.
            (Self::CloudhsmMgmtUtil | Self::CloudhsmCli, "ls") => "list",
            (Self::CloudhsmCli, "users") => "user list",
            (_, "users") => "listUsers",
            _ => word,
        }
    }

    pub(super) fn allows_crypto_user(self, command: &str) -> bool {
        match self {
            Self::KeyMgmtUtil => command != "loginHSM",
            Self::CloudhsmMgmtUtil => {
                command != "loginHSM" && !cloudhsm_mgmt_util::OFFICER_COMMANDS.contains(&command)
            }
            Self::CloudhsmCli => !CLI_DENIED.contains(&command),
        }
    }

    fn commands(self) -> Vec<String> {
        let mut names = match self {
            Self::KeyMgmtUtil => {
                let commands = key_mgmt_util::commands::COMMANDS.iter();
                commands.map(|command| command.name().to_owned()).collect()
            }
            Self::CloudhsmMgmtUtil => {
                let commands = cloudhsm_mgmt_util::commands::COMMANDS.iter();
                commands.map(|command| command.name.to_owned()).collect()
            }
            Self::CloudhsmCli => cli_commands(&cloudhsm_cli::commands::prompt_commands()),
        };
        names.extend(COMMON_COMMANDS.map(str::to_owned));
        names.sort_by_key(|name| name.to_lowercase());
        names.dedup();
        names
    }
}

/// Lists the `cloudhsm-cli` commands that do the work of these SDK 3 commands.
pub fn cli_equivalents(sdk_3_commands: &[String]) -> Vec<String> {
    use cloudhsm_cli::fault_names::{LOGIN, NAMES};

    let mut equivalents = Vec::new();
    for (cli_command, sdk_3_command) in NAMES.into_iter().chain([("login", LOGIN)]) {
        if sdk_3_commands.iter().any(|command| command == sdk_3_command) {
            equivalents.push(cli_command.to_owned());
        }
    }
    equivalents
}

/// The `cloudhsm-cli` commands below `parent` at every level, such as `key` and `key list`.
fn cli_commands(parent: &clap::Command) -> Vec<String> {
    let mut names = Vec::new();
    for command in parent.get_subcommands() {
        names.push(command.get_name().to_owned());
        for subcommand in cli_commands(command) {
            names.push(format!("{} {subcommand}", command.get_name()));
        }
    }
    names
}

fn cli_command_in(words: &[&str]) -> Option<String> {
    let root = cloudhsm_cli::commands::prompt_commands();
    let mut command = &root;
    let mut path = Vec::new();
    for word in words {
        let Some(subcommand) = command.find_subcommand(word) else { break };
        path.push(*word);
        command = subcommand;
    }

    if path.is_empty() { None } else { Some(path.join(" ")) }
}
